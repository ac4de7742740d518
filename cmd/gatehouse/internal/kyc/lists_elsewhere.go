package kyc

import (
	"context"
	"flag"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func elsewhereCommand() cli.Command {
	var o elsewhereOptions
	return cli.Command{
		Name:    "lists elsewhere",
		Online:  true,
		Summary: "record that the bank screens in another system",
		Manual: `
A live tenant needs a current sanctions list, unless two people have recorded that another
system screens every customer. The first person's command proposes that, and the second
runs the same command, or 'gatehouse approvals approve'. Active lists are still compared.

One person can take it back. New customers then wait until a sanctions list is active.

Example:
  gatehouse lists elsewhere`,
		Flags:      func(fs *flag.FlagSet) { fs.BoolVar(&o.undo, "undo", false, "require a sanctions list again") },
		Idempotent: true,
		Run:        cli.Online(o.run, describeElsewhere),
	}
}

type elsewhereOptions struct{ undo bool }

func (o *elsewhereOptions) run(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.ScreeningElsewhere, error) {
	return n.SetScreeningElsewhere(ctx, c.Key, api.ScreeningElsewhere{Enabled: !o.undo})
}

func describeElsewhere(e *api.ScreeningElsewhere) string {
	if e.Enabled {
		return "The bank screens in another system, and needs no sanctions list here.\n"
	}
	return "The tenant needs a current sanctions list.\n"
}
