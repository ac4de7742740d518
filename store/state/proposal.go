package state

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Everything that awaits a second person has one life cycle. It is approved (requireFourEyes), rejected or replaced,
// or else it lapses: after its kind's TTL, or as soon as its proposer is revoked, is disabled or loses a role. A lapsed
// proposal is refused at once, and is then dropped with an audit event.

// sinceProposalLife is the version from which all proposals lapse. Before it, only model steps, requests on tenants
// and undos of lists do, each in its own way.
const sinceProposalLife = 6

// ProposalTTL is how long most proposals wait for approval. It spans a weekend, and is short enough that a forgotten
// proposal does not let one person make a change months later.
const ProposalTTL = 72 * time.Hour

// Causes of a lapse, as the audit log gives them.
const (
	lapsedExpired      = "expired"
	lapsedProposerLeft = "proposer_left"
	lapsedApproverLeft = "approver_left"
	lapsedTimeReset    = "time_reset"
)

// lapseOf returns why a proposal by a credential of the tenant has lapsed at time ns, or "" if it has not.
func lapseOf(r db.Reader, kind ProposalKind, tenant string, p *command.Proposal, ns int64) (string, error) {
	clock, err := loadClock(r)
	if err != nil {
		return "", err
	}
	switch left, err := hasProposerLeft(r, tenant, p); {
	case err != nil:
		return "", err
	case left:
		return lapsedProposerLeft, nil
	case clock.ResetToNs != 0 && (p.AtNs <= clock.ResetToNs || p.AtNs > ns): // its age is unknown
		return lapsedTimeReset, nil
	case !rule.IsLegacy(r, sinceProposalLife) && ns-p.AtNs >= int64(kind.Spec().TTL):
		return lapsedExpired, nil
	}
	return "", nil
}

// lapseOfProposal is lapseOf for a stored proposal. One that is approved, and not carried out yet, also lapses with its approver.
func lapseOfProposal(r db.Reader, open *command.OpenProposal, ns int64) (string, error) {
	why, err := lapseOf(r, kindOf(open), open.Home, proposalOf(open), ns)
	if err != nil || why != "" || open.Approval == nil || rule.IsLegacy(r, sinceProposalTable) {
		return why, err
	}
	if left, err := hasProposerLeft(r, open.Home, open.Approval); err != nil || !left {
		return "", err
	}
	return lapsedApproverLeft, nil
}

// hasProposerLeft reports whether the proposer was revoked, was disabled or lost a role after proposing.
func hasProposerLeft(r db.Reader, tenant string, p *command.Proposal) (bool, error) {
	if rule.IsLegacy(r, sinceProposalLife) {
		return false, nil
	}
	k := table.Key(tenant, p.By.GetId())
	c, err1 := db.LoadOptional[command.Client](r, table.Clients, k)
	u, err2 := db.LoadOptional[command.User](r, table.Users, k)
	hasLostRole := u.GetLapsedNs() != 0 && u.LapsedNs >= p.AtNs
	return c.GetRevokedNs() != 0 || u.GetDisabledNs() != 0 || hasLostRole, errors.Join(err1, err2)
}

// hasAdministratorLeft reports whether a platform administrator was revoked or disabled, or has lost the role.
// Requests on tenants check it on every read, at every version.
func hasAdministratorLeft(r db.Reader, tenant string, by *command.Actor) (bool, error) {
	k := table.Key(tenant, by.GetId())
	if c, err := db.Load[command.Client](r, table.Clients, k); !errors.Is(err, ErrNotFound) {
		return c.GetRevokedNs() != 0, err
	}
	u, err := db.LoadOptional[command.User](r, table.Users, k)
	return u != nil && !isPlatformAdmin(u), err
}

func isPlatformAdmin(u *command.User) bool {
	return u.DisabledNs == 0 && slices.Contains(u.Roles, PlatformAdmin)
}

// liveTenantIDs returns the tenants that are not deleted.
func liveTenantIDs(r db.Scanner) (ids []string) {
	r.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		ids = append(ids, string(k))
		return true
	})
	return slices.DeleteFunc(ids, func(tenant string) bool { return rule.IsTenantDeleted(r, tenant) })
}

