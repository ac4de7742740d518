package audit

import (
	"context"
	"flag"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func resendCommand() cli.Command {
	var o resendOptions
	return cli.Command{
		Name: "audit resend", Online: true, Args: "--since TIME [--until TIME] | --log LOG --from SEQ [--to SEQ]",
		Summary: "send a range of events to the syslog receivers again",
		Manual: `
Use it after a receiver has lost events that it had read, which shows as a gap in seq.
The node that you call sends the range to its syslog sinks, and waits until they have
read it. Only the current epoch is covered.

Example:
  gatehouse audit resend --since 2026-03-02T09:00:00Z`,
		Flags: func(fs *flag.FlagSet) {
			seq := func(to **int64) func(string) error {
				return func(s string) error {
					n, err := strconv.ParseInt(s, 10, 64)
					*to = &n
					return err
				}
			}
			cli.TimeVar(fs, &o.request.Since, "since", "send the events from this `TIME` on")
			cli.TimeVar(fs, &o.request.Until, "until", "and before this `TIME`")
			cli.OptionalVar(fs, &o.request.Log, "log", "only this `LOG`: a tenant's id, or system")
			fs.Func("from", "first `SEQ` of that log", seq(&o.request.From))
			fs.Func("to", "last `SEQ` of that log", seq(&o.request.To))
			cli.OptionalVar(fs, &o.request.Sink, "sink", "only to the sink of this `NAME`, as 'gatehouse status' shows it")
		},
		OwnArgs: true, Run: o.run,
	}
}

type resendOptions struct{ request api.AuditResendRequest }

func (o *resendOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if len(args) > 0 || o.request.Since == nil && o.request.From == nil {
		return cli.Usagef("requires --since TIME, or --log LOG and --from SEQ")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.AuditResent, error) { return n.ResendAudit(ctx, o.request) },
		func(sent *api.AuditResent) string {
			return "Sent again: " + cli.Plural(int(sent.Events), "event") + ".\n"
		})
}
