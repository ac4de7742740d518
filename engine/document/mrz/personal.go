package mrz

import "strings"

// minPersonalNumber is the length of the shortest personal number that we know of, Azerbaijan's. Shorter optional data is a version or
// the code of an office.
const minPersonalNumber = 7

// PersonalNumber returns the first item of the optional data without its fillers, or "". Most issuers put the holder's number in
// their population registry there. One filler stands for a hyphen or a space (Doc 9303-4, 4.2.2), and two end the item.
func (r *Reading) PersonalNumber() string {
	if r.Format != TD1 && r.Format != TD2 && r.Format != TD3 || !r.IsUsable() || !matchesFormat(r.Format, r.Lines) {
		return ""
	}
	l := layouts[r.Format]
	first := l.optional.slice(r.Lines)
	if r.Lines[l.number.line][l.number.to] == '<' { // The document number continues there.
		_, first, _ = strings.Cut(first, "<")
	}
	for _, field := range []string{first, l.secondOptional.slice(r.Lines)} {
		item, _, _ := strings.Cut(strings.TrimLeft(field, "<"), "<<")
		item = strings.ReplaceAll(item, "<", "")
		if len(item) >= minPersonalNumber && strings.ContainsAny(item, "0123456789") {
			return item
		}
	}
	return ""
}
