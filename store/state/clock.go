package state

import (
	"cmp"
	"encoding/binary"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceClock is the version from which the state knows whether its time is confirmed, and people can reset it.
const sinceClock = 7

// steadyClockPeriod is how long the cluster's time must run confirmed and without a jump before retention deletes
// anything. It gives an operator a day to notice clocks that are wrong by years.
const steadyClockPeriod = 24 * time.Hour

func loadClock(r db.Reader) (*command.Clock, error) {
	c, err := db.LoadOptional[command.Clock](r, table.Meta, table.MetaClock)
	return cmp.Or(c, &command.Clock{}), err
}

// Clock returns the record of doubts about the cluster's time.
func (v *View) Clock() (*command.Clock, error) {
	c, err := loadClock(v)
	if err != nil {
		return nil, err
	}
	return c, showProposals(v, c, "", anyObject, ProposedTimeReset)
}

// LastTick returns the time of the last TICK, or 0. Unlike Time, it does not remember a clock that was ahead.
func (v *View) LastTick() int64 {
	last, _ := loadTicks(v)
	return last
}

// WrittenUntil returns the time up to which the state reaches. If its time is ahead of now and of its own TICKs, a clock was
// wrong, and the last TICK is the better estimate.
func (v *View) WrittenUntil(now time.Time) time.Time {
	if tick := v.LastTick(); tick != 0 && time.Duration(v.Time()-max(tick, now.UnixNano())) > 2*time.Minute {
		return time.Unix(0, tick)
	}
	return time.Unix(0, v.Time())
}

func loadTicks(r db.Reader) (last, steadySince int64) {
	if b := r.Get(table.Meta, table.MetaTicks); len(b) == 16 {
		return int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:]))
	}
	return 0, 0
}

func (a *applier) storeTicks(steadySince int64) {
	a.Put(table.Meta, table.MetaTicks, []byte(table.Uint64Key(uint64(a.ProposedAtNs))+table.Uint64Key(uint64(steadySince))))
}

// recordDoubt stores whether the clocks support the time of a TICK, and whether they have gone back.
func (a *applier) recordDoubt(doubt *command.UnconfirmedTime) error {
	c, err := loadClock(a)
	last, _ := loadTicks(a)
	wentBack := time.Duration(last-a.ProposedAtNs) > time.Minute
	if err != nil || rule.IsLegacy(a, sinceClock) || (proto.Equal(c.Unconfirmed, doubt) && !wentBack) {
		return err
	}
	if wentBack {
		c.ReachedNs = max(c.ReachedNs, last)
	}
	c.Unconfirmed = doubt
	return a.Store(table.Meta, table.MetaClock, c)
}

func isTimeUnconfirmed(r db.Reader) bool {
	c, err := loadClock(r)
	return err != nil || c.Unconfirmed != nil
}

func (a *applier) trackClock() bool {
	a.storeTicks(steadySince(a, a.ProposedAtNs))
	return isClockSteady(a, a.ProposedAtNs)
}

func isClockSteady(r db.Reader, now int64) bool {
	return now-steadySince(r, now) >= int64(steadyClockPeriod)
}

// steadySince returns the time of the last doubt or jump, as a TICK at the time now finds it.
func steadySince(r db.Reader, now int64) int64 {
	last, since := loadTicks(r)
	if time.Duration(now-last).Abs() > steadyClockPeriod || isTimeUnconfirmed(r) {
		return now
	}
	return since
}

// pausedDeadlines returns the kinds of deadline that wait while the time may be wrong, because correcting it would not
// undo them. Retention postpones its own.
func pausedDeadlines(r db.Reader, now int64) []string {
	switch {
	case isTimeUnconfirmed(r):
		return []string{deadlineHold, deadlinePurge, deadlineFace, deadlineShorten}
	case !rule.IsLegacy(r, sinceSteadyHolds) && !isClockSteady(r, now):
		return []string{deadlineHold}
	}
	return nil
}

// LastTrustedTime returns the time of the last TICK, or 0 if the clock had not been steady by then.
func LastTrustedTime(r db.Reader) int64 {
	if last, _ := loadTicks(r); isClockSteady(r, last) {
		return last
	}
	return 0
}
