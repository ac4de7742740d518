package document

import "context"

// confirmPresumed replaces a partly hidden MRZ by its presumed reading, if the print confirms that, and reports whether it did.
// Otherwise it leaves no trace: a difference from characters that were not clearly read is no conflict.
func confirmPresumed(ctx context.Context, sides []*side, main *side) bool {
	presumed := main.location.found.Presumed
	if presumed == nil || len(main.MRZ.Hidden) == 0 { // A chip may have supplied the characters.
		return false
	}
	states, documents := make([]side, len(sides)), make([]Document, len(sides))
	for i, s := range sides {
		states[i], documents[i] = *s, *s.Document
	}
	if main.setMRZ(*presumed) == nil {
		compareWithPrint(ctx, sides, main)
	}
	if main.Trusted {
		return true
	}
	for i, s := range sides {
		*s = states[i]
		*s.Document = documents[i]
	}
	return false
}
