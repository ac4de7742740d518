package chip

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"fmt"
	"math/big"

	"gatehouse/engine/chip/curve"
)

const (
	oidRSA        = "1.2.840.113549.1.1.1"
	oidPSS        = "1.2.840.113549.1.1.10"
	oidEC         = "1.2.840.10045.2.1"
	oidPrimeField = "1.2.840.10045.1.1"

	minRSABits = 1024
	maxRSABits = 16384 // the largest in the German and the Dutch master list has 6144
)

// publicKey holds one of two kinds of key, or the reason why the key cannot be used.
type publicKey struct {
	rsa *rsa.PublicKey
	ec  *ecdsa.PublicKey
	err error
}

// parseKey reads a SubjectPublicKeyInfo. A bad key does not fail its certificate, which can then still be named.
func parseKey(b []byte) publicKey {
	info := newReader(b).last(tagSequence)
	algorithm := info.read(tagSequence)
	oid, bits := algorithm.oid(), info.bits()
	switch {
	case *info.err != nil:
		return publicKey{err: *info.err}
	case oid == oidRSA || oid == oidPSS:
		return parseRSAKey(bits)
	case oid != oidEC:
		return publicKey{err: unsupported("key type %s", oid)}
	}
	c, err := parseCurve(algorithm)
	if err != nil {
		return publicKey{err: err}
	}
	x, y := c.Point(bits)
	if x == nil {
		return publicKey{err: malformed("the key is no point of %s", c.Params().Name)}
	}
	return publicKey{ec: &ecdsa.PublicKey{Curve: c.Curve, X: x, Y: y}} //lint:ignore SA1019 There is no other way to a Brainpool key.
}

func parseRSAKey(b []byte) publicKey {
	key := newReader(b).last(tagSequence)
	n, e := key.unsigned(), key.unsigned()
	switch {
	case *key.err != nil:
		return publicKey{err: *key.err}
	case n.BitLen() < minRSABits || n.BitLen() > maxRSABits:
		return publicKey{err: unsupported("an RSA key of %d bits", n.BitLen())}
	case e.BitLen() > 31:
		return publicKey{err: unsupported("an RSA exponent of %d bits", e.BitLen())}
	case e.Int64() < 3 || e.Bit(0) == 0 || n.Bit(0) == 0:
		return publicKey{err: malformed("the RSA key has an even modulus or an invalid exponent")}
	}
	return publicKey{rsa: &rsa.PublicKey{N: n, E: int(e.Int64())}}
}

// parseCurve reads a curve's name or its explicit parameters, which Doc 9303 prescribes. These must equal a known
// curve in every part: who may choose the generator can make up the private key for any public key.
func parseCurve(e *element) (*curve.Curve, error) {
	if e.at(tagOID) {
		oid := e.oid()
		if c := curve.Find(func(c *curve.Curve) bool { return c.OID == oid }); c != nil {
			return c, nil
		}
		return nil, unsupported("curve %s", oid)
	}
	params := e.read(tagSequence)
	params.small()
	field := params.read(tagSequence)
	if kind := field.oid(); kind != oidPrimeField && *e.err == nil {
		return nil, unsupported("a curve over field type %s", kind)
	}
	p, equation := field.unsigned(), params.read(tagSequence)
	a, b := new(big.Int).SetBytes(equation.octets()), new(big.Int).SetBytes(equation.octets())
	generator, order, cofactor := params.octets(), params.unsigned(), big.NewInt(1)
	if params.more() {
		cofactor = params.unsigned()
	}
	if *e.err != nil {
		return nil, *e.err
	}
	c := curve.Find(func(c *curve.Curve) bool {
		want := c.Params()
		if p.Cmp(want.P) != 0 || a.Cmp(c.A) != 0 || b.Cmp(want.B) != 0 || order.Cmp(want.N) != 0 || cofactor.BitLen() != 1 {
			return false
		}
		x, y := c.Point(generator)
		return x != nil && x.Cmp(want.Gx) == 0 && y.Cmp(want.Gy) == 0
	})
	if c == nil {
		return nil, unsupported("the parameters of a %d-bit curve are those of no known curve", p.BitLen())
	}
	return c, nil
}

// equal reports whether both are the same usable key, however it was encoded.
func (k publicKey) equal(other publicKey) bool {
	return k.rsa != nil && other.rsa != nil && k.rsa.Equal(other.rsa) || k.ec != nil && other.ec != nil && k.ec.Equal(other.ec)
}

func (k publicKey) String() string {
	switch {
	case k.rsa != nil:
		return fmt.Sprintf("RSA %d", k.rsa.N.BitLen())
	case k.ec != nil:
		return "ECDSA " + k.ec.Params().Name
	}
	return "unknown"
}
