package audit

import (
	"context"
	"flag"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func searchCommand() cli.Command {
	var o auditSearchOptions
	return cli.Command{
		Name: "audit search", Args: "[--session ID] [--reference TEXT] …", Online: true,
		Summary: "find events by session, person, actor, action, object and time",
		Manual: `
Prints the events that match all the given conditions, newest first. To find a person's
events, use --subject with the subject id, or --reference with the bank's own reference
for the person. The node looks up a reference by its keyed hash, so --reference no
longer works once the person is erased. Times are RFC 3339; --after is inclusive,
--before exclusive.

The node verifies each event it shows against the log's Merkle tree. To verify an
event without trusting the node, use 'audit prove'; for a whole period, use 'audit
export' and 'audit verify'. The search itself is logged too.

Example:
  gatehouse audit search --reference CUST-0017 --after 2026-11-01T00:00:00Z
  gatehouse audit search --action access.evidence --actor cli_06c2t0e6o1qk5f3b2a1s9d8f7g --json`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.session, "session", "", "events of this session `ID`")
			fs.StringVar(&o.subject, "subject", "", "events about this person, by `ID`")
			fs.StringVar(&o.reference, "reference", "", "events about the person with this bank `REFERENCE`")
			fs.StringVar(&o.actor, "actor", "", "events caused by this `ID`")
			fs.StringVar(&o.action, "action", "", "events of this `ACTION` (listed in docs/reference/audit-events.md)")
			fs.StringVar(&o.object, "object", "", "events about this `ID`: a session, client, slot, log …")
			cli.TimeVar(fs, &o.after, "after", "events at or after this `TIME`")
			cli.TimeVar(fs, &o.before, "before", "events before this `TIME`")
			fs.StringVar(&o.cursor, "cursor", "", "continue after the page that printed this `CURSOR`")
			fs.IntVar(&o.limit, "limit", 50, "print at most `N` events, up to 200")
			defineLogFlag(fs, &o.log)
			defineEpoch(fs, &o.epoch)
			defineCluster(fs, &o.cluster)
		},
		Run: o.run,
	}
}

type auditSearchOptions struct {
	session, subject, reference, actor, action, object string
	after, before                                      *time.Time
	cursor, cluster                                    string
	limit, epoch                                       int
	log                                                api.Log
}

func (s *auditSearchOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if err := checkLogFlag(s.log); err != nil {
		return err
	}
	if s.limit < 1 || s.limit > 200 {
		return cli.Usagef("--limit must be 1 to 200")
	}
	q := api.AuditQuery{Session: cli.NonZero(s.session), Subject: cli.NonZero(s.subject), Reference: cli.NonZero(s.reference),
		Actor: cli.NonZero(s.actor), Action: cli.NonZero(s.action), Object: cli.NonZero(s.object), After: s.after, Before: s.before,
		Cursor: cli.NonZero(s.cursor), Limit: &s.limit, Cluster: cli.NonZero(s.cluster), Log: &s.log, Epoch: cli.NonZero(int64(s.epoch))}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.AuditFound, error) { return n.SearchAudit(ctx, q) }, describeSearchResult)
}

func describeSearchResult(f *api.AuditFound) string {
	var w cli.Text
	w.WriteString(cli.DescribeEach(f.Events, describeEvent))
	w.Printf("%d of %s; verified by the node against %s\n", len(f.Events), cli.Plural(int(f.Total), "event"),
		formatHead(f.Origin, f.Size))
	w.PrintOptional("more: run the same command with --cursor %s\n", f.Next)
	return w.String()
}
