package state

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// Everything that awaits a second person has one life cycle. It is approved (requireFourEyes), rejected or replaced,
// or else it lapses: after ProposalTTL, or as soon as its proposer is revoked, is disabled or loses a role. A lapsed
// proposal is refused at once, and is then dropped with an audit event.

// sinceProposalLife is the version from which all proposals lapse. Before it, only model steps, requests on tenants
// and undos of lists do, each in its own way.
const sinceProposalLife = 6

// ProposalTTL is how long a proposal waits for its approval. It spans a weekend, and is short enough that a forgotten
// proposal does not let one person make a change months later.
const ProposalTTL = 72 * time.Hour

// Causes of a lapse, as the audit log gives them.
const (
	lapsedExpired      = "expired"
	lapsedProposerLeft = "proposer_left"
	lapsedTimeReset    = "time_reset"
)

// lapseOf returns why a proposal by a credential of the tenant has lapsed at time ns, or "" if it has not.
func lapseOf(r reader, tenant string, p *command.Proposal, ns int64) (string, error) {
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
	case metaUint64(r, metaVersion) >= sinceProposalLife && ns-p.AtNs >= int64(ProposalTTL):
		return lapsedExpired, nil
	}
	return "", nil
}

// hasProposerLeft reports whether the proposer was revoked, was disabled or lost a role after proposing.
func hasProposerLeft(r reader, tenant string, p *command.Proposal) (bool, error) {
	if metaUint64(r, metaVersion) < sinceProposalLife {
		return false, nil
	}
	k := key(tenant, p.By.GetId())
	c, err1 := loadOptional[command.Client](r, clients, k)
	u, err2 := loadOptional[command.User](r, users, k)
	return c.GetRevokedNs() != 0 || u.GetDisabledNs() != 0 || u.GetLapsedNs() != 0 && u.LapsedNs >= p.AtNs, errors.Join(err1, err2)
}

// IsPending reports whether p exists and can still be approved.
func (v *View) IsPending(tenant string, p *command.Proposal) bool {
	if p == nil {
		return false
	}
	why, err := lapseOf(v, tenant, p, v.Time())
	return why == "" && err == nil // the approval reports a damaged row
}

// hasAdministratorLeft reports whether a platform administrator was revoked or disabled, or has lost the role.
// Model steps and requests on tenants check it on every read, at every version.
func hasAdministratorLeft(r reader, tenant string, by *command.Actor) (bool, error) {
	k := key(tenant, by.GetId())
	if c, err := load[command.Client](r, clients, k); !errors.Is(err, ErrNotFound) {
		return c.GetRevokedNs() != 0, err
	}
	u, err := loadOptional[command.User](r, users, k)
	return u != nil && !isPlatformAdmin(u), err
}

func isPlatformAdmin(u *command.User) bool {
	return u.DisabledNs == 0 && slices.Contains(u.Roles, PlatformAdmin)
}

// pending is a proposal that is stored in a row of its own kind.
type pending struct {
	*command.Proposal
	tenant       string // of the proposer
	kind, object string
	clusterWide  bool
	drop         func(*applier) error // with the applier set to the tenant
}

// pendingProposals returns the stored proposals of all tenants and of the cluster. Votes and reversals are too many to
// list: voidLapsedVotes and judgeHit check them when the second person acts. openTenantRequests drops its own.
func pendingProposals(r scanner) (all []pending, err error) {
	var ids []string
	r.scan(tenants, nil, nil, func(k, _ []byte) bool { ids = append(ids, string(k)); return true })
	for _, tenant := range ids {
		if isTenantDeleted(r, tenant) {
			continue
		}
		for _, of := range []func(scanner, string) ([]pending, error){pendingPolicies, pendingRetention, pendingTrust, pendingLists, pendingDeletions,
			pendingCustomerImports} {
			found, err := of(r, tenant)
			if err != nil {
				return nil, err
			}
			all = append(all, found...)
		}
	}
	m, err1 := loadOptional[command.Models](r, meta, metaModels)
	if p := m.GetProposal(); p != nil {
		all = append(all, pending{&command.Proposal{By: p.By, AtNs: p.AtNs}, p.Tenant, "models", p.Step, true, func(a *applier) error {
			m.Proposal = nil
			return a.store(meta, metaModels, m)
		}})
	}
	b, err2 := loadOptional[command.BackupProposal](r, meta, metaBackupProposal)
	if b != nil {
		all = append(all, pending{&command.Proposal{By: b.By, AtNs: b.AtNs}, b.Home, "backup", b.Id, true, func(a *applier) error {
			a.del(meta, metaBackupProposal)
			return nil
		}})
	}
	return all, errors.Join(err1, err2)
}

