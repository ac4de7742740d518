package chip_test

import (
	"bytes"
	"encoding/pem"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

func crl(i *testissuer.Issuer, revoked ...*chip.Certificate) []byte {
	return must(i.CRL(year(2026), year(2027), revoked...))
}

func TestRevocation(t *testing.T) {
	i, renamed, foreign := issuer(testissuer.Options{}), issuer(testissuer.Options{Seed: "2"}), issuer(testissuer.Options{Country: "DE"})
	f := must(i.Issue(passport("UTO")))
	for _, c := range []struct {
		what    string
		crl     []byte
		want    chip.Status
		checked bool
	}{
		{"empty", crl(i), chip.Authentic, true},
		{"another signer", crl(i, renamed.Signer), chip.Authentic, true},
		{"the signer", crl(i, i.Signer), chip.Revoked, true},
		{"the CSCA", crl(i, i.CSCA), chip.Revoked, true},
		{"by the successor", crl(renamed, i.Signer), chip.Revoked, true},
		{"by another country", crl(foreign, i.Signer), chip.Authentic, false},
		{"by an unknown CSCA", crl(issuer(testissuer.Options{Seed: "3"}), i.Signer), chip.Authentic, false},
		{"forged", flipped(crl(i, i.Signer), -1, 1), chip.Authentic, false},
	} {
		anchors := chip.Anchors{CSCAs: []*chip.Certificate{foreign.CSCA, renamed.CSCA, i.CSCA}, CRLs: []*chip.CRL{must(chip.ParseCRL(c.crl))}}
		if r := expect(t, c.what, f, anchors, c.want); r.CRLChecked != c.checked {
			t.Errorf("%s: CRLChecked is %t", c.what, r.CRLChecked)
		}
	}
}

func TestLinkCertificates(t *testing.T) {
	first, second, third := issuer(testissuer.Options{Seed: "1"}), issuer(testissuer.Options{Seed: "2"}), issuer(testissuer.Options{Seed: "3"})
	d := passport("UTO")
	links := []*chip.Certificate{must(second.Link(third)), must(first.Link(second)), must(third.Link(second))}
	expect(t, "link as anchor", must(third.Issue(d)), chip.Anchors{CSCAs: links[:1]}, chip.Authentic)
	expect(t, "no link", must(third.Issue(d)), first.Anchors(), chip.UnknownCSCA)
	d.Links = links
	f := must(third.Issue(d))
	expect(t, "two links", f, first.Anchors(), chip.Authentic)
	expect(t, "links in a circle", f, chip.Anchors{}, chip.UnknownCSCA)
	revoking := first.Anchors()
	revoking.CRLs = []*chip.CRL{must(chip.ParseCRL(crl(first, links[1])))}
	expect(t, "revoked link", f, revoking, chip.Revoked)

	foreign := issuer(testissuer.Options{Country: "DE"})
	d = passport("D<<")
	d.Links = []*chip.Certificate{must(first.Link(foreign))}
	expect(t, "link to another country", must(foreign.Issue(d)), first.Anchors(), chip.UnknownCSCA)
}

func TestMasterList(t *testing.T) {
	old, i, listed := issuer(testissuer.Options{Seed: "old"}), issuer(testissuer.Options{}), issuer(testissuer.Options{Country: "NL"})
	b := must(i.MasterList(year(2026), listed.CSCA.Raw, listed.Signer.Raw, []byte{0x30, 0}, must(old.Link(i)).Raw))
	for _, root := range []*chip.Certificate{i.CSCA, old.CSCA} {
		l := must(chip.ParseMasterList(b, []*chip.Certificate{listed.CSCA, root}))
		if l.Root != root || len(l.CSCAs) != 2 || l.CSCAs[0].Country != "NL" || !l.SigningTime.Equal(year(2026)) || len(l.Defects) != 2 ||
			l.Defects[0].Subject != listed.Signer.Subject || l.Defects[1].Index != 2 || !errors.Is(l.Defects[1].Err, chip.ErrMalformed) {
			t.Errorf("got %+v", l)
		}
	}
	byDocumentSigner := i.Sign(testissuer.DocumentSigner, "2.23.136.1.1.2", []byte{0x30, 5, 2, 1, 0, 0x31, 0}, year(2026))
	for what, c := range map[string]struct {
		list []byte
		want error
	}{
		"lists its own root": {must(listed.MasterList(year(2026), listed.CSCA.Raw)), chip.ErrUnknownCSCA},
		"changed":            {flipped(b, 200, 1), chip.ErrTampered},
		"truncated":          {b[:len(b)-1], chip.ErrMalformed},
		"document signer":    {byDocumentSigner, chip.ErrInvalidSigner},
		"expired signer":     {must(i.MasterList(year(2100))), chip.ErrInvalidSigner},
		"EF.SOD":             {must(i.Issue(passport("UTO"))).Data[chip.SOD][4:], chip.ErrMalformed},
	} {
		if l, err := chip.ParseMasterList(c.list, i.Anchors().CSCAs); l != nil || !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", what, err, c.want)
		}
	}
}

