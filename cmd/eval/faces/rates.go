package faces

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

const million = 1_000_000

// Figures returns the figures that Measure measures.
func Figures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("within_group_fmr_over_published", "ratio", 2, "<=", 1.3),
		figure.Goal("worst_group_fmr_over_published", "ratio", 2, "<=", 3),
		figure.Goal("lfw_mated_below_match_pct", "%", 2, "<=", 2),
		figure.Goal("lfw_mated_below_review_over_earlier", "ratio", 2, "<=", 1),
	}
}

// heldOut holds a pack's scores on the people who were not used for fitting.
type heldOut struct {
	name                string
	match               *pack.MatchCalibration
	groups              []pack.GroupRate
	fairFace            *calibrate.Distribution // within groups
	lfw, lfwMated       *calibrate.Distribution
	london, londonMated *calibrate.Distribution
}

// Measure measures the built-in packs, newest first, on the held-out people.
func Measure(ctx context.Context, r *figure.Report, c *Corpus, packs []*pack.Pack) error {
	var all []*heldOut
	for _, p := range packs {
		h, err := c.score(ctx, p)
		if err != nil {
			return fmt.Errorf("%s: %w", p.Name(), err)
		}
		all = append(all, h)
	}
	newest, earlier := all[0], all[1]
	published, worst := newest.match.FalseMatchRate(newest.match.Match), 0.0
	for _, g := range newest.groups {
		if g.Sex == "" {
			worst = max(worst, g.Rate)
		}
	}
	r.Measure("within_group_fmr_over_published", newest.fairFace.Rate(newest.match.Match)/published)
	r.Measure("worst_group_fmr_over_published", worst/published)
	r.Measure("lfw_mated_below_match_pct", 100*newest.missed(newest.match.Match))
	r.Measure("lfw_mated_below_review_over_earlier", newest.missed(newest.match.Review)/earlier.missed(earlier.match.Review))
	measureGroups(r, newest)
	r.Table(thresholdTable(all))
	r.Table(groupTable(all))
	r.Table(tailTable(all))
	return nil
}

func (c *Corpus) score(ctx context.Context, p *pack.Pack) (*heldOut, error) {
	s, err := c.samples(ctx, p)
	if err != nil {
		return nil, err
	}
	h := &heldOut{name: p.Name(), match: &p.Calibration.Match}
	for _, d := range []struct {
		to      **calibrate.Distribution
		compare func(context.Context, []calibrate.Sample) (*calibrate.Distribution, error)
		samples []calibrate.Sample
	}{
		{&h.fairFace, calibrate.WithinGroups, s.fairFace.heldOut},
		{&h.lfw, calibrate.AllImpostors, s.lfw.heldOut}, {&h.lfwMated, calibrate.Mated, s.lfw.heldOut},
		{&h.london, calibrate.WithinGroups, s.london}, {&h.londonMated, calibrate.Mated, s.london},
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

func thresholdTable(all []*heldOut) figure.Table {
	one := all[0]
	t := figure.Table{Title: "Face comparison at the default thresholds",
		Head: []string{"pack", "threshold", "similarity", "published FMR, per 1,000", "FairFace", "London", "LFW", "LFW mated below, %", "London mated below"},
		Note: fmt.Sprintf("The three columns after the published FMR are measured false matches per 1,000: in FairFace between people of the same "+
			"group and sex (%d pairs), in the London set between people of the same group and either sex (%d), in LFW between any two people (%d).\n"+
			"LFW has %d mated pairs, and the London set %d, each from one sitting. A face below the review threshold is rejected as another person's.\n"+
			"FairFace and LFW are halved by a hash of the person. The recognisers' weights, the mirroring and the normalisation were chosen, and "+
			"the rates calibrated, on one half (`go run ./cmd/eval calibrate`); this table and the next use the other.\n"+
			"Faces that the product would refuse as small, blurred, dark or bright are left out of FairFace and the London set.",
			one.fairFace.Pairs, one.london.Pairs, one.lfw.Pairs, one.lfwMated.Pairs, one.londonMated.Pairs)}
	for _, h := range all {
		add := func(name string, at float64) {
			t.Add(h.name, name, fmt.Sprintf("%.4f", at), perThousand(h.match.FalseMatchRate(at)), perThousand(h.fairFace.Rate(at)),
				perThousand(h.london.Rate(at)), perThousand(h.lfw.Rate(at)), fmt.Sprintf("%.2f", 100*h.missed(at)),
				strconv.Itoa(h.londonMated.Pairs-h.londonMated.Count(at)))
		}
		add("review", h.match.Review)
		add("match", h.match.Match)
		if h.match.Frozen != nil {
			add("for comparison", h.fairFace.Threshold(calibrate.MatchFMR))
		}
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

func groupTable(all []*heldOut) figure.Table {
	t := figure.Table{Title: "False matches by group and sex", Head: []string{"group", "sex", "people", "pairs"},
		Note: "False matches per 1,000 pairs of the same group and sex at each pack's match threshold, with 95 % intervals from a bootstrap over " +
			"people. Data and labels: FairFace (Kärkkäinen and Joo, CC BY 4.0).\nFairFace has no identities, so misses by group are not measured.\n" +
			"It also repeats some people under other file names: about 0.3 per 1,000 of its pairs score far above the rest, and the 24 most similar " +
			"nearly all seem to show one person twice (model-labelled). They count as false matches in calibration and measurement alike, so the " +
			"rates here are somewhat too high, a few people are in both halves, and stricter rates than 1 per 1,000 cannot be confirmed."}
	for i, g := range all[0].groups {
		t.Add(cmp.Or(g.Group, "all"), cmp.Or(g.Sex, "both"), strconv.Itoa(g.People), strconv.Itoa(g.Pairs))
		for _, h := range all {
			g := h.groups[i]
			t.Rows[i] = append(t.Rows[i], fmt.Sprintf("%.1f (%.1f to %.1f)", 1000*g.Rate, 1000*g.Low, 1000*g.High))
		}
	}
	for _, h := range all {
		t.Head = append(t.Head, h.name)
	}
	return t
}

func tailTable(all []*heldOut) figure.Table {
	t := figure.Table{TerminalOnly: true, Title: "The tail of the search calibration",
		Head: []string{"pack", "published FMR", "similarity", "pairs expected", "pairs found", "mated below, %"},
		Note: fmt.Sprintf("Searches are calibrated on any two different people of LFW's fitting half. Rates down to 1e-5 are counted, and lower "+
			"ones follow a %s.\nThe table checks this on the other half. An FPIR of 1 %% among a million faces needs an FMR of 1e-8, which "+
			"this data cannot confirm; twins and close relatives make the real tail heavier.\n"+
			"The %d wrong labels of LFW in cmd/eval/faces/lfw-labels.txt (model-labelled) are corrected in both halves.",
			calibrate.TailMethod, len(lfwCorrections()))}
	for _, h := range all {
		published := *h.match
		published.Frozen = nil
		for _, fmr := range []float64{1e-3, 1e-4, 1e-5, 1e-6, 1e-7, pack.DefaultFPIR / million} {
			at, _ := published.SearchThreshold(fmr, 1)
			t.Add(h.name, fmt.Sprintf("%.0e", fmr), fmt.Sprintf("%.4f", at), fmt.Sprintf("%.1f", fmr*float64(h.lfw.Pairs)),
				strconv.Itoa(h.lfw.Count(at)), fmt.Sprintf("%.1f", 100*h.missed(at)))
		}
	}
	return t
}
