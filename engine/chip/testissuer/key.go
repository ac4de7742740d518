package testissuer

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha3"
	"fmt"
	"math/big"
	"slices"

	"gatehouse/engine/chip/curve"
)

// Algorithm is a signature scheme with its kind of key. Curves are written as explicit parameters.
type Algorithm string

// The RSA keys have 1024 bits, because they are searched for at every start and protect nothing.
const (
	RSA          Algorithm = "RSA"
	PSS          Algorithm = "PSS"
	P256         Algorithm = "P-256"
	P384         Algorithm = "P-384"
	P521         Algorithm = "P-521"
	Brainpool224 Algorithm = "brainpoolP224r1"
	Brainpool256 Algorithm = "brainpoolP256r1"
	Brainpool320 Algorithm = "brainpoolP320r1"
	Brainpool384 Algorithm = "brainpoolP384r1"
	Brainpool512 Algorithm = "brainpoolP512r1"
)

// hashIDs holds the identifiers of a hash function: alone, in signature algorithms, and in ISO 9796-2.
type hashIDs struct {
	alone, rsa, ecdsa, plain string
	trailer                  []byte
}

func idsOf(h crypto.Hash) hashIDs {
	return map[crypto.Hash]hashIDs{
		crypto.SHA1:   {"1.3.14.3.2.26", "5", "1", "1", []byte{0xbc}},
		crypto.SHA224: {"2.16.840.1.101.3.4.2.4", "14", "3.1", "2", []byte{0x38, 0xcc}},
		crypto.SHA256: {"2.16.840.1.101.3.4.2.1", "11", "3.2", "3", []byte{0x34, 0xcc}},
		crypto.SHA384: {"2.16.840.1.101.3.4.2.2", "12", "3.3", "4", []byte{0x36, 0xcc}},
		crypto.SHA512: {"2.16.840.1.101.3.4.2.3", "13", "3.4", "5", []byte{0x35, 0xcc}},
	}[h]
}

// key is a private key that follows from a seed. So do its signatures: the standard library randomises both
// on purpose, but the test CSCA has to be the same everywhere.
type key struct {
	algorithm Algorithm
	hash      crypto.Hash
	public    []byte // SubjectPublicKeyInfo
	rsa       *rsa.PrivateKey
	curve     *curve.Curve
	d         *big.Int
}

func derive(seed string, size int) []byte { return sha3.SumSHAKE256([]byte(seed), size) }

func findCurve(a Algorithm) *curve.Curve {
	return curve.Find(func(c *curve.Curve) bool { return c.Params().Name == string(a) })
}

func newKey(a Algorithm, hash crypto.Hash, seed string) *key {
	k := &key{algorithm: a, hash: hash, curve: findCurve(a)}
	if k.curve == nil {
		k.rsa = newRSAKey(seed)
		k.public = sequence(sequence(oid("1.2.840.113549.1.1.1"), null()), bits(sequence(integer(k.rsa.N), small(k.rsa.E))))
		return k
	}
	c := k.curve.Params()
	coefficient := func(i *big.Int) []byte { return octets(i.FillBytes(make([]byte, k.curve.Size()))) }
	params := sequence(small(1), sequence(oid("1.2.840.10045.1.1"), integer(c.P)), sequence(coefficient(k.curve.A), coefficient(c.B)),
		octets(k.curve.Multiple(big.NewInt(1))), integer(c.N), small(1))
	k.d = k.scalar(seed)
	k.public = sequence(sequence(oid("1.2.840.10045.2.1"), params), bits(k.curve.Multiple(k.d)))
	return k
}

