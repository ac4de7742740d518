package customers

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
)

const (
	// announceEvery is how soon the webhooks learn of a date that staff have brought forward.
	announceEvery = 15 * time.Second
	// announceBatch customers fit into one command many times over.
	announceBatch = 100
	// announceBacklog is the number of waiting events at which announcements pause, so that they never displace a decision
	// from a webhook's outbox.
	announceBacklog = outbox.MaxWebhookEvents / 10
)

// Announcer returns the job that tells webhooks of the reviews that are due and the documents that expire. It reads
// only those customers, from the directory.
func (s *Service) Announcer(leading func() bool) task.Job {
	return task.Job{When: task.UnsealedLeader(leading, s.store.Keys), Step: s.Announce, Every: announceEvery, Log: s.store.Log,
		Trouble: "webhooks cannot be told of the reviews that are due"}
}

// Announce announces one batch for each tenant, and reports whether there may be more.
func (s *Service) Announce(ctx context.Context) (more bool, err error) {
	var listening []string
	err = s.store.State.View(func(v *state.View) error {
		tenants, err := v.Tenants()
		for _, t := range tenants {
			if t.SuspendedNs == 0 && awaitsAnnouncements(v, t.Id) {
				listening = append(listening, t.Id)
			}
		}
		return err
	})
	for _, tenant := range listening {
		if !s.store.IsClosed(tenant) {
			n, failed := s.announce(ctx, tenant)
			more, err = more || n >= announceBatch && failed == nil, errors.Join(err, failed)
		}
	}
	return more, err
}

// awaitsAnnouncements reports whether a tenant has webhooks for what is due, and none of them is far behind.
func awaitsAnnouncements(v *state.View, tenant string) (yes bool) {
	hooks, _ := v.Webhooks(tenant) // the sender reports a damaged row
	for _, w := range hooks {
		if v.Receives(w, state.EventDue, "") {
			if b, _ := v.Backlog(tenant, w.Id); b.GetWaiting() >= announceBacklog {
				return false
			}
			yes = true
		}
	}
	return yes
}

func (s *Service) announce(ctx context.Context, tenant string) (n int, err error) {
	today, err := s.Today(tenant)
	if err != nil {
		return 0, err
	}
	until := today + NoticeDays
	var subjects []string
	for _, due := range []string{directory.ReviewDue, directory.DocumentDue} {
		found, err := s.Directory.List(ctx, tenant, directory.Filter{Due: due, Until: until, Untold: true, Limit: announceBatch})
		if err != nil || found.Building { // some rows may be of earlier rules
			return 0, err
		}
		subjects = append(subjects, found.Subjects...)
	}
	if len(subjects) == 0 {
		return 0, nil
	}
	periods, err := s.policies.RiskPeriods(tenant)
	if err != nil {
		return 0, err
	}
	p := &command.AnnounceDue{}
	slices.Sort(subjects)
	for _, subject := range slices.Compact(subjects) {
		switch sealed, err := s.sealDue(tenant, subject, periods, until); {
		case err == nil:
			p.Subjects = append(p.Subjects, &command.Subject{Id: subject, Due: sealed})
		case !records.IsUnreadable(err):
			return 0, err
		}
	}
	if len(p.Subjects) == 0 {
		return 0, nil
	}
	node := access.Caller{Tenant: tenant}
	e := proposal.Event(node, audit.SubjectDue, "tenant", tenant)
	e.Facts = map[string]string{"customers": strconv.Itoa(len(p.Subjects))} // their IDs would let the log tell their dates for ever
	_, err = s.store.Propose(ctx, node, command.Type_ANNOUNCE_DUE, p, nil, e)
	return len(p.Subjects), err
}

func (s *Service) sealDue(tenant, subject string, periods []policy.RiskPeriod, until directory.Day) ([]byte, error) {
	r, err := s.readRecord(tenant, subject, periods)
	if err != nil {
		return nil, err
	}
	var due records.Due
	if directory.DayOf(r.NextReview) <= until {
		due.Review = Date(r.NextReview)
	}
	if directory.DayOf(r.Expiry) <= until {
		due.Expiry = Date(r.Expiry)
	}
	u, err := s.store.SubjectKey(tenant, subject)
	if err != nil {
		return nil, err
	}
	return records.SealJSON(u, records.DuePlace(subject), due)
}
