package document

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// printCheck reads as much of a document's printed text as is needed to confirm or contradict its MRZ.
//
// Reading a whole page takes one to two seconds, so it first skims all lines and reads those that resemble
// the MRZ's values. That is enough for a genuine document. It reads the remaining lines and captions only if
// a field is still unresolved.
type printCheck struct {
	r     *Reader
	d     *Document
	main  *side // the side with the MRZ
	sides []*side
	viz   visualZone
}

// checkPrint compares the printed text on all sides with the MRZ of the main side. With TextAlways, it
// reads all lines.
func (r *Reader) checkPrint(ctx context.Context, sides []*side, main *side, o Options) error {
	c := &printCheck{r: r, d: main.Document, main: main, sides: sides, viz: main.visualZone()}
	if err := c.resolveFields(ctx, o.Text == TextAlways); err != nil {
		return err
	}
	if err := c.rereadMismatches(ctx); err != nil {
		return err
	}
	for _, s := range sides {
		var lines []printedLine
		for _, sh := range s.sheets {
			s.Text = append(s.Text, s.toOriginalTexts(sh, sh.texts())...)
			lines = append(lines, sh.printedLines()...)
		}
		s.link(c.d, lines)
	}
	c.d.comparePrinted(c.printedLines(), c.isPoorQuality())
	c.checkObstruction()
	if err := c.readOtherHolder(ctx, o.Layouts); err != nil {
		return err
	}
	c.d.notePrintedBirth()
	return c.findOverprint(ctx)
}

