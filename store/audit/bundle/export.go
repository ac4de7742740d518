package bundle

import (
	"context"
	"fmt"
	"io"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

// Export holds the inputs of a bundle. The caller supplies the checkpoints and anchors; inconsistent inputs
// are rejected.
type Export struct {
	Origin    string
	From, To  int64
	Nonce     string // the auditor's nonce; may be empty
	Challenge int64  // seq of the leaf with the nonce, or -1

	Start, End []byte // checkpoints at sizes From (nil if From is 0) and To
	Hashes     audit.Hashes
	// Leaves calls do for each leaf from..to-1, in order. It is called twice and must yield the same leaves
	// both times.
	Leaves func(ctx context.Context, from, to int64, do func(seq int64, leaf []byte) error) error
	System *SystemLogRange // nil for the system's own log
	Keys   []Key

	// Openings returns the openings of a leaf that may be disclosed: none if its subject was erased. Leave it
	// nil to disclose nothing; otherwise Recipient is required.
	Openings  func(l *audit.Leaf) ([]audit.Opening, error)
	Recipient *Recipient
	Sample    *Sample // nil for an ordinary bundle
	// ActorName returns the name behind an actor's id, or "" if there is none. Leave it nil for a bundle without names.
	ActorName func(id string) string
	Report    Report // nil for a bundle without report.html

	// Sign returns text as a note signed with the log's key.
	Sign     func(text string) ([]byte, error)
	Now      func() time.Time
	Progress func(done, total int64) // counts leaves over both passes; may be nil
}

// SystemLogRange is the part of the system log that anchors a tenant's log. It holds the last anchor within
// the range for each 65,536 leaves, and the first anchor of size To or more.
type SystemLogRange struct {
	// Start and End are checkpoints of the system log. Start is just after the first anchor of size From or
	// more (nil if From is 0), and End just after the last of Anchors.
	Start, End  []byte
	Consistency []tlog.Hash // consistency proof from Start to End
	Anchors     []Anchor
	Beyond      []tlog.Hash // consistency proof from To to the last anchor, if that is larger
}

// Report receives every leaf in order, and is then rendered once.
type Report interface {
	Add(l *audit.Leaf) error
	Render(w io.Writer) error
}

// buildManifest validates e and returns a manifest without the file list.
func (e *Export) buildManifest() (*manifest, error) {
	cluster, tenant, _, err := audit.ParseOrigin(e.Origin)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrExport, err)
	}
	m := &manifest{Format: formatVersion, Origin: e.Origin, Cluster: cluster, Tenant: tenant, From: e.From, To: e.To, Nonce: e.Nonce}
	if e.Challenge >= 0 {
		m.Challenge = &e.Challenge
	}
	if s := e.System; s != nil {
		end, err := audit.ParseCheckpoint(s.End)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrExport, systemEndName, err)
		}
		m.System = &systemRange{Origin: end.Origin, To: end.Size}
		if s.Start != nil {
			start, err := audit.ParseCheckpoint(s.Start)
			if err != nil {
				return nil, fmt.Errorf("%w: %s: %w", ErrExport, systemStartName, err)
			}
			m.System.From = start.Size
		}
	}
	if err := m.validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrExport, err)
	}
	if (e.Openings != nil || e.Sample != nil) && e.Recipient == nil {
		return nil, fmt.Errorf("%w: disclosures need a recipient", ErrExport)
	}
	return m, nil
}

// parseCheckpoint parses a checkpoint and checks its origin and size.
func (e *Export) parseCheckpoint(note []byte, size int64, name string) (*audit.Checkpoint, error) {
	c, err := audit.ParseCheckpoint(note)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrExport, name, err)
	}
	if c.Origin != e.Origin || c.Size != size {
		return nil, fmt.Errorf("%w: %s is a checkpoint of %s at size %d, expected %s at size %d", ErrExport, name, c.Origin, c.Size, e.Origin, size)
	}
	return c, nil
}

// forEachLeaf calls do for each leaf in the range.
func (e *Export) forEachLeaf(ctx context.Context, done int64, do func(seq int64, leaf []byte) error) error {
	const often = 4096 // leaves between progress reports
	next, total := e.From, 2*(e.To-e.From)
	progress := func() {
		if e.Progress != nil {
			e.Progress(done+next-e.From, total)
		}
	}
	err := e.Leaves(ctx, e.From, e.To, func(seq int64, leaf []byte) error {
		if seq != next || next == e.To || len(leaf) > audit.MaxLeaf {
			return fmt.Errorf("%w: got leaf %d (%d bytes), expected leaf %d of %d", ErrLogChanged, seq, len(leaf), next, e.To)
		}
		if err := do(seq, leaf); err != nil {
			return err
		}
		if next++; next%often == 0 {
			progress()
		}
		return ctx.Err()
	})
	if err == nil && next != e.To {
		err = fmt.Errorf("%w: the log ends after leaf %d, expected leaf %d", ErrLogChanged, next-1, e.To-1)
	}
	progress()
	return err
}
