package bundle

import (
	"fmt"
	"time"

	"gatehouse/store/audit"
)

// maxClockAhead is how far a leaf's time may be ahead of the auditor's clock, which may be badly set or in
// another time zone.
const maxClockAhead = 24 * time.Hour

// maxResetNotes limits the resets of the time that a verdict describes one by one.
const maxResetNotes = 20

// timeTracker tracks ts_mono across leaves.
type timeTracker struct {
	known  bool // whether latest is initialised
	latest audit.Time
	wrong  *wrongTime // the first since the last reset
	resets int
}

// wrongTime is a finding that waits, because a later reset of the cluster's time may explain it.
type wrongTime struct {
	seq    int64
	mono   audit.Time
	detail string
}

func (v *verifier) checkTime(seq int64, l *audit.Leaf) {
	k := &v.clock
	if !k.known {
		v.v.FirstTime = l.TS
		if last, ok := v.o.State.LastHead(v.m.Origin); ok && last.Size == seq && last.Latest > 0 {
			k.latest = last.Latest
		} else if seq > 0 {
			k.latest = l.TSMono // may come from a leaf before the range
		}
		k.known = true
	}
	if l.Action == audit.TimeReset {
		v.explainReset(seq, l)
	}
	k.latest = audit.NextMono(k.latest, l.Action, l.TS)
	switch {
	case l.TSMono != k.latest:
		v.reportWrongTime()
		v.addFinding(stepTime, CodeTime, &seq, "record %d: ts_mono is %s, but the latest ts so far is %s", seq, l.TSMono, k.latest)
	case k.wrong != nil:
	case l.TS < k.latest-audit.Time(v.o.ClockTolerance):
		k.wrong = &wrongTime{seq, k.latest, fmt.Sprintf("ts %s is behind %s, by more than %s", l.TS, k.latest, v.o.ClockTolerance)}
	case l.TS > audit.Time(v.o.Now.Add(maxClockAhead).UnixNano()):
		k.wrong = &wrongTime{seq, k.latest, fmt.Sprintf("ts %s is in the future", l.TS)}
	}
	k.latest = max(k.latest, l.TSMono)
	v.v.LastTime = k.latest
}

// explainReset tells the auditor of a reset. It excuses the wrong times since the log passed the time to which it returns.
func (v *verifier) explainReset(seq int64, l *audit.Leaf) {
	k, effect := &v.clock, ""
	switch {
	case k.wrong != nil && k.wrong.mono > l.TS:
		effect = fmt.Sprintf("; that explains the wrong times from record %d on, and the order of the records holds", k.wrong.seq)
		k.wrong = nil
	case k.latest > l.TS:
		effect = "; records before it are dated too late, but their order holds"
	}
	v.reportWrongTime()
	if k.resets++; k.resets <= maxResetNotes {
		v.addNote("at record %d, %.64q and %.64q reset the cluster's time from %.40q to %q%s",
			seq, fmt.Sprint(l.Data["proposed_by"]), l.Actor.ID, fmt.Sprint(l.Data["from"]), l.TS.String(), effect)
	} else if k.resets == maxResetNotes+1 {
		v.addNote("the time was reset more than %d times: search the records for %s", maxResetNotes, audit.TimeReset)
	}
}

func (v *verifier) reportWrongTime() {
	if w := v.clock.wrong; w != nil {
		v.addFinding(stepTime, CodeTime, &w.seq, "record %d: %s", w.seq, w.detail)
		v.clock.wrong = nil
	}
}
