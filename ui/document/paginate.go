package document

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

const (
	// maxWhole is the height up to which a row moves to the next page rather than being split.
	maxWhole = (bodyBottom - bodyTop) / 4
	// minPart is the least height of the first part of a split row: three lines.
	minPart = 3 * bodySize * leading
	// captionGap separates a picture from its caption.
	captionGap = 3.0
)

// paginator draws rows on pages.
type paginator struct {
	*shaper
	file  *file
	page  *page
	y     float64
	blank bool // the page has nothing but a repeated head
}

// above returns the height of a row above its first line.
func (r *row) above() float64 {
	if r.frame > 0 {
		return r.padding + r.frame + captionGap
	}
	return r.padding
}

func (r *row) height() float64 {
	tallest := 0.0
	for _, c := range r.cells {
		sum := 0.0
		for _, l := range c.lines {
			sum += l.height()
		}
		tallest = max(tallest, sum)
	}
	return r.above() + tallest + r.padding
}

// needed returns the room that the first row needs on its page, with the start of the rows that must follow it there.
func needed(rows []row) (room float64) {
	for i := range rows {
		r := &rows[i]
		height := r.height()
		if height > maxWhole+r.frame {
			return room + r.gap + r.above() + minPart + r.padding
		}
		if room += r.gap + height; !r.keepWithNext || room > maxWhole {
			break
		}
	}
	return room
}

func (p *paginator) place(ctx context.Context, rows []row) error {
	p.newPage(nil)
	for i, r := range rows {
		if err := ctx.Err(); err != nil {
			return err
		}
		if !p.blank && (r.newPage || p.y+needed(rows[i:]) > bodyBottom) {
			p.newPage(r.head)
		}
		if !p.blank {
			p.y += r.gap
		}
		if r.bookmark != "" {
			p.page.bookmark(oneLine(r.bookmark), p.y)
		}
		for p.drawPart(&r) {
			p.newPage(r.head)
		}
		p.blank = false
	}
	return nil
}

func (p *paginator) newPage(head *row) {
	p.page, p.y, p.blank = p.file.newPage(), bodyTop, true
	if head != nil && head.height() <= maxWhole {
		repeated := *head
		p.drawPart(&repeated)
	}
}

// drawPart draws as much of a row as fits on the page, leaves the rest in r, and reports whether there is any.
func (p *paginator) drawPart(r *row) (more bool) {
	const rounding = 0.01
	part := *r
	part.cells, r.cells, r.frame = slices.Clone(r.cells), slices.Clone(r.cells), 0
	for i, c := range part.cells {
		n, room := 0, bodyBottom-p.y-part.above()-part.padding+rounding
		for ; n < len(c.lines) && c.lines[n].height() <= room; n++ {
			room -= c.lines[n].height()
		}
		part.cells[i].lines, r.cells[i].lines = c.lines[:n], c.lines[n:]
		more = more || n < len(c.lines)
	}
	p.draw(&part)
	return more
}

func (p *paginator) draw(r *row) {
	height := r.height()
	if r.background != 0 {
		p.page.rect(margin, p.y, bodyWidth, height, r.background)
	}
	if r.bar != 0 {
		p.page.rect(margin, p.y, 3, height, r.bar)
	}
	if r.rule != 0 {
		p.page.rect(margin, p.y+height-0.5, bodyWidth, 0.5, r.rule)
	}
	for _, c := range r.cells {
		if r.frame > 0 {
			p.drawPicture(c, r.frame)
		}
		y := p.y + r.above()
		for _, l := range c.lines {
			x := margin + c.x
			if l.toRight {
				x += c.width - l.width()
			}
			p.page.text(x, y, l)
			y += l.height()
		}
	}
	p.y += height
}

func (p *paginator) drawPicture(c cell, height float64) {
	x := margin + c.x
	p.page.rect(x, p.y, c.width, height, sunken)
	photo := newPhoto(c.picture)
	if photo == nil {
		l := p.short(noPicture, style{regular, tableSize, muted}, c.width)
		p.page.text(x+(c.width-l.width())/2, p.y+(height-l.height())/2, l)
		return
	}
	scale := min(c.width/float64(photo.Width), height/float64(photo.Height))
	w, h := scale*float64(photo.Width), scale*float64(photo.Height)
	p.page.image(x+(c.width-w)/2, p.y+(height-h)/2, w, h, photo)
}

// short returns a text as one line, which ends in an ellipsis if the text is too long.
func (s *shaper) short(text string, st style, width float64) line {
	text = strings.Join(paragraphs(text), " ")
	if text == "" {
		return line{style: st}
	}
	p := s.text(text, st)[0]
	if advance(p.glyphs)*st.size > width {
		ellipsis := s.shape("…", st.cut, p.rightToLeft)
		p.glyphs = append(p.glyphs[:fitting(p.glyphs, width/st.size-advance(ellipsis))], ellipsis...)
	}
	return line{style: st, glyphs: reorder(p.glyphs)}
}

// running are the lines that stand on every page.
type running struct{ issuer, title, reference, footer line }

const runningSize = 7.5

func (s *shaper) running(d *Document) running {
	const between, pageNumber = 12.0, 80.0
	plain := style{regular, runningSize, muted}
	r := running{reference: s.short(d.Reference, plain, bodyWidth*0.42), footer: s.short(d.Footer, plain, bodyWidth-pageNumber)}
	room := bodyWidth - r.reference.width() - between
	r.issuer = s.short(d.Issuer, style{bold, runningSize, ink}, room*0.6)
	r.title = s.short(d.Title, plain, room-r.issuer.width()-between)
	return r
}

// decorate draws the header and the footer of every page.
func (p *paginator) decorate(r running) {
	const headerY, footerY, right = 34.0, pageHeight - 40, pageWidth - margin
	titleX := margin
	if len(r.issuer.glyphs) > 0 {
		titleX += r.issuer.width() + 8
	}
	for i, page := range p.file.pages {
		page.text(margin, headerY, r.issuer)
		page.text(titleX, headerY, r.title)
		page.text(right-r.reference.width(), headerY, r.reference)
		page.rect(margin, headerY+15, bodyWidth, 0.5, hairline)
		page.rect(margin, footerY-4, bodyWidth, 0.5, hairline)
		page.text(margin, footerY, r.footer)
		number := p.short(fmt.Sprintf("Page %d of %d", i+1, len(p.file.pages)), style{regular, runningSize, muted}, bodyWidth)
		page.text(right-number.width(), footerY, number)
	}
}
