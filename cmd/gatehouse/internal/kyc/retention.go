package kyc

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func RetentionCommands() []cli.Command {
	var o retentionOptions
	return []cli.Command{{
		Name: "retention show", Online: true, Summary: "show the retention periods",
		Manual: `
Prints the retention periods and any pending change to them. The periods define how long
pictures, face templates and results are kept after the relationship with a person has
ended. A live tenant takes nobody until it has these periods. The pictures of abandoned
sessions are always deleted after a day.

An approval starts the relationship, and it ends when you report that ('gatehouse subject
relationship'). For somebody who has had none, the retention periods begin at the end of
their last session.

Example:
  gatehouse retention show`,
		Run: cli.Method((*client.Client).Retention, describeRetention),
	}, {
		Name: "retention set", Args: "[--pictures TIME] [--templates TIME] [--results TIME]", Online: true, Summary: "change the retention periods",
		Manual: `
Each period is a number of months (18m) or years (5y). The period for results must be 5
to 10 years. When it ends, all of the person's data is erased. Pictures and templates
can have shorter periods, of at least one month. Recordings are kept as long as pictures,
unless --recordings gives them a period of their own.

Setting retention periods for the first time, or shortening a period, requires four-eyes
approval ('retention approve'). Such a change takes effect a day after it is approved.
Run 'retention preview' first to see what would be deleted.

Example:
  gatehouse retention set --pictures 5y --templates 2y --results 5y`,
		Flags: func(fs *flag.FlagSet) { definePeriods(fs, &o.periods) },
		Run:   cli.Online(o.runSet, describeRetention),
	}, {
		Name: "retention approve", Args: "[--pictures TIME] [--templates TIME] [--results TIME]", Online: true,
		Summary: "approve proposed retention periods",
		Manual: `
Approves the retention periods that were proposed with 'retention set'. Repeat the
proposed periods in the flags, so that you cannot approve a different proposal by
mistake. The periods take effect a day later. Until then, 'retention withdraw' cancels
the change.

Your credential must be older than the proposal. The approval is refused if you created
or reset the proposer's credential within the last day, or if the proposer created or
reset yours.

Example:
  gatehouse retention approve --pictures 5y --templates 2y --results 5y`,
		Flags:      func(fs *flag.FlagSet) { definePeriods(fs, &o.periods) },
		Idempotent: true, Run: cli.Online(o.runApprove, describeRetention),
	}, {
		Name: "retention withdraw", Online: true, Summary: "withdraw proposed retention periods, even if approved",
		Manual: `
Withdraws the pending change. This is possible until the periods take effect.

Example:
  gatehouse retention withdraw`,
		Idempotent: true, Run: cli.Online(runRetentionWithdraw, describeRetention),
	}, {
		Name: "retention history", Online: true, Summary: "list the versions of the retention periods",
		Manual: `
Prints the latest 100 versions, newest first, with who proposed and approved each. The
first is active.

Example:
  gatehouse retention history`,
		Run: cli.Method((*client.Client).Retention, describeRetentionHistory),
	}, {
		Name: "retention undo", Args: "[--version N]", Online: true, Summary: "return to earlier retention periods",
		Manual: `
Returns to the periods before the last change, as a new version. Run it again to go back
further. As with 'retention set', a shorter period needs four-eyes approval and takes
effect a day later. Deleted data does not come back.

Example:
  gatehouse retention undo`,
		Flags: func(fs *flag.FlagSet) {
			fs.Int64Var(&o.version, "version", 0, "return to version `N` of 'retention history' (default: the one before the last change)")
		},
		Idempotent: true, Run: cli.Online(o.runUndo, describeRetention),
	}, {
		Name: "retention preview", Args: "[--pictures TIME --templates TIME --results TIME] [--until TIME]", Online: true,
		Summary: "show what would be deleted, without deleting it",
		Manual: `
Prints a line for each person whose data is due for deletion, followed by the totals.
--until includes data that will be due by that time. If you give no retention periods,
the command uses the active periods, or 5 years if none are set. With --json, each
person is printed as one line.

Example:
  gatehouse retention preview --pictures 5y --templates 2y --results 5y --until 2027-01-01T00:00:00Z`,
		Flags: func(fs *flag.FlagSet) {
			definePeriods(fs, &o.periods)
			cli.TimeVar(fs, &o.until, "until", "look ahead to this `TIME` (default: now)")
		},
		Run: o.runPreview,
	}}
}

