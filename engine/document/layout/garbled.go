package layout

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// markGarbled turns the text of a line into marks where its type shows that it is a caption, however badly it was read.
func (p *page) markGarbled(l *Line, all []*segment) []*segment {
	if len(all) == 0 {
		return nil
	}
	hasValue := countFunc(l.Text, unicode.IsDigit) > 3 || len(fold(l.Text).key) < 3 || valueAfterCaption.MatchString(l.Text)
	switch {
	case !hasValue && all[0].field == translation:
	case hasValue || !p.isSmall(l):
		return p.splitMerged(all)
	}
	// "Name" is all that is left of many longer captions.
	known := slices.DeleteFunc(slices.Clone(all), func(s *segment) bool {
		return !s.isMark() || s.field == translation || (s.field == fullName || s.field == other) && strings.HasSuffix(fold(s.text()).key, "NAME")
	})
	if len(known) == 0 {
		field := p.guessCaption(l.Text)
		if i := slices.IndexFunc(all, (*segment).isMark); i >= 0 && (field == "" || field == fullName) {
			field = all[i].field
		}
		return []*segment{{line: l, to: len(l.Text), field: cmp.Or(field, translation)}}
	}
	for _, s := range all {
		switch {
		case s.isMark():
		case s.next == nil:
			s.prev.to, s.prev.next = s.to, nil
			return all[:len(all)-1]
		default:
			s.field = cmp.Or(p.guessCaption(s.text()), translation)
		}
	}
	return all
}

// valueAfterCaption matches a line that goes on after a colon, or with capitals after small letters. Group 1 is the caption.
var valueAfterCaption = regexp.MustCompile(`^(\D*\pL{2}\.? ?: ?)\pL{2}|^(\D*\p{Ll}{3}[.)]* ?)(?:\p{Lu}{3}\P{Ll}*$|\d\P{Ll}{5,}$)`)

// splitMerged separates a garbled caption from the value that the detector has joined to it.
func (p *page) splitMerged(all []*segment) []*segment {
	s := all[0]
	m := valueAfterCaption.FindStringSubmatch(s.line.Text)
	if len(all) > 1 || m == nil || s.isMark() && s.field != translation {
		return all
	}
	before := m[1] + m[2]
	field := p.guessCaption(before)
	if field == "" && !strings.ContainsAny(before, separators+":") || field == "" && p.nameOf(s.line.Text) != "" {
		return all
	}
	mark := &segment{line: s.line, to: len(before), field: cmp.Or(field, translation), next: s}
	s.from, s.field, s.prev = len(before), "", mark
	return []*segment{mark, s}
}

// guessCaption returns the field of the caption that a text resembles most, or "". It allows an error in every third
// letter, so the text must be known to be a caption.
func (p *page) guessCaption(text string) (field string) {
	const short = 7 // letters. A shorter caption resembles parts of any text, so it must be all that a language says.
	f, most := fold(text), 0
	if p.isHeading(f) { // "Identity card" is close to "Identity card No".
		return ""
	}
	for _, c := range p.captions {
		limit := len(c.key) / 3
		if len(c.key) < 5 || isDate(c.field) && len(c.key) < 11 { // The word "date" alone would match.
			limit = 0
		}
		for at := range len(f.key) {
			if !f.starts[at] && (len(c.key) < short || len(f.key)-at > len(c.key)+limit) {
				continue
			}
			end, errs := f.matchWithin(c.key, at, limit)
			if end == 0 || len(c.key) < short && !isWholePart(text, f.from[at], f.to[end-1]) {
				continue
			}
			switch worth := 2*len(c.key) - 5*errs; {
			case worth > most:
				field, most = c.field, worth
			case worth == most && field != c.field:
				field = ""
			}
		}
	}
	return field
}

// isWholePart reports whether the bytes from one offset to another are all that stands between two separators.
func isWholePart(text string, from, to int) bool {
	after := strings.TrimLeft(text[to:], " .:")
	return (from == 0 || isAfterSeparator(text[:from])) && (after == "" || strings.IndexAny(after, separators) == 0)
}

// isPartOfCaption reports whether a text in small letters is the start or the end of a name's caption, such as "Given".
func (r *rules) isPartOfCaption(text string) bool {
	const shortest = 5 // letters. Shorter parts are also names, such as Emri.
	key := fold(text).key
	return len(key) >= shortest && !isInCapitals(text) && slices.ContainsFunc(r.captions, func(c caption) bool {
		return isName(c.field) && (strings.HasPrefix(c.key, key) || strings.HasSuffix(c.key, key))
	})
}
