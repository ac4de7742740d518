package audit

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

func witnessCommand() cli.Command {
	var o witnessOptions
	return cli.Command{
		Name: "audit witness", Plain: true, Args: "BUNDLE|CHECKPOINT --key FILE --trust FILE --state FILE --out FILE",
		Summary: "verify a bundle and cosign its log's checkpoint",
		Manual: `
Verifies a bundle, cosigns its last checkpoint (C2SP tlog-cosignature) and writes the
result to --out. For a tenant's bundle it also cosigns the system log's checkpoint, into
FILE.system. The bank stores both checkpoints with 'audit cosign'. After that, the bank
cannot show a different version of these events to anyone whose policy requires your
signature.

The bundle is verified as by 'audit verify', but no witness signatures are required. The
bundle must begin where the --state file ends. Use a separate state file for each
witness key. The state file is updated before any signature is written.

--first-use accepts the first bundle of a new log even if the bundle does not start at
event 0. --accept-loss accepts a log that was recovered with fewer events than you have
verified, as in 'audit verify'. A checkpoint is never cosigned if it is smaller than an
earlier checkpoint or contradicts one.

A CHECKPOINT file contains no records to verify. It is cosigned only if the state file
holds exactly that checkpoint. With --first-use, it is also cosigned if the state file
has no entry for any epoch of the log.

A policy that requires your signature requires it on both checkpoints, so the bank must
store both. Storing FILE needs the role auditor or compliance, and storing FILE.system
needs the role platform_admin. The bank then exports the same range again, with --to,
and the new bundle includes your signatures.

Exit codes: as for 'audit verify'.

Example:
  gatehouse audit witness bank-2026-q4.ekab --key auditor.key --trust bank.policy --state witness.state --out to-the-bank.checkpoint`,
		Flags: func(fs *flag.FlagSet) {
			o.files.define(fs)
			fs.StringVar(&o.key, "key", "", "cosign with the secret key in this `FILE`")
			fs.StringVar(&o.out, "out", "", "write the cosigned checkpoint to this `FILE`")
			fs.StringVar(&o.evidence, "evidence", "", "write the evidence of a fork to this `FILE` (default: BUNDLE.fork.json)")
			fs.BoolVar(&o.firstUse, "first-use", false, "accept the first bundle of a new log even if it does not start at event 0")
			defineAcceptLoss(fs, &o.acceptLoss)
			defineNonce(fs, &o.nonce)
		},
		Run: o.run,
	}
}

type witnessOptions struct {
	files                     auditorFiles
	key, out, evidence, nonce string
	firstUse                  bool
	acceptLoss                int64
}

// witnessResult lists the checkpoints that were cosigned.
type witnessResult struct {
	Witness string         `json:"witness"` // its public key
	At      time.Time      `json:"at"`
	Heads   []cosignedHead `json:"heads"`
}

type cosignedHead struct {
	File   string    `json:"file"`
	Origin string    `json:"origin"`
	Size   int64     `json:"size"`
	Root   tlog.Hash `json:"root"`
}

func (w *witnessOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if w.key == "" || w.files.trust == "" || w.files.state == "" || w.out == "" {
		return cli.Usagef("requires --key FILE, --trust FILE, --state FILE and --out FILE")
	}
	for _, out := range []string{w.out, w.out + ".system"} {
		for _, in := range []string{w.key, w.files.trust, w.files.state, args[0]} {
			if sameFile(out, in) {
				return cli.Refusef(out, "the output would overwrite an input file: name another file with --out")
			}
		}
	}
	key, err := w.readKey()
	if err != nil {
		return err
	}
	o := bundle.Options{FirstUse: w.firstUse, AcceptLoss: w.acceptLoss, Nonce: w.nonce, Now: time.Now()}
	if o.Policy, err = w.files.loadPolicy(); err == nil {
		o.Policy, err = withoutQuorum(o.Policy)
	}
	if err != nil {
		return err
	}
	state, err := w.files.lockState()
	if err != nil {
		return err
	}
	defer state.release()
	o.State = state.memory
	in, err := openBundle(args[0])
	if err != nil {
		return err
	}
	defer in.Close()
	o.Progress = in.progress(c)
	note := in.peekCheckpoint()
	var v *bundle.Verdict
	if note != nil && w.nonce != "" {
		return cli.Usagef("a bare CHECKPOINT contains no nonce: use the BUNDLE, or leave out --nonce")
	}
	if note != nil {
		v = verifyBareCheckpoint(note, o)
	} else if v, err = bundle.Verify(ctx, in.r, o); err != nil {
		return in.wrapReadError(err)
	}
	if !v.Good && !isAlreadyVerified(v, state.memory) {
		shown := &verdictOutput{File: args[0], Outcome: auditor.NewOutcome(v, state.memory)}
		shown.saveEvidence(c, w.evidence)
		c.Exit = v.Code
		cli.Show(c, shown, (*verdictOutput).describe)
		return nil
	}
	if v.Good {
		err := state.update(func(m *trust.AuditorState) error {
			if note != nil {
				return m.SetHead(&v.End.Checkpoint, note, 0, o.Now)
			}
			return v.UpdateState(m, o.Now)
		})
		if err != nil {
			return err
		}
	}
	done, err := w.cosign(key, v, state.memory, o.Now)
	return cli.Finish(c, done, err, (*witnessResult).describe)
}

func sameFile(a, b string) bool {
	x, err := os.Stat(a)
	if err != nil {
		return false // a does not exist yet
	}
	y, err := os.Stat(b)
	return err == nil && os.SameFile(x, y)
}

func (w *witnessOptions) readKey() (*trust.Witness, error) {
	b, err := readSecretKeyFile(w.key)
	if err != nil {
		return nil, err
	}
	k, err := trust.ParseWitness(strings.TrimSpace(string(b)))
	if err != nil {
		return nil, &cli.InputError{File: w.key, Err: err}
	}
	return k, nil
}

