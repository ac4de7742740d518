package directory

import (
	"bytes"
	"cmp"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/id"
)

// MaxQuery is the length of the longest search text, in characters. It is that of the longest reference.
const MaxQuery = 256

// query matches the lines that match all its terms.
type query []term

// term holds the spellings of one word of a query, of which one must be in a line. Each begins with a space, and
// those in whole also end with one.
type term struct{ whole, prefixes [][]byte }

func (t *term) addWhole(word string) { t.whole = append(t.whole, []byte(" "+word+" ")) }

func (t *term) addPrefix(word string) {
	t.addWhole(word)
	t.prefixes = append(t.prefixes, []byte(" "+word))
}

// withStranger returns a query that also matches the words of the stranger in a session.
func (q query) withStranger(session string) (wider query) {
	both := func(spellings [][]byte) (all [][]byte) {
		for _, s := range spellings {
			all = append(all, s, append([]byte(" "+markOfStranger(session)), s[1:]...))
		}
		return all
	}
	for _, t := range q {
		wider = append(wider, term{both(t.whole), both(t.prefixes)})
	}
	return wider
}

// match reports whether the words of a line match q, and how many terms match only as a prefix.
func (q query) match(line []byte) (partial int, ok bool) {
	for _, t := range q {
		if containsAny(line, t.whole) {
			continue
		}
		if !containsAny(line, t.prefixes) {
			return 0, false
		}
		partial++
	}
	return partial, true
}

func containsAny(line []byte, all [][]byte) bool {
	for _, s := range all {
		if bytes.Contains(line, s) {
			return true
		}
	}
	return false
}

// CheckQuery returns an error unless text has the length and encoding of a search text.
func CheckQuery(text string) error {
	if strings.TrimSpace(text) == "" || utf8.RuneCountInString(text) > MaxQuery || !utf8.ValidString(text) {
		return problem.New(problem.BadValue, "the search text must have 1 to %d characters", MaxQuery).WithField("text")
	}
	return nil
}

// parseQuery returns the readings of a search text, to be tried in order: word by word, and then as one number or
// name that was typed with spaces. A text without letters and digits has none.
func parseQuery(text string) ([]query, error) {
	if err := CheckQuery(text); err != nil {
		return nil, err
	}
	var q query
	for fields := strings.Fields(text); len(fields) > 0; {
		if t, n := parseDate(fields); n > 0 {
			q, fields = append(q, t), fields[n:]
		} else {
			q, fields = append(q, parseField(fields[0])...), fields[1:]
		}
	}
	if len(q) == 0 {
		return nil, nil
	}
	if joined := fold(text); (len(q) > 1 || len(strings.Fields(text)) > 1) && joined != "" {
		var t term
		t.addPrefix(joined)
		return []query{q, {t}}, nil
	}
	return []query{q}, nil
}

func dateLayouts() []string {
	return []string{"2006-1-2", "2006/1/2", "20060102", "2.1.2006", "2-1-2006", "2/1/2006", "1/2/2006",
		"2 Jan 2006", "2 January 2006", "Jan 2 2006", "January 2 2006"}
}

// ISODate rewrites a date in any form that the search accepts as YYYY-MM-DD. It returns other text unchanged, and
// also a date with two readings, such as 05/08/1974.
func ISODate(text string) string {
	plain, found := strings.Join(strings.Fields(strings.ReplaceAll(text, ",", "")), " "), ""
	for _, layout := range dateLayouts() {
		if day, err := time.Parse(layout, plain); err == nil {
			if found != "" && found != day.Format(time.DateOnly) {
				return text
			}
			found = day.Format(time.DateOnly)
		}
	}
	return cmp.Or(found, text)
}

// parseDate reads a date of birth from the first n fields. n is 0 if they hold none. A date such as 05/08/1974
// matches both of its readings.
func parseDate(fields []string) (t term, n int) {
	for _, layout := range dateLayouts() {
		length := strings.Count(layout, " ") + 1
		if length > len(fields) {
			continue
		}
		if day, err := time.Parse(layout, strings.ReplaceAll(strings.Join(fields[:length], " "), ",", "")); err == nil {
			t.addWhole(birthMark + day.Format("20060102"))
			n = length
		}
	}
	if n == 1 { // a reference can look like a date
		t.addPrefix(fold(fields[0]))
	}
	return t, n
}

// parseField returns the terms for text without spaces: one for a number or ID, and one for each word of a name.
func parseField(field string) (all []term) {
	parts := split(field)
	if len(parts) > 1 && hasDigit(field) {
		parts = []string{strings.Join(parts, "")}
	}
	for _, part := range parts {
		var t term
		for _, s := range spellings(part) {
			t.addPrefix(s)
			if short := contract(s); short != s { // as a prefix, Joe would find every John
				t.addWhole(short)
			}
		}
		if _, err := time.Parse("2006", part); err == nil {
			t.prefixes = append(t.prefixes, []byte(" "+birthMark+part))
		}
		if short := ShortID(field); short != "" {
			t.addWhole(idMark + short)
		}
		all = append(all, t)
	}
	return all
}

// ShortID returns the last characters of the ID that text gives in full or as the console prints it, or "" if text
// cannot be one.
func ShortID(text string) string {
	text = strings.ToLower(strings.TrimLeft(strings.TrimSpace(text), "…."))
	if kind, _, _ := strings.Cut(text, "_"); id.Check(id.Kind(kind), text) == nil {
		return text[len(text)-shortIDLength:]
	}
	if len(text) == shortIDLength && fold(text) == text {
		return text
	}
	return ""
}
