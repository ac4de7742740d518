package accuracy

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"testing"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/pack"
	"gatehouse/engine/specimen"
)

// somePictures returns picture names for 30 people with three pictures and 61 with one.
func somePictures() (names []string) {
	for who := range 91 {
		for k := range yesInt(who < 30, 3, 1) {
			names = append(names, fmt.Sprintf("%02d/%d.jpg", who, k))
		}
	}
	return names
}

func yesInt(holds bool, then, otherwise int) int {
	if holds {
		return then
	}
	return otherwise
}

func TestSplit(t *testing.T) {
	names := somePictures()
	d := divide(names, 1)
	if len(d.people) != 30 || len(d.fillers) != 30 || len(d.loners) != 31 {
		t.Fatalf("%d people, %d fillers, %d loners", len(d.people), len(d.fillers), len(d.loners))
	}
	s := d.split(1, 0)
	if len(s.enrolled) != 15+30 || len(s.mated) != 15 || len(s.strangers) != 15+31 {
		t.Fatalf("%d enrolled, %d mated, %d strangers", len(s.enrolled), len(s.mated), len(s.strangers))
	}
	who := func(picture int) string { return names[picture][:2] }
	seen := map[string]bool{}
	for i, p := range s.enrolled {
		if seen[who(p)] {
			t.Errorf("%s is enrolled twice", who(p))
		}
		seen[who(p)] = true
		if i < len(s.mated) && (who(s.mated[i]) != who(p) || s.mated[i] == p) {
			t.Errorf("%s is searched for with %s", names[p], names[s.mated[i]])
		}
	}
	for _, p := range s.strangers {
		if seen[who(p)] {
			t.Errorf("%s is enrolled, or searched for twice as a stranger", who(p))
		}
		seen[who(p)] = true
	}
	if len(seen) != 91 {
		t.Errorf("%d of 91 people have a part", len(seen))
	}
	if again := divide(names, 1).split(1, 0); !slices.Equal(again.enrolled, s.enrolled) || !slices.Equal(again.mated, s.mated) ||
		!slices.Equal(again.strangers, s.strangers) {
		t.Error("the same seed splits otherwise")
	}
	if other := d.split(1, 1); slices.Equal(other.enrolled[:15], s.enrolled[:15]) {
		t.Error("another split is the same")
	}
}

func TestOpenSetRates(t *testing.T) {
	mated := []attempt{{0.9, true}, {0.5, true}, {0.8, false}, {0.7, true}}
	for threshold, want := range map[float64]float64{0.5: 0.25, 0.51: 0.5, 0.9: 0.75, 0.91: 1} {
		if got := missRate(mated, threshold); got != want {
			t.Errorf("missed at %g: %g, want %g", threshold, got, want)
		}
	}
	var strangers []attempt
	for i := range 200 {
		strangers = append(strangers, attempt{score: float64(i*77%200) / 200})
	}
	for share, want := range map[float64]float64{0: 0, 0.001: 0, 0.01: 0.01, 0.013: 0.01, 0.1: 0.1} {
		at := thresholdFor(strangers, share)
		if got := falsePositiveRate(strangers, at); got != want {
			t.Errorf("FPIR %g where %g is to be kept", got, share)
		}
		if got := falsePositiveRate(strangers, math.Nextafter(at, 0)); got <= share {
			t.Errorf("a lower threshold than %g keeps %g too", at, share)
		}
	}
	if a := (attempt{0.6, true}).among(0.7); a != (attempt{0.7, false}) {
		t.Errorf("a face more alike: %v", a)
	}
	if a := (attempt{0.6, true}).among(0.6); a != (attempt{0.6, true}) {
		t.Errorf("a face as alike, enrolled later: %v", a)
	}
}

// inventedPeople returns synthetic templates in two parts, as from two recognisers.
func inventedPeople(names []string, parts []int) *templateSet {
	t := &templateSet{Names: names, Dim: parts[0] + parts[1]}
	from := []*specimen.TemplateGenerator{specimen.NewTemplateGenerator(1, parts[0]), specimen.NewTemplateGenerator(2, parts[1])}
	for _, n := range names {
		var who, picture uint64
		fmt.Sscanf(n, "%d/%d.jpg", &who, &picture)
		for _, f := range from {
			for _, x := range f.Template(who, picture) {
				t.Vectors = append(t.Vectors, x/math.Sqrt2)
			}
		}
	}
	return t
}

