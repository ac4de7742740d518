package auditlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/index"
	"gatehouse/store/audit/segment"
)

// anchorList lists the events in the system log that anchor one other log. They are ordered by sequence number,
// and therefore by anchored size.
type anchorList struct {
	service *Service
	system  string // name of the system log in the relevant epoch
	seqs    []int64
}

// findAnchors returns the anchors of a log that cover size. They are in the system log of the same epoch or,
// for the end of a closed log, of a later epoch.
func (s *Service) findAnchors(ctx context.Context, name string, size int64) (*anchorList, error) {
	h, err := s.State.Log(name).Head()
	if err != nil {
		return nil, err
	}
	_, tenant, epoch, err := audit.ParseOrigin(h.Origin)
	if err != nil {
		return nil, err
	}
	a := &anchorList{service: s}
	if isImported(name) { // this cluster has anchored only its end
		a.seqs = []int64{h.AnchorSeq}
		a.system, err = s.LogNameInEpoch(audit.System, int64(h.AnchorEpoch))
		return a, err
	}
	if a.system, err = s.LogNameInEpoch(audit.System, epoch); err != nil {
		return nil, err
	}
	system, err := s.State.Log(a.system).Head()
	if err != nil {
		return nil, err
	}
	a.seqs, err = s.finder.findAll(ctx, a.system, system, index.NewTerm(index.Action, string(audit.AuditAnchor)), index.NewTerm(index.Object, tenant))
	if err != nil {
		return nil, damagedError(err, system.Origin)
	}
	closed, err := s.earlierLogs(tenant, uint64(epoch))
	if err != nil {
		return nil, err
	}
	for _, log := range closed { // exclude their anchors
		other, err := s.State.Log(log).Head()
		if err != nil {
			return nil, err
		}
		if other.AnchorEpoch == uint64(epoch) {
			a.seqs = slices.DeleteFunc(a.seqs, func(seq int64) bool { return seq == other.AnchorSeq })
		}
	}
	if h.AnchorEpoch == 0 {
		return a, nil
	}
	if end, err := a.firstAtLeast(size); err != nil || end < len(a.seqs) {
		return a, err
	}
	a.seqs = []int64{h.AnchorSeq}
	a.system, err = s.LogNameInEpoch(audit.System, int64(h.AnchorEpoch))
	return a, err
}

// size returns the log size recorded in anchor i.
func (a *anchorList) size(i int) (int64, error) {
	leaf, err := a.service.readLeaf(a.system, a.seqs[i])
	if err != nil {
		return 0, err
	}
	text, _ := leaf.Data["size"].(string)
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: anchor %d has no size", audit.ErrLeaf, a.seqs[i])
	}
	return size, nil
}

// firstAtLeast returns the index of the first anchor of at least this size, or len(a.seqs) if there is none.
func (a *anchorList) firstAtLeast(size int64) (int, error) {
	var failed error
	i := sort.Search(len(a.seqs), func(i int) bool {
		has, err := a.size(i)
		failed = errors.Join(failed, err)
		return failed != nil || has >= size
	})
	return i, failed
}

// anchorProofs returns the events and proofs from the system log that anchor a range of another log.
func (s *Service) anchorProofs(ctx context.Context, name string, from, to int64) (*bundle.SystemLogRange, error) {
	a, err := s.findAnchors(ctx, name, to)
	if err != nil {
		return nil, err
	}
	log := s.State.Log(a.system)
	h, err := log.Head()
	if err != nil {
		return nil, err
	}
	which, end, err := a.selectForBundle(from, to)
	if err != nil {
		return nil, damagedError(err, h.Origin)
	}
	if end == len(a.seqs) && isClosed(name) {
		return nil, problem.New(problem.Unavailable,
			"the log was closed before it was anchored at %d events; it will be anchored within a minute once 'gatehouse cluster finalise' has "+
				"been run on this release", to)
	}
	if end == len(a.seqs) {
		return nil, problem.New(problem.Unavailable, "the log is not anchored at %d events yet", to)
	}
	proofs := &bundle.SystemLogRange{}
	size := a.seqs[end] + 1
	for _, i := range which {
		one := bundle.Anchor{Seq: a.seqs[i]}
		if one.Leaf, err = log.Leaf(one.Seq); err == nil {
			one.Hashes, err = audit.InclusionProof(size, one.Seq, log)
		}
		if err != nil {
			return nil, damagedError(err, h.Origin)
		}
		proofs.Anchors = append(proofs.Anchors, one)
	}
	beyond, err := a.size(end)
	if err == nil && beyond > to {
		proofs.Beyond, err = audit.ConsistencyProof(to, beyond, s.State.Log(name))
	}
	if err != nil {
		return nil, damagedError(err, h.Origin)
	}
	last, err := s.signCheckpointAt(a.system, h.Origin, size)
	if proofs.End = last.note; err != nil || from == 0 {
		return proofs, err
	}
	began, err := a.firstAtLeast(from)
	if err != nil {
		return nil, damagedError(err, h.Origin)
	}
	earlier, err := s.signCheckpointAt(a.system, h.Origin, a.seqs[began]+1)
	if err != nil {
		return nil, err
	}
	proofs.Start = earlier.note
	proofs.Consistency, err = audit.ConsistencyProof(a.seqs[began]+1, size, log)
	return proofs, err
}

// selectForBundle selects the anchors for a bundle: the last anchor in every 65,536 events up to the end of
// the range, and the first anchor at or beyond the end.
func (a *anchorList) selectForBundle(from, to int64) (which []int, end int, err error) {
	if end, err = a.firstAtLeast(to); err != nil || end == len(a.seqs) {
		return nil, end, err
	}
	for edge := (from>>segment.Height + 1) << segment.Height; ; edge += segment.Leaves {
		i, err := a.firstAtLeast(min(edge, to) + 1) // the previous anchor is at or below edge
		if err != nil {
			return nil, 0, err
		}
		if i--; i >= 0 && i != end && (len(which) == 0 || i > which[len(which)-1]) {
			if size, err := a.size(i); err != nil {
				return nil, 0, err
			} else if size > from {
				which = append(which, i)
			}
		}
		if edge >= to {
			return append(which, end), end, nil
		}
	}
}
