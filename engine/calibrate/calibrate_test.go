package calibrate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const dimension = 48

// population returns people of two groups and two sexes. bias is how far group b is shifted along the first axis,
// which makes its members look alike.
func population(seed uint64, people, pictures int, bias float64) []Sample {
	r := rand.New(rand.NewPCG(seed, 0))
	var samples []Sample
	for person := range people {
		face := make([]float64, dimension)
		for i := range face {
			face[i] = r.NormFloat64()
		}
		face[0] += bias * float64(person%2)
		for range pictures {
			v := make([]float32, dimension)
			for i := range v {
				v[i] = float32(face[i] + 0.5*r.NormFloat64())
			}
			length := float32(math.Sqrt(float64(dot(v, v))))
			for i := range v {
				v[i] /= length
			}
			samples = append(samples, Sample{fmt.Sprint(seed, "/", person), []string{"a", "b"}[person%2], []string{"f", "m"}[person/2%2], v})
		}
	}
	return samples
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestRatesHoldForOtherPeople(t *testing.T) {
	ctx := t.Context()
	m := must(Match(ctx, population(1, 800, 2, 3), "test"))
	others := population(2, 1600, 1, 3)
	within, all := must(WithinGroups(ctx, others)), must(AllImpostors(ctx, others))
	if got := within.Rate(m.Match) / MatchFMR; got < 0.7 || got > 1.3 {
		t.Errorf("the FMR within groups is %.2f times the published one", got)
	}
	published, _ := m.SearchFMR(m.Match)
	if got := all.Rate(m.Match) / published; got < 0.7 || got > 1.3 || published > 0.8*MatchFMR {
		t.Errorf("the FMR of searches is %.2f times the published %g", got, published)
	}
	if m.GenuinePairs != 800 || !(m.Review < m.Match && m.Match < m.Duplicate) || m.TAR[0].Rate < 1-reviewFNMR {
		t.Errorf("%d mated pairs, thresholds and TAR %v", m.GenuinePairs, m.TAR)
	}
}

func TestTailOfANormalDistribution(t *testing.T) {
	d, r := newDistribution(), rand.New(rand.NewPCG(1, 0))
	for range 1_000_000 {
		d.add(float32(0.1 * r.NormFloat64()))
	}
	table := must(d.Table(1e-8))
	last := table.FMR[len(table.FMR)-1]
	if last.Rate != 1e-8 || math.Abs(last.Score-0.5612) > 0.01 || math.Abs(table.MeasuredTo-0.386) > 0.01 {
		t.Errorf("the table ends at %v, and is measured to %g", last, table.MeasuredTo)
	}
}

func TestNormalisationEvensOutGroups(t *testing.T) {
	ctx := t.Context()
	fit, rest := Split(population(1, 1600, 1, 5), 0.5, "test")
	n := must(FitNormalisation(ctx, fit, 2))
	if math.Abs(float64(n.Components[0][0])) < 0.98 || n.Scales[0] > 0.7 || n.Scales[1] < 0.9 {
		t.Errorf("the first component is %v, and the scales are %v", n.Components[0], n.Scales)
	}
	shareOfB := func(samples []Sample) float64 {
		rows := must(GroupRates(ctx, samples, must(WithinGroups(ctx, samples)).Threshold(0.01)))
		return float64(rows[5].FalseMatches) / float64(rows[8].FalseMatches)
	}
	if before, after := shareOfB(rest), shareOfB(Normalise(rest, n)); before < 0.95 || after < 0.3 || after > 0.7 {
		t.Errorf("group b has %.2f of the false matches before, and %.2f after", before, after)
	}
}

func TestGroupRates(t *testing.T) {
	samples := population(1, 200, 2, 3)
	rows := must(GroupRates(t.Context(), samples, 0.35))
	var names []string
	for _, r := range rows {
		names = append(names, r.Group+"/"+r.Sex)
		assert.Less(t, r.Low, r.Rate, "Low")
		assert.Less(t, r.Rate, r.High, "Rate")
	}
	if want := []string{"a/f", "a/m", "b/f", "b/m", "a/", "b/", "/f", "/m", "/"}; !slices.Equal(names, want) {
		t.Fatalf("rows %v, want %v", names, want)
	}
	within := must(WithinGroups(t.Context(), samples))
	if all := rows[8]; all.People != 200 || all.Pairs != 4*(100*99/2-50) || all.FalseMatches != within.Count(0.35) {
		t.Errorf("everybody: %+v, but %d pairs reach the threshold", all, within.Count(0.35))
	}
	if again := must(GroupRates(t.Context(), samples, 0.35)); !reflect.DeepEqual(again, rows) {
		t.Error("the intervals are not reproducible")
	}
	if none := must(GroupRates(t.Context(), samples, 0.99))[8]; none.Rate != 0 || none.High == 0 {
		t.Errorf("without a false match: %+v", none)
	}
}

func TestDET(t *testing.T) {
	curves := must(DET(t.Context(), population(1, 200, 2, 3)))
	require.Len(t, curves, 3, "curves")
	require.Equal(t, 200, curves[0].MatedPairs, "curves[0].MatedPairs")
	require.Equal(t, curves[1].ImpostorPairs+curves[2].ImpostorPairs, curves[0].ImpostorPairs, "curves[0].ImpostorPairs")
	for _, c := range curves {
		for i, p := range c.Points[1:] {
			if before := c.Points[i]; p.Threshold <= before.Threshold || p.FMR >= before.FMR || p.FNMR < before.FNMR {
				t.Errorf("group %q: %v follows %v", c.Group, p, before)
			}
		}
	}
}

func TestManyPicturesAreSampled(t *testing.T) {
	const n = 100_000
	if pairs := n * (blockSize(make([]Sample, n)) - 1) / 2; pairs > maxPairs {
		t.Errorf("%d pairs", pairs)
	}
	seen, pairs := map[int]bool{}, 0
	err := compareImpostors(t.Context(), peopleOf(population(1, 100, 1, 0)), 10, func(a, b int, _ float32) { seen[a], seen[b], pairs = true, true, pairs+1 })
	if err != nil || len(seen) != 100 || pairs != 10*45 {
		t.Errorf("%d people in %d pairs, %v", len(seen), pairs, err)
	}
}

func TestUnsuitableSamples(t *testing.T) {
	with := func(v []float32) []Sample { return append(population(1, 500, 1, 0), Sample{Person: "odd", Vector: v}) }
	same := population(1, 500, 1, 0)
	for i := range same {
		same[i].Vector = same[0].Vector
	}
	for name, samples := range map[string][]Sample{
		"none": nil, "too few": population(1, 20, 1, 0), "all the same": same, "another dimension": with([]float32{1}),
		"not a number": with(slices.Repeat([]float32{float32(math.NaN())}, dimension)),
	} {
		if _, err := Match(t.Context(), samples, "test"); !errors.Is(err, ErrData) {
			t.Errorf("%s: Match: %v", name, err)
		}
		if _, err := FitNormalisation(t.Context(), samples, DefaultComponents); !errors.Is(err, ErrData) {
			t.Errorf("%s: FitNormalisation: %v", name, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Match(ctx, population(1, 500, 1, 0), "test"); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}
