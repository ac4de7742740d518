package layout

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Limits that bound the time for a picture of a newspaper. A card has up to 60 lines of up to 100 bytes.
const (
	maxLines     = 200
	maxLineBytes = 240
)

// minLegible is the score below which a line is more likely a pattern or another script than Latin text.
const minLegible = 0.5

// Read finds the fields among the lines of one side. It uses the first layout that applies, and tries those in
// own before the built-in ones. today resolves two-digit years.
func (c *Catalogue) Read(lines []Line, own []*Layout, today time.Time) Reading {
	lines = slices.DeleteFunc(slices.Clone(lines[:min(len(lines), maxLines)]), func(l Line) bool {
		return len(l.Text) > maxLineBytes || !utf8.ValidString(l.Text) || !(l.W > 0 && l.H > 0)
	})
	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(a.Y+a.H/2, b.Y+b.H/2) })
	legible := slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return l.Score < minLegible || degreesLine.MatchString(l.Text) })
	all := slices.Concat(own, c.layouts)
	l := all[slices.IndexFunc(all, func(l *Layout) bool { return l.applies(legible) })] // The last one always applies.
	p := &page{rules: c.rulesOf(l), countries: c.countries, today: today, valueSize: valueSizeOf(legible), found: map[string]candidate{}}
	for i := range legible {
		legible[i].Text = strings.NewReplacer("：", ":", "／", "/", "，", ",", "（", "(", "）", ")").Replace(legible[i].Text)
		p.segments = append(p.segments, p.markGarbled(&legible[i], p.split(&legible[i]))...)
	}
	for i, l := range lines {
		if l.Score < minLegible || fold(l.Text).key == "" {
			p.unread = append(p.unread, &segment{line: &lines[i], to: len(l.Text)})
		}
	}
	r := p.read(lines, len(l.file.Titles) > 0)
	r.Layout, r.Outcome = l.Name, p.outcome(r, lines)
	if r.Outcome == UnsupportedScript {
		delete(r.Fields, Surname)
		delete(r.Fields, GivenNames)
		r.Script = scriptOf(legible)
	}
	return r
}

func (p *page) read(lines []Line, titled bool) Reading {
	street := p.findStreet()
	for _, s := range p.segments {
		if street != nil && s.line == street.line && s.isLabel { // a house number
			s.field = other
		}
	}
	r := Reading{Type: cmp.Or(p.kind, p.typeByTitle()), Issuer: cmp.Or(p.issuer, p.issuerByHeading()), OneSided: p.oneSided, Fields: map[string]Value{}}
	p.country = r.Issuer
	if p.issuer == "" && p.dates == monthFirst && slices.ContainsFunc(p.segments, hasZIPCode) {
		p.country, r.Issuer = "USA", cmp.Or(r.Issuer, "USA")
	}
	p.chooseDateOrder(p.country)
	p.resolveNameCaptions()
	p.readMarks()
	p.findUnmarkedDates()
	p.findUnmarkedNames(street)
	p.joinNameLines()
	p.splitName()
	p.findUnmarkedNumber()
	p.dropImpossibleDates()
	p.foreignNames = p.hasOnlyForeignNames(lines, titled)
	p.dropUncertain()
	if p.mask {
		r.masked = p.patterns[Number]
	}
	for _, field := range []string{Surname, GivenNames, Birth, Number, Expiry, Issued, Sex} {
		c, ok := p.found[field]
		switch {
		case !ok:
			r.Lifelong = r.Lifelong || field == Expiry && p.lifelong
			continue
		case c.Value.Value == lifelong:
			r.Lifelong, r.LifelongText = true, c.Printed
			continue
		case isName(field):
			c.Value.Value = strings.Join(strings.FieldsFunc(c.Value.Value, func(r rune) bool { return strings.ContainsRune(" ,.", r) }), " ")
			if c.Value.Value == "" { // only punctuation, as after a stray comma
				continue
			}
		case field == Number:
			if p.patterns[Number] == nil && len(p.labels) == 0 {
				c.Value.Value = repairZeros(c.Value.Value)
			}
			c.Value.Value, c.Printed = r.Mask(c.Value.Value), r.Mask(c.Printed)
		}
		r.Fields[field] = c.Value
	}
	return r
}

func hasZIPCode(s *segment) bool {
	m := postcodeLine.FindStringSubmatch(s.line.Text)
	return m != nil && isDigit(m[1][0])
}

