package kyc

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

// SessionReadCommands returns the commands that read sessions.
func SessionReadCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "session get", Args: "SESSION", Online: true, Summary: "show the state, signals and decision of a session",
			Manual: `
Prints the state, the evidence, the decision with its reasons, every signal with its
threshold, the time of each stage, and the position in the audit log. The output
contains no personal data. With --wait, the command first waits up to that time for the
automatic decision. With --until final, it also waits for a reviewer's decision.

Example:
  gatehouse session get ses_06c2t0e6o1qk5f3b2a1s9d8f7g --wait 10s --json`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				wait, until := cli.DefineWait(fs), cli.DefineUntil(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args, "SESSION"), cli.CheckWait(*wait), cli.CheckUntil(*until, *wait)); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Session, error) {
						return n.SessionUntil(ctx, args[0], *wait, *until)
					}, describeSession)
				}
			},
		},
		{
			Name: "session list", Online: true, Summary: "list the sessions, oldest first",
			Manual: `
Prints one page of sessions, each with its id, state, creation time and subject. If
there are more sessions, the last line shows how to get the next page. A session must
match all the filters that you give. With filters, a page may be short or even empty
although more pages follow.

Example:
  gatehouse session list --limit 200 --json
  gatehouse session list --state review --created-after 2026-11-01T00:00:00Z --order newest
  gatehouse session list --metadata branch=0042
  gatehouse session list --monitored --state rejected`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				cursor := fs.String("cursor", "", "continue at `NEXT`, as printed with the previous page")
				limit := fs.Int("limit", 0, "at most `N` sessions, 1 to 200")
				var s sessionFilterFlags
				s.define(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					q, err := s.query()
					if err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Sessions, error) { return n.FindSessions(ctx, q, *cursor, *limit) },
						describeSessions)
				}
			},
		},
		{
			Name: "session events", Args: "SESSION", Online: true, Summary: "follow a session until it is decided",
			Manual: `
Prints the session's current state and every change, and ends when the session is
decided. With --until final, it continues while the session is in review. With --json,
each event is printed as one line. After ten minutes, the node ends the stream and the
command prints a message on stderr.

Example:
  gatehouse session events ses_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				until := cli.DefineUntil(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					return runSessionEvents(ctx, c, args, *until)
				}
			},
		},
		{
			Name: "session result", Args: "SESSION --purpose WHY", Online: true, Summary: "show the document data and face measurements of a session",
			Manual: `
Prints personal data: what was read from the document, the faces, the similar
faces found at the time of the decision, and the screening hits. The access and its
purpose are logged before the node answers.

Example:
  gatehouse session result ses_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose verification --json`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				purpose := cli.DefinePurpose(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args, "SESSION"), cli.CheckPurpose(*purpose)); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Result, error) {
						return n.Result(ctx, args[0], api.Purpose(*purpose))
					}, describeResult)
				}
			},
		},
		{
			Name: "session evidence", Args: "SESSION SLOT --purpose WHY --out FILE", Online: true, Summary: "fetch an uploaded picture or chip data",
			Manual: `
Writes the picture to a file that only this user can read (mode 0600). The file is
written completely or not at all. The access and its purpose are logged before the node
sends the first byte. The slot chip gives a ZIP archive of the chip's files.

Example:
  gatehouse session evidence ses_06c2t0e6o1qk5f3b2a1s9d8f7g selfie --purpose review --out selfie.jpg`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				purpose := cli.DefinePurpose(fs)
				out := fs.String("out", "", "write the picture to this `FILE`")
				force := fs.Bool("force", false, "overwrite an existing file")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args, "SESSION", "SLOT"), cli.CheckPurpose(*purpose)); err != nil {
						return err
					}
					if *out == "" || state.LookupSlot(args[1]).Name == "" {
						return fmt.Errorf("%w: requires --out FILE and one of the slots %s, chip", cli.ErrUsage, pictureSlotNames())
					}
					return runSessionEvidence(ctx, c, args[0], api.Slot(args[1]), api.Purpose(*purpose), *out, *force)
				}
			},
		},
	}
}

// sessionFilterFlags holds the filters of 'session list'.
type sessionFilterFlags struct {
	reference, state, outcome, metadata, order string
	kind                                       string
	after, before                              *cli.OptionalTime
	monitored                                  bool
}

func (s *sessionFilterFlags) define(fs *flag.FlagSet) {
	fs.StringVar(&s.reference, "subject-ref-file", "", "sessions of the person whose reference is in this `FILE` (- is stdin)")
	fs.StringVar(&s.state, "state", "", "sessions in this `STATE`: created, collecting, submitted, approved, rejected, review, failed, expired,"+
		" cancelled or erased")
	fs.StringVar(&s.kind, "kind", "", "sessions of this `KIND`: identity, reauthentication or document")
	fs.BoolVar(&s.monitored, "monitored", false, "customers from a file, whose states are monitored, review, rejected and unmonitored")
	fs.StringVar(&s.outcome, "outcome", "", "sessions that were decided with this `OUTCOME`: approved, rejected or review")
	fs.Var(cli.TimeFlag{To: &s.after}, "created-after", "sessions created at or after this `TIME`")
	fs.Var(cli.TimeFlag{To: &s.before}, "created-before", "sessions created before this `TIME`")
	fs.StringVar(&s.metadata, "metadata", "", "sessions with this `KEY=VALUE` in their metadata")
	fs.StringVar(&s.order, "order", "oldest", "list in this `ORDER`: oldest or newest first")
}

func (s *sessionFilterFlags) query() (q client.SessionQuery, err error) {
	switch {
	case s.order != "oldest" && s.order != "newest":
		return q, fmt.Errorf("%w: --order must be oldest or newest, not %q", cli.ErrUsage, s.order)
	case s.state != "" && !api.SessionFilter(s.state).Valid():
		return q, fmt.Errorf("%w: --state: there is no state %q", cli.ErrUsage, s.state)
	case s.kind != "" && !api.SessionKind(s.kind).Valid():
		return q, kindError(s.kind)
	case s.outcome != "" && !api.DecisionOutcome(s.outcome).Valid():
		return q, fmt.Errorf("%w: --outcome must be approved, rejected or review, not %q", cli.ErrUsage, s.outcome)
	}
	q = client.SessionQuery{State: s.state, Kind: s.kind, Outcome: s.outcome, Newest: s.order == "newest", Monitored: s.monitored}
	if s.after != nil {
		q.CreatedAfter = *s.after.Time()
	}
	if s.before != nil {
		q.CreatedBefore = *s.before.Time()
	}
	if s.metadata != "" {
		key, value, err := parseMetadataPair(s.metadata)
		if err != nil {
			return q, err
		}
		q.Metadata = key + ":" + value
	}
	if s.reference != "" {
		q.SubjectRef, err = readReference(s.reference)
	}
	return q, err
}

// parseMetadataPair splits a KEY=VALUE metadata argument.
func parseMetadataPair(text string) (key, value string, err error) {
	key, value, found := strings.Cut(text, "=")
	if !found || key == "" || value == "" {
		return "", "", fmt.Errorf("%w: --metadata must be KEY=VALUE, not %q", cli.ErrUsage, text)
	}
	return key, value, nil
}

func describeSessions(all *api.Sessions) string {
	var w strings.Builder
	for _, s := range all.Sessions {
		fmt.Fprintf(&w, "%s  %-10s  %s  %s", s.Id, shownState(&s), cli.FormatTime(s.CreatedAt), s.Subject)
		if s.Kind == string(api.SessionKindReauthentication) || s.Kind == string(api.SessionKindDocument) {
			w.WriteString("  " + s.Kind)
		}
		w.WriteString("\n")
	}
	if all.Next != nil {
		fmt.Fprintf(&w, "more: gatehouse session list --cursor %s, with the same filters\n", cli.OneLine(*all.Next))
	}
	return w.String()
}

func runSessionEvents(ctx context.Context, c *cli.Call, args []string, until api.WaitUntil) error {
	if err := cli.CheckArgs(args, "SESSION"); err != nil {
		return err
	}
	n, err := c.Node.Client()
	if err != nil {
		return err
	}
	c.JSONL = c.JSON // one JSON object per line
	state := api.SessionState("")
	for s, err := range n.EventsUntil(ctx, args[0], until) {
		if err != nil {
			return err
		}
		state = s.State
		cli.Show(c, s, func(s *api.Session) string {
			return fmt.Sprintf("%-10s  %s of evidence%s\n", s.State, cli.Plural(len(s.Evidence), "piece"), reasonSuffix(s))
		})
	}
	if !isDecided(state) || until == api.WaitUntilFinal && state == api.SessionStateReview {
		fmt.Fprintln(c.Err, "gatehouse: the stream ended before the session was decided; run the command again to continue")
	}
	return nil
}

// isDecided reports whether a session in state s changes no further without a person's action.
func isDecided(s api.SessionState) bool {
	switch s {
	case api.SessionStateCreated, api.SessionStateCollecting, api.SessionStateSubmitted, api.SessionStateProcessing, "":
		return false
	}
	return true
}

// reasonSuffix returns a session's failure or first reason, to append to a line.
func reasonSuffix(s *api.Session) string {
	switch {
	case s.Failure != nil:
		return "; " + cli.OneLine(*s.Failure)
	case s.Decision != nil && len(s.Decision.Reasons) > 0:
		return "; " + cli.OneLine(s.Decision.Reasons[0].Text)
	}
	return ""
}

func describeResult(r *api.Result) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Session %s\n", r.Session)
	if e := r.Expected; e != nil {
		cli.WriteField(&w, "expected", strings.TrimSpace(cli.ValueOr(e.Name, "")+" "+cli.ValueOr(e.BirthDate, "")))
	}
	if r.NotScreened != nil {
		cli.WriteField(&w, "not screened", *r.NotScreened)
	}
	if r.EarlierSession != nil {
		cli.WriteField(&w, "other identity", "in session "+*r.EarlierSession)
	}
	var printed []measurement.PrintedField
	for _, f := range cli.ValueOr(r.Print, nil) {
		printed = append(printed, measurement.PrintedField{Field: f.Field, Status: f.Status, MRZ: f.Mrz, Printed: cli.ValueOr(f.Printed, ""),
			AccentsUnconfirmed: cli.ValueOr(f.AccentsUnconfirmed, false)})
	}
	cli.DescribePrintedFields(&w, printed)
	if r.MonitoredCustomer != nil {
		describeMonitoredCustomer(&w, r.MonitoredCustomer)
	} else {
		w.WriteString("\nDocument:\n")
		writeJSONLeaves(&w, "", map[string]any(r.Document))
		w.WriteString("\nFace:\n")
		writeJSONLeaves(&w, "", map[string]any(r.Face))
	}
	if r.Likeness != nil {
		w.WriteString("\nSimilar faces at the time of the decision:\n")
		describeMatches(&w, "Subjects", r.Likeness.Subjects)
		describeMatches(&w, "Blocklist", r.Likeness.Blocklist)
		describeMatches(&w, "Applicants", r.Likeness.Applicants)
	}
	writeHits(&w, r.Screening)
	return w.String()
}

// writeJSONLeaves writes each scalar in a JSON value on its own line, with its path.
func writeJSONLeaves(w *strings.Builder, path string, v any) {
	inside := func(name string) string { return strings.TrimPrefix(path+"."+name, ".") }
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			writeJSONLeaves(w, inside(name), v[name])
		}
	case []any:
		for i, e := range v {
			writeJSONLeaves(w, inside(fmt.Sprint(i)), e)
		}
	case string:
		fmt.Fprintf(w, "  %-34s %s\n", path, cli.OneLine(v))
	case json.Number, bool:
		fmt.Fprintf(w, "  %-34s %v\n", path, v)
	}
}

// savedPicture describes a picture that was written to a file.
type savedPicture struct {
	File      string   `json:"file"`
	Slot      api.Slot `json:"slot"`
	MediaType string   `json:"media_type"`
}

func runSessionEvidence(ctx context.Context, c *cli.Call, session string, slot api.Slot, why api.Purpose, out string, force bool) error {
	file, err := cli.NewPrivateFile(out, force)
	if err != nil {
		return err
	}
	defer file.Discard()
	return cli.CallAndPrint(c, func(n *client.Client) (*savedPicture, error) {
		var kind string
		if slot == state.SlotChip {
			kind, err = n.Chip(ctx, session, why, file.Temp)
		} else {
			kind, err = n.Evidence(ctx, session, slot, why, file.Temp)
		}
		if err != nil {
			return nil, err
		}
		return &savedPicture{out, slot, kind}, file.Commit(nil)
	}, func(s *savedPicture) string {
		return fmt.Sprintf("%s: %s, %s\n", s.File, s.Slot, cli.OneLine(s.MediaType))
	})
}
