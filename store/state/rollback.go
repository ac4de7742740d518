package state

import (
	"cmp"
	"errors"
	"math"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
)

const (
	// RollbackReason is the reason of the events and of the epoch with which a cluster continues after a rollback.
	RollbackReason = "rolled_back"
	// maxLostEpochs bounds the work of one entry. Each lost epoch stands for a disaster.
	maxLostEpochs = 16
)

// noteRollback passes a node's proof of a rollback on to all nodes. The first proof stays, and one that arrives after
// the cluster has continued is ignored.
func (a *applier) noteRollback(p *command.Rollback) error {
	a.Answer.Id = BackupID
	if p.Epoch != db.MetaUint64(a, table.MetaEpoch) || a.Get(table.Meta, table.MetaRollback) != nil {
		a.Events = nil // no change, so no audit event
		return nil
	}
	p.FoundNs = a.ProposedAtNs
	return a.Store(table.Meta, table.MetaRollback, p)
}

// endRollback starts the given epoch, which lifts the stop. It passes over the epochs that the lost history has used.
func (a *applier) endRollback(p *command.StartEpoch) error {
	epoch := db.MetaUint64(a, table.MetaEpoch)
	if a.Get(table.Meta, table.MetaRollback) == nil || p.Epoch <= epoch || p.Epoch > epoch+maxLostEpochs {
		return rule.Refuse(Malformed)
	}
	beyond := p.Beyond
	for next := epoch + 1; next <= p.Epoch; next++ {
		if err := a.startEpoch(&command.StartEpoch{Epoch: next, Reason: RollbackReason, Beyond: beyond}); err != nil {
			return err
		}
		beyond = nil
	}
	return nil
}

// reapply repeats a change that a rollback has undone. The cluster has accepted it once, so it needs no second
// person, and may remove a tenant's last administrator.
func (a *applier) reapply(p *command.Reapply) error {
	if a.Get(table.Meta, table.MetaRollback) == nil {
		return rule.Refuse(Malformed)
	}
	switch {
	case p.RotateKeys:
		return a.rotateKeys(nil)
	case p.RecoverySecret != nil:
		return a.reapplyRecoverySecret(p.RecoverySecret)
	}
	t, err := a.LoadTenant()
	switch {
	case err != nil:
		return err
	case p.Tenant != nil:
		return a.reapplyTenant(t, p.Tenant)
	case p.Client != nil:
		return a.replaceClient(p.Client)
	case p.User != nil:
		return a.replaceUser(p.User)
	case p.Provider != nil:
		return a.storeProvider(p.Provider)
	case p.RemoveWebhook != "":
		return outbox.RemoveWebhook(&a.Context, &command.RemoveWebhook{Webhook: p.RemoveWebhook})
	case p.Periods != nil:
		_, err := a.KeepLongerPeriods(p.Periods)
		return err
	case p.Unlink != "":
		return a.unlinkSubject(&command.UnlinkSubject{Subject: p.Unlink})
	case p.Unblock != "":
		return a.UnblockFace(&command.Unblock{Blocked: p.Unblock})
	case p.Erase != "":
		return a.reapplyErasure(p.Erase, p.Outlived)
	case p.Detach != "", p.Reopen != "":
		return a.reapplyCorrection(p)
	case p.Hold != nil:
		return a.reapplyHold(p.Hold)
	case p.Relationship != nil:
		return a.SetRelationship(p.Relationship)
	}
	if _, err := a.loadLivePerson(p.WithdrawConsent); err != nil {
		return err
	}
	return a.withdrawConsent(p.WithdrawConsent)
}

// reapplyRecoverySecret keeps new key copies from being encrypted to a secret that was replaced.
func (a *applier) reapplyRecoverySecret(lost *command.Backup) error {
	both, err := loadBackups(a)
	if err != nil {
		return err
	}
	for slot, row := range [][]byte{table.MetaBackup, table.MetaSecondBackup} {
		if b := both[slot]; b != nil && b.Target == lost.Target && len(lost.Receiver) > 0 {
			b.Receiver, b.SecretChangedNs, b.SecretNs = lost.Receiver, lost.SecretChangedNs, lost.SecretNs
			return a.Store(table.Meta, row, b)
		}
	}
	return rule.Refuse(Malformed)
}

