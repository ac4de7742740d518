package state

import (
	"errors"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// FollowUp says that a subject's findings have yet to be compared with the customers. That takes keys and a gallery, so
// a node does it and proposes the result.
type FollowUp struct {
	Subject  string
	Revision uint64 // 0 if it is quiet, as those of a migration are
}

// FollowUps returns up to limit follow-ups of a tenant, beginning with the subject from.
func (v *View) FollowUps(tenant, from string, limit int) (all []FollowUp) {
	v.Scan(table.FollowUps, table.TenantPrefix(tenant), table.Key(tenant, from), func(k, row []byte) bool {
		all = append(all, FollowUp{table.SplitKey(k, 2)[1], revisionIn(row)})
		return len(all) < limit
	})
	return all
}

func (a *applier) requestFollowUp(tenant, subject string) {
	if a.Type == command.Type_FILE_SESSIONS {
		a.RequestQuietFollowUp(tenant, subject)
	} else if n := a.revise(tenant, subject); n != 0 {
		a.Put(table.FollowUps, table.Key(tenant, subject), []byte(table.Uint64Key(n)))
	}
}

// RequestQuietFollowUp asks for a follow-up that opens cases only for sanctions, unless one is due already.
func (a *applier) RequestQuietFollowUp(tenant, subject string) {
	if k := table.Key(tenant, subject); a.revise(tenant, subject) != 0 && a.Get(table.FollowUps, k) == nil {
		a.Put(table.FollowUps, k, []byte(table.Uint64Key(0)))
	}
}

// followUpOnEndedAlert asks for the follow-up that closes the cases of the customers whom an alert or a true match has reached.
func (a *applier) followUpOnEndedAlert(subject string) {
	if hasCustomerCases(a) {
		a.requestFollowUp(a.Tenant, subject)
	}
}

// followUpOnImport lets the findings under a reference reach the customer whom a file has just put there.
func (a *applier) followUpOnImport(s *command.Session) {
	if _, hasOthers := a.keySuffixes(table.SessionsBySubject, append(table.Key(s.Tenant, s.Subject), 0), "", 1); !hasOthers {
		return
	}
	for _, subject := range LinkedSubjects(a, s.Tenant, s.Subject) {
		for _, t := range []table.Table{table.Findings, table.ScreeningRecords} {
			if _, has := a.keySuffixes(t, append(table.Key(s.Tenant, subject), 0), "", 0); has {
				a.requestFollowUp(s.Tenant, s.Subject)
				return
			}
		}
	}
}

// followUp is the rule of FOLLOW_UP. Several nodes may propose the same step, so each has its effect only once.
func (a *applier) followUp(p *command.FollowUp) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if k := table.Key(a.Tenant, p.Finished); p.Finished != "" && revisionIn(a.Get(table.FollowUps, k)) == p.Revision {
		a.delIfStored(table.FollowUps, k)
	}
	if p.Template != nil {
		if err := a.enrolForFinding(p.Template); err != nil {
			return err
		}
	}
	if p.Impostor != nil {
		if err := a.keepImpostor(p.Impostor, p.Basis); err != nil {
			return err
		}
	}
	if p.Rechecked != "" {
		if err := a.settleRecheck(p); err != nil {
			return err
		}
	}
	if p.Release != "" {
		if err := a.release(p); err != nil {
			return err
		}
	}
	if len(p.Sessions) == 0 {
		return nil
	}
	if p.Reason == ReasonLocked && hasCustomerCases(a) {
		return a.explainLock(p.Sessions[0])
	}
	t := p.Triage
	if len(p.Sessions) > MaxHeld || !isSharedReason(p.Reason) || t.GetPriority() == 0 || t.Priority > lowestPriority || t.WithinNs <= 0 {
		return rule.Refuse(Malformed)
	}
	if p.Blocked != "" {
		if err := a.noteReached(p.Blocked, p.Sessions[0]); err != nil {
			return err
		}
	}
	return a.holdSessions(p)
}

// enrolForFinding stores the face of a session that has none, unless the period for templates has ended.
func (a *applier) enrolForFinding(t *command.Template) error {
	if !isValidTemplate(t, t.Session) {
		return rule.Refuse(Malformed)
	}
	if err := a.CheckTemplateModels(t); err != nil {
		return err
	}
	s, err := a.loadLiveSession(t.Session)
	if s == nil || hasCustomerFace(s) || (s.Outcome == "" && !IsMonitoring(s)) || a.Get(table.Templates, table.Key(s.Tenant, s.Id)) != nil {
		return err
	}
	u, err1 := db.Load[command.Subject](a, table.Subjects, table.Key(s.Tenant, s.Subject))
	r, err2 := LoadRetention(a, s.Tenant)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if r.Periods != nil {
		if g, err := deletionDates(a, u, r.Periods, a.ProposedAtNs); err != nil || g.EndedNs != 0 && g.TemplatesNs <= a.ProposedAtNs {
			return err
		}
	}
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.TemplateEnrol),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Models:     []string{t.Model},
		Facts:      map[string]string{"list": FaceListApplicants},
	})
	return a.enrolApplicant(s.Tenant, s.Subject, t, a.ProposedAtNs+int64(ApplicantRetention), 0)
}

// loadLiveSession returns a session of the command's tenant, or nil if it is missing or its erasure has begun.
func (a *applier) loadLiveSession(id string) (*command.Session, error) {
	s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(a.Tenant, id))
	if s == nil || s.State == Erased {
		return nil, err
	}
	u, err := db.LoadOptional[command.Subject](a, table.Subjects, table.Key(a.Tenant, s.Subject))
	if u == nil || a.isErased(u) {
		return nil, err
	}
	return s, nil
}
