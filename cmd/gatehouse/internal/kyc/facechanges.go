package kyc

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func faceChangesCommand() cli.Command {
	return cli.Command{
		Name: "report faces", Online: true, Summary: "list the customers whose approved verifications show different people",
		Manual: `
Compares each approved face with the customer's previous one, and prints the customers
below the match threshold, the least similar first. Somebody else may have taken over
such an account. It opens no cases.

Example:
  gatehouse report faces --json`,
		Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.FaceChanges, error) { return n.FaceChanges(ctx) }, describeFaceChanges)
			}
		},
	}
}

func describeFaceChanges(r *api.FaceChanges) string {
	var w strings.Builder
	for _, c := range r.Customers {
		by := "the rules"
		if c.Reviewed {
			by = "a reviewer"
		}
		fmt.Fprintf(&w, "%5.2f  %s  %s, then %s  approved %s by %s\n", c.Similarity, c.Subject, c.EarlierSession, c.Session, cli.FormatTime(c.ApprovedAt), by)
	}
	fmt.Fprintf(&w, "Customers with several approvals: %d. Below a similarity of %.2f: %d. Without two faces to compare: %d.\n",
		r.Compared, r.Threshold, len(r.Customers), r.NotCompared)
	return w.String()
}
