package chip_test

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"errors"
	"math/big"
	"slices"
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

// loosen rewrites the outer levels of DER as a streaming encoder does: without lengths, and with strings in pieces.
func loosen(der []byte, levels int) []byte {
	var ber []byte
	for len(der) > 0 {
		var v asn1.RawValue
		der = must(asn1.Unmarshal(der, &v))
		isCertificate := bytes.Contains(v.Bytes[:min(9, len(v.Bytes))], []byte{0xa0, 3, 2, 1, 2})
		switch {
		case v.FullBytes[0] == asn1.TagOctetString:
			ber = slices.Concat(ber, []byte{0x24, 0x80}, must(asn1.Marshal(v.Bytes[:9])), must(asn1.Marshal(v.Bytes[9:])), []byte{0, 0})
		case levels == 0 || isCertificate:
			ber = append(ber, v.FullBytes...)
		case v.IsCompound:
			ber = slices.Concat(ber, []byte{v.FullBytes[0], 0x80}, loosen(v.Bytes, levels-1), []byte{0, 0})
		default:
			ber = slices.Concat(ber, []byte{v.FullBytes[0], 0x82, 0, byte(len(v.Bytes))}, v.Bytes)
		}
	}
	return ber
}

func TestBER(t *testing.T) {
	i := issuer(testissuer.Options{})
	f := must(i.Issue(passport("UTO")))
	expect(t, "BER", with(f, chip.SOD, loosen(f.Data[chip.SOD], 6)), i.Anchors(), chip.Authentic)
}

func TestSecurityObjects(t *testing.T) {
	type entry struct {
		Group int
		Hash  []byte
	}
	type object struct {
		Version   int
		Algorithm struct{ ID asn1.ObjectIdentifier }
		Entries   []entry
	}
	i := issuer(testissuer.Options{})
	f := must(i.Issue(passport("UTO")))
	one, two := sha256.Sum256(f.Data[chip.DG1]), sha256.Sum256(f.Data[chip.DG2])
	both := []entry{{1, one[:]}, {2, two[:]}}
	for what, c := range map[string]struct {
		object object
		want   chip.Status
	}{
		"version 0":     {object{Entries: both}, chip.Authentic},
		"zeros for 15":  {object{Entries: append(both, entry{15, make([]byte, 32)})}, chip.Authentic},
		"version 2":     {object{Version: 2, Entries: both}, chip.Unsupported},
		"a group twice": {object{Entries: append(both, both[1])}, chip.Malformed},
		"no face":       {object{Entries: both[:1]}, chip.Tampered},
	} {
		c.object.Algorithm.ID = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 1}
		sod := i.Sign(testissuer.DocumentSigner, "2.23.136.1.1.1", must(asn1.Marshal(c.object)), year(2025))
		if r := expect(t, what, with(f, chip.SOD, sod), i.Anchors(), c.want); r.ListsDG15 {
			t.Errorf("%s: DG15 is listed", what)
		}
	}
}

// findSignerIssuer returns where EF.SOD names the signer's issuer for the last time, which is in the signer's
// information. The range is empty for any other file.
func findSignerIssuer(file []byte, i *testissuer.Issuer) (from, to int) {
	var certificate struct {
		Content struct{ Version, Serial, Algorithm, Issuer asn1.RawValue }
	}
	must(asn1.Unmarshal(i.Signer.Raw, &certificate))
	name := certificate.Content.Issuer.FullBytes
	if from = bytes.LastIndex(file, name); from < 0 {
		return 0, 0
	}
	return from, from + len(name)
}

func TestRespelledIssuerOfTheSigner(t *testing.T) {
	i, stranger := issuer(testissuer.Options{}), issuer(testissuer.Options{Seed: "other"})
	// The impostor has the CSCA's name, but another key.
	impostor := issuer(testissuer.Options{Algorithm: testissuer.P384})
	respell := func(by *testissuer.Issuer, spelling string, links ...*chip.Certificate) chip.Files {
		d := passport("UTO")
		d.Links = links
		f := must(by.Issue(d))
		from, to := findSignerIssuer(f.Data[chip.SOD], by)
		name := f.Data[chip.SOD][from:to]
		copy(name[bytes.Index(name, []byte("Gatehouse")):], spelling)
		return f
	}
	for _, spelling := range []string{"GATEHOUSE", "Gatehause"} {
		f := respell(i, spelling)
		expect(t, spelling, f, i.Anchors(), chip.Authentic)
		expect(t, spelling+", wrong signature", with(f, chip.SOD, flipped(f.Data[chip.SOD], -1, 1)), i.Anchors(), chip.Tampered)
		expect(t, spelling+", another CSCA", respell(stranger, spelling), i.Anchors(), chip.UnknownCSCA)
		if r := chip.Verify(respell(impostor, spelling), i.Anchors(), nil); r.Status == chip.Authentic {
			t.Errorf("%s: an impostor's chip is authentic", spelling)
		}
	}
	expect(t, "capitals, two certificates", respell(i, "GATEHOUSE", i.CSCA), i.Anchors(), chip.Authentic)
	expect(t, "another name, two certificates", respell(i, "Gatehause", i.CSCA), i.Anchors(), chip.Malformed)
}