// allProposals returns the proposals of all tenants, lapsed or not.
func allProposals(r db.Scanner) (all []*command.OpenProposal, _ error) {
	if rule.IsLegacy(r, sinceProposalTable) {
		return legacyProposalsToSweep(r)
	}
	for _, tenant := range liveTenantIDs(r) {
		own, err := openProposals(r, tenant)
		if err != nil {
			return nil, err
		}
		all = append(all, own...)
	}
	return all, nil
}

// dropLapsedProposals drops the proposals that have lapsed, each with an audit event.
func (a *applier) dropLapsedProposals() error {
	if rule.IsLegacy(a, sinceProposalLife) {
		return nil
	}

	all, err := allProposals(a)
	if err != nil {
		return err
	}
	for _, open := range all {
		if err := a.dropIfLapsed(open); err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) dropIfLapsed(open *command.OpenProposal) error {
	kind := kindOf(open)
	why, err := lapseOfProposal(a, open, a.MonotonicTime())
	if err != nil || why == "" {
		return err
	}

	defer func(own string) { a.Tenant = own }(a.Tenant)
	a.Tenant = open.Home
	if err := a.discardProposal(open); err != nil {
		return err
	}

	log := open.Home
	if kind.Spec().isOfCluster {
		log = audit.System
	}
	objectType, objectID := auditObjectOf(open)
	_, err = eventlog.Append(&a.Context, log, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.ConfigLapse),
		ObjectType: objectType,
		ObjectId:   objectID,
		Result:     string(audit.OK),
		Reason:     why,
		Facts:      map[string]string{"proposed_by": open.By.GetId()},
	})
	return err
}

// discardProposal removes a proposal of the applier's tenant that will never take effect, with its draft if it has one.
func (a *applier) discardProposal(open *command.OpenProposal) error {
	switch kindOf(open) {
	case ProposedRules, ProposedSettings:
		return a.discardPolicyChange(open)
	case ProposedTrust:
		return a.discardTrustVersion()
	case ProposedListVersion:
		return a.discardListVersion(open.Object)
	case ProposedImport:
		a.endProposal(nil, ProposedImport, open.Object)
		a.Del(table.CustomerImports, table.Key(a.Tenant, open.Object))
		return nil
	}
	return a.removeProposal(open)
}

// removeProposal is endProposal for a rule that changes nothing else in the proposal's row.
func (a *applier) removeProposal(open *command.OpenProposal) error {
	if rule.IsLegacy(a, sinceProposalTable) {
		return a.removeLegacyProposal(open)
	}
	a.Del(table.Proposals, keyOfProposal(open))
	return nil
}

// auditObjectOf returns what the event of a lapse names: the same as the event that has proposed it.
func auditObjectOf(open *command.OpenProposal) (objectType, id string) {
	switch kindOf(open) {
	case ProposedRules, ProposedSettings:
		return open.Kind, strconv.FormatUint(open.Policy.GetNumber(), 10)
	case ProposedRetention:
		return "retention", open.Home
	case ProposedTrust, ProposedBackup:
		return open.Kind, open.Object
	case ProposedListVersion, ProposedListUndo:
		return "list", open.Version
	case ProposedDetachment, ProposedUserDeletion:
		return "deletion", open.Object
	case ProposedDismissal:
		return "finding", open.Object
	case ProposedImport, ProposedImportUndo:
		return "import", open.Object
	case ProposedCanary, ProposedModelPromotion:
		return "models", open.Step.GetStep()
	}
	return "proposal", proposalID(open)
}

// voidLapsedVotes voids the votes on a case if one of the voters has left. Votes do not expire, because a case has its
// own deadline, and due diligence can take weeks.
func (a *applier) voidLapsedVotes(c *command.Case) error {
	for _, p := range votesAsProposals(c) {
		if left, err := hasProposerLeft(a, c.Tenant, p); err != nil {
			return err
		} else if left {
			a.revealVotes(c)
			a.addStep(c, &command.Step{Action: StepRevote, Reason: lapsedProposerLeft})
			return nil
		}
	}
	return nil
}
