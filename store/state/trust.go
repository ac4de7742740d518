package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// A version of a trust store is kept like one of a screening list: as a blob, under the key of a subject of its own.

// TrustOwner stands for the list's name in the rows of that blob and subject. No list can have this name.
const TrustOwner = "/trust"

// proposeTrust makes a version pending. Its proposer may replace it, but nobody else, so that a colleague's
// CRL is never dropped unnoticed.
func (a *applier) proposeTrust(p *command.ProposeTrust) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if err := a.checkTrustVersion(p.Version, p.Subject); err != nil {
		return err
	}
	isOfOther := t.TrustWaiting != nil && t.TrustWaiting.By.GetId() != a.Actor.GetId()
	if isOfOther || NewestTrust(t).GetId() != p.Against {
		return rule.Refuse(PolicyChanged)
	}
	if err := a.replaceTrustVersion(t, &t.TrustWaiting, p); err != nil {
		return err
	}

	a.endProposal(nil, ProposedTrust, anyObject)
	if !isFree(a, a.Tenant) {
		open := a.newProposal(ProposedTrust, a.Tenant, p.Version.Id)
		open.AtNs = p.Version.AtNs
		return a.propose(nil, open)
	}
	return a.settleTrust(&command.SettleTrust{Version: p.Version.Id, Approve: true})
}

func (a *applier) checkTrustVersion(v *command.TrustVersion, u *command.Subject) error {
	switch {
	case !rule.IsValidName(v.GetId()) || !rule.IsValidName(v.Blob) || len(v.StaleItem) > rule.MaxName || !rule.IsValidName(u.GetId()),
		u.Tenant != a.Tenant || len(u.Key) == 0 || len(u.Reference)+len(u.Sealed) > 0 || u.ErasedNs != 0 || u.Blocked != "":
		return rule.Refuse(Malformed)
	case a.Get(table.Subjects, table.Key(a.Tenant, u.Id)) != nil || a.Get(table.Blobs, table.Key(v.Blob)) != nil:
		return rule.Refuse(Exists)
	case !a.hasCurrentKeyEpoch(u):
		return rule.Refuse(KeyEnded)
	}
	return nil
}

// replaceTrustVersion puts a new version into one of the tenant's places for them.
func (a *applier) replaceTrustVersion(t *command.Tenant, place **command.TrustVersion, p *command.ProposeTrust) error {
	v, u := p.Version, p.Subject
	a.DeleteTrustVersion(*place)
	v.Subject, v.By, v.AtNs, v.ApprovedBy, v.ApprovedNs = u.Id, a.Actor, a.ProposedAtNs, nil, 0
	*place = v
	a.Answer.Id = v.Id
	return errors.Join(a.ownTrustVersion(v, u), a.Store(table.Tenants, table.Key(a.Tenant), t))
}

// ownTrustVersion stores the rows of a version's blob and key.
func (a *applier) ownTrustVersion(v *command.TrustVersion, u *command.Subject) error {
	u.List = TrustOwner
	a.Put(table.Blobs, table.Key(v.Blob), table.Key(a.Tenant, TrustOwner))
	a.Answer.Named = append(a.Answer.Named, v.Blob)
	return a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u)
}

// settleTrust activates the pending version, subject to the four-eyes check, or drops it.
func (a *applier) settleTrust(p *command.SettleTrust) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	v := t.TrustWaiting
	if p.Approve && p.Version != "" && t.Trust.GetId() == p.Version && isFree(a, a.Tenant) { // it has needed no approval
		a.Answer.Id, a.Events = p.Version, nil
		return nil
	}
	if v == nil || v.Id != p.Version {
		return rule.Refuse(NoChange)
	}
	dropped := v
	if p.Approve {
		if err := a.requireFourEyes(ProposedTrust, &command.Proposal{By: v.By, AtNs: v.AtNs}); err != nil {
			return err
		}
		if t, err = a.LoadTenant(); err != nil { // the check may have changed the row
			return err
		}
		v.ApprovedBy, v.ApprovedNs = a.Actor, a.ProposedAtNs
		dropped, t.Trust = t.Trust, v
	}
	a.DeleteTrustVersion(dropped)
	rule.AddFact(a.Events[0], "proposed_by", v.By.GetId())
	a.endProposal(nil, ProposedTrust, v.Id)
	t.TrustWaiting, a.Answer.Id = nil, v.Id
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

// discardTrustVersion deletes the pending version, with its proposal.
func (a *applier) discardTrustVersion() error {
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(a.Tenant))
	if err != nil {
		return err
	}
	a.endProposal(nil, ProposedTrust, anyObject)
	a.DeleteTrustVersion(t.TrustWaiting)
	t.TrustWaiting = nil
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

// DeleteTrustVersion deletes the blob and the key of a version. v may be nil.
func (a *applier) DeleteTrustVersion(v *command.TrustVersion) {
	if v != nil {
		a.Del(table.Subjects, table.Key(a.Tenant, v.Subject))
		a.Del(table.Blobs, table.Key(v.Blob))
		a.Answer.Blobs = append(a.Answer.Blobs, v.Blob)
	}
}

// NewestTrust returns the version on which a change of the trust store builds: the pending one, the active one, or nil.
func NewestTrust(t *command.Tenant) *command.TrustVersion {
	if t.TrustWaiting != nil {
		return t.TrustWaiting
	}
	return t.Trust
}

// TrustVersions returns those that a tenant has, with those of its status lists.
func TrustVersions(t *command.Tenant) []*command.TrustVersion {
	all := append([]*command.TrustVersion{t.GetTrust(), t.GetTrustWaiting(), t.GetStatusLists()}, t.GetStatusFiles()...)
	return slices.DeleteFunc(all, func(v *command.TrustVersion) bool { return v == nil })
}

// DescribeStaleTrust names the tenants whose trust store has a stale item at time ns, each with the item that has
// been stale longest. It returns "" if there are none, and ignores test tenants.
func (v *View) DescribeStaleTrust(ns int64) (string, error) {
	all, err := v.Tenants()
	var found []string
	for _, t := range all {
		if since := t.Trust.GetStaleNs(); t.Test == "" && since != 0 && since <= ns {
			found = append(found, fmt.Sprintf("tenant %s: %s since %s", t.Id, t.Trust.StaleItem, time.Unix(0, since).UTC().Format(time.DateOnly)))
		}
	}
	return strings.Join(found, "; "), err
}

// checkTrust checks that each version of the trust store has its key and its blob.
func (c *checker) checkTrust(tenant string) error {
	at := table.DescribeRow(table.Tenants, table.Key(tenant))
	for _, v := range TrustVersions(rule.LoadOrNil[command.Tenant](c, table.Tenants, tenant)) {
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, v.Subject)
		err := c.Expect(u.GetList() == TrustOwner && u.ErasedNs == 0 && string(c.Get(table.Blobs, table.Key(v.Blob))) == string(table.Key(tenant, TrustOwner)),
			"trust store", at, "the subject or the file of version %s is missing or belongs to another owner", v.Id)
		if err == nil && c.blob != nil {
			damage := c.blob(v.Blob)
			err = c.Expect(damage == nil, "trust store", at, "cannot verify the file of version %s: %v", v.Id, damage)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isTrustPart reports whether name is the blob or the subject of a version of the tenant's trust store.
func (c *checker) isTrustPart(tenant, name string) bool {
	return slices.ContainsFunc(TrustVersions(rule.LoadOrNil[command.Tenant](c, table.Tenants, tenant)),
		func(v *command.TrustVersion) bool { return v.Blob == name || v.Subject == name })
}
