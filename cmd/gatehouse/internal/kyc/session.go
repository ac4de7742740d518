package kyc

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/local"
	"gatehouse/engine/chip"
	"gatehouse/engine/picture"
	"gatehouse/engine/picture/format"
	"gatehouse/store/state"
)

// pictureSlotNames lists the slots of pictures for a message.
func pictureSlotNames() string {
	frames := state.SlotsOfKind(state.FrameSlot)
	all := slices.Concat(state.SlotsOfKind(state.PictureSlot), []string{frames[0] + " … " + frames[len(frames)-1]})
	return strings.Join(all, ", ")
}

func SessionCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "session create", Args: "--capture | --consent-text VERSION --consent-channel CHANNEL", Online: true,
			Summary: "create a session for a verification",
			Manual: `
Creates a session and prints its id. Then upload the evidence with 'session put' and
start the verification with 'session submit'. 'session verify' does all of this at
once.

The consent records what the person agreed to: the version of the text, where the
consent was given, and when. Your reference for the person is personal data, so it
is read from a file or stdin.

With --capture, it prints a link with which the customer takes the pictures on their
own phone, as 'session link' does. The consent flags may then be left out: the
customer consents on the page.

` + kindManual + `

` + local.ExpectedManual + `

Example:
  echo customer-4711 | gatehouse session create --consent-text 2026-03 --consent-channel branch --subject-ref-file -`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var s sessionFlags
				var l linkFlags
				s.define(fs)
				l.define(fs)
				fs.BoolVar(&s.capture, "capture", false, "also print a link with which the customer consents and takes the pictures")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return runSessionCreate(ctx, c, &s, &l)
				}
			},
		},
		sessionLinkCommand(),
		sessionConsentCommand(),
		{
			Name: "session put", Args: "SESSION SLOT FILE", Online: true, Summary: "upload a picture or chip data as evidence",
			Manual: `
Uploads a picture of at most 100 MiB into a slot: document_front, document_back, selfie,
or liveness_frame_1 to liveness_frame_5. It may be a ` + format.Names() + `.
Uploading the same picture again does not count as another attempt, unless it was
submitted and returned for a retake.

For the slot chip, FILE is a directory with EF.SOD and the data groups of the document's
chip. Its file ` + chip.ResponseFile + `, if there is one, must be the chip's response to the chip nonce
that 'session create' printed. A specimen chip answers the nonce by itself.

Exits with 3 if the evidence or the slot is refused. Unless you use --api-version 1, it
also exits with 3 if a selfie must be retaken.

Example:
  gatehouse session put ses_06c2t0e6o1qk5f3b2a1s9d8f7g selfie selfie.jpg`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error { return runSessionPut },
		},
		{
			Name: "session attend", Args: "SESSION", Online: true, Summary: "vouch that the customer is with your staff",
			Manual: `
States that the customer is with your staff, who see the selfie being taken. The
decision then has the presence 'attended'. The statement is recorded in the audit log
and cannot be withdrawn. Make it before the session is submitted, or create the
session with --attended.

Example:
  gatehouse session attend ses_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "SESSION"); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Session, error) { return n.AttendSession(ctx, args[0]) }, describeSession)
				}
			},
		},
		{
			Name: "session submit", Args: "SESSION", Online: true, Summary: "start the verification of the evidence",
			Manual: `
Submits the session and prints its state. With --wait, it first waits up to that time
for the automatic decision. With --until final, it also waits for a reviewer's decision.

Example:
  gatehouse session submit ses_06c2t0e6o1qk5f3b2a1s9d8f7g --wait 10s`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				wait, until, key := cli.DefineWait(fs), cli.DefineUntil(fs), cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(cli.CheckArgs(args, "SESSION"), cli.CheckWait(*wait), cli.CheckUntil(*until, *wait)); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Session, error) {
						return n.SubmitUntil(ctx, *key, args[0], *wait, *until)
					}, describeSession)
				}
			},
		},
		cancelCommand(),
		{
			Name: "session verify", Args: "--document FILE [--document-back FILE] --selfie FILE", Online: true, Summary: "run a whole verification in one call",
			Manual: `
Creates a session, uploads the pictures, submits it, waits for the decision and
prints it, like 'gatehouse verify' does without a node. If the decision takes longer
than --wait (default 10s), fetch it later with 'session get'.

If a picture must be taken again, nothing is decided: the command says which one and
why, and exits with code 3. Send a new picture with 'session put', then run
'session submit'. The session keeps the other pictures. If only one side of an ID card
was sent, upload the other side to the slot document_back.

` + kindManual + `

--chip adds the files of the document's chip. A real chip cannot have answered the nonce
of a new session, so its recorded response is left out and cloning is not excluded; for
that, use 'session create' and 'session put'. A specimen chip answers the nonce by itself.

` + local.ExpectedManual + `

With --api-version 1 the command behaves as in release 0.2.0 and never asks for a
retake. The session goes to review instead, or fails if the file is unusable. The exit
code is then 0.

If the node's response was lost, run the same command again with the same
--idempotency-key and --consent-given-at. It continues where the first run stopped.

Example:
  gatehouse session verify --document passport.jpg --selfie selfie.jpg --consent-text 2026-03 --consent-channel branch`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var s sessionFlags
				var files local.VerifyFiles
				s.define(fs)
				fs.StringVar(&files.Document, "document", "", "`FILE` with a picture of the document's data page or front")
				fs.StringVar(&files.Back, "document-back", "", "`FILE` with a picture of the document's back")
				fs.StringVar(&files.Selfie, "selfie", "", "`FILE` with a picture of the person")
				chipDir := fs.String("chip", "", "`DIR` with EF.SOD and the data groups of the document's chip")
				wait, until := cli.DefineWait(fs), cli.DefineUntil(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cmp.Or(checkFilesOfKind(s.kind, files, *chipDir), cli.CheckArgs(args), cli.CheckWait(*wait)); err != nil {
						return err
					}
					return runSessionVerify(ctx, c, &s, files, *chipDir, *wait, *until)
				}
			},
		},
	}
}

// sessionFlags holds the flags that describe a new session.
type sessionFlags struct {
	reference, priority string
	consent             consentFlags
	capture, attended   bool
	kind, subject       string
	metadata            map[string]string
	expected            local.ExpectedFlags
	key                 *string
}

func (s *sessionFlags) define(fs *flag.FlagSet) {
	fs.StringVar(&s.reference, "subject-ref-file", "", "read your reference for the person from this `FILE` (- is stdin)")
	fs.StringVar(&s.kind, "kind", state.KindIdentity, "`KIND` of session: identity, reauthentication or document")
	fs.StringVar(&s.subject, "subject", "", "re-authenticate this `SUBJECT`, in place of --subject-ref-file")
	s.consent.define(fs)
	fs.StringVar(&s.priority, "priority", "", "verify with this `PRIORITY`: interactive (processed first) or batch")
	fs.Func("metadata", "your own `KEY=VALUE` about the session, stored encrypted; may be repeated up to 16 times", func(text string) error {
		key, value, err := parseMetadataPair(text)
		if err != nil {
			return err
		}
		if s.metadata == nil {
			s.metadata = map[string]string{}
		}
		s.metadata[key] = value
		return nil
	})
	fs.BoolVar(&s.attended, "attended", false, "vouch that the customer is with your staff, who see the selfie being taken")
	s.expected.Define(fs)
	s.key = cli.DefineIdempotencyKey(fs)
}

// consentFlags holds the flags that describe a consent.
type consentFlags struct{ text, channel, given string }

func (f *consentFlags) define(fs *flag.FlagSet) {
	fs.StringVar(&f.text, "consent-text", "", "`VERSION` of the consent text that the person agreed to")
	fs.StringVar(&f.channel, "consent-channel", "", "`CHANNEL` of the consent: branch, web, app, phone or paper")
	fs.StringVar(&f.given, "consent-given-at", "", "`TIME` of the consent, in RFC 3339 (default: now)")
}

func (f *consentFlags) build(now time.Time) (c api.Consent, err error) {
	given := now.UTC().Truncate(time.Second)
	if f.given != "" {
		if given, err = time.Parse(time.RFC3339, f.given); err != nil {
			return c, fmt.Errorf("%w: --consent-given-at must be a time like 2026-11-24T09:00:00Z, not %q", cli.ErrUsage, f.given)
		}
	}
	if f.text == "" || !api.ConsentChannel(f.channel).Valid() {
		return c, fmt.Errorf("%w: requires --consent-text VERSION and --consent-channel (branch, web, app, phone or paper): a verification requires consent",
			cli.ErrUsage)
	}
	return api.Consent{TextVersion: f.text, GivenAt: given.UTC(), Channel: api.ConsentChannel(f.channel)}, nil
}

// maxReference is the API's limit on a subject reference, in characters.
const maxReference = 256

func (s *sessionFlags) buildRequest(now time.Time) (r api.SessionRequest, err error) {
	var consent api.Consent
	if !s.capture || s.consent != (consentFlags{}) { // with a link, the customer may consent on the page
		if consent, err = s.consent.build(now); err != nil {
			return r, err
		}
	}
	switch {
	case !api.SessionKind(s.kind).Valid():
		return r, kindError(s.kind)
	case s.kind == state.KindReauthentication && (s.subject == "") == (s.reference == ""):
		return r, fmt.Errorf("%w: --kind reauthentication requires either --subject-ref-file or --subject", cli.ErrUsage)
	case s.kind != state.KindReauthentication && s.subject != "":
		return r, fmt.Errorf("%w: --subject requires --kind reauthentication", cli.ErrUsage)
	case s.priority != "" && !api.SessionPriority(s.priority).Valid():
		return r, fmt.Errorf("%w: --priority must be interactive or batch, not %q", cli.ErrUsage, s.priority)
	}
	r = api.SessionRequest{Kind: api.SessionKind(s.kind), Consent: consent}
	if s.priority != "" {
		p := api.SessionPriority(s.priority)
		r.Priority = &p
	}
	if s.subject != "" {
		r.Subject = &s.subject
	}
	if s.attended {
		r.Attended = &s.attended
	}
	if s.metadata != nil {
		own := api.Metadata(s.metadata)
		r.Metadata = &own
	}
	expected, err := s.expected.Read(now)
	if err != nil {
		return r, err
	}
	if expected != (measurement.ExpectedIdentity{}) {
		r.Expected = &api.ExpectedIdentity{}
		if expected.Name != "" {
			r.Expected.Name = &expected.Name
		}
		if expected.Birth != "" {
			r.Expected.BirthDate = &expected.Birth
		}
	}
	if s.reference != "" {
		text, err := readReference(s.reference)
		if err != nil {
			return r, err
		}
		r.SubjectRef = &text
	}
	return r, nil
}

// readReference reads a subject reference from a file.
func readReference(file string) (string, error) { return readLine(file, "reference") }

// readLine reads personal data of at most the length of a reference. what names it in errors.
func readLine(file, what string) (string, error) {
	b, err := cli.ReadSmall(file, maxReference*utf8.UTFMax+2) // plus a line ending
	if err != nil {
		return "", err
	}
	text := strings.TrimRight(string(b), "\r\n")
	if n := utf8.RuneCountInString(text); n == 0 || n > maxReference || !utf8.ValidString(text) {
		return "", &cli.InputError{File: file, Err: fmt.Errorf("the %s must be one UTF-8 line of 1 to %d characters", what, maxReference)}
	}
	return text, nil
}

func runSessionCreate(ctx context.Context, c *cli.Call, s *sessionFlags, l *linkFlags) error {
	if !s.capture && *l != (linkFlags{}) {
		return fmt.Errorf("%w: --return-url, --page-language, --expires-in and --qr require --capture", cli.ErrUsage)
	}
	request, err := s.buildRequest(time.Now())
	if err == nil && s.capture {
		request.Capture, err = l.buildRequest()
	}
	if err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Session, error) {
		return n.CreateSession(ctx, *s.key, request)
	}, func(made *api.Session) string {
		if made.CaptureLink == nil {
			return describeSession(made)
		}
		return describeSession(made) + "\n" + l.describe(c, made.CaptureLink)
	})
}

func runSessionPut(ctx context.Context, c *cli.Call, args []string) error {
	if err := cli.CheckArgs(args, "SESSION", "SLOT", "FILE"); err != nil {
		return err
	}
	if args[1] == state.SlotChip {
		return runSessionPutChip(ctx, c, args[0], args[2])
	}
	slot := api.Slot(args[1])
	if !slot.Valid() {
		return fmt.Errorf("%w: unknown slot %q; use one of %s, %s", cli.ErrUsage, args[1], pictureSlotNames(), state.SlotChip)
	}
	p, done, err := openPicture(ctx, args[2])
	if err != nil {
		return err
	}
	defer done()
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Evidence, error) {
		e, err := n.PutEvidence(ctx, args[0], slot, p)
		if err == nil && e.Retake != nil {
			c.Exit = cli.ExitRefused
		}
		return e, err
	}, func(e *api.Evidence) string {
		text := fmt.Sprintf("Evidence %s: %s, %s, %d bytes, try %d\n", e.Id, e.Slot, cli.OneLine(e.MediaType), e.Bytes, e.Tries)
		if e.Retake != nil {
			text += "Take again: " + cli.OneLine(describeRetake(e.Retake)) + "\n"
		}
		return text
	})
}

func runSessionVerify(ctx context.Context, c *cli.Call, s *sessionFlags, files local.VerifyFiles, dir string, wait time.Duration,
	until api.WaitUntil) error {
	request, err := s.buildRequest(time.Now())
	if err != nil {
		return err
	}
	v := client.Verification{Session: request}
	for _, f := range []struct {
		name string
		to   **client.Picture
	}{{files.Document, &v.DocumentFront}, {files.Back, &v.DocumentBack}, {files.Selfie, &v.Selfie}} {
		if f.name == "" {
			continue
		}
		p, done, err := openPicture(ctx, f.name)
		if err != nil {
			return err
		}
		defer done()
		*f.to = p
	}
	read := &chipDir{}
	if dir != "" {
		if read, err = readChipDir(dir); err != nil {
			return err
		}
		v.Chip = read.reading()
	}
	if read.specimen == nil && len(read.files.Response) > 0 {
		fmt.Fprintf(c.Err, "gatehouse: %s is left out, because it cannot answer the nonce of a new session\n", chip.ResponseFile)
	}
	var done *api.Session
	err = cli.CallAndPrint(c, func(n *client.Client) (_ *api.Session, err error) {
		if read.specimen != nil {
			done, err = read.verifyInSteps(ctx, n, *s.key, wait, until, v)
		} else {
			done, err = n.VerifyUntil(ctx, *s.key, wait, until, v)
		}
		return done, err
	}, describeSession)
	if err != nil || c.Node.Version1 { // 0.2.0 exits with 0 if a picture is returned
		return err
	}
	return reportRetakes(&files, c, done)
}

// reportRetakes prints which files the node could not use, whether the session now awaits a retake or has
// failed.
func reportRetakes(f *local.VerifyFiles, c *cli.Call, s *api.Session) error {
	reason, slot, _ := strings.Cut(cli.ValueOr(s.Failure, ""), ":")
	all := []api.Retake{{Slot: api.Slot(slot), Code: reason}} // as reported by a node of an earlier release
	if s.Retakes != nil {
		all = *s.Retakes
	}
	files := map[api.Slot]string{api.SlotDocumentFront: f.Document, api.SlotDocumentBack: f.Back, api.SlotSelfie: f.Selfie}
	for _, r := range all {
		file, refusal := files[r.Slot], picture.ErrorForCode(r.Code)
		switch {
		case file == "" && r.Slot == api.SlotDocumentBack && r.Text != "": // it was never sent
			fmt.Fprintf(c.Err, "gatehouse: %s: %s (%s)\n", r.Slot, cli.OneLine(r.Text), cli.OneLine(r.Code))
		case file == "" || refusal == nil && r.Text == "":
			continue
		case refusal != nil:
			fmt.Fprintf(c.Err, "gatehouse: %s\n", cli.ErrorProblem(cli.WrapPictureError(file, refusal)).Detail)
		default:
			fmt.Fprintf(c.Err, "gatehouse: %s: %s (%s)\n", file, cli.OneLine(r.Text), cli.OneLine(r.Code))
		}
		c.Exit = cli.ExitRefused
	}
	if c.Exit != cli.ExitRefused {
		return nil
	}
	return cli.ErrReported
}

// openPicture opens a picture for streaming. A pipe or other non-regular file is read into memory first,
// because it may have to be sent twice.
func openPicture(ctx context.Context, name string) (*client.Picture, func(), error) {
	var from io.ReaderAt
	var size int64
	done := func() {}
	if st, err := os.Stat(name); err == nil && st.Mode().IsRegular() {
		if f, err := os.Open(name); err == nil {
			from, size, done = f, st.Size(), func() { f.Close() }
		}
	}
	if from == nil { // cli.ReadFile also explains any error
		b, err := cli.ReadFile(ctx, name)
		if err != nil {
			return nil, nil, err
		}
		from, size = bytes.NewReader(b), int64(len(b))
	}
	p, err := client.NewPicture(from, size)
	if err != nil {
		done()
		return nil, nil, &cli.InputError{File: name, Err: fmt.Errorf("%w; save it as %s of at most 100 MiB", err, format.Names())}
	}
	return p, done, nil
}
