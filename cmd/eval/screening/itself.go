package screening

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
)

// ownName is a query for a listed party under one of its names.
type ownName struct {
	match.Query
	list, entry string
}

// ownNames holds the queries for every name and strong alias, by how they are written.
type ownNames struct{ listed, wallet, passport []ownName }

func (o *ownNames) add(listID string, e *list.Entry, name string) error {
	o.listed = append(o.listed, ownName{match.Query{Names: []string{name}, Kind: e.Kind}, listID, e.ID})
	if e.Kind != list.Person {
		return nil
	}
	for _, h := range match.HoldersOf(name) {
		pid := document.NewPID(map[string]string{document.FieldSurname: h.Surname, document.FieldGiven: h.Given}, true)
		o.wallet = append(o.wallet, ownName{measurement.HolderQuery(pid), listID, e.ID})
		lines := h.Passport()
		if lines == nil {
			continue
		}
		fields, err := mrz.Parse(mrz.TD3, lines, time.Now())
		if err != nil {
			return fmt.Errorf("the passport of the entry %s: %w", e.ID, err)
		}
		o.passport = append(o.passport, ownName{measurement.HolderQuery(&document.Document{MRZ: &mrz.Reading{Fields: fields}}), listID, e.ID})
	}
	return nil
}

// findThemselves measures whether every entry alerts under each of its own names, and times the test that an import makes of that.
func findThemselves(ctx context.Context, r *figure.Report, on *searchable) error {
	var names ownNames
	for _, l := range on.lists {
		for i := range l.Entries {
			for _, n := range l.Entries[i].Names {
				if n.Weak {
					continue
				}
				if err := names.add(l.ID, &l.Entries[i], n.Text); err != nil {
					return err
				}
			}
		}
	}

	t := figure.Table{
		Title: "Every entry finds itself",
		Head:  []string{"the name is written", "asked", "no alert"},
		Note: "Every name and strong alias on OFAC's two lists and the UN's, without a date of birth. A person's name is asked in both orders. " +
			"A passport has only its MRZ, which cuts a name at 39 characters; names in other scripts have none.",
	}
	missed := 0
	for _, row := range []struct {
		title string
		asked []ownName
	}{{"as listed", names.listed}, {"as in a wallet", names.wallet}, {"as in a passport", names.passport}} {
		n, err := countMissed(ctx, r, on.index, row.asked)
		if err != nil {
			return err
		}
		t.Add(row.title, fmt.Sprint(len(row.asked)), fmt.Sprint(n))
		missed += n
	}
	r.Table(t)
	r.Measure("screening_own_names_missed", float64(missed))

	start := time.Now()
	unfound, err := match.FindUnfound(ctx, on.lists[0].Entries)
	r.Measure("screening_self_test_sdn", time.Since(start).Seconds())
	r.Measure("screening_self_test_unfound", float64(len(unfound)))
	return err
}

func countMissed(ctx context.Context, r *figure.Report, ix *match.Index, asked []ownName) (missed int, err error) {
	for _, q := range asked {
		hits, err := ix.Search(ctx, q.Query)
		if err != nil {
			return 0, err
		}
		found := false
		for _, h := range hits {
			found = found || (h.List == q.list && h.Entry == q.entry && h.Alerts(match.Alert))
		}
		if !found {
			missed++
			fmt.Fprintf(r.Progress, "no alert on %s %s for %s\n", q.list, q.entry, strings.Join(q.Names, "; "))
		}
	}
	return missed, nil
}
