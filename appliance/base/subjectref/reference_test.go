package subjectref

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Every spelling of a reference shares a form with the stored one.
func TestForms(t *testing.T) {
	const composed, decomposed = "M\u00fcller 7", "Mu\u0308ller 7"
	for given, want := range map[string][]string{
		"customer 1":            {"customer 1"},
		composed:                {composed, decomposed},
		decomposed:              {composed, decomposed},
		" " + composed + "\n":   {composed, " " + composed + "\n", decomposed},
		"\u00a0" + decomposed:   {composed, "\u00a0" + decomposed, decomposed},
		"two  words":            {"two  words"}, // inner white space may tell two apart
		" \t":                   {" \t"},
		"\u212b":                {"\u00c5", "\u212b", "A\u030a"}, // Ångström sign
		"\ufb01le and K\u2460x": {"\ufb01le and K\u2460x"},       // compatibility is not identity
	} {
		if got := unicodeForms(given); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", given, got, want)
		}
	}
}

func TestText(t *testing.T) {
	for given, want := range map[string]string{
		" K-1\r\n":                    " K-1\r\n",
		"\ufeffK-1":                   "K-1",
		"K\x00-\x001\x00\r\x00\n\x00": "K-1",
		"\x00K\x00-\x001\x00\r\x00":   "K-1",
		"\ufeff":                      "\ufeff",
		"\x01\x00\x02\x00":            "\x01\x00\x02\x00",
	} {
		assert.Equal(t, want, Text(given), "the text of %q", given)
	}
}
