package document

import (
	"bytes"
	"fmt"
	"math"
)

// page is the content stream of a page. Positions are those of a top left corner.
type page struct {
	file    *file
	ref     ref
	content bytes.Buffer
}

func (f *file) newPage() *page {
	p := &page{file: f, ref: f.reserve()}
	f.pages = append(f.pages, p)
	return p
}

func (p *page) printf(format string, args ...any) { fmt.Fprintf(&p.content, format, args...) }

func (p *page) bookmark(title string, y float64) {
	p.file.bookmarks = append(p.file.bookmarks, bookmark{title, p.ref, y})
}

func (p *page) setColour(c colour) {
	p.printf("%.3f %.3f %.3f rg ", float64(c>>16)/255, float64(c>>8&0xff)/255, float64(c&0xff)/255)
}

func (p *page) rect(x, y, width, height float64, c colour) {
	p.setColour(c)
	p.printf("%.2f %.2f %.2f %.2f re f\n", x, pageHeight-y-height, width, height)
}

func (p *page) image(x, y, width, height float64, photo *photo) {
	f := p.file
	p.printf("q %.2f 0 0 %.2f %.2f %.2f cm /I%d Do Q\n", width, height, x, pageHeight-y-height, len(f.images))
	f.images = append(f.images, f.addStream(fmt.Sprintf(
		"/Type/XObject/Subtype/Image/Width %d/Height %d/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode", photo.Width, photo.Height), photo.jpeg))
}

func (p *page) text(x, y float64, l line) {
	const baseline = 1.08 // in ems below the top of the line
	if len(l.glyphs) == 0 {
		return
	}
	p.printf("BT %.2f %.2f Td ", x, pageHeight-y-baseline*l.size)
	for rest := l.glyphs; len(rest) > 0; {
		first, n := rest[0], 1
		for n < len(rest) && rest[n].face == first.face && rest[n].flagged == first.flagged &&
			rest[n].dy == first.dy && (rest[n].text == "") == (first.text == "") {
			n++
		}
		p.span(rest[:n], l.style)
		rest = rest[n:]
	}
	p.printf("ET\n")
}

// span shows glyphs that have the same font, colour and height, and moves the pen past them.
func (p *page) span(glyphs []glyph, st style) {
	first := glyphs[0]
	if first.flagged {
		st.colour = alarm
	}
	font := p.file.embed(first.face)
	p.setColour(st.colour)
	p.printf("/F%d %.2f Tf %.2f Ts ", font.number, st.size, float64(first.dy)*st.size)
	if first.text == "" { // further glyphs of a character, which a reader must not copy twice
		p.printf("/Span<</ActualText()>>BDC ")
		defer p.printf("EMC ")
	}
	p.printf("[<")
	// ahead is how far the viewer's pen is past the place of the next glyph, in thousandths of an em.
	ahead := 0.0
	for _, g := range glyphs {
		if back := math.Round(ahead - float64(g.dx)*1000); back != 0 {
			p.printf(">%d<", int(back))
			ahead -= back
		}
		code := font.code(g)
		p.printf("%04X", code)
		ahead += float64(font.widths[code]) - float64(g.advance)*1000
	}
	p.printf(">%d]TJ ", int(math.Round(ahead)))
}
