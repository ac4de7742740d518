// Package customer holds the texts that customers see about their pictures. They give instructions in the
// customer's language and never reveal a suspicion.
//
// Each language is a file of texts by reason code. "retake", "review" and "no" are the fallbacks for codes
// without their own text.
package customer

import (
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/text/language"
)

//go:embed *.json
var files embed.FS

// languages returns the supported languages. English, the first, is the default.
func languages() []language.Tag {
	return []language.Tag{language.English, language.German, language.French, language.Spanish, language.Arabic}
}

// Texts holds the texts of all languages. It is safe for concurrent use.
type Texts struct {
	matcher language.Matcher
	in      []Language
}

// Language holds the texts of one language.
type Language struct {
	Tag       string
	texts     map[string]string // built-in texts, keyed by reason code
	overrides map[string]string // the tenant's replacements
}

// Read loads the built-in texts.
func Read() (*Texts, error) {
	t := &Texts{matcher: language.NewMatcher(languages())}
	for _, tag := range languages() {
		l := Language{Tag: tag.String()}
		b, err := files.ReadFile(l.Tag + ".json")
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
func (t *Texts) English() Language { return t.in[0] }

// Negotiate returns the best language for an Accept-Language header (RFC 9110, 12.5.4).
func (t *Texts) Negotiate(accept string) Language {
	_, at := language.MatchStrings(t.matcher, accept)
	return t.in[at]
}

// Text returns the customer's text for a reason code, falling back to its class.
func (l Language) Text(code, class string) string {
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
func (l Language) WithOverrides(texts map[string]string) Language {
	l.overrides = texts
	return l
}

// IsOverridden reports whether an override may apply to code.
func (l Language) IsOverridden(code string) bool {
	return l.overrides[code] != "" || l.texts[code] == "" && len(l.overrides) > 0
}

// Codes returns the codes that have a text, including the fallback classes.
func (l Language) Codes() []string { return slices.Sorted(maps.Keys(l.texts)) }

// Lookup returns the language with that tag, or nil.
func (t *Texts) Lookup(tag string) *Language {
	if i := slices.IndexFunc(t.in, func(l Language) bool { return l.Tag == tag }); i >= 0 {
		return &t.in[i]
	}
	return nil
}

// Tags returns the tags of all languages.
func (t *Texts) Tags() (all []string) {
	for _, l := range t.in {
		all = append(all, l.Tag)
	}
	return all
}
