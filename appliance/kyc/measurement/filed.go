package measurement

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/engine/document"
	"gatehouse/engine/picture"
)

// maxSheets limits the pages that are kept in memory during a search. It allows for a card that was copied three times.
const maxSheets = 6

// PagesError reports that the pages of a file from the archive do not hold exactly one identity document.
type PagesError struct {
	Fault string // completes "the file ..."
}

func (e *PagesError) Error() string { return "the file " + e.Fault }

func pagesErrorf(format string, args ...any) error {
	return &InputError{Input: DocumentFront, Err: &PagesError{fmt.Sprintf(format, args...)}}
}

// sheet is a page of a file, read on its own.
type sheet struct {
	*side
	number int // from 1
}

func (s *sheet) hasFace() bool {
	return slices.ContainsFunc(s.faces, func(f *alignedFace) bool { return f.face.Score >= minFaceScore })
}

// isCardFront reports whether a page without an MRZ shows a known type of card. A form with a photograph has no such type.
func (s *sheet) isCardFront() bool {
	return s.document.MRZ == nil && s.hasFace() && s.document.Type != document.Unknown && !s.document.ShouldHaveMRZ()
}

// FiledPages returns the pages of a file from the archive that show its document. Errors: *InputError, and those of ctx or the engine.
func (v *Verifier) FiledPages(ctx context.Context, file []byte) (pages []*picture.Picture, err error) {
	if err := v.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer v.slots.Release(1)
	found, err := (&verification{v: v, clock: newStopwatch()}).findFiledPages(ctx, Evidence{Document: file})
	if err != nil {
		return nil, err
	}
	for _, p := range found {
		pages = append(pages, p.Picture)
	}
	return pages, nil
}

// findFiledPages is decodePages for the archive, where a document lies among forms. A file that a session would take is read as
// there unless the search does better, so that a poor copy is judged instead of being refused.
func (v *verification) findFiledPages(ctx context.Context, in Evidence) ([]*shot, error) {
	asSession, refusal := v.decodePages(ctx, in)
	isPair := len(asSession) == 2 && in.DocumentBack == nil
	switch {
	case errors.Is(refusal, picture.ErrPages), errors.Is(refusal, picture.ErrTooLarge):
	case refusal != nil, !isPair && !picture.HidesPages(in.Document) && !picture.HidesPages(in.DocumentBack):
		return asSession, refusal
	}
	found, err := v.searchPages(ctx, in)
	switch {
	case refusal == nil && errors.As(err, new(*InputError)):
		return asSession, nil
	case err != nil:
		return nil, err
	case refusal == nil && len(asSession) == 2 && len(found) == 1 && (found[0].document.MRZ == nil || hasMRZOnBack(found[0].document)):
		return asSession, nil // The other page may be a side of the card that was not recognised.
	}
	var pages []*shot
	for _, s := range found {
		pages = append(pages, s.picture)
	}
	return pages, nil
}

