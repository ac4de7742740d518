package layout

import (
	"errors"
	"strings"
	"testing"
)

const ownLayout = `
name: utopia-voter-card
type: identity_card
issuer: UTO
base: captions
titles: [Electoral Commission of Utopia]
dates: month_first
one_sided: true
fields:
  name: {captions: [Elector]}
  number: {captions: [Roll entry], pattern: '[A-Z]{3}\d{7}'}
  other: {captions: [Sponsor]}
`

const ownCard = `
	ELECTORAL COMMISSION OF UTOPIA
	Sponsor     MORE, THOMAS
	Elector     ERIKSSON, ANNA
	Roll entry  ABC12345O7
	Born        08/12/1974`

func TestOwnLayoutComesFirstWhereItApplies(t *testing.T) {
	catalogue := newCatalogue(t)
	for _, file := range []string{ownLayout, "\ufeff" + strings.ReplaceAll(ownLayout, "\n", "\r\n")} {
		l, err := Parse([]byte(file))
		if err != nil {
			t.Fatal(err)
		}
		for card, want := range map[string]string{ownCard: "utopia-voter-card|UTO|ERIKSSON|ANNA|1974-08-12|ABC1234507|", cards[0].card: cards[0].want} {
			if got := summary(catalogue.Read(linesOf(card), []*Layout{l}, today)); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}

func TestParseNamesWhatIsWrong(t *testing.T) {
	with := func(old, text string) string { return strings.Replace(ownLayout, old, text, 1) }
	for want, file := range map[string]string{
		"empty":                      "",
		"the limit is 65536":         ownLayout + strings.Repeat("#", MaxSize),
		"more than one":              ownLayout + "---\nname: b",
		"colour":                     ownLayout + "colour: red",
		"line 13":                    ownLayout + "name: again",
		"name: ":                     with("utopia-voter-card", "Voter card"),
		"issuer: ":                   with("UTO", "Utopia"),
		"type: ":                     with("identity_card", "passport"),
		"base: ":                     with("base: captions", "base: utopia-voter-card"),
		"dates: ":                    with("month_first", "mdy"),
		"titles: give":               with("[Electoral Commission of Utopia]", "[]"),
		"titles: phrase 1":           with("Electoral Commission of Utopia", "姓名"),
		`"sponsor" must be one of`:   with("other:", "sponsor:"),
		"fields.other: give":         with("{captions: [Sponsor]}", "{}"),
		"fields.other.labels":        with("captions: [Sponsor]", "labels: [first]"),
		"fields.number.pattern: err": with(`{7}`, `(`),
		"matches an empty text":      with(`[A-Z]{3}\d{7}`, `\d*`),
		`line 6: unknown key "title"; did you mean "titles"?`: with("titles:", "title:"),
		`fields.name: unknown key "caption"`:                  with("captions: [Elector]", "caption: [Elector]"),
		"line 10: fields.name.captions must be a list":        with("[Elector]", "Elector"),
		"one_sided must be true or false":                     with("true", "maybe"),
		"also a caption of name":                              with("Sponsor", "ELECTOR"),
		"words.month_13: ":                                    ownLayout + "words: {month_13: [Undecimber]}",
	} {
		if _, err := Parse([]byte(file)); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	catalogue := newCatalogue(f)
	f.Add([]byte(ownLayout))
	f.Add([]byte(`{"name": "a", "shows": "U", "fields": {"number": {"labels": ["1"], "anywhere": "A.*", "pattern": "(A)|B.", "mask": true}}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		l, err := Parse(data)
		if err == nil {
			catalogue.Read(linesOf(ownCard), []*Layout{l}, today).Mask(ownCard)
		} else if !errors.Is(err, ErrInvalid) {
			t.Errorf("untyped error: %v", err)
		}
	})
}
