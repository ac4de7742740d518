package state

import (
	"cmp"
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Filing returns the progress of a tenant's migration to findings.
func (v *View) Filing(tenant string) (after string, finished bool) {
	return string(v.Get(table.Meta, table.FilingKey(tenant))), isBackfillDone(v, table.FilingKey(tenant))
}

// MaxFilings limits the sessions of one FILE_SESSIONS.
const MaxFilings = maxPerTick

// fileSessions is the rule of FILE_SESSIONS.
func (a *applier) fileSessions(p *command.FileSessions) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if len(p.Filings) > MaxFilings || len(p.After) > rule.MaxName {
		return rule.Refuse(Malformed)
	}
	for _, f := range p.Filings {
		if err := a.fileSession(f); err != nil {
			return err
		}
	}
	switch k := table.FilingKey(a.Tenant); {
	case p.Finished:
		a.Put(table.Meta, k, nil)
	case !isBackfillDone(a, k) && p.After > string(a.Get(table.Meta, k)):
		a.Put(table.Meta, k, []byte(p.After))
	}
	return nil
}

func (a *applier) fileSession(f *command.Filing) error {
	s, err := a.loadLiveSession(f.Session)
	switch {
	case s == nil || s.Marks != nil:
		return err
	case f.Marks == nil || f.Past == nil || s.Outcome == "":
		return rule.Refuse(Malformed)
	case s.Revision != f.Revision:
		return rule.Refuse(SearchAgain)
	}
	err = a.rule(s, func(r *Ruling) {
		f.Past.Rejected = r.Past.Rejected
		if r.Past = f.Past; f.Finding != nil {
			r.Finding = f.Finding
		}
	})
	if err := cmp.Or(err, a.mark(s, f.Marks)); err != nil {
		return err
	}
	a.revise(s.Tenant, s.Subject)
	if err := cmp.Or(a.Store(table.Sessions, table.Key(s.Tenant, s.Id), s), a.recordAlerts(s.Subject, s.Id, f.Alerts), a.FileAlerts(s)); err != nil {
		return err
	}
	return a.raiseAll(s.Id, f.Raised)
}

// FileAlerts indexes the true matches of a session's subject, and asks for a follow-up if an alert stands.
func (a *applier) FileAlerts(s *command.Session) error {
	judged, err1 := loadJudgements(a, s.Tenant, []string{s.Subject})
	alerts, err2 := loadAlerts(a, s.Tenant, s.Subject)
	if len(alerts.Standing) > 0 {
		a.requestFollowUp(s.Tenant, s.Subject)
	}
	err := errors.Join(err1, err2)
	for _, j := range Judgements(judged).TrueMatches() {
		err = errors.Join(err, a.storeJudgement(j))
	}
	return err
}
