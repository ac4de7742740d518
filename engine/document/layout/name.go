package layout

import (
	"maps"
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

var (
	// postcodeLine matches the last line of an address in the United States or Canada.
	postcodeLine         = regexp.MustCompile(`[A-Za-z][ ,.]+[A-Z]{2}[ ,.]*(\d{5}(-?\d{4})?|[A-Z]\d[A-Z] ?\d[A-Z]\d)$`)
	startsInSmallLetters = regexp.MustCompile(`^\PL*\p{Ll}{2}`)
	// degreesLine matches academic degrees, which some issuers print on a line of their own above the name.
	degreesLine = regexp.MustCompile(`(?i)^((MAG|DR|PROF|ING|DIPL)\.[- ]?)+(DR)?$`)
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

// splitName divides a name that is printed in one field, if a comma or the layout says how.
func (p *page) splitName(found map[string]candidate) map[string]candidate {
	c := found[Surname]
	if !c.isWhole {
		return found
	}
	found = maps.Clone(found)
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
			found[field] = c
		}
	}
	return found
}