// readMarks takes the value of each mark. The first value of a field counts, except that surnames with a
// caption each are joined. Two different dates for one field leave it empty.
func (p *page) readMarks() {
	disputed := map[string]bool{}
	for _, mark := range p.segments {
		if !mark.isMark() || mark.field == translation {
			continue
		}
		c, ok := p.valueOf(mark)
		if !ok || isName(mark.field) && c.in.owner != nil && isName(c.in.owner.field) {
			continue
		}
		first, seen := p.found[mark.field]
		switch {
		case !seen:
			p.found[mark.field] = c
		case mark.field == Surname && mark.from == 0 && c.in != first.in && p.stacked(first.in, 1, maxBelow) == mark && !mark.isLabel:
			p.found[Surname] = candidate{Value{first.Value.Value + " " + c.Value.Value, first.Printed + " " + c.Printed, true}, c.in, c.from, c.to}
		case mark.field == GivenNames && c.in != first.in && fold(mark.text()).key == fold("Middle name").key: // if the layout counts it as given
			joined := Value{first.Value.Value + " " + c.Value.Value, first.Printed + " " + c.Printed, first.Unsure || c.Unsure}
			p.found[GivenNames] = candidate{joined, c.in, c.from, c.to}
		case (mark.field == Birth || mark.field == Expiry) && c.Value.Value != first.Value.Value:
			disputed[mark.field] = true
		}
		if c.in.owner == nil || mark.field != other {
			c.in.owner = mark
		}
	}
	maps.DeleteFunc(p.found, func(field string, _ candidate) bool { return disputed[field] })
}

// findUnmarkedDates takes the earliest and the latest date for a birth and an expiry whose marks were not read,
// if the other dates leave no doubt.
func (p *page) findUnmarkedDates() {
	const (
		youngest    = 14 // years from a birth to the next date
		longestCard = 16 // years. Identity cards are valid for up to 15, and licences may be for longer.
		most        = 4  // The back of a licence has a table of dates.
	)
	var dates []candidate
	for _, s := range p.segments {
		for _, c := range p.candidates(s, Expiry) {
			if d := p.findDates(c.Printed); len(d) == 1 && (!d[0].loose || c.Printed == s.line.Text && strings.ContainsAny(c.Printed, " .")) {
				if d[0].year < 100 && c.Value.Value > p.today.AddDate(youngest+1, 0, 1).Format(time.DateOnly) {
					c.Value.Value = "19" + c.Value.Value[2:]
				}
				c.Unsure = true
				dates = append(dates, c)
			}
		}
	}
	slices.SortStableFunc(dates, func(a, b candidate) int { return cmp.Compare(a.Value.Value, b.Value.Value) })
	dates = slices.CompactFunc(dates, func(a, b candidate) bool { return a.Value.Value == b.Value.Value })
	if len(dates) == 0 || len(dates) > most {
		return
	}
	take := func(field string, c candidate) {
		_, has := p.found[field]
		taken := slices.ContainsFunc([]string{Birth, Issued, Expiry}, func(f string) bool { return p.found[f].Value.Value == c.Value.Value })
		if !has && !taken && (!c.in.isClaimed() || c.in.owner.field != other || c.in.owner.isLabel || c.in.owner.left() > c.in.xAt(c.to)-c.in.height()) {
			p.found[field] = c
		}
	}
	today := p.today.Format(time.DateOnly)
	first, last := dates[0], dates[len(dates)-1]
	born, _ := time.Parse(time.DateOnly, first.Value.Value)
	grown := born.AddDate(youngest, 0, 0).Format(time.DateOnly)
	// With fewer dates, the first might be that of the issue, unless it is earlier than a card's validity allows.
	expired := born.AddDate(longestCard, 0, 0).Format(time.DateOnly)
	switch {
	case len(dates) >= 3 && grown <= dates[1].Value.Value,
		len(dates) == 2 && len(p.labels) == 0 && expired < min(last.Value.Value, today),
		len(dates) == 1 && (p.lifelong && p.above == Birth && grown < today || len(p.labels) == 0 && born.AddDate(2*longestCard, 0, 0).Before(p.today)):
		take(Birth, first)
	}
	_, hasBirth := p.found[Birth]
	if hasBirth && !p.lifelong && (last.Value.Value > today || len(dates) == 3 && len(p.labels) > 0) {
		take(Expiry, last)
	}
}

