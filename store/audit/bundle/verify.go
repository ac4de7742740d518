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
	"gatehouse/store/audit/sample"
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
	// Request is the auditor's request for a sample, or nil. Save, which may be nil, is as in sample.Checker; what it gets is valid
	// only if the verdict has a sample.
	Request *sample.Request
	Save    func(mediaType string) (name string, w io.WriteCloser, err error)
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
	sample      sampleState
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
	if errors.Is(err, sample.ErrSave) {
		return nil, err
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
		c.v.Code, c.v.Names = c.v.Finding.Code, nil
	}
	return &c.v, nil
}

// addFinding records a finding, unless one from the same or an earlier step exists. It reports whether it
// did.
func (v *verifier) addFinding(s step, code int, leaf *int64, format string, args ...any) bool {
	if v.v.Finding != nil && v.findingStep <= s {
		return false
	}
	v.findingStep = s
	v.v.Finding = &Finding{Code: code, Step: s.String(), Leaf: leaf, Detail: fmt.Sprintf(format, args...), Meaning: explainCode(code)}
	return true
}

func (v *verifier) addNote(format string, args ...any) {
	v.v.Notes = append(v.v.Notes, fmt.Sprintf(format, args...))
}

// verifyMembers verifies the members in order. An error means that the bundle is malformed or the stream
// failed.
func (v *verifier) verifyMembers(a *tarReader) error {
	b, err := readUnlistedMember(a, manifestName, maxManifest)
	if err != nil {
		return err
	}
	if v.m, err = parseManifest(b); err != nil {
		return fmt.Errorf("%s: %w", manifestName, err)
	}
	slots, err := v.m.matchLayout()
	if err != nil {
		return fmt.Errorf("%s: %w", manifestName, err)
	}
	v.v.Origin, v.v.Tenant, v.v.From, v.v.To, v.v.Nonce = v.m.Origin, v.m.Tenant, v.m.From, v.m.To, v.m.Nonce
	v.next, v.tree.size = v.m.From, v.m.From
	v.beginSample()
	if v.o.Observe != nil {
		v.observe = v.o.Observe(v.m.Origin, v.m.From, v.m.To)
	}
	v.anchors.order = newAnchorOrderChecker(v.m)
	for _, s := range slots {
		v.disclosures = v.disclosures || s.name == disclosuresName && v.o.Secret != nil
	}
	sig, err := readUnlistedMember(a, signatureName, audit.MaxCheckpoint)
	if err != nil {
		return err
	}
	if err := v.checkSignature(sig, sha256.Sum256(b)); err != nil {
		return fmt.Errorf("%s: %w", signatureName, err)
	}
	for i, f := range v.m.Files {
		if err := v.readMember(a, slots[i], f); err != nil {
			return err
		}
	}
	if err := a.expectEnd(); err != nil {
		return err
	}
	v.runFinalChecks()
	v.finishSample()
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

func (v *verifier) readMember(a *tarReader, s memberSpec, f manifestEntry) error {
	m, err := a.next(f.Name, f.Size, s.max)
	if err != nil {
		return err
	}
	sum := sha256.New()
	body := io.TeeReader(m, sum)
	if err := v.checkMember(s, f, body); err != nil {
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
func (v *verifier) checkMember(s memberSpec, f manifestEntry, r io.Reader) error {
	switch s.name {
	case anchorsName:
		return v.checkAnchors(r)
	case keysName: // everything before the leaves has been read
		return v.checkHeads()
	case erasuresName:
		v.checkErasures(f)
		return nil
	case disclosuresName:
		v.checkDisclosures(r)
		return nil
	case reportName:
		return nil
	}
	if s.leaves > 0 {
		return v.checkEntries(s, r)
	}
	if strings.HasPrefix(s.name, piecePrefix) {
		return v.checkPiece(s.name, r)
	}
	b, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	switch s.name {
	case drawName:
		err = v.readDraw(b)
	case startName:
		v.start, err = v.verifyCheckpoint(s.name, b, v.m.Origin, v.m.From)
	case endName:
		v.end, err = v.verifyCheckpoint(s.name, b, v.m.Origin, v.m.To)
	case systemStartName:
		v.systemStart, err = v.verifyCheckpoint(s.name, b, v.m.System.Origin, v.m.System.From)
	case systemEndName:
		v.systemEnd, err = v.verifyCheckpoint(s.name, b, v.m.System.Origin, v.m.System.To)
	case consistencyName:
		v.proof, err = parseHashes(b)
	case rangeName:
		err = v.loadRange(b)
	case systemConsistencyName:
		err = v.checkSystemConsistency(b)
	case namesName:
		v.v.Names, err = parseNames(b)
	case beyondName:
		err = v.checkLastAnchorProof(b)
	}
	return err
}

// checkSignature checks bundle.sig. It returns an error if the manifest is not the one that was signed.
func (v *verifier) checkSignature(sig []byte, manifest [sha256.Size]byte) error {
	text, _, err := v.o.Policy.VerifyNote(sig, v.m.Origin, v.m.To)
	if err != nil {
		v.reportUntrusted(signatureName, err)
		return nil
	}
	lines := strings.Split(text, "\n")
	if len(lines) != 5 || lines[0] != signatureHeader || lines[1] != v.m.Origin || lines[4] != "" {
		v.addFinding(stepSignature, CodeSignature, nil, "%s signs an unexpected text: %.100q", signatureName, text)
		return nil
	}
	if lines[2] != hex.EncodeToString(manifest[:]) {
		return fmt.Errorf("%w: the manifest is not the one that was signed", errFormat)
	}
	at, err := time.Parse(time.RFC3339, lines[3])
	if err != nil || at.UTC().Format(time.RFC3339) != lines[3] {
		return fmt.Errorf("%w: invalid timestamp %.40q", errFormat, lines[3])
	}
	v.v.Exported = at
	return nil
}

// reportUntrusted records why a signed note is not trusted.
func (v *verifier) reportUntrusted(name string, err error) {
	switch {
	case errors.Is(err, trust.ErrQuorum):
		v.addFinding(stepQuorum, CodeQuorum, nil, "%s: %s", name, err)
	case errors.Is(err, trust.ErrUnknownKey):
		v.addFinding(stepSignature, CodeUnknownKey, nil, "%s: %s", name, err)
	default:
		v.addFinding(stepSignature, CodeSignature, nil, "%s: %s", name, err)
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
