package accuracy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

func heldOutFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("within_group_fmr_over_published", "ratio", 2, "<=", 1.3),
		figure.Goal("worst_group_fmr_over_published", "ratio", 2, "<=", 3),
		figure.Goal("studio_fmr", "per_1000", 2, "<=", 1),
		figure.Goal("lfw_mated_below_match_pct", "%", 2, "<=", 2),
		figure.Goal("lfw_mated_below_review_over_earlier", "ratio", 2, "<=", 1),
	}
}

// heldOut holds a pack's scores on the people who were not used for fitting.
type heldOut struct {
	match                          *pack.MatchCalibration
	groups                         []pack.GroupRate
	fairFace                       *calibrate.Distribution // within groups
	lfw, lfwMated                  *calibrate.Distribution
	london, londonMated, londonAll *calibrate.Distribution
}

// heldOutRates measures the newest of the built-in packs on the held-out people.
func (e *evaluation) heldOutRates(ctx context.Context) error {
	r, packs := e.Report, e.packs
	newest, err := e.corpus.score(ctx, packs[0])
	if err != nil {
		return fmt.Errorf("%s: %w", packs[0].Name(), err)
	}
	published, worst := newest.match.FalseMatchRate(newest.match.Match), 0.0
	for _, g := range newest.groups {
		if g.Sex == "" {
			worst = max(worst, g.Rate)
		}
	}
	r.Measure("within_group_fmr_over_published", newest.fairFace.Rate(newest.match.Match)/published)
	r.Measure("worst_group_fmr_over_published", worst/published)
	r.Measure("lfw_mated_below_match_pct", 100*newest.missed(newest.match.Match))
	r.Measure("lfw_mated_below_review_over_earlier", newest.missed(newest.match.Review)/(1-packs[1].Calibration.Match.TAR[0].Rate))
	r.Measure("studio_fmr", 1000*newest.london.Rate(newest.match.Match))
	measureGroups(r, newest)
	r.Table(thresholdTable(newest))
	r.Table(groupTable(newest))
	return nil
}

func (c *corpus) score(ctx context.Context, p *pack.Pack) (*heldOut, error) {
	s, err := c.samples(ctx, p)
	if err != nil {
		return nil, err
	}
	h := &heldOut{match: &p.Calibration.Match}
	for _, d := range []struct {
		to      **calibrate.Distribution
		compare func(context.Context, []calibrate.Sample) (*calibrate.Distribution, error)
		samples []calibrate.Sample
	}{
		{&h.fairFace, calibrate.WithinGroups, s.fairFace.heldOut},
		{&h.lfw, calibrate.AllImpostors, s.lfw.heldOut}, {&h.lfwMated, calibrate.Mated, s.lfw.heldOut},
		{&h.london, calibrate.WithinGroups, s.london.heldOut}, {&h.londonMated, calibrate.Mated, s.london.heldOut},
		{&h.londonAll, calibrate.WithinGroups, slices.Concat(s.london.fit, s.london.heldOut)},
	} {
		if *d.to, err = d.compare(ctx, d.samples); err != nil {
			return nil, err
		}
	}
	h.groups, err = calibrate.GroupRates(ctx, s.fairFace.heldOut, h.match.Match)
	return h, err
}

// missed returns the share of LFW's mated pairs that are below a threshold.
func (h *heldOut) missed(threshold float64) float64 { return 1 - h.lfwMated.Rate(threshold) }

func perThousand(rate float64) string { return fmt.Sprintf("%.2f", 1000*rate) }

func thresholdTable(h *heldOut) figure.Table {
	t := figure.Table{Title: "Face comparison at the default thresholds",
		Head: []string{"threshold", "similarity", "published FMR, per 1,000", "studio portraits", "the same, both halves", "web pictures", "press photographs",
			"LFW mated below, %", "London mated below"},
		Note: fmt.Sprintf("The four columns after the published FMR are measured false matches per 1,000: between people of the same group and sex "+
			"in the London set (%d pairs, and %d in both halves; the sexes are model-labelled) and in FairFace (%d), and between any two people in LFW (%d).\n"+
			"LFW has %d mated pairs, and the London set %d, each from one sitting. A face below the review threshold is rejected as another person's.\n"+
			"Each data set is halved by a hash of the person. The recognisers' weights, the mirroring and the normalisation were chosen, and "+
			"the rates calibrated, on one half (`go run ./cmd/eval calibrate`); this table and the next use the other.\n"+
			"The published rate is that of studio portraits, where strangers look most alike. It rests on a normal distribution that was fitted to "+
			"55 people, with a margin of 1.5.\n"+
			"Faces that the product would refuse as small, blurred, dark or bright are left out of FairFace and the London set.",
			h.london.Pairs, h.londonAll.Pairs, h.fairFace.Pairs, h.lfw.Pairs, h.lfwMated.Pairs, h.londonMated.Pairs)}
	for i, at := range []float64{h.match.Review, h.match.Match} {
		t.Add([]string{"review", "match"}[i], fmt.Sprintf("%.4f", at), perThousand(h.match.FalseMatchRate(at)), perThousand(h.london.Rate(at)),
			perThousand(h.londonAll.Rate(at)), perThousand(h.fairFace.Rate(at)), perThousand(h.lfw.Rate(at)), fmt.Sprintf("%.2f", 100*h.missed(at)),
			strconv.Itoa(h.londonMated.Pairs-h.londonMated.Count(at)))
	}
	return t
}

// measureGroups records the rate of each group and sex with its interval, for the plot.
func measureGroups(r *figure.Report, h *heldOut) {
	for _, g := range h.groups {
		if g.Group == "" || g.Sex == "" {
			continue
		}
		for i, suffix := range []string{"", "_low", "_high"} {
			name := "fmr_" + strings.ReplaceAll(g.Group, "-", "_") + "_" + g.Sex + suffix
			r.Declare(figure.Info(name, "per_1000", 1))
			r.Measure(name, 1000*[]float64{g.Rate, g.Low, g.High}[i])
		}
	}
}

func groupTable(h *heldOut) figure.Table {
	t := figure.Table{Title: "False matches by group and sex", Head: []string{"group", "sex", "people", "pairs", "false matches per 1,000"},
		Note: "False matches per 1,000 pairs of the same group and sex at the match threshold, with 95 % intervals from a bootstrap over " +
			"people. Data and labels: FairFace (Kärkkäinen and Joo, CC BY 4.0).\nFairFace has no identities, so misses by group are not measured.\n" +
			"It also repeats some people under other file names: about 0.3 per 1,000 of its pairs score far above the rest, and the 24 most similar " +
			"nearly all seem to show one person twice (model-labelled). They count as false matches in calibration and measurement alike, so the " +
			"rates here are too high by about that much, and a few people are in both halves."}
	for _, g := range h.groups {
		t.Add(cmp.Or(g.Group, "all"), cmp.Or(g.Sex, "both"), strconv.Itoa(g.People), strconv.Itoa(g.Pairs),
			fmt.Sprintf("%.1f (%.1f to %.1f)", 1000*g.Rate, 1000*g.Low, 1000*g.High))
	}
	return t
}
