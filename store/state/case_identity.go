package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceScreenedApproval is the version from which the state machine itself refuses to
// approve a case whose name was not screened.
const sinceScreenedApproval = 5

// enterIdentity records the identity that the holder of a case has typed, so that it is
// screened now and again whenever a list changes. A hit can move the case to compliance,
// which ends the holder's claim.
func (a *applier) enterIdentity(p *command.EnterIdentity) error {
	c, err := a.loadClaimedCase(p.Session)
	if err != nil {
		return err
	}
	if len(p.Identity) == 0 || len(p.Typed) == 0 || p.Screened == nil || (p.Triage == nil) != (p.Reason == "") {
		return rule.Refuse(Malformed)
	}
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, c.Session))
	if err == nil && (IsMonitoring(s) || IsReauthentication(s)) {
		return rule.Refuse(SessionClosed) // the next file would replace the typed identity, and a re-authentication has no document
	}
	if len(c.Steps) >= maxSteps {
		return rule.Refuse(TooManySteps)
	}
	if err := a.checkScreenedVersions(p.Screened); err != nil {
		return err
	}
	if err := a.Store(table.Identities, table.Key(a.Tenant, c.Session), &command.Identity{Sealed: p.Identity}); err != nil {
		return err
	}
	if err := a.recordAlerts(c.Subject, c.Session, p.Alerts); err != nil {
		return err
	}
	a.revise(c.Tenant, c.Subject)
	a.addStep(c, &command.Step{Action: StepIdentify, Note: p.Typed})
	if err := a.saveCase(c); err != nil {
		return err
	}
	if s != nil && !rule.IsLegacy(a, sinceCustomerRecords) {
		if err := a.notifyWebhooksOf(s, EventRectified); err != nil {
			return err
		}
	}
	if p.Triage == nil {
		return nil
	}
	return a.addReason(c.Session, p.Reason, p.Triage)
}

// requireScreening refuses an approval unless the name was compared with the active version of every list
// that applies. Without such a list, no name is needed.
func (a *applier) requireScreening(with *command.Screened) error {
	if rule.IsLegacy(a, sinceScreenedApproval) {
		return nil
	}
	if with != nil {
		return a.checkScreenedVersions(with)
	}
	err := a.checkScreenedVersions(&command.Screened{})
	if err == rule.Refuse(ScreenAgain) {
		return rule.Refuse(NotScreened)
	}
	return err
}
