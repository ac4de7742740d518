// Package evaluation measures the face matching of model packs on labelled pictures, calibrates packs, and
// reports the result.
//
// It must never measure a calibration on the people to whom it was fitted, and never puts a picture or a template
// into a result.
package evaluation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

const (
	// maxPictures bounds memory: their templates of 512 values take 400 MB.
	maxPictures = 200_000
	// maxSuspects is the number of probable wrong labels of each kind that somebody may still check.
	maxSuspects = 200
)

// Config describes an evaluation.
type Config struct {
	Set *Dataset
	// Engine's pack is evaluated. It may be a draft if Calibrate is set.
	Engine *engine.Engine
	// Compare, if set, holds a second pack, which is measured on the same people.
	Compare *engine.Engine
	// Calibrate fits a new match calibration to some of the people, and measures it on the others.
	Calibrate bool
	Progress  func(done, total int)
	// Warn is told, before the models run, that the people suffice only for a part of a calibration.
	Warn func(text string)
}

// Result is the outcome of an evaluation.
type Result struct {
	// Pictures and People count what was usable. Aligned of the pictures were aligned faces already.
	Pictures int `json:"pictures"`
	Aligned  int `json:"aligned"`
	People   int `json:"people"`
	// These count the people of the three separate parts.
	NormalisationPeople int `json:"normalisation_people"`
	ThresholdPeople     int `json:"threshold_people"`
	MeasuredPeople      int `json:"measured_people"`
	// Packs holds the evaluated pack, and then the compared one.
	Packs    []Measurement `json:"packs"`
	Warnings []string      `json:"warnings"`

	Unusable   []Skipped `json:"unusable"`
	Duplicates []Pair    `json:"duplicates"`
	// Alike and Unlike are probable wrong labels. They stay in the rates, because removing the hardest pairs
	// would flatter the pack.
	Alike  []Pair `json:"alike"`
	Unlike []Pair `json:"unlike"`

	// Calibrated is the new pack, if one was asked for.
	Calibrated *pack.Pack `json:"-"`
}

// Pair names two pictures and their people.
type Pair struct {
	Files      [2]string `json:"files"`
	People     [2]string `json:"people"`
	Similarity float64   `json:"similarity"`
}

func newPair(a, b *embedded, similarity float64) Pair {
	return Pair{[2]string{a.File, b.File}, [2]string{a.Person, b.Person}, similarity}
}

// Run evaluates a pack. If the pictures cannot support the rates, the error wraps calibrate.ErrData, and a result
// may list the files that were of no use.
func Run(ctx context.Context, c Config) (*Result, error) {
	if n := len(c.Set.Pictures); n > maxPictures {
		return nil, &dataError{fmt.Sprintf("%d pictures are more than the limit of %d; use a random sample of the people", n, maxPictures)}
	}
	var labels []calibrate.Sample
	for _, p := range c.Set.Pictures {
		labels = append(labels, calibrate.Sample{Person: p.Person, Group: p.Group, Sex: p.Sex})
	}
	r := &Result{Unusable: append([]Skipped{}, c.Set.Skipped...), Warnings: []string{}, Duplicates: []Pair{}}
	use := purposeOf(c.Engine, c.Calibrate)
	if err := use.check(labels); err != nil { // before the models run for minutes
		return r, err
	}
	if !use.isMet(labels) {
		c.Warn(use.demand(labels))
	}
	engines := []*engine.Engine{c.Engine}
	if c.Compare != nil {
		engines = append(engines, c.Compare)
	}
	all, err := embedAll(ctx, c.Set, engines, c.Progress)
	if err != nil {
		return nil, err
	}
	pictures := r.keepUsable(all)
	slices.SortStableFunc(pictures, func(a, b embedded) int { // wrong labels are sought among neighbours
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Sex, b.Sex), cmp.Compare(a.Person, b.Person))
	})
	return r, r.evaluate(ctx, pictures, engines, c.Calibrate)
}

func purposeOf(e *engine.Engine, calibrates bool) purpose {
	switch {
	case !calibrates:
		return measuring
	case e.Pack().IsDraft():
		return calibratingDraft
	}
	return recalibrating
}

