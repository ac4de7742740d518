package admin

import (
	"context"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// ReadyCommand returns the command that checks the go-live list.
func ReadyCommand() cli.Command {
	return cli.Command{
		Name: "ready", Online: true, Summary: "check what is left to do before real customers",
		Manual: `
Checks the go-live list for the profile's tenant and, if that runs the cluster, for all
nodes. Each open item names the command that fixes it; take them from the top. The
cluster's other problems follow. The console has the same page. An item marked NOTE is
advice, and passes.

Exit codes: 0 every item passes; 1 an item is open; 5 nothing can be written.

Example:
  gatehouse ready`,
		Run: runReady,
	}
}

func runReady(ctx context.Context, c *cli.Call, _ []string) error {
	nodes, err := c.Node.StatusClient()
	if err != nil {
		return err
	}
	list, _, err := cli.Ask(ctx, nodes, (*client.Client).GoLive)
	switch {
	case err != nil:
	case slices.ContainsFunc(cli.ValueOr(list.Problems, nil), membership.IsOutage):
		c.Exit = cli.ExitUnavailable
	case !list.Ready:
		c.Exit = cli.ExitFailure
	}
	return cli.Finish(c, list, err, describeGoLive)
}

func describeGoLive(list *api.GoLive) string {
	var w cli.Text
	open := 0
	for _, item := range list.Items {
		mark := "NOTE"
		switch {
		case !item.Ok:
			mark = "OPEN"
			open++
		case item.Problem == nil:
			w.Printf("ok    %s\n", cli.OneLine(item.Title))
			continue
		}
		w.Printf("%s  %s\n        %s\n        fix: %s\n",
			mark, cli.OneLine(item.Title), cli.OneLine(cli.ValueOr(item.Problem, "")), cli.OneLine(cli.ValueOr(item.Fix, "")))
	}
	for _, p := range health.OtherProblems(list) {
		w.Printf("\n  * %s\n", cli.FormatProblem(p))
	}
	if open > 0 {
		w.Printf("\nNot ready for real customers: %s open.\n", cli.Plural(open, "item"))
	} else if list.Ready {
		w.WriteString("\nEvery item passes. 'gatehouse manual docs/operations/go-live.md' lists what only people can check.\n")
	}
	return w.String()
}
