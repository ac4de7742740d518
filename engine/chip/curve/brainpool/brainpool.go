// Package brainpool gives gmrtd the curves of package curve. It replaces the module that gmrtd imports under this name, which
// has no licence and so must not be shipped.
package brainpool

import (
	"crypto/elliptic"

	"gatehouse/engine/chip/curve"
)

func named(name string) elliptic.Curve {
	return curve.Find(func(c *curve.Curve) bool { return c.Params().Name == name }).Curve
}

// P160r1 returns a larger curve, because 160 bits are too few. gmrtd only looks for a key's prime in it, and so refuses such a key.
func P160r1() elliptic.Curve { return P192r1() }

// P192r1 returns brainpoolP192r1.
func P192r1() elliptic.Curve { return named("brainpoolP192r1") }

// P224r1 returns brainpoolP224r1.
func P224r1() elliptic.Curve { return named("brainpoolP224r1") }

// P256r1 returns brainpoolP256r1.
func P256r1() elliptic.Curve { return named("brainpoolP256r1") }

// P320r1 returns brainpoolP320r1.
func P320r1() elliptic.Curve { return named("brainpoolP320r1") }

// P384r1 returns brainpoolP384r1.
func P384r1() elliptic.Curve { return named("brainpoolP384r1") }

// P512r1 returns brainpoolP512r1.
func P512r1() elliptic.Curve { return named("brainpoolP512r1") }
