package kyc

import (
	"context"
	"flag"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func waiverCommand() cli.Command {
	var end bool
	return cli.Command{
		Name:    "lists waive",
		Online:  true,
		Summary: "approve new customers for a week without a current sanctions list",
		Manual: `
While a sanctions list is too old or missing, no new customer is approved. A waiver lifts
that for a week, and the sessions that wait are decided. Customers are still compared
with the lists that you have, and with the next version when you activate it.

The command only records a proposal, and fails with its id. It takes effect when a second
administrator or member of compliance runs the same command within ` + state.ProposedListWaiver.Deadline() + `.
One person can end a waiver.

Example:
  gatehouse lists waive`,
		Flags:      func(fs *flag.FlagSet) { fs.BoolVar(&end, "end", false, "end the waiver now") },
		Idempotent: true,
		Run: cli.Online(func(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.ScreeningLists, error) {
			if end {
				return n.EndListWaiver(ctx, c.Key)
			}
			return n.WaiveLists(ctx, c.Key)
		}, describeLists),
	}
}

// describeGate says what the state of the lists means for new customers, or returns "" if it means nothing.
func describeGate(all *api.ScreeningLists) string {
	var w cli.Text
	if cli.ValueOr(all.ApprovalsStopped, false) {
		w.WriteString("No new customer is approved. Activate the current list, or see 'gatehouse help lists waive'.\n")
	}
	if all.WaivedUntil != nil {
		w.Printf("New customers need no current sanctions list until %s.\n", cli.FormatTime(*all.WaivedUntil))
	}
	if all.SessionsWaiting != nil {
		w.Printf("Sessions waiting: %d.\n", *all.SessionsWaiting)
	}
	return w.String()
}