type retentionOptions struct {
	periods api.RetentionPeriods
	until   *time.Time
	version int64
}

func (o *retentionOptions) runSet(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Retention, error) {
	return n.SetRetention(ctx, o.periods)
}

func (o *retentionOptions) runApprove(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Retention, error) {
	return n.ApproveRetention(ctx, c.Key, o.periods)
}

func runRetentionWithdraw(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Retention, error) {
	return n.WithdrawRetention(ctx, c.Key)
}

func (o *retentionOptions) runUndo(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Retention, error) {
	var to api.RetentionUndo
	if c.IsSet("version") {
		to.Version = &o.version
	}
	return n.UndoRetention(ctx, c.Key, to)
}

func (o *retentionOptions) runPreview(ctx context.Context, c *cli.Call, _ []string) error {
	var given *api.RetentionPeriods
	if c.IsSet("pictures") || c.IsSet("templates") || c.IsSet("results") || c.IsSet("recordings") {
		given = &o.periods
	}
	n, err := c.Node.Client()
	if err != nil {
		return err
	}
	c.JSONL = c.JSON // one JSON object per line
	var total dueTotal
	for cursor := ""; ; {
		page, err := n.PreviewRetention(ctx, given, cli.ValueOr(o.until, time.Time{}), cursor)
		if err != nil {
			return err
		}
		for _, u := range page.Subjects {
			total.add(&u, page.Until)
			cli.Show(c, &u, func(u *api.SubjectDue) string { return describeDueDeletion(u, page.Until) })
		}
		if page.Next == nil {
			if !c.JSON {
				fmt.Fprintf(c.Out, "%s; kept: %s\n", total, describePeriods(&page.Periods))
			}
			return nil
		}
		cursor = *page.Next
	}
}

// ParsePeriod returns the months of a period such as 18m or 5y.
func ParsePeriod(text string) (months int, err error) {
	unit := map[string]int{"m": 1, "y": 12}[text[max(0, len(text)-1):]]
	n, err := strconv.Atoi(text[:max(0, len(text)-1)])
	if err != nil || unit == 0 || n < 1 || n > 1200 {
		return 0, errors.New("expected a number of months or years like 18m or 5y")
	}
	return n * unit, nil
}

// definePeriods defines the flags that take a period such as 18m or 5y, in months.
func definePeriods(fs *flag.FlagSet, p *api.RetentionPeriods) {
	*p = api.RetentionPeriods{Pictures: 60, Templates: 60, Results: 60}
	period := func(set func(months int), name, usage string) {
		fs.Func(name, usage, func(text string) error {
			months, err := ParsePeriod(text)
			set(months)
			return err
		})
	}
	period(func(n int) { p.Pictures = n }, "pictures", "keep pictures for this `TIME` (default: 5y)")
	period(func(n int) { p.Templates = n }, "templates", "keep faces in the gallery for this `TIME` (default: 5y)")
	period(func(n int) { p.Results = n }, "results", "keep results for this `TIME`, then erase the person (default: 5y)")
	period(func(n int) { p.Recordings = &n }, "recordings", "keep recordings for this `TIME` (default: as long as pictures)")
}

func describePeriods(p *api.RetentionPeriods) string {
	name := func(months int) string {
		if months%12 == 0 {
			return cli.Plural(months/12, "year")
		}
		return cli.Plural(months, "month")
	}
	text := fmt.Sprintf("pictures %s, templates %s, results %s", name(p.Pictures), name(p.Templates), name(p.Results))
	if p.Recordings != nil {
		text += ", recordings " + name(*p.Recordings)
	}
	return text
}

