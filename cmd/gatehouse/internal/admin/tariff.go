package admin

import (
	"context"
	"errors"
	"flag"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// TariffCommand returns the command that shows and sets the prices for cost reports.
func TariffCommand() cli.Command {
	changes := tariffChanges{}
	return cli.Command{
		Name: "report tariff", Online: true, Summary: "show or set the prices from which costs are estimated",
		Manual: `
Without flags, prints your organisation's tariff. With flags, changes these values and
keeps the others, which needs the role tenant_admin. There are no default prices, so
the first time needs every flag but --price-per-check. A price may have a decimal point
or a decimal comma. The tariff also applies to reports about the past.

Example:
  gatehouse report tariff --currency EUR --compute-hour 0.40 --storage-gb-month 0.05 \
    --storage-months 60 --review-hour 45 --price-per-check 1.20`,
		Flags: changes.define,
		Run:   cli.Online(changes.run, describeTariff),
	}
}

func (c tariffChanges) run(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.TariffStatus, error) {
	now, err := n.Tariff(ctx)
	if err != nil || len(c) == 0 {
		return now, err
	}
	next, err := c.apply(now.Tariff)
	if err != nil {
		return nil, err
	}
	return n.SetTariff(ctx, next)
}

// tariffChanges holds the effect of each flag that was given, by the flag's name.
type tariffChanges map[string]func(*api.Tariff)

func (c tariffChanges) define(fs *flag.FlagSet) {
	price := func(name, usage string, field func(*api.Tariff) *float64) {
		fs.Func(name, usage, func(text string) error {
			v, bad := statistics.ParsePrice(text)
			if bad != nil {
				return errors.New(bad.Detail)
			}
			c[name] = func(t *api.Tariff) { *field(t) = v }
			return nil
		})
	}
	fs.Func("currency", "the currency's `CODE`, such as EUR", func(code string) error {
		c["currency"] = func(t *api.Tariff) { t.Currency = code }
		return nil
	})
	fs.Func("storage-months", "evidence is stored for `N` months", func(text string) error {
		months, err := strconv.Atoi(text)
		if err != nil {
			return errors.New("must be a whole number")
		}
		c["storage-months"] = func(t *api.Tariff) { t.StorageMonths = months }
		return nil
	})
	price("compute-hour", "the `PRICE` of an hour in which a worker verifies", func(t *api.Tariff) *float64 { return &t.ComputeHour })
	price("storage-gb-month", "the `PRICE` of a GB of evidence for a month, with its copies", func(t *api.Tariff) *float64 { return &t.StorageGbMonth })
	price("review-hour", "the `PRICE` of an hour of a reviewer", func(t *api.Tariff) *float64 { return &t.ReviewHour })
	price("price-per-check", "a `PRICE` to compare with, or 0 for none", func(t *api.Tariff) *float64 { return &t.PricePerCheck })
}

// apply returns the changed tariff. now is nil if there is none yet.
func (c tariffChanges) apply(now *api.Tariff) (next api.Tariff, err error) {
	var missing []string
	for _, name := range []string{"currency", "compute-hour", "storage-gb-month", "storage-months", "review-hour"} {
		if c[name] == nil {
			missing = append(missing, "--"+name)
		}
	}
	if now != nil {
		next = *now
	} else if len(missing) > 0 {
		return next, cli.Usagef("the first tariff also requires %s", strings.Join(missing, ", "))
	}
	for _, change := range c {
		change(&next)
	}
	return next, nil
}

func describeTariff(s *api.TariffStatus) string {
	t := s.Tariff
	if t == nil {
		return "There is no tariff, so reports have no cost. See 'gatehouse report tariff --help'.\n"
	}
	var w cli.Text
	price := func(v float64) string { return statistics.FormatPrice(v) + " " + t.Currency }
	w.Field("compute", price(t.ComputeHour)+" an hour")
	w.Fieldf("storage", "%s per GB and month, for %s", price(t.StorageGbMonth), cli.Plural(int(t.StorageMonths), "month"))
	w.Field("review", price(t.ReviewHour)+" an hour")
	if t.PricePerCheck > 0 {
		w.Field("compared with", price(t.PricePerCheck)+" per check")
	}
	return w.String()
}
