package pilot

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/engine/gallery"
)

// searchBatch is the number of selfies that share a pass over the gallery.
const searchBatch = 32

// sameFace ties a row to the first row with its face.
type sameFace struct {
	first      *row // nil if this is the first
	similarity float64
	isOther    bool // the two have different identities
}

// Duplicates counts the faces that appear under several identities.
type Duplicates struct {
	Faces int `json:"faces"`
	// Pairs counts the rows whose face an earlier row has under another identity, and ExpectedFalse how many chance would give.
	Pairs         int     `json:"pairs"`
	ExpectedFalse float64 `json:"expected_false_pairs"`
	Searched      int     `json:"searched"`
	Threshold     float64 `json:"threshold"`
}

// findDuplicates searches each selfie among the earlier ones, at the threshold of a node with that many customers. Like a
// node, it uses the exact search, which takes less time for 100,000 faces than building an index does.
func (p *pilot) findDuplicates(ctx context.Context) error {
	rows := judged(p.verifications)
	match, d := &p.Engine.Pack().Calibration.Match, &p.report.Duplicates
	g, err := gallery.New(gallery.Config{
		Name:      "pilot",
		Model:     match.EmbeddingID,
		Dimension: p.Engine.Faces.Dimension(),
		Workers:   p.Engine.Cores(),
		Vector: func(line uint64) ([]float32, error) {
			rec, err := p.journal.read(p.rowAt(line).at)
			if err != nil {
				return nil, err
			}
			return rec.Selfie.floats(), nil
		},
	})
	if err != nil {
		return err
	}
	defer g.Close()
	d.Threshold, _ = match.DuplicateThreshold(p.Rules.settings.searchFPIR(), max(1, len(rows)))
	for done := 0; done < len(rows); done += searchBatch {
		p.Progress("search for duplicates", done, len(rows), 0)
		if err := p.search(ctx, g, rows[done:min(done+searchBatch, len(rows))]); err != nil {
			return err
		}
	}
	faces := map[*row]bool{}
	for _, r := range rows {
		if r.sameFace.isOther {
			faces[r.sameFace.first] = true
			d.Pairs++
		}
	}
	d.Faces = len(faces)
	rate, _ := match.SearchFMR(d.Threshold)
	d.ExpectedFalse = rate * float64(d.Searched*(d.Searched-1)/2)
	return nil
}

// search enrols some rows, and searches for them. Only the first row of a face stays in the gallery, so that a stand-in
// picture in thousands of rows does not give millions of pairs.
func (p *pilot) search(ctx context.Context, g *gallery.Gallery, rows []*row) error {
	var lines []uint64
	var probes []gallery.Template
	for _, r := range rows {
		rec, err := p.journal.read(r.at)
		if err != nil {
			return err
		}
		if len(rec.Selfie) == 0 {
			continue
		}
		probe := gallery.Template{Model: g.Model, Vector: rec.Selfie.floats()}
		if err := g.Enrol(uint64(r.line), probe); err != nil {
			return err
		}
		lines, probes = append(lines, uint64(r.line)), append(probes, probe)
	}
	if len(probes) == 0 {
		return nil
	}
	p.report.Duplicates.Searched += len(probes)
	found, err := g.SearchBatch(ctx, probes, gallery.Query{K: searchBatch + 1, Min: p.report.Duplicates.Threshold})
	if err != nil {
		return err
	}
	for i, line := range lines {
		best := slices.IndexFunc(found[i], func(c gallery.Candidate) bool { return c.Number < line && p.rowAt(c.Number).sameFace.first == nil })
		if best < 0 {
			continue
		}
		if err := cmp.Or(p.link(p.rowAt(line), found[i][best]), g.Remove(line)); err != nil {
			return err
		}
	}
	return nil
}

func (p *pilot) link(r *row, c gallery.Candidate) error {
	first := p.rowAt(c.Number)
	own, err := p.journal.read(r.at)
	if err != nil {
		return err
	}
	earlier, err := p.journal.read(first.at)
	if err != nil {
		return err
	}
	r.sameFace = sameFace{first, c.Similarity, person.Differ(own.Identity, earlier.Identity) != person.SameIdentity}
	return nil
}

func (p *pilot) rowAt(line uint64) *row {
	i, _ := slices.BinarySearchFunc(p.rows, int(line), func(r row, line int) int { return r.line - line })
	return &p.rows[i]
}
