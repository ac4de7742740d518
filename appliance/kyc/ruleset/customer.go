package ruleset

import (
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/text/language"
)

//go:embed customer/*.json
var customerFiles embed.FS

// languages returns the supported languages. English, the first, is the default.
func languages() []language.Tag {
	return []language.Tag{language.English, language.German, language.French, language.Spanish, language.Arabic}
}

// CustomerTexts holds the texts that customers see about their pictures, in all languages. They give instructions and
// never reveal a suspicion. It is safe for concurrent use.
//
// Each language is a file of texts by reason code. "retake", "review" and "no" are the fallbacks for codes without their
// own text.
type CustomerTexts struct {
	matcher language.Matcher
	in      []CustomerLanguage
}

// CustomerLanguage holds the texts of one language.
type CustomerLanguage struct {
	Tag       string
	texts     map[string]string // built-in texts, keyed by reason code
	overrides map[string]string // the tenant's replacements
}

// ReadCustomerTexts loads the built-in texts.
func ReadCustomerTexts() (*CustomerTexts, error) {
	t := &CustomerTexts{matcher: language.NewMatcher(languages())}
	for _, tag := range languages() {
		l := CustomerLanguage{Tag: tag.String()}
		b, err := customerFiles.ReadFile("customer/" + l.Tag + ".json")
		if err == nil {
			err = json.Unmarshal(b, &l.texts)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot load the customer texts for language %s: %w", l.Tag, err)
		}
		t.in = append(t.in, l)
	}
	return t, nil
}

// English returns the default language.
func (t *CustomerTexts) English() CustomerLanguage { return t.in[0] }

// Negotiate returns the best language for an Accept-Language header (RFC 9110, 12.5.4).
func (t *CustomerTexts) Negotiate(accept string) CustomerLanguage {
	_, at := language.MatchStrings(t.matcher, accept)
	return t.in[at]
}

// Text returns the customer's text for a reason code, falling back to its class.
func (l CustomerLanguage) Text(code, class string) string {
	if text := l.overrides[code]; text != "" {
		return text
	}
	if text := l.overrides[class]; text != "" && l.texts[code] == "" {
		return text
	}
	if text := l.texts[code]; text != "" {
		return text
	}
	return l.texts[class]
}

// WithOverrides returns a copy of l with some texts replaced.
func (l CustomerLanguage) WithOverrides(texts map[string]string) CustomerLanguage {
	l.overrides = texts
	return l
}

// IsOverridden reports whether an override may apply to code.
func (l CustomerLanguage) IsOverridden(code string) bool {
	return l.overrides[code] != "" || l.texts[code] == "" && len(l.overrides) > 0
}

// Codes returns the codes that have a text, including the fallback classes.
func (l CustomerLanguage) Codes() []string { return slices.Sorted(maps.Keys(l.texts)) }

// Lookup returns the language with that tag, or nil.
func (t *CustomerTexts) Lookup(tag string) *CustomerLanguage {
	if i := slices.IndexFunc(t.in, func(l CustomerLanguage) bool { return l.Tag == tag }); i >= 0 {
		return &t.in[i]
	}
	return nil
}

// Tags returns the tags of all languages.
func (t *CustomerTexts) Tags() (all []string) {
	for _, l := range t.in {
		all = append(all, l.Tag)
	}
	return all
}
