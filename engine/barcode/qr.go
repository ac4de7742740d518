package barcode

import (
	"context"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/ericlevine/zxinggo/bitutil"
	"github.com/ericlevine/zxinggo/qrcode/decoder"
)

// findQR samples and decodes the QR symbols of a view.
func (s *scan) findQR(ctx context.Context, g *grey, bits *bitutil.BitMatrix) {
	for _, inverted := range []bool{false, true} {
		if s.isOver(ctx) {
			return
		}
		used := map[finder]bool{}
		for _, c := range findCorners(findFinders(bits, inverted)) {
			if !used[c.topLeft] && !used[c.topRight] && !used[c.bottomLeft] && s.readQR(ctx, g, bits, c, inverted) {
				used[c.topLeft], used[c.topRight], used[c.bottomLeft] = true, true, true
			}
		}
	}
}

// readQR tries the versions near the one that the size of the finders suggests: in a dense symbol, an error of 2 % in that size
// is another version.
func (s *scan) readQR(ctx context.Context, g *grey, bits *bitutil.BitMatrix, c corner, inverted bool) bool {
	// A finder that is further away has smaller modules, which gives the perspective along each side.
	side := func(f finder) (modules, depth float64) {
		way := f.centre.minus(c.topLeft.centre)
		near, far := c.topLeft.moduleAlong(bits, way.unit()), f.moduleAlong(bits, way.unit())
		return way.length() / math.Sqrt(near*far), math.Sqrt(near / far)
	}
	across, rightDepth := side(c.topRight)
	down, bottomDepth := side(c.bottomLeft)
	if max(across, down) > 1.25*min(across, down) {
		return false
	}
	likely := int(math.Round(((across+down)/2 - 10) / 4))
	for _, offset := range []int{0, 1, -1, 2, -2}[:3+2*min(max(likely, 0)/15, 1)] {
		version, err := decoder.GetVersionForNumber(likely + offset)
		if err != nil {
			continue
		}
		for _, depths := range [][2]float64{{rightDepth, bottomDepth}, {1, 1}} {
			if s.isOver(ctx) {
				return false
			}
			m := &mesh{corner: c, size: version.DimensionForVersion(), rightDepth: depths[0], bottomDepth: depths[1], inverted: inverted}
			if s.readMesh(g, m) {
				return true
			}
			if m.align(g, version.AlignmentPatternCenters) {
				s.failure = ErrDamaged
			}
			if m.shifts != nil && s.readMesh(g, m) {
				return true
			}
		}
	}
	return false
}

// readMesh compares every module with those around it, as sampled and sharpened, and decodes the result.
func (s *scan) readMesh(g *grey, m *mesh) bool {
	modules := g.extract(m.size, m.size, m.locate)
	mean := modules.blur(6)
	for _, modules := range []*grey{modules, modules.sharpen(1, 1)} {
		bits := bitutil.NewBitMatrix(m.size)
		for i, v := range modules.pix {
			if v < mean.pix[i] != m.inverted {
				bits.Set(i%m.size, i/m.size)
			}
		}
		if s.try(QR, func() (string, error) { return decodeQR(bits) }) {
			return true
		}
	}
	return false
}

func decodeQR(bits *bitutil.BitMatrix) (string, error) {
	r, err := decoder.NewDecoder().Decode(bits, "")
	if err != nil {
		return "", err
	}
	return toUTF8(r.Text), nil
}

// toUTF8 takes a text that is not UTF-8 for ISO 8859-1, the default of both symbologies, which zxinggo does not always convert.
func toUTF8(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	var b strings.Builder
	for _, c := range []byte(text) {
		b.WriteRune(rune(c))
	}
	return b.String()
}
