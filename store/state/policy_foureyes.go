package state

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceFourEyes is the version from which issuers are recorded and the four-eyes check looks at
// more than the two ids. Credentials from before have no issuer, and count as independent.
const sinceFourEyes = 5

const (
	// MinCoolingOffHours is the default and the shortest time for which a credential stays tied to
	// its issuer: colleagues get a working day to notice it.
	MinCoolingOffHours = 24
	// MaxCoolingOffHours is 30 days. One person can lengthen the period, but shortening it needs four-eyes
	// approval, so this limits how long a new team can lock itself out.
	MaxCoolingOffHours = 30 * 24
	// maxIssuers limits the issuers in a user's row. Pushing an issuer out of the row takes that many resets
	// by other credentials. If the issuer created those credentials for the purpose, they still lead back to
	// it.
	maxIssuers = 16
)

// requireFourEyes refuses the command unless its actor is a valid second approver for a pending proposal. If the
// check passes although proposer and approver have a common creator, that is recorded in the command's event.
func (a *applier) requireFourEyes(kind ProposalKind, p *command.Proposal) error {
	if why, err := lapseOf(a, kind, a.Tenant, p, a.MonotonicTime()); err != nil || why != "" {
		return cmp.Or(err, rule.Refuse(ProposalLapsed))
	}
	return a.requireSecondPerson(kind, p)
}

