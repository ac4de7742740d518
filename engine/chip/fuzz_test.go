package chip_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

func checkTyped(t *testing.T, errs ...error) {
	t.Helper()
	kinds := []error{nil, chip.ErrMalformed, chip.ErrUnsupported, chip.ErrTampered, chip.ErrUnknownCSCA, chip.ErrRevoked,
		chip.ErrInvalidSigner, chip.ErrBiometric}
	for _, err := range errs {
		if !slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) }) {
			t.Errorf("an error without a type: %v", err)
		}
	}
}

func FuzzSOD(f *testing.F) {
	i := issuer(testissuer.Options{})
	files := must(i.Issue(passport("UTO")))
	f.Add(files.Data[chip.SOD])
	f.Add(loosen(files.Data[chip.SOD], 6))
	f.Add(must(issuer(testissuer.Options{Algorithm: testissuer.PSS}).Issue(passport("UTO"))).Data[chip.SOD])
	f.Fuzz(func(t *testing.T, b []byte) {
		changed := with(files, chip.SOD, b)
		r := chip.Verify(changed, i.Anchors(), nil)
		checkTyped(t, r.Err, changed.Check(), new(chip.Files).Add("file", b))
		if r.Status == chip.Authentic && (changed.Check() != nil || r.Signer.Serial.Cmp(i.Signer.Serial) != 0) {
			t.Errorf("authentic: %+v", r)
		}
	})
}

func FuzzSignedContent(f *testing.F) {
	i, d := issuer(testissuer.Options{}), passport("UTO")
	for _, d.ISO39794 = range []bool{false, true} {
		for _, name := range []string{chip.DG1, chip.DG2, chip.DG11} {
			f.Add(must(i.Issue(d)).Data[name])
		}
	}
	f.Add([]byte("\x30\x16\x02\x01\x00\x30\x07\x06\x05\x2b\x0e\x03\x02\x1a\x30\x08\x30\x06\x02\x01\x01\x04\x01\x07")) // a security object
	f.Add([]byte("\x30\x07\x02\x01\x00\x31\x02\x30\x00"))                                                             // a master list
	f.Fuzz(func(t *testing.T, b []byte) {
		_, mrzErr := chip.ParseMRZ(b)
		_, objectErr := chip.ParseSecurityObject(b)
		picture, pictureErr := chip.ParsePortrait(b)
		checkTyped(t, mrzErr, objectErr, pictureErr, chip.ReadListEntries(new(chip.MasterList), b))
		if name := chip.ParseFullName(b); !bytes.Contains(b, picture) || bytes.ContainsAny([]byte(name), "\n\x1b") {
			t.Errorf("got the picture %q and the name %q", picture, name)
		}
	})
}

func FuzzActiveAuthentication(f *testing.F) {
	for _, a := range []testissuer.Algorithm{testissuer.P256, testissuer.RSA} {
		files := answered(issuer(testissuer.Options{Algorithm: a}), passport("UTO"))
		f.Add(files.Data[chip.DG14], files.Data[chip.DG15], files.Response)
	}
	f.Fuzz(func(t *testing.T, dg14, dg15, response []byte) {
		groups := map[string][]byte{chip.DG14: dg14, chip.DG15: dg15}
		if err := chip.CheckResponse(groups, []byte(nonce), response); len(dg14) > 0 && len(dg15) > 0 && len(response) > 0 {
			checkTyped(t, err)
		}
	})
}

func FuzzCertificate(f *testing.F) {
	for _, a := range []testissuer.Algorithm{testissuer.P256, testissuer.PSS, testissuer.Brainpool224} {
		f.Add(issuer(testissuer.Options{Algorithm: a}).CSCA.Raw)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := chip.ParseCertificate(b)
		if checkTyped(t, err); err == nil {
			checkTyped(t, c.CheckCSCA(), c.CheckSignatureFrom(c))
		}
	})
}

func FuzzCRL(f *testing.F) {
	i := issuer(testissuer.Options{})
	f.Add(crl(i, i.Signer))
	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := chip.ParseCRL(b)
		if err == nil {
			if _, err = l.Verify(i.Anchors().CSCAs); err == nil && l.Len() != 1 {
				t.Errorf("a CRL with %d entries verifies", l.Len())
			}
		}
		checkTyped(t, err)
	})
}

func FuzzMasterList(f *testing.F) {
	i := issuer(testissuer.Options{})
	f.Add(must(i.MasterList(year(2026), i.CSCA.Raw)))
	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := chip.ParseMasterList(b, i.Anchors().CSCAs)
		if checkTyped(t, err); err == nil && (len(l.CSCAs) != 1 || !bytes.Equal(l.CSCAs[0].Raw, i.CSCA.Raw)) {
			t.Errorf("a changed list verifies: %+v", l)
		}
	})
}
