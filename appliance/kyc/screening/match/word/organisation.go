package word

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed phrases.txt
var phrasesText string

// phrase is a sequence of words in an organisation's name that another word replaces.
type phrase struct {
	words []string
	short string
}

// parsePhrases returns the phrases by their first word, longest first.
func parsePhrases(text string) map[string][]phrase {
	all := map[string][]phrase{}
	for _, f := range parseLines(text) {
		for _, long := range f[1:] {
			words := strings.Split(long, "_")
			all[words[0]] = append(all[words[0]], phrase{words, f[0]})
		}
	}
	for _, p := range all {
		slices.SortStableFunc(p, func(a, b phrase) int { return len(b.words) - len(a.words) })
	}
	return all
}

// IsBranch reports whether a word names a dependent part of a firm.
func (w *Word) IsBranch() bool {
	switch w.Text {
	case "branch", "subsidiary", "representative", "niederlassung", "zweigniederlassung", "zweigstelle", "filiale", "filial", "filiaal",
		"succursale", "sucursal", "oddzial", "subesi", "predstavitelstvo":
		return true
	}
	return false
}

// replacePhrases replaces each phrase with its word.
func (r *Reader) replacePhrases(in []Text) []Text {
	out := in[:0]
	for len(in) > 0 {
		t, n := in[0], 1
		for _, p := range r.phrases[t.Latin] {
			if len(p.words) <= len(in) && slices.EqualFunc(p.words, in[:len(p.words)], func(w string, t Text) bool { return w == t.Latin }) {
				t, n = Text{Latin: p.short}, len(p.words)
				break
			}
		}
		out, in = append(out, t), in[n:]
	}
	return out
}

// joinLetters joins each run of single letters. A legal form at its end stays a word: G.L.G. S.A. is glg sa.
func (r *Reader) joinLetters(in []Text) []Text {
	out := in[:0]
	for len(in) > 0 {
		n, run := 0, ""
		for ; n < len(in) && n < maxWordLen && len(in[n].Latin) == 1 && in[n].Latin[0] >= 'a'; n++ {
			run += in[n].Latin
		}
		if n < 2 {
			out, in = append(out, in[0]), in[1:]
			continue
		}
		for i := 2; i < n-1 && r.kinds[run] != Form; i++ {
			if r.kinds[run[i:]] == Form {
				out, run = append(out, Text{Latin: run[:i]}), run[i:]
				break
			}
		}
		out, in = append(out, Text{Latin: run}), in[n:]
	}
	return out
}
