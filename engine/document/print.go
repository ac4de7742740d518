package document

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/document/printed"
)

// interpretPrint reads as much of the print on all sides as is needed to confirm or contradict the MRZ of the main side.
func interpretPrint(ctx context.Context, sides []*side, main *side) {
	m := main.claim()
	main.addSheet(ctx, m, main.pageAboveMRZ(ctx))
	for _, s := range sides {
		if s != main {
			s.addFront(ctx, main)
		}
	}
	isResolved := func() bool { return m.IsResolved(ctx, sheetsOf(sides)) }
	// Names on a card's back, outside their place, do not speak for a front beside it.
	mayLackFront := len(sides) == 1 && main.MRZ.Format == mrz.TD1 && !m.HasNamesInPlace(printed.TextsOf(sheetsOf(sides)...))
	if (mayLackFront || !isResolved()) && (len(sides) > 1 || !main.addFrontBeside(ctx)) {
		for _, s := range sides {
			s.addSurroundings(ctx, main)
		}
	}
	m.RereadMismatches(ctx, sheetsOf(sides))
	if isResolved() {
		return
	}
	for _, sh := range sheetsOf(sides) {
		sh.ReadDoubtful(ctx)
	}
	m.RereadMismatches(ctx, sheetsOf(sides))
}

// checkPrint compares what was read with the MRZ, and looks for what hides or voids it.
func checkPrint(ctx context.Context, sides []*side, main *side) {
	for _, s := range sides {
		for _, sh := range s.sheets {
			s.Text = append(s.Text, s.textsOf(sh)...)
		}
		s.link(main.claim())
	}
	// A poor picture, or a line that was not read again, could explain a small difference between the printed text and the MRZ.
	poor := !main.MRZ.Trusted || main.Quality[Resolution].Value < printResolution ||
		slices.ContainsFunc(sides, func(s *side) bool { return s.Quality.IsBlurred() || s.work.IsExhausted() })
	main.comparePrinted(printed.TextsOf(sheetsOf(sides)...), poor)
	checkObstruction(sides, main)
	main.Print.Overprint = main.findOverprint(ctx, main.visualZone(), sides)
	readOtherHolder(ctx, sides, main)
	// A better picture may show the names in Latin letters, and another person's name in them was read after all.
	main.Print.UnsupportedScript = main.Print.UnsupportedScript && main.Print.Legible && main.Print.Confirmed > 0 && len(main.Conflicts) == 0
	main.notePrintedBirth()
}

// printResolution is the minimum resolution for reliable printed text, in pixels per MRZ character (120 dpi).
// Below it, single characters on public specimens were misread with high confidence.
const printResolution = 12

func sheetsOf(sides []*side) (all []*printed.Sheet) {
	for _, s := range sides {
		all = append(all, s.sheets...)
	}
	return all
}

// addSheet adds a sheet to the print that counts, and reports whether it repeats the MRZ's names or number.
func (s *side) addSheet(ctx context.Context, m printed.Claim, sh *printed.Sheet) bool {
	s.sheets = append(s.sheets, sh)
	m.ReadClaimed(ctx, sh)
	if isBack := s.Sides > 1 && s.MRZ != nil && s.MRZ.Format == mrz.TD1 && len(s.sheets) == 1; !isBack { // The names are on the front.
		m.Respell(ctx, sh, s.whole.Picture)
	}
	return m.FindLink(sh.Texts()) != nil
}

// addFront finds the card in a picture without the MRZ: the first page that repeats the MRZ, or else the likeliest.
func (s *side) addFront(ctx context.Context, main *side) {
	if main.Mirrored { // A camera mirrors all its pictures.
		s.readMirrorImage()
	}
	var best page
	for p := range s.cardPages(ctx) {
		if best.Sheet != nil && p.outlines == nil { // That is left to addSurroundings, which keeps the outline.
			break
		}
		linked := s.addSheet(ctx, main.claim(), p.Sheet)
		if linked || best.Sheet == nil {
			best = p
		}
		if linked {
			break
		}
	}
	s.choose(best)
}

// addFrontBeside adds the lines of a card that lies beside the back, and reports whether it is the front.
func (s *side) addFrontBeside(ctx context.Context) bool {
	if s.MRZ.Format != mrz.TD1 || len(s.candidates) == 0 {
		return false
	}
	for _, q := range s.whole.Alone(outline.MinAlone, s.candidates[0].Quad) {
		if p := s.cardPage(ctx, []outline.Candidate{{Quad: q}}); p.Sheet != nil {
			return s.addSheet(ctx, s.claim(), p.Sheet)
		}
	}
	return false
}

// addSurroundings adds the lines that the first sheet has left out. The front of a card may lie beside its back, and an outline
// may be wrong. But what surrounds a page that has confirmed some of its MRZ is a newspaper or a form, and says nothing about it.
func (s *side) addSurroundings(ctx context.Context, main *side) {
	var known func(geom.Box) bool
	switch outlined := len(s.candidates) > 0; {
	case outlined && (s != main || s.MRZ.Format != mrz.TD1) && main.claim().FindLink(s.sheets[0].Texts()) != nil:
		return
	case outlined:
		known = func(b geom.Box) bool { return s.candidates[0].Contains(b.Centre) }
	case s == main:
		known = s.visualZone().Contains
	default:
		return
	}
	boxes := slices.DeleteFunc(s.wholeLines(ctx), known)
	s.addSheet(ctx, main.claim(), printed.NewSheet(ctx, s.work, s.whole.View, boxes, printed.FindReadingDirection(ctx, s.work, s.whole.Picture, boxes)))
}

// checkObstruction asks for another picture if a field is missing where glare, a finger or the picture's edge may hide it. Such a
// field is not excused as one that the document does not print.
func checkObstruction(sides []*side, main *side) {
	p := main.Print
	const names = 2 // Those in another script are there, although they were not read.
	if p.Confirmed+len(main.Conflicts) == p.Compared || p.Confirmed == 0 || p.UnsupportedScript && p.Confirmed+names == p.Compared {
		return
	}
	for _, s := range sides {
		s.Obstructed = slices.ContainsFunc(s.sheets, func(sh *printed.Sheet) bool { return sh.Obstructed }) || s.isCut() ||
			s == main && s.visualZone().IsObstructed() || s != main && s.isCardObstructed()
		if s.Obstructed {
			p.Sufficient, p.Legible = false, false
		}
	}
}

// isCardObstructed reports whether glare or a cover lies on the middle of a card. The portrait may be at either end.
func (s *side) isCardObstructed() bool {
	if len(s.candidates) == 0 {
		return false
	}
	const mm = 5 // pixels
	card := s.rectify(s.candidates[0].Quad, int(math.Round(85.6*mm)))
	return printed.ObstructionIn(card.Picture, geom.XY(34*mm, 8*mm), geom.XY(mm, 0), geom.XY(28, 45))
}
