package printed

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"unicode"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// respelling reads lines of a sheet with a speller, and replaces their readings by their romanisation. So every check of a name works
// on Latin letters, whatever the script.
type respelling struct {
	*Sheet
	whole    *picture.Picture // It has more detail than a rectified card, and accents need that.
	alphabet ocr.Alphabet
	romanise func(word string) string
}

// Respell reads the lines that resemble the MRZ's names in the alphabet of the holder's state, if the general recogniser lacks it.
// whole is the picture that the sheet is a view of.
func (m Claim) Respell(ctx context.Context, s *Sheet, whole *picture.Picture) {
	f := &m.MRZ.Fields
	state := f.Issuer
	if AlphabetOf(state).Script == "" && AlphabetOf(f.Nationality).Script != ocr.Cyrillic {
		state = f.Nationality // A foreigner's permit may keep the accents.
	}
	r := respelling{s, whole, AlphabetOf(state), m.romaniser(mrz.RomanisationOf(state))}
	switch {
	case state == "AZE" && m.MRZ.Format == mrz.TD3: // That passport also prints the MRZ's spelling.
	case r.alphabet.Script == ocr.Vietnamese, r.alphabet.Script == ocr.Latin:
		m.respellAccents(ctx, r)
	case m.hasLatinName(s.Texts()), m.hasNames(s.Texts()):
	case r.alphabet.Script == ocr.Cyrillic:
		m.respellCyrillic(ctx, r)
	case f.Issuer == "GRC", f.Issuer == "CYP": // Some Greek names can be read as Cyrillic, and would be stored so.
	case m.hasLookAlikes(s.Texts()): // They may be Latin after all, so the result counts only if it is the MRZ's name.
		r.Sheet, r.alphabet = s.clone(), anyCyrillic()
		m.respellCyrillic(ctx, r)
		if m.hasNames(r.Texts()) {
			s.Lines = r.Lines
		}
	}
}

func (m Claim) respellAccents(ctx context.Context, r respelling) {
	lines := r.Texts()
	deciding := map[*Line]bool{}
	for _, field := range nameFields() {
		found := m.checkField(field, lines)
		for _, l := range append(found.Lines, found.mismatch) {
			if l != nil {
				deciding[l.Line] = true
			}
		}
	}
	r.respellAccents(ctx, func(l *Line) bool { return deciding[l] })
	if !m.hasNames(r.Texts()) {
		r.respellAccents(ctx, func(l *Line) bool { return r.mayBeName(l) && m.resemblesName(r.write(r.skim(ctx, l))) })
	}
}

func (m Claim) respellCyrillic(ctx context.Context, r respelling) {
	skimmed := r.skimCyrillic(ctx)
	r.respellCyrillic(ctx, func(l *Line) bool {
		caption := r.captionLine(l)
		return skimmed[l] != "" && (m.resemblesName(r.write(skimmed[l])) || caption != nil && slices.Contains(nameFields(), caption.names))
	})
	if small := smallType * r.valueHeight(); !m.hasNames(r.Texts()) { // The print may name somebody else.
		r.respellCyrillic(ctx, func(l *Line) bool { return skimmed[l] != "" && l.Short >= small && l.Ratio() <= longRatio })
	}
}

func (m Claim) resemblesName(text string) bool {
	const least, around = 0.6, 0.03
	return slices.ContainsFunc(slices.Concat(m.printedForms(fieldSurname), m.printedForms(fieldGiven)), func(name string) bool {
		return resemblance(ocr.Alphanumeric(text), name, 1, around) >= least
	})
}

// romaniser returns a function that spells a word as the MRZ does if the state allows that, and otherwise as usual.
func (m Claim) romaniser(roman mrz.Romanisation) func(string) string {
	f := &m.MRZ.Fields
	names := strings.Fields(f.Surname + " " + f.GivenNames)
	return func(word string) string {
		for i, name := range names {
			if spelling, ok := roman.Match(word, name, f.NameTruncated && i == len(names)-1); ok {
				return spelling
			}
		}
		return roman.Write(word)
	}
}

// mayBeName reports whether a line has the direction, the length and the characters of a name, with or without its caption.
func (s *Sheet) mayBeName(l *Line) bool {
	return math.Abs(l.Along.Dot(s.Right)) > sidewaysCosine && l.Ratio() < 2*longRatio && !l.isNumeric() && !looksLikeMRZ(l.first.Text)
}

// boxOf returns a line's box in the whole picture, and whether it is read against its direction.
func (r respelling) boxOf(l *Line) (_ geom.Box, flipped bool) {
	b := l.Through(r.ToWhole)
	return b, b.Along.Dot(l.Centre.Add(r.Right).Through(r.ToWhole).Sub(l.Centre.Through(r.ToWhole))) < 0
}

func (r respelling) skim(ctx context.Context, l *Line) string {
	b, flipped := r.boxOf(l)
	return r.work.Skim(ctx, r.alphabet, r.whole, b, flipped)
}

func (r respelling) spell(ctx context.Context, l *Line) ocr.Spelling {
	b, flipped := r.boxOf(l)
	return r.work.Spell(ctx, r.alphabet, r.whole, b, flipped)
}

