package evaluation

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
	"gatehouse/store/testtier"
)

// syntheticPictures returns two similar unit vectors of each person, in two groups.
func syntheticPictures(people, dimension int) []embedded {
	random := rand.New(rand.NewPCG(1, 2))
	var all []embedded
	for person := range people {
		centre := make([]float64, dimension)
		for i := range centre {
			centre[i] = random.NormFloat64()
		}
		for n := range 2 {
			v, squares := make([]float32, dimension), 0.0
			for i := range v {
				v[i] = float32(centre[i] + 0.8*random.NormFloat64())
				squares += float64(v[i] * v[i])
			}
			for i := range v {
				v[i] /= float32(math.Sqrt(squares))
			}
			p := Picture{File: fmt.Sprintf("%d/%d.jpg", person, n), Person: fmt.Sprint(person), Group: []string{"<b>north", "south"}[person%2]}
			all = append(all, embedded{Picture: p, vectors: [][]float32{v}})
		}
	}
	return all
}

// draftEngine returns an engine whose pack is a draft. Its models never run.
func draftEngine(t *testing.T, dimension int) *engine.Engine {
	shared := enginetest.Cached(t)
	p := *shared.Pack()
	p.Calibration.Match, p.Models = pack.MatchCalibration{}, nil
	for _, m := range shared.Pack().Models {
		if m.Task == pack.FaceEmbed {
			m.Dimensions = dimension / len(shared.Pack().Find(pack.FaceEmbed))
		}
		p.Models = append(p.Models, m)
	}
	e, err := shared.WithPack(&p)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

func TestCalibrationHoldsOnOtherPeople(t *testing.T) {
	testtier.Full(t)
	const people, dimension = 900, 96
	pictures := syntheticPictures(people, dimension)
	pictures[10].vectors = pictures[20].vectors // a picture of person 10 is filed under person 5
	r := &Result{}
	if err := r.evaluate(t.Context(), pictures, []*engine.Engine{draftEngine(t, dimension)}, true); err != nil {
		t.Fatal(err)
	}
	if r.NormalisationPeople == 0 || r.NormalisationPeople+r.ThresholdPeople+r.MeasuredPeople != people {
		t.Errorf("the parts overlap: %s", r.Summary())
	}
	m := r.Packs[0]
	if all := m.FalseMatches[len(m.FalseMatches)-1]; all.Rate < 0.0005 || all.Rate > 0.002 || all.People != r.MeasuredPeople {
		t.Errorf("measured %+v", all)
	}
	if len(r.Alike) == 0 || r.Alike[0].People != [2]string{"5", "10"} || len(r.Unlike) != 1 || r.Unlike[0].People[0] != "5" {
		t.Errorf("wrong labels: %v, %v", r.Alike, r.Unlike)
	}
	file, err := r.Calibrated.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if p, err := pack.Open(file); err != nil || p.Calibration.Match.EmbeddingID != "own/"+p.RecogniserDigest()[:24]+"+mesh" {
		t.Errorf("the calibrated pack: %v", err)
	}
	page, err := r.HTML()
	require.NoError(t, err, "%s", page)
	assert.NotContains(t, string(page), "<b>")
	assert.Contains(t, string(page), "<title>&lt;b&gt;north</title>")
	assert.Contains(t, string(page), "(DET)")
	assert.NotContains(t, string(page), "NaN")
	assert.NotContains(t, string(page), "ZgotmplZ")
}

func TestTheNumbersInARefusalAreTheLastDemand(t *testing.T) {
	people := func(n int) []calibrate.Sample { return samplesOf(syntheticPictures(n, 1), 0) }
	for p, want := range map[purpose][]int{measuring: {140}, recalibrating: {1800, 510}, calibratingDraft: {2800, 510}} {
		err := p.check(people(20))
		require.ErrorIs(t, err, calibrate.ErrData)
		var asked []int
		for _, rest := range strings.Split(err.Error(), "about ")[1:] {
			var n int
			_, err := fmt.Sscan(rest, &n)
			require.NoError(t, err, "reading the number in %q", rest)
			asked = append(asked, n)
		}
		require.Equal(t, want, asked, "the numbers in %q", err)

		full, least := want[0], want[len(want)-1]
		assert.NoError(t, p.check(people(least)), "the least number")
		assert.ErrorContains(t, p.check(people(least*2/3)), fmt.Sprint("about ", full), "the demand on more people, who are still too few")
		assert.True(t, p.isMet(people(full)), "whether %d people suffice for everything", full)
		assert.Equal(t, p == measuring, p.isMet(people(full*2/3)), "whether two thirds of %d suffice", full)
	}
}

func TestUnusableAndIdenticalFilesAreListed(t *testing.T) {
	one, other := enginetest.Asset(t, "samples/obama.jpg"), enginetest.Asset(t, "samples/biden.jpg")
	set := &Dataset{Dir: t.TempDir(), Pictures: []Picture{{File: "absent", Person: "d"}}}
	for i, data := range [][]byte{one, one, other, other, []byte("text")} {
		set.Pictures = append(set.Pictures, Picture{File: fmt.Sprint(i), Person: "aabcd"[i : i+1]})
		if err := os.WriteFile(filepath.Join(set.Dir, fmt.Sprint(i)), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	all, err := embedAll(t.Context(), set, []*engine.Engine{enginetest.Cached(t)}, func(int, int) {})
	if err != nil {
		t.Fatal(err)
	}
	r := &Result{}
	if usable := r.keepUsable(all); len(usable) != 1 || usable[0].File != "0" || len(r.Unusable) != 2 || len(r.Duplicates) != 2 {
		t.Errorf("%d usable, %+v", len(usable), r)
	}
}

func TestVerdicts(t *testing.T) {
	for want, row := range map[Verdict]pack.GroupRate{
		Above: {Pairs: 500, Low: 0.002, High: 0.02}, TooFew: {Pairs: 500, High: 0.006},
		Below: {Pairs: 9000, High: 0.0005}, Consistent: {Pairs: 9000, Low: 0.0005, High: 0.002},
	} {
		if got := judge(row, 0.001); got != want {
			t.Errorf("%+v: %s, want %s", row, got, want)
		}
	}
}
