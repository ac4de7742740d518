package printed

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// RespellNames is Claim.Respell for a sheet without an MRZ, of which read is the reading so far. It returns the new reading, and those
// of its names that a speller is certain of. The others are romanised.
func (s *Sheet) RespellNames(ctx context.Context, whole *picture.Picture, read layout.Reading,
	interpret func([]layout.Line) layout.Reading,
) (_ layout.Reading, certain []string) {
	r := respelling{s.clone(), whole, s.alphabetFor(read), nil}
	if r.alphabet.Script == "" {
		return read, nil
	}
	r.romanise = mrz.RomanisationOf("").Write
	isCyrillic := r.alphabet.Script == ocr.Cyrillic
	if isCyrillic {
		r.respellCyrillicCard(ctx)
	} else {
		// No MRZ asks for AE in place of Ä, and no registry would know that spelling.
		r.romanise = func(word string) string { return mrz.RomanisationOf("").Write(strings.Map(BaseOf, word)) }
		r.respellAccents(ctx, func(l *Line) bool {
			return l.holds(read.Fields[layout.Surname], read.Fields[layout.GivenNames]) || s.mayBeName(l) && (l.reread || read.Outcome != layout.Found)
		})
	}
	if len(r.respelledLines()) == 0 {
		return read, nil
	}

	again := r.ReadByLayout(ctx, interpret)
	isDoubtful := slices.ContainsFunc(nameFields(), func(field string) bool {
		v, ok := again.Fields[field]
		own, _ := ownSpelling(v.Value, field, r.respelledLines()...)
		return ok && (own == "" || v.Unsure) // Look-alikes, or a word that no caption calls a name.
	})
	if isCyrillic && (isDoubtful || again.Outcome != layout.Found) {
		return read, nil
	}
	again.Type, again.Issuer = cmp.Or(read.Type, again.Type), cmp.Or(read.Issuer, again.Issuer)
	s.Lines = r.Lines
	return r.inOwnLetters(again)
}

func (r respelling) respelledLines() []*Line {
	return slices.DeleteFunc(r.LegibleLines(), func(l *Line) bool { return l.own == nil })
}

// inOwnLetters returns a reading with the names that a speller is certain of as they are printed, and those names.
func (r respelling) inOwnLetters(read layout.Reading) (_ layout.Reading, certain []string) {
	fields, allCertain := maps.Clone(read.Fields), true
	for _, field := range nameFields() {
		v, ok := read.Fields[field]
		own, sure := ownSpelling(v.Value, field, r.respelledLines()...)
		if sure {
			v.Value = own
			fields[field], certain = v, append(certain, own)
		}
		allCertain = allCertain && (sure || !ok)
	}
	if allCertain || r.alphabet.Script != ocr.Cyrillic { // Both names stay in one script.
		read.Fields = fields
	}
	return read, certain
}

// alphabetFor returns the alphabet in which a card's names must be read again, if any. A heading in that alphabet has not told
// the layout its issuer.
func (s *Sheet) alphabetFor(read layout.Reading) ocr.Alphabet {
	a := AlphabetOf(read.Issuer)
	switch {
	case a.Script == ocr.Cyrillic && read.Outcome == layout.Found:
		return ocr.Alphabet{}
	case read.Issuer != "":
		return a
	case slices.ContainsFunc(s.Lines, func(l *Line) bool {
		return resemblance(ocr.Alphanumeric(l.first.Text), "VIETNAM", 1, 0) > closeResemblance
	}):
		return AlphabetOf("VNM")
	case read.Outcome != layout.Found && read.Script == "" && s.hasForeignValue():
		return anyCyrillic()
	}
	return a
}

// respellCyrillicCard respells all words of a card if a name's caption shows that they are Cyrillic, and not Greek.
func (r respelling) respellCyrillicCard(ctx context.Context) {
	skimmed := r.skimCyrillic(ctx)
	if !slices.ContainsFunc(slices.Collect(maps.Values(skimmed)), func(text string) bool { return cyrillicCaptionOf(text) != "" }) {
		return
	}
	for _, l := range r.Lines {
		if text := skimmed[l]; text != "" && !strings.ContainsAny(text, "0123456789") {
			r.replace(l, r.spell(ctx, l))
		}
	}
}

// clone returns a sheet whose lines can be read otherwise without changing s.
func (s *Sheet) clone() *Sheet {
	c := *s
	c.Lines = nil
	for _, l := range s.Lines {
		line := *l
		line.Readings = slices.Clone(l.Readings)
		c.Lines = append(c.Lines, &line)
	}
	return &c
}