// write romanises a text. Each word stays one word, so that ownSpelling can find it again.
func (r respelling) write(text string) string {
	words := strings.Fields(text)
	for i, word := range words {
		parts := strings.Split(word, "-")
		for k := range parts {
			parts[k] = r.romanise(parts[k])
		}
		words[i] = cmp.Or(strings.Join(parts, "-"), "'")
	}
	return strings.Join(words, " ")
}

// replace makes a spelling the line's only reading. If it is not legible, it neither confirms nor contradicts.
func (r respelling) replace(l *Line, own ocr.Spelling) {
	own.Text = strings.ReplaceAll(own.Text, ":", ": ")
	l.own, l.first = &own, ocr.Reading{Text: r.write(own.Text), Score: minTextScore}
	if own.Legible {
		l.first.Score = 1
	}
	l.Readings, l.rough, l.reread = []ocr.Reading{l.first}, false, true
	// The speller reads the rare Ґ as Г. Ukraine spells that as H, so a G may be either.
	if strings.Contains(r.alphabet.Letters, "Ґ") && strings.Contains(l.first.Text, "G") {
		own.Certain = false
	}
}

// skimCyrillic returns roughly what the lines say that are not Latin, and marks the captions among them.
func (r respelling) skimCyrillic(ctx context.Context) map[*Line]string {
	skimmed := map[*Line]string{}
	for _, l := range r.Lines {
		if l.own != nil || !r.mayBeName(l) || l.isPlainlyLatin() {
			continue
		}
		skimmed[l] = r.skim(ctx, l)
		if field := cyrillicCaptionOf(skimmed[l]); field != "" && l.names == "" {
			l.names = field
			r.replace(l, ocr.Spelling{Text: skimmed[l]})
		}
	}
	return skimmed
}

func (r respelling) respellCyrillic(ctx context.Context, wanted func(*Line) bool) {
	for _, l := range r.Lines {
		if !wanted(l) || r.hasLatinTwin(l) {
			continue
		}
		if own := r.spell(ctx, l); own.Text != "" && (l.names != "" || !strings.Contains(own.Text, "/")) {
			r.replace(l, own)
		}
	}
}

// respellAccents respells the wanted lines that have accents. The general recogniser is the better one for plain letters, so the
// speller may add to its reading, but not overrule it.
func (r respelling) respellAccents(ctx context.Context, wanted func(*Line) bool) {
	for _, l := range r.Lines {
		if l.own != nil || !wanted(l) {
			continue
		}
		r.read(ctx, func(other *Line) bool { return other == l })
		b, flipped := r.boxOf(l)
		read := l.Readings[0].Text
		if !l.isDoubtful() && r.write(read) == read && read == l.first.Text && !ocr.HasMarks(r.whole, b, flipped) {
			continue
		}
		own := r.spell(ctx, l)
		l.accented = r.write(own.Text) != own.Text
		if l.accented && (own.Legible || len(valueLetters(own.Text)) > len(valueLetters(read))) &&
			slices.ContainsFunc(l.Readings, func(g ocr.Reading) bool { return mayBeReadAs(own.Text, g.Text) }) {
			r.replace(l, own)
		}
	}
}

// valueLetters returns the letters of a line after its caption, in capitals.
func valueLetters(text string) []rune {
	return []rune(strings.ToUpper(filter(cmp.Or(afterColon(text), afterCaption(text), text), unicode.IsLetter)))
}

// mayBeReadAs reports whether a reading differs from a text only by letters that it has lost, and by those with an accent.
func mayBeReadAs(text, reading string) bool {
	rest := valueLetters(reading)
	for _, r := range valueLetters(text) {
		if len(rest) > 0 && (r > unicode.MaxASCII || r == BaseOf(rest[0])) {
			rest = rest[1:]
		}
	}
	return len(rest) == 0
}

// ownSpelling returns how some consecutive words of respelled lines are printed, and whether each letter is certain. It returns "" if
// the lines lack them. Of two equal words, the first is the surname.
func ownSpelling(romanised, field string, lines ...*Line) (text string, certain bool) {
	var latin, own []string
	var sure []bool
	var from []*Line
	for _, l := range lines {
		words := strings.Fields(l.Readings[0].Text)
		spelling := cmp.Or(l.own, &ocr.Spelling{Text: l.Readings[0].Text, Certain: !l.accented && mrz.Transliterate(l.Readings[0].Text) == l.Readings[0].Text})
		latin, own = append(latin, words...), append(own, strings.Fields(spelling.Text)...)
		for range words {
			sure, from = append(sure, spelling.Certain), append(from, l)
		}
	}
	words := strings.Fields(romanised)
	i, n := indexOfName(latin, words, field), len(words)
	if i < 0 || !slices.ContainsFunc(from[i:i+n], func(l *Line) bool { return l.own != nil || l.accented }) {
		return "", false
	}
	return strings.Join(own[i:i+n], " "), !slices.Contains(sure[i:i+n], false)
}

// indexOfName returns where words have a name, or -1: the first place for a surname, and the last for given names.
func indexOfName(words, name []string, field string) int {
	at := -1
	for i := 0; len(name) > 0 && i+len(name) <= len(words); i++ {
		if slices.Equal(words[i:i+len(name)], name) && (at < 0 || field == fieldGiven) {
			at = i
		}
	}
	return at
}
