package party

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/kyc/table"
)

// tally counts the places of one kind in a file.
type tally struct {
	count, line int
	example     string // from the first line
}

func (t *tally) add(other tally) {
	if t.count == 0 || other.line < t.line {
		t.line, t.example = other.line, other.example
	}
	t.count += other.count
}

// Notes returns what the importer should know about rows that were accepted.
func (r *Reading) Notes(now time.Time) (all []string) {
	var expired tally
	for _, day := range slices.Sorted(maps.Keys(r.expiries)) {
		if day < now.UTC().Format(time.DateOnly) {
			expired.add(r.expiries[day])
		}
	}
	for _, note := range []struct {
		what string
		tally
	}{{"placeholders that count as empty", r.placeholders}, {"cells whose lines count as separate values", r.multiline},
		{"entries that have already expired, and raise no alerts", expired}} {
		if note.count > 0 {
			all = append(all, fmt.Sprintf("%s: %d, the first in line %d (%s)", note.what, note.count, note.line, note.example))
		}
	}
	return all
}

// noteExpiry records the current row's last day for Notes.
func (r *Reader) noteExpiry(day string) {
	if r.expiries == nil {
		r.expiries = map[string]tally{}
	}
	t := r.expiries[day]
	t.add(tally{1, r.Line, "valid until " + day})
	r.expiries[day] = t
}

// tidyRow drops the placeholders of the current row, and puts semicolons between the lines of a cell that takes
// several values. A semicolon at a cell's end shows that its line breaks separate nothing.
func (r *Reader) tidyRow() {
	t := &r.Record
	for i, field := range t.Header {
		cell := strings.TrimSpace(t.Row[i])
		if cell == "" || (!takesSeveral(field) && !IsNamePart(field) && field != "valid_until") {
			continue
		}
		values := []string{cell}
		if takesSeveral(field) {
			values = SplitField(cell)
		}
		note := func(kind *tally, text string) {
			kind.add(tally{1, r.Line, fmt.Sprintf("%.40q in the column %.40q", text, r.Columns[r.from[i]].Header)})
			t.Row[i] = strings.Join(values, ";")
			r.Tidied = true
		}
		if takesSeveral(field) && !strings.HasSuffix(cell, ";") && strings.ContainsAny(strings.Join(values, ""), "\r\n") {
			values = SplitField(strings.NewReplacer("\r", ";", "\n", ";").Replace(cell))
			note(&r.multiline, cell)
		}
		is := func(value string) bool { return IsPlaceholder(value, field) }
		if at := slices.IndexFunc(values, is); at >= 0 {
			first := values[at]
			values = slices.DeleteFunc(values, is)
			note(&r.placeholders, first)
		}
	}
}

// IsNamePart reports whether a field holds a part of the name.
func IsNamePart(field string) bool {
	return field == "given_name" || field == "middle_name" || field == "surname"
}

// IsPlaceholder reports whether people write value into a field to say that they have nothing to enter.
func IsPlaceholder(value, field string) bool {
	if table.Clean(value) == "" {
		return false // it is empty in every release
	}
	isName := field == "name" || IsNamePart(field)
	switch lower := strings.ToLower(table.Clean(value)); lower {
	case "n/a", "n.a.", "n.a", "n. a.", "n/k", "n/d", "none", "(none)", "none known", "unknown", "not known", "not available", "not applicable",
		"no alias", "no aliases", "no data", "tbd", "tbc", "k.a.", "k. a.", "keine", "unbekannt", "inconnu", "inconnue", "aucun", "aucune", "néant",
		"desconocido", "ninguno", "ninguna":
		return true
	case "na", "nil", "null", "nan": // these are names too, and NA is Namibia
		capitalised := unicode.IsUpper(rune(value[0])) && value[1:] == lower[1:]
		return !isName && !(field == "aliases" && capitalised) && !(field == "nationalities" && lower == "na")
	case "?", "x", "xx", "xxx": // in a name, a lost letter or an initial
		return !isName && field != "aliases"
	}
	return strings.Trim(value, "-–—_./0 ") == ""
}