func (a *applier) reapplyTenant(t, lost *command.Tenant) error {
	t.SuspendedNs = cmp.Or(t.SuspendedNs, lost.SuspendedNs)
	if d := lost.Deletion; d != nil {
		return a.buryTenant(t, &command.TenantDeletion{RequestedBy: d.RequestedBy, ApprovedBy: d.ApprovedBy})
	}
	t.TokenIssuer, t.TokenIssuerSetBy = lost.TokenIssuer, lost.TokenIssuerSetBy
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

func (a *applier) replaceClient(c *command.Client) error {
	if c.Tenant != a.Tenant || !rule.IsValidName(c.Id) {
		return rule.Refuse(Malformed)
	}
	old, err := db.LoadOptional[command.Client](a, table.Clients, table.Key(c.Tenant, c.Id))
	if err != nil {
		return err
	}
	a.UnindexKeys(old)
	if c.RevokedNs == 0 {
		a.IndexKeys(c)
	} else if len(c.Certificate) > 0 {
		a.Del(table.Credentials, table.Key(ByCertificate, string(c.Certificate)))
	}
	return errors.Join(a.Store(table.Clients, table.Key(c.Tenant, c.Id), c), a.dropLapsedProposals())
}

// replaceUser also signs the user out.
func (a *applier) replaceUser(u *command.User) error {
	if u.Tenant != a.Tenant || !rule.IsValidName(u.Id) {
		return rule.Refuse(Malformed)
	}
	old, err := db.LoadOptional[command.User](a, table.Users, table.Key(u.Tenant, u.Id))
	if err != nil {
		return err
	}
	u.Revision = a.serial(a.Tenant)
	return cmp.Or(
		a.UpdateNameIndex(u.Id, old.GetLogin(), u.Login),
		a.UpdateNameIndex(u.Id, old.GetExternal(), u.External),
		a.endUserLogins(u.Id, nil),
		a.Store(table.Users, table.Key(u.Tenant, u.Id), u),
		a.dropLapsedProposals())
}

// reapplyErasure ends the person's holds first, as the lost history must have done.
func (a *applier) reapplyErasure(subject string, outlived bool) error {
	u, err := a.loadLivePerson(subject)
	if err != nil {
		return err
	}
	objects, _ := a.keySuffixes(table.Holds, append(table.Key(a.Tenant, PersonID(u)), 0), "", math.MaxInt)
	for _, object := range objects {
		k := table.Key(a.Tenant, PersonID(u), object)
		h, err := db.Load[command.Hold](a, table.Holds, k)
		if err != nil {
			return err
		}
		a.CancelHoldDeadline(h)
		a.Del(table.Holds, k)
		if err := a.logHoldEnd(u, object, a.DeriveEventID(0), RollbackReason); err != nil {
			return err
		}
	}
	a.Answer.Id, u.Outlived = u.Id, outlived
	return a.erasePerson(u, a.Events[0])
}

// reapplyCorrection keeps a stranger's face from being on file again. The lost decision is not copied: people repeat it.
func (a *applier) reapplyCorrection(p *command.Reapply) error {
	s, err := a.loadLiveSession(cmp.Or(p.Detach, p.Reopen))
	switch {
	case s == nil:
		return cmp.Or(err, rule.Refuse(NoSession))
	case p.Detach != "":
		return a.RepeatDetachment(s)
	case !IsCleared(s):
		return rule.Refuse(SessionClosed)
	}
	triage := &command.Triage{Priority: 2, WithinNs: int64(defaultReviewTime), Second: true} // as for any reopened rejection
	return a.holdApproved([]*command.Session{s}, nil, &command.FollowUp{Reason: ReasonSharedFinding, Triage: triage})
}

func (a *applier) reapplyHold(h *command.Hold) error {
	h.Tenant = a.Tenant
	placed, err := a.KeepLongerHold(h, h.Object)
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoSubject)
	}
	if !placed {
		a.Events = nil // no change, so no audit event
	}
	return err
}

