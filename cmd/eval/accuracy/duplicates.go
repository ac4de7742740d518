package accuracy

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
)

const (
	million = 1_000_000
	// Of a million people born within 55 years, 50 share an ordinary date. Where unknown dates are written as 1 January, a
	// tenth of all may share 55 dates.
	ordinaryDate, commonDate = 50, 2_000
	// verificationCandidates is how many candidates a search without a shortlist asks for.
	verificationCandidates = 10
)

// Duplicates measures what the portrait and the date of birth add to the search for duplicates among a million customers.
func Duplicates(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Info("duplicates_selfie_missed_pct", "%", 1), figure.Goal("duplicates_missed_pct", "%", 1, "<=", 5),
		figure.Goal("duplicates_same_birth_missed_pct", "%", 1, "<=", 5), figure.Goal("duplicates_poor_missed_ratio", "ratio", 2, "<=", 1.0/3),
		figure.Goal("duplicates_poor_same_birth_missed_ratio", "ratio", 2, "<=", 1.0/3), figure.Goal("duplicates_time_ratio", "ratio", 2, "<=", 2),
		figure.Goal("duplicates_false_alarms_ratio", "ratio", 2, "<=", 1))
	if _, err := os.Stat(path.Join(o.Data, fairFaceDir)); err != nil {
		r.Skip(noData)
		return nil
	}
	e, err := rig.OpenEngine(0)
	if err != nil {
		return err
	}
	defer e.Close()
	r.Setup = fmt.Sprintf("model pack %s on ONNX Runtime %s", e.Pack().Name(), e.RuntimeVersion())

	c := &corpus{Engine: e, Data: o.Data, Fresh: o.Fresh, Progress: r.Progress}
	data, err := c.duplicateData(ctx, e.Pack())
	if err != nil {
		return err
	}
	d := &duplicates{Report: r, duplicateData: data, faces: e.Faces, match: &e.Pack().Calibration.Match}
	if err := d.misses(ctx); err != nil {
		return err
	}
	d.falseAlarms()
	return nil
}

// duplicates is one run of Duplicates.
type duplicates struct {
	*figure.Report
	*duplicateData
	faces *face.Analyser
	match *pack.MatchCalibration
}

// visit is the face of one verification.
type visit struct {
	calibrate.Sample           // the selfie
	mean             []float32 // nil if the portrait does not match
	isMatch          bool      // the rules would pass the face match
}

// visits pairs each selfie with the portrait at its index. portraits may be nil.
func (d *duplicates) visits(selfies, portraits []calibrate.Sample) []visit {
	all := make([]visit, len(selfies))
	for i, s := range selfies {
		all[i].Sample = s
		if portraits != nil {
			model := d.match.EmbeddingID
			all[i].mean = d.faces.Mean(face.Template{Model: model, Vector: s.Vector}, face.Template{Model: model, Vector: portraits[i].Vector})
			all[i].isMatch = cosine(s.Vector, portraits[i].Vector) >= d.match.Match
		}
	}
	return all
}

// compare returns the similarities of two visits' selfies and means. The latter is -1 if neither has a mean.
func (v *visit) compare(o *visit) (selfies, means float64) {
	selfies = cosine(v.Vector, o.Vector)
	if v.mean == nil && o.mean == nil {
		return selfies, -1
	}
	return selfies, cosine(v.best(), o.best())
}

func (v *visit) best() []float32 {
	if v.mean == nil {
		return v.Vector
	}
	return v.mean
}

func cosine(a, b []float32) (sum float64) {
	for i := range a {
		sum += float64(a[i]) * float64(b[i])
	}
	return sum
}

// isFound reports whether two visits reach one of the thresholds.
func isFound(t pack.DuplicateThresholds, selfies, means float64, hasSameBirth bool) bool {
	if selfies < t.Shortlist {
		return false
	}
	if hasSameBirth {
		return selfies >= t.BirthSelfie || means >= t.BirthMean
	}
	return selfies >= t.Selfie || means >= t.Mean
}

// missCounts counts the people whom each method misses.
type missCounts struct{ people, selfie, otherBirth, commonBirth, sameBirth int }

