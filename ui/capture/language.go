package capture

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// language is a language's code and its name for itself.
type language struct{ Code, Name string }

func languages() []language {
	return []language{{"en", "English"}, {"de", "Deutsch"}, {"fr", "Français"}, {"es", "Español"}, {"ar", "العربية"}}
}

// Languages returns the codes of the page's languages. The first is the default.
func Languages() (codes []string) {
	for _, l := range languages() {
		codes = append(codes, l.Code)
	}
	return codes
}

// Negotiate returns the chosen language if the page has it, else the best one for an Accept-Language header.
func Negotiate(chosen, acceptLanguage string) string {
	codes := Languages()
	best, bestWeight := codes[0], 0.0
	for item := range strings.SplitSeq(chosen+","+acceptLanguage, ",") {
		tag, q, hasWeight := strings.Cut(item, ";")
		code, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(tag)), "-")
		weight := 1.0
		if hasWeight {
			weight, _ = strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(q), "q="), 64) // a malformed weight counts as 0
		}
		if weight = min(weight, 1); weight > bestWeight && slices.Contains(codes, code) {
			best, bestWeight = code, weight
		}
	}
	return best
}

// texts holds the texts of one language by key.
type texts map[string]string

func loadTexts() (map[string]texts, error) {
	all := map[string]texts{}
	for _, code := range Languages() {
		b, err := files.ReadFile("language/" + code + ".json")
		if err != nil {
			return nil, err
		}
		var t texts
		if err := json.Unmarshal(b, &t); err != nil {
			return nil, fmt.Errorf("language/%s.json: %w", code, err)
		}
		all[code] = t
	}
	return all, nil
}