// RetentionSummary formats the retention periods on one line.
func RetentionSummary(r *api.Retention) string {
	text := "OFF: nothing is deleted by itself; 'gatehouse retention set' changes that"
	if r.Periods != nil {
		text = describePeriods(r.Periods)
	}
	if r.Proposal != nil {
		text += "; a change is pending"
	}
	return text
}

func describeRetention(r *api.Retention) string {
	var w cli.Text
	w.Printf("Retention: %s\n", RetentionSummary(r))
	if p := r.Proposal; p != nil {
		w.Field("proposed", describePeriods(&p.Periods))
		w.Fieldf("by", "%s, %s", p.ProposedBy, cli.FormatTime(p.ProposedAt))
		if p.ApprovedBy == nil {
			flags := fmt.Sprintf("--pictures %dm --templates %dm --results %dm", p.Periods.Pictures, p.Periods.Templates, p.Periods.Results)
			if months := p.Periods.Recordings; months != nil {
				flags += fmt.Sprintf(" --recordings %dm", *months)
			}
			w.Fieldf("waits for", "another person: 'gatehouse retention approve %s'", flags)
		} else {
			w.Field("approved by", *p.ApprovedBy)
			w.Field("takes effect", cli.FormatTime(cli.ValueOr(p.EffectiveAt, time.Time{})))
		}
	}
	return w.String()
}

func describeRetentionHistory(r *api.Retention) string {
	var w cli.Text
	for _, v := range cli.ValueOr(r.Versions, nil) {
		w.Printf("Version %d: %s\n", v.Version, describePeriods(&v.Periods))
		if v.Since != nil {
			w.Field("since", cli.FormatTime(*v.Since))
		}
		w.Optional("proposed by", v.ProposedBy)
		w.Optional("approved by", v.ApprovedBy)
		if v.Restores != nil {
			w.Fieldf("returns to", "version %d", *v.Restores)
		}
	}
	return describeRetention(r) + w.String()
}

// dueTotal sums up what a preview would delete.
type dueTotal struct {
	people, pictures, recordings int
	bytes                        int64
	isUpperBound                 bool // the bytes include files that stay, because a subject has one size for all of them
}

func (t *dueTotal) add(u *api.SubjectDue, until time.Time) {
	pictures, recordings := u.Pictures, cli.ValueOr(u.Recordings, 0)
	all := pictures + recordings
	if u.PicturesAt.After(until) {
		pictures = 0
	}
	if u.RecordingsAt != nil && u.RecordingsAt.After(until) {
		recordings = 0
	}

	t.people++
	t.pictures += pictures
	t.recordings += recordings
	if due := pictures + recordings; due > 0 {
		t.bytes += u.Bytes
		t.isUpperBound = t.isUpperBound || due < all
	}
}

func (t dueTotal) String() string {
	parts := []string{cli.Plural(t.people, "subject"), cli.Plural(t.pictures, "picture")}
	if t.recordings > 0 {
		parts = append(parts, cli.Plural(t.recordings, "recording"))
	}
	size := cli.GiB(t.bytes)
	if t.isUpperBound {
		size = "at most " + size
	}
	return strings.Join(append(parts, size), ", ")
}

func describeDueDeletion(u *api.SubjectDue, until time.Time) string {
	what := "everything"
	if u.ResultsAt.After(until) {
		var some []string
		if !u.PicturesAt.After(until) {
			some = append(some, cli.Plural(u.Pictures, "picture"))
		}
		if u.RecordingsAt != nil && !u.RecordingsAt.After(until) {
			some = append(some, cli.Plural(cli.ValueOr(u.Recordings, 0), "recording"))
		}
		if !u.TemplatesAt.After(until) {
			some = append(some, cli.Plural(u.Templates, "template"))
		}
		what = strings.Join(some, ", ")
	}
	if cli.ValueOr(u.OnHold, false) {
		what += "  ON HOLD"
	}
	return fmt.Sprintf("%s  ended %s  %s  %s\n", cli.OneLine(u.Subject), u.EndedAt.UTC().Format(time.DateOnly), cli.Plural(u.Sessions, "session"), what)
}

