package chip

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	_ "crypto/sha1" // documents that were signed with SHA-1 are still in circulation
	_ "crypto/sha256"
	_ "crypto/sha512"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"

	"golang.org/x/crypto/cryptobyte"
)

type scheme int

const (
	pkcs1 scheme = iota + 1
	pss
	ecdsaDER
	ecdsaPlain // r and s side by side (BSI TR-03111)
)

const oidMGF1 = "1.2.840.113549.1.1.8"

// hashNames lists a hash function's identifiers, alone and with each signature scheme.
type hashNames struct {
	hash                               crypto.Hash
	alone, pkcs1, ecdsaDER, ecdsaPlain string
}

func hashes() []hashNames {
	return []hashNames{
		{crypto.SHA1, "1.3.14.3.2.26", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1", "0.4.0.127.0.7.1.1.4.1.1"},
		{crypto.SHA224, "2.16.840.1.101.3.4.2.4", "1.2.840.113549.1.1.14", "1.2.840.10045.4.3.1", "0.4.0.127.0.7.1.1.4.1.2"},
		{crypto.SHA256, "2.16.840.1.101.3.4.2.1", "1.2.840.113549.1.1.11", "1.2.840.10045.4.3.2", "0.4.0.127.0.7.1.1.4.1.3"},
		{crypto.SHA384, "2.16.840.1.101.3.4.2.2", "1.2.840.113549.1.1.12", "1.2.840.10045.4.3.3", "0.4.0.127.0.7.1.1.4.1.4"},
		{crypto.SHA512, "2.16.840.1.101.3.4.2.3", "1.2.840.113549.1.1.13", "1.2.840.10045.4.3.4", "0.4.0.127.0.7.1.1.4.1.5"},
	}
}

func digest(h crypto.Hash, parts ...[]byte) []byte {
	w := h.New()
	for _, part := range parts {
		w.Write(part)
	}
	return w.Sum(nil)
}

// digestInfoWithoutNull returns a DigestInfo (RFC 8017, section 9.2) as signers write it who omit the hash function's
// NULL parameter. It is built and compared whole, because parsing the signed block could leave room for a forger's bytes.
func digestInfoWithoutNull(h crypto.Hash, sum []byte) []byte {
	all := hashes()
	oid, _ := x509.ParseOID(all[slices.IndexFunc(all, func(n hashNames) bool { return n.hash == h })].alone) // all are valid
	id, _ := oid.MarshalBinary()                                                                             // never fails
	var info cryptobyte.Builder
	info.AddASN1(tagSequence, func(b *cryptobyte.Builder) {
		b.AddASN1(tagSequence, func(b *cryptobyte.Builder) { b.AddASN1(tagOID, func(b *cryptobyte.Builder) { b.AddBytes(id) }) })
		b.AddASN1OctetString(sum)
	})
	return info.BytesOrPanic() // fails only beyond 4 GiB
}

// algorithm is a hash function or a signature algorithm. An unknown one is an error only when it is used.
type algorithm struct {
	scheme  scheme
	hash    crypto.Hash // 0 if the identifier names only the kind of key
	salt    int
	unknown string
}

func (e *element) noParameters() {
	if e.more() {
		e.last(tagNull).end()
	}
}

func (e *element) hashAlgorithm() algorithm {
	id := e.read(tagSequence)
	oid := id.oid()
	for _, h := range hashes() {
		if oid == h.alone {
			id.noParameters()
			return algorithm{hash: h.hash}
		}
	}
	return algorithm{unknown: "hash function " + oid}
}

func (e *element) signatureAlgorithm() algorithm {
	id := e.read(tagSequence)
	a := algorithmOf(id.oid())
	switch a.scheme {
	case pss:
		return id.last(tagSequence).pssParameters()
	case pkcs1:
		id.noParameters()
	}
	return a // some issuers repeat the curve after an identifier of ECDSA
}

func algorithmOf(oid string) algorithm {
	switch oid {
	case oidRSA:
		return algorithm{scheme: pkcs1}
	case oidEC:
		return algorithm{scheme: ecdsaDER}
	case oidPSS:
		return algorithm{scheme: pss}
	case "1.3.14.3.2.29": // OIW's name
		return algorithm{scheme: pkcs1, hash: crypto.SHA1}
	}
	for _, h := range hashes() {
		switch oid {
		case h.pkcs1:
			return algorithm{scheme: pkcs1, hash: h.hash}
		case h.ecdsaDER:
			return algorithm{scheme: ecdsaDER, hash: h.hash}
		case h.ecdsaPlain:
			return algorithm{scheme: ecdsaPlain, hash: h.hash}
		}
	}
	return algorithm{unknown: "signature algorithm " + oid}
}

// pssParameters reads RSASSA-PSS-params (RFC 4055, section 3.1).
func (e *element) pssParameters() algorithm {
	a, mask, salt, trailer := algorithm{hash: crypto.SHA1}, algorithm{hash: crypto.SHA1}, 20, 1
	if e.at(0xa0) {
		a = e.next().hashAlgorithm()
	}
	if e.at(0xa1) {
		function := e.next().last(tagSequence)
		if oid := function.oid(); oid != oidMGF1 {
			return algorithm{unknown: "mask generation function " + oid}
		}
		mask = function.hashAlgorithm()
	}
	if e.at(0xa2) {
		salt = e.next().small()
	}
	if e.at(0xa3) {
		trailer = e.next().small()
	}
	e.end()
	if mask != a || trailer != 1 {
		return algorithm{unknown: "PSS with two hash functions or another trailer"}
	}
	a.scheme, a.salt = pss, salt
	return a
}

func (k publicKey) verify(a algorithm, message, signature []byte) error {
	switch {
	case k.err != nil:
		return k.err
	case a.unknown != "":
		return unsupported("%s", a.unknown)
	case a.hash == 0:
		return malformed("the signature algorithm names no hash function")
	}
	sum, ok := digest(a.hash, message), false
	switch {
	case k.rsa != nil && (a.scheme == pkcs1 || a.scheme == pss):
		if missing := k.rsa.Size() - len(signature); missing > 0 { // some signers drop leading zeros
			signature = slices.Concat(make([]byte, missing), signature)
		}
		if a.scheme == pss {
			ok = rsa.VerifyPSS(k.rsa, a.hash, sum, signature, &rsa.PSSOptions{SaltLength: a.salt}) == nil
		} else {
			ok = rsa.VerifyPKCS1v15(k.rsa, a.hash, sum, signature) == nil || rsa.VerifyPKCS1v15(k.rsa, 0, digestInfoWithoutNull(a.hash, sum), signature) == nil
		}
	case k.ec != nil && a.scheme == ecdsaDER:
		pair := newReader(signature).last(tagSequence)
		r, s := pair.unsigned(), pair.unsigned()
		pair.end()
		ok = *pair.err == nil && ecdsa.Verify(k.ec, sum, r, s)
	case k.ec != nil && a.scheme == ecdsaPlain:
		half := len(signature) / 2
		ok = len(signature)%2 == 0 && ecdsa.Verify(k.ec, sum, new(big.Int).SetBytes(signature[:half]), new(big.Int).SetBytes(signature[half:]))
	}
	if !ok {
		return fmt.Errorf("%w: the signature is wrong", ErrTampered)
	}
	return nil
}

// signed is the envelope of a certificate or a CRL.
type signed struct {
	content, signature []byte
	algorithm          algorithm
}

// signed reads the envelope and returns its content for parsing.
func (e *element) signed() (signed, *element) {
	content := e.read(tagSequence)
	s := signed{content: content.raw, algorithm: e.signatureAlgorithm(), signature: e.bits()}
	e.end()
	return s, content
}

func (s signed) check(issuer *Certificate) error {
	return issuer.key.verify(s.algorithm, s.content, s.signature)
}
