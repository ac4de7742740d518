package mrzscan

import (
	"context"
	"math"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// Line is a single MRZ line, read in isolation.
type Line struct {
	Format  mrz.Format
	Line    int // index in the format, from 0
	Text    string
	Greedy  string // text decoded without grammar or repair
	Quick   string // like Greedy, but from the MRZ model
	Repairs []mrz.Repair
}

// ReadLine reads a picture of a single MRZ line, using the format that fits best. ok is false if none fits.
func ReadLine(ctx context.Context, w *ocr.Work, p *picture.Picture) (line Line, ok bool) {
	whole := geom.Box{Centre: geom.XY(float64(p.Width)/2, float64(p.Height)/2), Along: geom.XY(1, 0), Long: float64(p.Width), Short: float64(p.Height)}
	s := newStackReader(w, p)
	e := s.emissions(ctx, w.General, ocr.Crop{Stretch: 1}, whole)[0]
	line.Greedy, _ = e.decodeGreedy()
	line.Quick, _ = s.emissions(ctx, w.MRZ, ocr.Crop{Stretch: 1}, whole)[0].decodeGreedy()
	best, read := math.Inf(-1), decodedLine{}
	for _, f := range mrz.Formats() {
		n := f.Length()
		if !isNearLength(line.Greedy, n) {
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
		return line, false
	}
	grammar := line.Format.Grammar(line.Line)
	if seen, clear := matchLines(p, []geom.Box{whole}, whole.Along, []decodedLine{read}, [][]mrz.Set{grammar}); clear {
		read = seen[0].mergeReading(read, line.Format, line.Line)
	}
	line.Text, line.Repairs = mrz.CorrectLine(line.Format, line.Line, read.text, read.alternatives)
	return line, true
}
