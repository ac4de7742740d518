package ruleset

import (
	"fmt"
	"slices"

	"gatehouse/engine"
	"gatehouse/engine/document"
)

// DefaultMinimumAge is the age of majority in most countries.
const DefaultMinimumAge = 18

// Admission defines which documents and holders a tenant accepts. Its zero value is the default.
type Admission struct {
	// Accepts reports whether a type of document from an issuer is accepted. If it is nil, all
	// are except visas, which are not identity documents.
	Accepts func(documentType, issuer string) bool
	// MinimumAge is the age below which a holder goes to review. If it is nil,
	// DefaultMinimumAge applies.
	MinimumAge *int
	// RequiresChip reports whether a type of document from an issuer must be proven by its chip. If it is nil, none must.
	RequiresChip func(documentType, issuer string) bool
	// RequiresFaceOnFile sends a returning customer to review if the selfie was not compared with a face on file.
	RequiresFaceOnFile bool
	// AcceptsWallet decides on a wallet's credential, in place of Accepts.
	AcceptsWallet bool
}

// signals returns the admission signals for the attributes, or nil if the document was not read.
func (a Admission) signals(of Attributes) []engine.Signal {
	if of.DocumentType == "" && of.Age == nil {
		return nil
	}
	accepted := of.DocumentType != document.Visa
	switch {
	case of.DocumentType == document.PID && of.Age == nil: // it names nobody
		return nil
	case of.DocumentType == document.PID:
		accepted = a.AcceptsWallet
	case a.Accepts != nil:
		accepted = a.Accepts(of.DocumentType, of.Issuer)
	}
	minimum := DefaultMinimumAge
	if a.MinimumAge != nil {
		minimum = *a.MinimumAge
	}
	// The signal omits the age, because it stays in the audit log after an erasure.
	oldEnough := boolSignal(MinimumAge, minimum == 0 || of.Age != nil && *of.Age >= minimum)
	oldEnough.Note = fmt.Sprintf("the minimum is %d years", minimum)
	if of.DocumentType == "" { // The print does not name the type, so a reviewer must judge it.
		return []engine.Signal{oldEnough}
	}
	return []engine.Signal{boolSignal(DocumentAccepted, accepted), oldEnough}
}

// withChipRequirement returns the signals with ChipRequired as a has it, and not as the policy of a past decision did.
func (a Admission) withChipRequirement(signals []engine.Signal, of Attributes) []engine.Signal {
	signals = slices.DeleteFunc(signals, func(s engine.Signal) bool { return s.Name == ChipRequired })
	if a.RequiresChip == nil || of.DocumentType == "" || !a.RequiresChip(of.DocumentType, of.Issuer) {
		return signals
	}
	return append(signals, boolSignal(ChipRequired, findSignal(signals, Chip).Status == engine.Passed))
}

// withFaceRequirement is like withChipRequirement for FaceOnFile.
func (a Admission) withFaceRequirement(signals []engine.Signal) []engine.Signal {
	signals = slices.DeleteFunc(signals, func(s engine.Signal) bool { return s.Name == FaceOnFile })
	if compared := findSignal(signals, SameFace); a.RequiresFaceOnFile && compared.Name != "" {
		return append(signals, boolSignal(FaceOnFile, compared.Note != NotCompared))
	}
	return signals
}

// NotCompared is the note of SameFace if nothing of the customer's face is left.
const NotCompared = "not compared: no template, selfie or portrait of this customer is kept"

func boolSignal(name string, holds bool) engine.Signal {
	value, status := 0.0, engine.Failed
	if holds {
		value, status = 1, engine.Passed
	}
	return engine.Signal{Name: name, Value: &value, Unit: Fact, Status: status}
}
