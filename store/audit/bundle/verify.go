package bundle

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

// Options holds the auditor's inputs to Verify.
type Options struct {
	Policy *trust.Policy // required
	// State is the auditor's state from earlier verifications; nil means empty. A bundle must begin where the
	// state ends, for both the log and the system log.
	State *trust.AuditorState
	// FirstUse accepts a bundle that begins in the middle of a log that State does not know.
	FirstUse bool
	// AcceptLoss accepts the loss of exactly this many previously verified events.
	AcceptLoss int64
	Nonce      string  // sent before the export; may be empty; spaces around it are ignored
	Secret     *Secret // decrypts the disclosures; nil leaves them encrypted
	// Opened is called for each disclosed value that opens its commitment. The values are valid only if the
	// verdict is good.
	Opened func(seq int64, o audit.Opening)
	// Observe is called once with the range that the manifest states, and returns a function that receives each
	// leaf. The leaves are valid only if the verdict is good.
	Observe func(origin string, from, to int64) func(*audit.Leaf)

	Now            time.Time     // required
	ClockTolerance time.Duration // 0 means five minutes
	Progress       func(read int64)
}

// verifier holds the state of one verification.
type verifier struct {
	o Options
	v Verdict
	m *manifest

	observe func(*audit.Leaf) // nil unless Options.Observe is set

	findingStep step // step of v.Finding

	start, end             *trustedCheckpoint
	systemStart, systemEnd *trustedCheckpoint
	proof                  []tlog.Hash      // consistency proof from start to end
	ended                  *trust.FinalHead // the log's end, as recorded by a later epoch

	anchors    anchorState
	next       int64        // expected seq of the next leaf
	tree       compactRange // covers the leaves read so far
	incomplete bool         // leaves are missing or surplus; the tree stops there
	clock      timeTracker
	fresh      bool
	unknown    string // the first unknown action
	erasures   struct {
		sum  hash.Hash
		size int64
	}
	disclosures bool // the bundle has disclosures and a key was given
	commitments commitmentStore
}

// Verify reads and verifies a bundle in one pass. It returns an error only if r fails, ctx ends or o is
// invalid. Problems with the bundle are reported in the verdict.
func Verify(ctx context.Context, r io.Reader, o Options) (*Verdict, error) {
	if o.Policy == nil || o.Now.IsZero() {
		return nil, fmt.Errorf("%w: missing policy or current time", ErrOptions)
	}
	if o.ClockTolerance == 0 {
		o.ClockTolerance = 5 * time.Minute
	}
	if nonce := strings.TrimSpace(o.Nonce); nonce != "" { // a blank nonce must not switch the check off
		o.Nonce = nonce
	}
	c := &verifier{o: o}
	c.erasures.sum = sha256.New()
	in := &inputReader{ctx: ctx, r: r, progress: o.Progress}
	err := c.verifyMembers(&tarReader{in})
	if in.err != nil {
		return nil, in.err
	}
	if err != nil {
		c.reportMalformed(in.head, err)
	}
	if c.v.Finding == nil {
		c.v.Good = true
		if c.start != nil {
			c.v.Start = c.start.VerifiedCheckpoint
		}
	} else {
		c.v.Code = c.v.Finding.Code
	}
	return &c.v, nil
}

// addFinding records a finding, unless one from the same or an earlier step exists. It reports whether it
// did.
func (c *verifier) addFinding(s step, code int, leaf *int64, format string, args ...any) bool {
	if c.v.Finding != nil && c.findingStep <= s {
		return false
	}
	c.findingStep = s
	c.v.Finding = &Finding{Code: code, Step: s.String(), Leaf: leaf, Detail: fmt.Sprintf(format, args...), Meaning: explainCode(code)}
	return true
}

func (c *verifier) addNote(format string, args ...any) {
	c.v.Notes = append(c.v.Notes, fmt.Sprintf(format, args...))
}

// verifyMembers verifies the members in order. An error means that the bundle is malformed or the stream
// failed.
func (c *verifier) verifyMembers(a *tarReader) error {
	b, err := readUnlistedMember(a, manifestName, maxManifest)
	if err != nil {
		return err
	}
	if c.m, err = parseManifest(b); err != nil {
		return fmt.Errorf("%s: %w", manifestName, err)
	}
	slots, err := c.m.matchLayout()
	if err != nil {
		return fmt.Errorf("%s: %w", manifestName, err)
	}
	c.v.Origin, c.v.Tenant, c.v.From, c.v.To, c.v.Nonce = c.m.Origin, c.m.Tenant, c.m.From, c.m.To, c.m.Nonce
	c.next, c.tree.size = c.m.From, c.m.From
	if c.o.Observe != nil {
		c.observe = c.o.Observe(c.m.Origin, c.m.From, c.m.To)
	}
	c.anchors.order = newAnchorOrderChecker(c.m)
	for _, s := range slots {
		c.disclosures = c.disclosures || s.name == disclosuresName && c.o.Secret != nil
	}
	sig, err := readUnlistedMember(a, signatureName, audit.MaxCheckpoint)
	if err != nil {
		return err
	}
	if err := c.checkSignature(sig, sha256.Sum256(b)); err != nil {
		return fmt.Errorf("%s: %w", signatureName, err)
	}
	for i, f := range c.m.Files {
		if err := c.readMember(a, slots[i], f); err != nil {
			return err
		}
	}
	if err := a.expectEnd(); err != nil {
		return err
	}
	c.runFinalChecks()
	return nil
}

