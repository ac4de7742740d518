package kyc

import (
	"context"
	"flag"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func dismissCommand() cli.Command {
	var o dismissOptions
	return cli.Command{
		Name:    "case dismiss-finding",
		Args:    "SESSION --reason-file FILE|--withdraw",
		Online:  true,
		Summary: "dismiss a session's finding as an error",
		Manual: `
Ends a finding that should never have arisen, such as the suspicion after a teller's slip.
Whatever rests on it alone ends too, for everybody: the risk, and the cases of customers
whose approval it has reopened. No applicant is approved. 'subject get' and 'case show'
name the session of each finding; it need not have a case.

It takes the role that may judge the finding, and somebody other than who sent the
session. A confirmed finding takes two members of compliance, who both run this command
within ` + state.ProposedDismissal.Deadline() + `. Screening alerts are judged instead (see 'case judge').

The reason is personal data, so it is read from a file or stdin, and stored encrypted.

Example:
  gatehouse case dismiss-finding ses_06c2t0e6o1qk5f3b2a1s9d8f7g --reason-file why.txt`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.reasonFile, "reason-file", "", "read why the finding is an error from this `FILE` (- is stdin)")
			fs.BoolVar(&o.withdraw, "withdraw", false, "drop the proposal to dismiss a confirmed finding")
		},
		Idempotent: true,
		Run:        o.run,
	}
}

type dismissOptions struct {
	reasonFile string
	withdraw   bool
}

func (o *dismissOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if o.withdraw == (o.reasonFile != "") {
		return cli.Usagef("requires either --reason-file or --withdraw")
	}
	reason, err := readText(o.reasonFile, "reason", maxReason)
	if err != nil {
		return err
	}

	in := api.DismissalRequest{Reason: reason, Withdraw: cli.NonZero(o.withdraw)}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Dismissal, error) { return n.DismissFinding(ctx, c.Key, args[0], in) }, o.describe)
}

func (o *dismissOptions) describe(d *api.Dismissal) string {
	finding := "The finding of " + cli.OneLine(d.Session)
	switch {
	case d.Dismissed:
		return finding + " is dismissed.\n"
	case o.withdraw:
		return finding + " stands.\n"
	}
	return finding + " is confirmed, so it stands until a second member of compliance dismisses it too.\n"
}
