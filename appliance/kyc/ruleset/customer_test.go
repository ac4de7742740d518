package ruleset_test

import (
	"encoding/json"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
)

func texts(t *testing.T, language string) map[string]string {
	b, err := os.ReadFile("customer/" + language + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var all map[string]string
	require.NoError(t, json.Unmarshal(b, &all), language)
	return all
}

// Every code, including those that request a picture, has a text in every language.
func TestNoCodeLacksALanguage(t *testing.T) {
	b, err := os.ReadFile("default.json")
	if err != nil {
		t.Fatal(err)
	}
	var rules struct {
		Rules []struct{ Reason, Class string }
	}
	if err := json.Unmarshal(b, &rules); err != nil {
		t.Fatal(err)
	}
	needed := map[string]bool{"retake": true, "review": true, "no": true}
	for _, r := range rules.Rules {
		if r.Class == "retake" {
			needed[r.Reason] = true
		}
	}
	languages := []string{"en", "de", "fr", "es", "ar"}
	for _, l := range languages {
		for code := range texts(t, l) {
			needed[code] = true
		}
	}
	for _, l := range languages {
		has := texts(t, l)
		for code := range needed {
			if n := len([]rune(has[code])); n == 0 || n > 160 {
				t.Errorf("%s: the text of %s has %d characters", l, code, n)
			}
		}
	}
}

func TestAsked(t *testing.T) {
	all, err := ruleset.ReadCustomerTexts()
	if err != nil {
		t.Fatal(err)
	}
	for accept, want := range map[string]string{
		"": "en", "de": "de", "de-CH": "de", "fr-CA,fr;q=0.9,en;q=0.8": "fr", "ar-EG": "ar", "es-419, en;q=0.1": "es", "sv, de;q=0.2": "de",
		"en;q=0.4, fr;q=0.5": "fr", "ja": "en", "*": "en", "\x00;;,": "en", "de;q=x": "en",
	} {
		if got := all.Negotiate(accept).Tag; got != want {
			t.Errorf("%q: %s, want %s", accept, got, want)
		}
	}
	if got := all.Negotiate("de").Text("of a tenant's own rules", "retake"); got != texts(t, "de")["retake"] {
		t.Errorf("an unknown code: %q", got)
	}
}

// No text in any language reveals a suspicion.
func TestNothingIsSuspected(t *testing.T) {
	suspicion := regexp.MustCompile(`(?i)attack|fraud|fake|betrug|fälsch|angriff|verdacht|fraude|faux|suspe|soupçon|falso|احتيال|مزور|اشتباه`)
	for _, l := range []string{"en", "de", "fr", "es", "ar"} {
		for code, text := range texts(t, l) {
			assert.NotRegexp(t, suspicion, text, "%s, %s", l, code)
		}
	}
}
