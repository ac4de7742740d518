// Package aadhaar parses the QR codes of Aadhaar cards and letters, verifies the signature of a Secure QR code, and masks
// Aadhaar numbers.
//
// It must never return more than the last four digits of an Aadhaar number, not even in an error.
package aadhaar

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Errors of Parse.
var (
	ErrOther     = errors.New("the barcode does not hold Aadhaar data")
	ErrMalformed = errors.New("the barcode's Aadhaar data is malformed")
	ErrTooLarge  = errors.New("the barcode's Aadhaar data is too large")
)

// maxLength is the number of digits in the largest QR symbol.
const maxLength = 7089

// Signature is the result of verifying a code.
type Signature string

// Results of verifying a code. A code does not name its key, so a forger's key and a missing certificate look alike.
const (
	Unsigned   Signature = "none"
	Unverified Signature = "unverified" // none of the trusted keys made the signature
	Valid      Signature = "valid"
	Invalid    Signature = "invalid" // a trusted key made the signature, for other data
)

// Card is the data of a code. A value that the code lacks is empty.
type Card struct {
	Number    string // masked
	Name      string
	Birth     string // ISO 8601, or the year alone
	Sex       string // F, M or X
	Address   string
	Signature Signature
	// Portrait is a picture file of about 60 pixels a side. It and Digest are only set if the signature is valid.
	Portrait []byte
	// Digest tells the holder's card from others with the same last four digits. It leaves out the address and the time of the
	// download, so that a newer copy has the same.
	Digest []byte
	// Created is when UIDAI made the code, as the holder downloaded or ordered the card. It is zero unless the signature is valid.
	Created time.Time
}

// Parse parses the text of a QR code, and verifies a Secure QR code with UIDAI's certificates.
func Parse(text string, uidai []*x509.Certificate) (*Card, error) {
	if len(text) > maxLength {
		return nil, ErrTooLarge
	}
	text = strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
	if strings.HasPrefix(text, "<") {
		return parseXML(text)
	}
	return parseSecure(text, uidai)
}

// newCard normalises the values that both kinds of code have.
func newCard(number, name, birth, sex string, address []string) (*Card, error) {
	tidy := func(s string) string {
		return Mask(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || !unicode.IsGraphic(r) }), " "))
	}
	for i := range address {
		address[i] = tidy(address[i])
	}
	c := &Card{Number: MaskNumber(number), Name: strings.ToUpper(tidy(name)), Birth: parseDate(birth), Signature: Unsigned,
		Sex:     map[string]string{"M": "M", "MALE": "M", "F": "F", "FEMALE": "F", "T": "X", "TRANSGENDER": "X"}[strings.ToUpper(sex)],
		Address: strings.Join(slices.DeleteFunc(address, func(s string) bool { return s == "" }), ", ")}
	if c.Number == "" || c.Name == "" {
		return nil, fmt.Errorf("%w: it has no number or no name", ErrMalformed)
	}
	return c, nil
}

func parseDate(value string) string {
	value = strings.ReplaceAll(strings.TrimSpace(value), "/", "-")
	for _, layout := range []string{"02-01-2006", time.DateOnly} {
		if t, err := time.Parse(layout, value); err == nil {
			return t.Format(time.DateOnly)
		}
	}
	if _, err := time.Parse("2006", value); err == nil {
		return value
	}
	return ""
}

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
