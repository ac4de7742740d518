package capture

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
)

// Brand is how a tenant presents itself. Every field is optional.
type Brand struct {
	Name    string
	Colour  string // "#rrggbb"
	Logo    string // URL
	Contact string // how to reach the staff, as plain text
}

// The contrast ratios that WCAG 2.2 AA demands, with a margin for browsers that round differently.
const (
	textContrast  = 4.6
	shapeContrast = 3.1
)

// colour is a colour in sRGB.
type colour [3]uint8

func parseColour(s string) (c colour, ok bool) {
	b, err := hex.DecodeString(strings.TrimPrefix(s, "#"))
	if err != nil || len(b) != len(c) {
		return colour{0x17, 0x5f, 0xad}, false // the console's blue
	}
	return colour(b), true
}

func (c colour) String() string { return "#" + hex.EncodeToString(c[:]) }

// mix returns c moved by a fraction towards another colour.
func (c colour) mix(other colour, fraction float64) colour {
	for i := range c {
		c[i] = uint8(math.Round(float64(c[i])*(1-fraction) + float64(other[i])*fraction))
	}
	return c
}

// contrast returns the contrast ratio as WCAG defines it.
func (c colour) contrast(other colour) float64 {
	a, b := c.luminance()+0.05, other.luminance()+0.05
	return max(a, b) / min(a, b)
}

func (c colour) luminance() (sum float64) {
	for i, weight := range [3]float64{0.2126, 0.7152, 0.0722} {
		if v := float64(c[i]) / 255; v <= 0.04045 {
			sum += weight * v / 12.92
		} else {
			sum += weight * math.Pow((v+0.055)/1.055, 2.4)
		}
	}
	return sum
}

// poles returns black and white, the one with more contrast to c first.
func (c colour) poles() (far, near colour) {
	black, white := colour{}, colour{255, 255, 255}
	if c.contrast(white) >= c.contrast(black) {
		return white, black
	}
	return black, white
}

// against returns c, made darker or lighter until it has the given contrast to a background.
func (c colour) against(background colour, ratio float64) colour {
	far, _ := background.poles()
	for percent := range 100 {
		if moved := c.mix(far, float64(percent)/100); moved.contrast(background) >= ratio {
			return moved
		}
	}
	return far
}

// palette holds the colours that follow from the tenant's, for one colour scheme.
type palette struct {
	solid, hover, onSolid colour // the main button
	edge                  colour // its border, and other shapes
	accent, soft          colour // links and icons, and the tint behind them
}

// newPalette keeps the tenant's colour for the main button, and adjusts it wherever it would be hard to see.
func newPalette(brand, surface colour) palette {
	p := palette{solid: brand, edge: brand.against(surface, shapeContrast)}
	if surface.luminance() < 0.5 {
		p.solid = p.edge // a dark button would vanish on a dark page
	}
	onSolid, away := p.solid.poles()
	p.onSolid, p.hover = onSolid, p.solid.mix(away, 0.14)
	p.soft = surface.mix(p.edge, 0.12)
	p.accent = brand.against(p.soft, textContrast+1)
	return p
}

func (p palette) String() string {
	return fmt.Sprintf(":root{--solid:%s;--solid-hover:%s;--on-solid:%s;--edge:%s;--accent:%s;--accent-soft:%s}",
		p.solid, p.hover, p.onSolid, p.edge, p.accent, p.soft)
}

// surfaces returns the values of --surface in capture.css.
func surfaces() (light, dark colour) { return colour{255, 255, 255}, colour{0x16, 0x1d, 0x26} }

// sheet returns the style sheet for a tenant's colour, and its name. The name holds the colour, so that any node
// can serve the sheet without knowing the tenant.
func (c colour) sheet() (name string, css []byte) {
	light, dark := surfaces()
	css = fmt.Appendf(nil, "%s\n@media (prefers-color-scheme:dark){%s}\n", newPalette(c, light), newPalette(c, dark))
	sum := sha256.Sum256(css)
	return fmt.Sprintf("brand-%x-%x.css", c[:], sum[:4]), css
}

func (b Brand) sheetName() string {
	c, _ := parseColour(b.Colour)
	name, _ := c.sheet()
	return name
}

// brandSheet returns the style sheet with the given name. It ignores the hash, because the page may have come from
// a node of another release.
func brandSheet(name string) (Asset, bool) {
	parts := strings.Split(name, "-")
	if len(parts) != 3 || parts[0] != "brand" || !strings.HasSuffix(name, ".css") {
		return Asset{}, false
	}
	c, ok := parseColour(parts[1])
	if !ok {
		return Asset{}, false
	}
	_, css := c.sheet()
	return Asset{Name: name, Type: cssType, Bytes: css}, true
}
