package audit

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
	"gatehouse/store/audit/trust"
	"gatehouse/store/disk"
)

func verifyBundleCommand() cli.Command {
	var o verifyOptions
	return cli.Command{
		Name: "audit verify", Plain: true, Args: "BUNDLE --trust FILE", Summary: "verify a bundle of the audit log, offline",
		Manual: `
Verifies a bundle written by 'gatehouse audit export', offline. It checks that the bundle
begins where your previous one ended, that every record is present once, in order and
unchanged, and that the system log has anchored the checkpoints. Nothing inside the
bundle is trusted. Use - as BUNDLE to read standard input. The procedure, also after a
restore, is in docs/audit/guide.md.

Confirm the keys in --trust with the bank over another channel than the bundles. Keep one
--state file for each tenant, where only you can write; FILE.lock prevents concurrent
runs. --disclosed writes JSON lines with seq, action, subject, field and value (mode
0600). With exit code 31, the evidence is in BUNDLE.fork.json, or the file --evidence.

A bundle with a sample needs your request (--sample) and --secret, and no state file.
--files writes its customers' files to a folder, with a page that shows them. See
docs/audit/sample.md.

Exit codes (the checks run in this order, and the first failure sets the code):
   0  good: nothing is missing, altered or out of order
  10  not a bundle, damaged, or its files do not match its manifest
  20  a signature is invalid
  21  not signed by a key in the policy, or only by a retired one
  22  fewer witnesses have cosigned than the policy requires
  30  does not continue from the state: an older bundle, a gap, a rollback
  31  the log has two histories; see the evidence file
  32  events that you verified earlier are missing: the log ended before them
      (checked last)
  40  records are missing, repeated, out of order or too many
  41  a record differs from the one that was logged, or a later release logged it in a
      form that this one does not know: verify it with a program as new as the bank's
  50  times contradict each other or the clock
  60  disclosed data differs from what was logged, or is not for this key
  61  the sample is not the one that follows from your request
  62  log and draw are good, but a file of the sample is changed or missing (checked last)
  70  the bundle does not contain your nonce
   1  failure; 2 wrong usage; 3 a file of yours was refused

A quarterly audit (the bank runs the first and third commands, you run the others):
  gatehouse audit trust > bank.policy             # once; compare it by telephone
  openssl rand -hex 16                            # your nonce, for the bank
  gatehouse audit export --from 4711 --nonce NONCE --out q4.ekab
  gatehouse audit verify q4.ekab --trust bank.policy --state bank.state --nonce NONCE

Example:
  gatehouse audit verify bank-2026-q4.ekab --trust bank.policy --state bank.state`,
		Flags: func(fs *flag.FlagSet) {
			o.files.define(fs)
			fs.BoolVar(&o.firstUse, "first-use", false, "accept the first bundle of a new log even if it does not start at event 0")
			defineAcceptLoss(fs, &o.acceptLoss)
			defineNonce(fs, &o.nonce)
			fs.StringVar(&o.secret, "secret", "", "decrypt the disclosures with the secret key in this `FILE`")
			fs.StringVar(&o.disclosed, "disclosed", "", "write the disclosed data to this `FILE`, which must not exist yet")
			fs.StringVar(&o.sample, "sample", "", "the bundle must have the sample that your request in this `FILE` draws")
			fs.StringVar(&o.folder, "files", "", "write the sample's files to this `DIR`, which must not exist yet")
			fs.StringVar(&o.report, "report", "", "write a report on the verified events to this HTML `FILE`, which must not exist yet")
			fs.StringVar(&o.evidence, "evidence", "", "write the evidence of a fork to this `FILE` (default: BUNDLE.fork.json)")
			fs.DurationVar(&o.tolerance, "clock-tolerance", 5*time.Minute, "accept clocks that are behind by up to this `TIME` (default: 5m)")
		},
		Run: o.run,
	}
}

type verifyOptions struct {
	files                              auditorFiles
	firstUse                           bool
	nonce, secret, disclosed, evidence string
	report, sample, folder             string
	tolerance                          time.Duration
	acceptLoss                         int64
}

