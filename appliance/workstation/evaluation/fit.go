package evaluation

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math"
	"strconv"

	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

const (
	// fittedShare of the people calibrate a pack, and the others measure it.
	fittedShare = 2.0 / 3
	// normalisationShare of the fitted people give the normalisation, and the others the thresholds.
	normalisationShare = 0.35
	// minMeasuredPairs is the number of pairs without a false match that shows a rate below 1 in 1,000, by the
	// rule of three.
	minMeasuredPairs = 3000
)

// dataError reports pictures that cannot support an evaluation.
type dataError struct{ text string }

func (e *dataError) Error() string { return e.text }
func (e *dataError) Unwrap() error { return calibrate.ErrData }

func splitForMeasurement(samples []calibrate.Sample) (fitted, measured []calibrate.Sample) {
	return calibrate.Split(samples, fittedShare, "measurement")
}

func countPeople(samples []calibrate.Sample) int {
	people := map[string]bool{}
	for _, s := range samples {
		people[s.Person] = true
	}
	return len(people)
}

// countPairsOfPeople returns the pairs within groups and sexes. It counts people, because more pictures of the
// same few people say little about impostors.
func countPairsOfPeople(samples []calibrate.Sample) (pairs int) {
	seen, cells := map[string]bool{}, map[[2]string]int{}
	for _, s := range samples {
		if cell := [2]string{s.Group, s.Sex}; !seen[s.Person] {
			seen[s.Person] = true
			pairs += cells[cell]
			cells[cell]++
		}
	}
	return pairs
}

// checkEnoughPeople refuses too few people, and says how many are needed.
func checkEnoughPeople(samples []calibrate.Sample, calibrates bool) error {
	purpose, share := "measure", float64(countPairsOfPeople(samples))/minMeasuredPairs
	alone := math.Sqrt(2 * minMeasuredPairs) // the people that one group needs
	if calibrates {
		fitted, measured := splitForMeasurement(samples)
		purpose, alone = "calibrate", math.Sqrt(2*calibrate.MinImpostorPairs)/fittedShare
		share = min(float64(countPairsOfPeople(fitted))/calibrate.MinImpostorPairs, float64(countPairsOfPeople(measured))/minMeasuredPairs)
	}
	if share >= 1 {
		return nil
	}
	cells := map[[2]string]bool{}
	for _, s := range samples {
		cells[[2]string{s.Group, s.Sex}] = true
	}
	// Pairs grow with the square of the people. The margin covers unusable pictures and an uneven split.
	const margin, minForEstimate = 1.1, 0.05
	people := countPeople(samples)
	needed := alone * math.Sqrt(float64(max(1, len(cells))))
	if share > minForEstimate {
		needed = float64(people) / math.Sqrt(share)
	}
	return &dataError{fmt.Sprintf("too few people to %s a false match rate of 1 in 1,000: found %d, and about %.0f are needed "+
		"(combinations of group and sex: %d); add people, with one folder for each or a labels.csv",
		purpose, people, 10*math.Ceil(needed*margin/10), max(1, len(cells)))}
}

// fit calibrates a pack, and returns it with all samples as it would have made them. A pack that is already
// calibrated keeps its templates, so that a cluster need not compute them again.
func (r *Result) fit(ctx context.Context, p *pack.Pack, samples []calibrate.Sample, dataSet string) (*pack.Pack, []calibrate.Sample, error) {
	fitted, _ := splitForMeasurement(samples)
	normalisation := p.Calibration.Match.Normalisation
	forNormalisation, forThresholds := calibrate.Split(fitted, normalisationShare, "normalisation")
	if p.IsDraft() {
		n, err := calibrate.FitNormalisation(ctx, forNormalisation, calibrate.DefaultComponents)
		if err == nil && countPairsOfPeople(forThresholds) >= calibrate.MinImpostorPairs {
			normalisation, r.NormalisationPeople = n, countPeople(forNormalisation)
			samples, fitted = calibrate.Normalise(samples, n), calibrate.Normalise(forThresholds, n)
		} else {
			r.warn("The pictures do not suffice for a normalisation, which evens out the rates of the groups. It takes 800 people, or more with many groups.")
		}
	}
	r.ThresholdPeople = countPeople(fitted)
	m, err := calibrate.Match(ctx, fitted, dataSet)
	if err != nil {
		return nil, nil, err
	}
	if m.GenuinePairs < calibrate.MinMatedPairs {
		r.warn("The threshold below which a customer is rejected, %.3f, was checked on only %d pairs of one person's pictures. "+
			"It takes %.0f to show that it rejects at most 1 %% of honest customers; add more people with two or more pictures.",
			m.Review, m.GenuinePairs, calibrate.MinMatedPairs)
	}
	m.EmbeddingID, m.Normalisation = p.Calibration.Match.EmbeddingID, normalisation
	_, measured := splitForMeasurement(samples)
	if m.Groups, err = calibrate.GroupRates(ctx, measured, m.Match); err != nil {
		return nil, nil, err
	}
	calibrated, err := p.WithMatch(*m)
	if err == nil && !p.IsDraft() { // a cluster tells packs apart by their names
		sum := sha256.Sum256([]byte(dataSet + strconv.FormatFloat(m.Match, 'f', -1, 64)))
		calibrated.Version += fmt.Sprintf(".%x", sum[:3])
	}
	return calibrated, samples, err
}
