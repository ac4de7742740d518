package document

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/mrzscan"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/picture"
)

// interpretCard reads each side of a document that shows no MRZ. It returns the side with the most printed fields, which then
// holds the fields of all sides.
func interpretCard(ctx context.Context, sides []*side) *side {
	for _, s := range sides {
		s.readCard(ctx)
		s.readLicenceLine(ctx)
	}
	main := slices.MaxFunc(sides, func(a, b *side) int { return a.printRank() - b.printRank() })
	for _, s := range sides {
		if s != main {
			main.absorb(s.Document)
		}
	}
	return main
}

// checkCard compares the print with the barcodes, and looks for a specimen mark. Print is only set if there is one.
func checkCard(ctx context.Context, sides []*side, main *side) {
	main.readBarcodes(ctx, sides, main.options.UIDAI)
	main.dropDoubtfulName()
	maps.DeleteFunc(main.Uncertain, func(field, _ string) bool { return main.Fields[field].Value != "" })
	if main.Identity() == nil || len(main.sheets[0].Lines) == 0 {
		return
	}
	if word := main.findOverprint(ctx, main.sheets[0].CardArea(), sides); word != "" {
		main.Print = &PrintCheckResult{Legible: true, Overprint: word}
	}
}

// readCard takes the fields from the first page that a layout understands, or else from the likeliest.
func (s *side) readCard(ctx context.Context) {
	var best page
	var read layout.Reading
	for p := range s.cardPages(ctx) {
		found, fragment := s.readLayout(ctx, p.Sheet)
		understood := found.Outcome == layout.Found || shouldHaveMRZ(found.Type, fragment)
		if understood || best.Sheet == nil {
			best, read, s.fragment = p, found, fragment
		}
		if understood || found.Outcome == layout.UnsupportedScript && p.IsFront() {
			break
		}
	}
	s.choose(best)
	if s.Quality.IsBlurred() && (read.Outcome == layout.NoDocument || read.Outcome == layout.UnsupportedScript && read.Script == "") {
		read.Outcome = layout.Illegible
	}
	if read.Outcome == layout.Illegible && s.InvalidMRZ != nil && shouldHaveMRZ(read.Type, s.fragment) && !s.Quality.IsBlurred() {
		read.Outcome = layout.UnknownLayout // The clear lines show that the picture is not at fault.
	}
	s.Outcome, s.Layout, s.Script, s.OneSided = read.Outcome, read.Layout, read.Script, read.OneSided
	s.Text = s.textsOf(best.Sheet)
	for i, t := range s.Text {
		s.Text[i].Text = read.Mask(t.Text)
	}
	s.Obstructed = s.isCut() && slices.ContainsFunc(s.Text, func(t Text) bool { return t.touchesEdge(s.whole.Original) })
	s.Merge(printReading(read))
	for field, v := range read.Uncertain {
		s.suggest(field, v.Value)
	}
}

// readLayout returns what a sheet says, and whether it has a fragment of an MRZ.
func (s *side) readLayout(ctx context.Context, sh *printed.Sheet) (read layout.Reading, fragment bool) {
	read, respelled := s.readFields(ctx, sh)
	s.respelled = append(s.respelled, respelled...)
	var texts []string
	for _, t := range s.textsOf(sh) {
		texts, fragment = append(texts, t.Text), fragment || strings.Contains(t.Text, "<<<")
	}
	kind := printed.TypeByWords(texts...)
	if (kind == Passport || kind == Visa) && read.Type == "" && !slices.ContainsFunc(texts, namesCard) {
		// Except for a passport card, these have their MRZ on the same page, and a better picture will show it.
		read = layout.Reading{Outcome: layout.UnknownLayout}
	}
	read.Type = cmp.Or(read.Type, kind)
	return read, fragment
}

// readFields reads a known design by its boxes, and any other by the general reader.
func (s *side) readFields(ctx context.Context, sh *printed.Sheet) (_ layout.Reading, respelled []string) {
	if fit := sh.Fit(ctx, s.layouts, s.options.Layouts, s.whole.Picture); fit != nil {
		return s.readByBoxes(ctx, sh, fit)
	}
	return s.readByGeneralReader(ctx, sh)
}