// findUnmarkedNumber takes the only text that has the form of the number and no mark, or else the personal number.
func (p *page) findUnmarkedNumber() {
	const longestNumber = 9 // characters that Doc 9303 gives a document's number. Most personal numbers have more.
	if _, ok := p.found[Number]; ok {
		return
	}
	for _, field := range []string{Number, personalNumber} {
		pattern := p.anywhere[field]
		found := map[string]candidate{}
		for _, s := range p.segments {
			if pattern == nil || s.isMark() || s.isClaimed() && s.owner.field != field && p.patterns[field] == nil || s.prev != nil && s.prev.field == other {
				continue
			}
			for _, at := range p.findNumbers(s.text(), pattern) {
				printed := s.text()[at.from:at.to]
				// Without a pattern of its own, the number must stand alone.
				alone := at.value == fold(s.text()).key && !strings.ContainsFunc(s.text(), isForeignLetter) && (s.prev == nil || s.prev.field == translation) &&
					countFunc(printed, unicode.IsDigit) > 2 && len(p.findNumbers(printed, nil)) == 1 &&
					len(p.findDates(printed)) == 0
				if p.patterns[field] != nil || alone {
					found[at.value] = candidate{Value: Value{at.value, printed, p.patterns[field] == nil || s.line.isUnsure()}, in: s}
				}
			}
		}
		if len(found) > 1 && p.patterns[field] == nil && len(p.labels) == 0 {
			maps.DeleteFunc(found, func(number string, _ candidate) bool { return len(number) > longestNumber })
		}
		for _, c := range found {
			if _, has := p.found[field]; !has && len(found) == 1 && c.in.line.Score >= minScore {
				p.found[field] = c
			}
		}
	}
	if c, ok := p.findSignedNumber(); ok && p.found[Number].in == nil && !p.hasMark(Number) {
		p.found[Number] = c
	}
	// A document that may have a number of its own is not identified by the personal number.
	rival := slices.ContainsFunc(p.segments, func(s *segment) bool {
		return s.owner == nil && s != p.found[personalNumber].in && len(p.candidates(s, Number)) > 0 && countFunc(s.text(), unicode.IsDigit) > 6
	})
	if c, ok := p.found[personalNumber]; ok && p.found[Number].in == nil && !p.hasMark(Number) && !rival && len(p.labels) == 0 {
		c.Unsure = true
		p.found[Number] = c
	}
}

func isForeignLetter(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) }

// numberSign matches N°, Nº, No. or Nr. at the start of a line, alone or in front of a number.
var numberSign = regexp.MustCompile(`^N(?:\.? ?[°º]|[oOr]\b)[.: ]*((?:[A-Z]{1,3}[- ]?)?\d[-./ A-Z\d]*)?$`)

// findSignedNumber returns the only number that a bare number sign announces. The sign is no caption, as it also
// stands in addresses and in front of other numbers.
func (p *page) findSignedNumber() (candidate, bool) {
	const fewestDigits = 6 // more than a house number or most postcodes have
	var found []candidate
	for _, s := range p.segments {
		m := numberSign.FindStringSubmatch(s.line.Text)
		if m == nil || s.isMark() || s.owner != nil || s.prev != nil || s.next != nil {
			continue
		}
		values := p.candidates(&segment{line: s.line, from: len(s.line.Text) - len(m[1]), to: s.to}, Number)
		if c, ok := p.valueOf(&segment{line: s.line, to: s.to, field: Number}); ok && m[1] == "" && c.in.owner == nil {
			values = append(values, c)
		}
		for _, c := range values {
			if c.Unsure = true; countFunc(c.Value.Value, unicode.IsDigit) >= fewestDigits {
				found = append(found, c)
			}
		}
	}
	if len(found) != 1 {
		return candidate{}, false
	}
	return found[0], true
}

// dropImpossibleDates removes both of two dates that are in the wrong order, as either may be the wrong one.
func (p *page) dropImpossibleDates() {
	var wrong []string
	for _, pair := range [][2]string{{Birth, Issued}, {Birth, Expiry}, {Issued, Expiry}} {
		a, b := p.found[pair[0]], p.found[pair[1]]
		if a.in != nil && b.in != nil && (a.Value.Value > b.Value.Value || a.in == b.in && a.from == b.from) {
			wrong = append(wrong, pair[:]...)
		}
	}
	// A misread digit is likelier than a validity of decades.
	if c := p.found[Expiry]; c.Unsure && c.Value.Value != lifelong && c.Value.Value > p.today.AddDate(30, 0, 0).Format(time.DateOnly) {
		wrong = append(wrong, Expiry)
	}
	for _, field := range wrong {
		delete(p.found, field)
	}
}

func (p *page) typeByTitle() string {
	for _, kind := range []string{"residence_permit", "identity_card"} {
		if slices.ContainsFunc(p.segments, func(s *segment) bool { return fold(s.line.Text).has(p.words[kind]) }) {
			return kind
		}
	}
	return ""
}

// issuerByHeading returns the country that is named above the first field, if there is only one. Further down,
// a country is the holder's nationality or place of birth.
func (p *page) issuerByHeading() string {
	issuer, state := "", ""
	for _, s := range p.segments {
		if isName(s.field) || s.field == Birth || len(p.findDates(s.text())) > 0 {
			break
		}
		text := fold(s.line.Text)
		state = cmp.Or(state, p.countries.findState(text))
		for code, names := range p.words {
			if code != issuer && unicode.IsUpper(rune(code[0])) && text.has(names) {
				if issuer != "" {
					return ""
				}
				issuer = code
			}
		}
	}
	return cmp.Or(issuer, state)
}
