package state

import (
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// sinceRetentionVersions is the version from which a tenant's earlier retention periods are kept.
const sinceRetentionVersions = 6

// RetentionVersions returns the versions of a tenant's periods, oldest first, so that the last is active. Periods that
// no command has recorded, because they precede sinceRetentionVersions or result from a restore, count as a version
// without an author.
func RetentionVersions(r *command.Retention) []*command.RetentionVersion {
	last := lastVersion(r.Versions)
	if r.Periods == nil || proto.Equal(r.Periods, last.GetPeriods()) {
		return r.Versions
	}
	return appendVersion(r.Versions, &command.RetentionVersion{Number: last.GetNumber() + 1, Periods: r.Periods, Before: last.GetNumber()})
}

func lastVersion(all []*command.RetentionVersion) *command.RetentionVersion {
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// appendVersion returns a copy of all with v, and without the versions that are too old to be kept.
func appendVersion(all []*command.RetentionVersion, v *command.RetentionVersion) []*command.RetentionVersion {
	return append(slices.Clone(all[max(0, len(all)+1-maxUndoDepth):]), v)
}

// undoTarget returns the version that an undo asks for, or nil if there is none.
func undoTarget(all []*command.RetentionVersion, undo *command.UndoRetention) *command.RetentionVersion {
	number := undo.Version
	if number == 0 {
		number = lastVersion(all).GetBefore()
	}
	if i := slices.IndexFunc(all, func(v *command.RetentionVersion) bool { return v.Number == number }); i >= 0 {
		return all[i]
	}
	return nil
}

// undoRetention asks for the periods of an earlier version. They are judged like new ones, so shorter ones need four
// eyes and a day. No version stands for "no periods", so an undo cannot switch retention off.
func (a *applier) undoRetention(p *command.UndoRetention) error {
	r, err := a.loadOwnRetention()
	if err != nil {
		return err
	}
	to := undoTarget(RetentionVersions(r), p)
	if to == nil {
		return rule.Refuse(NoPolicy)
	}
	for _, e := range a.Events { // the proposer cannot know which version it gets
		e.Facts = PeriodFacts(to.Periods)
		rule.AddFact(e, "restored_version", strconv.FormatUint(to.Number, 10))
	}
	return a.proposePeriods(r, to.Periods, p)
}

// activatePeriods puts the proposed periods of r in force as a new version, and returns the event that says so.
func (a *applier) activatePeriods(tenant, event string, r *command.Retention) *command.Event {
	e := &command.Event{Id: event, Action: string(audit.ConfigActivate), ObjectType: "retention", ObjectId: tenant,
		Result: string(audit.OK), Facts: PeriodFacts(r.Next)}
	if !rule.IsLegacy(a, sinceRetentionVersions) {
		all := RetentionVersions(r)
		active := lastVersion(all).GetNumber()
		v := &command.RetentionVersion{
			Number:     active + 1,
			Periods:    r.Next,
			By:         r.ProposedBy,
			ApprovedBy: r.ApprovedBy,
			SinceNs:    a.MonotonicTime(),
			Before:     active,
		}
		if r.Undo != nil {
			to := undoTarget(all, r.Undo)
			if v.Restores = to.GetNumber(); r.Undo.Version == 0 { // the next undo goes back further
				v.Before = to.GetBefore()
			}
			e.Action = string(audit.ConfigRollback)
			rule.AddFact(e, "restored_version", strconv.FormatUint(v.Restores, 10))
		}
		rule.AddFact(e, "version", strconv.FormatUint(v.Number, 10))
		r.Versions = appendVersion(all, v)
	}
	r.Periods = r.Next
	clearNextPeriods(r)
	return e
}
