package layout

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// translation is the field of a segment that repeats a caption in a language that the layout does not know.
const translation = "translation"

// segment is a part of a line: a mark, which is a caption or a field number, or the text between marks.
type segment struct {
	line       *Line
	from, to   int    // bytes of the line's text
	field      string // of a mark; empty for text
	isLabel    bool
	prev, next *segment // in the line
	owner      *segment // the mark whose value this text is
}

func (s *segment) text() string { return s.line.Text[s.from:s.to] }
func (s *segment) isMark() bool { return s.field != "" }

// isClaimed reports whether a text is the value of a mark, unless that is an unsure caption of no field of the holder's.
func (s *segment) isClaimed() bool {
	return s.owner != nil && (s.owner.field != other || s.owner.isLabel || !s.owner.line.isUnsure())
}

// xAt estimates where a byte of the line is printed.
func (s *segment) xAt(offset int) float64 {
	t := s.line.Text
	return s.line.X + s.line.W*float64(utf8.RuneCountInString(t[:offset]))/float64(max(utf8.RuneCountInString(t), 1))
}

func (s *segment) left() float64   { return s.xAt(s.from) }
func (s *segment) height() float64 { return s.line.H }
func (s *segment) middle() float64 { return s.line.Y + s.line.H/2 }

func (s *segment) right() float64 {
	if s.to == len(s.line.Text) {
		return s.line.X + s.line.W
	}
	return s.xAt(s.to)
}

// separators stand between the languages of a caption.
const separators = "/|•·\\"

// split divides a line into marks and text.
func (r *rules) split(l *Line) []*segment {
	marks := r.findLabels(l, r.findCaptions(l))
	var all []*segment
	add := func(s *segment) {
		if n := len(all); n > 0 {
			all[n-1].next, s.prev = s, all[n-1]
		}
		all = append(all, s)
	}
	addText := func(from, to int) {
		if fold(l.Text[from:to]).key != "" {
			add(&segment{line: l, from: to - len(strings.TrimLeft(l.Text[from:to], " ")), to: to})
		}
	}
	at := 0
	for i := 0; i <= len(marks); i++ {
		end := len(l.Text)
		if i < len(marks) {
			end = marks[i].from
		}
		gap := l.Text[at:end]
		if i > 0 && !marks[i-1].isLabel {
			n := translationLength(gap)
			marks[i-1].to, at, gap = at+n, at+n, gap[n:]
		}
		if i < len(marks) && !marks[i].isLabel && isTranslationBefore(gap, i == 0) {
			marks[i].from = at
		} else {
			addText(at, end)
		}
		if i == len(marks) {
			break
		}
		if m, n := marks[i], len(all); n == 0 || !all[n-1].absorb(m) {
			add(m)
		} else {
			marks[i] = all[n-1]
		}
		at = marks[i].to
	}
	if len(marks) == 0 && len(all) == 1 && looksLikeCaption(l.Text) {
		all[0].field = translation
	}
	return all
}

// absorb extends a mark with the next one if both announce the same value, and reports whether it did.
func (s *segment) absorb(next *segment) bool {
	switch {
	case !s.isMark() || next.isLabel:
		return false
	case s.isLabel: // A caption says more than the number in front of it, which differs between countries.
		if (next.field != fullName || !isName(s.field)) && (next.field != personalNumber || s.field != Number) {
			s.field = next.field
		}
	case s.field == fullName && (next.field == Surname || next.field == GivenNames || next.field == other && s.isJoinedTo(next)):
		s.field = next.field
	case next.field == fullName && (s.field == Surname || s.field == GivenNames || s.isJoinedTo(next)):
	case s.field != next.field || s.field == other && !s.isJoinedTo(next):
		return false
	}
	s.to, s.isLabel = next.to, false
	return true
}

func (s *segment) isJoinedTo(next *segment) bool {
	return strings.ContainsAny(s.line.Text[s.to:next.from], separators)
}

var captionTail = regexp.MustCompile(`^\p{Ll}{1,2}\)|^\s*(\(\pL{1,2}\)|\([0-9][a-e]?\)|\([^)]*\p{Ll}[^)]*\))`)