// resolveFields reads progressively more text until all fields are resolved.
func (c *printCheck) resolveFields(ctx context.Context, everything bool) error {
	boxes, err := c.viz.detectText(ctx, c.r, c.main.detections.p)
	if err != nil {
		return err
	}
	// The margin of the visual zone may cut through the lines of whatever lies next to the page.
	boxes = slices.DeleteFunc(boxes, func(b box) bool { return !c.viz.contains(b) || c.main.isOutside(b) })
	if err := c.addSheet(ctx, c.main, c.r.newSheet(c.main.detections.p, boxes, c.viz.readingDirection())); err != nil {
		return err
	}
	for _, s := range c.sides {
		if s != c.main {
			if err := c.addOtherSide(ctx, s); err != nil {
				return err
			}
		}
	}
	steps := []func(context.Context) error{c.readAll, c.addSurroundings, c.readAll}
	if c.d.MRZ.Format == mrz.TD1 && len(c.sides) == 1 { // The front may lie beside the back.
		steps = steps[1:]
	}
	for _, step := range steps {
		if !everything && c.isResolved() {
			return nil
		}
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addSurroundings adds the lines that the first sheets have left out. The front of a card may lie beside its back, and an outline
// may be wrong. But what surrounds a page that has confirmed some of its MRZ is a newspaper or a form, and says nothing about it.
func (c *printCheck) addSurroundings(ctx context.Context) error {
	if found, err := c.addFrontBeside(ctx); err != nil || found {
		return err
	}
	for _, s := range c.sides {
		var known func(box) bool
		switch outlined := len(s.candidates) > 0; {
		case outlined && (s != c.main || c.d.MRZ.Format != mrz.TD1) && c.d.findLink(s.sheets[0].printedLines()) != nil:
			continue
		case outlined:
			known = func(b box) bool { return s.candidates[0].contains(b.c) }
		case s == c.main:
			known = c.viz.contains
		default:
			continue
		}
		if err := c.addPicture(ctx, s, known); err != nil {
			return err
		}
	}
	return nil
}

// addPicture adds the lines of a whole picture, except those that are known.
func (c *printCheck) addPicture(ctx context.Context, s *side, known func(box) bool) error {
	sh, err := c.r.detectTextLines(ctx, s.whole, known)
	if err != nil {
		return err
	}
	return c.addSheet(ctx, s, sh)
}

// detectTextLines detects the lines of a whole picture, except known lines, and their reading direction.
func (r *Reader) detectTextLines(ctx context.Context, seen *detections, known func(box) bool) (*sheet, error) {
	if isTooSmall(seen.p) {
		return r.newSheet(seen.p, nil, vec{1, 0}), nil
	}
	boxes, err := seen.textLines(ctx, r)
	if err != nil {
		return nil, err
	}
	if known != nil {
		boxes = slices.DeleteFunc(slices.Clone(boxes), known)
	}
	right, err := r.findReadingDirection(ctx, seen.p, boxes)
	return r.newSheet(seen.p, boxes, right), err
}

// addSheet skims a sheet and reads the lines that look like values.
func (c *printCheck) addSheet(ctx context.Context, to *side, s *sheet) error {
	to.sheets = append(to.sheets, s)
	if err := s.skim(ctx); err != nil {
		return err
	}
	for _, name := range printedFields {
		if err := c.searchField(ctx, s, name); err != nil {
			return err
		}
	}
	// A value may be printed twice, and a forger may have changed only one.
	for _, l := range s.lines[:min(len(s.lines), maxSheetLines)] {
		if l.isNumeric() {
			if err := s.read(ctx, l, narrowStretch); err != nil {
				return err
			}
		}
	}
	for _, p := range s.printedLines() {
		if !c.d.needsCaption(p) {
			continue
		}
		above, err := s.readCaption(ctx, p.line)
		if above != nil && err == nil && !newPrintedLine(s, above).isCaption && above.isOtherScriptOf(p.line) &&
			(c.d.mayHoldName(&p, fieldSurname) || c.d.mayHoldName(&p, fieldGiven)) {
			_, err = s.readCaption(ctx, above)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Limits of the search for one field on one sheet.
const (
	maxCandidates    = 4
	minResemblance   = 0.4  // minimum for a line to be a candidate
	closeResemblance = 0.75 // minimum to read a line even if the field was found
)

// searchField reads the lines that most resemble a field's value until one matches.
func (c *printCheck) searchField(ctx context.Context, s *sheet, field string) error {
	candidates := s.rankLines(c.d.printedForms(field)...)
	found := false
	for _, k := range candidates[:min(len(candidates), maxCandidates)] {
		if k.similarity < minResemblance || found && k.similarity < closeResemblance {
			break
		}
		if err := s.read(ctx, k.line, narrowStretch); err != nil {
			return err
		}
		found = c.d.findField(field, s.printedLines()).agreement == Confirmed
		if !found && k.similarity >= closeResemblance && !c.d.lineMatchesField(k.line) {
			if err := s.reread(ctx, k.line); err != nil {
				return err
			}
			found = c.d.findField(field, s.printedLines()).agreement == Confirmed
		}
	}
	return nil
}

// isResolved reports whether further reading cannot change the result.
func (c *printCheck) isResolved() bool {
	lines := c.printedLines()
	c.d.resolveDates(lines)
	f := &c.d.MRZ.Fields
	if f.Birth.Uncertain || f.Expiry.Uncertain || f.Expiry.Absent {
		return false
	}
	for _, name := range printedFields {
		if c.d.isComparable(name) && !c.d.findField(name, lines).agreement.Agrees() {
			return false
		}
	}
	if c.d.MRZ.Format != mrz.TD1 { // Only a card has its names on another side than the MRZ.
		lines = c.main.sheets[0].printedLines()
	}
	return c.d.hasNamesInPlace(lines)
}

func (c *printCheck) readAll(ctx context.Context) error {
	for _, s := range c.sides {
		for _, sh := range s.sheets {
			if err := sh.readAll(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// rereadMismatches rereads each line that contradicts, or may contradict, the MRZ.
func (c *printCheck) rereadMismatches(ctx context.Context) error {
	c.d.resolveDates(c.printedLines())
	for _, name := range printedFields {
		for range maxCandidates {
			rival := c.d.checkField(name, c.printedLines()).mismatch
			if rival == nil || rival.line.reread {
				break
			}
			if err := rival.sheet.reread(ctx, rival.line); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *printCheck) printedLines() (all []printedLine) {
	for _, s := range c.sides {
		for _, sh := range s.sheets {
			all = append(all, sh.printedLines()...)
		}
	}
	return all
}

// checkObstruction asks for another picture if a field is missing where glare, a finger or the picture's edge may hide it. Such a
// field is not excused as one that the document does not print.
func (c *printCheck) checkObstruction() {
	p := c.d.Print
	if p.Confirmed+len(c.d.Conflicts) == p.Compared || p.Confirmed == 0 {
		return
	}
	for _, s := range c.sides {
		s.Obstructed = slices.ContainsFunc(s.sheets, func(sh *sheet) bool { return sh.obstructed }) || s.isCut() ||
			s == c.main && c.viz.isObstructed(s.detections.p) || s != c.main && s.isCardObstructed()
		if s.Obstructed {
			p.Sufficient, p.Legible = false, false
		}
	}
}

// printResolution is the minimum resolution for reliable printed text, in pixels per MRZ character (120 dpi).
// Below it, single characters on public specimens were misread with high confidence.
const printResolution = 12

// isPoorQuality reports whether picture quality could explain a small difference between the printed text and
// the MRZ.
func (c *printCheck) isPoorQuality() bool {
	return !c.d.MRZ.Trusted || c.d.Quality[Resolution].Value < printResolution ||
		slices.ContainsFunc(c.sides, func(s *side) bool { return s.Quality.IsBlurred() })
}

// isNumeric reports whether a line was skimmed as a date or a number. Lower-case captions are skimmed as
// digits too, but with a low score.
func (l *line) isNumeric() bool {
	n := len(digitsOf(l.skimmed))
	return l.skimScore >= 0.85 && n >= 4 && len(l.skimmed) >= 6 && 3*n >= len(l.skimmed) && !looksLikeMRZ(l.skimmed)
}

// readCaption reads the line in the position of a value's caption, and returns it. It is nil if there is none.
func (s *sheet) readCaption(ctx context.Context, value *line) (*line, error) {
	nearest := slices.MinFunc(s.lines, func(a, b *line) int {
		return cmp.Compare(a.frame.captionDistance(value.frame), b.frame.captionDistance(value.frame))
	})
	if math.IsInf(nearest.frame.captionDistance(value.frame), 1) {
		return nil, nil
	}
	return nearest, s.read(ctx, nearest, 1)
}

// rankedLine is a line with its resemblance to the search text, from 0 to 1.
type rankedLine struct {
	line       *line
	similarity float64
}

// rankLines ranks the skimmed lines by their resemblance to any of the texts.
func (s *sheet) rankLines(texts ...string) (ranked []rankedLine) {
	for _, l := range s.lines {
		k := rankedLine{line: l}
		for _, t := range texts {
			k.similarity = max(k.similarity, resemblance(l.skimmed, t))
		}
		if !looksLikeMRZ(l.skimmed) {
			ranked = append(ranked, k)
		}
	}
	slices.SortStableFunc(ranked, func(a, b rankedLine) int { return cmp.Compare(b.similarity, a.similarity) })
	return ranked
}

// resemblance returns how well want matches the best-fitting substring of a skimmed text, from 0 to 1.
// Look-alike characters have a small cost. So does text around the substring, which ranks a bare value above
// a sentence that contains it.
func resemblance(skimmed, want string) float64 {
	const lookAlike, around = 0.3, 0.08
	if want = alphanumeric(want); want == "" {
		return 0
	}
	row := make([]float64, len(skimmed)+1)
	for k := range row {
		row[k] = around * float64(k)
	}
	for i := range len(want) {
		diagonal := row[0]
		row[0]++
		for k := range len(skimmed) {
			change := 1.0
			if skimmed[k] == want[i] {
				change = 0
			} else if mrz.Confusable(skimmed[k], want[i]) {
				change = lookAlike
			}
			diagonal, row[k+1] = row[k+1], min(diagonal+change, row[k+1]+1, row[k]+0.7)
		}
	}
	cost := math.Inf(1)
	for k, c := range row {
		cost = min(cost, c+around*float64(len(skimmed)-k))
	}
	return max(0, 1-cost/float64(len(want)))
}

// printedForms returns the forms in which a field's value may appear in skimmed text.
func (d *Document) printedForms(field string) []string {
	value := d.Fields[field].Value
	switch field {
	case fieldBirth, fieldExpiry:
		day, ok := parseDate(value)
		if !ok {
			return []string{value}
		}
		return day.printedForms()
	case fieldSurname, fieldGiven: // A long name may take two lines.
		return append(slices.DeleteFunc(strings.Fields(value), func(word string) bool { return len(word) < minSubstringLen }), value)
	}
	return []string{value}
}

func isTooSmall(p *picture.Picture) bool { return max(p.Width, p.Height) < minSide }
