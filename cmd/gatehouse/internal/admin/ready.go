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
Checks the conditions that the profile's tenant must meet before its first real person.
Each open one names the command that meets it; take them from the top. Advice and the
cluster's other problems follow. Advice that is not followed is marked NOTE, and changes
no exit code. The console has the same page.

Exit codes: 0 every condition is met; 1 one is open; 5 nothing can be written.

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
	heading := ""
	for _, item := range list.Items {
		section := "\nAdvice\n"
		if cli.ValueOr(item.Condition, false) {
			section = "Conditions\n"
		}
		if section != heading {
			heading = section
			w.WriteString(heading)
		}
		w.WriteString(cli.FormatGoLiveItem(item))
	}
	for _, p := range health.OtherProblems(list) {
		w.Printf("\n  * %s\n", cli.FormatProblem(p))
	}

	open := len(health.Conditions(list.Items).Open())
	switch {
	case cli.ValueOr(list.Trial, false):
		w.WriteString("\nThis is a trial: it needs none of this, and never takes real customers.\n")
	case open > 0 && list.LiveSince != nil:
		w.Printf("\nThe tenant is live, and still serves its customers, with %s open.\n", cli.Plural(open, "condition"))
	case open > 0:
		w.Printf("\nNot ready for real customers: %s open.\n", cli.Plural(open, "condition"))
	case list.Ready:
		w.WriteString("\nReady for real customers. 'gatehouse manual docs/operations/go-live.md' lists what only people can check.\n")
	}
	return w.String()
}
