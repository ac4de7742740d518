// Package curve holds the elliptic curves of travel documents. The standard library has no Brainpool curves,
// and ProtonMail's go-crypto lacks the sizes 224 and 320, which chips may use. The arithmetic
// does not take constant time, so it is only for public values, public test keys, and the terminal's keys, which serve one key agreement each.
package curve

//lint:file-ignore SA1019 Only the deprecated methods of crypto/elliptic work on other curves than NIST's.

import (
	"crypto/elliptic"
	"math/big"
	"sync"
)

// Curve is y² = x³ + Ax + B with cofactor 1.
type Curve struct {
	elliptic.Curve
	OID string
	A   *big.Int
}

// Find returns the first known curve that matches, or nil.
func Find(match func(*Curve) bool) *Curve {
	for _, c := range known() {
		if match(c) {
			return c
		}
	}
	return nil
}

// Size returns the length of a coordinate in bytes.
func (c *Curve) Size() int { return (c.Params().BitSize + 7) / 8 }

// Point decodes a point as SEC 1 writes it, compressed or not. It returns nil if that is no point of the curve.
func (c *Curve) Point(b []byte) (x, y *big.Int) {
	size, p := c.Size(), c.Params().P
	switch {
	case len(b) == 1+2*size && b[0] == 4:
		x, y = new(big.Int).SetBytes(b[1:1+size]), new(big.Int).SetBytes(b[1+size:])
	case len(b) == 1+size && (b[0] == 2 || b[0] == 3):
		x = new(big.Int).SetBytes(b[1:])
		y = new(big.Int).Mul(x, x)
		y.Add(y, c.A).Mul(y, x).Add(y, c.Params().B).Mod(y, p)
		if y = new(big.Int).ModSqrt(y, p); y == nil {
			return nil, nil
		}
		if y.Bit(0) != uint(b[0]&1) {
			y.Sub(p, y)
		}
	default:
		return nil, nil
	}
	if x.Cmp(p) >= 0 || y.Cmp(p) >= 0 || !c.IsOnCurve(x, y) {
		return nil, nil
	}
	return x, y
}

// Multiple returns k times the generator as an uncompressed point.
func (c *Curve) Multiple(k *big.Int) []byte {
	x, y := c.ScalarBaseMult(k.Bytes())
	return elliptic.Marshal(c, x, y)
}

var known = sync.OnceValue(func() []*Curve {
	nist := func(oid string, c elliptic.Curve) *Curve {
		return &Curve{Curve: c, OID: oid, A: new(big.Int).Sub(c.Params().P, big.NewInt(3))}
	}
	return append(brainpool(), nist("1.3.132.0.33", elliptic.P224()), nist("1.2.840.10045.3.1.7", elliptic.P256()),
		nist("1.3.132.0.34", elliptic.P384()), nist("1.3.132.0.35", elliptic.P521()))
})

// mapped computes on the isomorphic curve with A = -3, the only kind that crypto/elliptic handles. A point
// (x, y) becomes (xz², yz³) there, with z⁴ = -3/A (RFC 5639, section 2.2).
type mapped struct {
	params, twisted *elliptic.CurveParams
	z, inverse      *big.Int
}

func newMapped(name, oid, p, a, b, x, y, n string) *Curve {
	number := func(hex string) *big.Int {
		i, _ := new(big.Int).SetString(hex, 16)
		return i
	}
	c := &elliptic.CurveParams{Name: name, P: number(p), B: number(b), Gx: number(x), Gy: number(y), N: number(n), BitSize: 4 * len(p)}
	z := new(big.Int).ModInverse(number(a), c.P)
	z.Mul(z, big.NewInt(-3)).Mod(z, c.P)
	// For a prime that is 3 modulo 4, the power (P+1)/4 is the square root that is itself a square.
	root := new(big.Int).Add(c.P, big.NewInt(1))
	root.Rsh(root, 2)
	z.Exp(z, root, c.P).Exp(z, root, c.P)

	twisted := *c
	m := &mapped{params: c, twisted: &twisted, z: z, inverse: new(big.Int).ModInverse(z, c.P)}
	twisted.B = new(big.Int).Exp(z, big.NewInt(6), c.P)
	twisted.B.Mul(twisted.B, c.B).Mod(twisted.B, c.P)
	twisted.Gx, twisted.Gy = m.to(c.Gx, c.Gy)
	return &Curve{Curve: m, OID: oid, A: number(a)}
}

func (m *mapped) scale(x, y, z *big.Int) (*big.Int, *big.Int) {
	zz := new(big.Int).Mul(z, z)
	x, y = new(big.Int).Mul(x, zz), new(big.Int).Mul(y, zz)
	return x.Mod(x, m.params.P), y.Mul(y, z).Mod(y, m.params.P)
}

func (m *mapped) to(x, y *big.Int) (*big.Int, *big.Int)   { return m.scale(x, y, m.z) }
func (m *mapped) from(x, y *big.Int) (*big.Int, *big.Int) { return m.scale(x, y, m.inverse) }

func (m *mapped) Params() *elliptic.CurveParams { return m.params }
func (m *mapped) IsOnCurve(x, y *big.Int) bool  { return m.twisted.IsOnCurve(m.to(x, y)) }

func (m *mapped) Add(x1, y1, x2, y2 *big.Int) (x, y *big.Int) {
	x1, y1 = m.to(x1, y1)
	x2, y2 = m.to(x2, y2)
	return m.from(m.twisted.Add(x1, y1, x2, y2))
}

func (m *mapped) Double(x, y *big.Int) (*big.Int, *big.Int) { return m.Add(x, y, x, y) }

func (m *mapped) ScalarMult(x, y *big.Int, k []byte) (*big.Int, *big.Int) {
	x, y = m.to(x, y)
	return m.from(m.twisted.ScalarMult(x, y, k))
}

func (m *mapped) ScalarBaseMult(k []byte) (x, y *big.Int) { return m.from(m.twisted.ScalarBaseMult(k)) }
