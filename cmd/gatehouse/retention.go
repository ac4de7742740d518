package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

func retentionCommands() []command {
	return []command{
		{
			name: "retention show", online: true, summary: "show how long data is kept",
			manual: `
Prints how long pictures, face templates and results are kept after the relationship with
a person has ended, and a change that is pending. Until somebody sets these periods,
nothing is deleted by itself, except the pictures of abandoned sessions, after a day.

The relationship ends when you say so ('gatehouse subject relationship'). If you have never
said anything about a person, the periods begin at the end of the last session.

Example:
  gatehouse retention show`,
			flags: retentionStep((*client.Client).Retention),
		},
		{
			name: "retention set", args: "[--pictures TIME] [--templates TIME] [--results TIME]", online: true, summary: "change how long data is kept",
			manual: `
Each period is a number of months (18m) or years (5y). Results are kept for 5 to 10 years;
with them the whole person is erased, so nothing is kept longer. Pictures and templates
may be deleted earlier, after a month at least.

If anything would be deleted sooner than now, and the first time, another person must
approve the periods ('retention approve'), and they take effect a day later. Look first at
what they would delete ('retention preview').

Example:
  gatehouse retention set --pictures 5y --templates 2y --results 5y`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				p := definePeriods(fs)
				return func(ctx context.Context, c *call, args []string) error {
					if err := arguments(args); err != nil {
						return err
					}
					return with(c, func(n *client.Client) (*api.Retention, error) { return n.SetRetention(ctx, *p) }, describeRetention)
				}
			},
		},
		{
			name: "retention approve", args: "[--pictures TIME] [--templates TIME] [--results TIME]", online: true, summary: "approve the periods that another person has proposed",
			manual: `
Takes the same periods as 'retention set', so that you approve no others than you mean.
They take effect a day later. Until then, 'retention withdraw' stops them.

You need a credential that is older than the proposal. Neither you nor the proposer may have
created or reset the other's credential within the last day.

Example:
  gatehouse retention approve --pictures 5y --templates 2y --results 5y`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				p, key := definePeriods(fs), defineKey(fs)
				return func(ctx context.Context, c *call, args []string) error {
					if err := arguments(args); err != nil {
						return err
					}
					return with(c, func(n *client.Client) (*api.Retention, error) { return n.ApproveRetention(ctx, *key, *p) }, describeRetention)
				}
			},
		},
		{
			name: "retention withdraw", online: true, summary: "withdraw proposed periods, also if they were approved",
			manual: `
Possible until the periods take effect.

Example:
  gatehouse retention withdraw`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				key := defineKey(fs)
				return retentionStep(func(n *client.Client, ctx context.Context) (*api.Retention, error) {
					return n.WithdrawRetention(ctx, *key)
				})(fs)
			},
		},
		{
			name: "retention preview", args: "[--pictures TIME --templates TIME --results TIME] [--until TIME]", online: true, summary: "show what would be deleted, without deleting it",
			manual: `
Prints a line for each person of whom something would be deleted by now, or until the
given time, and the totals. Without periods, those in effect count, or 5 years for
everything if there are none. With --json each person is one line of JSON.

Example:
  gatehouse retention preview --pictures 5y --templates 2y --results 5y --until 2027-01-01T00:00:00Z`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				var until *instant
				p := definePeriods(fs)
				fs.Var(timeFlag{&until}, "until", "look ahead to this `TIME` (default: now)")
				return func(ctx context.Context, c *call, args []string) error {
					if err := arguments(args); err != nil {
						return err
					}
					given := p
					if fs.Lookup("pictures").Value.String()+fs.Lookup("templates").Value.String()+fs.Lookup("results").Value.String() == "" {
						given = nil
					}
					return retentionPreview(ctx, c, given, time.Time(or(until, instant{})))
				}
			},
		},
	}
}

// retentionStep is a command with no arguments.
func retentionStep(do func(*client.Client, context.Context) (*api.Retention, error)) func(*flag.FlagSet) func(context.Context, *call, []string) error {
	return func(*flag.FlagSet) func(context.Context, *call, []string) error {
		return func(ctx context.Context, c *call, args []string) error {
			if err := arguments(args); err != nil {
				return err
			}
			return with(c, func(n *client.Client) (*api.Retention, error) { return do(n, ctx) }, describeRetention)
		}
	}
}