func TestCertificateFiles(t *testing.T) {
	der := issuer(testissuer.Options{}).CSCA.Raw
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	for _, b := range [][]byte{der, text, bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))} {
		c, err := chip.ParseCertificate(b)
		require.NoError(t, err, "%.20q", b)
		assert.Equal(t, der, c.Raw, "%.20q: Raw", b)
		assert.NoError(t, c.CheckCSCA(), "%.20q", b)
	}
	for _, b := range [][]byte{nil, slices.Concat(text, text), der[:100], []byte("text")} {
		_, err := chip.ParseCertificate(b)
		assert.ErrorIs(t, err, chip.ErrMalformed, "%.20q", b)
	}
}

func TestExplicitParametersMustEqualAKnownCurve(t *testing.T) {
	der := issuer(testissuer.Options{Algorithm: testissuer.Brainpool256}).CSCA.Raw
	const primeField, size = "\x2a\x86\x48\xce\x3d\x01\x01", 32
	p := bytes.Index(der, []byte(primeField)) + len(primeField) + 3
	a := p + size + 4
	b := a + size + 2
	g := b + size + 2
	order := g + 1 + 2*size + 3
	key := order + size + 3 + 3
	changed := map[string][]byte{"generator": slices.Concat(der[:g], der[key:key+1+2*size], der[g+1+2*size:])}
	for part, at := range map[string]int{"p": p + 9, "a": a + 9, "b": b + 9, "x": g + 9, "y": g + size + 9, "order": order + 9, "cofactor": order + size + 2} {
		changed[part] = flipped(der, at, 2)
	}
	for part, b := range changed {
		if err := must(chip.ParseCertificate(b)).CheckCSCA(); !errors.Is(err, chip.ErrUnsupported) {
			t.Errorf("another %s: %v", part, err)
		}
	}
	if err := must(chip.ParseCertificate(flipped(der, key+9, 1))).CheckCSCA(); !errors.Is(err, chip.ErrMalformed) {
		t.Errorf("a key off the curve: %v", err)
	}
}

// A key's self-signed and link certificates may have different key identifiers, and whoever stole the key chooses which to name.
func TestADistrustedKeyCertifiesNothing(t *testing.T) {
	first, stolen, third := issuer(testissuer.Options{Seed: "1"}), issuer(testissuer.Options{Seed: "2"}), issuer(testissuer.Options{Seed: "3"})
	d := passport("UTO")
	d.Links = []*chip.Certificate{must(first.Link(stolen)), must(stolen.Link(third))}
	otherID := *stolen.CSCA
	otherID.KeyID = []byte("another")
	for signer, f := range map[string]chip.Files{"its signer": must(stolen.Issue(d)), "its successor's signer": must(third.Issue(d))} {
		anchors := first.Anchors()
		expect(t, signer, f, anchors, chip.Authentic)
		for what, c := range map[string]*chip.Certificate{"distrusted": stolen.CSCA, "distrusted under another identifier": &otherID} {
			anchors.Distrusted = []*chip.Certificate{c}
			expect(t, signer+", "+what, f, anchors, chip.UnknownCSCA)
		}
	}
}
