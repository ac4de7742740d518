// Package calibrate derives a pack's match calibration from labelled face templates: the normalisation, the false
// match rates of comparisons and searches, the default thresholds, and the error rates by group.
//
// It is pure statistics, and its results depend only on its input. Time and memory are bounded, because above a
// limit it compares a sample of the pairs.
package calibrate

import (
	"context"
	"errors"
	"fmt"

	"gatehouse/engine/pack"
)

// ErrData reports that the samples cannot support the requested statistic.
var ErrData = errors.New("cannot calibrate")

// The rates at the default thresholds.
const (
	// MatchFMR is the rate at which two people of one group and sex pass as one.
	MatchFMR = 1e-3
	// reviewFMR and reviewFNMR both limit the threshold below which a face is somebody else's.
	reviewFMR    = 1e-2
	reviewFNMR   = 1e-2
	duplicateFMR = 1e-5 // of one template in a gallery
)

// MinImpostorPairs is the number of pairs within groups that Match needs: 20 false matches at MatchFMR.
const MinImpostorPairs = 20_000

const (
	// handful is the number of the worst mated pairs that never set the review threshold, because their labels may be wrong.
	handful = 5
	// MinMatedPairs is the number of mated pairs from which the review threshold rests on ten of them.
	MinMatedPairs = 10 / reviewFNMR
)

// The tables reach down to these rates. An FPIR of 1e-6 among 100 million faces needs the second.
const (
	lowestComparisonFMR = 1e-6
	lowestSearchFMR     = 1e-14
)

// Match calibrates finished templates. The caller sets EmbeddingID, and the Normalisation with which the templates
// were made. Groups is measured on the same samples; GroupRates measures it on others.
func Match(ctx context.Context, samples []Sample, dataSet string) (*pack.MatchCalibration, error) {
	within, err := WithinGroups(ctx, samples)
	if err != nil {
		return nil, err
	}
	if within.Pairs < MinImpostorPairs {
		return nil, fmt.Errorf("%w: %d pairs of different people of the same group and sex, but %d are needed; add people (one group needs 201)",
			ErrData, within.Pairs, MinImpostorPairs)
	}
	table, err := within.Table(lowestComparisonFMR)
	if err != nil {
		return nil, err
	}
	m := &pack.MatchCalibration{DataSet: dataSet, ImpostorPairs: within.Pairs, SafetyFactor: 1, FMR: table.FMR, MeasuredTo: table.MeasuredTo}
	m.Match, m.Review = roundScore(m.MatchThreshold(MatchFMR)), roundScore(m.MatchThreshold(reviewFMR))
	if m.Search, err = Search(ctx, samples, dataSet); err != nil {
		return nil, err
	}
	m.Duplicate = DuplicateThreshold(m)
	mated, err := Mated(ctx, samples)
	if err != nil {
		return nil, err
	}
	if m.GenuinePairs = mated.Pairs; mated.Pairs > 0 {
		if missed := max(reviewFNMR, (handful+0.5)/float64(mated.Pairs)); missed < 0.5 {
			m.Review = min(m.Review, roundScore(mated.Threshold(1-missed)-binWidth))
		}
		m.TAR = TrueAcceptRates(mated, m)
	}
	m.Groups, err = GroupRates(ctx, samples, m.Match)
	return m, err
}

// Include raises m's rates and its match threshold so that they also hold for another kind of picture, of which there are too few
// to count rare false matches. It takes the similarities within groups to be normally distributed, with a margin for that.
// The review threshold stays, because it protects honest customers from a rejection.
func Include(m *pack.MatchCalibration, within *Distribution) error {
	const minPairs = 1000
	if within.Pairs < minPairs {
		return fmt.Errorf("%w: %d pairs of different people of the same group and sex, but %d are needed", ErrData, within.Pairs, minPairs)
	}
	for i, p := range m.FMR {
		m.FMR[i].Score = max(p.Score, within.NormalThreshold(p.Rate))
	}
	m.ImpostorPairs, m.MeasuredTo = m.ImpostorPairs+within.Pairs, min(m.MeasuredTo, within.Threshold(minCount/float64(within.Pairs)))
	m.Match = roundScore(m.MatchThreshold(MatchFMR))
	return nil
}

// Search calibrates searches on all pairs of different people.
func Search(ctx context.Context, samples []Sample, dataSet string) (*pack.SearchCalibration, error) {
	all, err := AllImpostors(ctx, samples)
	if err != nil {
		return nil, err
	}
	table, err := all.Table(lowestSearchFMR)
	if err != nil {
		return nil, err
	}
	return &pack.SearchCalibration{DataSet: dataSet, ImpostorPairs: all.Pairs, Method: TailMethod, RateTable: table}, nil
}

// DuplicateThreshold returns the default Duplicate threshold for a calibration's Search and Match.
func DuplicateThreshold(m *pack.MatchCalibration) float64 {
	threshold, _ := m.SearchThreshold(duplicateFMR, 1)
	return max(m.Match, roundScore(threshold))
}

// TrueAcceptRates returns the share of mated pairs that reach each default threshold.
func TrueAcceptRates(mated *Distribution, m *pack.MatchCalibration) []pack.RatePoint {
	var rates []pack.RatePoint
	for _, score := range []float64{m.Review, m.Match, m.Duplicate} {
		rates = append(rates, pack.RatePoint{Score: score, Rate: roundRate(mated.Rate(score))})
	}
	return rates
}