func TestFaceGenerator(t *testing.T) {
	parts := []int{96, 32}
	var names []string
	for i := range 600 {
		names = append(names, fmt.Sprintf("%d/0.jpg", i))
	}
	people := inventedPeople(names, parts)
	for i := range names { // a mean that is not 0: all have something in common
		lean(people.Of(i)[:parts[0]])
		lean(people.Of(i)[parts[0]:])
	}
	var faces, others [][]float32
	for i := range 300 {
		faces, others = append(faces, people.Of(i)), append(others, people.Of(300+i))
	}
	for _, sight := range []int{40, len(faces)} {
		c := newFaceGenerator(3, faces, sight)
		rows := newRows(1001, people.Dim)
		c.generate(0, rows)
		for _, v := range rows {
			if squares := product(v, v); math.Abs(squares-1) > 1e-4 {
				t.Fatalf("a face has length %g", math.Sqrt(squares))
			}
		}
		later := newRows(7, people.Dim)
		c.generate(500, later)
		for i, v := range later {
			if !slices.Equal(v, rows[500+i]) {
				t.Fatalf("face %d is another when it is invented alone", 500+i)
			}
		}
		if slices.Equal(rows[0], rows[1]) {
			t.Error("two faces are one")
		}
		real, made := similarities(others, faces), similarities(others, rows)
		for _, share := range []float64{0.5, 0.1, 0.01} {
			// Here 0.017 apart at most; without the mean or with another spread far more.
			if a, b := real.Threshold(share), made.Threshold(share); math.Abs(a-b) > 0.025 {
				t.Errorf("%d in sight: %g of the pairs are above %.3f, of real ones above %.3f", sight, share, b, a)
			}
		}
	}
}

// lean biases a part of a template and renormalises it.
func lean(v []float32) {
	for k := range v {
		v[k] += float32(0.6 / math.Sqrt(float64(len(v))))
	}
	scale := float32(math.Sqrt(0.5 / product(v, v)))
	for k := range v {
		v[k] *= scale
	}
}

// Merging two searches gives the same result as searching one combined gallery.
func TestOpenSetSearch(t *testing.T) {
	ctx, parts := context.Background(), []int{96, 32}
	names := somePictures()
	o := &identification{Report: &figure.Report{Out: io.Discard, Progress: io.Discard}, pictures: inventedPeople(names, parts), division: divide(names, 1),
		match: &pack.MatchCalibration{EmbeddingID: "test", SafetyFactor: 1, FMR: []pack.RatePoint{{Score: 0.2, Rate: 0.1}, {Score: 0.8, Rate: 1e-6}}}}
	for n := range 2 {
		s, err := o.search(ctx, o.division.split(1, uint64(n)))
		if err != nil {
			t.Fatal(err)
		}
		o.splits = append(o.splits, s)
	}
	o.generator = newFaceGenerator(1, o.vectors(o.division.fillers), neighbourCount)
	for _, s := range o.splits {
		for i, p := range s.probes() {
			best, at := -2.0, 0
			for k, e := range s.enrolled {
				if like := product(o.pictures.Of(p), o.pictures.Of(e)); like > best {
					best, at = like, k
				}
			}
			if got := s.exact[i]; math.Abs(got.score-best) > 1e-6 || got.right != (i < s.mates() && at == i) || s.found[i] != uint64(at+1) {
				t.Fatalf("probe %d: %v, number %d, want %.6f, number %d", i, got, s.found[i], best, at+1)
			}
		}
	}
	const invented = 300
	var z *gallerySize
	if err := o.searchSynthetic(ctx, []int{100, invented}, func(n int, tops []float64) { z = o.sized(n, tops) }); err != nil {
		t.Fatal(err)
	}
	w, err := o.compareEngines(ctx, invented)
	if err != nil {
		t.Fatal(err)
	}
	if w.enrolled != z.enrolled() {
		t.Fatalf("%d in one gallery, %d in two", w.enrolled, z.enrolled())
	}
	for _, k := range append(z.others, z.fpirTarget) {
		if want := rated(w.exact[:w.mates], w.exact[w.mates:], k.threshold); k.rates[0] != want {
			t.Errorf("at an FPIR of %g: %v, want %v", k.target, k.rates[0], want)
		}
	}
	if fnir := z.rates[0].fnir; fnir == 0 || fnir == 1 {
		t.Errorf("an FNIR of %g tells nothing", fnir)
	}
}

func product(a, b []float32) (sum float64) {
	for i, x := range a {
		sum += float64(x) * float64(b[i])
	}
	return sum
}

// similarities returns the distribution of the similarities between some and others.
func similarities(some, others [][]float32) *histogram {
	all := newHistogram()
	for _, a := range some {
		for _, b := range others {
			all.Add(float32(product(a, b)))
		}
	}
	return all
}
