package barcode

import (
	"context"
	"errors"
	"fmt"
	"image"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/boombuler/barcode/pdf417"
	"github.com/boombuler/barcode/qr"

	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

func first(Symbol) bool { return true }

func randomText(alphabet string, n int) string {
	random, b := rand.New(rand.NewPCG(1, 2)), make([]byte, n)
	for i := range b {
		b[i] = alphabet[random.IntN(len(alphabet))]
	}
	return string(b)
}

// encode draws a symbol with one pixel per module, by another library than the decoder.
func encode(t testing.TB, s Symbol) image.Image {
	t.Helper()
	symbol, err := qr.Encode(s.Text, qr.L, qr.Auto)
	if s.Format == PDF417 {
		symbol, err = pdf417.Encode(s.Text, 4)
	}
	if err != nil {
		t.Fatal(err)
	}
	return symbol
}

// pose is how a symbol lies in a photograph.
type pose struct {
	module  float64 // pixels
	degrees float64
	tilt    float64 // how much further away one end is than the middle
	bend    float64 // sag in modules
}

// photograph draws a symbol with blur, noise and uneven light.
func photograph(symbol image.Image, o pose) *picture.Picture {
	w, h := float64(symbol.Bounds().Dx()), float64(symbol.Bounds().Dy())
	sin, cos := math.Sincos(o.degrees * math.Pi / 180)
	side := func(a, b float64) int { return int(o.module * (1.15*(w*math.Abs(a)+h*math.Abs(b)) + 20)) }
	p, random := picture.New(side(cos, sin), side(sin, cos)), rand.New(rand.NewPCG(3, 4))
	for i := range p.Width * p.Height {
		light := 0.0
		for k := range 9 {
			x, y := (float64(i%p.Width-p.Width/2)+0.6*float64(k%3))/o.module, (float64(i/p.Width-p.Height/2)+0.6*float64(k/3))/o.module
			x, y = cos*x+sin*y, cos*y-sin*x
			depth := 1 + o.tilt*(2*x+y)/w
			at := image.Pt(int(math.Floor(x/depth+w/2)), int(math.Floor(y/depth+h/2+o.bend*4*x*x/w/w)))
			if !at.In(symbol.Bounds()) {
				light++
			} else if r, _, _, _ := symbol.At(at.X, at.Y).RGBA(); r > 0 {
				light++
			}
		}
		v := byte((50+light*19)*(1-0.3*float64(i%p.Width)/float64(p.Width)) + 12*random.Float64())
		copy(p.Pix[3*i:], []byte{v, v, v})
	}
	return p
}

func TestScanReadsPhotographs(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	licence := Symbol{PDF417, randomText("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789\n", 260)}
	dense := Symbol{QR, randomText("0123456789", 3200)} // as a Secure QR code of Aadhaar
	for _, s := range []Symbol{licence, dense, {QR, "Zoë"}} {
		symbol := encode(t, s)
		for _, o := range []pose{{2.2, 0, 0, 0}, {2.5, 184, 0.03, 0}, {3, 97, -0.06, 0}, {3, 318, 0.04, 0}, {3, 250, 0, 0.8}} {
			t.Run(fmt.Sprint(s.Format, len(s.Text), o), func(t *testing.T) {
				if got, err := Scan(t.Context(), photograph(symbol, o), first); err != nil || got[0] != s {
					t.Errorf("got %.40q, %v", got, err)
				}
			})
		}
	}
}

func whiten(p *picture.Picture, r image.Rectangle) {
	for y := r.Min.Y; y < r.Max.Y; y++ {
		copy(p.Pix[3*(y*p.Width+r.Min.X):], strings.Repeat("\xc8", 3*r.Dx()))
	}
}

func TestScanReadsPDF417WithOneGuardHidden(t *testing.T) {
	s := Symbol{PDF417, randomText("ABCDEFGH", 216)} // 24 rows: the encoder writes a wrong count on the left unless 3 divides it
	symbol := encode(t, s)
	for _, degrees := range []float64{0, 180} {
		p := photograph(symbol, pose{module: 3, degrees: degrees})
		whiten(p, image.Rect(0, 0, (p.Width-3*symbol.Bounds().Dx())/2+3*12, p.Height))
		if got, err := Scan(t.Context(), p, first); err != nil || got[0] != s {
			t.Errorf("%v degrees: got %.40q, %v", degrees, got, err)
		}
	}
}

func TestScanNamesDamage(t *testing.T) {
	for _, format := range []Format{PDF417, QR} {
		p := photograph(encode(t, Symbol{format, randomText("abcdefgh", 400)}), pose{module: 3})
		whiten(p, image.Rect(p.Width*52/100, p.Height*25/100, p.Width*64/100, p.Height*80/100))
		whiten(p, image.Rect(p.Width*34/100, p.Height*25/100, p.Width*46/100, p.Height*80/100))
		if got, err := Scan(t.Context(), p, first); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %.40q, %v", format, got, err)
		}
	}
}

// tiled returns a picture that is covered with copies of a pattern of two-pixel modules.
func tiled(side int, rows ...string) *picture.Picture {
	p := picture.New(side, side)
	for i := range side * side {
		if row := rows[i/side/2%len(rows)]; row[i%side/2%len(row)] == ' ' {
			copy(p.Pix[3*i:], "\xff\xff\xff")
		}
	}
	return p
}

func TestScanEndsOnPicturesFullOfPatterns(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	for name, p := range map[string]*picture.Picture{
		"one pixel": picture.New(1, 1),
		"one row":   picture.New(5000, 1),
		"finders":   tiled(400, "####### ", "#     # ", "# ### # ", "# ### # ", "# ### # ", "#     # ", "####### ", "        "),
		"guards":    tiled(200, "######## # # #   ####### #   # #  #  "),
	} {
		if got, err := Scan(t.Context(), p, first); !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestScanStopsWhenCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	_, err := Scan(ctx, photograph(encode(t, Symbol{QR, "text"}), pose{module: 3}), func(Symbol) bool { cancel(); return false })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestAPanicOfTheDecoderIsAnError(t *testing.T) {
	if _, err := contain(func() (string, error) { panic("index out of range") }); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v", err)
	}
}

// FuzzScan inverts runs of pixels in a symbol.
func FuzzScan(f *testing.F) {
	symbols := []Symbol{{PDF417, "a text of some length"}, {QR, "another text of some length"}}
	pictures := []*picture.Picture{photograph(encode(f, symbols[0]), pose{module: 2}), photograph(encode(f, symbols[1]), pose{module: 3})}
	f.Add(uint8(0), []byte{100, 100, 20})
	f.Add(uint8(1), []byte{128, 128, 9, 60, 200, 255})
	f.Fuzz(func(t *testing.T, which uint8, damage []byte) {
		p := picture.New(pictures[which%2].Width, pictures[which%2].Height)
		copy(p.Pix, pictures[which%2].Pix)
		for ; len(damage) >= 3; damage = damage[3:] {
			run := p.Pix[3*(int(damage[0])*p.Height/256*p.Width+int(damage[1])*p.Width/256):]
			for i := range min(3*int(damage[2]), len(run)) {
				run[i] ^= 0xff
			}
		}
		got, _ := Scan(t.Context(), p, first)
		if len(got) > 0 && (got[0] != symbols[which%2] || !utf8.ValidString(got[0].Text)) {
			t.Errorf("misread as %q", got)
		}
	})
}
