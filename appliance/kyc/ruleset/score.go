package ruleset

import (
	"math"

	"gatehouse/engine"
)

// Weight is one part of a score.
type Weight struct {
	Part  string  `json:"part"`
	Share float64 `json:"share"` // share among the measured parts; the shares sum to 1
	Score float64 `json:"score"` // 0..100
}

// These are the edges of the score bands: accepted from 85, review from 50 (ekyc-encyclopedia, end-to-end
// flow). Each part's thresholds are mapped onto them, so passing every threshold scores at least 85.
const (
	edgeReview = 50
	edgeAccept = 85
	maxScore   = 100
)

// scoreParts returns the score's components with the encyclopedia's weights. Its other components (document
// liveness 10, database 15, screening 5, device 10) have no signal here. The weights are renormalised over
// what was measured.
func scoreParts() []scorePart {
	return []scorePart{
		{"liveness", 25, func(f signalSet) (float64, bool) { return f.interpolate(NoAttack, Liveness) }},
		{"match", 20, func(f signalSet) (float64, bool) { return f.interpolate(PossibleFace, Match) }},
		{"document", 15, signalSet.documentScore},
	}
}

type scorePart struct {
	name    string
	weight  float64
	measure func(signalSet) (float64, bool)
}

// score returns the score from 0 to 100 and its parts, or nil if nothing was measured.
func (f signalSet) score() (*float64, []Weight) {
	var weights []Weight
	var sum, weight float64
	for _, p := range scoreParts() {
		if s, ok := p.measure(f); ok {
			weights = append(weights, Weight{p.name, p.weight, s})
			sum, weight = sum+p.weight*s, weight+p.weight
		}
	}
	if weight == 0 {
		return nil, nil
	}
	for i := range weights {
		weights[i].Share /= weight
	}
	total := sum / weight
	return &total, weights
}

// interpolate maps a value piecewise linearly, using two signals' thresholds: 0 to 0, the lower (reject)
// threshold to 50, the upper (accept) threshold to 85, and 1 to 100.
func (f signalSet) interpolate(lower, upper string) (float64, bool) {
	lo, hi := f[lower], f[upper]
	if lo.Threshold == nil || hi.Threshold == nil || hi.Value == nil {
		return 0, false
	}
	l, h, v := *lo.Threshold, *hi.Threshold, *hi.Value
	if !(0 < l && l <= h && h <= 1) {
		return 0, false
	}
	if v >= h && hi.Status != engine.Passed { // one frame of several was an attack
		v = l
	}
	switch {
	case v <= 0:
		return 0, true
	case v < l:
		return edgeReview * v / l, true
	case v < h:
		return edgeReview + (edgeAccept-edgeReview)*(v-l)/(h-l), true
	case v >= 1:
		return maxScore, true
	}
	return edgeAccept + (maxScore-edgeAccept)*(v-h)/(1-h), true
}

// documentScore scores the document. Four checks earn a quarter of 85 each: MRZ valid, MRZ trusted, dates
// possible, and unexpired. An unmeasured check earns nothing. The last 15 points follow the share of passed
// quality measures or, without any, of the four checks. Failing a mandatory authenticity check caps the score
// at edgeReview.
func (f signalSet) documentScore() (float64, bool) {
	isProven := f.countPassed(BeyondPrint) == 1
	if _, ok := f[MRZ]; !ok {
		return maxScore, isProven // a wallet's credential has no picture to score
	}
	held := f.countPassed(MRZValid, MRZTrusted, Dates, Unexpired)
	if isProven && f.hasFailed(MachineReadable) {
		held += 2 // the proof does what the MRZ would
	}
	measured, good := 0, 0
	for _, n := range documentQuality() {
		if _, ok := f[n]; ok {
			measured++
			good += f.countPassed(n)
		}
	}
	share := float64(held) / 4
	if measured > 0 {
		share = float64(good) / float64(measured)
	}
	score := edgeAccept*float64(held)/4 + (maxScore-edgeAccept)*share
	if f.hasFailed(Print, NotSpecimen) || (f.hasFailed(PrintConfirmed) && !isProven) {
		score = min(score, edgeReview)
	}
	return score, true
}

func (f signalSet) countPassed(names ...string) int {
	n := 0
	for _, name := range names {
		if f[name].Status == engine.Passed {
			n++
		}
	}
	return n
}

// signalSet holds the measured signals by name. Any other signal is unavailable.
type signalSet map[string]engine.Signal

// collectSignals indexes signals by name. It omits signals that neither passed nor failed, or whose value is
// not finite. Of two signals with one name, it keeps the worse.
func collectSignals(signals []engine.Signal) signalSet {
	f, void := signalSet{}, map[string]bool{}
	for _, s := range signals {
		before, twice := f[s.Name]
		switch {
		case s.Status != engine.Passed && s.Status != engine.Failed, s.Value != nil && (math.IsNaN(*s.Value) || math.IsInf(*s.Value, 0)):
			void[s.Name] = true
		case twice && before.Status == engine.Failed:
		default:
			f[s.Name] = s
		}
	}
	for name := range void {
		if f[name].Status != engine.Failed {
			delete(f, name)
		}
	}
	return f
}
