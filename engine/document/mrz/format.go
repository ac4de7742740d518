// Package mrz implements the machine-readable zones (MRZ) of ICAO Doc 9303 and their national variants:
// formats, check digits, fields, and the correction of OCR errors by check digits.
//
// It works on text only. It must never silently change a character that no check digit covers, and never
// report an invalid MRZ as valid.
package mrz

import "strings"

// Alphabet holds the 37 characters of an MRZ. Set and Probabilities are indexed by position in it.
const Alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ<"

// Symbols is the size of Alphabet.
const Symbols = len(Alphabet)

// Index returns a character's position in Alphabet, or -1.
func Index(c byte) int {
	switch {
	case c >= '0' && c <= '9':
		return int(c - '0')
	case c >= 'A' && c <= 'Z':
		return int(c-'A') + 10
	case c == '<':
		return 36
	}
	return -1
}

// Set is a set of characters: bit i stands for Alphabet[i].
type Set uint64

// Has reports whether the character with this index is in the set.
func (s Set) Has(index int) bool { return s>>index&1 == 1 }

func (s Set) isSingle() bool { return s&(s-1) == 0 }

func setOf(chars string) Set {
	var s Set
	for i := range len(chars) {
		s |= 1 << Index(chars[i])
	}
	return s
}

const (
	digits    Set = 1<<10 - 1
	filler    Set = 1 << 36
	letters   Set = (1<<26-1)<<10 | filler
	anyChar   Set = 1<<37 - 1
	nonFiller Set = anyChar &^ filler // a document number does not start with a filler
	datePos   Set = digits | filler
)

// Format is a kind of machine-readable zone.
type Format string

// The formats of Doc 9303 parts 4 to 7, two national formats, and that of driving licences.
const (
	TD1  Format = "TD1"   // card, 3×30
	TD2  Format = "TD2"   // card, 2×36
	TD3  Format = "TD3"   // passport, 2×44
	MRVA Format = "MRV-A" // visa, 2×44
	MRVB Format = "MRV-B" // visa, 2×36
	FRID Format = "FR-ID" // French identity card issued until 2021, 2×36
	RUIP Format = "RU-IP" // Russian internal passport, 2×44
	IDL  Format = "IDL"   // driving licence of ISO 18013-3, 1×30
)

// Formats returns all formats that name the holder, which IDL does not.
// A national format precedes the standard one with the same size and document code.
func Formats() []Format { return []Format{RUIP, TD3, MRVA, FRID, TD2, MRVB, TD1} }

// Lines returns the number of lines.
func (f Format) Lines() int { return len(layouts[f].grammar) }

// Length returns the number of characters in each line.
func (f Format) Length() int { return len(layouts[f].grammar[0]) }

// Grammar returns the characters allowed at each position of a line.
func (f Format) Grammar(line int) []Set { return layouts[f].grammar[line] }

// Grammars returns the grammars of all lines.
func (f Format) Grammars() [][]Set { return layouts[f].grammar }

// IsKnown reports whether f is a supported format.
func (f Format) IsKnown() bool { _, ok := layouts[f]; return ok }

// Country returns the only issuer of a national format, or "" for a format of Doc 9303.
func (f Format) Country() string { return layouts[f].country }

// hasLongNumbers reports whether a document number may continue in the optional data. Doc 9303 provides that only for cards, but a
// passport with such a number has no other way to show it.
func (f Format) hasLongNumbers() bool { return f == TD1 || f == TD2 || f == TD3 }

// span is characters [from,to) of a line.
type span struct{ line, from, to int }

func (s span) slice(lines []string) string { return lines[s.line][s.from:s.to] }

// position locates one character of an MRZ.
type position struct{ line, at int }

// checkRule describes a check digit's position and the characters it covers.
type checkRule struct {
	name  string
	over  []span
	digit position
}

func (c checkRule) text(lines []string) string {
	var b strings.Builder
	for _, s := range c.over {
		b.WriteString(s.slice(lines))
	}
	return b.String()
}

// layout is everything that differs between formats.
type layout struct {
	grammar                  [][]Set
	checks                   []checkRule
	country                  string // national formats only
	code, issuer, names      span
	given                    span // FRID only; other formats have all names in names
	number, nationality      span
	issued                   span // national formats only: year and month
	birth, sex, expiry       span // FRID has no expiry
	optional, secondOptional span // secondOptional: TD1 only
}