// withoutQuorum returns p without its witness quorum, since a witness may be the first to cosign.
func withoutQuorum(p *trust.Policy) (*trust.Policy, error) {
	text := p.String()
	return trust.ParsePolicy([]byte(text[:strings.LastIndex(text, "quorum ")] + "quorum none\n"))
}

// peekCheckpoint returns the file's content if it is a bare checkpoint, and nil otherwise.
func (b *bundleFile) peekCheckpoint() []byte {
	start := bufio.NewReaderSize(b.r, audit.MaxCheckpoint+1)
	b.r = start
	note, err := start.Peek(audit.MaxCheckpoint + 1)
	if !errors.Is(err, io.EOF) {
		return nil
	}
	if _, err := audit.ParseCheckpoint(note); err != nil {
		return nil
	}
	return bytes.Clone(note)
}

// verifyBareCheckpoint returns the verdict on a checkpoint that comes without records.
func verifyBareCheckpoint(note []byte, o bundle.Options) *bundle.Verdict {
	v := &bundle.Verdict{}
	find := func(code int, step, meaning, format string, args ...any) *bundle.Verdict {
		v.Code, v.Finding = code, &bundle.Finding{Code: code, Step: step, Detail: fmt.Sprintf(format, args...), Meaning: meaning}
		return v
	}
	c, err := audit.ParseCheckpoint(note)
	if err == nil {
		v.Origin, v.From, v.To = c.Origin, c.Size, c.Size
		v.End, err = o.Policy.Verify(note, c.Origin)
	}
	switch {
	case errors.Is(err, trust.ErrUnknownKey):
		return find(bundle.CodeUnknownKey, "signature", "It is not signed by a key in your policy.", "%s", err)
	case err != nil:
		return find(bundle.CodeSignature, "signature", "A signature is invalid.", "%s", err)
	}
	last, known := o.State.LastHead(c.Origin)
	earlier, _ := o.State.PreviousEpoch(c.Origin)
	switch later := o.State.LaterEpoch(c.Origin); {
	case !known && later != "":
		return find(bundle.CodeStart, "start", "It is older than what you have cosigned.", "you have already verified %s, which closed %s", later, c.Origin)
	case !known && earlier != "":
		return find(bundle.CodeStart, "start", "It does not show how much of the log you verified was kept.",
			"your state has %s, which %s continues: a bundle is needed", earlier, c.Origin)
	case !known && !o.FirstUse:
		return find(bundle.CodeStart, "start", "You have not verified this log before.", "your state file does not contain %s", c.Origin)
	case known && c.Size == last.Size && c.Root != last.Root:
		if e := trust.NewEvidence([]byte(last.Checkpoint), note, tlog.Hash{}, nil); e.Check(o.Policy) == nil {
			v.Evidence = e
		}
		return find(bundle.CodeFork, "start", "The log contradicts itself: it has signed two histories.",
			"at size %[2]d, %[1]s has the root %[3]v, but it was %[4]v before", c.Origin, c.Size, c.Root, last.Root)
	case known && c.Size < last.Size:
		return find(bundle.CodeStart, "start", "It is older than the checkpoint you cosigned before.",
			"its size is %d, the size in your state file is %d", c.Size, last.Size)
	case known && c.Size > last.Size:
		return find(bundle.CodeStart, "start", "There is no proof that it continues from what you verified.",
			"its size is %d, the size in your state file is %d: use a bundle", c.Size, last.Size)
	}
	v.Good = true
	return v
}

// isAlreadyVerified reports whether a bundle ends at exactly the checkpoints in the state. Such a bundle was
// verified earlier, so it may be cosigned again.
func isAlreadyVerified(v *bundle.Verdict, m *trust.AuditorState) bool {
	same := func(h *trust.VerifiedCheckpoint) bool {
		last, ok := m.LastHead(h.Origin)
		return ok && last.Size == h.Size && last.Root == h.Root
	}
	return v.Code == bundle.CodeStart && v.End != nil && same(v.End) && (v.SystemEnd == nil || v.Closed || same(v.SystemEnd))
}

// cosign cosigns the checkpoints in the state, which the caller has already saved.
func (w *witnessOptions) cosign(key *trust.Witness, v *bundle.Verdict, m *trust.AuditorState, at time.Time) (*witnessResult, error) {
	done := &witnessResult{Witness: key.Vkey(), At: at.UTC().Truncate(time.Second)}
	files := map[string]string{v.Origin: w.out}
	origins := []string{v.Origin}
	if v.SystemEnd != nil && !v.Closed {
		files[v.SystemEnd.Origin] = w.out + ".system"
		origins = append(origins, v.SystemEnd.Origin)
	}
	for _, origin := range origins {
		head, ok := m.LastHead(origin)
		if !ok {
			return nil, fmt.Errorf("%s is empty: there is nothing to cosign", origin)
		}
		b, err := key.Cosign([]byte(head.Checkpoint), at)
		if err != nil {
			return nil, err
		}
		if err := cli.WriteFileAtomic(files[origin], b); err != nil {
			return nil, err
		}
		done.Heads = append(done.Heads, cosignedHead{files[origin], origin, head.Size, head.Root})
	}
	return done, nil
}

func (k *witnessResult) describe() string {
	var w cli.Text
	for _, h := range k.Heads {
		w.Printf("Cosigned: %s at size %d\n", cli.OneLine(h.Origin), h.Size)
		w.Field("root", h.Root.String())
		w.Field("written to", h.File)
	}
	w.WriteString("\nGive them to the bank, which stores them with 'gatehouse audit cosign'.\n")
	return w.String()
}
