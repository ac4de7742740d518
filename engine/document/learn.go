package document

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/printed"
)

// Errors of Study.
var (
	ErrHasMRZ   = errors.New("the picture has an MRZ, which is read without a layout")
	ErrNotShown = errors.New("the picture does not show the known values")
)

// Study reads a card's picture as an example for Learn.
func (r *Reader) Study(ctx context.Context, scan *Scan, known layout.Known, today time.Time) (e layout.Example, err error) {
	if surname, _, hasComma := strings.Cut(known.Name, ","); hasComma && known.Surname == "" {
		known.Surname = surname
	}
	e = layout.Example{Holder: strings.Join(comparableWords(known.Name), " ") + known.Birth, Known: known, Script: scriptOf(known.Name)}
	if e.Script == layout.Cyrillic {
		e.Known.Name, e.Known.Surname = romanise(known.Name), romanise(known.Surname)
	}
	s := r.newSide(scan, Options{Today: today})
	defer scan.putBack(s.memo)
	if err := s.locate(ctx, studyBudget*r.budget); err != nil {
		return e, err
	}
	if s.MRZ != nil {
		return e, ErrHasMRZ
	}

	for p := range s.cardPages(ctx) {
		e.Lines = p.LinesToLearn(ctx, s.whole.Picture, e.Script)
		if !r.layouts.ShowsKnown(e, today) {
			continue
		}
		e.Guess, _ = s.readLayout(ctx, p.Sheet)
		if e.Guess.Type == Unknown {
			e.Guess.Type = ""
		}
		for field, v := range e.Guess.Fields {
			if scriptOf(v.Value) == layout.Cyrillic {
				e.Guess.Fields[field] = layout.Value{Value: romanise(v.Value)}
			}
		}
		return e, s.work.Failure(ctx)
	}
	return e, cmp.Or(s.work.Failure(ctx), ErrNotShown)
}

// studyBudget is how many times the budget of a reading an example gets, because all of its lines are read.
const studyBudget = 3

func scriptOf(name string) string {
	has := func(scripts ...*unicode.RangeTable) bool {
		return strings.ContainsFunc(name, func(r rune) bool { return unicode.In(r, scripts...) })
	}
	switch {
	case has(unicode.Cyrillic):
		return layout.Cyrillic
	case has(unicode.Han, unicode.Hiragana, unicode.Katakana):
		return layout.Han
	}
	return ""
}

// romanise spells a name as a speller's lines are.
func romanise(name string) string {
	words := strings.Fields(strings.ReplaceAll(strings.ToUpper(name), ",", " "))
	for i := range words {
		words[i] = mrz.RomanisationOf("").Write(words[i])
	}
	return strings.Join(words, " ")
}

// Learn returns the file of a layout for the design that the examples show, and the indexes of those that show another.
// Errors: layout.ErrUnlearned, and layout.ErrInvalid for a wrong value in about.
func (r *Reader) Learn(examples []layout.Example, about layout.About, today time.Time) (data []byte, strangers []int, err error) {
	return r.layouts.Learn(examples, about, today)
}

// ComparedName is the field of a Comparison that stands for the whole name.
const ComparedName = "name"

// Comparison says how a reading differs from the known values of its card. The fields are name, birth, number and expiry.
type Comparison struct {
	Missing   []string          `json:"missing,omitempty"`
	Differing map[string]string `json:"differing,omitempty"` // what was read
}

// CompareWith compares the name, in any order and without accents, and the dates and the number if they are known.
func (d *Document) CompareWith(known layout.Known) (c Comparison) {
	check := func(field, got string, isRight bool) {
		switch {
		case isRight:
		case got == "":
			c.Missing = append(c.Missing, field)
		case c.Differing == nil:
			c.Differing = map[string]string{field: got}
		default:
			c.Differing[field] = got
		}
	}
	values := d.Values()
	name := strings.TrimSpace(values[FieldGiven] + " " + values[FieldSurname])
	isRight := slices.Equal(comparableWords(name), comparableWords(known.Name))
	if !isRight && d.Uncertain[FieldGiven] != "" {
		name = ""
	}
	check(ComparedName, name, isRight)
	check(FieldBirth, values[FieldBirth], known.Birth == "" || values[FieldBirth] == known.Birth)
	check(FieldExpiry, values[FieldExpiry], known.Expiry == "" || values[FieldExpiry] == known.Expiry)

	got := values[FieldNumber]
	check(FieldNumber, got, len(known.Numbers) == 0 || slices.ContainsFunc(known.Numbers, func(number string) bool {
		shown := strings.TrimLeft(got, "X") // of a masked number
		return ocr.Alphanumeric(number) == got || (strings.HasPrefix(got, "XXXX") && strings.HasSuffix(ocr.Alphanumeric(number), shown))
	}))
	return c
}

// comparableWords returns the sorted words of a name in Latin letters without accents, or its characters in Han.
func comparableWords(name string) []string {
	switch scriptOf(name) {
	case layout.Han:
		return slices.Sorted(strings.SplitSeq(strings.Join(strings.Fields(strings.ReplaceAll(name, ",", " ")), ""), ""))
	case layout.Cyrillic:
		name = romanise(name)
	}
	return slices.Sorted(slices.Values(nameWords(strings.Map(printed.BaseOf, strings.ToUpper(name)))))
}

// Boxes returns where a learned layout has looked for the fields, in original pixels.
func (d *Document) Boxes() []layout.FieldBox { return d.boxes }

// readByBoxes reads a known design, and asks the general reader for what the boxes do not give.
func (s *side) readByBoxes(ctx context.Context, sh *printed.Sheet, fit *layout.Fit) (_ layout.Reading, respelled []string) {
	s.boxes = s.placeBoxes(sh, fit)
	read, respelled := sh.ReadByBoxes(ctx, fit, s.whole.Picture, s.today)
	if !fit.NeedsGeneralReader(read) {
		return read, respelled
	}

	general, certain := s.readByGeneralReader(ctx, sh)
	if !fit.HasNames() {
		respelled = certain
	}
	return fit.Complete(read, general), respelled
}

func (s *side) placeBoxes(sh *printed.Sheet, fit *layout.Fit) []layout.FieldBox {
	boxes := fit.Boxes()
	for i := range boxes {
		for k, c := range boxes[i].Corners {
			at := sh.ToWholePicture(c[0], c[1]).Through(s.whole.ToOriginal())
			boxes[i].Corners[k] = [2]float64{at.X, at.Y}
		}
	}
	return boxes
}
