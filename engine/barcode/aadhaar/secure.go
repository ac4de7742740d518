package aadhaar

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"io"
	"math/big"
	"strings"
	"time"

	"golang.org/x/text/encoding/charmap"
)

const (
	// maxInflated is ten times the size of a real record.
	maxInflated   = 16 << 10
	signatureSize = 256
	delimiter     = "\xff"
)

// Fields of a Secure QR code. From V2 on, the version precedes them. The portrait and the signature follow.
const (
	fieldContacts  = iota
	fieldReference // the number's last four digits, and a time
	fieldName
	fieldBirth
	fieldSex
	fieldCareOf
	fieldDistrict
	fieldLandmark
	fieldHouse
	fieldLocation
	fieldPostalCode
	fieldPostOffice
	fieldState
	fieldStreet
	fieldSubdistrict
	fieldTown
	fieldCount
)

// parseSecure parses a Secure QR code: one decimal number, whose bytes are a compressed record.
func parseSecure(text string, uidai []*x509.Certificate) (*Card, error) {
	number, ok := new(big.Int).SetString(text, 10)
	if !ok || len(text) < 2*signatureSize { // A signature cannot be compressed.
		return nil, ErrOther
	}
	record, err := inflate(number.Bytes())
	if err != nil {
		return nil, err
	}
	end := max(len(record)-signatureSize, 0)
	parts := bytes.SplitN(record[:end], []byte(delimiter), fieldCount+2)
	if bytes.HasPrefix(parts[0], []byte("V")) {
		parts = parts[1:]
	}
	if len(parts) <= fieldCount || len(parts[fieldReference]) < 4 {
		return nil, fmt.Errorf("%w: fields are missing", ErrMalformed)
	}
	field := func(i int) string {
		var b strings.Builder
		for _, c := range parts[i] {
			b.WriteRune(charmap.ISO8859_1.DecodeByte(c))
		}
		return b.String()
	}
	c, err := newCard(string(parts[fieldReference][:4]), field(fieldName), field(fieldBirth), field(fieldSex), []string{
		field(fieldHouse), field(fieldStreet), field(fieldLandmark), field(fieldLocation), field(fieldTown), field(fieldPostOffice),
		field(fieldSubdistrict), field(fieldDistrict), field(fieldState), field(fieldPostalCode)})
	if err != nil {
		return nil, err
	}
	c.Signature = verify(record[:end], record[end:], uidai)
	if c.Signature == Valid {
		c.Created = parseCreation(string(parts[fieldReference][4:]))
		c.Portrait = findPortrait(bytes.Join(parts[fieldCount:], []byte(delimiter)))
		digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %s", c.Number, c.Name, c.Birth, c.Portrait))
		if c.Portrait == nil { // Many people share those three fields.
			digest = sha256.Sum256(record[:end])
		}
		c.Digest = digest[:]
	}
	return c, nil
}

// parseCreation reads the time in a reference, or returns zero. UIDAI's specification puts the day first, but its codes the year.
func parseCreation(stamp string) time.Time {
	const length, firstYear = len("20060102150405"), 2018
	india := time.FixedZone("IST", (5*60+30)*60)
	for _, layout := range []string{"20060102150405", "02012006150405"} {
		if t, err := time.ParseInLocation(layout, stamp[:min(len(stamp), length)], india); err == nil && t.Year() >= firstYear && t.Year() < 2100 {
			return t.UTC()
		}
	}
	return time.Time{}
}

// findPortrait returns the picture among what follows the address, or nil. Its markers show where it is, because each version
// of the code puts other parts of the telephone number and the email address around it.
func findPortrait(rest []byte) []byte {
	const jp2, codestream, jpeg, endMarker = "\x00\x00\x00\x0cjP  ", "\xff\x4f\xff\x51", "\xff\xd8\xff", "\xff\xd9"
	end := bytes.LastIndex(rest, []byte(endMarker))
	for _, marker := range []string{jp2, codestream, jpeg} {
		if start := bytes.Index(rest, []byte(marker)); start >= 0 && start < end {
			return rest[start : end+len(endMarker)]
		}
	}
	return nil
}

// inflate accepts gzip, which UIDAI specifies, and zlib, which other writers of the format use.
func inflate(packed []byte) ([]byte, error) {
	var r io.Reader
	if z, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		z.Multistream(false)
		r = z
	} else if r, err = zlib.NewReader(bytes.NewReader(packed)); err != nil {
		return nil, ErrOther
	}
	record, err := io.ReadAll(io.LimitReader(r, maxInflated+1))
	switch {
	case len(record) > maxInflated:
		return nil, fmt.Errorf("%w: it inflates to more than %d bytes", ErrTooLarge, maxInflated)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return record, nil
}

// verify checks an RSA signature with SHA-256. It ignores the certificates' validity, because a card outlives the key that signed it.
func verify(signed, signature []byte, uidai []*x509.Certificate) Signature {
	digest, result := sha256.Sum256(signed), Unverified
	for _, c := range uidai {
		key, ok := c.PublicKey.(*rsa.PublicKey)
		if !ok || key.Size() != signatureSize {
			continue
		}
		if rsa.VerifyPKCS1v15(key, crypto.SHA256, digest[:], signature) == nil {
			return Valid
		}
		// A signature by this key ends in the digest that was signed, and verifies with it.
		opened := new(big.Int).Exp(new(big.Int).SetBytes(signature), big.NewInt(int64(key.E)), key.N).FillBytes(make([]byte, signatureSize))
		if rsa.VerifyPKCS1v15(key, crypto.SHA256, opened[signatureSize-sha256.Size:], signature) == nil {
			result = Invalid
		}
	}
	return result
}
