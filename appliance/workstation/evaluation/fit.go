package evaluation

import (
	"context"
	"crypto/sha256"
	"fmt"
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

func splitForNormalisation(fitted []calibrate.Sample) (forNormalisation, forThresholds []calibrate.Sample) {
	return calibrate.Split(fitted, normalisationShare, "normalisation")
}

// fit calibrates a pack, and returns it with all samples as it would have made them. A pack that is already
// calibrated keeps its templates, so that a cluster need not compute them again.
func (r *Result) fit(ctx context.Context, p *pack.Pack, samples []calibrate.Sample, dataSet string) (*pack.Pack, []calibrate.Sample, error) {
	fitted, _ := splitForMeasurement(samples)
	normalisation := p.Calibration.Match.Normalisation
	forNormalisation, forThresholds := splitForNormalisation(fitted)
	if p.IsDraft() {
		n, err := calibrate.FitNormalisation(ctx, forNormalisation, calibrate.DefaultComponents)
		if err == nil && countPairsOfPeople(forThresholds) >= calibrate.MinImpostorPairs {
			normalisation, r.NormalisationPeople = n, countPeople(forNormalisation)
			samples, fitted = calibrate.Normalise(samples, n), calibrate.Normalise(forThresholds, n)
		} else {
			r.warn("The pack has no normalisation, which evens out the rates of the groups.")
		}
	}
	r.ThresholdPeople = countPeople(fitted)
	m, err := calibrate.Match(ctx, fitted, dataSet)
	if err != nil {
		return nil, nil, err
	}
	if m.GenuinePairs < calibrate.MinMatedPairs {
		r.warn("The threshold below which a customer is rejected, %.3f, was checked on only %d pairs of one person's pictures, "+
			"so it may reject over 1 %% of honest customers.", m.Review, m.GenuinePairs)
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