func (v *verifyOptions) run(ctx context.Context, c *cli.Call, args []string) (err error) {
	if err := v.check(args); err != nil {
		return err
	}
	o := bundle.Options{FirstUse: v.firstUse, AcceptLoss: v.acceptLoss, Nonce: v.nonce, Now: time.Now(), ClockTolerance: v.tolerance}
	if o.Policy, err = v.files.loadPolicy(); err != nil {
		return err
	}
	if v.secret != "" {
		if o.Secret, err = readDisclosureKey(v.secret); err != nil {
			return err
		}
	}
	if v.sample != "" {
		if o.Request, err = readSampleRequest(v.sample); err != nil {
			return err
		}
	}
	state, err := v.files.lockState()
	if err != nil {
		return err
	}
	defer state.release()
	if state.path != "" {
		o.State = state.memory
	}
	in, err := openBundle(args[0])
	if err != nil {
		return err
	}
	defer in.Close()
	return v.verify(ctx, c, in, state, o)
}

// verify verifies the bundle, and writes the files that the flags ask for.
func (v *verifyOptions) verify(ctx context.Context, c *cli.Call, in *bundleFile, state *auditorState, o bundle.Options) error {
	var values *cli.PrivateFile
	if v.disclosed != "" { // created up front, because verification can take hours
		if in.size == 0 {
			return cli.Refusef(in.name, "--disclosed reads the bundle twice, so it must be a regular file")
		}
		err := cli.CheckNotExist(v.disclosed)
		if err != nil {
			return err
		}
		if values, err = cli.NewPrivateFile(v.disclosed, false); err != nil {
			return err
		}
		defer values.Discard()
	}
	if v.report != "" {
		if err := cli.CheckNotExist(v.report); err != nil {
			return err
		}
	}
	o.Progress = in.progress(c)
	wanted := auditor.Options{Options: o, Values: values != nil, Report: v.report != "", Version: c.Build.Version}
	var folder *sampleFolder
	if v.folder != "" {
		var err error
		if folder, err = newSampleFolder(v.folder); err != nil {
			return err
		}
		defer folder.discard()
		wanted.Folder = folder
	}
	outcome, err := auditor.Verify(ctx, in.File, wanted)
	if errors.Is(err, sample.ErrSave) {
		return err
	}
	if err != nil {
		return in.wrapReadError(err)
	}
	shown := &verdictOutput{File: in.name, Outcome: outcome}
	if outcome.Files != nil {
		if shown.SampleFile, err = folder.commit(outcome.Files); err != nil {
			return err
		}
	}
	if outcome.Good {
		err = v.save(shown, values, state)
	} else {
		shown.saveEvidence(c, v.evidence)
	}
	if err != nil {
		return err
	}
	c.Exit = outcome.Code
	cli.Show(c, shown, (*verdictOutput).describe)
	return nil
}

// save writes the files of a good bundle, the state last. If one fails it removes the others, which would
// block a retry.
func (v *verifyOptions) save(shown *verdictOutput, values *cli.PrivateFile, state *auditorState) (err error) {
	defer func() {
		for _, written := range []string{shown.DisclosedFile, shown.ReportFile} {
			if err != nil && written != "" {
				err = errors.Join(err, os.Remove(written))
			}
		}
	}()
	if values != nil {
		if err := values.Commit(shown.Values); err != nil {
			return err
		}
		shown.DisclosedFile = v.disclosed
	}
	if v.report != "" {
		if err := cli.WriteNew(v.report, shown.Report); err != nil {
			return err
		}
		shown.ReportFile = v.report
	}
	if shown.State = state.path; state.path == "" {
		return nil
	}
	return state.update(func(*trust.AuditorState) error { return nil }) // auditor.Verify has recorded the bundle
}

// readDisclosureKey reads the secret key written by 'audit keygen --disclosure'.
func readDisclosureKey(name string) (*bundle.Secret, error) {
	b, err := readSecretKeyFile(name)
	if err != nil {
		return nil, err
	}
	s, err := bundle.ParseSecret(string(b))
	if err != nil {
		return nil, &cli.InputError{File: name, Err: err}
	}
	return s, nil
}

// check validates the flags before any file is read.
func (v *verifyOptions) check(args []string) error {
	switch {
	case v.files.trust == "":
		return cli.Usagef("requires --trust FILE")
	case v.tolerance <= 0:
		return cli.Usagef("--clock-tolerance must be above 0, not %s", v.tolerance)
	case v.sample != "" && v.secret == "":
		return cli.Usagef("--sample needs --secret FILE")
	case v.folder != "" && v.sample == "":
		return cli.Usagef("--files needs --sample FILE")
	case v.sample != "" && (v.files.state != "" || v.disclosed != ""):
		return cli.Usagef("leave out --state and --disclosed: a sample's checkpoint is in your request, and --files writes its contents")
	case v.disclosed != "" && v.secret == "":
		return cli.Usagef("--disclosed needs --secret FILE")
	case args[0] == "-" && (v.files.trust == "-" || v.secret == "-") || v.files.trust == "-" && v.secret == "-":
		return cli.Usagef("only one of the files can be - (standard input)")
	case v.disclosed != "" && args[0] == "-":
		return cli.Usagef("--disclosed reads BUNDLE twice: give a file, not standard input")
	}
	return nil
}

