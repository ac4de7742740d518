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
func (v *verifier) verifyCheckpoint(name string, b []byte, origin string, size int64) (*trustedCheckpoint, error) {
	if parsed, err := audit.ParseCheckpoint(b); err == nil && parsed.Size != size {
		return nil, fmt.Errorf("%w: checkpoint size %d does not match size %d in the manifest", errFormat, parsed.Size, size)
	}
	verified, err := v.o.Policy.Verify(b, origin)
	if err != nil {
		v.reportUntrusted(name, err)
	}
	if verified == nil {
		return nil, nil
	}
	switch name {
	case endName:
		v.v.End, v.v.endNote = verified, b
	case systemEndName:
		v.v.SystemEnd, v.v.systemNote = verified, b
	}
	return &trustedCheckpoint{verified, b}, nil
}

// loadRange initialises the tree from the compact range before the first leaf.
func (v *verifier) loadRange(b []byte) error {
	hashes, err := parseHashes(b)
	if err != nil {
		return err
	}
	if n := bits.OnesCount64(uint64(v.m.From)); len(hashes) != n {
		return fmt.Errorf("%w: a compact range of %d leaves needs %d hashes, got %d", errFormat, v.m.From, n, len(hashes))
	}
	v.tree.hashes = hashes
	if v.start != nil && v.tree.root() != v.start.Root {
		v.addFinding(stepRoot, CodeAltered, nil, "%s hashes to %v, checkpoint-start has %v", rangeName, v.tree.root(), v.start.Root)
	}
	return nil
}

// checkHeads checks the checkpoints against each other and the auditor's state. It returns an error if a
// member is missing.
func (v *verifier) checkHeads() error {
	m := v.m
	if v.checkEpoch() {
		v.checkContinuity(m.Origin, m.From, v.start, m.To, v.end)
	}
	v.v.Closed = v.isClosed()
	if cluster := v.importer(); cluster != "" {
		v.addNote("the cluster %s has imported %s and made this bundle: the first event of the tenant's log there states where this log ended",
			cluster, v.m.Origin)
	}
	if s := m.System; s != nil && !v.v.Closed {
		v.checkContinuity(s.Origin, s.From, v.systemStart, s.To, v.systemEnd)
	}
	if f, other := v.v.Finding, v.o.State.OtherTenant(m.Origin); f != nil && f.Code == CodeStart && other != "" {
		f.Detail = fmt.Sprintf("your state file is that of %s, but this bundle is of %s: keep one state file for each tenant", other, m.Origin)
	}
	if v.start != nil && v.end != nil {
		if err := audit.VerifyConsistency(m.From, m.To, v.proof, v.start.Root, v.end.Root); err != nil {
			v.reportFork(stepConsistency, v.start.note, v.end.note, v.tree.root(), v.proof, "%s: %s", m.Origin, err)
		}
	}
	v.compareAnchors()
	return v.anchors.requireLastAnchorProof(m.To)
}

// checkContinuity checks that a log starts where the auditor's state ends.
func (v *verifier) checkContinuity(origin string, from int64, start *trustedCheckpoint, to int64, end *trustedCheckpoint) {
	last, known := v.o.State.LastHead(origin)
	if later := v.o.State.LaterEpoch(origin); later != "" && v.ended == nil {
		v.addFinding(stepStart, CodeStart, nil, "you have already verified %s, which closed %s: this is an older bundle, or the log was rolled back",
			later, origin)
		return
	}
	switch {
	case !known && from > 0 && !v.o.FirstUse:
		v.addFinding(stepStart, CodeStart, nil,
			"the bundle begins at size %d of %s, which you have not verified before: accept this as a first use, or ask for a bundle from the start",
			from, origin)
	case v.v.HasSample:
	case !known && from > 0:
		if origin == v.m.Origin {
			v.v.Unverified += from
		}
		v.addNote("first use of %s: the %d records before it were not verified", origin, from)
	case !known && v.o.State != nil && origin == v.m.Origin && !v.o.State.Follows(origin):
		v.addNote("this is the first bundle of %s in your state file: if you have verified one before, this is the wrong state file", origin)
	case !known:
	case last.Size == from && from > 0 && start == nil: // already reported as a bad signature
	case last.Size == from && from > 0 && last.Root != start.Root:
		v.reportFork(stepStart, []byte(last.Checkpoint), start.note, tlog.Hash{}, nil, "%s at size %d has the root %v, but it was %v on %s",
			origin, from, start.Root, last.Root, seenDate(last))
	case last.Size == from:
	case last.Size == to && end != nil && last.Root != end.Root:
		v.reportFork(stepStart, []byte(last.Checkpoint), end.note, tlog.Hash{}, nil, "%s at size %d has the root %v, but it was %v on %s",
			origin, to, end.Root, last.Root, seenDate(last))
	case last.Size > to && origin == v.m.Origin && v.o.Nonce != "" && v.o.Nonce == v.m.Nonce:
		v.addFinding(stepStart, CodeStart, nil,
			"the bundle ends at size %d of %s, but you verified up to %d on %s, and it answers your nonce: the log was rolled back, and at least "+
				"%d events are missing",
			to, origin, last.Size, seenDate(last), last.Size-to)
	case last.Size > to:
		v.addFinding(stepStart, CodeStart, nil,
			"the bundle ends at size %d of %s, but you verified up to %d on %s: this is an older bundle, or the log was rolled back",
			to, origin, last.Size, seenDate(last))
	default:
		v.addFinding(stepStart, CodeStart, nil,
			"the bundle begins at size %d of %s, but you verified up to %d on %s: ask for a bundle that begins there, and keep one state file for each log",
			from, origin, last.Size, seenDate(last))
	}
}

func seenDate(h trust.Head) string { return h.Seen.Format("2006-01-02") }

// reportFork records that a log has two histories, and keeps the evidence if a third party can verify it.
func (v *verifier) reportFork(s step, a, b []byte, rootInB tlog.Hash, proof []tlog.Hash, format string, args ...any) {
	v.addFinding(s, CodeFork, nil, format, args...)
	if e := trust.NewEvidence(a, b, rootInB, proof); v.v.Evidence == nil && e.Check(v.o.Policy) == nil {
		v.v.Evidence = e
	}
}
