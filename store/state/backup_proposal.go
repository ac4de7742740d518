package state

import (
	"bytes"
	"cmp"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Whoever has a backup and its recovery secret can read the data of all tenants, so a new target or secret takes two people.
// The approval comes first and the change after it, because preparing a backup already writes keys to the target.

// sinceBackupProposals is the version from which a change of the backup can need four eyes.
const sinceBackupProposals = 6

// permitBackup stores, approves or drops the proposal. Its proposer may replace it, but nobody else.
func (a *applier) permitBackup(p *command.PermitBackup) error {
	if err := a.dropLapsedProposals(); err != nil {
		return err
	}
	open, err := findBackupChange(a)
	if err != nil {
		return err
	}

	action := audit.ConfigPropose
	switch n := p.Proposal; {
	case n != nil && (!rule.IsValidName(n.Id) || !rule.IsValidName(n.Home) || len(n.Target) > rule.MaxFolder || len(n.Keys) > rule.MaxFolder):
		return rule.Refuse(Malformed)
	case n != nil && open != nil && open.By.GetId() != a.Actor.GetId():
		return rule.Refuse(ProposalPending)
	case n != nil:
		a.endProposal(nil, ProposedBackup, anyObject)
		open = a.newProposal(ProposedBackup, n.Home, n.Id)
		open.Backup = &command.BackupProposal{Target: n.Target, Keys: n.Keys, Receiver: n.Receiver}
	case open == nil || open.Object != p.Id:
		return rule.Refuse(NoChange)
	case !p.Approve:
		action = audit.ConfigReject
	default:
		if err := a.requireFourEyesIn(ProposedBackup, open.Home, proposalOf(open)); err != nil {
			return err
		}
		open.Approval = &command.Proposal{By: a.Actor, AtNs: a.MonotonicTime()}
		action = audit.ConfigApprove
	}

	e := a.Events[0]
	e.Action = string(action)
	e.ObjectType = "backup"
	e.ObjectId = open.Object
	a.Answer.Id = open.Object
	rule.AddFact(e, "proposed_by", open.By.GetId())
	switch {
	case action == audit.ConfigReject:
		return a.removeProposal(open)
	case rule.IsLegacy(a, sinceProposalTable):
		return a.Store(table.Meta, table.MetaBackupProposal, backupProposalOf(open))
	}
	return a.storeProposal(open)
}

// findBackupChange returns the proposed change of the backup, approved or not and lapsed or not, or nil.
func findBackupChange(r db.Scanner) (*command.OpenProposal, error) {
	legacy, err := db.LoadOptional[command.BackupProposal](r, table.Meta, table.MetaBackupProposal)
	if err != nil {
		return nil, err
	}
	return findProposal(r, legacy, "", ProposedBackup, anyObject)
}

// useBackupApproval refuses a change of a backup that needs an approval and has none. both holds the backups after the
// change. Nodes need none: they change the backup only in a restore or a promotion, with its secret.
func (a *applier) useBackupApproval(old, next *command.Backup, both Backups) error {
	if t := a.Actor.GetType(); t != "client" && t != "user" || !ExposesData(old, next) {
		return nil
	}
	if needed, err := backupNeedsApproval(a); err != nil || !needed {
		return err
	}
	change := &command.BackupProposal{By: a.Actor, Target: next.Target, Keys: next.Keys, Receiver: next.Receiver}
	b, err := loadBackupProposal(a, a.MonotonicTime())
	if b.GetTarget() == "" && old.GetTarget() == next.Target && old.Keys == next.Keys {
		change.Target, change.Keys = "", ""
	}
	if err != nil || !IsSameBackupChange(b, change) || b.ApprovedBy == nil {
		return cmp.Or(err, rule.Refuse(SecondPerson))
	}
	rule.AddFact(a.Events[0], "approved_by", b.ApprovedBy.GetId())
	awaitsSecret := func(o *command.Backup) bool { return o.GetEnabledNs() != 0 && !bytes.Equal(o.Receiver, next.Receiver) }
	if b.Target != "" || !slices.ContainsFunc(both[:], awaitsSecret) { // one approval changes the secret of both backups
		return a.removeProposal(a.newProposal(ProposedBackup, b.Home, b.Id))
	}
	return nil
}

// ExposesData reports whether replacing old, which may be nil, by next gives somebody new a way to the data. New
// credentials for the same store do not.
func ExposesData(old, next *command.Backup) bool {
	return old.GetTarget() != next.Target || old.Keys != next.Keys || !bytes.Equal(old.Receiver, next.Receiver)
}

// IsSameBackupChange reports whether b, which may be nil, is the same person's proposal of the same change.
func IsSameBackupChange(b, change *command.BackupProposal) bool {
	return b != nil && b.By.GetId() == change.By.GetId() && b.Target == change.Target && b.Keys == change.Keys && bytes.Equal(b.Receiver, change.Receiver)
}

// BackupNeedsApproval reports whether a new target or recovery secret needs a second person.
func (v *View) BackupNeedsApproval() (bool, error) { return backupNeedsApproval(v) }

func backupNeedsApproval(r db.Scanner) (needed bool, err error) {
	if rule.IsLegacy(r, sinceBackupProposals) {
		return false, nil
	}
	if hasSafeDefaults(r) {
		return backupTakesTwo(r)
	}
	r.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		t, err1 := db.Load[command.Tenant](r, table.Tenants, k)
		s, err2 := db.LoadOptional[command.Standing](r, table.PolicyStatuses, table.Key(string(k), Settings))
		p, err3 := db.LoadOptional[command.Policy](r, table.Policies, policyKey(string(k), Settings, s.GetNumber()))
		needed, err = p.GetSecond() && t.GetTest() == "" && t.GetDeletion() == nil, cmp.Or(err1, err2, err3)
		return err == nil && !needed
	})
	return needed, err
}

// backupTakesTwo spares only the first backup of a cluster without real people, and those of its only administrator.
func backupTakesTwo(r db.Scanner) (bool, error) {
	hasBackup := r.Get(table.Meta, table.MetaBackup) != nil
	for _, tenant := range liveTenantIDs(r) {
		if !takesTwo(r, tenant) {
			continue
		}
		t, err := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
		if err != nil || hasBackup || t.LiveSinceNs != 0 {
			return true, err
		}
	}
	return false, nil
}

// BackupProposal returns the proposed change of the backup that has not lapsed at time ns, or nil.
func (v *View) BackupProposal(ns int64) (*command.BackupProposal, error) {
	return loadBackupProposal(v, max(ns, v.Time()))
}

func loadBackupProposal(r db.Scanner, ns int64) (*command.BackupProposal, error) {
	open, err := findBackupChange(r)
	if open == nil {
		return nil, err
	}
	if why, err := lapseOfProposal(r, open, ns); err != nil || why != "" {
		return nil, err
	}
	return backupProposalOf(open), nil
}
