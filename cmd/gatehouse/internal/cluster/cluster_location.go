package cluster

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// writeLocations prints where the nodes run, unless none of them says so.
func writeLocations(w *cli.Text, members []api.Member) {
	if !slices.ContainsFunc(members, func(m api.Member) bool { return m.Location != nil }) {
		return
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "\n  NODE\tZONE\tSITE\tCOUNTRY\tROUND TRIP")
	var unknown []string
	for _, m := range members {
		l, trip := cli.ValueOr(m.Location, api.Location{}), "-"
		if m.RoundTripMs != nil {
			trip = fmt.Sprintf("%.1f ms", *m.RoundTripMs)
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\n", cli.NodeName(&m), cli.OneLine(cli.ValueOr(l.Zone, "-")), cli.OneLine(cli.ValueOr(l.Site, "-")),
			cli.OneLine(cli.ValueOr(l.Country, "-")), trip)
		if l.Zone == nil && m.Role != api.MemberRoleInference {
			unknown = append(unknown, cli.NodeName(&m))
		}
	}
	_ = t.Flush() // writes to memory, so it cannot fail
	if len(unknown) > 0 && len(members) > 1 {
		w.Printf("  No zone is known for %s, so a shared zone could go unnoticed: set --zone there, and finalise any upgrade.\n",
			strings.Join(unknown, ", "))
	}
}
