package state

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceCustomerRecords is the version from which customers have notes and attachments, and every decision and link
// can be corrected.
const sinceCustomerRecords = 6

// SupportsCustomerRecords reports whether every node knows ratings, attachments, corrections and their webhook events.
func (v *View) SupportsCustomerRecords() bool { return v.Version() >= sinceCustomerRecords }

// MaxSubjectNotes limits the notes of a subject: a review and a rating a year for a lifetime.
const MaxSubjectNotes = 200

// loadLivePerson returns a subject of the command's tenant that is a person, and is not erased.
func (a *applier) loadLivePerson(subject string) (*command.Subject, error) {
	u, err := db.LoadOptional[command.Subject](a, table.Subjects, table.Key(a.Tenant, subject))
	switch {
	case err != nil:
		return nil, err
	case u == nil || !IsPerson(u):
		return nil, rule.Refuse(NoSubject)
	case a.isErased(u):
		return nil, rule.Refuse(SubjectErased)
	}
	return u, nil
}

// noteSubject adds a note to a subject. It stays with that subject, so that undoing a link takes it along.
func (a *applier) noteSubject(p *command.NoteSubject) error {
	u, err := a.loadLivePerson(p.Subject)
	switch {
	case err != nil:
		return err
	case len(p.Note) == 0:
		return rule.Refuse(Malformed)
	case len(u.Notes) >= MaxSubjectNotes:
		return rule.Refuse(TooManyNotes)
	}
	a.Answer.Id = u.Id
	u.Notes = append(u.Notes, &command.Note{By: a.Actor, AtNs: a.ProposedAtNs, Sealed: p.Note})
	if err := a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u); err != nil || !p.WithdrawsConsent {
		return err
	}
	return a.withdrawConsent(u.Id)
}

// Actions of the notes that the state adds itself.
const (
	NoteUnlinked = "unlinked"
	NoteDetached = "detached"
)

// noteCorrection records in a subject's row that something has left it. The caller stores the row.
func (a *applier) noteCorrection(u *command.Subject, action, object string) {
	if len(u.Notes) < MaxSubjectNotes { // the audit log has it anyway
		u.Notes = append(u.Notes, &command.Note{By: a.Actor, AtNs: a.ProposedAtNs, Action: action, Object: object})
	}
}

// announceDue tells the webhooks what is due for some customers. The dates are sealed, because they would reveal a
// rating and a document's expiry.
func (a *applier) announceDue(p *command.AnnounceDue) error {
	if len(p.Subjects) > maxPerTick {
		return rule.Refuse(Malformed)
	}
	for _, due := range p.Subjects {
		u, err := a.loadLivePerson(due.GetId())
		if errors.As(err, &rule.RefusalError{}) { // erased meanwhile
			continue
		}
		if err != nil {
			return err
		}
		u.Due = due.Due
		if err := errors.Join(a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u), a.notifyOfSubject(u.Id, EventDue, u.Due)); err != nil {
			return err
		}
	}
	return nil
}

// maxRiskPeriods limits the changes of the rules on risk that a tenant's row remembers.
const maxRiskPeriods = 16

// noteRiskPeriod records that newly activated rules rate customers differently.
func (a *applier) noteRiskPeriod(kind string, s *command.Standing) error {
	if kind != Rules || rule.IsLegacy(a, sinceCustomerRecords) {
		return nil
	}
	p, err := db.LoadOptional[command.Policy](a, table.Policies, table.Key(a.Tenant, kind, table.Uint64Key(s.Number)))
	var was []byte
	if n := len(s.RiskPeriods); n > 0 {
		was = s.RiskPeriods[n-1].Sum
	}
	if err == nil && !slices.Equal(was, p.GetRiskSum()) {
		s.RiskPeriods = append(s.RiskPeriods, &command.RiskPeriod{Number: s.Number, Sum: p.GetRiskSum(), SinceNs: a.ProposedAtNs})
		s.RiskPeriods = s.RiskPeriods[max(0, len(s.RiskPeriods)-maxRiskPeriods):]
	}
	return err
}

// RiskPeriods returns the versions of a tenant's rules that have rated its customers, the oldest first. The first is
// the built-in one, from the time at which this cluster began to schedule the tenant's reviews.
func (v *View) RiskPeriods(tenant string) ([]*command.RiskPeriod, error) {
	t, err1 := db.LoadOptional[command.Tenant](v, table.Tenants, table.Key(tenant))
	s, err2 := db.LoadOptional[command.Standing](v, table.PolicyStatuses, table.Key(tenant, Rules))
	first := &command.RiskPeriod{SinceNs: max(int64(db.MetaUint64(v, table.MetaReviewsSince)), t.GetImported().GetAtNs())}
	if !v.SupportsCustomerRecords() { // it begins with the finalisation, so nothing is due yet
		first.SinceNs = v.Time() - v.Time()%nsPerDay + nsPerDay
	}
	if later := s.GetRiskPeriods(); len(later) > 0 {
		first.SinceNs = min(first.SinceNs, later[0].SinceNs)
	}
	return append([]*command.RiskPeriod{first}, s.GetRiskPeriods()...), errors.Join(err1, err2)
}

const nsPerDay = 24 * 60 * 60 * 1e9
