package layout

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Read takes each field from its boxes. today resolves two-digit years.
func (f *Fit) Read(lines []Line, today time.Time) Reading {
	lines = f.move(tidy(lines))
	p := f.catalogue.newPage(f.layout, today)
	p.chooseDateOrder()
	p.padsDates = p.hasPaddedDate(lines)
	_, p.printsGivenNames = f.layout.file.Fields[GivenNames]
	for field, r := range f.layout.file.Fields {
		if field == Number {
			r.Boxes = []Box{f.numberBox()}
		}
		c, isSure := p.readBoxes(lines, field, r)
		if field == fullName {
			field, c.isWhole = Surname, true
		}
		switch {
		case c.Value.Value != "" && isSure:
			p.found[field] = c
		case c.Value.Value != "":
			p.uncertain[field] = c
		}
	}

	r := p.reading(f.layout)
	r.Outcome = Illegible
	if p.hasHolder(r) {
		r.Outcome = Found
	}
	if len(f.layout.file.Fields[Expiry].Boxes) > 0 && r.LifelongText == "" && !p.facts.CardsForLife {
		r.Lifelong = false // The expiry is there, but was not read.
	}
	return r
}

// readBoxes returns the value of a field. isSure is false if it may lack a part, or have one of its neighbour.
func (p *page) readBoxes(lines []Line, field string, r rule) (_ candidate, isSure bool) {
	if isName(field) {
		return p.readName(lines, r)
	}
	b := r.Boxes[0]
	inside := linesIn(lines, b, r.Size)
	var c candidate
	if field == Number && p.patterns[Number] != nil {
		c = p.numberIn(inside, b, r.Size)
	} else {
		c = p.valueIn(inside, field, b, r.Size)
	}
	if c.in != nil || field != Number || r.Mask {
		return c, c.in == nil || field == Sex || !r.beginsLate(inside[0], b)
	}
	formless := *p // A few examples may not have shown every form.
	formless.rules = &rules{}
	return formless.valueIn(inside, field, b, r.Size), false
}

// readName is readBoxes for a name, which has no form that would show a missing part.
func (p *page) readName(lines []Line, r rule) (_ candidate, isSure bool) {
	var parts []candidate
	var taken []*Line
	isSure = true
	for _, b := range r.Boxes {
		inside := linesIn(lines, b, r.Size)
		taken = append(taken, inside...)
		lacksStart := len(inside) == 0 || r.beginsLate(inside[0], b)
		lacksMiddle := r.Script != Han && hasGap(inside, b, r.Size) // Han characters may be spaced widely.
		isSure = isSure && !lacksStart && !lacksMiddle
		for _, l := range inside {
			isSure = isSure && (!l.HiddenBelow || l.Y+l.H+r.Size/2 > b.bottom())
			s, isClean := clip(l, b, r.Size)
			if !isClean && nameIn(l.Text, r.Script) != "" { // A reviewer needs all of it.
				s = &segment{line: l, to: len(l.Text)}
			}
			name := nameIn(s.text(), r.Script)
			isSure = isSure && isClean && name != "" && l.Score >= minScore
			if name != "" {
				parts = append(parts, candidate{Value: Value{name, s.text(), l.isUnsure()}, in: s, from: s.from, to: s.to})
			}
		}
	}
	if len(parts) == 0 {
		return candidate{}, false
	}

	for i := range lines { // More of the name may stand further down, or beyond a gap.
		l := &lines[i]
		isInside := slices.ContainsFunc(r.Boxes, func(b Box) bool {
			return l.X > b.left()-r.Size && l.X+l.W/2 < b.right() && l.Y+l.H/2 > b.top() && l.Y+l.H/2 < b.bottom()
		})
		isLikeName := l.Score >= sureScore && r.hasSizeOf(*l) && l.W > 2*l.H && nameIn(l.Text, r.Script) != ""
		isSure = isSure && (!isInside || !isLikeName || slices.Contains(taken, l))
	}
	name := joinLines(parts)
	if r.Script == Han && len(r.Boxes) == 1 { // The detector divides it where it likes.
		name.Value.Value = strings.ReplaceAll(name.Value.Value, " ", "")
	}
	return name, isSure
}

// hasSizeOf reports whether a line is about as high as the field's.
func (r rule) hasSizeOf(l Line) bool { return math.Abs(l.H/r.Size-1) < 0.25 }

// beginsLate reports whether a value begins further right than those of its design, so that something may cover its start.
func (r rule) beginsLate(l *Line, b Box) bool {
	const tolerance = 0.8 // sizes, or a letter and a half
	s, _ := clip(l, b, r.Size)
	return r.Start != 0 && s.from < len(l.Text) && l.xAt(s.from) > r.Start+tolerance*r.Size
}