// readUnlistedMember reads a member that the manifest does not list.
func readUnlistedMember(a *tarReader, name string, max int64) ([]byte, error) {
	m, err := a.next(name, -1, max)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(m)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return b, m.close()
}

func (c *verifier) readMember(a *tarReader, s memberSpec, f manifestEntry) error {
	m, err := a.next(f.Name, f.Size, s.max)
	if err != nil {
		return err
	}
	sum := sha256.New()
	body := io.TeeReader(m, sum)
	if err := c.checkMember(s, f, body); err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	if _, err := io.Copy(io.Discard, body); err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	if hex.EncodeToString(sum.Sum(nil)) != f.SHA256 {
		return fmt.Errorf("%w: the SHA-256 of %s differs from the manifest", errFormat, f.Name)
	}
	if err := m.close(); err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	return nil
}

// checkMember checks a member's content. The caller hashes whatever is left unread.
func (c *verifier) checkMember(s memberSpec, f manifestEntry, r io.Reader) error {
	switch s.name {
	case anchorsName:
		return c.checkAnchors(r)
	case keysName: // everything before the leaves has been read
		return c.checkHeads()
	case erasuresName:
		c.checkErasures(f)
		return nil
	case disclosuresName:
		c.checkDisclosures(r)
		return nil
	case reportName:
		return nil
	}
	if s.leaves > 0 {
		return c.checkEntries(s, r)
	}
	b, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	switch s.name {
	case startName:
		c.start, err = c.verifyCheckpoint(s.name, b, c.m.Origin, c.m.From)
	case endName:
		c.end, err = c.verifyCheckpoint(s.name, b, c.m.Origin, c.m.To)
	case systemStartName:
		c.systemStart, err = c.verifyCheckpoint(s.name, b, c.m.System.Origin, c.m.System.From)
	case systemEndName:
		c.systemEnd, err = c.verifyCheckpoint(s.name, b, c.m.System.Origin, c.m.System.To)
	case consistencyName:
		c.proof, err = parseHashes(b)
	case rangeName:
		err = c.loadRange(b)
	case systemConsistencyName:
		err = c.checkSystemConsistency(b)
	case beyondName:
		err = c.checkLastAnchorProof(b)
	}
	return err
}

// checkSignature checks bundle.sig. It returns an error if the manifest is not the one that was signed.
func (c *verifier) checkSignature(sig []byte, manifest [sha256.Size]byte) error {
	text, _, err := c.o.Policy.VerifyNote(sig, c.m.Origin, c.m.To)
	if err != nil {
		c.reportUntrusted(signatureName, err)
		return nil
	}
	lines := strings.Split(text, "\n")
	if len(lines) != 5 || lines[0] != signatureHeader || lines[1] != c.m.Origin || lines[4] != "" {
		c.addFinding(stepSignature, CodeSignature, nil, "%s signs an unexpected text: %.100q", signatureName, text)
		return nil
	}
	if lines[2] != hex.EncodeToString(manifest[:]) {
		return fmt.Errorf("%w: the manifest is not the one that was signed", errFormat)
	}
	at, err := time.Parse(time.RFC3339, lines[3])
	if err != nil || at.UTC().Format(time.RFC3339) != lines[3] {
		return fmt.Errorf("%w: invalid timestamp %.40q", errFormat, lines[3])
	}
	c.v.Exported = at
	return nil
}

// reportUntrusted records why a signed note is not trusted.
func (c *verifier) reportUntrusted(name string, err error) {
	switch {
	case errors.Is(err, trust.ErrQuorum):
		c.addFinding(stepQuorum, CodeQuorum, nil, "%s: %s", name, err)
	case errors.Is(err, trust.ErrUnknownKey):
		c.addFinding(stepSignature, CodeUnknownKey, nil, "%s: %s", name, err)
	default:
		c.addFinding(stepSignature, CodeSignature, nil, "%s: %s", name, err)
	}
}

// inputReader wraps the bundle's source to add cancellation and progress reports.
type inputReader struct {
	ctx      context.Context
	r        io.Reader
	head     []byte // the first maxMagic bytes
	read     int64
	reported int64
	progress func(int64)
	err      error // an I/O or context error, not a defect of the bundle
}

func (s *inputReader) Read(b []byte) (int, error) {
	const often = 1 << 20 // bytes between progress reports
	if s.err == nil {
		s.err = s.ctx.Err()
	}
	if s.err != nil {
		return 0, s.err
	}
	n, err := s.r.Read(b)
	s.head = append(s.head, b[:min(n, maxMagic-len(s.head))]...)
	s.read += int64(n)
	if s.progress != nil && (s.read-s.reported >= often || err != nil) {
		s.reported = s.read
		s.progress(s.read)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}