func TestDigestInfoWithoutNull(t *testing.T) {
	key, message := must(rsa.GenerateKey(rand.Reader, 1024)), []byte("signed attributes")
	for h, prefix := range map[crypto.Hash]string{ // those of RFC 8017, section 9.2, without 05 00
		crypto.SHA1:   "301f300706052b0e03021a0414",
		crypto.SHA224: "302b300b0609608648016503040204041c",
		crypto.SHA256: "302f300b06096086480165030402010420",
		crypto.SHA384: "303f300b06096086480165030402020430",
		crypto.SHA512: "304f300b06096086480165030402030440",
	} {
		w := h.New()
		w.Write(message)
		info := w.Sum(must(hex.DecodeString(prefix)))
		for what, c := range map[string]struct {
			signed []byte
			want   error
		}{
			"genuine":               {info, nil},
			"another hash":          {flipped(info, -1, 1), chip.ErrTampered},
			"another hash function": {flipped(info, len(prefix)/2-3, 8), chip.ErrTampered},
			"trailing bytes":        {slices.Concat(info, []byte{5, 0}), chip.ErrTampered},
			"bytes in the padding":  {slices.Concat([]byte{1, 0}, info), chip.ErrTampered},
			"the hash alone":        {w.Sum(nil), chip.ErrTampered},
		} {
			signature := must(rsa.SignPKCS1v15(nil, key, 0, c.signed))
			if err := chip.CheckPKCS1(&key.PublicKey, h, message, signature); !errors.Is(err, c.want) {
				t.Errorf("%s, %s: got %v, want %v", h, what, err, c.want)
			}
			if chip.CheckPKCS1(&key.PublicKey, h, message, flipped(signature, -1, 1)) == nil {
				t.Errorf("%s, %s: a changed signature is accepted", h, what)
			}
		}
	}
}

// The message is the worked example of Doc 9303-11, appendix F, which publishes no key.
func TestISO9796Example(t *testing.T) {
	message, _ := new(big.Int).SetString("6A9D2784A67F8E7C659973EA1AEA25D95B6C8F91E5002F369F0FBDCE8A3CEC1991B543F1696546C5524CF23A5303CD6C98"+
		"599F40B79F377B5F3A1406B3B4D8F96784D23AA88DB7E1032A405E69325FA91A6E86F5C71AEA978264C4A207446DAD4E7292E2DCDA3024B47DA8"+
		"C063AA1E6D22FBD976AB0FE73D94D2D9C6D88127BC", 16)
	key := must(rsa.GenerateKey(rand.Reader, 1024))
	s := new(big.Int).Exp(message, key.D, key.N)
	for _, signature := range []*big.Int{s, new(big.Int).Sub(key.N, s)} {
		if err := chip.CheckISO9796(&key.PublicKey, must(hex.DecodeString("F173589974BF40C6")), signature.Bytes()); err != nil {
			t.Error(err)
		}
	}
}

func TestUnreasonableKeys(t *testing.T) {
	odd := func(bits int) *big.Int { return new(big.Int).SetBit(big.NewInt(1), bits-1, 1) }
	for what, c := range map[string]struct {
		n, e *big.Int
		want error
	}{
		"small modulus": {odd(512), big.NewInt(3), chip.ErrUnsupported},
		"huge modulus":  {odd(1 << 20), big.NewInt(3), chip.ErrMalformed},
		"huge exponent": {odd(2048), odd(2047), chip.ErrUnsupported},
		"exponent 1":    {odd(2048), big.NewInt(1), chip.ErrMalformed},
	} {
		var info struct {
			Algorithm asn1.RawValue
			Key       asn1.BitString
		}
		must(asn1.Unmarshal(must(x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: odd(1024), E: 3})), &info))
		key := must(asn1.Marshal([]*big.Int{c.n, c.e}))
		info.Key = asn1.BitString{Bytes: key, BitLength: 8 * len(key)}
		dg15 := must(asn1.MarshalWithParams(info, "application,explicit,tag:15"))
		if err := chip.CheckResponse(map[string][]byte{chip.DG15: dg15}, []byte(nonce), []byte{1}); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", what, err, c.want)
		}
	}
}
