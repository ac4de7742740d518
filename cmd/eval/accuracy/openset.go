package accuracy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
)

const (
	openSetSeed   = 2026
	openSetSplits = 10
	// neighbourCount is the neighbourhood size for synthetic faces. Of 20, 40, 80 and 160, 40 makes them
	// about as similar to each other as real ones, at every printed rate.
	neighbourCount = 40
	// hnswSyntheticFaces is the number of synthetic faces in the HNSW index. An index of a million takes
	// longer to build than everything else here.
	hnswSyntheticFaces = 20_000
)

// syntheticSizes returns the numbers of synthetic faces to add. The first equals the number of real ones
// enrolled, for comparison.
func syntheticSizes(real int) []int { return []int{real, 10_000, 100_000, 1_000_000} }

func openSetFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("openset_mated_searches", "searches", 0), figure.Info("openset_nonmated_searches", "searches", 0),
		figure.Info("openset_fnir_fpir1_pct", "%", 2), figure.Info("openset_fnir_fpir01_pct", "%", 2),
		figure.Goal("openset_default_fpir_pct", "%", 2, "<=", 100*pack.DefaultFPIR), figure.Info("openset_default_fnir_pct", "%", 2),
		figure.Info("openset_graph_recall1", "ratio", 4), figure.Info("openset_graph_default_fnir_pct", "%", 2),
		figure.Info("openset_graph_recall1_mated_"+figure.Size(hnswSyntheticFaces), "ratio", 4),
		figure.Info("openset_graph_recall1_"+figure.Size(hnswSyntheticFaces), "ratio", 4),
		figure.Info("openset_10k_default_fnir_pct", "%", 1), figure.Info("openset_100k_default_fnir_pct", "%", 1),
		figure.Info("openset_1m_fnir_fpir1_pct", "%", 2), figure.Info("openset_1m_fnir_fpir01_pct", "%", 2),
		figure.Goal("openset_1m_default_fpir_pct", "%", 2, "<=", 100*pack.DefaultFPIR), figure.Goal("openset_1m_default_fnir_pct", "%", 1, "<=", 12),
	}
}

// identification searches for people among many, of whom some are not enrolled.
type identification struct {
	*figure.Report
	pictures  *templateSet
	match     *pack.MatchCalibration
	division  *division
	splits    []*searchResults
	generator *faceGenerator
}

// searchResults holds the results of a split's searches, mated ones first.
type searchResults struct {
	*split
	exact, graph []attempt
	found        []uint64 // numbers found by the exact engine
	same         int      // searches in which both engines rank the same face first
}

func (s *searchResults) mates() int { return len(s.mated) }

// probes returns the split's probe pictures, mated ones first.
func (s *searchResults) probes() []int { return slices.Concat(s.mated, s.strangers) }

// openSet measures how often an enrolled face is found among many, and how often a stranger is mistaken for an enrolled
// person: on LFW's held-out people, then with synthetic faces added.
func (e *evaluation) openSet(ctx context.Context) error {
	t := heldOutTemplates(e.crops)
	o := &identification{Report: e.Report, pictures: t, match: &e.engine.Pack().Calibration.Match, division: divide(t.Names, openSetSeed)}
	for n := range openSetSplits {
		s, err := o.search(ctx, o.division.split(openSetSeed, uint64(n)))
		if err != nil {
			return err
		}
		o.splits = append(o.splits, s)
	}
	o.generator = newFaceGenerator(openSetSeed, o.vectors(o.division.fillers), neighbourCount)
	alone := o.sized(0, nil)
	all := []*gallerySize{alone}
	if err := o.searchSynthetic(ctx, syntheticSizes(alone.real), func(n int, tops []float64) { all = append(all, o.sized(n, tops)) }); err != nil {
		return err
	}
	walk, err := o.compareEngines(ctx, hnswSyntheticFaces)
	if err != nil {
		return err
	}
	o.publish(alone, all[len(all)-1], walk)
	for _, z := range all[2 : len(all)-1] { // the sizes between those that publish covers
		o.Measure("openset_"+figure.Size(z.invented)+"_default_fnir_pct", 100*meanOf(z.rates, promisedFNIR))
	}
	o.atDefault(all)
	o.atOthers(alone, all[len(all)-1])
	return nil
}

func (o *identification) template(picture int) gallery.Template {
	return gallery.Template{Model: o.match.EmbeddingID, Vector: o.pictures.Of(picture)}
}

func (o *identification) templates(pictures []int) []gallery.Template {
	all := make([]gallery.Template, len(pictures))
	for i, p := range pictures {
		all[i] = o.template(p)
	}
	return all
}

func (o *identification) vectors(pictures []int) [][]float32 {
	all := make([][]float32, len(pictures))
	for i, p := range pictures {
		all[i] = o.pictures.Of(p)
	}
	return all
}

// publish records the figures.
func (o *identification) publish(alone, million *gallerySize, walk *hnswResults) {
	one := o.splits[0]
	o.Measure("openset_mated_searches", float64(len(o.splits)*one.mates()))
	o.Measure("openset_nonmated_searches", float64(len(o.splits)*len(one.strangers)))
	for prefix, z := range map[string]*gallerySize{"openset_": alone, "openset_1m_": million} {
		for name, of := range map[string]func(*rates) float64{
			"fnir_fpir1_pct": fnirAt1, "fnir_fpir01_pct": fnirAt01, "default_fpir_pct": promisedFPIR, "default_fnir_pct": promisedFNIR,
		} {
			o.Measure(prefix+name, 100*meanOf(z.rates, of))
		}
	}
	same, asked, fnir := 0, 0, 0.0
	for _, s := range o.splits {
		same, asked = same+s.same, asked+len(s.graph)
		fnir += missRate(s.graph[:s.mates()], alone.threshold) / float64(len(o.splits))
	}
	o.Measure("openset_graph_recall1", float64(same)/float64(asked))
	o.Measure("openset_graph_default_fnir_pct", 100*fnir)
	o.Measure("openset_graph_recall1_mated_"+figure.Size(hnswSyntheticFaces), walk.recallMated)
	o.Measure("openset_graph_recall1_"+figure.Size(hnswSyntheticFaces), walk.recall)
}