// months of a flag: 18m, 5y.
type months struct {
	to   *int
	text string
}

func (m *months) String() string { return m.text }

func (m *months) Set(text string) error {
	unit := map[string]int{"m": 1, "y": 12}[text[max(0, len(text)-1):]]
	n, err := strconv.Atoi(text[:max(0, len(text)-1)])
	if err != nil || unit == 0 || n < 1 || n > 1200 {
		return errors.New("it is not a number of months or years like 18m or 5y")
	}
	*m.to, m.text = n*unit, text
	return nil
}

func definePeriods(fs *flag.FlagSet) *api.RetentionPeriods {
	p := &api.RetentionPeriods{Pictures: 60, Templates: 60, Results: 60}
	fs.Var(&months{to: &p.Pictures}, "pictures", "keep pictures for this `TIME` (default: 5y)")
	fs.Var(&months{to: &p.Templates}, "templates", "keep faces in the gallery for this `TIME` (default: 5y)")
	fs.Var(&months{to: &p.Results}, "results", "keep results, and the person, for this `TIME` (default: 5y)")
	return p
}

func describePeriods(p *api.RetentionPeriods) string {
	name := func(months int) string {
		if months%12 == 0 {
			return plural(months/12, "year")
		}
		return plural(months, "month")
	}
	return fmt.Sprintf("pictures %s, templates %s, results %s", name(p.Pictures), name(p.Templates), name(p.Results))
}

// keeps says it in one line.
func keeps(r *api.Retention) string {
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
	var w strings.Builder
	fmt.Fprintf(&w, "Retention: %s\n", keeps(r))
	if p := r.Proposal; p != nil {
		line(&w, "proposed", describePeriods(&p.Periods))
		line(&w, "by", fmt.Sprintf("%s, %s", p.ProposedBy, clock(p.ProposedAt)))
		if p.ApprovedBy == nil {
			line(&w, "waits for", fmt.Sprintf("another person: 'gatehouse retention approve --pictures %dm --templates %dm --results %dm'",
				p.Periods.Pictures, p.Periods.Templates, p.Periods.Results))
		} else {
			line(&w, "approved by", *p.ApprovedBy)
			line(&w, "takes effect", clock(or(p.EffectiveAt, time.Time{})))
		}
	}
	return w.String()
}

func retentionPreview(ctx context.Context, c *call, p *api.RetentionPeriods, until time.Time) error {
	n, err := c.node.client()
	if err != nil {
		return err
	}
	c.jsonl = c.json // a line each
	people, pictures, bytes := 0, 0, int64(0)
	for cursor := ""; ; {
		page, err := n.PreviewRetention(ctx, p, until, cursor)
		if err != nil {
			return err
		}
		for _, u := range page.Subjects {
			people++
			pictures, bytes = pictures+u.Pictures, bytes+u.Bytes
			show(c, &u, func(u *api.SubjectDue) string { return describeDue(u, page.Until) })
		}
		if page.Next == nil {
			if !c.json {
				fmt.Fprintf(c.out, "%s, %s, %s; kept: %s\n", plural(people, "subject"), plural(pictures, "picture"), gib(bytes), describePeriods(&page.Periods))
			}
			return nil
		}
		cursor = *page.Next
	}
}

func describeDue(u *api.SubjectDue, until time.Time) string {
	what := "everything"
	if u.ResultsAt.After(until) {
		var some []string
		if !u.PicturesAt.After(until) {
			some = append(some, plural(u.Pictures, "picture"))
		}
		if !u.TemplatesAt.After(until) {
			some = append(some, plural(u.Templates, "template"))
		}
		what = strings.Join(some, ", ")
	}
	if or(u.OnHold, false) {
		what += "  ON HOLD"
	}
	return fmt.Sprintf("%s  ended %s  %s  %s\n", oneLine(u.Subject), u.EndedAt.UTC().Format(time.DateOnly), plural(u.Sessions, "session"), what)
}

