package gallery

import (
	"fmt"
	"math"
)

// zeroCode is the code of the value 0. Codes are unsigned because VPDPBUSD multiplies unsigned rows with a
// signed probe.
const zeroCode = 128

// cellCentre is the middle of the sixteen codes that share their upper half.
const cellCentre = 7.5

// unitTolerance is how far a template's length may be from 1: float32 vectors
// of 1,024 dimensions that were brought to unit length are within 1e-5.
const unitTolerance = 1e-3

// MaxDimension is the maximum dimension of a template.
const MaxDimension = 1024

// checkUnit returns an error unless v is a unit vector. It rejects NaN and zero.
func checkUnit(v []float32) (length float64, err error) {
	length = math.Sqrt(dot(v, v))
	if !(math.Abs(length-1) <= unitTolerance) {
		return 0, fmt.Errorf("%w: its length is %g", ErrNotUnit, length)
	}
	return length, nil
}

// quantisationSteps is the number of steps from 0 to the largest value.
const quantisationSteps = 127

// quantise writes the codes of v. It returns their scale, and the norm of the quantisation error with the
// full codes (fine) and with their upper four bits (rough). Both are rounded up, because bounds are derived
// from them.
func quantise(code []byte, v []float32) (scale, fine, rough float32) {
	scale = maxAbs(v) / quantisationSteps
	inverse := 1 / scale
	var fs, rs float64
	for len(v) > 0 { // sums of at most sixty-four terms keep float32 exact enough
		var f, r [8]float32
		n := vectorPrefix(min(len(v), 64*len(f)))
		if n > 0 {
			encodeVector(&code[:n][0], &v[0], n, inverse, &f, &r)
		} else {
			n = min(len(v), 64)
			f[0], r[0] = encodeValues(code, v[:n], inverse)
		}
		for i := range f {
			fs, rs = fs+float64(f[i]), rs+float64(r[i])
		}
		v, code = v[n:], code[n:]
	}
	return scale, errorUpperBound(fs, scale), errorUpperBound(rs, scale)
}

// encodeValues writes the codes of v, and returns the sums of the squared errors, in steps, against the codes
// and against the sketch.
func encodeValues(code []byte, v []float32, inverse float32) (fine, rough float32) {
	for i, x := range v {
		t := float32(x*inverse) + zeroCode // the conversion stops Go from fusing, as encodeVector does not
		u := int32(t + 0.5)
		code[i] = byte(u)
		d := t - float32(u)
		e := d + (float32(u&15) - cellCentre)
		fine += d * d
		rough += e * e
	}
	return fine, rough
}

// maxAbs returns the largest absolute value. Positive floats sort in the same order as their bits.
func maxAbs(v []float32) float32 {
	var most uint32
	n := vectorPrefix(len(v))
	if n > 0 {
		most = maxAbsBits(&v[0], n)
	}
	for _, x := range v[n:] {
		most = max(most, math.Float32bits(x)&^(1<<31))
	}
	return math.Float32frombits(most)
}

// errorUpperBound returns an upper bound on sqrt(squares)·scale. It allows for float32 rounding: less than
// 1e-5 of the sum from sixty-four additions, and less than 2⁻¹⁶ per value from adding 128.
func errorUpperBound(squares float64, scale float32) float32 {
	return float32((math.Sqrt(squares*(1+1e-5)) + math.Sqrt(MaxDimension)/(1<<16)) * float64(scale) * (1 + 1e-6))
}

// dot returns the similarity of a and b. Products are exact in float64, and are summed in eight lanes and
// then as a tree. The order must not change: it makes results bit-identical on every CPU.
func dot(a, b []float32) float64 {
	var s [8]float64
	b = b[:len(a)]
	n := vectorPrefix(len(a))
	if n > 0 {
		sumProducts(&a[0], &b[0], n, &s)
	}
	for i := n; i < len(a); i++ {
		s[i%8] += float64(a[i]) * float64(b[i])
	}
	return ((s[0] + s[1]) + (s[2] + s[3])) + ((s[4] + s[5]) + (s[6] + s[7]))
}
