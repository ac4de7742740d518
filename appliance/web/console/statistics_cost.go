package console

import (
	"net/url"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/ui"
)

const tariffPath = reportsPage + "/tariff"

func money(amount float64, currency string) string { return ui.FormatAmount(amount) + " " + currency }

func (v *requestContext) fillCost(p *ui.Reports, f *figures) error {
	now, before := f.Current.Cost, f.Previous.Cost
	p.NoTariff = now == nil || before == nil
	if v.mayOpen("setTariff") {
		p.Tariff = &ui.Link{Text: "Set the tariff", Address: tariffPath}
	} else if !p.NoTariff {
		p.Tariff = &ui.Link{Text: "Tariff", Address: tariffPath}
	}
	p.Method = "Compute is the time in which workers verified, storage the evidence that was added, and review the time for which reviewers held cases. " +
		"Idle servers and waiting staff count only as far as your prices include them."
	usage := usageTable(f.Current.Totals)
	if !p.NoTariff && f.Current.Verifications > 0 {
		p.Stats, p.Rankings = costStats(f, now, before), costRankings(now)
		usage.Title, usage.Head = "Usage and cost", append(usage.Head, "Cost per verification", "Total cost", "Share")
		for i, part := range now.Parts {
			usage.Rows[i].Cells = append(usage.Rows[i].Cells,
				money(part.PerVerification, now.Currency), money(part.Amount, now.Currency), ui.Shares.Format(part.Share))
		}
	}
	p.Tables = []ui.Table{usage}
	return nil
}

// usageTable lists what the verifications have used, in the order of the parts of an estimate.
func usageTable(t statistics.Totals) ui.Table {
	table := ui.Table{Title: "Usage", Empty: noVerifications, Head: []string{"Part", "Used per verification", "Used in total"}}
	if t.Verifications == 0 {
		return table
	}
	row := func(name string, total float64, format func(float64) string) ui.TableRow {
		return ui.TableRow{Name: wording.Capitalise(name), Cells: []string{format(total / float64(t.Verifications)), format(total)}}
	}
	hours := func(seconds float64) string { // working time is not counted in days
		if seconds >= 90*60 {
			return strings.TrimSuffix(ui.FormatAmount(seconds/3600), ".00") + " h"
		}
		return ui.Seconds.Format(seconds)
	}
	decimalBytes := func(n float64) string { // as in the tariff
		if n >= 1e9 {
			return ui.FormatAmount(n/1e9) + " GB"
		}
		return ui.FormatAmount(n/1e6) + " MB"
	}
	table.Rows = []ui.TableRow{row(statistics.ComputeCost, t.ComputeTime.Seconds(), hours), row(statistics.StorageCost, float64(t.AddedBytes), decimalBytes),
		row(statistics.ReviewCost, t.ReviewTime.Seconds(), hours)}
	return table
}

func costStats(f *figures, now, before *statistics.CostEstimate) []ui.Stat {
	tile := func(name string, amount float64, note string) ui.Stat {
		return ui.Stat{Name: name, Value: ui.FormatAmount(amount), Unit: now.Currency, Note: note}
	}
	all := []ui.Stat{tile("Cost per verification", now.PerVerification, "Nothing to compare with"),
		tile("Total cost", now.Total, "Verifications: "+metrics().verifications.text(f.Current.Totals))}
	if f.Previous.Verifications > 0 {
		all[0].Note = "from " + money(before.PerVerification, now.Currency)
	}
	if price := now.Comparison; price != nil {
		other := *price * float64(f.Current.Verifications)
		difference := money(other-now.Total, now.Currency) + " more than your cost"
		if other < now.Total {
			difference = money(now.Total-other, now.Currency) + " less than your cost"
		}
		all = append(all, tile("Price per check", *price, "As entered in the tariff"), tile("Total at that price", other, difference))
	}
	return all
}

func costRankings(e *statistics.CostEstimate) []ui.Ranking {
	shares := ui.Ranking{Title: "Shares of the cost", Colour: blue}
	for _, part := range e.Parts {
		shares.Rows = append(shares.Rows,
			ui.RankedRow{Name: wording.Capitalise(part.Name), Value: ui.Shares.Format(part.Share), Width: barWidth(part.Share, 1)})
	}
	comparison := ui.Ranking{Title: "Comparison", Unit: "Per verification", Colour: grey, Empty: "The tariff has no price per check to compare with."}
	if e.Comparison != nil {
		row := func(name string, amount float64) ui.RankedRow {
			return ui.RankedRow{Name: name, Value: money(amount, e.Currency), Width: barWidth(amount, max(e.PerVerification, *e.Comparison))}
		}
		comparison.Rows = []ui.RankedRow{row("Your cost", e.PerVerification), row("Price per check", *e.Comparison)}
	}
	return []ui.Ranking{shares, comparison}
}

func (v *requestContext) showTariff() error {
	t, err := v.Costs.Tariff(v.ctx(), v.who)
	if err != nil {
		return err
	}
	values := url.Values{}
	if t != nil {
		values = url.Values{"currency": {t.Currency}, "storage_months": {strconv.Itoa(t.StorageMonths)}}
		for _, p := range t.Prices() {
			values.Set(p.Field, statistics.FormatPrice(*p.Value))
		}
		if t.PricePerCheck == 0 {
			values.Del("price_per_check")
		}
	}

	p := &ui.Tariff{MayEdit: v.mayOpen("setTariff"), Fields: []ui.TariffField{
		{Name: "currency", Label: "Currency", Mode: "text", Hint: "Its code of three letters, such as EUR."},
		{Name: "compute_hour", Label: "Compute, per hour", Mode: "decimal",
			Hint: "One hour in which a worker verifies. To include idle time, divide the servers' cost by the hours that they are busy."},
		{Name: "storage_gb_month", Label: "Storage, per GB and month", Mode: "decimal", Hint: "One GB of evidence, with its replicas and backups."},
		{Name: "storage_months", Label: "Months of storage", Mode: "numeric",
			Hint: "For how long evidence is kept. A verification bears the cost of all of them."},
		{Name: "review_hour", Label: "Review, per hour", Mode: "decimal", Hint: "One hour of a reviewer. It is charged for the time that a case is held."},
		{Name: "price_per_check", Label: "Price per check", Mode: "decimal", Hint: "Optional: a price to compare with, such as a provider's.", Optional: true},
	}}
	for i, f := range p.Fields {
		p.Fields[i].Value = values.Get(f.Name)
	}
	return v.render("Tariff", p)
}

func (v *requestContext) setTariff() error {
	t, err := tariffFromForm(v.r.PostForm)
	if err == nil {
		_, err = v.Costs.SetTariff(v.ctx(), v.who, t)
	}
	if err != nil {
		return err
	}
	return v.redirect(reportsPage, "view", "cost", "done", "tariff")
}

func tariffFromForm(in url.Values) (statistics.Tariff, error) {
	t := statistics.Tariff{Currency: in.Get("currency")}
	t.StorageMonths, _ = strconv.Atoi(strings.TrimSpace(in.Get("storage_months"))) // 0 is refused with the valid range
	for _, p := range t.Prices() {
		if p.Value == &t.PricePerCheck && strings.TrimSpace(in.Get(p.Field)) == "" {
			continue
		}
		price, bad := statistics.ParsePrice(in.Get(p.Field))
		if bad != nil {
			return t, bad.WithField(p.Field)
		}
		*p.Value = price
	}
	return t, nil
}
