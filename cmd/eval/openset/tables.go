package openset

import (
	"fmt"
	"strconv"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/similarity"
	"gatehouse/engine/pack"
)

// span formats the mean and deviation of a rate over the splits, scaled by units.
func span(all []rates, of func(*rates) float64, units float64, digits int) string {
	mean, deviation := spread(all, of)
	return strconv.FormatFloat(units*mean, 'f', digits, 64) + " ± " + strconv.FormatFloat(units*deviation, 'f', digits, 64)
}

// printSetup prints who is enrolled and who is searched for.
func (o *identification) printSetup() {
	d, one := o.division, o.splits[0]
	t := figure.Table{TerminalOnly: true,
		Title: "One face among many: test set-up", Head: []string{"held-out people of LFW", "number", "enrolled", "searched for"},
		Note: fmt.Sprintf("The people with one crop are divided into halves once. Everything else is drawn again for each of %d seeded splits: "+
			"which people with several crops are enrolled, with which crop, and which other crop is searched for.\n"+
			"In the tables below, ± is the standard deviation over the splits. The crops are already aligned. Searches use the exact engine "+
			"unless the table names another. Command: `go run ./cmd/eval accuracy --only faces`.", len(o.splits))}
	for _, r := range []struct {
		name               string
		number             int
		enrolled, searched string
	}{
		{"several crops, half of them", one.mates(), "one crop", "another crop: found, or missed"},
		{"several crops, the others", len(d.people) - one.mates(), "no", "one crop, as strangers"},
		{"one crop, half of them", len(d.fillers), "that crop", "no"},
		{"one crop, the others", len(d.loners), "no", "that crop, as strangers"},
	} {
		t.Add(r.name, strconv.Itoa(r.number), r.enrolled, r.searched)
	}
	o.Table(t)
}

