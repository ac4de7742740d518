package layout

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"gatehouse/engine/document/issuer"
)

// Limits that bound the time for a picture of a newspaper. A card has up to 60 lines of up to 100 bytes.
const (
	maxLines     = 200
	maxLineBytes = 240
)

// minLegible is the score below which a line is more likely a pattern or another script than Latin text.
const minLegible = 0.5

// Read finds the fields among the lines of one side, by their captions, forms, sizes and positions. It uses the first layout that
// applies, and tries those in own before the built-in ones. today resolves two-digit years.
func (c *Catalogue) Read(lines []Line, own []*Layout, today time.Time) Reading {
	lines = tidy(lines)
	legible := slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return l.Score < minLegible || degreesLine.MatchString(l.Text) })
	all := slices.Concat(own, c.layouts)
	l := all[slices.IndexFunc(all, func(l *Layout) bool { return l.applies(legible) })] // The last one always applies.
	p := c.newPage(l, today)
	p.valueSize, p.padsDates = valueSizeOf(legible), p.hasPaddedDate(legible)
	for i := range legible {
		legible[i].Text = narrow(legible[i].Text)
		p.segments = append(p.segments, p.markGarbled(&legible[i], p.split(&legible[i]))...)
	}
	for i, l := range lines {
		if l.Score < minLegible || fold(l.Text).key == "" {
			p.unread = append(p.unread, &segment{line: &lines[i], to: len(l.Text)})
		}
	}

	p.findFields()
	p.foreignNames = p.hasOnlyForeignNames(lines, len(l.file.Titles) > 0)
	r := p.reading(l)
	if r.Outcome = p.outcome(r, lines); r.Outcome == UnsupportedScript {
		for _, field := range []string{Surname, GivenNames} {
			delete(r.Fields, field)
			delete(r.Uncertain, field)
		}
		r.Script = scriptOf(legible)
	}
	return r
}

// tidy returns the lines that a card can have, from top to bottom.
func tidy(lines []Line) []Line {
	lines = slices.DeleteFunc(slices.Clone(lines[:min(len(lines), maxLines)]), func(l Line) bool {
		return len(l.Text) > maxLineBytes || !utf8.ValidString(l.Text) || !(l.W > 0 && l.H > 0)
	})
	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(a.Y+a.H/2, b.Y+b.H/2) })
	return lines
}

// narrow replaces the wide punctuation of Chinese and Japanese.
func narrow(text string) string {
	return strings.NewReplacer("：", ":", "／", "/", "，", ",", "（", "(", "）", ")").Replace(text)
}

func (c *Catalogue) newPage(l *Layout, today time.Time) *page {
	p := &page{rules: c.rulesOf(l), countries: c.countries, today: today}
	p.captioned = map[string][]candidate{}
	p.found, p.uncertain = map[string]candidate{}, map[string]candidate{}
	p.setCountry(p.issuer)
	return p
}

func (p *page) setCountry(state string) { p.country, p.facts = state, issuer.Of(state) }

// findFields learns what the document is, and then chooses each field's value.
func (p *page) findFields() {
	street := p.findStreet()
	var texts []string
	for _, s := range p.segments {
		texts = append(texts, s.line.Text)
		if street != nil && s.line == street.line && s.isLabel { // a house number
			s.field = other
		}
	}
	p.kind = cmp.Or(p.kind, p.typeByTitle(slices.Compact(texts)))
	p.setCountry(cmp.Or(p.issuer, p.issuerByHeading()))
	if p.country == "" && p.dates == monthFirst && slices.ContainsFunc(p.segments, hasZIPCode) {
		p.setCountry("USA")
	}
	p.form = numberFormOf(p.country, p.kind)
	p.chooseDateOrder()

	p.resolveNameCaptions()
	p.followMarks()
	p.chooseDates()
	p.chooseNames(street)
	isNumbered := slices.ContainsFunc(p.segments, func(s *segment) bool { return s.isLabel && s.field == Surname })
	p.printsGivenNames = !p.found[Surname].isWhole &&
		(isNumbered || p.hasMark(GivenNames) || p.found[GivenNames].in != nil || p.uncertain[GivenNames].in != nil)
	p.chooseNumber()
	if all := p.captioned[Sex]; len(all) > 0 {
		p.found[Sex] = all[0]
	}
}

func hasZIPCode(s *segment) bool {
	m := postcodeLine.FindStringSubmatch(s.line.Text)
	return m != nil && isDigit(m[1][0])
}

// reading returns what was found, without the values that cannot be or may be misread. It lacks the outcome.
func (p *page) reading(l *Layout) Reading {
	p.dropImpossibleDates()
	p.dropUncertain()
	r := Reading{Layout: l.Name, Type: p.kind, Issuer: p.country, OneSided: p.oneSided}
	if p.mask {
		r.masked = p.patterns[Number]
	}
	r.Fields, r.Uncertain = p.values(p.found, r), p.values(p.uncertain, r)

	expiry, hasExpiry := r.Fields[Expiry]
	if expiry.Value == lifelong {
		r.LifelongText = expiry.Printed
	}
	r.Lifelong = expiry.Value == lifelong || (p.lifelong && !hasExpiry) || (p.facts.CardsForLife && p.kind == identityCard)
	if r.Lifelong {
		delete(r.Fields, Expiry)
	}
	if r.Lifelong || r.Uncertain[Expiry].Value == lifelong {
		delete(r.Uncertain, Expiry)
	}
	for field := range r.Fields {
		delete(r.Uncertain, field)
	}
	return r
}

// values returns candidates in the form in which they are stored. r masks the number.
func (p *page) values(found map[string]candidate, r Reading) map[string]Value {
	all := map[string]Value{}
	for field, c := range p.splitName(found) {
		v := c.Value
		switch {
		case isName(field):
			v.Value = strings.Join(strings.FieldsFunc(v.Value, func(r rune) bool { return strings.ContainsRune(" ,.", r) }), " ")
		case field == Number:
			v.Value = r.Mask(p.storedNumber(c))
			v.Printed = r.Mask(v.Printed)
		}
		if v.Value != "" { // A stray comma leaves only punctuation.
			all[field] = v
		}
	}
	return all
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
		p.withdraw(field)
	}
}

// TypeByTitle returns the kind of card that one of some lines names, or "".
func (c *Catalogue) TypeByTitle(texts []string) string {
	return c.rulesOf(c.layouts[len(c.layouts)-1]).typeByTitle(texts)
}

func (r *rules) typeByTitle(texts []string) string {
	for _, kind := range []string{residencePermit, identityCard} {
		if slices.ContainsFunc(texts, func(text string) bool { return fold(text).has(r.words[kind]) }) {
			return kind
		}
	}
	return ""
}

// issuerByHeading returns the country that is named above the first field, if there is only one. Further down,
// a country is the holder's nationality or place of birth.
func (p *page) issuerByHeading() string {
	named, state := "", ""
	for _, s := range p.segments {
		if isName(s.field) || s.field == Birth || len(p.findDates(s.text())) > 0 {
			break
		}
		text := fold(s.line.Text)
		state = cmp.Or(state, p.countries.findState(text))
		for code, names := range p.words {
			if code != named && unicode.IsUpper(rune(code[0])) && text.has(names) {
				if named != "" {
					return ""
				}
				named = code
			}
		}
	}
	return cmp.Or(named, state)
}
