package backup

import (
	"context"
	"flag"
	"fmt"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/tier"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// TierCommands returns the commands for the storage tier.
func TierCommands() []cli.Command {
	var o tierOptions
	return []cli.Command{{
		Name: "tier enable", Online: true, Args: "--to DIR --after DAYS", Summary: "move old pictures off the nodes",
		Manual: `
Moves the pictures of sessions that ended at least --after days ago, still encrypted, to a
folder or an S3-compatible store. A picture leaves the nodes once the tier and every
enabled backup have returned an intact copy of it. Without a backup, the command
succeeds with a warning, and nothing moves until one is enabled. With --after 0d, pictures
move within about an hour of the session's end.
They are fetched whenever somebody looks at them.

The folder must be empty, and mounted on every node at the same path. A store has an
address like https://s3.bank.example:9000/BUCKET/FOLDER. Its credentials must allow
reading, writing, listing and deleting, so a bucket with object lock is refused.

Run the command again to change the age or the credentials, or to start a scrub. With
another empty folder, the pictures move there and are deleted from the former one.

Example:
  gatehouse tier enable --to /mnt/tier --after 30d`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.source.Target, "to", "", "`DIR` or object store for the pictures; must be the same on every node")
			fs.StringVar(&o.after, "after", "", "`DAYS` after the end of a session at which its pictures move, such as 30d")
			o.access.defineStoreFlags(fs)
		},
		Requires: "--to DIR and --after DAYS", Run: o.runEnable,
	}, {
		Name: "tier status", Online: true, Summary: "show what the storage tier holds",
		Manual: `
Shows the storage tier's target, the pictures in it, and the last scrub. A former target is
listed until it is empty. The node checks each target now, and reports the pictures that it
has failed to read there.

Exit codes: 0 the tier works, or there is none; 1 it has a problem.

Example:
  gatehouse tier status --json`,
		Run: cli.Online(runTierStatus, describeTierStatus),
	}, {
		Name: "tier disable", Online: true, Summary: "bring the pictures back to the nodes",
		Manual: `
Stops moving pictures, brings those in the storage tier back to every node, and deletes
them from the tier. That goes on in the background: keep the tier until 'gatehouse tier
status' no longer lists it. Pictures that the tier cannot deliver come from the backup.

The command is refused if this node's disk has no room for the pictures.

Example:
  gatehouse tier disable`,
		Run: cli.Method((*client.Client).DisableTier, describeTierChange),
	}, {
		Name: "tier forget", Online: true, Args: "ADDRESS", Summary: "give up a former target that is gone",
		Manual: `
Stops trying to delete pictures from a former target of the storage tier, which ends the
alarm about it. Pictures that were still there are taken from the backup. If the target
turns up again, delete its files yourself.

Example:
  gatehouse tier forget /mnt/old-tier`,
		OwnArgs: true, Run: runTierForget,
	}}
}

type tierOptions struct {
	source offline.Source
	after  string
	access backupAccessFlags
}

func (o *tierOptions) runEnable(ctx context.Context, c *cli.Call, _ []string) error {
	days, err := strconv.Atoi(strings.TrimSuffix(o.after, "d"))
	if err != nil || days < 0 || days > tier.MaxAfterDays {
		return cli.Usagef("--after takes whole days from 0d to %dd, not %q", tier.MaxAfterDays, o.after)
	}
	if err := o.access.loadStoreAccess(&o.source); err != nil {
		return err
	}
	t := api.TierRequest{Target: o.source.Target, AfterDays: &days, Access: storeAccess(o.source.Access),
		StoreAuthority: &o.source.Authority, StoreTls12: &o.source.AllowTLS12}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Tier, error) { return n.EnableTier(ctx, t) }, describeTierChange)
}

func runTierStatus(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Tier, error) {
	t, err := n.Tier(ctx)
	if err == nil && t.Error != nil {
		c.Exit = cli.ExitFailure
	}
	return t, err
}

func describeTierStatus(t *api.Tier) string { return describeTier(t, "error") }

func runTierForget(ctx context.Context, c *cli.Call, args []string) error {
	if len(args) != 1 || args[0] == "" {
		return cli.Usagef("requires the ADDRESS of a former target, as 'gatehouse tier status' shows it")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Tier, error) { return n.ForgetTierTarget(ctx, args[0]) }, describeTierChange)
}

// describeTierChange describes the tier after a command that has succeeded, so a problem that remains is a warning.
func describeTierChange(t *api.Tier) string { return describeTier(t, "warning") }

func describeTier(t *api.Tier, problemLabel string) string {
	targets := cli.ValueOr(t.Targets, nil)
	var w cli.Text
	switch {
	case t.Enabled && t.Targets == nil:
		return "There is a storage tier. Only the tenant that runs the cluster sees its state.\n"
	case t.Enabled:
		w.Printf("Pictures move to the storage tier %s after their session has ended.\n", cli.Plural(cli.ValueOr(t.AfterDays, 0), "day"))
	case len(targets) > 0:
		w.WriteString("The storage tier is disabled, and its pictures are coming back. Keep it until it is no longer listed here.\n")
	default:
		return "There is no storage tier: all pictures are on the nodes.\n"
	}
	for _, one := range targets {
		name, address := "former", one.Address
		if one.Current {
			name = "target"
		}
		if one.ReadOnly {
			address += " (only read: nothing is written or deleted there)"
		}
		w.Field(name, address)
		holds := fmt.Sprintf("%s, %s", cli.Plural(int(one.Pictures), "picture"), cli.GiB(one.Bytes))
		if one.Deletions > 0 {
			holds += fmt.Sprintf("; %d to delete", one.Deletions)
		}
		if one.FreeBytes != nil {
			holds += "; " + cli.GiB(*one.FreeBytes) + " free"
		}
		w.Field("holds", holds)
	}
	if t.ScrubbedAt != nil {
		w.Fieldf("scrubbed", "%s, %d repaired", cli.FormatTime(*t.ScrubbedAt), cli.ValueOr(t.Repaired, 0))
	}
	w.Optional(problemLabel, t.Error)
	if t.UncheckedNodes != nil {
		w.Printf("Not checked, because they are down or sealed: %s. Mount the folder there too.\n", strings.Join(*t.UncheckedNodes, ", "))
	}
	return w.String()
}
