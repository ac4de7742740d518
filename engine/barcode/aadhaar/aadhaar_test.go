package aadhaar

import (
	"bytes"
	"compress/gzip"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"math/big"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	fields = "2\xff012420200101120000000\xffRen\xe9e Rao\xff02-01-1990\xffF\xffD/O Rao\xffPune\xff\xff7\xff\xff411001\xff\xffMaharashtra\xffMG Road\xff\xff\xff"
	photo  = "\xff\x4f\xff\x51\x00\xff\xff\xd9"
	letter = `</?xml version="1.0"?> <PrintLetterBarcodeData uid="234567890124" name="Asha D&apos;Sa" gender="F" yob="1990" house="A & B" pc="411001"/>`
)

func pack(record []byte) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write(record)
	w.Close()
	return new(big.Int).SetBytes(b.Bytes()).String()
}

func newKey(t *testing.T) (*rsa.PrivateKey, *x509.Certificate) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	return key, &x509.Certificate{PublicKey: &key.PublicKey}
}

func TestSecureQR(t *testing.T) {
	key, signer := newKey(t)
	_, other := newKey(t)
	digests := map[string]bool{}
	for _, data := range []string{fields + photo, "V2\xff" + fields + "9876\xff" + photo, "V5\xff" + fields + "9876\xffa@b\xff" + photo} {
		digest := sha256.Sum256([]byte(data))
		signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			data    string
			trusted []*x509.Certificate
			want    Signature
		}{
			{data, []*x509.Certificate{{}, other, signer}, Valid},
			{data, nil, Unverified},
			{data, []*x509.Certificate{other}, Unverified},
			{data + "\x00", []*x509.Certificate{signer, other}, Invalid},
		} {
			want := Card{"XXXXXXXX0124", "RENÉE RAO", "1990-01-02", "F", "7, MG Road, Pune, Maharashtra, 411001", c.want, nil, nil, time.Time{}}
			got, err := Parse(pack(append([]byte(c.data), signature...)), c.trusted)
			require.NoError(t, err, "parsing %.2s", data)
			if c.want == Valid {
				want.Portrait, want.Digest = []byte(photo), got.Digest
				want.Created = got.Created
				digests[string(got.Digest)] = true
			}
			assert.Equal(t, want, *got, "the card of %.2s", data)
		}
	}
	assert.Len(t, digests, 1, "digests of one holder's codes")
	assert.NotContains(t, digests, "", "digests")
}

func TestXML(t *testing.T) {
	for text, want := range map[string]Card{
		letter: {"XXXXXXXX0124", "ASHA D'SA", "1990", "F", "A & B, 411001", Unsigned, nil, nil, time.Time{}},
		`<QDB u="xxxxxxxx0124" n="Ravi" g="M" d="02/01/1990" a="Pune" s="AAAA"/>`: {
			"XXXXXXXX0124", "RAVI", "1990-01-02", "M", "Pune", Unsigned, nil, nil, time.Time{},
		},
	} {
		if got, err := Parse(text, nil); err != nil || !assert.ObjectsAreEqual(want, *got) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	noise := make([]byte, 300)
	rand.Read(noise)
	noise = bytes.ReplaceAll(noise, []byte(delimiter), nil)
	bomb := pack(make([]byte, 2<<20))
	if len(bomb) > maxLength {
		t.Fatal("the bomb does not fit into a QR symbol")
	}
	for name, c := range map[string]struct {
		text string
		want error
	}{
		"link":             {"https://example.com", ErrOther},
		"other XML":        {"<a/>", ErrOther},
		"other number":     {strings.Repeat("7", 900), ErrOther},
		"compression bomb": {bomb, ErrTooLarge},
		"too long":         {strings.Repeat("7", maxLength+1), ErrTooLarge},
		"no fields":        {pack(noise), ErrMalformed},
		"no name":          {`<PrintLetterBarcodeData uid="234567890124"/>`, ErrMalformed},
	} {
		if _, err := Parse(c.text, nil); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestMask(t *testing.T) {
	for text, want := range map[string]string{
		"2345 6789 0124":             "XXXX XXXX 0124",
		"No.234567890124.":           "No.XXXXXXXX0124.",
		"VID : 9123 4567 8901 2345":  "VID : XXXX XXXX XXXX 2345",
		"234S 6789 O124":             "XXXX XXXX O124",
		"VID:XXXX XXXX8912 3456":     "VID:XXXX XXXXXXXX 3456",
		"2345 678 0124":              "XXXX XXX 0124",
		"DOB: 02-01-1990 1990-01-02": "DOB: 02-01-1990 1990-01-02",
		"Pune 411001":                "Pune 411001",
	} {
		if got := Mask(text); got != want {
			t.Errorf("Mask(%q) = %q, want %q", text, got, want)
		}
	}
	if !HasNumber("No. 9999 4105 7058") || HasNumber("No. 9999 4105 7059") || HasNumber("No. 9999 1405 7058") {
		t.Error("HasNumber does not follow the check digit")
	}
}

// FuzzParse parses its input as the text of a code, and as the record within one.
func FuzzParse(f *testing.F) {
	signature := make([]byte, signatureSize)
	rand.Read(signature)
	f.Add([]byte(letter))
	f.Add(append([]byte("V2\xff"+fields+photo), signature...))
	whole := regexp.MustCompile(`\d{12}`)
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, text := range []string{string(data), pack(data)} {
			switch c, err := Parse(text, nil); {
			case errors.Is(err, ErrOther), errors.Is(err, ErrMalformed), errors.Is(err, ErrTooLarge):
			case err != nil:
				t.Errorf("untyped error: %v", err)
			case c.Signature == Valid || !IsMasked(c.Number) || whole.MatchString(c.Name+" "+c.Address):
				t.Errorf("accepted %+v", c)
			}
		}
	})
}

// FuzzPortrait covers what FuzzParse cannot reach without a valid signature.
func FuzzPortrait(f *testing.F) {
	f.Add([]byte("1234\xff\xff\x4f\xff\x51picture\xff\xd9email"))
	f.Fuzz(func(t *testing.T, rest []byte) {
		portrait := findPortrait(rest)
		assert.Equal(t, portrait, findPortrait(portrait), "a portrait must be whole, with nothing around it")
	})
}

func TestTimeOfCreation(t *testing.T) {
	noon := time.Date(2022, 3, 5, 6, 30, 0, 0, time.UTC)
	for stamp, want := range map[string]time.Time{"20220305120000123": noon, "05032022120000123": noon, "2022": {}, "": {}} {
		assert.Equal(t, want, parseCreation(stamp), "the time in %q", stamp)
	}
}
