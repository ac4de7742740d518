package kyc

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func CaseCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "case list", Online: true, Summary: "list the open cases, the most urgent first",
			Manual: `
Every session that ends in review has a case, which a reviewer claims and decides. This
command prints one page of the queues that you have access to, or of one queue (--desk).
Each line shows a case's id, priority and deadline, who has claimed it, and why it is
in review. A summary line counts the unclaimed cases, your cases and the overdue
cases.

Example:
  gatehouse case list --desk compliance`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				queue := defineQueue(fs, "every queue that you have access to")
				mine := fs.Bool("mine", false, "only the cases that you have claimed")
				cursor := fs.String("cursor", "", "continue at `NEXT`, as printed with the previous page")
				limit := fs.Int("limit", 0, "at most `N` cases, 1 to 200")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args), checkQueue(*queue)); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Cases, error) {
						if *queue == "" && !*mine {
							return n.AllCases(ctx, *cursor, *limit)
						}
						return n.Cases(ctx, api.CaseDesk(*queue), *mine, *cursor, *limit)
					}, describeCases)
				}
			},
		},
		{
			Name: "case next", Online: true, Summary: "claim the most urgent unclaimed case",
			Manual: `
Claims a case for five minutes and prints it. Two reviewers never get the same case.
Exits with 3 if there is no waiting case that you are allowed to claim.

Example:
  gatehouse case next`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				queue, key := defineQueue(fs, "every queue that you have access to"), cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args), checkQueue(*queue)); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return n.NextCase(ctx, *key, api.CaseDesk(*queue)) }, describeCase)
				}
			},
		},
		{
			Name: "case show", Args: "CASE --purpose WHY", Online: true, Summary: "show a case with its notes",
			Manual: `
Prints the case, the reviewers' actions, their notes and the screening hits. Use
'session get' to see the automatic decision, and 'session evidence' to get the pictures.
The access and its purpose are logged before the node answers.

Example:
  gatehouse case show cas_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose review`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				purpose := cli.DefinePurpose(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args, "CASE"), cli.CheckPurpose(*purpose)); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return n.Case(ctx, args[0], api.Purpose(*purpose)) }, describeCase)
				}
			},
		},
		{
			Name: "case claim", Args: "CASE", Online: true, Summary: "claim a case for five minutes, or extend your claim",
			Manual: `
While you have claimed a case, nobody else can decide it. Claim it again to keep it for
longer.

Example:
  gatehouse case claim cas_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: caseAction((*client.Client).ClaimCase),
		},
		{
			Name: "case release", Args: "CASE", Online: true, Summary: "release your claim on a case",
			Manual: `
Returns the case to the queue, so that another reviewer can claim it.

Example:
  gatehouse case release cas_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: caseAction((*client.Client).ReleaseCase),
		},
		{
			Name: "case decide", Args: "CASE --outcome OUTCOME --reason REASON", Online: true, Summary: "decide a case that you have claimed",
			Manual: `
Approves or rejects the case's session. With four-eyes approval, the first vote is
hidden and not final. A second reviewer must then claim and decide the case. If the two
reviewers disagree, compliance decides. While a screening list is active, a case can be
approved only after the person's name has been screened (see 'case identify'), and
each alert has been judged (see 'case judge').

A true sanctions match cannot be approved. Any other true match needs two approvers. The
first records the enhanced due diligence with --due-diligence-file.

Reasons to approve:
  same_person         the document is genuine and belongs to the person
  confirmed           the identity was confirmed in another way
  other_on_file       the similar face on file belongs to another person
  not_listed          the screening hit is another person
  same_on_file        the person is already on file, legitimately under both names
  match_accepted      a true match is accepted with enhanced due diligence
Reasons to reject:
  other_person        the document belongs to another person
  document_forged     the document is forged or altered
  document_not_valid  the document has expired or is not accepted
  not_live            the selfie is a copy, a screen or a mask
  blocklisted         the person is on the blocklist
  listed              the person is on a screening list
  several_identities  the person has tried several identities
  not_established     the identity could not be established
  withdrawn           the person has withdrawn the application

A customer from a file was not verified, so only not_listed, match_accepted, listed,
not_established and withdrawn apply.

A note for colleagues is personal data, so it is read from a file or stdin, and stored
encrypted.

Example:
  gatehouse case decide cas_06c2t0e6o1qk5f3b2a1s9d8f7g --outcome approved --reason same_person`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				outcome := fs.String("outcome", "", "decide with this `OUTCOME`: approved or rejected")
				reason := fs.String("reason", "", "`REASON`, as listed above")
				diligence := fs.String("due-diligence-file", "", "read the enhanced due diligence on a true match from this `FILE` (- is stdin)")
				note, key := defineNote(fs), cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "CASE"); err != nil {
						return err
					}
					d := api.CaseDecision{Outcome: api.CaseOutcome(*outcome), Reason: api.CaseReason(*reason)}
					if !d.Outcome.Valid() || !d.Reason.Valid() {
						return fmt.Errorf("%w: requires --outcome (approved or rejected) and a --reason: 'gatehouse help case decide' lists them", cli.ErrUsage)
					}
					var err error
					if d.Note, err = readNote(*note); err != nil {
						return err
					}
					if d.DueDiligence, err = readText(*diligence, "due diligence", maxDiligence); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return n.DecideCase(ctx, *key, args[0], d) }, describeCase)
				}
			},
		},
		caseJudgeCommand(),
		caseAssignCommand(),
		caseNoteCommand(),
		{
			Name: "case identify", Args: "CASE --identity-file FILE", Online: true, Summary: "enter and screen the identity in a case that you have claimed",
			Manual: `
Enters the person's identity in a case. While a screening list is active, a case without
a name has the reason screening.not_screened and cannot be approved. Type the identity
as it appears on the document. You can also complete or correct an identity that was
misread.

The node records that you typed the identity. It screens the identity now, and again
whenever a list changes. A screening hit moves the case to compliance. Names that were
read or typed earlier are still screened, and their hits remain.

The identity is personal data, so it is read from a file or stdin, and stored encrypted.
The file has three lines: the full name, the date of birth and the document number.

  Anna Maria Eriksson
  1974-08-12
  L898902C3

Example:
  gatehouse case identify cas_06c2t0e6o1qk5f3b2a1s9d8f7g --identity-file identity.txt`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				file := fs.String("identity-file", "", "read name, date of birth and document number from this `FILE` (- is stdin)")
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "CASE"); err != nil {
						return err
					}
					identity, err := readIdentity(*file)
					if err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return n.EnterIdentity(ctx, *key, args[0], identity) }, describeCase)
				}
			},
		},
		{
			Name: "case escalate", Args: "CASE", Online: true, Summary: "escalate a case that you have claimed to compliance",
			Manual: `
Moves the case to the compliance queue. After that, only people with the role compliance
can claim the case.

Example:
  gatehouse case escalate cas_06c2t0e6o1qk5f3b2a1s9d8f7g --note-file why.txt`,
			Flags: caseActionWithNote((*client.Client).EscalateCase),
		},
		{
			Name: "case reopen", Args: "CASE", Online: true, Summary: "reopen a decided case",
			Manual: `
Returns the session to review and the case to its queue. For a session that the rules
have approved, give its id with cas_ in place of ses_. Only compliance can reopen a
case that compliance decided.

Example:
  gatehouse case reopen cas_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: caseActionWithNote((*client.Client).ReopenCase),
		},
		{
			Name: "case retake", Args: "CASE SLOT…", Online: true, Summary: "ask for new pictures in a case that you have claimed",
			Manual: `
Reopens the session for new pictures in the given slots. The earlier pictures and
decisions are kept. Once the new pictures have been verified, the case returns to the
queue for a reviewer. It also returns if no picture arrives within 24 hours.

--reason selects the advice that the customer sees: document.blurred, document.hidden,
document.unread, document.several, selfie.blurred, selfie.light, selfie.no_face,
selfie.several_faces or liveness.doubtful.
Without --reason, they are only asked for a new picture.

To have the chip read again, ask for document_front and tell the branch: the reopened
session also accepts new chip data.

Example:
  gatehouse case retake cas_06c2t0e6o1qk5f3b2a1s9d8f7g selfie --reason selfie.blurred`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				reason := fs.String("reason", string(api.RetakeReasonRetake), "`REASON`, as listed above")
				note, key := defineNote(fs), cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					return runCaseRetake(ctx, c, args, api.RetakeReason(*reason), *note, *key)
				}
			},
		},
	}
}

func runCaseRetake(ctx context.Context, c *cli.Call, args []string, reason api.RetakeReason, note, key string) (err error) {
	if len(args) < 2 {
		return fmt.Errorf("%w: requires CASE and at least one SLOT", cli.ErrUsage)
	}
	if !reason.Valid() {
		return fmt.Errorf("%w: --reason: there is no reason %q; 'gatehouse help case retake' lists them", cli.ErrUsage, reason)
	}
	p := api.CaseRetake{}
	for _, slot := range args[1:] {
		if slot == state.SlotChip {
			return fmt.Errorf("%w: the chip cannot be asked for by itself; ask for document_front, and have the branch send the chip with it", cli.ErrUsage)
		}
		if !api.Slot(slot).Valid() {
			return fmt.Errorf("%w: unknown slot %q; use one of %s", cli.ErrUsage, slot, pictureSlotNames())
		}
		p.Pictures = append(p.Pictures, api.CasePicture{Slot: api.Slot(slot), Reason: &reason})
	}
	if p.Note, err = readNote(note); err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return n.RetakeCase(ctx, key, args[0], p) }, describeCase)
}

// caseAction builds a command that calls do on one case and has no flags of its own.
func caseAction(do func(*client.Client, context.Context, string, string) (*api.Case, error)) func(*flag.FlagSet) func(context.Context,
	*cli.Call, []string) error {
	return func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		key := cli.DefineIdempotencyKey(fs)
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args, "CASE"); err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return do(n, ctx, *key, args[0]) }, describeCase)
		}
	}
}

// caseActionWithNote is caseAction with a --note-file flag.
func caseActionWithNote(do func(*client.Client, context.Context, string, string, api.CaseNote) (*api.Case, error)) func(*flag.FlagSet) func(context.Context,
	*cli.Call, []string) error {
	return func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		note, key := defineNote(fs), cli.DefineIdempotencyKey(fs)
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args, "CASE"); err != nil {
				return err
			}
			text, err := readNote(*note)
			if err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*api.Case, error) { return do(n, ctx, *key, args[0], api.CaseNote{Note: text}) }, describeCase)
		}
	}
}

func defineQueue(fs *flag.FlagSet, otherwise string) *string {
	queue := fs.String("desk", "", "use this `QUEUE`: review or compliance (default: "+otherwise+")")
	cli.AliasFlag(fs, "queue", "desk")
	return queue
}

func checkQueue(queue string) error {
	if queue != "" && !api.CaseDesk(queue).Valid() {
		return fmt.Errorf("%w: --desk must be review or compliance, not %q", cli.ErrUsage, queue)
	}
	return nil
}

func defineNote(fs *flag.FlagSet) *string {
	return fs.String("note-file", "", "read a note for colleagues from this `FILE` (- is stdin)")
}

// readNote reads a note from file. It returns nil if file is empty.
func readNote(file string) (*string, error) { return readText(file, "note", maxReason) }

// maxDiligence is the most characters that a node accepts as a record of enhanced due diligence.
const maxDiligence = 4000

// readText reads a text of up to limit characters from file. It returns nil if file is empty.
func readText(file, what string, limit int) (*string, error) {
	if file == "" {
		return nil, nil
	}
	b, err := cli.ReadSmall(file, int64(limit)*utf8.UTFMax+2) // plus a line ending
	if err != nil {
		return nil, err
	}
	text := strings.TrimSpace(strings.TrimPrefix(string(b), "\ufeff"))
	if text == "" || utf8.RuneCountInString(text) > limit || !utf8.ValidString(text) {
		return nil, &cli.InputError{File: file, Err: fmt.Errorf("the %s must be a UTF-8 text of 1 to %d characters", what, limit)}
	}
	return &text, nil
}

// maxIdentityFile is the size limit of an identity file, above the longest identity a node accepts.
const maxIdentityFile = 4 << 10

// readIdentity reads a file of three lines: name, date of birth and document number.
func readIdentity(file string) (api.CaseIdentity, error) {
	if file == "" {
		return api.CaseIdentity{}, fmt.Errorf("%w: requires --identity-file: 'gatehouse help case identify' shows its format", cli.ErrUsage)
	}
	b, err := cli.ReadSmall(file, maxIdentityFile)
	if err != nil {
		return api.CaseIdentity{}, err
	}
	lines := strings.Split(strings.TrimSpace(strings.TrimPrefix(string(b), "\ufeff")), "\n")
	if len(lines) != 3 || !utf8.Valid(b) {
		return api.CaseIdentity{}, &cli.InputError{File: file,
			Err: errors.New("the file must have three lines of UTF-8 text: the name, the date of birth (1974-08-12) and the document number")}
	}
	return api.CaseIdentity{Name: strings.TrimSpace(lines[0]), BirthDate: strings.TrimSpace(lines[1]), DocumentNumber: strings.TrimSpace(lines[2])}, nil
}

func describeCases(all *api.Cases) string {
	var w strings.Builder
	for _, c := range all.Cases {
		late := ""
		if c.Overdue {
			late = "  OVERDUE"
		}
		if c.AssignedTo != nil {
			late = "  assigned to " + cli.OneLine(*c.AssignedTo) + late
		}
		if cli.ValueOr(c.Monitored, false) {
			late = "  from a file, " + notVerified + late
		}
		fmt.Fprintf(&w, "%s  P%d  due %s  %-14s  %s%s\n", cli.OneLine(c.Id), c.Priority, cli.FormatTime(c.DueAt),
			cli.OneLine(cli.ValueOr(c.ClaimedBy, "free")), cli.OneLine(strings.Join(c.Reasons, ", ")), late)
	}
	fmt.Fprintf(&w, "%d free, %d yours, %d overdue\n", all.Free, all.Mine, all.Overdue)
	if all.Next != nil {
		fmt.Fprintf(&w, "more: gatehouse case list --cursor %s, with the same --desk\n", cli.OneLine(*all.Next))
	}
	return w.String()
}

func describeCase(c *api.Case) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Case %s: %s\n", cli.OneLine(c.Id), c.State)
	if cli.ValueOr(c.Test, false) {
		cli.WriteField(&w, "TEST", "not a real verification")
	}
	describe := describeReview
	if cli.ValueOr(c.Monitored, false) {
		describe = describeMonitoringReview
		cli.WriteField(&w, notVerified, "a monitoring record from a file; approving clears its alerts and confirms no identity")
	}
	if c.SubjectRef != nil {
		cli.WriteField(&w, "reference", *c.SubjectRef)
	}
	cli.WriteField(&w, "session", c.Session)
	if c.SameFaceAs != nil {
		cli.WriteField(&w, "same face as", *c.SameFaceAs+", a true match")
	}
	if c.OtherSessions != nil {
		cli.WriteField(&w, "also decides", strings.Join(*c.OtherSessions, ", "))
	}
	if c.Follows != nil {
		cli.WriteField(&w, "follows", *c.Follows+", the same customer's case")
	}
	cli.WriteField(&w, "reasons", strings.Join(c.Reasons, ", "))
	if c.Origin != nil {
		cli.WriteField(&w, "origin", *c.Origin)
	}
	cli.WriteField(&w, "desk", string(c.Desk))
	due := cli.FormatTime(c.DueAt)
	if c.Overdue {
		due += ", OVERDUE"
	}
	cli.WriteField(&w, "priority", fmt.Sprintf("%d, due %s", c.Priority, due))
	if c.People > 1 {
		cli.WriteField(&w, "people", describeVoters(c))
	}
	for _, m := range cli.ValueOr(c.EarlierMatches, nil) {
		cli.WriteField(&w, "EARLIER MATCH", m.Text+" See: gatehouse subject screening "+m.Subject+" --purpose review")
	}
	if c.ClaimedBy != nil && c.ClaimedUntil != nil {
		cli.WriteField(&w, "claimed", "by "+*c.ClaimedBy+" until "+cli.FormatTime(*c.ClaimedUntil))
	}
	if c.AssignedTo != nil {
		cli.WriteField(&w, "assigned", "to "+*c.AssignedTo)
	}
	for _, n := range cli.ValueOr(c.Notes, nil) {
		cli.WriteField(&w, "note", cli.FormatTime(n.At)+" by "+n.By+": "+n.Note)
	}
	for _, i := range cli.ValueOr(c.Identities, nil) {
		cli.WriteField(&w, "identity", fmt.Sprintf("%s by %s: %s, born %s, document %s", cli.FormatTime(i.At), i.By, i.Name, i.BirthDate, i.DocumentNumber))
	}
	for _, s := range c.Steps {
		describeStep(&w, string(s.Action), &s)
	}
	if c.Review != nil {
		cli.WriteField(&w, "decision", describe(c.Review))
	} else if c.State == "decided" { // only the withdrawal of its last hit closes a case without a vote
		cli.WriteField(&w, "decision", "closed without a review: the list entries of its alerts were removed or changed")
	}
	if c.MonitoredCustomer != nil {
		describeMonitoredCustomer(&w, c.MonitoredCustomer)
	}
	writeHits(&w, c.Screening)
	return w.String()
}

// describeVoters says who has yet to vote on a case that needs two people.
func describeVoters(c *api.Case) string {
	var votes []api.CaseOutcome
	for _, s := range c.Steps {
		switch {
		case s.Outcome != nil:
			votes = append(votes, *s.Outcome)
		case s.Action == api.CaseActionReopen, s.Action == api.CaseActionRetake:
			votes = nil
		}
	}
	switch n := len(votes); {
	case c.State != api.CaseStateOpen:
	case n == 2 && votes[0] != votes[1]:
		return "one has approved and one has rejected; a third person decides"
	case cli.ValueOr(c.Voted, false):
		return "two people must agree; one has voted"
	}
	return "two people must agree"
}

func describeStep(w *strings.Builder, name string, s *api.CaseStep) {
	text := cli.FormatTime(s.At) + " by " + s.By
	if s.Outcome != nil {
		text += ": " + string(*s.Outcome) + " (" + cli.ValueOr(s.Reason, "") + ")"
	}
	if s.Note != nil {
		text += "; " + *s.Note
	}
	cli.WriteField(w, name, text)
	if s.Location != nil {
		cli.WriteField(w, "recorded on", cli.FormatLocation(s.Location))
	}
	if s.DueDiligence != nil {
		cli.WriteField(w, "due diligence", *s.DueDiligence)
	}
}

// describeReview formats a review decision and its author on one line.
func describeReview(r *api.Review) string {
	return fmt.Sprintf("%s by %s (%s), %s", strings.ToUpper(string(r.Outcome)), r.DecidedBy, r.Reason, cli.FormatTime(r.DecidedAt))
}
