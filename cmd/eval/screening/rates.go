package screening

import (
	"context"
	"fmt"

	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// rateRun is a list size at which rates are measured, with the number of strangers and of queries per variant.
type rateRun struct {
	name                       string
	entries, strangers, ofEach int
}

// rateRuns returns the runs for a seed. Those of seed 1 give the matcher's table. Any other seed shows how well
// a tenant's requested rate is met, also on lists of other sizes.
func rateRuns(o rig.Options) []rateRun {
	switch {
	case o.Quick:
		return []rateRun{{"5k", 5000, 1000, 10}, {"50k", 50_000, 2000, 10}}
	case o.Seed == 1:
		return []rateRun{{"8k", 8000, 20_000, 50}, {"50k", 50_000, 20_000, 50}, {"250k", 250_000, 6000, 20}}
	}
	return []rateRun{{"5k", 5000, 10_000, 50}, {"50k", 50_000, 10_000, 50}, {"1m", 1_000_000, 1000, 10}}
}

// rates measures, by score, how many strangers match a list entry and how many listed persons are still found
// in any spelling.
func rates(ctx context.Context, r *figure.Report, o rig.Options) error {
	const asked, first, last = 0.01, 80, 97
	runs := rateRuns(o)
	t := figure.Table{Title: "False alerts and recall by list size", Head: []string{"score"}}
	rows := make([][]string, last-first+2)
	for i := range rows {
		rows[i] = []string{fmt.Sprintf("%.2f", float64(first+i)/100)}
	}
	rows[len(rows)-1][0] = "identical name"
	for _, s := range runs {
		r.Declare(figure.Goal("screening_rate_of_1_percent_"+s.name, "%", 2, "<=", 1.5))
	}
	for _, s := range runs {
		strangers, namesakes, found, err := s.measure(ctx, r, o.Seed)
		if err != nil {
			return err
		}
		r.Measure("screening_rate_of_1_percent_"+s.name, share(strangers, match.ScoreAt(asked, s.entries)))
		t.Head = append(t.Head, fmt.Sprintf("%d entries: strangers %%", s.entries), "found %")
		t.Note += fmt.Sprintf("%d entries: %d strangers, %d listed persons. ", s.entries, s.strangers, len(found))
		for i := range rows[1:] {
			score := float64(first+i) / 100
			rows[i] = append(rows[i], fmt.Sprintf("%.3f", share(strangers, score)), fmt.Sprintf("%.1f", share(found, score)))
		}
		rows[len(rows)-1] = append(rows[len(rows)-1], fmt.Sprintf("%.3f", share(namesakes, 1)), fmt.Sprintf("%.1f", share(found, 1)))
	}
	t.Note += "The listed persons are asked in all variants. A stranger with an identical name and no other date of birth alerts at any threshold, and " +
		"is counted only in the last row. The invented names come from a pool of about 2,000 words, so long lists repeat them more than real lists do."
	for _, row := range rows {
		t.Add(row...)
	}
	r.Table(t)
	return nil
}

// measure returns each stranger's highest score without identical names, 1 for each stranger with an identical
// name, and the score of each listed person.
func (s rateRun) measure(ctx context.Context, r *figure.Report, seed uint64) (strangers, namesakes, found []float64, err error) {
	w, err := newWriter(seed)
	if err != nil {
		return nil, nil, nil, err
	}
	all := w.publish(s.entries)
	on := entries(all)
	ix, err := match.New(ctx, []match.List{{ID: "invented", Version: "1", Entries: on}})
	if err != nil {
		return nil, nil, nil, err
	}
	strangers, namesakes = make([]float64, s.strangers), make([]float64, s.strangers)
	for i := range strangers {
		q := w.stranger().Query
		q.Least = 0.79
		hits, err := ix.Search(ctx, q)
		if err != nil {
			return nil, nil, nil, err
		}
		for _, h := range hits {
			if h.Certain {
				namesakes[i] = 1
			} else {
				strangers[i] = max(strangers[i], h.Score)
			}
		}
	}
	var known []customer
	for _, v := range variants() {
		for range s.ofEach {
			known = append(known, w.ask(all, v))
		}
	}
	found, err = scores(ctx, r, "names", known, func(ctx context.Context, c *customer) (float64, error) { return alertScore(ctx, ix, on, c) })
	return strangers, namesakes, found, err
}
