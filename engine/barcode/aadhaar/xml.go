package aadhaar

import (
	"cmp"
	"html"
	"regexp"
	"strings"
)

// The old codes are often not well-formed XML, with a broken declaration or a bare ampersand, so the attributes are matched as text.
var (
	element   = regexp.MustCompile(`<(?:PrintLetterBarcodeData|QDA|QDB|QPDA|QPDB)\s`)
	attribute = regexp.MustCompile(`(\w+)\s*=\s*"([^"]*)"`)
)

// parseXML parses the codes that preceded Secure QR, with long or one-letter attributes. All count as unsigned.
func parseXML(text string) (*Card, error) {
	at := element.FindStringIndex(text)
	if at == nil {
		return nil, ErrOther
	}
	a := map[string]string{}
	for _, m := range attribute.FindAllStringSubmatch(text[at[1]:], -1) {
		a[m[1]] = html.UnescapeString(m[2])
	}
	var address []string
	for name := range strings.FieldsSeq("a house street lm loc vtc po subdist dist state pc") {
		address = append(address, a[name])
	}
	birth := cmp.Or(parseDate(a["dob"]), a["d"], a["yob"])
	return newCard(cmp.Or(a["uid"], a["u"]), cmp.Or(a["name"], a["n"]), birth, cmp.Or(a["gender"], a["g"]), address)
}