func pendingPolicies(r scanner, tenant string) (all []pending, err error) {
	for _, kind := range []string{Rules, Settings} {
		s, err := loadOptional[command.Standing](r, policyStatuses, key(tenant, kind))
		if err != nil {
			return nil, err
		}
		if w := s.GetWaiting(); w != nil {
			all = append(all, pending{w, tenant, kind, strconv.FormatUint(w.Number, 10), false, func(a *applier) error {
				if u := FindUnpublished(s, w.Change); u != nil {
					u.Lapsed = true
				}
				s.Waiting = nil
				return a.savePolicyStatus(kind, s)
			}})
		}
	}
	return all, nil
}

func pendingRetention(r scanner, tenant string) ([]pending, error) {
	row, err := loadRetention(r, tenant)
	if err != nil || row.Next == nil || row.ApprovedBy != nil {
		return nil, err
	}
	return []pending{{&command.Proposal{By: row.ProposedBy, AtNs: row.ProposedNs}, tenant, "retention", tenant, false, func(a *applier) error {
		clearProposal(row)
		return a.store(retentions, key(tenant), row)
	}}}, nil
}

func pendingTrust(r scanner, tenant string) ([]pending, error) {
	t, err := load[command.Tenant](r, tenants, key(tenant))
	v := t.GetTrustWaiting()
	if v == nil {
		return nil, err
	}
	return []pending{{&command.Proposal{By: v.By, AtNs: v.AtNs}, tenant, "trust", v.Id, false, func(a *applier) error {
		a.deleteTrustVersion(v)
		t.TrustWaiting = nil
		return a.store(tenants, key(tenant), t)
	}}}, nil
}

func pendingLists(r scanner, tenant string) (all []pending, err error) {
	r.scan(lists, tenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var l *command.List
		if l, err = load[command.List](r, lists, k); err != nil {
			return false
		}
		if v := l.Waiting; v.GetSecond() {
			all = append(all, pending{&command.Proposal{By: v.ImportedBy, AtNs: v.ImportedNs}, tenant, "list", v.Id, false, func(a *applier) error {
				a.deleteListVersion(v)
				l.Waiting = nil
				return a.saveList(l)
			}})
		}
		if l.Undo != nil {
			all = append(all, pending{l.Undo, tenant, "list", l.Active.GetId(), false, func(a *applier) error {
				l.Undo = nil
				return a.saveList(l)
			}})
		}
		return true
	})
	return all, err
}

// dropLapsedProposals drops the proposals that have lapsed, each with an audit event.
func (a *applier) dropLapsedProposals() error {
	if !a.isVersionActive(sinceProposalLife) {
		return nil
	}
	all, err := pendingProposals(a)
	if err != nil {
		return err
	}
	defer func(own string) { a.Tenant = own }(a.Tenant)
	for _, p := range all {
		why, err := lapseOf(a, p.tenant, p.Proposal, a.monotonicTime())
		if err != nil {
			return err
		}
		if why == "" {
			continue
		}
		log := p.tenant
		if a.Tenant = p.tenant; p.clusterWide {
			log = audit.System
		}
		if err := p.drop(a); err != nil {
			return err
		}
		if _, err := a.appendEvent(log, &command.Event{Id: a.deriveEventID(0), Action: string(audit.ConfigLapse), ObjectType: p.kind, ObjectId: p.object,
			Result: string(audit.OK), Reason: why, Facts: map[string]string{"proposed_by": p.By.GetId()}}); err != nil {
			return err
		}
	}
	return nil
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
