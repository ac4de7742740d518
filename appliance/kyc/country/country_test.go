package country

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/mrz"
)

func TestParse(t *testing.T) {
	for want, texts := range map[Code][]string{
		"PAN": {"PA", "pan", " Panamá ", "Panamanian"},
		"DEU": {"D", "D<<", "de", "Germany"},
		"GBR": {"UK", "British"},
		"AND": {"and"},
		"RKS": {"XK", "Kosovo"},
		"XXA": {"XXA"},
		"":    {"", "ZZ", "EU", "Atlantis"},
	} {
		for _, text := range texts {
			assert.Equal(t, want, Parse(text), "the country of %q", text)
		}
	}
}

func TestRulesCanNameEveryStoredCountry(t *testing.T) {
	for _, stored := range allNames() {
		code := Parse(stored)
		assert.True(t, mrz.IsKnownCountry(string(code)), "rules accept %q for %s", code, stored)
		assert.Equal(t, stored, code.Alpha2(), "the two letters of %s", code)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("Korea, North")
	f.Fuzz(func(t *testing.T, text string) {
		assert.Contains(t, []int{0, 3}, len(Parse(text)), "length of the code")
	})
}