func (s *side) readByGeneralReader(ctx context.Context, sh *printed.Sheet) (_ layout.Reading, respelled []string) {
	sh.DivideByType(ctx)
	return sh.RespellNames(ctx, s.whole.Picture, sh.ReadByLayout(ctx, s.applyLayouts), s.applyLayouts)
}

func (s *side) applyLayouts(lines []layout.Line) layout.Reading {
	return s.layouts.Read(lines, s.options.Layouts, s.today)
}

func namesCard(text string) bool {
	return slices.ContainsFunc(strings.Fields(mrz.Transliterate(strings.ReplaceAll(text, "/", " "))), func(w string) bool {
		return strings.HasSuffix(w, "CARD") || w == "CARTE"
	})
}

// touchesEdge reports whether a line reaches the edge of its picture, beyond which it may go on.
func (t Text) touchesEdge(p *picture.Picture) bool {
	x, y, w, h := t.Box[0], t.Box[1], t.Box[2], t.Box[3]
	return min(x, y) <= 0 || x+w >= float64(p.Width)*p.Reduction() || y+h >= float64(p.Height)*p.Reduction()
}

// readLicenceLine adds the values of a driving licence's one-line MRZ to a side whose print has been read. The
// line does not name the holder, so it does not become the document's MRZ.
func (s *side) readLicenceLine(ctx context.Context) {
	const minLicenceNumber = 6 // A shorter printed number may be found in the line by chance.
	if s.Type == IdentityCard || s.Type == ResidencePermit {
		return // One row of print in ten passes the line's only check digit.
	}
	found := mrzscan.FindLicenceLine(ctx, s.work, s.whole.Picture, s.sheets[0].Boxes(s.sheets[0].ToWhole))
	if found == nil {
		return
	}
	f, err := mrz.Parse(mrz.IDL, found.Lines, s.today)
	if err != nil { // Then it is no such line.
		return
	}
	printed := ocr.Alphanumeric(cmp.Or(s.Fields[FieldNumber].Value, s.Uncertain[FieldNumber])) // The line is a second place.
	if f.Number == "" && len(printed) >= minLicenceNumber && strings.Contains(f.Optional, printed) {
		f.Number = printed
	}
	values := map[string]string{FieldNumber: f.Number, FieldIssuer: f.Issuer, FieldExpiry: f.Expiry.ISO}
	if !found.Trusted { // It may fill a gap or confirm the print, but not overrule it.
		for name, value := range values {
			if printed, ok := s.Fields[name]; ok && !s.compareValues(name, value, printed.Value, FromPrint).Agrees() {
				delete(values, name)
			}
		}
	}
	s.Merge(Reading{Source: FromMRZ, Type: DrivingLicence, Values: values})
}

// printReading returns the values that a layout has found.
func printReading(read layout.Reading) Reading {
	values := map[string]string{FieldIssuer: read.Issuer}
	if read.Lifelong {
		values[FieldExpiry] = NoExpiry
	}
	// The issuer is inferred from words on the card, so it must not contradict a barcode.
	unsure := []string{FieldIssuer}
	for name, v := range read.Fields {
		if values[name] = v.Value; v.Unsure {
			unsure = append(unsure, name)
		}
	}
	return Reading{Source: FromPrint, Type: read.Type, Values: values, Unsure: unsure}
}

// printRank orders the sides of a document without an MRZ by how much their print tells.
func (d *Document) printRank() int {
	switch d.Outcome {
	case layout.Found:
		return 3 + len(d.Fields)
	case layout.UnsupportedScript:
		return 2
	case layout.NoDocument:
		return 0
	}
	return 1
}

// absorb adds what was read from the other side of the document.
func (d *Document) absorb(other *Document) {
	for _, reading := range other.readings {
		d.Merge(reading)
	}
	if d.Type == Unknown {
		d.Type = other.Type
	}
	d.InvalidMRZ = cmp.Or(d.InvalidMRZ, other.InvalidMRZ)
	d.fragment = d.fragment || other.fragment
}

// suggest notes what a field that has no value probably says.
func (d *Document) suggest(field, value string) {
	if field == FieldIssued || field == FieldSex || value == "" {
		return
	}
	if d.Uncertain == nil {
		d.Uncertain = map[string]string{}
	}
	d.Uncertain[field] = value
}
