// Package screening measures sanctions list search: its recall, its false alert rate and its speed, on
// synthetic persons and on published lists.
package screening

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/appliance/kyc/screening/synthetic"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// usualSeed is the default seed. It differs from 1, on which the matcher's constants were tuned.
const usualSeed = 2

// Run measures the screening of names.
func Run(ctx context.Context, r *figure.Report, o rig.Options) error {
	o.Seed = cmp.Or(o.Seed, usualSeed)
	part := func(name string, run func(context.Context, *figure.Report, rig.Options) error) figure.Part {
		return figure.Part{Name: name, Run: func(ctx context.Context) error { return run(ctx, r, o) }}
	}
	parts, err := figure.Choose([]figure.Part{part("import", checkImport), part("recall", recall), part("published", onPublished),
		part("names", underOwnNames), part("rates", rates), part("speed", speed), part("again", rescreen), part("million", million)}, o.Only)
	if err != nil {
		return err
	}
	return r.Run(ctx, parts)
}

func newWriter(seed uint64) (*writer, error) {
	c, err := synthetic.New(seed)
	return &writer{c}, err
}

// recall measures the recall for each kind of variant, at the same false alert rate for each matcher.
func recall(ctx context.Context, r *figure.Report, o rig.Options) error {
	entriesOf, ofEach, strangers, fewer := 50_000, 500, 20_000, 2000
	if o.Quick {
		entriesOf, ofEach, strangers, fewer = 5000, 50, 1000, 500
	}
	r.Declare(figure.Goal("screening_recall", "%", 1, ">=", 80),
		figure.Goal("screening_recall_exact", "%", 1, ">=", 93), figure.Goal("screening_recall_no_marks", "%", 1, ">=", 93),
		figure.Goal("screening_recall_other_order", "%", 1, ">=", 93), figure.Goal("screening_recall_title", "%", 1, ">=", 93),
		figure.Info("screening_alerts_found", "%", 1), figure.Info("screening_alerts_false", "%", 2), figure.Info("screening_namesakes", "%", 2),
		figure.Info("screening_over_jaro_winkler", "ratio", 2), figure.Goal("screening_over_watchman", "ratio", 2, ">=", 1.5))
	r.SkipFigure("screening_over_watchman", "no-comparison-with-watchman")

	w, err := newWriter(o.Seed)
	if err != nil {
		return err
	}
	all := w.publish(entriesOf)
	var asked []customer
	for _, v := range variants() {
		for range ofEach {
			asked = append(asked, w.ask(all, v))
		}
	}
	for range strangers {
		asked = append(asked, w.stranger())
	}
	on := entries(all)
	ix, err := match.New(ctx, []match.List{{ID: "invented", Version: "1", Entries: on}})
	if err != nil {
		return err
	}
	ours, err := scores(ctx, r, "names", asked, func(ctx context.Context, c *customer) (float64, error) { return alertScore(ctx, ix, on, c) })
	if err != nil {
		return err
	}
	other := newRival(all)
	theirs, err := scores(ctx, r, "names letter by letter", asked[:len(asked)-strangers+fewer],
		func(_ context.Context, c *customer) (float64, error) { return other.score(c), nil })
	if err != nil {
		return err
	}

	known := len(asked) - strangers
	scored := make([]float64, len(ours)) // without the rule for namesakes, which the baseline lacks
	for i, s := range ours {
		scored[i] = s
		if s >= 1 {
			scored[i]--
		}
	}
	least, leastOther := threshold(scored[known:], strangers/100), threshold(theirs[known:], fewer/100)
	t := figure.Table{Title: "Recall by name variant", Head: []string{"variant", "found %", "Jaro–Winkler %", "alerts %"},
		Note: fmt.Sprintf("%d invented entries, %d of them queried in each variant, with the dates and nationalities that customers have. An entry "+
			"is found if it gets the score that 1 %% of %d strangers reach, here %.3f; for Jaro–Winkler over the whole name, with the same facts, of %d. "+
			"Alerts are those of a node with the default threshold; they include every namesake whose date of birth is not known to differ.",
			entriesOf, ofEach, strangers, least, fewer)}
	row := func(name string, from, to int) (found float64) {
		found = share(scored[from:to], least)
		t.Add(name, fmt.Sprintf("%.1f", found), fmt.Sprintf("%.1f", share(theirs[from:to], leastOther)), fmt.Sprintf("%.1f", share(ours[from:to], match.Alert)))
		return found
	}
	for i, v := range variants() {
		found := row(v.name, i*ofEach, (i+1)*ofEach)
		switch v.name {
		case "exact", "no marks", "other order", "title":
			r.Measure("screening_recall_"+strings.ReplaceAll(v.name, " ", "_"), found)
		}
	}
	r.Measure("screening_recall", row("all", 0, known))
	t.Add("strangers", "1.0", "1.0", fmt.Sprintf("%.1f", share(ours[known:], match.Alert)))
	r.Table(t)
	r.Measure("screening_alerts_found", share(ours[:known], match.Alert))
	r.Measure("screening_alerts_false", share(ours[known:], match.Alert))
	r.Measure("screening_namesakes", share(ours[known:], 1))
	r.Measure("screening_over_jaro_winkler", share(scored[:known], least)/share(theirs[:known], leastOther))
	return nil
}

// alertScore returns a customer's score for the intended entry, or for any entry. A hit that always alerts
// gets 1 added, and one that never does is ignored.
func alertScore(ctx context.Context, ix *match.Index, all []list.Entry, c *customer) (best float64, err error) {
	q := c.Query
	q.Least = 0.5
	hits, err := ix.Search(ctx, q)
	for _, h := range hits {
		if c.entry >= 0 && h.Entry != all[c.entry].ID || !h.Alerts(0) {
			continue
		}
		if h.Certain {
			h.Score++
		}
		best = max(best, h.Score)
	}
	return best, err
}

func scores(ctx context.Context, r *figure.Report, what string, asked []customer, score func(context.Context, *customer) (float64, error)) ([]float64, error) {
	all := make([]float64, len(asked))
	err := figure.Each(ctx, r.Progress, what, len(asked), runtime.GOMAXPROCS(0), func(ctx context.Context, i int) (err error) {
		all[i], err = score(ctx, &asked[i])
		return err
	})
	return all, err
}

// count returns the number of scores at or above least.
func count(s []float64, least float64) (n int) {
	for _, x := range s {
		if x >= least {
			n++
		}
	}
	return n
}

// share returns the percentage of scores at or above least.
func share(s []float64, least float64) float64 {
	return 100 * float64(count(s, least)) / float64(len(s))
}

// threshold returns the lowest score that at most the given number of strangers reaches.
func threshold(strangers []float64, most int) float64 {
	s := slices.Sorted(slices.Values(strangers))
	return math.Nextafter(s[max(0, len(s)-1-most)], 9)
}
