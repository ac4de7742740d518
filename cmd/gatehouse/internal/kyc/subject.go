package kyc

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func SubjectCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "subject get", Args: "SUBJECT --purpose WHY", Online: true, Summary: "show what is stored about a person",
			Manual: `
Prints your reference for the person and the person's sessions. The access and its
purpose are logged before the node answers.

Example:
  gatehouse subject get sub_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose subject_request`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				purpose := cli.DefinePurpose(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "SUBJECT"); err != nil {
						return err
					}
					if err := cli.CheckPurpose(*purpose); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Subject, error) {
						return n.Subject(ctx, args[0], api.Purpose(*purpose))
					}, describeSubject)
				}
			},
		},
		subjectSearchCommand(),
		subjectScreeningCommand(),
		{
			Name: "subject export", Args: "SUBJECT --purpose WHY --out FILE", Online: true, Summary: "export a person's data for a subject access request",
			Manual: `
Writes a ZIP archive that only this user can read (mode 0600). The file is written
completely or not at all. It contains the person's reference, sessions, consents,
metadata and outcomes, the data read from the documents, and the pictures. Scores and
other measurements are left out. The access and its purpose are logged before the node
sends the first byte.

Example:
  gatehouse subject export sub_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose subject_request --out person.zip`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				purpose := cli.DefinePurpose(fs)
				out := fs.String("out", "", "write the archive to this `FILE`")
				force := fs.Bool("force", false, "overwrite an existing file")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args, "SUBJECT"), cli.CheckPurpose(*purpose)); err != nil {
						return err
					}
					if *out == "" {
						return fmt.Errorf("%w: requires --out FILE", cli.ErrUsage)
					}
					return runSubjectExport(ctx, c, args[0], api.Purpose(*purpose), *out, *force)
				}
			},
		},
		unlockCommand(),
		{
			Name: "subject relationship", Args: "SUBJECT active|ended", Online: true, Summary: "record whether a person is your customer",
			Manual: `
The retention periods ('gatehouse help retention show') begin when the relationship with
the person ends. Set 'active' when the person becomes a customer, and 'ended' when the
relationship ends. An active customer's data is not deleted. If you never set the
relationship, the periods begin at the end of the person's last session.

Example:
  gatehouse subject relationship sub_06c2t0e6o1qk5f3b2a1s9d8f7g ended`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var since *cli.OptionalTime
				fs.Var(cli.TimeFlag{To: &since},
					"since", "`TIME` at which the relationship began or ended (default: now); a past time requires the role compliance")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "SUBJECT", "active|ended"); err != nil {
						return err
					}
					is := api.RelationshipState(args[1])
					if !is.Valid() {
						return fmt.Errorf("%w: the relationship must be active or ended, not %q", cli.ErrUsage, args[1])
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Relationship, error) {
						return n.SetRelationship(ctx, args[0], api.RelationshipRequest{State: is, Since: since.Time()})
					}, func(r *api.Relationship) string {
						return fmt.Sprintf("Relationship: %s since %s\n", r.State, cli.FormatTime(r.Since))
					})
				}
			},
		},
		{
			Name: "subject erase", Args: "SUBJECT --reason REASON --yes", Online: true, Summary: "erase a person",
			Manual: `
Destroys the key that encrypts everything stored about the person: pictures, results and
reference. A person who was verified again without your reference may be stored as
several subjects. All subjects that were recognised as the same person are erased too.
This cannot be undone, so --yes is required. Prints what was removed and what is still
pending. 'subject certificate' shows when the erasure is complete. The audit log keeps
the events under the subject's id, with outcomes and scores but no names, and can still
be verified. A face on the blocklist stays until you remove it. A person on legal hold
cannot be erased ('gatehouse hold list').

Example:
  gatehouse subject erase sub_06c2t0e6o1qk5f3b2a1s9d8f7g --reason subject_request --yes`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				reason := fs.String("reason", "", "record this `REASON`: subject_request, retention, error or legal")
				yes := fs.Bool("yes", false, "confirm the permanent erasure")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "SUBJECT"); err != nil {
						return err
					}
					if !api.ErasureReason(*reason).Valid() || !*yes {
						return fmt.Errorf("%w: requires --reason (subject_request, retention, error or legal) and --yes, because it cannot be undone",
							cli.ErrUsage)
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Erasure, error) {
						return n.EraseSubject(ctx, args[0], api.ErasureReason(*reason))
					}, describeErasure)
				}
			},
		},
		certificateCommand(),
	}
}

// subjectExportResult names the file with a person's exported data.
type subjectExportResult struct {
	File string `json:"file"`
}

func runSubjectExport(ctx context.Context, c *cli.Call, subject string, why api.Purpose, out string, force bool) error {
	file, err := cli.NewPrivateFile(out, force)
	if err != nil {
		return err
	}
	defer file.Discard()
	return cli.CallAndPrint(c, func(n *client.Client) (*subjectExportResult, error) {
		if err := n.ExportSubject(ctx, subject, why, file.Temp); err != nil {
			return nil, err
		}
		return &subjectExportResult{out}, file.Commit(nil)
	}, func(s *subjectExportResult) string {
		return fmt.Sprintf("%s: the person's data\n", cli.OneLine(s.File))
	})
}

func describeSubject(s *api.Subject) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Subject %s\n", s.Id)
	if s.SubjectRef != nil {
		cli.WriteField(&w, "reference", *s.SubjectRef)
	}
	cli.WriteField(&w, "created", cli.FormatTime(s.CreatedAt))
	if r := s.Relationship; r != nil {
		cli.WriteField(&w, "relationship", fmt.Sprintf("%s since %s", r.State, cli.FormatTime(r.Since)))
	}
	if m := s.Monitoring; m != nil {
		period := "since " + cli.FormatTime(m.Since)
		if m.EndedAt != nil {
			period = "ended " + cli.FormatTime(*m.EndedAt)
		}
		cli.WriteField(&w, "monitoring", fmt.Sprintf("%s; record %s from a file, state %s", period, m.Session, m.State))
	}
	if cli.ValueOr(s.OnHold, false) {
		cli.WriteField(&w, "ON HOLD", "see 'gatehouse hold list'")
	}
	if s.ErasedAt != nil {
		cli.WriteField(&w, "erased", cli.FormatTime(*s.ErasedAt))
	}
	for _, id := range s.Sessions {
		cli.WriteField(&w, "session", id)
	}
	if s.Linked != nil {
		for _, id := range *s.Linked {
			cli.WriteField(&w, "same person", id)
		}
	}
	return w.String()
}

func describeErasure(e *api.Erasure) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Subject %s: erased %s\n", e.Subject, cli.FormatTime(e.ErasedAt))
	if e.EvidenceRemoved != nil {
		cli.WriteField(&w, "removed", strconv.Itoa(*e.EvidenceRemoved)+" of evidence")
	}
	if e.Linked != nil {
		cli.WriteField(&w, "linked", cli.Plural(*e.Linked, "other subject")+" of the same person erased too")
	}
	for _, p := range e.Pending {
		cli.WriteField(&w, "pending", p)
	}
	return w.String()
}
