package audit

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func searchCommand() cli.Command {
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
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var s auditSearchFlags
			fs.StringVar(&s.session, "session", "", "events of this session `ID`")
			fs.StringVar(&s.subject, "subject", "", "events about this person, by `ID`")
			fs.StringVar(&s.reference, "reference", "", "events about the person with this bank `REFERENCE`")
			fs.StringVar(&s.actor, "actor", "", "events caused by this `ID`")
			fs.StringVar(&s.action, "action", "", "events of this `ACTION` (listed in docs/reference/audit-events.md)")
			fs.StringVar(&s.object, "object", "", "events about this `ID`: a session, client, slot, log …")
			fs.Var(cli.TimeFlag{To: &s.after}, "after", "events at or after this `TIME`")
			fs.Var(cli.TimeFlag{To: &s.before}, "before", "events before this `TIME`")
			fs.StringVar(&s.cursor, "cursor", "", "continue after the page that printed this `CURSOR`")
			fs.IntVar(&s.limit, "limit", 50, "print at most `N` events, up to 200")
			s.log = defineLogFlag(fs)
			defineEpoch(fs, &s.epoch)
			defineCluster(fs, &s.cluster)
			return s.run
		},
	}
}

type auditSearchFlags struct {
	session, subject, reference, actor, action, object string
	after, before                                      *cli.OptionalTime
	cursor, cluster                                    string
	limit, epoch                                       int
	log                                                *string
}

func (s *auditSearchFlags) run(ctx context.Context, c *cli.Call, args []string) error {
	if err := cmp.Or(cli.CheckArgs(args), checkLogFlag(*s.log)); err != nil {
		return err
	}
	if s.limit < 1 || s.limit > 200 {
		return fmt.Errorf("%w: --limit must be 1 to 200", cli.ErrUsage)
	}
	set := func(text string) *string {
		if text == "" {
			return nil
		}
		return &text
	}
	q := api.AuditQuery{Session: set(s.session), Subject: set(s.subject), Reference: set(s.reference), Actor: set(s.actor), Action: set(s.action),
		Object: set(s.object), After: s.after.Time(), Before: s.before.Time(), Cursor: set(s.cursor), Limit: &s.limit, Cluster: set(s.cluster)}
	log := api.Log(*s.log)
	q.Log = &log
	if s.epoch != 0 {
		epoch := int64(s.epoch)
		q.Epoch = &epoch
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.AuditFound, error) { return n.SearchAudit(ctx, q) }, describeSearchResult)
}

func describeSearchResult(f *api.AuditFound) string {
	var w strings.Builder
	for _, e := range f.Events {
		w.WriteString(describeEvent(&e))
	}
	fmt.Fprintf(&w, "%d of %s; verified by the node against %s\n", len(f.Events), cli.Plural(int(f.Total), "event"),
		cli.OneLine(cli.FormatLogHead(&api.LogHead{Origin: f.Origin, Size: f.Size})))
	if f.Next != nil {
		fmt.Fprintf(&w, "more: run the same command with --cursor %s\n", cli.OneLine(*f.Next))
	}
	return w.String()
}