// Rollback returns the proof of a rollback that awaits an administrator's choice, or nil.
func (v *View) Rollback() (*command.Rollback, error) {
	return db.LoadOptional[command.Rollback](v, table.Meta, table.MetaRollback)
}

// HasForked reports whether the cluster has ever continued after a rollback, so that its backup may hold another
// version of a closed audit log. An epoch whose first event cannot be read counts.
func (s *State) HasForked() (bool, error) {
	epoch, err := Read(s, func(v *View) (uint64, error) { return v.Epoch(), nil })
	for ; epoch > 1; epoch-- {
		if first, err := s.loadFirstEvent(epoch); err != nil || first.Reason == RollbackReason {
			return true, nil
		}
	}
	return false, err
}

// RepeatDetachment detaches a session that two people have detached in another history.
func (a *applier) RepeatDetachment(s *command.Session) error {
	records, err1 := a.takeRecords(s)
	_, err2 := a.takeJudgements(s.Subject, records, nil)
	return errors.Join(err1, err2, a.detach(s))
}

// KeepLongerHold puts a hold of another history on a subject or session, unless that has a longer one.
func (a *applier) KeepLongerHold(now *command.Hold, id string) (placed bool, err error) {
	u, object, err := ResolveHoldTarget(a, now.Tenant, id)
	if err != nil || !IsLivePerson(a, u) {
		return false, err
	}
	k := table.Key(now.Tenant, PersonID(u), object)
	then, err := db.LoadOptional[command.Hold](a, table.Holds, k)
	if err != nil || (then != nil && !HoldEndsLater(now, then)) {
		return false, err
	}
	if then != nil {
		a.CancelHoldDeadline(then)
	}
	if a.Get(table.Subjects, table.Key(now.Tenant, now.Subject)) == nil { // the reason was sealed under the missing subject's key
		now.Subject, now.Reason = u.Id, nil
	}
	now.Object = object
	if now.UntilNs != 0 {
		a.Put(table.Deadlines, holdDeadlineKey(now), nil)
	}
	return true, a.Store(table.Holds, k, now)
}

// HoldEndsLater reports whether one hold ends after another.
func HoldEndsLater(one, other *command.Hold) bool {
	return other.UntilNs != 0 && (one.UntilNs == 0 || one.UntilNs > other.UntilNs)
}

// NarrowClient gives c the limits that the same client has in another history.
func NarrowClient(c, now *command.Client) {
	c.MinApiVersion = max(c.MinApiVersion, now.MinApiVersion)
	c.MayVouch = c.MayVouch && now.MayVouch
	if now.Branch != "" {
		c.Branch = now.Branch
		c.OwnBranch = c.OwnBranch || now.OwnBranch
	}
}

// KeepLongerPeriods extends the retention periods to those of another history, and drops a proposal. It returns the new periods.
func (a *applier) KeepLongerPeriods(n *command.Periods) (*command.Periods, error) {
	r, err := db.LoadOptional[command.Retention](a, table.Retentions, table.Key(a.Tenant))
	if r == nil {
		return nil, err
	}
	a.cancelNextPeriods(r)
	if p := r.Periods; ExtendsAnyPeriod(n, p) {
		r.Periods = longerPeriods(p, n)
	}
	return r.Periods, a.Store(table.Retentions, table.Key(a.Tenant), r)
}

// ExtendsAnyPeriod reports whether n has a period that is longer than in p.
func ExtendsAnyPeriod(n, p *command.Periods) bool {
	return p != nil && n != nil && (n.Pictures > p.Pictures || n.Templates > p.Templates || n.Results > p.Results ||
		RecordingMonths(n) > RecordingMonths(p))
}

// IsLivePerson reports whether a subject is a person whose erasure has not begun.
func IsLivePerson(r db.Reader, u *command.Subject) bool {
	if u.ErasedNs == 0 && u.Person != "" {
		first, _ := db.Load[command.Subject](r, table.Subjects, table.Key(u.Tenant, u.Person)) // the next use of the row reports the error
		return first.GetErasedNs() == 0
	}
	return IsPerson(u) && u.ErasedNs == 0
}
