package chip_test

import (
	"bytes"
	"crypto"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

const (
	nonce    = "\x01\x02\x03\x04\x05\x06\x07\x08"
	portrait = "\xff\xd8\xff\xe0 a portrait \xff\xd9"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func year(y int) time.Time { return time.Date(y, 6, 1, 0, 0, 0, 0, time.UTC) }

func passport(issuer string) testissuer.Document {
	return testissuer.Document{Portrait: []byte(portrait), FullName: "ERIKSSÖN<<ANNA<MARIA", SigningTime: year(2025),
		MRZ: []string{"P<" + issuer + "ERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"}}
}

func issuer(o testissuer.Options) *testissuer.Issuer { return must(testissuer.New(o)) }

// answered returns a chip with its response to the nonce.
func answered(i *testissuer.Issuer, d testissuer.Document) chip.Files {
	f := must(i.Issue(d))
	f.Response = must(i.Answer(f, []byte(nonce)))
	return f
}

// with returns a copy in which one file is replaced, or removed if b is nil.
func with(f chip.Files, name string, b []byte) chip.Files {
	f.Data = maps.Clone(f.Data)
	if f.Data[name] = b; b == nil {
		delete(f.Data, name)
	}
	return f
}

func flipped(b []byte, i int, mask byte) []byte {
	b = bytes.Clone(b)
	b[(i+len(b))%len(b)] ^= mask
	return b
}

func expect(t *testing.T, what string, f chip.Files, anchors chip.Anchors, want chip.Status) chip.Result {
	t.Helper()
	r := chip.Verify(f, anchors, []byte(nonce))
	if r.Status != want {
		t.Errorf("%s: got %s (%v), want %s", what, r.Status, r.Err, want)
	}
	if r.Status != chip.Authentic && (r.Err == nil || r.MRZ != nil || r.Portrait != nil || r.FullName != "" || r.Clone != chip.CloneNotChecked) {
		t.Errorf("%s: a chip that is not authentic gives %+v", what, r)
	}
	return r
}

func TestAlgorithms(t *testing.T) {
	testtier.Sequential(t)
	for n, o := range []testissuer.Options{
		{}, {Algorithm: testissuer.RSA, Hash: crypto.SHA1}, {Algorithm: testissuer.RSA, Hash: crypto.SHA224},
		{Algorithm: testissuer.RSA, Hash: crypto.SHA384}, {Algorithm: testissuer.PSS}, {Algorithm: testissuer.PSS, Hash: crypto.SHA512},
		{Algorithm: testissuer.P384, Hash: crypto.SHA1}, {Algorithm: testissuer.P521, Hash: crypto.SHA512},
		{Algorithm: testissuer.Brainpool224}, {Algorithm: testissuer.Brainpool256}, {Algorithm: testissuer.Brainpool320, Hash: crypto.SHA224},
		{Algorithm: testissuer.Brainpool384, Hash: crypto.SHA384}, {Algorithm: testissuer.Brainpool512, Hash: crypto.SHA512},
	} {
		t.Run(fmt.Sprint(o.Algorithm, o.Hash), func(t *testing.T) {
			i, d := issuer(o), passport("UTO")
			d.ISO39794 = n%2 == 1
			f := answered(i, d)
			r := expect(t, "genuine", f, i.Anchors(), chip.Authentic)
			if r.Clone != chip.CloneExcluded || !slices.Equal(r.MRZ, d.MRZ) || string(r.Portrait) != portrait || r.FullName != d.FullName ||
				r.CSCA != i.CSCA || !r.SigningTime.Equal(d.SigningTime) {
				t.Errorf("got %+v", r)
			}
			if r := chip.Verify(f, i.Anchors(), []byte("87654321")); r.Clone != chip.CloneSuspected {
				t.Errorf("a replayed response gives %s", r.Clone)
			}
			expect(t, "changed signature", with(f, chip.SOD, flipped(f.Data[chip.SOD], -1, 1)), i.Anchors(), chip.Tampered)
		})
	}
}

// Specimens that one release wrote must be authentic for the next.
func TestTheTestCSCANeverChanges(t *testing.T) {
	if got := issuer(testissuer.Options{}).CSCA.Fingerprint(); got != "eb6331461435fafe7852b727ecafaae2bb86098068f46c07a5820f4930f1b55c" {
		t.Errorf("the fingerprint is %s", got)
	}
}

// The one exception is the name of the signer's issuer outside the certificate, on which nothing depends.
func TestNoChangedByteIsAuthentic(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	for _, a := range []testissuer.Algorithm{testissuer.P256, testissuer.RSA, testissuer.PSS} {
		i := issuer(testissuer.Options{Algorithm: a})
		f := answered(i, passport("UTO"))
		for name, b := range f.Data {
			from, to := findSignerIssuer(b, i)
			for at := range b {
				for _, mask := range []byte{1, 2 << (at % 7)} {
					if r := chip.Verify(with(f, name, flipped(b, at, mask)), i.Anchors(), nil); r.Status == chip.Authentic && (at < from || at >= to) {
						t.Errorf("%s: %s is authentic with byte %d (%02X) changed by %02X", a, name, at, b[at], mask)
					}
				}
				if r := chip.Verify(with(f, name, b[:at]), i.Anchors(), nil); r.Status == chip.Authentic {
					t.Errorf("%s: %s is authentic when cut to %d bytes", a, name, at)
				}
			}
		}
		for at := range f.Response {
			changed := chip.Files{Data: f.Data, Response: flipped(f.Response, at, 1<<(at%8))}
			if r := chip.Verify(changed, i.Anchors(), []byte(nonce)); r.Clone != chip.CloneSuspected {
				t.Errorf("%s: the response with byte %d changed gives %s", a, at, r.Clone)
			}
		}
	}
}

func TestPassiveAuthentication(t *testing.T) {
	i, stranger := issuer(testissuer.Options{}), issuer(testissuer.Options{Seed: "other"})
	issue := func(change func(*testissuer.Document)) chip.Files {
		d := passport("UTO")
		change(&d)
		return must(i.Issue(d))
	}
	f := must(i.Issue(passport("UTO")))
	otherFace := issue(func(d *testissuer.Document) { d.Portrait = []byte(portrait + "2") }).Data[chip.DG2]
	sod := f.Data[chip.SOD]

	expect(t, "no anchors", f, chip.Anchors{}, chip.UnknownCSCA)
	expect(t, "another CSCA", f, stranger.Anchors(), chip.UnknownCSCA)
	expect(t, "same name, other key", f, issuer(testissuer.Options{Algorithm: testissuer.P384}).Anchors(), chip.UnknownCSCA)
	expect(t, "the signer as anchor", f, chip.Anchors{CSCAs: []*chip.Certificate{i.Signer}}, chip.UnknownCSCA)
	expect(t, "brings its CSCA", issue(func(d *testissuer.Document) { d.Links = i.Anchors().CSCAs }), stranger.Anchors(), chip.UnknownCSCA)
	expect(t, "another face", with(f, chip.DG2, otherFace), i.Anchors(), chip.Tampered)
	expect(t, "another face, unknown CSCA", with(f, chip.DG2, otherFace), chip.Anchors{}, chip.Tampered)
	expect(t, "no face", with(f, chip.DG2, nil), i.Anchors(), chip.Malformed)
	expect(t, "no wrapper", with(f, chip.SOD, sod[4:]), i.Anchors(), chip.Authentic)
	expect(t, "padded", with(f, chip.DG2, slices.Concat(f.Data[chip.DG2], make([]byte, 9))), i.Anchors(), chip.Authentic)
	expect(t, "appended to", with(f, chip.DG2, slices.Concat(f.Data[chip.DG2], []byte{1})), i.Anchors(), chip.Tampered)
	expect(t, "no signing time", issue(func(d *testissuer.Document) { d.SigningTime = time.Time{} }), i.Anchors(), chip.Authentic)
	expect(t, "too early", issue(func(d *testissuer.Document) { d.SigningTime = year(2019) }), i.Anchors(), chip.InvalidSigner)
	expect(t, "too late", issue(func(d *testissuer.Document) { d.SigningTime = year(2100) }), i.Anchors(), chip.InvalidSigner)
	expect(t, "list signer", issue(func(d *testissuer.Document) { d.SignedBy = testissuer.ListSigner }), i.Anchors(), chip.InvalidSigner)
	expect(t, "CSCA as signer", issue(func(d *testissuer.Document) { d.SignedBy = testissuer.CSCA }), i.Anchors(), chip.InvalidSigner)

	expired := *i.CSCA
	expired.NotAfter = year(2021)
	old := chip.Anchors{CSCAs: []*chip.Certificate{&expired}}
	expect(t, "signed before the CSCA expired", issue(func(d *testissuer.Document) { d.SigningTime = year(2020) }), old, chip.Authentic)
	expect(t, "signed after the CSCA expired", f, old, chip.InvalidSigner)

	sha256, sha3 := "\x60\x86\x48\x01\x65\x03\x04\x02\x01", "\x60\x86\x48\x01\x65\x03\x04\x02\x08"
	unknown := with(f, chip.SOD, bytes.ReplaceAll(sod, []byte(sha256), []byte(sha3)))
	if expect(t, "unknown hash", unknown, i.Anchors(), chip.Unsupported); unknown.Check() != nil {
		t.Errorf("an upload with an unknown hash is refused: %v", unknown.Check())
	}

	bare := issue(func(d *testissuer.Document) { d.FullName = "" })
	r := expect(t, "added DG11", with(bare, chip.DG11, f.Data[chip.DG11]), i.Anchors(), chip.Authentic)
	if r.FullName != "" || !slices.Equal(r.Unlisted, []string{chip.DG11}) {
		t.Errorf("a group outside EF.SOD gives the name %q and is reported as %v", r.FullName, r.Unlisted)
	}
}

func TestCountries(t *testing.T) {
	for want, pairs := range map[chip.Status]string{
		chip.Authentic:     "D<<:DE NLD:nl GBN:GB UNO:UN UNO:ZZ EUE:EU RKS:KS RKS:XK CHN:CN CHN:HK CHN:MO HKG:CN MAC:MO TWN:TW",
		chip.InvalidSigner: "D<<:UT NLD:DE UTO:DE EUE:DE TWN:CN HKG:MO <<<:ZZ XXX:ZZ 276:DE DE<:DE",
	} {
		for pair := range strings.FieldsSeq(pairs) {
			i := issuer(testissuer.Options{Country: pair[4:]})
			expect(t, pair, must(i.Issue(passport(pair[:3]))), i.Anchors(), want)
		}
	}
}

func TestLeavingOutActiveAuthenticationShows(t *testing.T) {
	i := issuer(testissuer.Options{})
	f := answered(i, passport("UTO"))
	for what, r := range map[string]chip.Result{
		"DG15":     chip.Verify(with(f, chip.DG15, nil), i.Anchors(), []byte(nonce)),
		"DG14":     chip.Verify(with(f, chip.DG14, nil), i.Anchors(), []byte(nonce)),
		"response": chip.Verify(chip.Files{Data: f.Data}, i.Anchors(), []byte(nonce)),
		"nonce":    chip.Verify(f, i.Anchors(), nil),
	} {
		if r.Status != chip.Authentic || r.Clone != chip.CloneNotChecked || !r.ListsDG15 || r.CloneErr == nil {
			t.Errorf("without %s: %+v", what, r)
		}
	}
	d := passport("UTO")
	d.Passive = true
	ownKey := with(f, chip.SOD, must(i.Issue(d)).Data[chip.SOD])
	if r := expect(t, "added key", ownKey, i.Anchors(), chip.Authentic); r.Clone != chip.CloneNotSupported || r.ListsDG15 {
		t.Errorf("a key that EF.SOD does not list gives %s", r.Clone)
	}
}
