package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// This file keeps the progress of rescreening. Each version of a list starts a run, which compares everybody with what that version
// has changed. The earlier runs go on beside it, so a new version costs no progress.

// sinceRuns is the version from which a list can have several runs. Before it, a new version discards an unfinished one.
const sinceRuns = 8

const (
	// maxEarlierRuns bounds a list's row. Only a cluster that has fallen two weeks behind a daily list gets there.
	maxEarlierRuns = 15
	// MaxChanges limits the bytes of a run's filter. That many tell 50,000 changed entries from the others to within a hundredth.
	MaxChanges = 64 << 10
	// MaxSkipped limits the sessions that a run can leave behind.
	MaxSkipped = 1000
)

// AfterAll is the cursor of a run that has passed every session.
const AfterAll = "~"

// PendingRuns returns the unfinished runs of a list, the oldest first. l may be nil.
func PendingRuns(l *command.List) []*command.Repeat {
	r := l.GetRepeat()
	if r == nil || r.FinishedNs != 0 {
		return r.GetEarlier()
	}
	return append(slices.Clip(r.Earlier), r)
}

// RescreenedNs returns when a list's entries had reached every customer, or 0 if they have not yet.
func RescreenedNs(l *command.List) int64 {
	if len(PendingRuns(l)) > 0 {
		return 0
	}
	return l.Repeat.GetFinishedNs()
}

// HasPassed reports whether a run has compared a session with all its entries.
func HasPassed(r *command.Repeat, session string) bool {
	return r.Milder && session <= r.After && !slices.Contains(r.Skipped, session)
}

// StartRescreening starts to screen everybody against the changes in a list.
func (a *applier) StartRescreening(l *command.List) {
	r := &command.Repeat{StartedNs: a.ProposedAtNs}
	if !rule.IsLegacy(a, sinceFullRescreening) { // the time identifies the run
		r.StartedNs = max(r.StartedNs, l.Repeat.GetStartedNs()+1)
	}
	if ListApplies(l) {
		r.Version = l.Active.Id
	}
	if before := l.Repeat; before.GetFinishedNs() != 0 || !rule.IsLegacy(a, sinceRuns) {
		r.Against = before.GetVersion()
	}

	if !rule.IsLegacy(a, sinceRuns) && r.Version != "" && r.Against != "" {
		r.Earlier, r.CompleteNs = PendingRuns(l), RescreenedNs(l)
		l.Repeat.Earlier = nil
		if len(r.Earlier) > 0 {
			r.CompleteNs = r.Earlier[0].CompleteNs
		}
		if len(r.Earlier) > maxEarlierRuns {
			r.Earlier = slices.Replace(r.Earlier, 0, 2, mergeRuns(r.Earlier[0], r.Earlier[1]))
		}
	}
	l.Repeat = r
}

// mergeRuns returns a run that compares the whole list with whoever either of two has not passed.
func mergeRuns(older, newer *command.Repeat) *command.Repeat {
	merged := &command.Repeat{Version: newer.Version, StartedNs: older.StartedNs, CompleteNs: older.CompleteNs}
	merged.Skipped = slices.Compact(slices.Sorted(slices.Values(slices.Concat(older.Skipped, newer.Skipped))))
	if len(merged.Skipped) > MaxSkipped {
		merged.Skipped = nil
		return merged
	}

	behind := older
	if isBehind(newer.Milder, newer.After, older) {
		behind = newer
	}
	merged.Milder, merged.After = behind.Milder, behind.After
	merged.Passed, merged.Total = behind.Passed, behind.Total
	return merged
}

// isBehind reports whether a place comes before that of a run.
func isBehind(milder bool, after string, r *command.Repeat) bool {
	if milder != r.Milder {
		return r.Milder
	}
	return after < r.After
}

// findRun returns the run that a command advances. It returns nil if that has ended or is further on, or if the proposer has
// compared with another version than the active one.
func (a *applier) findRun(l *command.List, p *command.RepeatScreening) *command.Repeat {
	started := p.StartedNs // which also tells a list that has changed, and changed back
	if started == 0 || rule.IsLegacy(a, sinceFullRescreening) {
		started = l.Repeat.GetStartedNs()
	}

	for _, r := range PendingRuns(l) {
		if r.StartedNs == started && l.Repeat.Version == p.Version && !isBehind(p.Milder, p.After, r) {
			return r
		}
	}
	return nil
}

// advanceRun stores the progress of a run.
func (a *applier) advanceRun(l *command.List, r *command.Repeat, p *command.RepeatScreening) {
	if !rule.IsLegacy(a, sinceFullRescreening) && beginsWholeList(r) {
		l.Matcher = p.Matcher
	}
	if p.Milder && !r.Milder && p.After == "" { // it passes everybody again
		r.Compared, r.Passed = 0, 0
	}

	r.After, r.Milder = p.After, p.Milder
	r.Skipped = p.Skipped
	r.Compared += p.Compared
	r.Passed += p.Passed
	r.Total = max(r.Total, p.Total)
	if len(p.Changes) > 0 {
		r.Changes = p.Changes
	}
	if !p.Finished {
		return
	}

	r.Changes = nil
	l.Repeat.Earlier = slices.DeleteFunc(l.Repeat.Earlier, func(earlier *command.Repeat) bool { return earlier == r })
	if r == l.Repeat || l.Repeat.FinishedNs != 0 {
		l.Repeat.FinishedNs = a.ProposedAtNs
	}
}
