package document

import (
	"fmt"
	"slices"
	"strings"
)

// The page is A4 with margins of 15 mm at the sides. Vertical positions are measured from its top.
const (
	pageWidth, pageHeight = 595.28, 841.89
	margin                = 42.5
	bodyWidth             = pageWidth - 2*margin
	bodyTop, bodyBottom   = 60.0, pageHeight - 50
	bodySize, tableSize   = 8.5, 7.5
	fineSize              = 7.0
	blockGap              = 5.0
	cellPadding           = 5.0
)

// colour is 0xRRGGBB. The palette is the console's light one.
type colour uint32

const (
	ink      colour = 0x131b26
	muted    colour = 0x556274
	brand    colour = 0x14507a
	hairline colour = 0xd5dae2
	sunken   colour = 0xf1f3f6
	alarm    colour = 0xb01f28
)

// colours returns the colours of a tone's text and of the background of its notice.
func (t Tone) colours() (text, background colour) {
	switch t {
	case Muted:
		return muted, sunken
	case Good:
		return 0x0f6a42, 0xe4f5eb
	case Warning:
		return 0x874900, 0xfdf2de
	case Bad:
		return alarm, 0xfdebec
	}
	return ink, 0xe9f1fc
}

// row is a strip across the page. Every block is laid out as rows, so that one rule breaks pages for all of them.
type row struct {
	cells   []cell
	gap     float64 // above the row, unless it starts a page
	padding float64 // above and below the cells
	// The background, the bar at the left and the rule below are drawn unless they are zero.
	background, bar, rule colour
	frame                 float64 // the height of the pictures above the cells' lines
	head                  *row    // is repeated if the row starts a page
	keepWithNext, newPage bool
	bookmark              string
}

// cell is a column of lines in a row.
type cell struct {
	x, width float64 // x is measured from the margin
	lines    []line
	picture  []byte
}

// layout turns blocks into rows.
type layout struct {
	*shaper
	rows []row
}

// wide adds a row with one cell.
func (l *layout) wide(r row, inset float64, text ...[]shaped) {
	r.cells = []cell{{x: inset, width: bodyWidth - 2*inset, lines: wrap(slices.Concat(text...), bodyWidth-2*inset)}}
	l.rows = append(l.rows, r)
}

func (l *layout) title(d *Document) {
	l.wide(row{}, 0, l.text(d.Title, style{bold, 17, brand}), l.text(d.Subtitle, style{regular, 11, muted}))
	l.rows = append(l.rows, row{gap: 3})
}

func (l *layout) section(number int, s Section) {
	title := fmt.Sprintf("%d. %s", number, s.Title)
	l.wide(row{gap: 9, padding: 1, rule: brand, keepWithNext: len(s.Blocks) > 0, newPage: s.NewPage, bookmark: title}, 0,
		l.text(title, style{bold, 10.5, brand}))
}

func (l *layout) block(b Block) {
	first := len(l.rows)
	gap := blockGap
	switch b := b.(type) {
	case Heading:
		gap = 7
		l.wide(row{keepWithNext: true}, 0, l.text(string(b), style{bold, 9, ink}))
	case Paragraph:
		l.wide(row{}, 0, l.text(string(b), style{regular, bodySize, ink}))
	case Notice:
		accent, background := b.Tone.colours()
		l.wide(row{padding: 4, background: background, bar: accent}, 12,
			l.text(b.Title, style{bold, 10.5, accent}), l.text(b.Text, style{regular, bodySize, ink}))
	case Facts:
		l.facts(b)
	case Grid:
		l.grid(b)
	case Table:
		l.table(b)
	case Pictures:
		l.pictures(b)
	}
	if first > 0 && l.rows[first-1].keepWithNext {
		gap /= 2
	}
	if first < len(l.rows) {
		l.rows[first].gap = gap
	}
}

func (l *layout) value(t Text, size float64) []shaped {
	st := style{size: size}
	st.colour, _ = t.Tone.colours()
	switch {
	case t.Code:
		st.cut, st.size = mono, size*0.92
	case t.Tone != "" && t.Tone != Muted:
		st.cut = bold
	}
	return append(l.text(t.Value, st), l.text(t.Note, style{regular, size - 1, muted})...)
}

func (l *layout) facts(facts Facts) {
	const labelWidth, valueX = 112.0, 120.0
	for i, f := range facts {
		l.rows = append(l.rows, row{padding: 2, rule: hairline, keepWithNext: i == 0 && len(facts) > 1, cells: []cell{
			{width: labelWidth, lines: wrap(l.text(f.Label, style{regular, bodySize, muted}), labelWidth)},
			{x: valueX, width: bodyWidth - valueX, lines: wrap(l.value(f.Text, bodySize), bodyWidth-valueX)},
		}})
	}
}

