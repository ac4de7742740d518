package bundle

import (
	"fmt"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

// trustedCheckpoint is a checkpoint that the policy trusts.
type trustedCheckpoint struct {
	*trust.VerifiedCheckpoint
	note []byte
}

// verifyCheckpoint verifies a checkpoint against the policy. If the log has not signed it, it records a
// finding and returns nil. Too few cosignatures are also a finding, but the checkpoint is returned for
// comparison, because that is how a fork looks. It returns an error if the checkpoint contradicts the
// manifest.
func (c *verifier) verifyCheckpoint(name string, b []byte, origin string, size int64) (*trustedCheckpoint, error) {
	if parsed, err := audit.ParseCheckpoint(b); err == nil && parsed.Size != size {
		return nil, fmt.Errorf("%w: checkpoint size %d does not match size %d in the manifest", errFormat, parsed.Size, size)
	}
	v, err := c.o.Policy.Verify(b, origin)
	if err != nil {
		c.reportUntrusted(name, err)
	}
	if v == nil {
		return nil, nil
	}
	switch name {
	case endName:
		c.v.End, c.v.endNote = v, b
	case systemEndName:
		c.v.SystemEnd, c.v.systemNote = v, b
	}
	return &trustedCheckpoint{v, b}, nil
}

// loadRange initialises the tree from the compact range before the first leaf.
func (c *verifier) loadRange(b []byte) error {
	hashes, err := parseHashes(b)
	if err != nil {
		return err
	}
	if n := bits.OnesCount64(uint64(c.m.From)); len(hashes) != n {
		return fmt.Errorf("%w: a compact range of %d leaves needs %d hashes, got %d", errFormat, c.m.From, n, len(hashes))
	}
	c.tree.hashes = hashes
	if c.start != nil && c.tree.root() != c.start.Root {
		c.addFinding(stepRoot, CodeAltered, nil, "%s hashes to %v, checkpoint-start has %v", rangeName, c.tree.root(), c.start.Root)
	}
	return nil
}

// checkHeads checks the checkpoints against each other and the auditor's state. It returns an error if a
// member is missing.
func (c *verifier) checkHeads() error {
	m := c.m
	if c.checkEpoch() {
		c.checkContinuity(m.Origin, m.From, c.start, m.To, c.end)
	}
	c.v.Closed = c.isClosed()
	if cluster := c.importer(); cluster != "" {
		c.addNote("the cluster %s has imported %s and made this bundle: the first event of the tenant's log there states where this log ended",
			cluster, c.m.Origin)
	}
	if s := m.System; s != nil && !c.v.Closed {
		c.checkContinuity(s.Origin, s.From, c.systemStart, s.To, c.systemEnd)
	}
	if f, other := c.v.Finding, c.o.State.OtherTenant(m.Origin); f != nil && f.Code == CodeStart && other != "" {
		f.Detail = fmt.Sprintf("your state file is that of %s, but this bundle is of %s: keep one state file for each tenant", other, m.Origin)
	}
	if c.start != nil && c.end != nil {
		if err := audit.VerifyConsistency(m.From, m.To, c.proof, c.start.Root, c.end.Root); err != nil {
			c.reportFork(stepConsistency, c.start.note, c.end.note, c.tree.root(), c.proof, "%s: %s", m.Origin, err)
		}
	}
	c.compareAnchors()
	return c.anchors.requireLastAnchorProof(m.To)
}

// checkContinuity checks that a log starts where the auditor's state ends.
func (c *verifier) checkContinuity(origin string, from int64, start *trustedCheckpoint, to int64, end *trustedCheckpoint) {
	last, known := c.o.State.LastHead(origin)
	if later := c.o.State.LaterEpoch(origin); later != "" && c.ended == nil {
		c.addFinding(stepStart, CodeStart, nil, "you have already verified %s, which closed %s: this is an older bundle, or the log was rolled back",
			later, origin)
		return
	}
	switch {
	case !known && from > 0 && !c.o.FirstUse:
		c.addFinding(stepStart, CodeStart, nil,
			"the bundle begins at size %d of %s, which you have not verified before: accept this as a first use, or ask for a bundle from the start",
			from, origin)
	case !known && from > 0:
		if origin == c.m.Origin {
			c.v.Unverified += from
		}
		c.addNote("first use of %s: the %d records before it were not verified", origin, from)
	case !known && c.o.State != nil && origin == c.m.Origin && !c.o.State.Follows(origin):
		c.addNote("this is the first bundle of %s in your state file: if you have verified one before, this is the wrong state file", origin)
	case !known:
	case last.Size == from && from > 0 && start == nil: // already reported as a bad signature
	case last.Size == from && from > 0 && last.Root != start.Root:
		c.reportFork(stepStart, []byte(last.Checkpoint), start.note, tlog.Hash{}, nil, "%s at size %d has the root %v, but it was %v on %s",
			origin, from, start.Root, last.Root, seenDate(last))
	case last.Size == from:
	case last.Size == to && end != nil && last.Root != end.Root:
		c.reportFork(stepStart, []byte(last.Checkpoint), end.note, tlog.Hash{}, nil, "%s at size %d has the root %v, but it was %v on %s",
			origin, to, end.Root, last.Root, seenDate(last))
	case last.Size > to && origin == c.m.Origin && c.o.Nonce != "" && c.o.Nonce == c.m.Nonce:
		c.addFinding(stepStart, CodeStart, nil,
			"the bundle ends at size %d of %s, but you verified up to %d on %s, and it answers your nonce: the log was rolled back, and at least "+
				"%d events are missing",
			to, origin, last.Size, seenDate(last), last.Size-to)
	case last.Size > to:
		c.addFinding(stepStart, CodeStart, nil,
			"the bundle ends at size %d of %s, but you verified up to %d on %s: this is an older bundle, or the log was rolled back",
			to, origin, last.Size, seenDate(last))
	default:
		c.addFinding(stepStart, CodeStart, nil,
			"the bundle begins at size %d of %s, but you verified up to %d on %s: ask for a bundle that begins there, and keep one state file for each log",
			from, origin, last.Size, seenDate(last))
	}
}

func seenDate(h trust.Head) string { return h.Seen.Format("2006-01-02") }

// reportFork records that a log has two histories, and keeps the evidence if a third party can verify it.
func (c *verifier) reportFork(s step, a, b []byte, rootInB tlog.Hash, proof []tlog.Hash, format string, args ...any) {
	c.addFinding(s, CodeFork, nil, format, args...)
	if e := trust.NewEvidence(a, b, rootInB, proof); c.v.Evidence == nil && e.Check(c.o.Policy) == nil {
		c.v.Evidence = e
	}
}