// Names of the checks, as reported.
const (
	CheckNumber    = "number"
	CheckBirth     = "birth"
	CheckExpiry    = "expiry"
	CheckOptional  = "optional"
	CheckComposite = "composite"
)

func repeatSet(s Set, n int) []Set {
	r := make([]Set, n)
	for i := range r {
		r[i] = s
	}
	return r
}

func concatSets(parts ...[]Set) []Set {
	var r []Set
	for _, p := range parts {
		r = append(r, p...)
	}
	return r
}

var sexSet = setOf("MFX<")

// codeSecond is the set of second letters of a card's document code. No issuer is known to use O or Q there,
// and OCR often misreads the D of "ID" as O or Q.
var codeSecond = letters &^ setOf("OQ")

// secondLineGrammar returns the grammar of the second line of TD2, TD3 and visas: number, check, nationality,
// birth, check, sex, expiry, check, then rest.
func secondLineGrammar(numberCheck Set, rest ...[]Set) []Set {
	head := concatSets(repeatSet(nonFiller, 1), repeatSet(anyChar, 8), repeatSet(numberCheck, 1), repeatSet(letters, 3),
		repeatSet(datePos, 6), repeatSet(digits, 1),
		repeatSet(sexSet, 1), repeatSet(datePos, 7))
	return concatSets(append([][]Set{head}, rest...)...)
}

func firstLineGrammar(code, second Set, length int) []Set {
	return concatSets(repeatSet(code, 1), repeatSet(second, 1), repeatSet(letters, length-2))
}

func twoLineLayout(grammar [][]Set, optionalEnd int, extra ...checkRule) *layout {
	n := len(grammar[0])
	return &layout{
		grammar: grammar,
		checks: append([]checkRule{
			{CheckNumber, []span{{1, 0, 9}}, position{1, 9}},
			{CheckBirth, []span{{1, 13, 19}}, position{1, 19}},
			{CheckExpiry, []span{{1, 21, 27}}, position{1, 27}},
		}, extra...),
		code: span{0, 0, 2}, issuer: span{0, 2, 5}, names: span{0, 5, n},
		number: span{1, 0, 9}, nationality: span{1, 10, 13},
		birth: span{1, 13, 19}, sex: span{1, 20, 21}, expiry: span{1, 21, 27},
		optional: span{1, 28, optionalEnd},
	}
}

func passportLayout(grammar ...[]Set) *layout {
	return twoLineLayout(grammar, 42,
		checkRule{CheckOptional, []span{{1, 28, 42}}, position{1, 42}},
		checkRule{CheckComposite, []span{{1, 0, 10}, {1, 13, 20}, {1, 21, 43}}, position{1, 43}},
	)
}

// literalGrammar returns a grammar that allows only text.
func literalGrammar(text string) []Set {
	r := make([]Set, len(text))
	for i := range r {
		r[i] = setOf(text[i : i+1])
	}
	return r
}