func HoldCommands() []cli.Command {
	var o holdOptions
	return []cli.Command{{
		Name: "hold set", Args: "SUBJECT|SESSION --reason-file FILE", Online: true, Summary: "place a legal hold on a person or session",
		Manual: `
Places a legal hold on a subject or session, replacing any earlier hold on it. While the
hold lasts, the data is kept even after its retention period ends, and the subject
cannot be erased. A hold on a session also prevents erasing that session's subject. The
reason is a text of up to 1000 characters. It is personal data, so it is read from a
file or stdin, and stored encrypted.

Example:
  gatehouse hold set sub_06c2t0e6o1qk5f3b2a1s9d8f7g --reason-file reason.txt`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.reasonFile, "reason-file", "", "read the reason from this `FILE` (- is stdin)")
			cli.TimeVar(fs, &o.until, "until", "keep the hold until this `TIME` (default: until it is lifted)")
			cli.OptionalVar(fs, &o.lastDay, "last-day", "or until the end of this `DAY` in the tenant's time zone, such as 2027-03-31")
		},
		Run: o.runSet,
	}, {
		Name: "hold list", Online: true, Summary: "list the legal holds",
		Manual: `
Prints one page of legal holds, without their reasons. To see the reason for a hold, use
'hold show'.

Example:
  gatehouse hold list`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.cursor, "cursor", "", "continue at `NEXT`, as printed with the previous page")
		},
		Run: cli.Online(o.runList, describeHolds),
	}, {
		Name: "hold show", Args: "SUBJECT|SESSION --purpose WHY", Online: true, Summary: "show a legal hold with its reason",
		Manual: `
Prints the legal hold and its reason. The access and its purpose are logged before the
node answers.

Example:
  gatehouse hold show sub_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose legal`,
		Purpose: true, Run: cli.MethodForPurpose((*client.Client).Hold, describeHold),
	}, {
		Name: "hold lift", Args: "SUBJECT|SESSION", Online: true, Summary: "lift a legal hold",
		Manual: `
Ends the legal hold. Data whose retention period ended during the hold is then deleted
within minutes.

Example:
  gatehouse hold lift sub_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).ClearHold, describeLiftedHold),
	}}
}

type holdOptions struct {
	until              *time.Time
	lastDay            *string
	reasonFile, cursor string
}

func (o *holdOptions) runSet(ctx context.Context, c *cli.Call, args []string) error {
	if o.reasonFile == "" {
		return cli.Usagef("requires --reason-file FILE")
	}
	why, err := readReason(o.reasonFile)
	if err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Hold, error) {
		return n.SetHold(ctx, args[0], api.HoldRequest{Reason: why, Until: o.until, LastDay: o.lastDay})
	}, describeHold)
}

func (o *holdOptions) runList(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Holds, error) {
	return n.Holds(ctx, o.cursor)
}

func describeLiftedHold(h *api.Hold) string {
	return fmt.Sprintf("Hold on %s: lifted\n", cli.OneLine(h.Held))
}

func describeHold(h *api.Hold) string {
	var w cli.Text
	w.Printf("Hold on %s\n", cli.OneLine(h.Held))
	w.Field("subject", h.Subject)
	w.Fieldf("since", "%s, by %s", cli.FormatTime(h.CreatedAt), h.CreatedBy)
	w.Field("until", formatHoldEnd(h))
	w.Optional("reason", h.Reason)
	return w.String()
}

func formatHoldEnd(h *api.Hold) string {
	if h.Until == nil {
		return "it is lifted"
	}
	return cli.FormatTime(*h.Until)
}

func describeHolds(all *api.Holds) string {
	var w cli.Text
	for _, h := range all.Holds {
		w.Printf("%s  since %s  by %s  until %s\n", cli.OneLine(h.Held), cli.FormatTime(h.CreatedAt), cli.OneLine(h.CreatedBy), formatHoldEnd(&h))
	}
	w.PrintOptional("more: gatehouse hold list --cursor %s\n", all.Next)
	return w.String()
}
