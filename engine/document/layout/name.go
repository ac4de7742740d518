package layout

import (
	"math"
	"regexp"
	"slices"
	"strings"
)

// resolveNameCaptions decides what a caption such as "Name" or "Nome" announces. It is the surname on a
// document that has given names, and the given names on one that has a surname.
func (p *page) resolveNameCaptions() {
	surname, given := p.hasMark(Surname), p.hasMark(GivenNames)
	first := true
	for _, s := range p.segments {
		if s.field != fullName {
			continue
		}
		above, below := p.stacked(s, -1, maxLeading), p.stacked(s, 1, maxLeading)
		switch {
		case above != nil && isName(above.field) && s.next == nil: // the caption's second line
			s.field = above.field
			continue
		case below != nil && (below.field == Surname || below.field == GivenNames) && p.neighbour(s, 1) == nil:
			s.field = below.field
			continue
		case !first || surname && given:
			s.field = other
		case surname:
			s.field = GivenNames
		case given:
			s.field = Surname
		}
		first = false
	}
}

func (p *page) hasMark(field string) bool {
	return slices.ContainsFunc(p.segments, func(s *segment) bool { return s.field == field })
}

// takeName sets a name field from a text that no mark announces.
func (p *page) takeName(field string, s *segment) bool {
	if s == nil || s.owner != nil {
		return false
	}
	found := p.candidates(s, field)
	if len(found) == 0 {
		return false
	}
	found[0].Unsure, s.owner = true, s
	p.found[field] = found[0]
	return true
}

var (
	// postcodeLine matches the last line of an address in the United States or Canada.
	postcodeLine         = regexp.MustCompile(`[A-Za-z][ ,.]+[A-Z]{2}[ ,.]*(\d{5}(-?\d{4})?|[A-Z]\d[A-Z] ?\d[A-Z]\d)$`)
	startsInSmallLetters = regexp.MustCompile(`^\PL*\p{Ll}{2}`)
	// degreesLine matches academic degrees, which some issuers print on a line of their own above the name.
	degreesLine = regexp.MustCompile(`(?i)^((MAG|DR|PROF|ING|DIPL)\.[- ]?)+$`)
	streetLine  = regexp.MustCompile(`^(\d+ ?.*[A-Za-z]{2}|P\.? ?O\.? ?BOX)`)
)

// findStreet returns the first line of the address, or nil.
func (p *page) findStreet() *segment {
	for _, s := range p.segments {
		if s.next != nil || !postcodeLine.MatchString(s.line.Text) {
			continue
		}
		for range 2 { // An apartment may have a line of its own.
			if s = p.stacked(s, -1, maxBelow); s == nil {
				break
			}
			if streetLine.MatchString(s.line.Text) {
				return s
			}
		}
	}
	return nil
}

// findUnmarkedNames finds the names whose field numbers were not read or that have no caption, by their position.
func (p *page) findUnmarkedNames(street *segment) {
	const reach = 3.2 // A licence leaves room for a second line of each name.
	surname, hasSurname := p.found[Surname]
	given, hasGiven := p.found[GivenNames]
	_, hasName := p.found[fullName]
	switch {
	case hasName && !hasSurname && !hasGiven && len(p.labels) == 0 && p.names == "":
		p.divideName()
	case hasName:
	case len(p.labels) == 0 && p.names != whole && (hasSurname || hasGiven || p.above == "" && p.names == ""):
		p.findNamesInColumn()
	case hasSurname && hasGiven:
	case hasSurname && len(p.labels) > 0:
		p.takeName(GivenNames, p.nextLine(surname.in, 1, reach))
	case hasGiven && len(p.labels) > 0:
		p.takeName(Surname, p.nextLine(given.in, -1, reach))
	case !hasSurname && !hasGiven && p.above != "":
		anchor := street
		if p.above == Birth {
			anchor = p.found[Birth].in
		}
		if anchor != nil {
			p.takeNamesAbove(anchor, reach)
		}
	}
}

// isSameStyle reports whether two texts are aligned and alike in size and case.
func isSameStyle(a, b *segment) bool {
	return math.Abs(a.left()-b.left()) < maxIndent*a.height() && math.Abs(a.height()/b.height()-1) < 0.35 && isInCapitals(a.text()) == isInCapitals(b.text())
}

// latinLine returns the line below s if it repeats in Latin script the name that s has in Cyrillic or Greek. The
// recogniser reads those scripts as the Latin letters that look like them, or not at all.
func (p *page) latinLine(s *segment, field string) *segment {
	if !isName(field) || s.isMark() || field == Surname && !p.hasMark(GivenNames) && len(p.labels) > 0 {
		return nil
	}
	if next := p.nextLine(s, 1, maxLeading); next != nil && p.isForeignTwin(s, next) {
		return next
	}
	return nil
}