func newRSAKey(seed string) *rsa.PrivateKey {
	one, e := big.NewInt(1), big.NewInt(65537)
	k := &rsa.PrivateKey{PublicKey: rsa.PublicKey{N: big.NewInt(1), E: int(e.Int64())}}
	totient := big.NewInt(1)
	for i := 0; len(k.Primes) < 2; i++ {
		b := derive(fmt.Sprint(seed, " ", i), 64)
		b[0], b[63] = b[0]|0xc0, b[63]|1
		if p := new(big.Int).SetBytes(b); p.ProbablyPrime(0) && new(big.Int).Mod(p, e).Cmp(one) != 0 {
			k.Primes = append(k.Primes, p)
			k.N.Mul(k.N, p)
			totient.Mul(totient, new(big.Int).Sub(p, one))
		}
	}
	k.D = new(big.Int).ModInverse(e, totient)
	k.Precompute()
	return k
}

func (k *key) scalar(seed string) *big.Int {
	i := new(big.Int).SetBytes(derive(seed, k.curve.Size()+8))
	return i.Mod(i, k.curve.Params().N)
}

func (k *key) id() []byte { return derive(string(k.public), 20) }

func (k *key) digest(parts ...[]byte) []byte {
	h := k.hash.New()
	h.Write(slices.Concat(parts...))
	return h.Sum(nil)
}

func (k *key) hashAlgorithm() []byte { return sequence(oid(idsOf(k.hash).alone)) }

const saltSize = 32

func (k *key) signatureAlgorithm() []byte {
	switch k.algorithm {
	case RSA:
		return sequence(oid("1.2.840.113549.1.1."+idsOf(k.hash).rsa), null())
	case PSS:
		return sequence(oid("1.2.840.113549.1.1.10"), sequence(tlv(0xa0, k.hashAlgorithm()),
			tlv(0xa1, sequence(oid("1.2.840.113549.1.1.8"), k.hashAlgorithm())), tlv(0xa2, small(saltSize))))
	}
	return sequence(oid("1.2.840.10045.4." + idsOf(k.hash).ecdsa))
}

func (k *key) sign(message []byte) []byte {
	switch k.algorithm {
	case RSA:
		return must(rsa.SignPKCS1v15(nil, k.rsa, k.hash, k.digest(message)))
	case PSS:
		return must(rsa.SignPSS(sha3.NewSHAKE256(), k.rsa, k.hash, k.digest(message), &rsa.PSSOptions{SaltLength: saltSize}))
	}
	r, s := k.signECDSA(message)
	return sequence(integer(r), integer(s))
}

func (k *key) signECDSA(message []byte) (r, s *big.Int) {
	sum, n := k.digest(message), k.curve.Params().N
	z := new(big.Int).SetBytes(sum)
	z.Rsh(z, uint(max(0, 8*len(sum)-n.BitLen())))
	nonce := k.scalar(k.d.String() + string(sum))
	r = new(big.Int).SetBytes(k.curve.Multiple(nonce)[1 : 1+k.curve.Size()])
	s = new(big.Int).Mul(r.Mod(r, n), k.d)
	return r, s.Add(s, z).Mul(s, nonce.ModInverse(nonce, n)).Mod(s, n)
}

// answer signs a nonce as a chip does: with ISO 9796-2 for RSA, and in the plain format for ECDSA.
func (k *key) answer(nonce []byte) []byte {
	if k.rsa == nil {
		r, s := k.signECDSA(nonce)
		return slices.Concat(r.FillBytes(make([]byte, k.curve.Size())), s.FillBytes(make([]byte, k.curve.Size())))
	}
	trailer := idsOf(k.hash).trailer
	own := derive(string(nonce), k.rsa.Size()-1-k.hash.Size()-len(trailer))
	m := new(big.Int).SetBytes(slices.Concat([]byte{0x6a}, own, k.digest(own, nonce), trailer))
	return m.Exp(m, k.rsa.D, k.rsa.N).FillBytes(make([]byte, k.rsa.Size()))
}

// seal wraps the content of a certificate or CRL with its signature.
func (k *key) seal(content []byte) []byte {
	return sequence(content, k.signatureAlgorithm(), bits(k.sign(content)))
}
