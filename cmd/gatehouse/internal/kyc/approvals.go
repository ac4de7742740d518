package kyc

import (
	"context"
	"flag"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// ApprovalCommands returns the commands that list, approve and reject what awaits a second person.
func ApprovalCommands() []cli.Command {
	var o approvalOptions
	return []cli.Command{{
		Name:    "approvals list",
		Online:  true,
		Summary: "list what waits for a second person",
		Manual: `
Prints the proposals that your roles may see, the oldest first: who has proposed each,
when it expires, and the command or API call that approves it. Look at the change
before you approve it, and fill in the command's words in capitals.

Example:
  gatehouse approvals list`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.cursor, "cursor", "", "continue at `NEXT`, as printed with the previous page")
			fs.IntVar(&o.limit, "limit", 0, "at most `N` proposals, 1 to 200")
		},
		Run: cli.Online(o.runList, describeApprovals),
	}, {
		Name:    "approvals approve",
		Args:    "PROPOSAL",
		Online:  true,
		Summary: "approve a colleague's proposal",
		Manual: `
Carries out a proposal as the act of both of you. Read it in 'approvals list' first: an
erasure or a deletion cannot be undone. A proposal that was changed since has another id.
A vote or a judgement can only be given in its case.

Example:
  gatehouse approvals approve prp_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).ApproveProposal, describeSettled),
	}, {
		Name:    "approvals reject",
		Args:    "PROPOSAL",
		Online:  true,
		Summary: "reject a proposal, or withdraw your own",
		Manual: `
Drops a proposal. Nothing changes, and a key or link that it has created never works.

Example:
  gatehouse approvals reject prp_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).RejectProposal, describeSettled),
	}}
}

type approvalOptions struct {
	cursor string
	limit  int
}

func (o *approvalOptions) runList(ctx context.Context, _ *cli.Call, node *client.Client, _ []string) (*api.PendingApprovals, error) {
	return node.Approvals(ctx, o.cursor, o.limit)
}

func describeApprovals(page *api.PendingApprovals) string {
	if len(page.Approvals) == 0 {
		return "Nothing that your roles may see waits for a second person.\n"
	}

	text := cli.DescribeEach(page.Approvals, describePendingApproval)
	if page.Next != nil {
		text += "There are more: add --cursor " + cli.OneLine(*page.Next) + "\n"
	}
	return text
}

func describePendingApproval(one *api.PendingApproval) string {
	proposer := cli.ValueOr(one.ProposedBy, "a reviewer who stays hidden")
	if one.ProposedByName != nil {
		proposer = *one.ProposedByName + " (" + proposer + ")"
	}

	var w cli.Text
	w.Printf("%s\n", cli.OneLine(one.Title))
	w.Field("id", one.Id)
	w.Field("proposed by", proposer)
	w.Field("since", cli.FormatTime(one.ProposedAt))
	w.OptionalTime("expires", one.ExpiresAt)
	w.Each("confirm", cli.ValueOr(one.Confirm, nil))
	w.Field("approve with", cli.ValueOr(one.Command, "the console, or "+one.Route))
	w.Optional("note", one.WhyNot)
	return w.String()
}

func describeSettled(one *api.SettledApproval) string {
	outcome := "Dropped"
	if one.Approved {
		outcome = "Approved"
	}

	var w cli.Text
	w.Printf("%s: %s\n", outcome, cli.OneLine(one.Title))
	w.Optional("next", one.Next)
	return w.String()
}