func (r *Result) evaluate(ctx context.Context, pictures []embedded, engines []*engine.Engine, calibrates bool) (err error) {
	samples := samplesOf(pictures, 0)
	if err := purposeOf(engines[0], calibrates).check(samples); err != nil {
		return err
	}
	r.Pictures, r.People = len(pictures), countPeople(samples)
	for _, p := range pictures {
		if p.isAligned {
			r.Aligned++
		}
	}
	dataSet := fmt.Sprintf("own pictures: %d of %d people, fingerprint %x", r.Pictures, r.People, fingerprint(pictures))
	for i, e := range engines {
		p, samples := e.Pack(), samplesOf(pictures, i)
		if calibrates && i == 0 {
			if r.Calibrated, samples, err = r.fit(ctx, p, samples, dataSet); err != nil {
				return err
			}
			p = r.Calibrated
		}
		if i == 0 {
			if err := r.findSuspects(ctx, pictures, samples); err != nil {
				return err
			}
		}
		if calibrates {
			_, samples = splitForMeasurement(samples)
		} else if p.Calibration.Match.DataSet == dataSet {
			r.warn("%s was calibrated on these pictures, so they do not test it; use pictures of other people.", p.Name())
		}
		m, err := measure(ctx, p, samples)
		if err != nil {
			return err
		}
		r.MeasuredPeople, r.Packs = countPeople(samples), append(r.Packs, m)
	}
	r.addWarnings(samples)
	return nil
}

func samplesOf(pictures []embedded, engine int) []calibrate.Sample {
	samples := make([]calibrate.Sample, len(pictures))
	for i, p := range pictures {
		samples[i] = calibrate.Sample{Person: p.Person, Group: p.Group, Sex: p.Sex, Vector: p.vectors[engine]}
	}
	return samples
}

// fingerprint identifies a set of pictures without naming any.
func fingerprint(pictures []embedded) []byte {
	var sum [sha256.Size]byte
	for _, p := range pictures {
		for i, b := range p.digest {
			sum[i] ^= b
		}
	}
	return sum[:6]
}

func (r *Result) findSuspects(ctx context.Context, pictures []embedded, samples []calibrate.Sample) error {
	alike, unlike, err := calibrate.Suspects(ctx, samples, maxSuspects)
	pairs := func(suspects []calibrate.Suspect) []Pair {
		list := []Pair{}
		for _, s := range suspects {
			list = append(list, newPair(&pictures[s.A], &pictures[s.B], s.Similarity))
		}
		return list
	}
	r.Alike, r.Unlike = pairs(alike), pairs(unlike)
	return err
}

func (r *Result) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

func (r *Result) addWarnings(samples []calibrate.Sample) {
	// The built-in recognisers miss a few per cent of press photographs.
	const implausibleFNMR = 0.2
	for _, m := range r.Packs {
		for _, g := range m.FalseMatches {
			if g.Verdict == Above && (g.Group == "" || g.Sex == "") {
				r.warn("%s makes more false matches than it publishes: %s per 1,000 for %s, against %s.",
					m.Pack, perThousand(g.Rate), groupName(g.Group, g.Sex), perThousand(m.match().PublishedFMR))
			}
		}
		if n := len(m.Misses); n > 0 && m.Misses[n-1].Rate > implausibleFNMR {
			r.warn("%s misses %s of the pairs of one person. Check the labels, and the recipe's colour, mean and std.", m.Pack, percent(m.Misses[n-1].Rate))
		}
	}
	if len(r.Packs[0].Misses) == 0 {
		r.warn("No measured person has two pictures, so it is unknown how often honest customers are missed, " +
			"and wrong pre-processing would go unnoticed. Add a second picture of each person.")
	}
	if !slices.ContainsFunc(samples, func(s calibrate.Sample) bool { return s.Group != "" }) {
		r.warn("The pictures have no groups. The rates are lower than those of an impostor who picks the document of somebody similar.")
	}
	if n := len(r.Alike) + len(r.Unlike); n > 0 {
		r.warn("Probable wrong labels: %d. They count in the rates; check them, correct the labels and run this again.", n)
	}
	if r.Pictures > calibrate.SuspectBlock {
		r.warn("Wrong labels were sought only within blocks of %d pictures.", calibrate.SuspectBlock)
	}
}