// translationLength returns how much of the text after a caption still belongs to it: a plural, a remark in
// brackets, or another language.
func translationLength(text string) int {
	n := len(captionTail.FindString(text))
	rest := strings.TrimLeft(text[n:], " .")
	if first, _ := utf8.DecodeRuneInString(rest); !strings.ContainsRune(separators, first) {
		return n
	}
	if colon := strings.Index(rest, ":"); colon >= 0 {
		return len(text) - len(rest) + colon
	}
	if m := valueAfterCaption.FindStringSubmatch(rest); m != nil {
		return len(text) - len(rest) + len(m[2])
	}
	for _, word := range wordPattern.FindAllStringIndex(rest, -1) {
		if w := rest[word[0]:word[1]]; countFunc(w, unicode.IsDigit) > 1 && countFunc(w, unicode.IsLower) == 0 {
			return len(text) - len(rest) + word[0]
		}
	}
	return len(text)
}

var wordPattern = regexp.MustCompile(`[^\s/:]+`)

// isTranslationBefore reports whether the text in front of a caption is the same caption in another language.
func isTranslationBefore(text string, startsLine bool) bool {
	return (isAfterSeparator(text) || startsLine && !isInCapitals(text)) && countFunc(text, unicode.IsDigit) < 4 && fold(text).key != ""
}

// looksLikeCaption reports whether a line without a known caption has several languages or ends in a colon.
func looksLikeCaption(text string) bool {
	return countFunc(text, unicode.IsDigit) < 2 && countFunc(text, unicode.IsLower) > 3 &&
		(strings.ContainsAny(text, separators) || strings.HasSuffix(text, ":"))
}

// findCaptions returns the captions in a line. Of those that start at one word, the longest wins, so that
// "Name of father" is not "Name".
func (r *rules) findCaptions(l *Line) []*segment {
	const bothNames = 11 // letters. A caption of this length names the parts of a name, which that of a parent's does not.
	f := fold(l.Text)
	var found []*segment
	after := 0 // the end of the last caption in f.key
	for at := 0; at < len(f.key); at++ {
		follows := at == after || after > 0 && at == after+1 && strings.IndexByte(slashes, f.key[after]) >= 0
		endsLabel := at > 0 && f.key[at-1] == '4' && f.to[at-1] == f.from[at] && strings.IndexByte("abcde", l.Text[f.from[at]]) >= 0
		if !f.starts[at] && !follows || endsLabel {
			continue
		}
		var best caption
		bestEnd, bestWorth := 0, 0
		for _, c := range r.captions {
			end, errs := f.match(c.key, at)
			if end == 0 && at == 0 && isJoinedAbbreviation(c, f.key) {
				end = len(c.key)
			}
			amidText := len(c.key) < 9 && !follows && !isAfterSeparator(l.Text[:f.from[at]])
			if end == 0 || errs > 0 && (amidText || isDigit(f.key[at]) || lacksNo(c.key, f.key[at:end])) {
				continue
			}
			worth := 2*len(c.key) - 5*errs
			if errs > 1 && strings.ContainsAny(l.Text[f.from[at]:f.to[end-1]], separators) {
				worth = 1 // "Prénoms / Given names" is only three letters from "Parents' given names".
			}
			if worth > bestWorth {
				best, bestEnd, bestWorth = c, end, worth
			}
		}
		if bestEnd == 0 {
			continue
		}
		s := &segment{line: l, from: f.from[at], to: f.to[bestEnd-1], field: best.field}
		if s.isCaptionInContext(len(best.key), follows || at <= 3 && isDigit(f.key[0])) {
			if follows && after > 0 && at > after {
				s.from = f.from[after]
			}
			if before := l.Text[:s.from]; s.field == fullName && len(best.key) < bothNames && !follows &&
				countFunc(before, unicode.IsLower) > 3 && !isAfterSeparator(before) {
				s.field = other // somebody's name
			}
			found, after, at = append(found, s), bestEnd, bestEnd-1
		}
	}
	return found
}

// isJoinedAbbreviation reports whether a line starts with a caption such as LN, after which OCR lost the space.
func isJoinedAbbreviation(c caption, line string) bool {
	return len(c.key) == 2 && strings.HasPrefix(line, c.key) && !strings.ContainsAny(c.key, "AEIOUY") &&
		(isName(c.field) || c.field == Number && countFunc(line, unicode.IsDigit) > 4)
}

