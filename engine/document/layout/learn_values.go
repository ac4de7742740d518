package layout

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// anyDate is the field of a date that is none of the known ones.
const anyDate = "date"

// printedValue is a place where an example prints one of its values, or some words of its name.
type printedValue struct {
	field    string
	line     int
	from, to int    // bytes of the line
	errs     int    // by which it differs from the known value
	text     string // the known number
	words    []int  // of the known name
	year     int
	order    string // of a date, if it shows one
}

// findKnown returns every place that may hold a value of the example. Only their agreement between examples tells the right ones.
func (p *page) findKnown(e Example) (all []printedValue) {
	for i, l := range e.Lines {
		found := slices.Concat(p.findKnownDates(e, l.Text), findKnownName(e.Known.Name, l.Text))
		for _, number := range e.Known.Numbers {
			known := spell(number)
			if at, ok := spell(l.Text).find(known, len(known.letters)/5); ok && !isAmidDigits(l.Text, at) {
				found = append(found, printedValue{field: Number, from: at.first, to: at.end(l.Text), errs: at.errs, text: string(known.letters)})
			}
		}
		if guess := e.Guess.Fields[Number]; e.Guess.masked != nil && e.Guess.masked.MatchString(l.Text) && guess.Value != "" {
			found = append(found, printedValue{field: Number, to: len(l.Text), text: guess.Value}) // The file need not have all of it.
		}
		if sex := e.Guess.Fields[Sex].Printed; sex != "" && strings.HasSuffix(l.Text, sex) && (len(sex) > 1 || strings.HasSuffix(" "+l.Text, " "+sex)) {
			found = append(found, printedValue{field: Sex, from: len(l.Text) - len(sex), to: len(l.Text)})
		}
		for _, v := range found {
			v.line = i
			all = append(all, v)
		}
	}
	return all
}

// isAmidDigits reports whether a span is only a part of a longer number.
func isAmidDigits(text string, at span) bool {
	return digitsBefore.MatchString(text[:at.first]) || digitsAfter.MatchString(text[at.end(text):])
}

var digitsAfter = regexp.MustCompile(`^\d\d`)

func (p *page) findKnownDates(e Example, text string) (all []printedValue) {
	known := map[string]string{Birth: e.Known.Birth, Expiry: cmp.Or(e.Known.Expiry, e.Guess.Fields[Expiry].Value), Issued: e.Guess.Fields[Issued].Value}
	for _, d := range p.findDates(text) {
		v := printedValue{field: anyDate, from: d.from, to: d.to, year: d.year}
		if d.year < 100 {
			v.year += 2000
		}
		for _, field := range []string{Issued, Expiry, Birth} {
			day, err := time.Parse(time.DateOnly, known[field])
			is := func(d printedDate) bool {
				return err == nil && d.day == day.Day() && d.month == int(day.Month()) && (d.year == day.Year() || d.year == day.Year()%100)
			}
			if is(d) || (d.swappable && is(d.swapped())) {
				v.field = field
			}
			if field == Birth && d.swappable && is(d) != is(d.swapped()) {
				v.order = map[bool]string{true: dayFirst, false: monthFirst}[is(d)]
			}
		}
		if !d.loose || v.field != anyDate || d.to-d.from > len("01022003") {
			all = append(all, v)
		}
	}
	return all
}

// findKnownName returns the part of a text that holds words of a name.
func findKnownName(name, text string) []printedValue {
	v, line := printedValue{field: fullName, from: len(text)}, spell(text)
	letters := 0
	for i, word := range strings.FieldsFunc(name, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		known := spell(word)
		at, ok := line.find(known, len(known.letters)/5)
		if !ok || known.weight() < 2 {
			continue
		}
		v.from, v.to = min(v.from, at.first), max(v.to, at.end(text))
		v.words, v.errs = append(v.words, i), v.errs+at.errs
		letters += len(known.letters)
	}
	if letters == 0 {
		return nil
	}

	// A short name is also a part of longer words.
	startsWord := !endsInLetter(text[:v.from]) || (unicode.IsUpper(rune(text[v.from])) && !isInCapitals(text[:v.from]))
	if !startsWord || len(spell(text[v.from:v.to]).letters) > letters+2 || len(spell(strings.SplitN(text[v.to:], " ", 2)[0]).letters) > 1 {
		return nil
	}
	return []printedValue{v}
}

func endsInLetter(text string) bool {
	return strings.TrimRightFunc(text, func(r rune) bool { return unicode.Is(unicode.Latin, r) }) != text
}

// joinSpaced returns a line for each two or three neighbours in Han script, whose spaced characters the detector takes for several lines.
func joinSpaced(lines []Line) (joined []Line) {
	const widestGap = 2 // heights
	for _, l := range lines {
		for range 2 {
			i := slices.IndexFunc(lines, func(o Line) bool {
				gap := o.X - l.X - l.W
				return o.X > l.X+l.W/2 && gap < widestGap*l.H && math.Abs(o.pointAt(o.X).y-l.pointAt(o.X).y) < l.H/3 && hasHan(o.Text)
			})
			if i < 0 || !hasHan(l.Text) {
				break
			}
			l = l.followedBy(lines[i])
			joined = append(joined, l)
		}
	}
	return joined
}

func hasHan(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) })
}

func (l Line) followedBy(next Line) Line {
	both := Line{Text: l.Text + next.Text, Score: min(l.Score, next.Score), Slope: l.Slope, isJoined: true, X: l.X, W: next.X + next.W - l.X, H: l.H}
	both.Y = (l.Y + next.Y) / 2
	for _, part := range []*Line{&l, &next} {
		for i := range len(part.Text) {
			both.Places = append(both.Places, (part.xAt(i)-both.X)/both.W)
		}
	}
	return both
}
