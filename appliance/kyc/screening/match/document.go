package match

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// addDocumentHits adds the entries with the same document number, whatever their names.
func (ix *Index) addDocumentHits(q *Query, best map[int32]Hit) {
	for _, d := range q.Documents {
		found := slices.Concat(ix.documents[normaliseNumber(d)], ix.documents[normaliseNumber(trimLabel(d))])
		slices.Sort(found)
		for _, i := range slices.Compact(found) {
			e := &ix.entries[i]
			if !ix.isSelected(q, e) {
				continue
			}
			h, ok := best[i]
			if !ok {
				h = Hit{List: ix.lists[e.list].ID, Version: ix.lists[e.list].Version, Matcher: Version, Entry: e.ID}
				scoreFacts(q, e.Entry, &h)
			}
			h.Parts = append(h.Parts, Part{What: Document, How: Same, Asked: d, Listed: d, Bits: sameDocument})
			h.Score, h.Certain = 1, true
			best[i] = h
		}
	}
}

// sameDocument is the evidence in bits for an equal number. Numbers are unique, but sometimes miscopied.
const sameDocument = 20

// IsDocumentNumber reports whether a document number is long enough to be searched.
func IsDocumentNumber(s string) bool { return normaliseNumber(s) != "" }

// normaliseNumber strips separators from a document number. It returns "" if the number is too short to
// identify a person.
func normaliseNumber(s string) string {
	const least = 5
	n := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToUpper(r)
		}
		return -1
	}, s)
	if len(n) < least {
		return ""
	}
	return n
}

// numberLabel matches what people write before a number to say what it is. V- and E- mark Venezuelan identity
// numbers. Other letters are a series, and belong to the number.
var numberLabel = regexp.MustCompile(`(?i)^\s*(?:(?:imo|mmsi)[\s.:#-]*|[ve]\s?-\s*|n[º°][\s.:]*|` +
	`(?:passport|pasaporte|c[eé]dula|number|no|nr|id|c\.?c|c\.?i|dni|nit|nif|rif|ruc|rut|cpf|cnpj|curp|rfc|cnic|inn|ogrn|ssn|tin|msn|` +
	`digital currency address|wallet|xbt|btc|bitcoin|eth|ethereum|ltc|litecoin|xmr|monero|usdt|trx|tron)[\s.:#-]+)+`)

// trimLabel removes the label before a number: IMO 9187629, V-5.892.464. Of a wallet's payment URI, it leaves the address.
func trimLabel(number string) string {
	label := numberLabel.FindString(number)
	if end := strings.IndexAny(number, "?@"); end > len(label) && strings.HasSuffix(label, ":") {
		number = number[:end]
	}
	return number[len(label):]
}

// extractNumber strips the words that publishers put around a number: "Afghan passport number SE 012820",
// "381110042 (Expired 25 Jan. 2016)", "R00012098, South Sudan".
func extractNumber(listed string) string {
	const series = 4 // capitals at most, as in "TR-J 565114"
	var kept []string
	begun := false
	for w := range strings.FieldsSeq(listed) {
		switch {
		case w[0] == '(' && begun:
			return strings.Join(kept, " ")
		case strings.ContainsFunc(w, unicode.IsDigit):
			kept, begun = append(kept, w), true
			if strings.HasSuffix(w, ",") || strings.HasSuffix(w, ";") {
				return strings.Join(kept, " ")
			}
		case begun && strings.EqualFold(strings.TrimSuffix(w, "."), "no"): // "8208 No. 555627"
		case utf8.RuneCountInString(w) <= series && w == strings.ToUpper(w) && !strings.ContainsAny(w, ".:,()") && w != "ID":
			kept = append(kept, w)
		case begun:
			return strings.Join(kept, " ")
		default:
			kept = nil
		}
	}
	if !begun {
		return ""
	}
	return strings.Join(kept, " ")
}
