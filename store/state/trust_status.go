package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
)

const (
	// MaxStatusLists limits a tenant's status lists. Each takes about 130 bytes of the tenant's row, which many commands read.
	MaxStatusLists = 1000
	// ReasonStatusUnknown is the reason of a session whose wallet's credential is in no current status list.
	ReasonStatusUnknown = "wallet.status_unknown"
)

// SupportsStatusFiles reports whether the active version stores status lists one by one, and decides their waiting cases anew.
func (v *View) SupportsStatusFiles() bool { return hasSafeDefaults(v) }

// pushStatusLists replaces the index of the tenant's status lists, and the files that have changed. Its proposer has compared them
// with the index that it names.
func (a *applier) pushStatusLists(p *command.ProposeTrust) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if err := a.checkTrustVersion(p.Version, p.Subject); err != nil {
		return err
	}
	if t.StatusLists.GetId() != p.Against {
		return rule.Refuse(SearchAgain)
	}
	if hasSafeDefaults(a) {
		if err := a.replaceStatusFiles(t, p); err != nil {
			return err
		}
	}
	return a.replaceTrustVersion(t, &t.StatusLists, p)
}

func (a *applier) replaceStatusFiles(t *command.Tenant, p *command.ProposeTrust) error {
	var kept []*command.TrustVersion
	for _, f := range p.Files {
		if err := a.checkTrustVersion(f.Version, f.Subject); err != nil {
			return err
		}
		if f.Version.Blob == p.Version.Blob || f.Subject.Id == p.Subject.Id {
			return rule.Refuse(Exists)
		}
		if err := a.ownTrustVersion(f.Version, f.Subject); err != nil {
			return err
		}
		kept = append(kept, &command.TrustVersion{Id: f.Version.Id, Blob: f.Version.Blob, Subject: f.Subject.Id})
	}

	for _, v := range t.StatusFiles {
		if slices.Contains(p.Dropped, v.Id) {
			a.DeleteTrustVersion(v)
		} else {
			kept = append(kept, v)
		}
	}
	if len(kept) > MaxStatusLists {
		return rule.Refuse(Malformed)
	}
	t.StatusFiles = kept
	return nil
}

// lacksOnlyStatus reports whether the rules would have approved a session if they had had its status list.
func lacksOnlyStatus(r db.Reader, s *command.Session) bool {
	return slices.Equal(s.Reasons, []string{ReasonStatusUnknown}) && hasSafeDefaults(r)
}

// AwaitsStatus reports whether an open case lacks nothing but a status list, and nobody has touched it, so that the rules may decide
// it anew.
func (v *View) AwaitsStatus(c *command.Case) (bool, error) {
	s, err := v.Session(c.Tenant, c.Session)
	if err != nil {
		return false, err
	}
	return awaitsStatus(v, c, s, v.Time()), nil
}

func awaitsStatus(r db.Reader, c *command.Case, s *command.Session, nowNs int64) bool {
	isUntouched := len(c.Steps)+len(c.Comments) == 0 && c.LeaseNs <= nowNs && c.Assignee == ""
	isAlone := c.Follows == "" && c.SameFaceAs == "" && !c.Disputed && !ApprovalStands(s)
	isQueued := c.State == CaseOpen && c.Desk == QueueReview
	return isQueued && isUntouched && isAlone && slices.Equal(c.Reasons, s.Reasons) && lacksOnlyStatus(r, s)
}

// takeFromReviewers leaves a case that awaits a status list to the rules, like one that has awaited a sanctions list. Any other case,
// which may be nil, stays as it is.
func (a *applier) takeFromReviewers(c *command.Case) error {
	if c.GetDesk() != QueueReview {
		return nil
	}
	s, err := a.loadLiveSession(c.Session)
	if s == nil || !awaitsStatus(a, c, s, a.MonotonicTime()) {
		return err
	}
	if consents, err := hasConsent(a, s); err != nil || !consents {
		return err
	}

	if err := a.dequeueCase(c); err != nil {
		return err
	}
	c.Desk = QueueLists
	c.Triage.Desk = QueueLists
	return a.startReview(c)
}
