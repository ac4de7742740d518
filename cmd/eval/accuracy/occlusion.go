package accuracy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

const (
	occludedMRZs = 3000 // no error in this many means a rate below 0.1 % (rule of three)
	// firstHidden skips the specimens that were used to tune the rules for occluded characters.
	firstHidden = 6000
	intactMRZs  = 600
	// trustedBefore is the share of these intact MRZs that release 0.2.0 trusted: 585 of 600.
	trustedBefore = 0.975
)

// MRZs reads specimens of every format, flat and photographed, with a partly occluded or an intact MRZ.
// Occluded characters must never be guessed and trusted.
func MRZs(ctx context.Context, r *figure.Report, o rig.Options) error {
	n, whole := occludedMRZs, intactMRZs
	if o.Quick {
		n, whole = n/10, whole/10
	}
	if o.Rows > 0 {
		n, whole = o.Rows, o.Rows/5
	}
	r.Declare(
		figure.Goal("zone_hidden_trusted_wrong", fmt.Sprintf("of_%d", n), 0, "<=", 0),
		figure.Info("zone_hidden_trusted", fmt.Sprintf("of_%d", n), 0),
		figure.Info("zone_hidden_named", "ratio", 3),
		figure.Goal("zone_whole_trusted", "ratio", 3, ">=", 0.95*trustedBefore),
	)
	e, err := rig.OpenEngine(0)
	if err != nil {
		return err
	}
	defer e.Close()
	drawn, err := newMRZMaker(ctx)
	if err != nil {
		return err
	}
	read := func(what string, first, n int, hide bool) ([]mrzReading, error) {
		out := make([]mrzReading, n)
		return out, figure.Each(ctx, r.Progress, what, n, e.Workers(), func(ctx context.Context, i int) error {
			z, p, err := drawn.make(first+i, hide)
			if err != nil {
				return err
			}
			d, err := e.Documents.Read(ctx, p, document.Options{Today: drawn.today, Text: document.TextCompared})
			if err != nil {
				return err
			}
			z.trusted = d.Trusted
			if d.MRZ != nil {
				z.read = d.MRZ.Lines
			}
			out[i] = z
			return nil
		})
	}
	hidden, err := read("occluded MRZs", firstHidden+int(o.Seed), n, true)
	if err != nil {
		return err
	}
	t := figure.Table{Title: "Partly hidden MRZs", Head: []string{"occlusion", "MRZs", "exact", "trusted", "trusted and wrong"},
		Note: "Specimens of all formats, half of them photographed. Each occlusion covers one to five\ncharacters, some of which may still be legible."}
	var all mrzTally
	for _, by := range specimen.Obstructions() {
		var one mrzTally
		for _, z := range hidden {
			if z.by == by {
				one.add(z)
			}
			if z.by == by && z.trusted && !z.exact() || o.Verbose && z.by == by && !z.exact() {
				fmt.Fprintln(r.Out, z)
			}
		}
		all.merge(one)
		t.Add(one.row(string(by))...)
	}
	t.Add(all.row("all")...)
	r.Table(t)
	r.Measure("zone_hidden_trusted_wrong", float64(all.wrong))
	r.Measure("zone_hidden_trusted", float64(all.trusted))
	r.Measure("zone_hidden_named", float64(all.named)/float64(max(all.lost, 1)))

	plain, err := read("intact MRZs", int(o.Seed), whole, false)
	if err != nil {
		return err
	}
	var sum mrzTally
	for _, z := range plain {
		sum.add(z)
		if z.trusted && !z.exact() || o.Verbose && !z.trusted {
			fmt.Fprintln(r.Out, z)
		}
	}
	t = figure.Table{Title: "Fully visible MRZs", Head: t.Head}
	t.Add(sum.row("nothing")...)
	r.Table(t)
	r.Measure("zone_whole_trusted", float64(sum.trusted)/float64(whole))
	return nil
}

// mrzReading is the result for one specimen.
type mrzReading struct {
	number       int
	format       mrz.Format
	by           specimen.Obstruction
	photographed bool
	truth, read  []string
	trusted      bool
}

func (z mrzReading) exact() bool { return slices.Equal(z.read, z.truth) }

func (z mrzReading) String() string {
	s := fmt.Sprintf("%d %s %s photographed %t trusted %t", z.number, z.format, z.by, z.photographed, z.trusted)
	for i, line := range z.truth {
		s += "\n  truth  " + line
		if i < len(z.read) {
			s += "\n  read   " + z.read[i]
		}
	}
	return s
}

// mrzTally counts readings, and how many of the misread characters were reported as unread.
type mrzTally struct{ total, exact, trusted, wrong, lost, named int }

func (t *mrzTally) add(z mrzReading) {
	one := mrzTally{total: 1}
	if z.exact() {
		one.exact = 1
	}
	if z.trusted {
		one.trusted, one.wrong = 1, 1-one.exact
	}
	for i, line := range z.read {
		for k := range line {
			if i < len(z.truth) && k < len(z.truth[i]) && line[k] != z.truth[i][k] {
				one.lost++
				if line[k] == mrz.Unread {
					one.named++
				}
			}
		}
	}
	t.merge(one)
}

func (t *mrzTally) merge(o mrzTally) {
	t.total, t.exact, t.trusted = t.total+o.total, t.exact+o.exact, t.trusted+o.trusted
	t.wrong, t.lost, t.named = t.wrong+o.wrong, t.lost+o.lost, t.named+o.named
}

func (t *mrzTally) row(name string) []string {
	return []string{name, fmt.Sprint(t.total), fmt.Sprint(t.exact), fmt.Sprint(t.trusted), fmt.Sprint(t.wrong)}
}

// mrzMaker draws specimens.
type mrzMaker struct {
	portrait *picture.Picture
	font     []byte
	today    time.Time
}

func newMRZMaker(ctx context.Context) (*mrzMaker, error) {
	p, err := rig.Sample(ctx, "obama.jpg")
	if err != nil {
		return nil, err
	}
	font, err := assets.OCRB.Open()
	if err != nil {
		return nil, err
	}
	// A fixed day, so that every run draws the same specimens.
	return &mrzMaker{p.Resize(420, 420*p.Height/p.Width), font, time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)}, nil
}

// make draws specimen i: all formats in turn under each obstruction, then the
// same photographed.
func (m *mrzMaker) make(i int, hide bool) (z mrzReading, p *picture.Picture, err error) {
	formats, ways := specimen.Formats(), specimen.Obstructions()
	z.number, z.format = i, formats[i%len(formats)]
	round := i / len(formats)
	z.photographed = round/len(ways)%2 == 1
	seed := uint64(i)
	s, err := specimen.Draw(specimen.Options{Format: z.format, Seed: seed, Portrait: m.portrait, Today: m.today, Font: m.font})
	if err != nil {
		return z, nil, err
	}
	z.truth, p = s.Lines, s.Image
	if hide {
		z.by = ways[round%len(ways)]
		if p, err = s.ObstructMRZ(z.by, seed); err != nil {
			return z, nil, err
		}
	}
	if z.photographed {
		p, err = specimen.Photograph(p, seed)
	}
	return z, p, err
}
