package standing

import (
	"cmp"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Screened says when a person was last compared with the lists.
type Screened struct {
	// At is zero if no list applies or they never were. It is no later than what a list with pending entries has reached.
	At    time.Time
	Lists []api.ListScreened
}

// reach is how far a list has reached a session or a person.
type reach struct {
	atNs           int64 // the last comparison, or 0
	pendingSinceNs int64 // the start of the oldest run that has yet to pass them, or 0
}

// with returns how far a list has reached a person who has both. A name that it has yet to reach holds the others back.
func (r reach) with(other reach) reach {
	switch {
	case r.pendingSinceNs == 0 && other.pendingSinceNs == 0:
		return reach{atNs: max(r.atNs, other.atNs)}
	case r.pendingSinceNs == 0 || (other.pendingSinceNs != 0 && other.pendingSinceNs < r.pendingSinceNs):
		return other
	}
	return r
}

// LastScreened returns when the person was last compared with each list that applies.
func (p *Standing) LastScreened(v *state.View, tenant string) (out Screened, err error) {
	lists, err := v.Lists(tenant)
	if err != nil {
		return out, err
	}
	lists = slices.DeleteFunc(lists, func(l *command.List) bool { return !state.ListApplies(l) })

	var newestNs int64
	reached := make([]reach, len(lists))
	for _, x := range p.Sessions {
		if _, err := v.Identity(tenant, x.Id); (err != nil && x.State != state.Approved) || state.IsReauthentication(x) { // it has no name
			continue
		}
		if state.IsApplication(x) { // it is not screened
			continue
		}
		through, err := v.ScreenedThrough(x)
		if err != nil {
			return out, err
		}
		for i, l := range lists {
			reached[i] = reached[i].with(reachOf(l, x, through != nil))
			if state.IsMonitoring(x) { // its file was screened, though perhaps with another list
				newestNs = max(newestNs, arrivedNs(x))
			}
		}
	}

	for i, r := range reached {
		out.Lists = append(out.Lists, api.ListScreened{List: lists[i].Name, At: opt.Time(r.atNs), Pending: r.pendingSinceNs != 0})
		newestNs = max(newestNs, r.atNs)
	}
	for _, r := range reached {
		if r.pendingSinceNs != 0 {
			newestNs = min(newestNs, cmp.Or(r.atNs, r.pendingSinceNs))
		}
	}
	out.At = timeOf(newestNs)
	return out, nil
}

func arrivedNs(x *command.Session) int64 { return cmp.Or(x.SubmittedNs, x.CreatedNs) }

// reachOf returns how far a list has reached a session. A run stores no time for each session, so one that has passed it and goes
// on counts from its start.
func reachOf(l *command.List, x *command.Session, isRescreened bool) (r reach) {
	runs, completeNs := state.PendingRuns(l), state.RescreenedNs(l)
	inForceNs := cmp.Or(l.Before, l.Active).ActivatedNs // since then at the latest
	if len(runs) > 0 {
		completeNs = runs[0].CompleteNs
		if completeNs == 0 && l.Before != nil && runs[0].Against == l.Before.Id { // a run from before version 8 has no such time
			completeNs = l.Before.ActivatedNs
		}
		inForceNs = min(inForceNs, cmp.Or(completeNs, runs[0].StartedNs))
	}
	if arrivedNs(x) >= inForceNs {
		r.atNs = arrivedNs(x)
	}
	if isRescreened || completeNs < x.MonitoringEndedNs {
		r.atNs = max(r.atNs, completeNs)
	}
	if !isRescreened {
		return r
	}

	for _, run := range runs {
		if arrivedNs(x) <= run.StartedNs && !state.HasPassed(run, x.Id) {
			r.pendingSinceNs = run.StartedNs
			break
		}
		r.atNs = max(r.atNs, run.StartedNs)
	}
	return r
}
