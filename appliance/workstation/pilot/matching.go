package pilot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/workstation/evaluation"
	"gatehouse/engine/calibrate"
)

// maxSample limits the people whose faces are compared with each other. They give four million pairs, which are enough
// to count a rate of 1 in 100,000.
const maxSample = 2000

// isMated reports whether a row's portrait and selfie count as one person's. Whom the bank rejected may be an impostor.
func (r *row) isMated() bool { return r.Similarity != nil && !r.isRejected() }

// shownStep is the smallest difference of similarities that the page shows.
const shownStep = 0.001

func (p *pilot) matchThreshold() float64 { return p.Rules.policy.Thresholds[ruleset.Match] }

// thresholds returns the match threshold in use, between those of other values of the setting match_fmr.
func (p *pilot) thresholds() []evaluation.Threshold {
	match := &p.Engine.Pack().Calibration.Match
	all := []evaluation.Threshold{{Name: "in use", Similarity: p.matchThreshold()}}
	for _, rate := range []float64{1e-2, 3e-3, 1e-3, 3e-4, 1e-4, 1e-5} {
		similarity := match.MatchThreshold(rate)
		isAllowed := similarity >= p.Rules.policy.Thresholds[ruleset.PossibleFace] && rate >= match.SettingFMR(1)
		if isAllowed && math.Abs(similarity-p.matchThreshold()) >= shownStep {
			all = append(all, evaluation.Threshold{Name: strconv.FormatFloat(rate, 'f', -1, 64), Similarity: similarity})
		}
	}
	slices.SortStableFunc(all, func(a, b evaluation.Threshold) int { return cmp.Compare(a.Similarity, b.Similarity) })
	return all
}

// measureMatching counts false matches in an even sample of the people. A returning customer counts once. A face under
// several identities stays in, because removing the most similar pairs would flatter the models.
func (p *pilot) measureMatching(ctx context.Context) error {
	rows := filter(withoutStragglers(p.verifications), func(r *row) bool { return r.isMated() && (r.sameFace.first == nil || r.sameFace.isOther) })
	var samples []calibrate.Sample
	taken := map[string]bool{}
	size := min(len(rows), maxSample)
	for i := range size {
		r := rows[i*len(rows)/size]
		rec, err := p.journal.read(r.at)
		if err != nil {
			return err
		}
		if len(rec.Portrait) == 0 || len(rec.Selfie) == 0 || taken[r.person()] {
			continue
		}
		taken[r.person()] = true
		for _, v := range []vector{rec.Portrait, rec.Selfie} {
			samples = append(samples, calibrate.Sample{Person: strconv.Itoa(r.line), Sex: r.Sex, Vector: v.floats()})
		}
	}
	m, err := evaluation.MeasureTemplates(ctx, p.Engine.Pack(), samples, p.thresholds())
	if errors.Is(err, calibrate.ErrData) { // the page says that there are too few people
		return nil
	}
	p.matching = m
	return err
}

// thresholdTable shows what other thresholds would change. It keeps the approvals of whom the bank rejected apart, as they are no gain.
func (p *pilot) thresholdTable(rows []*row) evaluation.Table {
	t := newTable("What another threshold would change", "match_fmr", "similarity", "false matches", "misses", "rate of misses (95 %)",
		"approved: those you rejected", "approved: the others")
	mated, rejected := filter(rows, (*row).isMated), filter(rows, (*row).isRejected)
	if len(mated) == 0 {
		return t
	}
	inUse := p.matchThreshold()
	for _, threshold := range p.thresholds() {
		falseMatches := "not measured"
		if p.matching != nil {
			i := slices.IndexFunc(p.matching.Thresholds, func(m evaluation.Threshold) bool { return m.Name == threshold.Name })
			falseMatches = fmt.Sprintf("%d of %d", p.matching.Thresholds[i].FalseMatches, p.matching.Thresholds[i].ImpostorPairs)
		}
		at := threshold.Similarity
		misses := count(mated, func(r *row) bool { return *r.Similarity < at })
		change := func(rows []*row) int {
			return count(rows, func(r *row) bool { return r.OnlyFace && r.isBetween(at, inUse) }) -
				count(rows, func(r *row) bool { return r.Outcome == customerfile.Approved && r.isBetween(inUse, at) })
		}
		t.Rows = append(t.Rows, []string{threshold.Name, fmt.Sprintf("%.3f", at), falseMatches, fmt.Sprintf("%d of %d", misses, len(mated)),
			newShare("", misses, len(mated)).String(), fmt.Sprintf("%+d", change(rejected)), fmt.Sprintf("%+d", change(rows)-change(rejected))})
	}
	return t
}

func (r *row) isBetween(low, high float64) bool {
	return r.Similarity != nil && low <= *r.Similarity && *r.Similarity < high
}