func holdCommands() []command {
	return []command{
		{
			name: "hold set", args: "SUBJECT|SESSION --reason-file FILE", online: true, summary: "keep a person or a session, whatever happens",
			manual: `
Until the hold ends, nothing of the person or session is deleted at the end of its period,
and the person cannot be erased. A hold on one session also keeps its person. Replaces an
earlier hold. The reason is a text of up to 1000 characters. It is personal data, so it is
read from a file or stdin, and stored encrypted.

Example:
  gatehouse hold set sub_06c2t0e6o1qk5f3b2a1s9d8f7g --reason-file reason.txt`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				var until *instant
				reason := fs.String("reason-file", "", "read the reason from this `FILE` (- is stdin)")
				fs.Var(timeFlag{&until}, "until", "until this `TIME` (default: until it is lifted)")
				return func(ctx context.Context, c *call, args []string) error {
					if err := arguments(args, "SUBJECT|SESSION"); err != nil {
						return err
					}
					if *reason == "" {
						return fmt.Errorf("%w: it needs --reason-file FILE", errUsage)
					}
					why, err := readReason(*reason)
					if err != nil {
						return err
					}
					return with(c, func(n *client.Client) (*api.Hold, error) {
						return n.SetHold(ctx, args[0], api.HoldRequest{Reason: why, Until: until.time()})
					}, describeHold)
				}
			},
		},
		{
			name: "hold list", online: true, summary: "list the legal holds",
			manual: `
Prints one page, without the reasons: 'hold show' prints them one at a time.

Example:
  gatehouse hold list`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				cursor := fs.String("cursor", "", "continue at `NEXT`, as printed with the previous page")
				return func(ctx context.Context, c *call, args []string) error {
					if err := arguments(args); err != nil {
						return err
					}
					return with(c, func(n *client.Client) (*api.Holds, error) { return n.Holds(ctx, *cursor) }, describeHolds)
				}
			},
		},
		{
			name: "hold show", args: "SUBJECT|SESSION --purpose WHY", online: true, summary: "show a legal hold with its reason",
			manual: `
The access and its purpose are logged before the node answers.

Example:
  gatehouse hold show sub_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose legal`,
			flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
				purpose := definePurpose(fs)
				return func(ctx context.Context, c *call, args []string) error {
					if err := cmp.Or(arguments(args, "SUBJECT|SESSION"), checkPurpose(*purpose)); err != nil {
						return err
					}
					return with(c, func(n *client.Client) (*api.Hold, error) { return n.Hold(ctx, args[0], api.Purpose(*purpose)) }, describeHold)
				}
			},
		},
		{
			name: "hold lift", args: "SUBJECT|SESSION", online: true, summary: "end a legal hold",
			manual: `
What should have been deleted in the meantime is deleted within minutes.

Example:
  gatehouse hold lift sub_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			flags: func(*flag.FlagSet) func(context.Context, *call, []string) error {
				return func(ctx context.Context, c *call, args []string) error {
					if err := arguments(args, "SUBJECT|SESSION"); err != nil {
						return err
					}
					return with(c, func(n *client.Client) (*api.Hold, error) { return n.ClearHold(ctx, args[0]) }, func(h *api.Hold) string {
						return fmt.Sprintf("Hold on %s: lifted\n", oneLine(h.Held))
					})
				}
			},
		},
	}
}

func describeHold(h *api.Hold) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Hold on %s\n", oneLine(h.Held))
	line(&w, "subject", h.Subject)
	line(&w, "since", fmt.Sprintf("%s, by %s", clock(h.CreatedAt), h.CreatedBy))
	line(&w, "until", untilLifted(h))
	if h.Reason != nil {
		line(&w, "reason", *h.Reason)
	}
	return w.String()
}

func untilLifted(h *api.Hold) string {
	if h.Until == nil {
		return "it is lifted"
	}
	return clock(*h.Until)
}

func describeHolds(all *api.Holds) string {
	var w strings.Builder
	for _, h := range all.Holds {
		fmt.Fprintf(&w, "%s  since %s  by %s  until %s\n", oneLine(h.Held), clock(h.CreatedAt), oneLine(h.CreatedBy), untilLifted(&h))
	}
	if all.Next != nil {
		fmt.Fprintf(&w, "more: gatehouse hold list --cursor %s\n", oneLine(*all.Next))
	}
	return w.String()
}
