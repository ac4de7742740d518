package kyc

import (
	"context"
	"flag"
	"fmt"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// RescreeningCommands returns the commands for the full rescreening that follows an upgrade.
func RescreeningCommands() []cli.Command {
	start, pause, pace := rescreeningOptions{Action: new("start")}, rescreeningOptions{Action: new("pause")}, rescreeningOptions{}
	return []cli.Command{{
		Name: "rescreening status", Online: true, Summary: "show the preview and progress of the rescreening of all customers",
		Manual: `
After an upgrade to a release with a new name matcher is finalised, all customers are
compared once with all active lists. Prints how many new alerts that raises, by list and
category, and how far it is. The rescreening starts by itself 72 hours after the preview,
unless you start or pause it.

Example:
  gatehouse rescreening status`,
		Run: cli.Method((*client.Client).Rescreening, describeRescreening),
	}, {
		Name: "rescreening start", Online: true, Summary: "start the rescreening of all customers, or continue it",
		Manual: `
Sends the customers with new alerts to review, sanctions first. Whenever one of these
cases is decided, the next one opens. Alerts that were raised or judged before are not
raised again.

Example:
  gatehouse rescreening start --max-open 50`,
		Flags: start.define, Idempotent: true, Run: start.run,
	}, {
		Name: "rescreening pause", Online: true, Summary: "pause the rescreening of all customers",
		Manual: `
Opens no more cases, and holds back the automatic start, until 'gatehouse rescreening
start'. A pause of more than a day raises an alarm. Customers are still rescreened
against new list versions.

Example:
  gatehouse rescreening pause`,
		Flags: pause.define, Idempotent: true, Run: pause.run,
	}, {
		Name: "rescreening pace", Online: true, Summary: "set the pace of the rescreening of all customers",
		Manual: `
Sets how many of its cases are open at a time, or their deadline, without starting or
pausing it. Cases that are already open stay as they are.

Example:
  gatehouse rescreening pace --max-open 10 --deadline-days 14`,
		Flags: pace.define, Idempotent: true, Run: pace.run,
	}}
}

// rescreeningOptions holds a command's action, which may be nil, and the pace that its flags set.
type rescreeningOptions api.RescreeningControl

func (o *rescreeningOptions) define(fs *flag.FlagSet) {
	number := func(to **int) func(string) error {
		return func(s string) error {
			n, err := strconv.Atoi(s)
			if err != nil {
				return fmt.Errorf("%q is not a whole number", s)
			}
			*to = &n
			return nil
		}
	}
	fs.Func("max-open", "keep at most `N` of its cases open at a time, 1 to 1000 (at first 25)", number(&o.MaxOpen))
	fs.Func("deadline-days", "give each case `N` days, 1 to 90 (at first 5)", number(&o.DeadlineDays))
}

func (o *rescreeningOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if *o == (rescreeningOptions{}) {
		return cli.Usagef("missing argument: expected --max-open or --deadline-days")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.FullRescreening, error) {
		return n.ControlRescreening(ctx, c.Key, api.RescreeningControl(*o))
	}, describeRescreening)
}

func describeRescreening(f *api.FullRescreening) string {
	var w cli.Text
	fmt.Fprintln(&w, cli.OneLine(f.Summary))
	if p := f.Preview; p != nil {
		w.Fieldf("preview", "%s for %s, among %s, as of %s", cli.Plural(p.Alerts, "new alert"),
			cli.Plural(p.Cases, "customer"), cli.Plural(p.Compared, "session"), cli.FormatTime(p.ComputedAt))
		for _, c := range p.Lists {
			w.Fieldf("list", "%s, %s: %s for %s", c.List, c.Category, cli.Plural(c.Alerts, "alert"), cli.Plural(c.Customers, "customer"))
		}
		if p.Unnamed > 0 {
			w.Field("not screened", cli.Plural(p.Unnamed, "session")+" without a name")
		}
	}
	if f.StartedAt != nil {
		w.Field("started", cli.FormatTime(*f.StartedAt))
		w.Field("raised", cli.Plural(f.Alerts, "alert")+" in "+cli.Plural(f.Cases, "case"))
	}
	if f.MaxOpen != nil && f.FinishedAt == nil {
		w.Fieldf("pace", "at most %s open (now %d), each due after %s", cli.Plural(*f.MaxOpen, "case"), f.OpenCases,
			cli.Plural(cli.ValueOr(f.DeadlineDays, 0), "day"))
		if f.StartedAt == nil || f.PausedAt != nil {
			w.Field("next", "gatehouse rescreening start")
		}
	}
	return w.String()
}
