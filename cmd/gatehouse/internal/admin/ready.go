package admin

import (
	"context"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// ReadyCommand returns the command that checks the go-live list.
func ReadyCommand() cli.Command {
	return cli.Command{
		Name: "ready", Online: true, Summary: "check what is left to do before real customers",
		Manual: `
Checks the go-live list for the profile's tenant and, if that runs the cluster, for all
nodes. Each open item names the command that fixes it. The console has the same page.

Exit codes: 0 every item passes; 1 an item is open.

Example:
  gatehouse ready`,
		Run: cli.Online(runReady, describeGoLive),
	}
}

func runReady(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.GoLive, error) {
	list, err := n.GoLive(ctx)
	if err == nil && !list.Ready {
		c.Exit = cli.ExitFailure
	}
	return list, err
}

func describeGoLive(list *api.GoLive) string {
	var w cli.Text
	open := 0
	for _, item := range list.Items {
		if item.Ok {
			w.Printf("ok    %s\n", cli.OneLine(item.Title))
			continue
		}
		open++
		w.Printf("OPEN  %s\n        %s\n        fix: %s\n",
			cli.OneLine(item.Title), cli.OneLine(cli.ValueOr(item.Problem, "")), cli.OneLine(cli.ValueOr(item.Fix, "")))
	}
	if open > 0 {
		w.Printf("\nNot ready for real customers: %s open.\n", cli.Plural(open, "item"))
	} else {
		w.WriteString("\nEvery item passes. 'gatehouse manual docs/operations/go-live.md' lists what only people can check.\n")
	}
	return w.String()
}
