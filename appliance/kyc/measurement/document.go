package measurement

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/recapture"
)

func (v *verification) measureDocument(ctx context.Context, in Evidence) error {
	if in.Wallet != nil {
		return v.measureWallet(ctx, in)
	}
	open := v.decodePages
	if in.Filed {
		open = v.findFiledPages
	}
	pages, err := open(ctx, in)
	if err != nil {
		return err
	}
	if err := v.authenticateChip(in); err != nil {
		return err
	}
	read, best, err := v.readPages(ctx, pages)
	if err != nil {
		return err
	}
	var sides []*side
	for i, p := range pages {
		s, err := v.analyseSide(ctx, p, read[i])
		if err != nil {
			return err
		}
		sides = append(sides, s)
	}
	mrzSide := sides[best]
	v.document = mrzSide.document
	portrait, err := v.checkSingleDocument(ctx, sides, mrzSide)
	v.page = slices.Index(sides, portrait) + 1
	for _, s := range sides {
		v.hidden, v.cutOff = cmp.Or(v.hidden, s.hidden), v.cutOff || s.document.IsCutOff()
	}
	v.sides = v.locateParts(in, sides, mrzSide, portrait)
	if err != nil {
		return err
	}
	if portrait != nil {
		v.checkRecapture(portrait)
		v.back = findBack(sides, portrait, v.portrait)
	}
	v.holder <- append([]match.Query{v.holderQuery()}, OtherHolderQueries(v.document)...)
	return v.measureChipPortrait(ctx)
}

// checkRecapture looks for the traces of a photocopy or a screen on the side with the portrait.
func (v *verification) checkRecapture(s *side) {
	if v.onArrival {
		return
	}
	defer v.clock.startStage("document")()
	if r, ok := recapture.Examine(s.picture.Picture, s.document, v.portrait.face.Box); ok {
		v.recaptured = &r
	}
}

// locateParts returns the pictures that show each part of the document, as far as known.
func (v *verification) locateParts(in Evidence, sides []*side, mrzSide, portrait *side) map[ruleset.Part][]Input {
	if in.DocumentBack == nil {
		return map[ruleset.Part][]Input{ruleset.Document: {DocumentFront}}
	}
	both := []Input{DocumentFront, DocumentBack}
	parts := map[ruleset.Part][]Input{ruleset.Document: both}
	for i, s := range sides {
		at := both[i : i+1]
		if mrzSide.document.MRZ != nil {
			if s == mrzSide {
				parts[ruleset.MRZSide] = at
			}
			if portrait == nil && (s == mrzSide) != hasMRZOnBack(mrzSide.document) { // the side that should have the portrait
				parts[ruleset.PortraitSide] = at
			}
		}
		if s.hidden != "" || s == mrzSide && s.document.MRZ != nil && len(s.document.MRZ.Hidden) > 0 {
			parts[ruleset.HiddenSide] = append(parts[ruleset.HiddenSide], at...)
		}
		if s == portrait {
			parts[ruleset.PortraitSide] = at
		}
		if s.document.Quality.IsBlurred() || s == portrait && v.portrait.defect == face.Blurred {
			parts[ruleset.BlurredSide] = append(parts[ruleset.BlurredSide], at...)
		}
	}
	return parts
}

// decodePages decodes the document's pages: two pictures, or one scan of one or two pages.
func (v *verification) decodePages(ctx context.Context, in Evidence) ([]*shot, error) {
	if in.DocumentBack == nil {
		return v.openPages(ctx, in.Memo, DocumentFront, in.Document)
	}
	front, err := v.open(ctx, in.Memo, DocumentFront, in.Document)
	if err != nil {
		return nil, err
	}
	back, err := v.open(ctx, in.Memo, DocumentBack, in.DocumentBack)
	return []*shot{front, back}, err
}

func (v *verification) readPages(ctx context.Context, pages []*shot) ([]*document.Document, int, error) {
	defer v.clock.startStage("document")()
	if v.reading == nil {
		var scans []*document.Scan
		for _, p := range pages {
			scans = append(scans, p.scan)
		}
		read, best, err := v.v.engine.Documents.ReadScans(ctx, scans, v.v.readOptions(v.signedMRZ()))
		if err != nil {
			return nil, 0, err
		}
		v.reading = &reading{pages: read, best: best}
		if signed := v.signedMRZ(); signed != nil {
			v.reading.chip = read[best].CompareChip(signed)
		}
	}
	return v.reading.pages, v.reading.best, nil
}

// readOptions returns the options of every reading, so that a picture gives the same fields on a node and on the command line.
func (v *Verifier) readOptions(signedMRZ []string) document.Options {
	return document.Options{Today: v.now(), Text: document.TextCompared, Layouts: v.layouts, Chip: signedMRZ, UIDAI: v.trust.UIDAI}
}

// Read reads the sides of a document as a verification does. It returns the reading and the index of the one with the most reliable MRZ.
func (v *Verifier) Read(ctx context.Context, sides ...*picture.Picture) (*document.Document, int, error) {
	return v.read(ctx, sides, v.readOptions(nil))
}

// ReadMRZ is like Read, but stops before the printed text.
func (v *Verifier) ReadMRZ(ctx context.Context, sides ...*picture.Picture) (*document.Document, int, error) {
	options := v.readOptions(nil)
	options.Text = document.TextNever
	return v.read(ctx, sides, options)
}

func (v *Verifier) read(ctx context.Context, sides []*picture.Picture, options document.Options) (*document.Document, int, error) {
	read, best, err := v.engine.Documents.ReadSides(ctx, sides, options)
	if err != nil {
		return nil, 0, err
	}
	return read[best], best, nil
}

// areDifferentDocuments reports whether two readings have valid MRZs with different numbers.
func areDifferentDocuments(a, b *document.Document) bool {
	return a.MRZ != nil && b.MRZ != nil && a.MRZ.Valid && b.MRZ.Valid && a.MRZ.Fields.Number != b.MRZ.Fields.Number
}

// checkLink checks that a portrait that the MRZ's position does not vouch for belongs to the same document: the printed data
// beside it must have the MRZ's number or names.
func (v *verification) checkLink(at *side) {
	p, marks := v.document.Print, v.portrait.face.Landmarks
	between := func(a, b face.Point) face.Point { return face.Point{(a[0] + b[0]) / 2, (a[1] + b[1]) / 2} }
	switch {
	case p == nil || at.document.IsLinkedTo(between(marks[0], marks[1]), between(marks[3], marks[4])):
	case at.document.IsLinked():
		v.unproven = "the card lies diagonally, or the face is not beside its printed name or number"
	case v.document.Fields["number"].Agreement == document.Conflicts:
		v.several = "the number beside the portrait differs from the MRZ's"
	case len(v.document.Conflicts) > 0 || !p.Legible && !p.Sufficient: // These cases are reported by other signals.
	default:
		v.unproven = "neither the number nor the name beside the portrait matches the MRZ"
	}
}
