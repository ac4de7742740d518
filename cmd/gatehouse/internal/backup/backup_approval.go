package backup

import (
	"context"
	"flag"
	"fmt"
	"io"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func backupApproveCommand() cli.Command {
	return cli.Command{
		Name: "backup approve", Online: true, Args: "PROPOSAL", Summary: "approve a new backup target or recovery secret",
		Manual: `
A backup and its secret open the data of all tenants. So if a tenant requires a second
person (changes.second_person), 'backup enable' and 'backup change-secret' first only
propose the change. 'gatehouse backup status' shows it. After your approval, the proposer
repeats the command.

Example:
  gatehouse backup approve req_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Flags: settleProposal((*client.Client).ApproveBackupChange),
	}
}

func backupRejectCommand() cli.Command {
	return cli.Command{
		Name: "backup reject", Online: true, Args: "PROPOSAL", Summary: "drop a proposed backup target or recovery secret",
		Manual: `
Any platform_admin can drop the proposal, until its change is made.

Example:
  gatehouse backup reject req_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Flags: settleProposal((*client.Client).RejectBackupChange),
	}
}

type settleFunc func(n *client.Client, ctx context.Context, proposal string) (*api.Backup, error)

func settleProposal(settle settleFunc) func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
	return func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args, "PROPOSAL"); err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*api.Backup, error) { return settle(n, ctx, args[0]) }, describeBackup)
		}
	}
}

func describeProposal(w io.Writer, p *api.BackupProposal) {
	if p == nil {
		return
	}
	next := "Another platform_admin must run 'gatehouse backup approve " + p.Id + "'"
	if p.ApprovedBy != nil {
		next = "Proposal " + p.Id + " is approved by " + *p.ApprovedBy + ". The proposer must repeat the command"
	}
	fmt.Fprintf(w, "%s has proposed %s.\n%s before %s.\n", p.ProposedBy, cli.OneLine(p.Text), next, cli.FormatTime(p.ExpiresAt))
}
