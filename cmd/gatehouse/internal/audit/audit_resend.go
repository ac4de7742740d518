package audit

import (
	"context"
	"flag"
	"fmt"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func resendCommand() cli.Command {
	return cli.Command{
		Name: "audit resend", Online: true, Args: "--since TIME [--until TIME] | --log LOG --from SEQ [--to SEQ]",
		Summary: "send a range of events to the syslog receivers again",
		Manual: `
Use it after a receiver has lost events that it had read, which shows as a gap in seq.
The node that you call sends the range to its syslog sinks, and waits until they have
read it. Only the current epoch is covered.

Example:
  gatehouse audit resend --since 2026-03-02T09:00:00Z`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var r api.AuditResendRequest
			var since, until *cli.OptionalTime
			seq := func(to **int64) func(string) error {
				return func(s string) error {
					n, err := strconv.ParseInt(s, 10, 64)
					*to = &n
					return err
				}
			}
			fs.Var(cli.TimeFlag{To: &since}, "since", "send the events from this `TIME` on")
			fs.Var(cli.TimeFlag{To: &until}, "until", "and before this `TIME`")
			fs.Func("log", "only this `LOG`: a tenant's id, or system", func(s string) error { r.Log = &s; return nil })
			fs.Func("from", "first `SEQ` of that log", seq(&r.From))
			fs.Func("to", "last `SEQ` of that log", seq(&r.To))
			fs.Func("sink", "only to the sink of this `NAME`, as 'gatehouse status' shows it", func(s string) error { r.Sink = &s; return nil })
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if r.Since, r.Until = since.Time(), until.Time(); len(args) > 0 || r.Since == nil && r.From == nil {
					return fmt.Errorf("%w: requires --since TIME, or --log LOG and --from SEQ", cli.ErrUsage)
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.AuditResent, error) { return n.ResendAudit(ctx, r) },
					func(sent *api.AuditResent) string {
						return "Sent again: " + cli.Plural(int(sent.Events), "event") + ".\n"
					})
			}
		},
	}
}
