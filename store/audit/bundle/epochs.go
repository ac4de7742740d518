package bundle

import (
	"fmt"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

// epochStart is what a log's first leaf records about the previous epoch.
type epochStart struct {
	before trust.FinalHead
	signed trust.FinalHead // a larger tree that was signed but lost; size 0 if none is known
	shared int64           // the events that both have: after a rollback, fewer than before has
}

// parseEpochStart parses the first leaf of the log origin. It returns nil in the first epoch. A log that does
// not continue the previous epoch is treated as having kept none of it.
func parseEpochStart(origin string, l *audit.Leaf) *epochStart {
	if _, _, epoch, err := audit.ParseOrigin(origin); err != nil || epoch == 1 {
		return nil
	}
	s := &epochStart{}
	before, _ := l.Data["origin"].(string)
	if next, err := audit.NextEpoch(before); err != nil || next != origin || l.Action != audit.LogEpochStart {
		return s
	}
	for _, c := range []struct {
		to         *trust.FinalHead
		size, root string
	}{{&s.before, "size", "root"}, {&s.signed, "signed_size", "signed_root"}} {
		size, _ := l.Data[c.size].(string)
		root, _ := l.Data[c.root].(string)
		n, err := strconv.ParseInt(size, 10, 64)
		if err != nil || n < 1 || n > audit.MaxSize {
			continue // nothing was kept or signed
		}
		h, err := tlog.ParseHash(root)
		if err != nil {
			continue
		}
		*c.to = trust.FinalHead{Size: n, Root: h}
	}
	s.shared = s.before.Size
	if n, err := strconv.ParseInt(fmt.Sprint(l.Data["shared_size"]), 10, 64); err == nil && n >= 0 {
		s.shared = min(n, s.shared)
	}
	return s
}

// checkEpoch checks that the log belongs to the last verified epoch, the next epoch, or an earlier epoch
// whose end is known. It returns false if it recorded a finding and the remaining start checks should be
// skipped.
func (v *verifier) checkEpoch() bool {
	m, memory := v.m, v.o.State
	if ended, ok := memory.EpochEnd(m.Origin); ok {
		v.ended = &ended
		switch {
		case m.To < ended.Size:
			v.addFinding(stepStart, CodeStart, nil, "the bundle ends at size %d of %s, but that log was closed at size %d: ask for a bundle that ends there",
				m.To, m.Origin, ended.Size)
		case m.To == ended.Size && v.end != nil && v.end.Root != ended.Root:
			v.addFinding(stepStart, CodeFork, nil, "%s at size %d has the root %v, but the next epoch states %v", m.Origin, m.To, v.end.Root, ended.Root)
		default:
			return true
		}
		return false
	}
	earlier, seen := memory.PreviousEpoch(m.Origin)
	head, known := memory.LastHead(m.Origin)
	switch next, _ := audit.NextEpoch(earlier); {
	case earlier == "":
	case known && head.Before == nil:
		v.addNote("%s continues %s, but it was never checked whether events were lost in between: the first event of %s states how many were kept",
			m.Origin, earlier, m.Origin)
	case known && next == m.Origin && seen.Size < head.Before.Size:
		v.noteUnverified(earlier, head.Before.Size, seen.Size)
	case known:
	case next != m.Origin:
		v.addFinding(stepStart, CodeStart, nil,
			"you verified %s last, and the first event of %s states how much of it was kept: ask for a bundle of that epoch first", earlier, next)
		return false
	case m.From > 0:
		v.addFinding(stepStart, CodeStart, nil,
			"the bundle begins at size %d of %s, but the first event of that log states how much of %s was kept: ask for a bundle from 0",
			m.From, m.Origin, earlier)
		return false
	}
	return true
}

// isClosed reports whether the log is known to continue in a later epoch, because a later epoch was verified
// or has anchored this log, or in another cluster. If so, the system log is neither compared with the auditor's state nor stored in
// it, since the state may hold either epoch.
func (v *verifier) isClosed() bool {
	if v.ended != nil || v.m.System == nil {
		return v.ended != nil
	}
	_, _, own, _ := audit.ParseOrigin(v.m.Origin)
	_, _, anchored, _ := audit.ParseOrigin(v.m.System.Origin)
	return anchored > own || v.importer() != ""
}

// importer returns the cluster that has anchored the log, if that is not the cluster that wrote it.
func (v *verifier) importer() string {
	if v.m.System == nil {
		return ""
	}
	if cluster, _, _, _ := audit.ParseOrigin(v.m.System.Origin); cluster != v.m.Cluster {
		return cluster
	}
	return ""
}

// compareEpochs compares the verified log with what another epoch records about it. It runs last, because
// only a verified leaf can be trusted.
func (v *verifier) compareEpochs() {
	if v.v.Finding != nil || v.m.To == 0 {
		return
	}
	if v.ended != nil { // a later epoch was verified before
		if v.m.To > v.ended.Size {
			v.reportLoss(v.m.Origin, v.m.To, v.ended.Size, "%s has %d events here, but the next epoch states that it ended with %d",
				v.m.Origin, v.m.To, v.ended.Size)
		}
		return
	}
	earlier, seen := v.o.State.PreviousEpoch(v.m.Origin)
	s := v.v.start
	if _, known := v.o.State.LastHead(v.m.Origin); known || earlier == "" || s == nil {
		return
	}
	switch {
	case s.shared < min(seen.Size, s.before.Size) && seen.Root != s.before.Root:
		v.reportLoss(earlier, seen.Size, s.shared, "%s had %d events when you verified it on %s, but this bundle states that it was rolled back to %d",
			earlier, seen.Size, seenDate(seen), s.shared)
		return
	case seen.Size == s.before.Size && seen.Root != s.before.Root, seen.Size == s.signed.Size && seen.Root != s.signed.Root:
		v.addFinding(stepEpochs, CodeFork, nil, "%s at size %d had the root %v on %s, but this bundle states a different one",
			earlier, seen.Size, seen.Root, seenDate(seen))
		return
	case seen.Size > s.before.Size:
		v.reportLoss(earlier, seen.Size, s.before.Size, "%s had %d events when you verified it on %s, but this bundle states that it ended with %d",
			earlier, seen.Size, seenDate(seen), s.before.Size)
		return
	case seen.Size < s.before.Size:
		v.noteUnverified(earlier, s.before.Size, seen.Size)
	}
	if s.signed.Size > s.shared {
		v.addNote("%s once had %d events, according to the log itself, and %d of them are lost: others may have seen them",
			earlier, s.signed.Size, s.signed.Size-s.shared)
	}
}

// noteUnverified records that the auditor has not verified the last events of a closed epoch.
func (v *verifier) noteUnverified(origin string, ended, seen int64) {
	v.v.Unverified += ended - seen
	v.addNote("%s ended with %d events, and you have verified %d of them: until you verify a bundle of the others, it is not proven that the "+
		"log was not rewritten", origin, ended, seen)
}

// reportLoss records that a log has lost events. This is a finding unless the auditor has accepted exactly
// that number.
func (v *verifier) reportLoss(origin string, seen, kept int64, format string, args ...any) {
	v.v.Loss = &trust.Loss{Log: origin, Seen: seen, Kept: kept}
	if missing := seen - kept; v.o.AcceptLoss != missing {
		are := "are"
		if missing == 1 {
			are = "is"
		}
		v.addFinding(stepEpochs, CodeLoss, nil, format+": %d %s missing", append(args, missing, are)...)
		return
	}
	v.addNote("you accepted a loss: %s had %d events and kept %d", origin, seen, kept)
}
