package document

import (
	"context"
	"math"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Line is a single MRZ line, read in isolation.
type Line struct {
	Format  mrz.Format
	Line    int // index in the format, from 0
	Text    string
	Greedy  string // text decoded without grammar or repair
	Quick   string // like Greedy, but from the MRZ model; empty if the pack has none
	Repairs []mrz.Repair
}

// ReadLine reads a picture of a single MRZ line, using the format that fits best. ok is false if none fits.
func (r *Reader) ReadLine(ctx context.Context, p *picture.Picture) (line Line, ok bool, err error) {
	whole := box{c: vec{float64(p.Width) / 2, float64(p.Height) / 2}, u: vec{1, 0}, long: float64(p.Width), short: float64(p.Height)}
	e, err := r.text.emissions(ctx, p, whole, crop{stretch: 1})
	if err != nil {
		return line, false, err
	}
	greedy, _ := e.decodeGreedy()
	line.Greedy = greedy
	if r.mrzModel != nil {
		quick, err := r.mrzModel.emissions(ctx, p, whole, crop{stretch: 1})
		if err != nil {
			return line, false, err
		}
		line.Quick, _ = quick.decodeGreedy()
	}
	best, read := math.Inf(-1), decodedLine{}
	for _, f := range mrz.Formats() {
		n := f.Length()
		if !isNearLength(greedy, n) {
			continue
		}
		for i := range f.Lines() {
			d, fits := e.decode(f.Grammar(i))
			if !fits {
				continue
			}
			if score := d.score / float64(n); score > best {
				best, ok = score, true
				line.Format, line.Line, read = f, i, d
			}
		}
	}
	if !ok {
		return line, false, nil
	}
	grammar := line.Format.Grammar(line.Line)
	if seen, clear := matchLines(p, []box{whole}, whole.u, []decodedLine{read}, [][]mrz.Set{grammar}); clear {
		read = seen[0].mergeReading(read, line.Format, line.Line)
	}
	line.Text, line.Repairs = mrz.CorrectLine(line.Format, line.Line, read.text, read.alternatives)
	return line, true, nil
}
