package word

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func reader(t *testing.T) *Reader {
	t.Helper()
	r, err := NewReader()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestSplit(t *testing.T) {
	r := reader(t)
	for name, want := range map[string]string{
		"O’Brien-Smith, J.R.":      "obrien smith j r",
		"Łukasz Świątek":           "lukasz swiatek",
		"ÍÑIGO GROẞ İlhan":         "inigo gross ilhan",
		"Сергей Їжак":              "sergei izhak",
		"Παύλος Ζαΐμης":            "paylos zaimis",
		"محمد عبد الرحمن":          "mhmd abdrhmn",
		"李建国 김민준":                  "li jian guo gim min jun",
		"Abd al-Aziz Abdel Aziz":   "abdaziz abdaziz",
		"Abdullah Abdi Abderrahim": "abdlah abdi abdrahim",
		"M/V R0SE 7":               "mv rose 7",
		"e\u0301mile ｆｕｌｌ":         "emile full",
	} {
		var got []string
		for _, w := range r.Normalise(r.SplitPlain(name), true) {
			got = append(got, w.Latin)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestLike(t *testing.T) {
	r := reader(t)
	for _, k := range []struct {
		a, b string
		want How
	}{
		{"Müller", "Muller", Same}, {"Müller", "Mueller", Spelling}, {"Yushchenko", "Juschtschenko", Spelling},
		{"Alhashimi", "Hachemi", Typo}, {"Zhang", "Chang", Spelling},
		{"Chien-kuo", "Jianguo", Not}, {"محمود", "Mahmoud", Script}, {"محمود", "Ahmed", Not}, {"William", "Bill", Nickname},
		{"W", "William", Letter}, {"W", "V", Not},
		{"Schmidt", "Schimdt", Typo}, {"Burns", "BUMS", Typo}, {"Smith", "Jones", Not}, {"Li", "Lu", Not},
	} {
		a, b := r.Word(r.Normalise(r.SplitPlain(k.a), true)[0]), r.Word(r.Normalise(r.SplitPlain(k.b), true)[0])
		if got, back := a.Compare(&b), b.Compare(&a); got.How != k.want || got != back {
			t.Errorf("%s, %s: %v, and back %v; want %v", k.a, k.b, got, back, k.want)
		}
	}
}

// The bit-parallel edit distance agrees with the textbook algorithm.
func TestEdits(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	random := func() string {
		b := make([]byte, 1+r.IntN(maxWordLen))
		for i := range b {
			b[i] = "abc"[r.IntN(3)]
		}
		return string(b)
	}
	for range 2000 {
		a, b := random(), random()
		if got, want := newPattern(a).editDistance([]byte(b)), plainEdits(a, b); got != want {
			t.Fatalf("%s, %s: %d, want %d", a, b, got, want)
		}
	}
}

func plainEdits(a, b string) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
				continue
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
			}
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d[i][j] = min(d[i][j], 1+d[i-2][j-2])
			}
		}
	}
	return d[len(a)][len(b)]
}

// Near finds everything that Like would, within the edit limit.
func TestNear(t *testing.T) {
	r := reader(t)
	v := NewVocabulary(r)
	random := rand.New(rand.NewPCG(3, 4))
	for range 3000 {
		b := make([]byte, 3+random.IntN(5))
		for i := range b {
			b[i] = "aeinrst"[random.IntN(7)]
		}
		v.Add(Text{Latin: string(b)})
	}
	for id := range int32(30) {
		w := v.At(id)
		near := v.FindSimilar(w)
		if near[0].ID != id || near[0].How != Same {
			t.Fatalf("%s is not the nearest to itself: %v", w.Text, near[0])
		}
		for i := range int32(v.Len()) {
			l := w.Compare(v.At(i))
			wanted := l.How != Not && plainEdits(w.Text, v.At(i).Text) <= maxEdits(len(w.Text))
			if found := slices.Contains(near, Neighbour{i, l}); wanted && !found {
				t.Errorf("%s is not near %s", v.At(i).Text, w.Text)
			}
		}
	}
}
