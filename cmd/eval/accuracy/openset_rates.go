package accuracy

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/pack"
)

// attempt is the result of a search: the top similarity, and whether that face is the person's.
type attempt struct {
	score float64
	right bool
}

// among returns the result after adding other faces whose top similarity is others.
func (a attempt) among(others float64) attempt {
	if others > a.score {
		return attempt{score: others}
	}
	return a
}

// missRate returns the FNIR at rank 1: the share of searches for enrolled people that did not rank them
// first, at or above the threshold.
func missRate(mated []attempt, threshold float64) float64 {
	n := 0
	for _, a := range mated {
		if !a.right || a.score < threshold {
			n++
		}
	}
	return float64(n) / float64(len(mated))
}

// falsePositiveRate returns the FPIR: the share of searches for strangers that returned somebody.
func falsePositiveRate(strangers []attempt, threshold float64) float64 {
	n := 0
	for _, a := range strangers {
		if a.score >= threshold {
			n++
		}
	}
	return float64(n) / float64(len(strangers))
}

// thresholdFor returns the lowest threshold at which the FPIR is at most share, which must be below 1.
func thresholdFor(strangers []attempt, share float64) float64 {
	scores := make([]float64, len(strangers))
	for i, a := range strangers {
		scores[i] = a.score
	}
	slices.Sort(scores)
	most := int(share * float64(len(scores)))
	return math.Nextafter(scores[len(scores)-1-most], 2)
}

// rates holds the error rates of one split at one gallery size.
type rates struct {
	at1, fnir1   float64 // the threshold for an FPIR of 1 %, and the FNIR there
	at01, fnir01 float64 // the same for 0.1 %
	fpir, fnir   float64 // at the default threshold
}

func rated(mated, strangers []attempt, threshold float64) rates {
	r := rates{at1: thresholdFor(strangers, 0.01), at01: thresholdFor(strangers, 0.001), fpir: falsePositiveRate(strangers, threshold),
		fnir: missRate(mated, threshold)}
	r.fnir1, r.fnir01 = missRate(mated, r.at1), missRate(mated, r.at01)
	return r
}

// spread returns the mean and deviation of a rate over the splits.
func spread(all []rates, of func(*rates) float64) (mean, deviation float64) {
	v := make([]float64, len(all))
	for i := range all {
		v[i] = of(&all[i])
	}
	return figure.MeanAndDeviation(v)
}

func meanOf(all []rates, of func(*rates) float64) float64 {
	mean, _ := spread(all, of)
	return mean
}

// gallerySize holds a gallery size, and the rates of all splits at that size.
type gallerySize struct {
	real, invented int
	fpirTarget     // the default
	others         []fpirTarget
}

// fpirTarget holds a requested FPIR, the calibration's threshold for it, and the rates of each split.
type fpirTarget struct {
	target    float64
	threshold float64
	beyond    bool // beyond the range that the calibration measured
	rates     []rates
}

// otherTargets returns further FPIR targets. The last is the API's maximum.
func otherTargets() []float64 { return []float64{0.05, 0.1, 0.5} }

func (z *gallerySize) enrolled() int { return z.real + z.invented }

func (z *gallerySize) name() string {
	if z.invented == 0 {
		return fmt.Sprintf("%d, all real", z.real)
	}
	return fmt.Sprintf("%d, %d of them synthetic", z.enrolled(), z.invented)
}

// sized computes the rates of all splits with synthetic faces added to the real ones. tops holds each
// picture's top similarity among the synthetic faces.
func (o *identification) sized(invented int, tops []float64) *gallerySize {
	z := &gallerySize{real: len(o.splits[0].enrolled), invented: invented}
	all := make([][]attempt, len(o.splits))
	for n, s := range o.splits {
		all[n] = slices.Clone(s.exact)
		if tops == nil {
			continue
		}
		for i, p := range s.probes() {
			all[n][i] = all[n][i].among(tops[p])
		}
	}
	keep := func(target float64) fpirTarget {
		p := fpirTarget{target: target}
		p.threshold, p.beyond = o.match.SearchThreshold(target, z.enrolled())
		for n, s := range o.splits {
			p.rates = append(p.rates, rated(all[n][:s.mates()], all[n][s.mates():], p.threshold))
		}
		return p
	}
	z.fpirTarget = keep(pack.DefaultFPIR)
	for _, target := range otherTargets() {
		z.others = append(z.others, keep(target))
	}
	return z
}

func fnirAt1(r *rates) float64 { return r.fnir1 }

func fnirAt01(r *rates) float64 { return r.fnir01 }

func promisedFPIR(r *rates) float64 { return r.fpir }

func promisedFNIR(r *rates) float64 { return r.fnir }

func (p *fpirTarget) at() string {
	at := strconv.FormatFloat(p.threshold, 'f', 4, 64)
	if p.beyond {
		at += ", extrapolated"
	}
	return at
}