// searchPages returns the one or two pages of the only identity document in the files, the front first.
func (v *verification) searchPages(ctx context.Context, in Evidence) ([]*sheet, error) {
	var sheets []*sheet
	number := 0
	for i, file := range [][]byte{in.Document, in.DocumentBack} {
		for index := 0; file != nil; index++ {
			p, err := timedDecode(v, []Input{DocumentFront, DocumentBack}[i], 0, func() (*picture.Picture, error) {
				return v.v.engine.DecodePage(ctx, file, index)
			})
			if errors.Is(err, picture.ErrNoPage) {
				break
			}
			if number++; err == nil && !p.IsBlank() {
				sheets, err = v.addSheet(ctx, sheets, newShot(p), number)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return v.chooseSheets(ctx, sheets, number)
}

// addSheet reads a page, and keeps it if it may be a side of an identity document. The visas of a passport are none.
func (v *verification) addSheet(ctx context.Context, kept []*sheet, p *shot, number int) ([]*sheet, error) {
	read, err := v.readTogether(ctx, p)
	if err != nil {
		return nil, err
	}
	s, d := &sheet{number: number}, read[0]
	if s.side, err = v.analyseSide(ctx, p, d); err != nil {
		return nil, err
	}
	followsCard := len(kept) > 0 && kept[len(kept)-1].isCardFront() && kept[len(kept)-1].number == number-1
	switch {
	case d.Type == document.Visa && d.OtherZones == 0, d.MRZ == nil && d.Barcode == nil && !s.hasFace() && (!followsCard || d.Outline == nil):
		return kept, nil
	case len(kept) == maxSheets:
		return nil, pagesErrorf("has faces or documents on more than %d pages; keep only the pages of one document", maxSheets)
	}
	return append(kept, s), nil
}

func (v *verification) readTogether(ctx context.Context, pages ...*shot) ([]*document.Document, error) {
	defer v.clock.startStage("document")()
	var scans []*document.Scan
	for _, p := range pages {
		scans = append(scans, p.scan)
	}
	read, _, err := v.v.engine.Documents.ReadScans(ctx, scans, v.v.readOptions(nil))
	return read, err
}

// chooseSheets tells documents apart by their MRZs, and cards without one by their print. A document may have been copied twice.
func (v *verification) chooseSheets(ctx context.Context, sheets []*sheet, pages int) ([]*sheet, error) {
	var withMRZ, card *sheet
	for _, s := range sheets {
		switch {
		case s.document.MRZ != nil && withMRZ != nil && !mayBeCopies(withMRZ, s):
			return nil, severalDocuments(withMRZ, s)
		case s.isCardFront() && card != nil && !mayBeCopies(card, s):
			return nil, severalDocuments(card, s)
		case s.document.MRZ != nil && (withMRZ == nil || (s.document.Trusted && !withMRZ.document.Trusted)):
			withMRZ = s
		case s.isCardFront():
			card = cmp.Or(card, s)
		}
	}
	switch {
	case withMRZ == nil && card == nil:
		return nil, pagesErrorf("shows no readable identity document on its %d pages", pages)
	case withMRZ == nil:
		return withBack(card, sheets), nil
	case card != nil && !mayBeSides(card.document, withMRZ.document):
		return nil, severalDocuments(withMRZ, card)
	case card != nil: // The verification checks that the two belong together.
		return []*sheet{card, withMRZ}, nil
	case hasMRZOnBack(withMRZ.document) && !withMRZ.document.HasName():
		return v.withFront(ctx, withMRZ, sheets)
	}
	return []*sheet{withMRZ}, nil
}

// mayBeSides reports whether the front of a card may belong to an MRZ. A licence does not belong to an identity card's.
func mayBeSides(front, back *document.Document) bool {
	return hasMRZOnBack(back) && (front.Type != document.DrivingLicence || back.Type == front.Type)
}

// mayBeCopies reports whether two pages have one document number, or else one holder and expiry, as a poor copy is misread.
func mayBeCopies(a, b *sheet) bool {
	x, y := a.document.Identity(), b.document.Identity()
	if x == nil || y == nil || areDifferentDocuments(a.document, b.document) {
		return false
	}
	isSame := func(one, other string) bool { return one != "" && one == other }
	return isSame(x.Number, y.Number) || (isSame(x.Birth.ISO, y.Birth.ISO) && isSame(x.Expiry.ISO, y.Expiry.ISO))
}

func severalDocuments(a, b *sheet) error {
	return pagesErrorf("shows different identity documents on pages %d and %d; keep only the pages of one", min(a.number, b.number), max(a.number, b.number))
}

// withBack adds the back of a card without an MRZ: a page with a barcode, or else the next one if it shows a card's outline.
func withBack(front *sheet, sheets []*sheet) []*sheet {
	back := slices.IndexFunc(sheets, func(s *sheet) bool { return s.document.Barcode != nil })
	if back < 0 {
		back = slices.IndexFunc(sheets, func(s *sheet) bool { return s.number == front.number+1 && !s.hasFace() })
	}
	if back < 0 || sheets[back] == front {
		return []*sheet{front}
	}
	return []*sheet{front, sheets[back]}
}

// withFront adds the front of a card whose design is unknown: the nearest page with a face whose print repeats the MRZ.
func (v *verification) withFront(ctx context.Context, back *sheet, sheets []*sheet) ([]*sheet, error) {
	distance := func(s *sheet) int { return max(s.number-back.number, back.number-s.number) }
	for _, s := range slices.SortedStableFunc(slices.Values(sheets), func(a, b *sheet) int { return distance(a) - distance(b) }) {
		if s.document.MRZ != nil || !s.hasFace() {
			continue
		}
		read, err := v.readTogether(ctx, s.picture, back.picture)
		if err != nil || read[0].IsLinked() {
			return []*sheet{s, back}, err
		}
	}
	return []*sheet{back}, nil
}
