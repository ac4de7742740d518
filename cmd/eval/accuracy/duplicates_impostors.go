package accuracy

import (
	"fmt"
	"maps"
	"slices"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/pack"
)

// countableGallery is the size at which the default FPIR asks for an FMR of 1 in 1,000, which these data sets can count.
const countableGallery = 10

// impostors holds the similarities of pairs of different people.
type impostors struct{ selfies, means []float64 }

// impostorsOf compares the visits of different people of the same sex, if that is known.
func impostorsOf(visits []visit) (all impostors) {
	for i := range visits {
		for j := range visits[:i] {
			if a, b := &visits[i], &visits[j]; a.Person != b.Person && a.Sex == b.Sex {
				all.selfies = append(all.selfies, cosine(a.Vector, b.Vector))
				all.means = append(all.means, cosine(a.best(), b.best()))
			}
		}
	}
	return all
}

// factor returns by how much a threshold must be multiplied for the means to reach it as rarely as the selfies do, if both are
// normally distributed.
func (p impostors) factor(threshold float64) float64 {
	centre, deviation := figure.MeanAndDeviation(p.selfies)
	ofMeans, deviationOfMeans := figure.MeanAndDeviation(p.means)
	return (ofMeans + deviationOfMeans*(threshold-centre)/deviation) / threshold
}

// falseAlarms compares strangers by group. The fitting half gives the factor for pack.MeanFactor, and the other the counts.
func (d *duplicates) falseAlarms() {
	type split struct{ fit, heldOut []visit }
	groups := map[string]split{}
	selfies, portraits := halve(d.groupSelfies), halve(d.groupPortraits)
	for _, v := range d.visits(selfies.fit, portraits.fit) {
		name := "FairFace, " + v.Group
		groups[name] = split{append(groups[name].fit, v), nil}
	}
	for _, v := range d.visits(selfies.heldOut, portraits.heldOut) {
		name := "FairFace, " + v.Group
		groups[name] = split{groups[name].fit, append(groups[name].heldOut, v)}
	}
	selfies, portraits = halve(d.selfies), halve(d.portraits)
	groups["LFW"] = split{d.visits(selfies.fit, portraits.fit), d.visits(selfies.heldOut, portraits.heldOut)}
	groups["LFW, as on a chip"] = split{nil, d.visits(selfies.heldOut, d.chips)}

	unbounded := *d.match // the product's lower limits would hide every false alarm at this size
	unbounded.Match = 0
	unbounded.Review = 0
	alone, _ := unbounded.DuplicateThreshold(pack.DefaultFPIR, countableGallery)
	together := unbounded.DuplicateThresholds(pack.DefaultFPIR, countableGallery, countableGallery)
	high := d.match.DuplicateThresholds(pack.DefaultFPIR, million, million).Mean / pack.MeanFactor

	t := figure.Table{
		Title: "False alarms between strangers, at a false match rate of 1 in 1,000",
		Head:  []string{"people", "held-out pairs", "selfie alone", "selfie or mean", "factor for a million: fitting half", "held-out half"},
	}
	var sumAlone, sumTogether int
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		pairs := impostorsOf(groups[name].heldOut)
		var byAlone, byTogether int
		for i, s := range pairs.selfies {
			if s >= alone {
				byAlone++
			}
			if isFound(together, s, pairs.means[i], false) {
				byTogether++
			}
		}
		fitted := "–"
		if fit := groups[name].fit; fit != nil {
			fitted = fmt.Sprintf("%.3f", impostorsOf(fit).factor(high))
		}
		t.Add(name, fmt.Sprint(len(pairs.selfies)), fmt.Sprint(byAlone), fmt.Sprint(byTogether), fitted, fmt.Sprintf("%.3f", pairs.factor(high)))
		sumAlone += byAlone
		sumTogether += byTogether
	}
	d.Table(t)
	d.Measure("duplicates_false_alarms_ratio", float64(sumTogether)/float64(sumAlone))
}