// lacksNo reports whether a caption ends in "No" and the text does not. "Identity card" is a title.
func lacksNo(key, text string) bool {
	return strings.Contains(key[len(key)-2:], "N") && !strings.Contains(text[len(text)-2:], "N") && len(text) < len(key)
}

func isAfterSeparator(before string) bool {
	last, _ := utf8.DecodeLastRuneInString(strings.TrimSpace(before))
	return strings.ContainsRune(separators, last)
}

// isCaptionInContext reports whether a phrase of n letters is a caption here, and not a word in a name or number.
func (s *segment) isCaptionInContext(n int, leads bool) bool {
	before, after := strings.TrimSpace(s.line.Text[:s.from]), s.line.Text[s.to:]
	last, _ := utf8.DecodeLastRuneInString(before)
	first, _ := utf8.DecodeRuneInString(strings.TrimLeft(after, " ."))
	switch {
	case n <= 3 && after != "" && (isDigit(after[0]) || after[0] == '-') && !isDate(s.field) && s.text() != "DL" && s.text() != "DLN":
		return false // the letters of a number, such as ID1234567
	case leads, n >= 8, first == ':', strings.ContainsRune(separators, first), strings.ContainsRune(separators+"])", last):
		return true
	}
	return n >= 3 && (unicode.IsDigit(first) || countFunc(before, unicode.IsDigit) > 0 || s.field == Sex) || n >= 5 && countFunc(s.text(), unicode.IsLower) > 0
}

var labelInText = regexp.MustCompile(`(?i)^(1 ?[,.] ?2\b|4 ?\(?[a-e]\)?|4[68][.,]|[1-9][0-9]?[a-e]\b|[1-9][0-9]?|^[Il|Z][.,])[.,:)]?`)

// findLabels adds the field numbers of a line to its captions, in order.
func (r *rules) findLabels(l *Line, marks []*segment) []*segment {
	if len(r.labels) == 0 {
		return marks
	}
	t := []byte(l.Text)
	for _, d := range r.findDates(l.Text) { // Blank the dates, whose digits are no labels.
		if !d.loose {
			copy(t[d.from:d.to], strings.Repeat("#", d.to-d.from))
		}
	}
	for _, m := range marks {
		copy(t[m.from:m.to], strings.Repeat("#", m.to-m.from))
	}
	for at := 0; at < len(t); at++ {
		if at > 0 && t[at-1] != ' ' && t[at-1] != '#' {
			continue
		}
		printed := string(labelInText.Find(t[at:]))
		label := strings.NewReplacer("48.", "4a", "48,", "4a", "46.", "4b", "46,", "4b", "1,2", "1,2", "1.2", "1,2", "i", "1", "l", "1", "|", "1", "z", "2",
			"(", "", ")", "", ".", "", ",", "", ":", "").Replace(strings.ToLower(strings.ReplaceAll(printed, " ", "")))
		field := r.labels[label]
		if field == "" || !isLabelInContext(printed, string(t[at+len(printed):]), field, at == 0) {
			continue
		}
		marks = append(marks, &segment{line: l, from: at, to: at + len(printed), field: field, isLabel: true})
		at += len(printed) - 1
	}
	slices.SortFunc(marks, func(a, b *segment) int { return a.from - b.from })
	return marks
}

// isLabelInContext reports whether digits are a field number, and not the start of a value. Dates and captions in
// rest are blanked with #.
func isLabelInContext(printed, rest, field string, startsLine bool) bool {
	dotted := strings.ContainsAny(printed[len(printed)-1:], ".,:)")
	lettered := isDigit(printed[0]) && countFunc(printed, unicode.IsLetter) > 0
	apart := rest == "" || rest[0] == ' ' || rest[0] == '#'
	switch {
	case !isDigit(printed[0]):
		return startsLine
	case lettered:
		return dotted || apart || startsLine
	case startsLine:
		return dotted || apart || (field == Surname || field == GivenNames) && countFunc(rest, unicode.IsDigit) == 0
	}
	return dotted && (apart || field == Number || !isDigit(rest[0])) || strings.HasPrefix(strings.TrimSpace(rest), "#") && (field != other || rest[0] == '#')
}
