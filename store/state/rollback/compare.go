// Package rollback compares a state that was rolled back with the history that it has lost, and finds the erasures,
// revocations and holds that must be repeated. It must never write a row: the cluster is running, so it yields commands.
package rollback

import (
	"bytes"
	"cmp"
	"errors"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// A LostChange is a change that a rollback has undone, and that must be repeated before the cluster serves again.
type LostChange struct {
	Tenant  string
	Payload *command.Reapply
	Event   *command.Event
}

// lossFinder compares a rolled-back state with the newest state of the history that it has lost. It follows the rules
// of restore.MergeNewest, but yields commands, because all nodes of a running cluster must make the changes.
type lossFinder struct {
	own, lost *state.View
	rollback  *command.Rollback
	changes   []LostChange
}

// ForEachLostChange calls apply for each erasure, revocation and legal hold that lost has and s lacks. s must have
// applied the change when apply returns. A second call finds only what is left.
func ForEachLostChange(s *state.State, lost *state.State, r *command.Rollback, apply func(LostChange) error) error {
	f := &lossFinder{rollback: r}
	// Each step sees the result of those before. Links are undone before erasures, which would otherwise take both people.
	for _, find := range []func() error{
		f.findKeys, f.findTenants, f.findClients, f.findUsers, f.findProviders, f.findWebhooks, f.findPeriods,
		f.findUnlinks, f.findErasures, f.findDetachments, f.findRevokedApprovals, f.findHolds, f.findDeclarations,
	} {
		if err := s.Commit(); err != nil {
			return err
		}
		err := s.ViewCommitted(func(own *state.View) error {
			return lost.View(func(v *state.View) error {
				f.own, f.lost, f.changes = own, v, nil
				return find()
			})
		})
		if err != nil {
			return err
		}
		for _, c := range f.changes {
			if err := apply(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// add lists a change, unless its tenant is gone, and returns its event.
func (f *lossFinder) add(tenant string, action audit.Action, kind, id string, p *command.Reapply) *command.Event {
	e := &command.Event{Action: string(action), ObjectType: kind, ObjectId: id, Result: string(audit.OK), Reason: state.RollbackReason}
	if kind == "subject" {
		e.Subject = id
	}
	if tenant == "" || (f.own.Get(table.Tenants, table.Key(tenant)) != nil && !rule.IsTenantDeleted(f.own, tenant)) {
		f.changes = append(f.changes, LostChange{tenant, p, e})
	}
	return e
}

// eachPair calls do for each row that one state has in a table, with the other state's row or nil.
func eachPair[T any, P interface {
	*T
	proto.Message
}](one, other *state.View, t table.Table, do func(row, counterpart P) error) error {
	return db.EachRow(one.Tables, t, func(k []byte, row P) error {
		counterpart, err := db.LoadOptional[T, P](other, t, k)
		if err != nil {
			return err
		}
		return do(row, counterpart)
	})
}

// findKeys asks for a lost key rotation again: a node cannot decrypt the backup's key copies, and keeps its own keys.
func (f *lossFinder) findKeys() error {
	if f.lost.RotationCutoff() > f.own.RotationCutoff() {
		f.add("", audit.KeyRotate, "keys", "", &command.Reapply{RotateKeys: true})
	}
	own, err1 := f.own.Backups()
	lost, err2 := f.lost.Backups()
	for slot, b := range lost {
		if b != nil && b.Target == own[slot].GetTarget() && !bytes.Equal(b.Receiver, own[slot].Receiver) {
			f.add("", audit.KeyRotate, "backup", "", &command.Reapply{RecoverySecret: b})
		}
	}
	return errors.Join(err1, err2)
}

func (f *lossFinder) findTenants() error {
	return eachPair(f.own, f.lost, table.Tenants, func(own, lost *command.Tenant) error {
		p := &command.Reapply{Tenant: &command.Tenant{
			SuspendedNs:      lost.GetSuspendedNs(),
			Deletion:         lost.GetDeletion(),
			TokenIssuer:      lost.GetTokenIssuer(),
			TokenIssuerSetBy: lost.GetTokenIssuerSetBy(),
		}}
		switch {
		case lost.GetDeletion() != nil:
			f.add(own.Id, audit.TenantDelete, "tenant", own.Id, p)
		case lost.GetSuspendedNs() != 0 && own.SuspendedNs == 0:
			f.add(own.Id, audit.TenantSuspend, "tenant", own.Id, p)
		case !proto.Equal(own.TokenIssuer, lost.GetTokenIssuer()):
			f.add(own.Id, audit.TenantChange, "tenant", own.Id, p)
		}
		return nil
	})
}

func (f *lossFinder) findWebhooks() error {
	return eachPair(f.own, f.lost, table.Webhooks, func(own, lost *command.Webhook) error {
		if lost.GetUrl() != own.Url {
			f.add(own.Tenant, audit.WebhookChange, "webhook", own.Id, &command.Reapply{RemoveWebhook: own.Id})
		}
		return nil
	})
}

func (f *lossFinder) findPeriods() error {
	return db.EachRow(f.own.Tables, table.Retentions, func(tenant []byte, _ *command.Retention) error {
		own, err := state.RetentionWithProposal(f.own, string(tenant))
		if err != nil {
			return err
		}
		lost, err := state.RetentionWithProposal(f.lost, string(tenant))
		approved := own.FromNs != 0 && (proto.Equal(own.Next, lost.GetNext()) || proto.Equal(own.Next, lost.GetPeriods())) // in both histories
		if err == nil && !approved && (own.Next != nil || state.ExtendsAnyPeriod(lost.Periods, own.Periods)) {
			f.add(string(tenant), audit.ConfigActivate, "retention", string(tenant), &command.Reapply{Periods: cmp.Or(lost.Periods, &command.Periods{})})
		}
		return err
	})
}

// findUnlinks also separates a customer who has returned since the rollback from their erased record.
func (f *lossFinder) findUnlinks() error {
	return eachPair(f.own, f.lost, table.Subjects, func(own, lost *command.Subject) error {
		if own.Person == "" || own.Person == lost.GetPerson() || !state.IsLivePerson(f.own, own) {
			return nil
		}
		first, err := db.LoadOptional[command.Subject](f.lost, table.Subjects, table.Key(own.Tenant, own.Person))
		if lost != nil || first.GetErasedNs() != 0 {
			f.add(own.Tenant, audit.SubjectUnlink, "subject", own.Id, &command.Reapply{Unlink: own.Id})
		}
		return err
	})
}

func (f *lossFinder) findErasures() error {
	return eachPair(f.own, f.lost, table.Subjects, func(own, lost *command.Subject) error {
		switch {
		case lost == nil || own.ErasedNs != 0 || own.Person != "": // a linked subject is erased with the first
		case own.Blocked != "" && lost.ErasedNs != 0:
			f.add(own.Tenant, audit.BlocklistRemove, "blocklist_entry", own.Blocked, &command.Reapply{Unblock: own.Blocked})
		case !state.IsPerson(own) || state.IsLivePerson(f.lost, lost):
		default: // auditors know every erasure by this action
			f.add(own.Tenant, audit.SubjectEraseRestrict, "subject", own.Id, &command.Reapply{Erase: own.Id, Outlived: lost.Outlived})
		}
		return nil
	})
}

func (f *lossFinder) findDetachments() error {
	return f.eachLiveSession(func(own, lost *command.Session) {
		if lost.DetachedNs != 0 {
			f.add(own.Tenant, audit.SessionDetach, "session", own.Id, &command.Reapply{Detach: own.Id}).Subject = own.Subject
		}
	})
}

func (f *lossFinder) findRevokedApprovals() error {
	return f.eachLiveSession(func(own, lost *command.Session) {
		if state.IsCleared(own) && !state.IsReauthentication(own) && (lost.State == state.Rejected || state.HasUndecidedCase(lost)) {
			f.add(own.Tenant, audit.ReviewEscalate, "case", state.CaseID(own.Id), &command.Reapply{Reopen: own.Id}).Subject = own.Subject
		}
	})
}

// eachLiveSession calls do for the sessions that both states have, unless they are being erased.
func (f *lossFinder) eachLiveSession(do func(own, lost *command.Session)) error {
	return eachPair(f.own, f.lost, table.Sessions, func(own, lost *command.Session) error {
		if lost == nil || own.State == state.Erased {
			return nil
		}
		u, err := f.own.Subject(own.Tenant, own.Subject)
		if err == nil && state.IsLivePerson(f.own, u) {
			do(own, lost)
		}
		return err
	})
}

// findHolds puts a person's hold on each of their subjects, because the rollback may have undone the links.
func (f *lossFinder) findHolds() error {
	return db.EachRow(f.lost.Tables, table.Holds, func(_ []byte, lost *command.Hold) error {
		for _, id := range state.LinkedSubjects(f.lost, lost.Tenant, lost.Object) {
			u, object, err := state.ResolveHoldTarget(f.own, lost.Tenant, id)
			if errors.Is(err, state.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			own, err := db.LoadOptional[command.Hold](f.own, table.Holds, table.Key(u.Tenant, state.PersonID(u), object))
			if err != nil {
				return err
			}
			if !state.IsLivePerson(f.own, u) || (own != nil && !state.HoldEndsLater(lost, own)) {
				continue
			}
			h, kind := proto.CloneOf(lost), "session"
			h.Object = object
			if id == u.Id {
				kind = "subject"
			}
			f.add(u.Tenant, audit.RetentionHoldSet, kind, object, &command.Reapply{Hold: h}).Subject = u.Id
		}
		return nil
	})
}

// lacksWithdrawal reports whether lost has a newer withdrawal of consent. After a reset of the time, only the sessions
// that it covers show that.
func (f *lossFinder) lacksWithdrawal(own, lost *command.Subject) bool {
	lacks := lost.GetConsentWithdrawnNs() > own.ConsentWithdrawnNs
	if through := lost.GetConsentWithdrawnThrough(); !lacks && through > own.ConsentWithdrawnThrough {
		state.EachRecentID(f.own, table.SessionsBySubject, table.Key(own.Tenant, own.Id), func(session string) (skipped, more bool) {
			lacks = session > own.ConsentWithdrawnThrough && session <= through
			return false, !lacks
		})
	}
	return lacks
}

// findDeclarations finds withdrawals of consent and changes of the relationship, which nobody will report again.
func (f *lossFinder) findDeclarations() error {
	return eachPair(f.own, f.lost, table.Subjects, func(own, lost *command.Subject) error {
		if !state.IsLivePerson(f.own, own) {
			return nil
		}
		if f.lacksWithdrawal(own, lost) {
			f.add(own.Tenant, audit.ConsentWithdraw, "subject", own.Id, &command.Reapply{WithdrawConsent: own.Id})
		}
		if own.Person == "" && lost.GetRelationshipNs() > own.RelationshipNs {
			p := &command.SetRelationship{Subject: own.Id, Relationship: lost.Relationship, SinceNs: lost.RelationshipNs}
			f.add(own.Tenant, audit.SubjectRelationship, "subject", own.Id, &command.Reapply{Relationship: p})
		}
		return nil
	})
}