func (l *layout) grid(g Grid) {
	const between = 8.0
	n := max(g.Columns, 1)
	width := (bodyWidth+between)/float64(n) - between
	for some := range slices.Chunk(g.Facts, n) {
		r, size := row{padding: 1.5, rule: hairline}, bodySize
		if g.Fine {
			r, size = row{}, fineSize
		}
		for i, f := range some {
			text := append(l.text(f.Label, style{regular, fineSize, muted}), l.value(f.Text, size)...)
			r.cells = append(r.cells, cell{x: float64(i) * (width + between), width: width, lines: wrap(text, width)})
		}
		l.rows = append(l.rows, r)
	}
}

func (l *layout) table(t Table) {
	if len(t.Rows) == 0 {
		l.wide(row{}, 0, l.text(t.emptyText(), style{regular, bodySize, muted}))
		return
	}
	columns := t.allColumns()
	texts := make([][][]shaped, 1+len(t.Rows))
	for _, c := range columns {
		texts[0] = append(texts[0], l.text(c.Title, style{bold, tableSize, ink}))
	}
	for i, r := range t.Rows {
		for _, text := range r {
			texts[1+i] = append(texts[1+i], l.value(text, tableSize))
		}
	}
	padding := min(cellPadding, bodyWidth/8/float64(len(columns)))
	widths := columnWidths(texts, bodyWidth-2*padding*float64(len(columns)))
	var head *row
	for _, cells := range texts {
		r, x := row{padding: 1.5, rule: hairline, head: head}, padding
		for i, text := range cells {
			lines := wrap(text, widths[i])
			for k := range lines {
				lines[k].toRight = lines[k].toRight || columns[i].Numeric
			}
			r.cells = append(r.cells, cell{x: x, width: widths[i], lines: lines})
			x += widths[i] + 2*padding
		}
		if head == nil {
			r.background, r.keepWithNext, head = sunken, true, &r
		}
		l.rows = append(l.rows, r)
	}
}

// columnWidths shares a width among the columns of a table, whose first row has a text for each. Narrow columns
// get all that they need and wide ones equal shares of the rest. Words are broken only if they are very long,
// or if there is no other way.
func columnWidths(texts [][][]shaped, total float64) []float64 {
	const longWord = bodyWidth / 4
	n := len(texts[0])
	least, most := make([]float64, n), make([]float64, n)
	for _, cells := range texts {
		for i, text := range cells {
			word, paragraph := extent(text)
			least[i], most[i] = max(least[i], min(word, longWord)), max(most[i], paragraph, 1)
		}
	}
	widths := make([]float64, n)
	fill := func(share float64) (sum float64) {
		for i := range widths {
			widths[i] = max(least[i], min(share, most[i]))
			sum += widths[i]
		}
		return sum
	}
	if fill(0) > total {
		least, most = make([]float64, n), least
	}
	low, high := 0.0, total
	for high-low > 0.001 {
		if share := (low + high) / 2; fill(share) > total {
			high = share
		} else {
			low = share
		}
	}
	sum := fill(low)
	for i := range widths {
		widths[i] *= total / sum
	}
	return widths
}

func (l *layout) pictures(pictures Pictures) {
	const between = 12.0
	n := pictures.perRow()
	width := (bodyWidth - between*float64(n-1)) / float64(n)
	for some := range slices.Chunk(pictures, n) {
		r := row{gap: blockGap, frame: min(0.7*width, 135)}
		for i, p := range some {
			caption := append(l.text(p.Caption, style{bold, tableSize, ink}), l.text(p.Note, style{regular, tableSize - 0.5, muted})...)
			r.cells = append(r.cells, cell{x: float64(i) * (width + between), width: width, lines: wrap(caption, width), picture: p.Data})
		}
		l.rows = append(l.rows, r)
	}
}

// missingNotice tells the reader why some characters are shown by their code points.
func missingNotice(missing []rune) Notice {
	const listed = 40
	var points []string
	for _, r := range missing[:min(len(missing), listed)] {
		points = append(points, fmt.Sprintf("%U", r))
	}
	list := strings.Join(points, ", ")
	if len(missing) > listed {
		list += fmt.Sprintf(" and %d more", len(missing)-listed)
	}
	return Notice{Tone: Warning, Title: "Some characters could not be printed", Text: "No available font has these characters: " + list +
		". Each is shown by its Unicode code point in square brackets. The HTML version of this document contains the characters themselves."}
}
