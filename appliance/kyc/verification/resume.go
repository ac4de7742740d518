package verification

import (
	"cmp"
	"context"
	"errors"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file makes a new customer wait while a sanctions list is too old or missing, and has the rules decide anew afterwards.
// They do the same for a wallet whose status list has come.

const (
	// ResumeEvery is how often the leader looks for sessions whose wait is over.
	ResumeEvery = time.Second
	// maxResumedJobs limits a tenant's sessions that are being decided anew. It is about what three small nodes verify in a second, so
	// a backlog of days keeps today's customers waiting no longer than that.
	maxResumedJobs = 8
)

// AwaitsListText is the text of the reason state.ReasonAwaitsList.
const AwaitsListText = "a sanctions list is too old or missing; the session is decided anew once it is current"

// awaitList turns an approval into a wait for the list.
func awaitList(d *records.Decision, cmd *command.Complete) {
	d.Outcome = state.InReview
	d.Nearest = nil
	d.Reasons = append(d.Reasons, records.Reason{
		Rule:    state.ReasonAwaitsList,
		Signal:  ruleset.Lists,
		Outcome: state.InReview,
		Class:   ruleset.NeedsReview,
		Text:    AwaitsListText,
	})

	cmd.Outcome = state.InReview
	cmd.Reasons = append(cmd.Reasons, state.ReasonAwaitsList)
	cmd.Triage = &command.Triage{Desk: state.QueueLists}
	cmd.SameAs = ""
	cmd.Change = nil
	cmd.Delisted = nil
}

// isResumed reports whether a session has waited for a list, and nothing has passed it to the reviewers since.
func (p *Pipeline) isResumed(row *command.Session) (bool, error) {
	if !state.AwaitsRetake(row) {
		return false, nil
	}
	c, err := state.Read(p.store.State, func(v *state.View) (*command.Case, error) { return v.Case(row.Tenant, row.Id) })
	if errors.Is(err, state.ErrNotFound) { // it was erased meanwhile
		return false, nil
	}
	return state.AwaitsList(c), err
}

// KeepResuming is ResumeWaiting as a periodic task.
func (p *Pipeline) KeepResuming(ctx context.Context) {
	if err := p.ResumeWaiting(ctx); err != nil && ctx.Err() == nil {
		p.store.Log.Warn("sessions that have waited for a list will be decided later", "error", err)
	}
}

// ResumeWaiting submits the oldest waiting sessions of each tenant that may approve them now. It keeps nothing in memory, so a
// new leader or a restored cluster simply goes on.
func (p *Pipeline) ResumeWaiting(ctx context.Context) error {
	if p.store.Keys.Sealed() {
		return nil
	}
	tenants, err := state.Read(p.store.State, (*state.View).Tenants)
	for _, t := range tenants {
		if t.SuspendedNs == 0 && t.Deletion == nil && !p.store.IsLocked(t.Id) {
			err = cmp.Or(err, p.resumeSome(ctx, t))
		}
	}
	return err
}

func (p *Pipeline) resumeSome(ctx context.Context, t *command.Tenant) error {
	tenant := t.Id
	waiting, err := state.Read(p.store.State, func(v *state.View) ([]*command.Case, error) {
		return v.Cases(tenant, state.QueueLists, "", maxResumedJobs)
	})
	if err == nil && len(waiting) == 0 {
		waiting, err = p.trust.DecidableCases(ctx, t, maxResumedJobs)
	}
	if err != nil || len(waiting) == 0 {
		return err
	}
	if gate, err := p.screening.Gate(ctx, tenant); err != nil || gate.IsClosed() {
		return err
	}

	running, err := p.assignedJobs()
	if err != nil {
		return err
	}
	room := maxResumedJobs
	for _, row := range running {
		if row.Tenant == tenant && state.AwaitsRetake(row) {
			room--
		}
	}
	if room <= 0 {
		return nil
	}

	resume := &command.ResumeSessions{}
	for _, c := range waiting[:min(room, len(waiting))] {
		resume.Sessions = append(resume.Sessions, c.Session)
		resume.Nodes = append(resume.Nodes, p.nodes.Assign())
	}
	_, err = p.store.Propose(ctx, access.Caller{Tenant: tenant}, command.Type_RESUME_SESSIONS, resume, nil)
	return err
}