// requireSecondPerson is requireFourEyes for any number of votes, which do not expire.
func (a *applier) requireSecondPerson(kind ProposalKind, proposals ...*command.Proposal) error {
	creator, err := a.checkFourEyes(kind, proposals)
	if err != nil || creator == "" {
		return err
	}
	rule.AddFact(a.Events[0], "same_creator", creator)
	if hasSafeDefaults(a) {
		return nil
	}
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	t.SameCreatorNs = a.MonotonicTime()
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

// checkFourEyes is requireSecondPerson without the writes. It returns the credential that recently created both
// the actor and a proposer, or "" if there is none.
func (a *applier) checkFourEyes(kind ProposalKind, proposals []*command.Proposal) (creator string, err error) {
	return a.checkFourEyesAt(kind, proposals, a.MonotonicTime())
}

func (a *applier) checkFourEyesAt(kind ProposalKind, proposals []*command.Proposal, ns int64) (creator string, err error) {
	if !kind.countsInTrials() && isFree(a, a.Tenant) {
		return "", nil
	}
	actor := a.Actor.GetId()
	if slices.ContainsFunc(proposals, func(p *command.Proposal) bool { return p.By.GetId() == actor }) {
		return "", rule.Refuse(kind.Spec().ownApproval)
	}
	if len(proposals) == 0 || rule.IsLegacy(a, sinceFourEyes) {
		return "", nil
	}
	settings, err := fourEyesSettings(a, a.Tenant)
	if err != nil {
		return "", err
	}
	createdNs, issuers, err := a.loadCredentialHistory(actor)
	if err != nil {
		return "", err
	}
	since := ns - int64(coolingOffPeriod(settings))
	ours, unproven, err := a.personsBehind(actor, since)
	if err != nil {
		return "", err
	}
	isApproved := hasSafeDefaults(a) && len(issuers) == 0 && ours[0] != emergencyPerson
	for _, p := range proposals {
		theirs, alsoUnproven, err := a.personsBehind(p.By.GetId(), since)
		switch {
		case err != nil:
			return "", err
		case ours[0] == theirs[0]:
			return "", rule.Refuse(kind.Spec().ownApproval)
		case createdNs > p.AtNs && !isApproved:
			return "", rule.Refuse(ApproverTooNew)
		case slices.Contains(ours, theirs[0]) || slices.Contains(theirs, ours[0]) || unproven != alsoUnproven:
			return "", rule.Refuse(ApproverRelated)
		case unproven && hasSafeDefaults(a): // both stem from an emergency access that one person may have arranged
			return "", rule.Refuse(ApproverRelated)
		}
		if i := slices.IndexFunc(ours, func(id string) bool { return slices.Contains(theirs, id) }); i >= 0 {
			creator = ours[i]
		}
	}
	if creator != "" && settings.GetRefuseSameCreator() {
		return "", rule.Refuse(SameCreator)
	}
	return creator, nil
}

// CheckApprover returns why a client or user cannot be the second approver of a proposal now, or "". It ignores roles.
func (v *View) CheckApprover(kind ProposalKind, tenant, id string, p *command.Proposal) (Refusal, error) {
	return v.CheckApproverOf(Pending{Kind: kind, Home: tenant, Proposal: p}, id, v.Time())
}

// CheckApproverOf is CheckApprover for a listed proposal, at the node's time nowNs.
func (v *View) CheckApproverOf(p Pending, id string, nowNs int64) (Refusal, error) {
	for _, vote := range p.votes {
		if left, err := hasProposerLeft(v, p.Home, vote); err != nil || left { // the next vote voids them all
			return "", err
		}
	}
	proposals := p.votes
	if proposals == nil {
		proposals = []*command.Proposal{p.Proposal}
	}
	if p.Kind != ProposedTimeReset { // approvesReset goes by the clocks, because the state's time is wrong
		nowNs = max(nowNs, v.Time())
	}

	c := &command.Command{Tenant: p.Home, ProposedAtNs: nowNs, Actor: &command.Actor{Id: id}}
	a := newApplier(db.Tx{Tables: v.Tables}, c, Entry{})
	_, err := a.checkFourEyesAt(p.Kind, proposals, nowNs)
	if r := (rule.RefusalError{}); errors.As(err, &r) {
		return r.Code, nil
	}
	return "", err
}

// fourEyesSettings returns the settings that can make the check stricter, or nil. From sinceSafeDefaults there are none, because
// no credential that decides comes from one person.
func fourEyesSettings(r db.Reader, tenant string) (*command.Policy, error) {
	if hasSafeDefaults(r) {
		return nil, nil
	}
	s, err := db.LoadOptional[command.Standing](r, table.PolicyStatuses, table.Key(tenant, Settings))
	if err != nil || s.GetNumber() == 0 {
		return nil, err
	}
	return db.Load[command.Policy](r, table.Policies, policyKey(tenant, Settings, s.Number))
}

// coolingOffPeriod returns how long a credential stays tied to its issuer. settings may be nil.
func coolingOffPeriod(settings *command.Policy) time.Duration {
	return time.Duration(max(settings.GetCoolingOffHours(), MinCoolingOffHours)) * time.Hour
}

// issuersSince returns everyone who created or reset a credential after a time, directly or
// through a chain, the nearest first. Revoked clients and disabled users keep their rows, so
// removing a link does not break the chain.
func (a *applier) issuersSince(id string, ns int64) ([]string, error) {
	chain, seen := []string{id}, map[string]bool{id: true}
	for i := 0; i < len(chain); i++ {
		_, issuers, err := a.loadCredentialHistory(chain[i])
		if err != nil {
			return nil, err
		}
		for _, by := range issuers {
			if by.AtNs > ns && !seen[by.Id] {
				chain, seen[by.Id] = append(chain, by.Id), true
			}
		}
	}
	return chain[1:], nil
}

// loadCredentialHistory returns when a client or user of the tenant was created, and its issuers. Other
// actors have neither: a node, or the platform administrator who created the tenant.
func (a *applier) loadCredentialHistory(id string) (createdNs int64, issuers []*command.Issuer, err error) {
	c, err := db.Load[command.Client](a, table.Clients, table.Key(a.Tenant, id))
	if !errors.Is(err, ErrNotFound) {
		if c.GetIssuer() != nil {
			issuers = append(issuers, c.Issuer)
		}
		if c.GetTokenSubject() != "" { // whoever names the issuer's keys can sign a token for any subject
			t, err := a.LoadTenant()
			return c.CreatedNs, t.GetTokenIssuerSetBy(), err
		}
		return c.GetCreatedNs(), append(issuers, c.GetRotatedBy()...), err
	}
	u, err := db.Load[command.User](a, table.Users, table.Key(a.Tenant, id))
	if errors.Is(err, ErrNotFound) {
		return 0, nil, nil
	}
	return u.GetCreatedNs(), u.GetIssuers(), err
}

// actorAsIssuer returns the actor as the issuer of a credential with these roles, or nil if none is to be recorded. What two people
// have approved needs no cooling-off, and neither does the second administrator, whom nobody could approve.
func (a *applier) actorAsIssuer(roles ...string) *command.Issuer {
	if !isPerson(a.Actor) || rule.IsLegacy(a, sinceFourEyes) || a.approved != nil {
		return nil
	}
	isSecondAdmin := slices.Contains(roles, TenantAdmin) && a.mayAppointAlone()
	if (isSecondAdmin || isFree(a, a.Tenant)) && !a.isEmergencyActor() {
		return nil
	}
	return &command.Issuer{Id: a.Actor.Id, AtNs: a.MonotonicTime()}
}

// recordIssuers carries a user's issuers over from the old row, which is nil for a new user, and
// adds whoever gains access by this change. A change of roles gives nobody access to the account.
func (a *applier) recordIssuers(old, u *command.User) error {
	u.Issuers = old.GetIssuers()
	by := a.actorAsIssuer(u.Roles...)
	switch {
	case by == nil:
		return nil
	case old == nil && len(u.External) > 0:
		// The administrator who configured the identity provider may control it, and so counts as the issuer.
		p, err := db.Load[command.Provider](a, table.Providers, table.Key(a.Tenant))
		if errors.Is(err, ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		by = &command.Issuer{Id: p.CreatedBy, AtNs: p.CreatedNs}
	case old != nil && (len(u.Link) == 0 || bytes.Equal(u.Link, old.Link)): // no new invitation link
		return nil
	}
	if by.Id == "" || by.Id == u.Id {
		return nil
	}
	u.Issuers = appendIssuer(u.Issuers, by)
	return nil
}

// appendIssuer makes by the latest of at most maxIssuers issuers.
func appendIssuer(all []*command.Issuer, by *command.Issuer) []*command.Issuer {
	all = append(slices.DeleteFunc(all, func(o *command.Issuer) bool { return o.Id == by.Id }), by)
	return all[max(0, len(all)-maxIssuers):]
}