// takeNamesAbove takes the one or two lines above an anchor as the holder's name.
func (p *page) takeNamesAbove(anchor *segment, reach float64) {
	const maxNames = 3 // the holder's and those of two parents
	line := &segment{line: anchor.line, to: len(anchor.line.Text)}
	var names []*segment // from the bottom
	for s := line; len(names) < maxNames; {
		o := p.stacked(s, -1, reach)
		if o != nil && o.isMark() && o.field == other && o.next == nil && p.names == whole {
			s = o // the caption of the line below
			continue
		}
		if o == nil || len(p.candidates(o, fullName)) == 0 || math.Abs(o.left()-s.left()) > 4*maxIndent*o.height() {
			break
		}
		if s = o; o.owner == nil {
			names = append(names, o)
		}
	}
	switch {
	case len(names) == 0:
	case p.names == whole: // A parent's name follows the holder's. An unsure line may be in another script.
		if i := len(names) - 1; i > 0 && names[i].line.Score < sureScore {
			return
		}
		p.takeName(fullName, names[len(names)-1])
	case len(names) > 1 && isSameStyle(names[0], names[1]) && (len(names) == 2 || !isSameStyle(names[1], names[2])):
		p.takeName(GivenNames, names[0])
		p.takeName(Surname, names[1])
	case p.names != "" && len(strings.Fields(strings.ReplaceAll(names[0].text(), ",", " "))) > 1 && (len(names) == 1 || !isSameStyle(names[0], names[1])):
		p.takeName(fullName, names[0])
	}
}

// joinNameLines adds the second line of each name.
func (p *page) joinNameLines() {
	for _, field := range []string{Surname, GivenNames, fullName} {
		c, ok := p.found[field]
		if !ok || c.in.owner == c.in {
			continue
		}
		s := p.nextLine(c.in, 1, maxLeading)
		if s == nil || !adjoins(s, c.in) || math.Abs(s.height()/c.in.height()-1) > 0.3 {
			continue
		}
		more := p.candidates(s, field)
		if len(more) == 0 || !p.isGivenMissing() && (p.isForeignTwin(s, c.in) || field == Surname && fold(s.text()).key == fold(c.Value.Value).key) {
			continue
		}
		s.owner = c.in.owner
		switch {
		case field == Surname && p.isGivenMissing(): // One caption for both, or a caption whose value this is.
			more[0].Unsure = true
			p.found[GivenNames] = more[0]
			s.owner = s
			continue
		case isInCapitals(s.text()) != isInCapitals(c.Printed):
			continue
		case field == fullName && (p.labels["1,2"] != "" || isSurnameFirst(c.in.owner)) && !strings.Contains(c.Value.Value, ","):
			c.Value.Value += ","
		}
		c.Value = Value{c.Value.Value + " " + more[0].Value.Value, c.Printed + " " + more[0].Printed, true}
		p.found[field] = c
	}
}

var surnameFirstCaption = regexp.MustCompile(`(?i)^(su(rn|m)ame ?and|name ?und|nom ?et)`)

// isSurnameFirst reports whether a caption, which may be nil, announces the surname and then the given names.
func isSurnameFirst(caption *segment) bool {
	return caption != nil && surnameFirstCaption.MatchString(caption.line.Text)
}

func (p *page) isGivenMissing() bool { return p.found[GivenNames].in == nil && p.hasMark(GivenNames) }

// splitName divides a name that is printed in one field, if a comma or the layout says how.
func (p *page) splitName() {
	c, ok := p.found[fullName]
	if _, has := p.found[Surname]; !ok || has {
		return
	}
	surname, given, hasComma := strings.Cut(strings.Trim(c.Value.Value, ", "), ",")
	words := strings.Fields(surname)
	switch {
	case p.names == whole: // What follows a comma is a degree.
		given = ""
	case hasComma || len(words) < 2:
	case p.names == surnameFirst:
		surname, given, c.Unsure = words[0], strings.Join(words[1:], " "), true
	case p.names == givenFirst:
		i := len(words) - 1
		if i > 1 && slices.Contains([]string{"JR", "SR", "II", "III", "IV"}, fold(words[i]).key) {
			i--
		}
		for i > 1 && slices.Contains([]string{"DE", "DEL", "LA", "VAN", "VON", "DER", "ST", "MC", "DI", "DA"}, fold(words[i-1]).key) {
			i--
		}
		surname, given, c.Unsure = strings.Join(words[i:], " "), strings.Join(words[:i], " "), true
	}
	for field, name := range map[string]string{Surname: surname, GivenNames: given} {
		if c.Value.Value = name; strings.TrimSpace(name) != "" {
			p.found[field] = c
		}
	}
}
