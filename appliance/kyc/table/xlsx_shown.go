package table

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// maxFormat is Excel's limit on the length of a number format.
const maxFormat = 255

// formatToken matches one element of a number format.
var formatToken = regexp.MustCompile(`(?is)"[^"]*"|\[[^\]]*\]|[\\_*].|general|.`)

// plainFormat matches a format that only groups thousands or adds decimals.
var plainFormat = regexp.MustCompile(`^(#,##)?0(\.0+)?(_.)?(;|$)`)

// Shown returns a cell of the current row as a spreadsheet shows it, given the text that eachRow has for it. If the cell's
// format cannot be rendered, it returns text and that format.
func (w *Workbook) Shown(column int, text string) (_, unrendered string) {
	if column >= len(w.row) || text == "" {
		return text, ""
	}
	c := w.row[column]
	if c.Style < 0 || c.Style >= len(w.formats) {
		return text, ""
	}
	f := w.formats[c.Style]
	if f.code == "" || strings.EqualFold(f.code, "general") || f.code == "@" {
		return text, ""
	}
	if len(f.code) > maxFormat {
		return text, f.code
	}
	sections := formatSections(f.code)
	rendered, ok := text, true
	switch c.Type {
	case "s", "str", "inlineStr":
		if last := sections[len(sections)-1]; slices.Contains(last, "@") {
			rendered, ok = renderSection(last, text, false)
		}
	case "", "n":
		n, err := strconv.ParseFloat(c.Value, 64)
		if err != nil || f.date != "" || n >= 1e15 { // the row's checks name these
			return text, ""
		}
		digits := strconv.FormatFloat(n, 'f', -1, 64)
		rendered, ok = renderSection(sections[0], digits, true)
		if !ok && plainFormat.MatchString(f.code) { // separators differ by locale, and are no part of a reference
			rendered, ok = text, true
		}
		ok = ok && !strings.ContainsAny(digits, "-.") && (n > 0 || len(sections) < 3)
	}
	if !ok {
		return text, f.code
	}
	return strings.TrimSpace(rendered), ""
}

// formatSections splits a format into the elements for positive numbers, negative ones, zero and text.
func formatSections(code string) [][]string {
	sections := [][]string{nil}
	for _, token := range formatToken.FindAllString(code, -1) {
		if last := len(sections) - 1; token == ";" {
			sections = append(sections, nil)
		} else {
			sections[last] = append(sections[last], token)
		}
	}
	return sections
}

// renderSection fills a section with a text, or with the digits of a whole number from the right.
func renderSection(tokens []string, value string, isNumber bool) (string, bool) {
	isDigit := func(token string) bool { return token == "0" || token == "#" || token == "?" }
	first, left := slices.IndexFunc(tokens, isDigit), value
	parts := make([]string, len(tokens))
	for i, token := range slices.Backward(tokens) {
		switch {
		case token == "@" || strings.EqualFold(token, "general"):
			parts[i], left = value, ""
		case isNumber && isDigit(token) && left == "":
			parts[i] = map[string]string{"0": "0", "?": " "}[token]
		case isNumber && i == first:
			parts[i], left = left, ""
		case isNumber && isDigit(token):
			parts[i], left = left[len(left)-1:], left[:len(left)-1]
		case isNumber && token == "," && len(value) <= 3 && i > 0 && tokens[i-1] == "#" && i+1 < len(tokens) && tokens[i+1] == "#": // no thousands
		default:
			var ok bool
			isFraction := isNumber && token == "/" && slices.Contains(tokens, "?")
			if parts[i], ok = formatLiteralOf(token); !ok || isFraction {
				return "", false
			}
		}
	}
	return strings.Join(parts, ""), left == ""
}

// formatLiteralOf returns what an element of a format shows whatever the value. It refuses conditions, decimals, percentages and times.
func formatLiteralOf(token string) (string, bool) {
	switch first := token[0]; {
	case len(token) == 1:
		return token, !strings.Contains(`.,%"[\bdeghmsy`, strings.ToLower(token))
	case first == '"':
		return token[1 : len(token)-1], true
	case first == '\\':
		return token[1:], true
	case first == '_':
		return " ", true
	case first == '*':
		return "", token == "* "
	case strings.HasPrefix(token, "[$"): // a currency and a locale
		symbol, _, _ := strings.Cut(token[2:len(token)-1], "-")
		return symbol, true
	case first == '[': // only a colour changes no text
		name := strings.ToLower(strings.TrimRightFunc(token[1:len(token)-1], unicode.IsDigit))
		return "", slices.Contains([]string{"black", "blue", "cyan", "green", "magenta", "red", "white", "yellow", "color"}, name)
	}
	return token, true
}