// atDefault prints the rates at the default threshold.
func (o *identification) atDefault(all []*size) {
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
func (o *identification) atOthers(some ...*size) {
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

// atMeasured prints the rates at thresholds fitted to these people.
func (o *identification) atMeasured(all []*size) {
	t := figure.Table{TerminalOnly: true, Title: "One face among many: thresholds fitted to these searches",
		Head: []string{"faces enrolled", "threshold", "FNIR % at FPIR 1 %", "threshold", "FNIR % at FPIR 0.1 %"},
		Note: fmt.Sprintf("For each split, this is the lowest threshold at which no more than this share of the searches for strangers returns "+
			"anybody: %d and %d of %d searches.\n"+
			"It is fitted to the same searches that it is evaluated on, which is impossible for a threshold in production.",
			len(o.splits[0].strangers)/100, len(o.splits[0].strangers)/1000, len(o.splits[0].strangers))}
	for _, z := range all {
		t.Add(z.name(), span(z.rates, thresholdAt1, 1, 4), span(z.rates, fnirAt1, 100, 1), span(z.rates, thresholdAt01, 1, 4), span(z.rates, fnirAt01, 100, 1))
	}
	o.Table(t)
}

// engines compares the HNSW index with the exact engine.
func (o *identification) engines(w *hnswResults) {
	t := figure.Table{TerminalOnly: true, Title: "One face among many: exact and HNSW search", Head: []string{"faces enrolled", "engine",
		"known faces ranked first, of those the exact engine found", "same first face, all searches", "FNIR % at FPIR 1 %", "FNIR % at the default threshold"},
		Note: fmt.Sprintf("The engine `graph` is the HNSW index, with its default efSearch. The upper rows combine all %d splits. The lower rows "+
			"are the first split with %d synthetic faces added.", len(o.splits), w.enrolled-len(o.splits[0].enrolled))}
	row := func(enrolled int, engine string, mated, all string, at1, atDefault float64) {
		t.Add(strconv.Itoa(enrolled), engine, mated, all, fmt.Sprintf("%.2f", 100*at1), fmt.Sprintf("%.2f", 100*atDefault))
	}
	var exact, graph [][]attempt
	same, asked := 0, 0
	for _, s := range o.splits {
		exact, graph = append(exact, s.exact), append(graph, s.graph)
		same, asked = same+s.same, asked+len(s.graph)
	}
	for _, k := range []struct {
		enrolled, mates int
		exact, graph    [][]attempt
		recall          float64
	}{
		{len(o.splits[0].enrolled), o.splits[0].mates(), exact, graph, float64(same) / float64(asked)},
		{w.enrolled, w.mates, [][]attempt{w.exact}, [][]attempt{w.graph}, w.recall},
	} {
		threshold, _ := o.match.SearchThreshold(pack.DefaultFPIR, k.enrolled)
		var e, g rates
		for i := range k.exact {
			add(&e, rated(k.exact[i][:k.mates], k.exact[i][k.mates:], threshold), len(k.exact))
			add(&g, rated(k.graph[i][:k.mates], k.graph[i][k.mates:], threshold), len(k.exact))
		}
		row(k.enrolled, "exact", "–", "–", e.fnir1, e.fnir)
		row(k.enrolled, "graph", fmt.Sprintf("%.4f", foundToo(k.exact, k.graph, k.mates)), fmt.Sprintf("%.4f", k.recall), g.fnir1, g.fnir)
	}
	o.Table(t)
}

// add adds r to a mean over of values.
func add(sum *rates, r rates, of int) {
	sum.fnir1 += r.fnir1 / float64(of)
	sum.fnir += r.fnir / float64(of)
}

// foundToo returns the share of the people ranked first by the exact engine that the HNSW index also ranked
// first.
func foundToo(exact, graph [][]attempt, mates int) float64 {
	all, too := 0, 0
	for i := range exact {
		for j := range mates {
			if exact[i][j].right {
				all++
				if graph[i][j].right {
					too++
				}
			}
		}
	}
	return float64(too) / float64(all)
}

// Sample sizes for comparing synthetic with real faces: at least 4 million pairs, so that 40 or more lie
// above the rarest share.
const (
	comparedFaces = 4000
	comparedWith  = 2000
)

// compareSynthetic shows how closely the synthetic faces resemble real ones. same is the size with equal
// numbers of both.
func (o *identification) compareSynthetic(fillers [][]float32, plain *faceGenerator, alone, same *size) {
	probes := o.vectors(o.splits[0].probes())
	invented, simple := newRows(comparedFaces+comparedWith, o.pictures.Dim), newRows(comparedFaces, o.pictures.Dim)
	o.generator.generate(0, invented)
	plain.generate(0, simple)
	columns := []*similarity.Histogram{
		similarities(probes, fillers), similarities(probes, invented[:comparedFaces]), similarities(invented[comparedFaces:], invented[:comparedFaces]),
		similarities(probes, simple),
	}
	t := figure.Table{TerminalOnly: true, Title: "One face among many: synthetic and real faces compared",
		Head: []string{"share of pairs above", "real and real", "real and synthetic", "synthetic and synthetic", "real and synthetic from one distribution"},
		Note: fmt.Sprintf("The similarity of two different people. Each synthetic face is drawn from a normal distribution with the mean and "+
			"covariance of %d real faces: one of the %d enrolled people who are never searched for, and those of them most similar to that one.\n"+
			"It is then scaled to unit length. Nobody who is searched for contributes to them. A single normal "+
			"distribution (last column) has a thinner tail and is not used.\n"+
			"Synthetic faces are less similar to real ones than other real faces are, and the difference grows with rarer similarities. In a "+
			"search among %d synthetic faces alone, an FPIR of 1 %% needs a threshold of %.4f. Among as many real ones "+
			"it needs %.4f.\n"+
			"A million real people will be harder to tell apart than these, so the rates with synthetic faces are optimistic.\n"+
			"There are %.1f million real pairs here. Nothing is known about similarities rarer than one pair in that number, and a search among a "+
			"million people depends on them.",
			len(o.generator.near[0]), len(fillers), same.invented, same.syntheticAt1, meanOf(alone.rates, thresholdAt1), float64(columns[0].Total)/1e6)}
	for _, r := range []struct {
		name  string
		share float64
	}{{"1e-2", 1e-2}, {"1e-3", 1e-3}, {"1e-4", 1e-4}, {"1e-5", 1e-5}} {
		row := []string{r.name}
		for _, h := range columns {
			row = append(row, fmt.Sprintf("%.4f", h.Threshold(r.share)))
		}
		t.Add(row...)
	}
	o.Table(t)
}