// misses enrols each held-out person's first visit beside a million synthetic faces, and searches for the second.
func (d *duplicates) misses(ctx context.Context) error {
	g, err := d.syntheticMillion(ctx)
	if err != nil {
		return err
	}
	defer g.Close()

	selfies, portraits := halve(d.selfies).heldOut, halve(d.portraits).heldOut
	printed := d.visits(selfies, portraits)
	var matched []visit
	for pair := range slices.Chunk(printed, 2) {
		if pair[0].isMatch && pair[1].isMatch {
			matched = append(matched, pair...)
		}
	}

	t := figure.Table{
		Title: "Returning faces missed among a million",
		Head:  []string{"pictures", "people", "selfie alone", "other date of birth", "same, shared by 2,000", "same, shared by 50"},
	}
	var counts []missCounts
	for _, row := range []struct {
		name   string
		visits []visit
	}{
		{"printed portraits", printed},
		{"those whose portraits both pass the face match", matched},
		{"portraits as on a chip", d.visits(selfies, d.chips)},
		{"poor selfies, printed portraits", d.visits(d.poor, portraits)},
		{"no portraits", d.visits(selfies, nil)},
	} {
		n, err := d.countMisses(ctx, g, row.visits)
		if err != nil {
			return err
		}
		share := func(missed int) string { return fmt.Sprintf("%d (%.1f %%)", missed, percent(missed, n.people)) }
		t.Add(row.name, fmt.Sprint(n.people), share(n.selfie), share(n.otherBirth), share(n.commonBirth), share(n.sameBirth))
		counts = append(counts, n)
	}
	d.Table(t)

	usual, poor := counts[0], counts[3]
	d.Measure("duplicates_selfie_missed_pct", percent(usual.selfie, usual.people))
	d.Measure("duplicates_missed_pct", percent(usual.otherBirth, usual.people))
	d.Measure("duplicates_same_birth_missed_pct", percent(usual.sameBirth, usual.people))
	d.Measure("duplicates_poor_missed_ratio", float64(poor.otherBirth)/float64(poor.selfie))
	d.Measure("duplicates_poor_same_birth_missed_ratio", float64(poor.sameBirth)/float64(poor.selfie))
	return d.timeSearches(ctx, g, selfies)
}

func percent(n, of int) float64 { return 100 * float64(n) / float64(of) }

// syntheticMillion returns a gallery of faces that are derived from the people of the fitting half.
func (d *duplicates) syntheticMillion(ctx context.Context) (*heldGallery, error) {
	var seeds [][]float32
	for _, s := range halve(d.selfies).fit {
		seeds = append(seeds, s.Vector)
	}
	o := &identification{Report: d.Report, pictures: &templateSet{Dim: len(seeds[0])}, match: d.match}
	o.generator = newFaceGenerator(openSetSeed, seeds, neighbourCount)
	g, err := o.newGallery()
	if err != nil {
		return nil, err
	}
	if err := o.enrolSynthetic(ctx, g, million, 0); err != nil {
		g.Close()
		return nil, err
	}
	return g, nil
}

// countMisses takes two visits of each person. One whom the synthetic faces push off the shortlist is missed.
func (d *duplicates) countMisses(ctx context.Context, g *heldGallery, visits []visit) (n missCounts, _ error) {
	alone, _ := d.match.DuplicateThreshold(pack.DefaultFPIR, million)
	ordinary := d.match.DuplicateThresholds(pack.DefaultFPIR, million, ordinaryDate)
	common := d.match.DuplicateThresholds(pack.DefaultFPIR, million, commonDate)
	for pair := range slices.Chunk(visits, 2) {
		selfies, means := pair[0].compare(&pair[1])
		probe := gallery.Template{Model: g.Model, Vector: pair[1].Vector}
		ahead, err := g.Search(ctx, probe, gallery.Query{K: pack.ShortlistSize, Min: max(selfies, ordinary.Shortlist)})
		if err != nil {
			return n, err
		}
		count := func(missed *int, isFound bool) {
			if !isFound || len(ahead) == pack.ShortlistSize {
				*missed++
			}
		}
		n.people++
		count(&n.selfie, selfies >= alone)
		count(&n.otherBirth, isFound(ordinary, selfies, means, false))
		count(&n.commonBirth, isFound(common, selfies, means, true))
		count(&n.sameBirth, isFound(ordinary, selfies, means, true))
	}
	return n, nil
}

// timeSearches times the gallery's search with and without the shortlist, in turns, so that other load slows both alike.
func (d *duplicates) timeSearches(ctx context.Context, g *heldGallery, probes []calibrate.Sample) error {
	alone, _ := d.match.DuplicateThreshold(pack.DefaultFPIR, million)
	queries := []gallery.Query{
		{K: verificationCandidates, Min: alone},
		{K: pack.ShortlistSize, Min: d.match.DuplicateThresholds(pack.DefaultFPIR, million, million).Shortlist},
	}
	var took [2][]time.Duration
	for _, p := range probes {
		for i, q := range queries {
			start := time.Now()
			if _, err := g.Search(ctx, gallery.Template{Model: g.Model, Vector: p.Vector}, q); err != nil {
				return err
			}
			took[i] = append(took[i], time.Since(start))
		}
	}

	var medians [2]float64
	t := figure.Table{Title: "Time of the gallery's search among a million", Head: []string{"search", "median, ms"}}
	for i, name := range []string{"selfie alone", "with the shortlist"} {
		slices.Sort(took[i])
		medians[i] = 1000 * took[i][len(probes)/2].Seconds()
		t.Add(name, fmt.Sprintf("%.1f", medians[i]))
	}
	d.Table(t)
	d.Measure("duplicates_time_ratio", medians[1]/medians[0])
	return nil
}
