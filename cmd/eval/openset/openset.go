// Package openset measures open-set identification: how often an enrolled face is found among many, and how
// often a stranger is mistaken for an enrolled person.
package openset

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/similarity"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
)

const (
	seed   = 2026
	splits = 10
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

// Figures returns the figures that Run measures.
func Figures() []figure.Figure {
	return []figure.Figure{
		figure.Info("openset_mated_searches", "searches", 0), figure.Info("openset_nonmated_searches", "searches", 0),
		figure.Info("openset_fnir_fpir1_pct", "%", 2), figure.Info("openset_fnir_fpir01_pct", "%", 2),
		figure.Goal("openset_default_fpir_pct", "%", 2, "<=", 100*pack.DefaultFPIR), figure.Info("openset_default_fnir_pct", "%", 2),
		figure.Info("openset_graph_recall1", "ratio", 4), figure.Info("openset_graph_default_fnir_pct", "%", 2),
		figure.Info("openset_graph_recall1_mated_"+figure.Size(hnswSyntheticFaces), "ratio", 4),
		figure.Info("openset_graph_recall1_"+figure.Size(hnswSyntheticFaces), "ratio", 4),
		figure.Info("openset_10k_default_fnir_pct", "%", 1), figure.Info("openset_100k_default_fnir_pct", "%", 1),
		figure.Info("openset_1m_fnir_fpir1_pct", "%", 2), figure.Info("openset_1m_fnir_fpir01_pct", "%", 2),
		figure.Goal("openset_1m_default_fpir_pct", "%", 2, "<=", 100*pack.DefaultFPIR), figure.Goal("openset_1m_default_fnir_pct", "%", 2, "<=", 12),
	}
}

// identification searches for people among many, of whom some are not enrolled.
type identification struct {
	*figure.Report
	pictures  *similarity.Templates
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

// Run measures open-set identification on LFW's aligned crops, then with synthetic faces added.
func Run(ctx context.Context, r *figure.Report, t *similarity.Templates, p *pack.Pack) error {
	begin := time.Now()
	o := &identification{Report: r, pictures: t, match: &p.Calibration.Match, division: divide(t.Names, seed)}
	for n := range splits {
		s, err := o.search(ctx, o.division.split(seed, uint64(n)))
		if err != nil {
			return err
		}
		o.splits = append(o.splits, s)
	}
	fillers := o.vectors(o.division.fillers)
	o.generator = newFaceGenerator(seed, fillers, neighbourCount)
	alone := o.sized(0, nil)
	all := []*size{alone}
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
	o.printSetup()
	o.atOthers(alone, all[len(all)-1])
	o.atMeasured(all)
	o.engines(walk)
	o.compareSynthetic(fillers, newFaceGenerator(seed, fillers, len(fillers)), alone, all[1])
	fmt.Fprintf(r.Progress, "one face among many took %.0f s\n", time.Since(begin).Seconds())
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
func (o *identification) publish(alone, million *size, walk *hnswResults) {
	one := o.splits[0]
	o.Measure("openset_mated_searches", float64(len(o.splits)*one.mates()))
	o.Measure("openset_nonmated_searches", float64(len(o.splits)*len(one.strangers)))
	for prefix, z := range map[string]*size{"openset_": alone, "openset_1m_": million} {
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