func defineAcceptLoss(fs *flag.FlagSet, to *int64) {
	fs.Func("accept-loss", "accept that exactly `N` events that you verified earlier are missing", func(text string) (err error) {
		if *to, err = strconv.ParseInt(text, 10, 64); err != nil || *to < 1 {
			return errors.New("the value must be the number of events that the verification reported as missing")
		}
		return nil
	})
}

func defineNonce(fs *flag.FlagSet, to *string) {
	fs.Func("nonce", "the bundle must contain this `TEXT`, which you gave the bank before the export", func(text string) error {
		if *to = text; strings.TrimSpace(text) == "" { // for example from an unset shell variable
			return errors.New("the nonce is empty")
		}
		return nil
	})
}

// auditorFiles holds the paths of the auditor's trust policy and state file.
type auditorFiles struct{ trust, state string }

func (a *auditorFiles) defineTrust(fs *flag.FlagSet) {
	fs.StringVar(&a.trust, "trust", "", "trust the keys in this policy `FILE`")
}

func (a *auditorFiles) define(fs *flag.FlagSet) {
	a.defineTrust(fs)
	fs.StringVar(&a.state, "state", "", "continue from the state in this `FILE`, and record the bundle in it")
}

// maxPolicy is the size limit of a policy file, the same as in package trust.
const maxPolicy = 64 << 10

func (a *auditorFiles) loadPolicy() (*trust.Policy, error) {
	b, err := cli.ReadSmall(a.trust, maxPolicy)
	if err != nil {
		return nil, err
	}
	p, err := trust.ParseSaved(b, trust.ParsePolicy)
	if err != nil {
		return nil, &cli.InputError{File: a.trust, Err: err}
	}
	return p, nil
}

// auditorState is the auditor's record of verified checkpoints, locked against other processes.
type auditorState struct {
	path   string // empty if there is no state file
	memory *trust.AuditorState
	lock   io.Closer
}

func (a *auditorFiles) lockState() (*auditorState, error) {
	s := &auditorState{path: a.state, memory: &trust.AuditorState{}}
	if s.path == "" {
		return s, nil
	}
	var err error
	if s.lock, err = disk.Lock(s.path + ".lock"); errors.Is(err, disk.ErrLocked) {
		return nil, err
	} else if err != nil {
		return nil, cli.Refusef(s.path, "the state file cannot be locked: %w; keep it in a directory that is writable", cli.UnwrapPathError(err))
	}
	if s.memory, err = trust.ReadState(s.path); err != nil {
		s.release()
		return nil, &cli.InputError{File: s.path, Err: cli.UnwrapPathError(err)}
	}
	return s, nil
}

func (s *auditorState) release() {
	if s.lock != nil {
		s.lock.Close()
	}
}

// update applies do to the state and writes it durably.
func (s *auditorState) update(do func(*trust.AuditorState) error) error {
	err := do(s.memory)
	if err == nil {
		err = s.memory.Write(s.path)
	}
	if err != nil {
		return fmt.Errorf("verification succeeded, but %s cannot be written: %w", s.path, cli.UnwrapPathError(err))
	}
	return nil
}

// bundleFile is an audit bundle opened for reading.
type bundleFile struct {
	*os.File
	name string
	r    io.Reader
	size int64 // 0 if unknown
}

func openBundle(name string) (*bundleFile, error) {
	f := os.Stdin
	if name != "-" {
		var err error
		if f, err = cli.Open(name); err != nil {
			return nil, err
		}
	}
	b := &bundleFile{File: f, name: name, r: f}
	if st, err := f.Stat(); err == nil && st.Mode().IsRegular() {
		b.size = st.Size()
	}
	return b, nil
}

// progress returns a function that shows how much of the file was read, or nil if its size is unknown.
func (b *bundleFile) progress(c *cli.Call) func(read int64) {
	if b.size == 0 {
		return nil
	}
	tell := c.Progress("MiB")
	return func(read int64) { tell(int(read>>20), int(b.size>>20)) }
}

func (b *bundleFile) wrapReadError(err error) error {
	return fmt.Errorf("%s cannot be read: %w", b.name, cli.UnwrapPathError(err))
}