// hasGap reports whether the lines of a name have more room between two letters of a row than a space takes.
func hasGap(lines []*Line, b Box, size float64) bool {
	const widest = 2.7 // usual steps
	var steps []float64
	last := point{math.Inf(1), 0}
	for _, l := range lines {
		s, _ := clip(l, b, size)
		for i, r := range s.text() {
			if r == ' ' || len(l.Places) == 0 || (math.IsInf(last.x, 1) && !unicode.IsLetter(r)) {
				continue
			}
			x := l.xAt(s.from + i)
			if x > last.x && math.Abs(l.Y-last.y) < l.H/2 {
				steps = append(steps, x-last.x)
			}
			last = point{x, l.Y}
		}
	}
	slices.Sort(steps)
	return len(steps) > 2 && steps[len(steps)-1] > widest*steps[len(steps)/2]
}

// valueIn returns the only text in a box that has the form of a date, a number or a sex.
func (p *page) valueIn(inside []*Line, field string, b Box, size float64) candidate {
	if len(inside) == 0 {
		return candidate{}
	}
	joined := Line{Score: 1, H: size}
	for _, l := range inside {
		s, _ := clip(l, b, size)
		for _, rival := range l.Rivals {
			joined.Rivals = append(joined.Rivals, strings.TrimSpace(joined.Text+" "+rival))
		}
		joined.Text = strings.TrimSpace(joined.Text + " " + narrow(s.text()))
		joined.Score, joined.Hidden = min(joined.Score, l.Score), joined.Hidden || l.Hidden
		joined.CutOff = joined.CutOff || l.CutOff
		if found := p.candidates(&segment{line: &joined, to: len(joined.Text)}, field); len(found) == 1 {
			return found[0]
		}
	}
	return candidate{}
}

var (
	// endOfTitle matches what a box takes from an abbreviation in front of it, and fieldNumber a licence's number on its edge.
	endOfTitle  = regexp.MustCompile(`^[\p{Ll}\d]{0,2}[.,)]`)
	fieldNumber = regexp.MustCompile(`^\d\d?[a-e]?[.,)]`)
)

// clip returns the part of a line that lies in a box. isClean is false if the box's edge may cut through a value.
func clip(l *Line, b Box, size float64) (s *segment, isClean bool) {
	const slack, gap = 0.3, 1.2 // sizes
	s = &segment{line: l, to: len(l.Text)}
	for i, r := range l.Text {
		switch x := l.xAt(i); {
		case x < b.left()-slack*size:
			s.from = i + utf8.RuneLen(r)
		case x > b.right()+slack*size && b.right() <= designWidth: // Beyond the other print, a long name may go on.
			s.to = min(s.to, i)
		}
	}
	s.to = max(s.from, s.to)
	if colon := strings.LastIndexAny(s.text(), ":："); colon >= 0 && l.xAt(s.from+colon) < b.left()+2*size {
		_, n := utf8.DecodeRuneInString(s.text()[colon:])
		s.from += colon + n
	}

	if s.from > 0 {
		s.from += len(endOfTitle.FindString(s.text()))
	} else if l.xAt(0) < b.left()+slack*size {
		s.from += len(fieldNumber.FindString(s.text()))
	}

	before, after := strings.TrimSpace(l.Text[:s.from]), strings.TrimSpace(l.Text[s.to:])
	inside := strings.TrimSpace(s.text())
	if inside == "" {
		return s, false
	}
	s.from += strings.Index(s.text(), inside)
	s.to = s.from + len(inside)
	last, _ := utf8.DecodeLastRuneInString(before)
	isCaption := before == "" || !unicode.IsLetter(last) || l.xAt(s.from)-l.xAt(len(before)-1) > gap*size ||
		(l.Text[s.from-1] == ' ' && isInCapitals(inside) && !isInCapitals(before))
	return s, isCaption && (after == "" || l.xAt(len(l.Text)-len(after))-l.xAt(s.to-1) > gap*size)
}

// nameIn returns the text of a name's box in capitals, or "" if it is no name in that script. A Cyrillic one comes romanised.
func nameIn(text, script string) string {
	text = norm.NFC.String(narrow(text))
	if script != Han {
		return spellName(strings.TrimRight(text[len(namePrefix.FindString(text)):], " *:-"))
	}
	text = strings.Join(strings.Fields(text), "")
	isOther := func(r rune) bool {
		return !unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana) && !strings.ContainsRune("ー·・", r)
	}
	if strings.ContainsFunc(text, isOther) {
		return ""
	}
	return text
}