// division is the grouping of the pictures that all splits share.
type division struct {
	// fillers have one picture and are always enrolled; loners have one and never are. Fillers are never
	// searched for, because synthetic faces are derived from them.
	fillers, loners []int
	people          [][]int // pictures of each person who has several
}

// split says who is enrolled. Numbers are indexes of pictures.
type split struct {
	enrolled  []int // one picture per person
	mated     []int // another picture of the person of enrolled[i]
	strangers []int // one picture per person who is not enrolled
}

// divide groups the pictures. Each person's pictures are in their own folder.
func divide(names []string, seed uint64) *division {
	at := map[string]int{}
	var all [][]int
	for i, n := range names {
		who := path.Dir(n)
		if _, ok := at[who]; !ok {
			at[who] = len(all)
			all = append(all, nil)
		}
		all[at[who]] = append(all[at[who]], i)
	}
	d := &division{}
	for _, pictures := range all {
		if len(pictures) > 1 {
			d.people = append(d.people, pictures)
		} else {
			d.loners = append(d.loners, pictures[0])
		}
	}
	r := rand.New(rand.NewPCG(seed, 0))
	r.Shuffle(len(d.loners), func(i, j int) { d.loners[i], d.loners[j] = d.loners[j], d.loners[i] })
	half := len(d.loners) / 2
	d.fillers, d.loners = d.loners[:half:half], d.loners[half:]
	return d
}

// split returns split n: half of the people are enrolled with a random picture, and searched for with
// another.
func (d *division) split(seed, n uint64) *split {
	r := rand.New(rand.NewPCG(seed, 1+n))
	s := &split{}
	for i, who := range r.Perm(len(d.people)) {
		pictures := d.people[who]
		drawn := r.Perm(len(pictures))
		if i < len(d.people)/2 {
			s.enrolled, s.mated = append(s.enrolled, pictures[drawn[0]]), append(s.mated, pictures[drawn[1]])
		} else {
			s.strangers = append(s.strangers, pictures[drawn[0]])
		}
	}
	s.enrolled, s.strangers = append(s.enrolled, d.fillers...), append(s.strangers, d.loners...)
	return s
}

// span formats the mean and deviation of a rate over the splits, scaled by units.
func span(all []rates, of func(*rates) float64, units float64, digits int) string {
	mean, deviation := spread(all, of)
	return strconv.FormatFloat(units*mean, 'f', digits, 64) + " ± " + strconv.FormatFloat(units*deviation, 'f', digits, 64)
}

// atDefault prints the rates at the default threshold.
func (o *identification) atDefault(all []*gallerySize) {
	t := figure.Table{Title: "One face among many",
		Head: []string{"faces enrolled", "default threshold", "new customers sent to review, per 1,000", "known faces missed, per 100"},
		Note: "Every new customer is compared with everyone enrolled. A false positive (FPIR) is a new customer who is mistaken for an enrolled " +
			"person and sent to review for nothing.\n" +
			"A miss (FNIR) is an enrolled person who returns under another name, with another picture, and whose face the search does not rank " +
			"first, at or above the threshold.\n" +
			"The product sets its threshold for an FPIR of at most 1 %, based on the pack's calibration and the number of people enrolled. The " +
			"threshold rises with the gallery, and so do the misses. Extrapolated thresholds lie above the range that the calibration measured.\n" +
			"Limits: LFW consists of press photographs, not selfies and documents. The pack was calibrated on other people of LFW. Synthetic faces " +
			"are easier to tell from real people than other real people are, so the rates with them are optimistic."}
	for _, z := range all {
		t.Add(z.name(), z.at(), span(z.rates, promisedFPIR, 1000, 1), span(z.rates, promisedFNIR, 100, 1))
	}
	o.Table(t)
}

// atOthers prints the rates for searches that request another FPIR.
func (o *identification) atOthers(some ...*gallerySize) {
	t := figure.Table{Title: "One face among many: effect of the requested FPIR",
		Head: []string{"faces enrolled", "requested FPIR", "threshold", "new customers sent to review, per 1,000", "known faces missed, per 100"},
		Note: "If reviewers can handle more cases, fewer people are missed. For large galleries the threshold comes from the " +
			"fitted tail of the calibration.\n" +
			"Other measures help too, but are not measured here: giving the customer's reference with the session (subject_ref), because a " +
			"customer's own faces are left out of the search; sharp, frontal pictures;\n" +
			"checking the document number against the bank's own records, which does not depend on a threshold; a stronger model pack."}
	for _, z := range some {
		for _, p := range append([]fpirTarget{z.fpirTarget}, z.others...) {
			t.Add(z.name(), fmt.Sprintf("%g %%", 100*p.target), p.at(), span(p.rates, promisedFPIR, 1000, 1), span(p.rates, promisedFNIR, 100, 1))
		}
	}
	o.Table(t)
}
