package kyc

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func ScreenCommand() cli.Command {
	var o screenOptions
	return cli.Command{
		Name: "screen", Args: "[NAME]", Online: true, Summary: "screen a name against the sanctions and PEP lists",
		Manual: `
Prints the entries of the active lists that may match the name, best match first, with the
reasons. Further details improve the result, especially the date of birth. Weaker candidates
follow, one on each line; lower --threshold to see their reasons. With --document, the name
may be left out.

The audit log records which lists were searched and what was found. It stores the name
only as a hash (commitment), not in clear text. Customers are screened automatically
during their verification.

Examples:
  gatehouse screen "Maria Mustermann" --kind person --born 1964-08-12
  gatehouse screen "Mustermann" --threshold 0.7
  gatehouse screen --document C01X00T47`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.kind, "kind", "", "only this `KIND`: person, organisation (or company), vessel or aircraft")
			fs.StringVar(&o.born, "born", "", "`DATE` of birth, as far as it is known: 1964-08-12, 12.08.1964, 1964-08 or 1964")
			cli.ListVar(fs, &o.nations, "nationality", "`COUNTRY`, such as DE, DEU or Germany; may be repeated")
			cli.ListVar(fs, &o.documents, "document", "`NUMBER` of a document; may be repeated")
			fs.Func("threshold", "`SCORE` from 0.5 to 1 from which a hit is an alert (default: the tenant's, usually 0.91)", func(s string) error {
				t, err := strconv.ParseFloat(s, 64)
				if o.threshold = &t; err != nil || !(t >= screening.MinThreshold && t <= 1) {
					return errors.New("expected a score from 0.5 to 1, such as 0.8")
				}
				return nil
			})
		},
		Idempotent: true, OwnArgs: true, Run: o.run,
	}
}

type screenOptions struct {
	kind, born         string
	nations, documents []string
	threshold          *float64
}

func (o *screenOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	q := api.ScreeningRequest{Threshold: o.threshold}
	if len(args) > 0 || len(o.documents) == 0 {
		if err := cli.CheckArgs(args, "NAME"); err != nil {
			return err
		}
		q.Name = args[0]
	}
	if o.kind != "" {
		q.Kind = new(api.ListedKind(cmp.Or(string(party.ParseKind(o.kind)), o.kind)))
	}
	if o.born != "" {
		q.BirthDate = &o.born
		if d, ok := party.ParseTypedDate(o.born); ok {
			q.BirthDate = new(d.String())
		}
	}
	for i, n := range o.nations {
		o.nations[i] = cmp.Or(country.Parse(n).Alpha2(), n)
	}
	q.Nationalities, q.Documents = cli.NonEmpty(o.nations), cli.NonEmpty(o.documents)
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Screening, error) { return n.Screen(ctx, c.Key, q) }, describeScreening)
}

func describeScreening(s *api.Screening) string {
	if len(s.Lists) == 0 {
		return "No screening list is in force: the name was compared with nothing.\n"
	}
	var w cli.Text
	var lists []string
	for _, l := range s.Lists {
		lists = append(lists, cli.OneLine(l.List))
	}
	w.Printf("%s among %s, on %s\n", cli.Plural(s.Alerts, "alert"), cli.Plural(len(s.Hits), "hit"), strings.Join(lists, ", "))
	w.Optional("NOT compared", s.Missing)
	for _, h := range s.Hits {
		w.Printf("%s %s  score %.2f  %s\n", cli.OneLine(h.List), cli.OneLine(h.Entry), h.Score, hitStatus(&h))
		if others := sameParty(s.Hits, &h); others != "" {
			w.Field("group", *h.Group+" (the same party as "+others+")")
		}
		writeJudgement(&w, &h)
		writeListEntryFields(&w, &h.Listed)
		for _, p := range h.Parts {
			part := match.Part{What: match.Attribute(p.What), How: match.MatchType(p.How), Asked: cli.ValueOr(p.Asked, ""),
				Listed: cli.ValueOr(p.Listed, ""), Bits: p.Bits}
			w.Field("", screening.Explain(part)+": "+screening.DescribeWeight(part))
		}
	}
	for i, h := range cli.ValueOr(s.Candidates, nil) {
		if i == 0 {
			w.WriteString("Weaker candidates:\n")
		}
		w.Printf("  %.2f  %s %s  %s\n", h.Score, cli.OneLine(h.List), cli.OneLine(h.Entry), cli.OneLine(h.Listed.Names[0]))
	}
	return w.String()
}

// hitStatus says whether a hit still needs a reviewer.
func hitStatus(h *api.ScreeningHit) string {
	switch {
	case cli.ValueOr(h.Judgement, "") == api.JudgementOther:
		return "cleared"
	case cli.ValueOr(h.Accepted, false):
		return "accepted"
	case h.Alert:
		return "ALERT"
	}
	return "possible match, no alert"
}

// sameParty names the other hits of the group of h.
func sameParty(hits []api.ScreeningHit, h *api.ScreeningHit) string {
	var others []string
	for _, o := range hits {
		if h.Group != nil && cli.ValueOr(o.Group, "") == *h.Group && (o.List != h.List || o.Entry != h.Entry) {
			others = append(others, o.List+" "+o.Entry)
		}
	}
	return strings.Join(others, ", ")
}