// layouts follows Doc 9303 part 4 (TD3), 5 (TD1), 6 (TD2), 7 (visas). No standard
// describes FRID: its order and its last check digit, over both lines, are those of
// the specimen that the French ministry of the interior published.
var layouts = map[Format]*layout{
	TD3: passportLayout(
		firstLineGrammar(setOf("P"), letters, 44),
		secondLineGrammar(digits|filler, repeatSet(anyChar, 14), repeatSet(digits|filler, 1), repeatSet(digits, 1)),
	),
	RUIP: russianLayout(),
	IDL:  licenceLayout(),
	MRVA: twoLineLayout([][]Set{firstLineGrammar(setOf("V"), letters, 44), secondLineGrammar(digits, repeatSet(anyChar, 16))}, 44),
	TD2: twoLineLayout([][]Set{
		firstLineGrammar(setOf("ACIP"), codeSecond, 36),
		secondLineGrammar(digits|filler, repeatSet(anyChar, 7), repeatSet(digits, 1)),
	}, 35,
		checkRule{CheckComposite, []span{{1, 0, 10}, {1, 13, 20}, {1, 21, 35}}, position{1, 35}},
	),
	MRVB: twoLineLayout([][]Set{firstLineGrammar(setOf("V"), letters, 36), secondLineGrammar(digits, repeatSet(anyChar, 8))}, 36),
	TD1: {
		grammar: [][]Set{
			concatSets(repeatSet(setOf("ACI"), 1), repeatSet(codeSecond|setOf("12"), 1), repeatSet(letters, 3), repeatSet(nonFiller, 1), repeatSet(anyChar, 8),
				repeatSet(digits|filler, 1), repeatSet(anyChar, 15)),
			concatSets(repeatSet(datePos, 6), repeatSet(digits, 1), repeatSet(sexSet, 1), repeatSet(datePos, 7),
				repeatSet(letters, 3), repeatSet(anyChar, 11), repeatSet(digits, 1)),
			repeatSet(letters, 30),
		},
		checks: []checkRule{
			{CheckNumber, []span{{0, 5, 14}}, position{0, 14}},
			{CheckBirth, []span{{1, 0, 6}}, position{1, 6}},
			{CheckExpiry, []span{{1, 8, 14}}, position{1, 14}},
			{CheckComposite, []span{{0, 5, 30}, {1, 0, 7}, {1, 8, 15}, {1, 18, 29}}, position{1, 29}},
		},
		code: span{0, 0, 2}, issuer: span{0, 2, 5}, names: span{2, 0, 30},
		number: span{0, 5, 14}, nationality: span{1, 15, 18},
		birth: span{1, 0, 6}, sex: span{1, 7, 8}, expiry: span{1, 8, 14},
		optional: span{0, 15, 30}, secondOptional: span{1, 18, 29},
	},
	FRID: {
		country: "FRA",
		grammar: [][]Set{
			concatSets(literalGrammar("IDFRA"), repeatSet(letters, 25), repeatSet(anyChar, 6)),
			// Year, month, department (2A and 2B are Corsica's) and office, then a serial number.
			concatSets(repeatSet(digits, 5), repeatSet(nonFiller, 2), repeatSet(digits, 6), repeatSet(letters, 14),
				repeatSet(datePos, 6), repeatSet(digits, 1), repeatSet(sexSet, 1), repeatSet(digits, 1)),
		},
		checks: []checkRule{
			{CheckNumber, []span{{1, 0, 12}}, position{1, 12}},
			{CheckBirth, []span{{1, 27, 33}}, position{1, 33}},
			{CheckComposite, []span{{0, 0, 36}, {1, 0, 35}}, position{1, 35}},
		},
		// Only nationals have this card, so the issuer is also the nationality.
		code: span{0, 0, 2}, issuer: span{0, 2, 5}, nationality: span{0, 2, 5},
		names: span{0, 5, 30}, given: span{1, 13, 27},
		number: span{1, 0, 12}, issued: span{1, 0, 4},
		birth: span{1, 27, 33}, sex: span{1, 34, 35},
		optional: span{0, 30, 36},
	},
}

// singleLine returns a one-line layout with the fields and checks that lie entirely in the given line.
func (l *layout) singleLine(line int) *layout {
	one := &layout{grammar: l.grammar[line : line+1]}
	for _, s := range []struct{ to, from *span }{
		{&one.code, &l.code}, {&one.issuer, &l.issuer}, {&one.names, &l.names}, {&one.given, &l.given}, {&one.number, &l.number},
		{&one.nationality, &l.nationality}, {&one.issued, &l.issued}, {&one.birth, &l.birth}, {&one.sex, &l.sex},
		{&one.expiry, &l.expiry}, {&one.optional, &l.optional}, {&one.secondOptional, &l.secondOptional},
	} {
		if s.from.line == line {
			*s.to = span{0, s.from.from, s.from.to}
		}
	}
	for _, c := range l.checks {
		whole := c.digit.line == line
		moved := checkRule{name: c.name, digit: position{0, c.digit.at}}
		for _, s := range c.over {
			whole = whole && s.line == line
			moved.over = append(moved.over, span{0, s.from, s.to})
		}
		if whole {
			one.checks = append(one.checks, moved)
		}
	}
	return one
}
