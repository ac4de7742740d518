// Package language holds the capture page's built-in texts, apart from the page, so that a tenant's own can be checked against them.
package language

import (
	"embed"
	"encoding/json"
	"fmt"
	"regexp"
)

//go:embed *.json
var files embed.FS

// NameKey is the key of a language's name for itself.
const NameKey = "language.name"

// Codes returns the codes of the built-in languages. The first is the default.
func Codes() []string { return []string{"en", "de", "fr", "es", "ar"} }

var codePattern = regexp.MustCompile(`^[a-z]{2,3}$`)

// IsCode reports whether s has the form of a language's code in ISO 639.
func IsCode(s string) bool { return codePattern.MatchString(s) }

// Read returns the texts of a built-in language by their keys.
func Read(code string) (texts map[string]string, err error) {
	b, err := files.ReadFile(code + ".json")
	if err == nil {
		err = json.Unmarshal(b, &texts)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the capture page's texts in %s: %w", code, err)
	}
	return texts, nil
}
