package state

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strconv"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
)

// Kinds of policy that a tenant has.
const (
	Rules    = "rules"
	Settings = "settings"
)

const (
	// MaxPolicy is the maximum size of a sealed policy, in bytes. It must fit in a 256 KiB command.
	MaxPolicy = 192 << 10
	// maxUndoDepth is the number of versions that can be undone in a row.
	maxUndoDepth = 100
	// maxUnpublished is the number of proposals whose outcome is kept. It exceeds what the history lists.
	maxUnpublished = 100
	// sinceProofLayouts is the command version from which the layouts under an enabled proof need four eyes.
	sinceProofLayouts = 8
)

// loadPolicyStatus returns the row that tracks the active version of the tenant's rules or settings.
func (a *applier) loadPolicyStatus(kind string) (*command.Standing, error) {
	if _, err := a.LoadTenant(); err != nil {
		return nil, err
	}
	if kind != Rules && kind != Settings {
		return nil, rule.Refuse(Malformed)
	}
	s, err := db.Load[command.Standing](a, table.PolicyStatuses, table.Key(a.Tenant, kind))
	if errors.Is(err, ErrNotFound) {
		return &command.Standing{}, nil
	}
	return s, err
}

// changePolicy activates a version, or leaves it pending if it needs four-eyes approval. A later change
// replaces a pending one.
func (a *applier) changePolicy(p *command.ChangePolicy) error {
	s, err := a.loadPolicyStatus(p.Kind)
	if err != nil {
		return err
	}
	if s.Revision != p.Revision {
		return rule.Refuse(PolicyChanged)
	}
	next := &command.Proposal{Change: a.serial(a.Tenant), Number: p.Number, Undo: p.Undo, By: a.Actor, AtNs: a.ProposedAtNs}
	switch {
	case p.Policy != nil:
		if p.Undo || p.Policy.Tenant != a.Tenant || len(p.Policy.Sealed) == 0 || len(p.Policy.Sealed) > MaxPolicy || len(p.Policy.Sum) != sha256.Size {
			return rule.Refuse(Malformed)
		}
		if all := p.Policy.GetWebhooks().GetAll(); len(all) > outbox.MaxWebhooks ||
			slices.ContainsFunc(all, func(w *command.Webhook) bool { return !outbox.IsValidWebhook(&a.Context, w) }) {
			return rule.Refuse(Malformed)
		}
		if h := p.Policy.CoolingOffHours; h != 0 && (h < MinCoolingOffHours || h > MaxCoolingOffHours) || !areValidConnectors(p.Policy.Connectors) {
			return rule.Refuse(Malformed)
		}
		if days := p.Policy.StatisticsDays; days != 0 && (days < MinStatisticsDays || days > MaxStatisticsDays) {
			return rule.Refuse(Malformed)
		}
		s.Newest++
		p.Policy.Kind, p.Policy.Number, p.Policy.By, p.Policy.AtNs = p.Kind, s.Newest, a.Actor, a.ProposedAtNs
		if err := a.Store(table.Policies, policyKey(a.Tenant, p.Kind, s.Newest), p.Policy); err != nil {
			return err
		}
		next.Number = s.Newest
	case p.Undo && len(s.Before) == 0, !p.Undo && p.Number > s.Newest:
		return rule.Refuse(NoPolicy)
	case p.Undo:
		next.Number = s.Before[len(s.Before)-1]
	}
	a.Answer.Id = strconv.FormatUint(next.Number, 10)
	two, err := a.needsApproval(p.Kind, next.Number)
	if err != nil {
		return err
	}
	// Only the proposer can compare the layouts, which are sealed. The revision ties its answer to the active version.
	two = two || (p.ChangesProofLayouts && !rule.IsLegacy(a, sinceProofLayouts))
	two = (two || takesTwo(a, a.Tenant)) && !isFree(a, a.Tenant)
	acts := actionsForKind(p.Kind)
	replaced, err := a.takePolicyChange(s, p.Kind)
	if err != nil {
		return err
	}
	if u := FindUnpublished(s, replaced.GetChange()); u != nil {
		u.Replaced, u.ReplacedBy = true, next.Number
	}

	if two {
		open := policyProposal(a.Tenant, policyProposalKind(p.Kind), next)
		if err := a.propose(s, open); err != nil {
			return err
		}
		a.recordUnpublished(s, next, p.Policy != nil)
		a.setPolicyEvent(p.Kind, acts.propose, next)
		if takesTwo(a, a.Tenant) {
			a.answerWithProposal(proposalID(open))
		}
	} else {
		a.activatePolicy(s, next, nil)
		a.setPolicyEvent(p.Kind, acts.actionFor(next), next)
		if err := a.applySettings(p.Kind, s.Number, a.Actor); err != nil {
			return err
		}
	}
	return a.savePolicyStatus(p.Kind, s)
}

// recordUnpublished notes the pending proposal if its version has never been active, so that the history can tell it
// from published versions.
func (a *applier) recordUnpublished(s *command.Standing, w *command.Proposal, isNew bool) {
	if !rule.IsLegacy(a, sinceFourEyes) && (isNew || slices.ContainsFunc(s.Unpublished, func(u *command.Unpublished) bool { return u.Number == w.Number })) {
		s.Unpublished = append(s.Unpublished, &command.Unpublished{Change: w.Change, Number: w.Number})
		s.Unpublished = s.Unpublished[max(0, len(s.Unpublished)-maxUnpublished):]
	}
}

// PolicyProposalID returns the id of a pending change of a tenant's rules or settings.
func PolicyProposalID(tenant, kind string, waiting *command.Proposal) string {
	return proposalID(policyProposal(tenant, policyProposalKind(kind), waiting))
}

func policyProposalKind(policy string) ProposalKind {
	if policy == Rules {
		return ProposedRules
	}
	return ProposedSettings
}

func policyProposal(tenant string, kind ProposalKind, change *command.Proposal) *command.OpenProposal {
	return &command.OpenProposal{
		Kind:   kind.Spec().Name,
		Home:   tenant,
		Object: strconv.FormatUint(change.Change, 10),
		By:     change.By,
		AtNs:   change.AtNs,
		Policy: &command.Proposal{Change: change.Change, Number: change.Number, Undo: change.Undo},
	}
}

// takePolicyChange ends the proposal about the rules or settings, and returns it, or nil if there is none.
func (a *applier) takePolicyChange(s *command.Standing, policy string) (*command.Proposal, error) {
	kind := policyProposalKind(policy)
	open, err := a.findProposal(s, kind, anyObject)
	a.endProposal(s, kind, anyObject)
	return proposalOf(open), err
}

// discardPolicyChange keeps the proposed version in the history, as lapsed.
func (a *applier) discardPolicyChange(open *command.OpenProposal) error {
	s, err := db.Load[command.Standing](a, table.PolicyStatuses, table.Key(a.Tenant, open.Kind))
	if err != nil {
		return err
	}
	if u := FindUnpublished(s, open.Policy.GetChange()); u != nil {
		u.Lapsed = true
	}
	a.endProposal(s, kindOf(open), anyObject)
	return a.savePolicyStatus(open.Kind, s)
}

// FindUnpublished returns what became of a proposed change, or nil if its version was active at some time or the
// record is gone.
func FindUnpublished(s *command.Standing, change uint64) *command.Unpublished {
	if i := slices.IndexFunc(s.Unpublished, func(u *command.Unpublished) bool { return u.Change == change }); i >= 0 {
		return s.Unpublished[i]
	}
	return nil
}

// resolvePendingPolicy approves the pending change, subject to the four-eyes check, or drops it.
func (a *applier) resolvePendingPolicy(p *command.SettlePolicy) error {
	s, err := a.loadPolicyStatus(p.Kind)
	if err != nil {
		return err
	}
	next, err := a.takePolicyChange(s, p.Kind)
	if err != nil {
		return err
	}
	if next == nil || next.Change != p.Change {
		return rule.Refuse(NoChange)
	}
	a.Answer.Id = strconv.FormatUint(next.Number, 10)
	acts := actionsForKind(p.Kind)
	if !p.Approve {
		if u := FindUnpublished(s, next.Change); u != nil {
			u.Withdrawn = next.By.GetId() == a.Actor.GetId()
			u.Rejected = !u.Withdrawn
		}
		a.setPolicyEvent(p.Kind, acts.reject, next)
		return a.savePolicyStatus(p.Kind, s)
	}
	if rule.IsLegacy(a, sinceFourEyes) && a.isActorNewerThan(next.AtNs) {
		return rule.Refuse(OwnChange)
	}
	if err := a.requireFourEyes(policyProposalKind(p.Kind), next); err != nil {
		return err
	}
	a.activatePolicy(s, next, a.Actor)
	a.setPolicyEvent(p.Kind, acts.approve, next)
	done := &command.Event{
		Id:        a.DeriveEventID(0),
		Action:    string(acts.actionFor(next)),
		Result:    string(audit.OK),
		RequestId: a.Events[0].RequestId,
		Route:     a.Events[0].Route,
	}
	a.Events = append(a.Events, done)
	setPolicyObject(done, p.Kind, next)
	rule.AddFact(done, "proposed_by", next.By.GetId())
	if !rule.IsLegacy(a, sinceFourEyes) {
		done.PolicyVersion = a.Events[0].PolicyVersion
	}
	if err := a.applySettings(p.Kind, s.Number, nil); err != nil {
		return err
	}
	return a.savePolicyStatus(p.Kind, s)
}

// isActorNewerThan reports whether the actor is unknown or was created after time ns. It is the check that
// rules and settings had before sinceFourEyes.
func (a *applier) isActorNewerThan(ns int64) bool {
	if c, err := db.Load[command.Client](a, table.Clients, table.Key(a.Tenant, a.Actor.GetId())); err == nil {
		return c.CreatedNs > ns
	}
	u, err := db.Load[command.User](a, table.Users, table.Key(a.Tenant, a.Actor.GetId()))
	return err != nil || u.CreatedNs > ns
}

// needsApproval reports whether activating version n of the rules or settings needs four eyes.
// It compares versions, so an undo or a reactivation is judged like a new document.
func (a *applier) needsApproval(kind string, n uint64) (bool, error) {
	now, err := a.activeSettings()
	if err != nil || now.GetSecond() || kind != Settings || rule.IsLegacy(a, sinceFourEyes) {
		return now.GetSecond(), err
	}
	next, err := a.loadSettings(n)
	if err != nil {
		return false, err
	}
	if coolingOffPeriod(next) < coolingOffPeriod(now) || now.GetRefuseSameCreator() && !next.GetRefuseSameCreator() ||
		now.GetSecondForExactHits() && !next.GetSecondForExactHits() {
		return true, nil
	}
	if len(diffConnectors(now, next)) > 0 || !slices.Equal(now.GetProofsSum(), next.GetProofsSum()) {
		return true, nil
	}
	return a.disablesList(next.GetWithout())
}

// activeSettings returns the tenant's active settings, or nil if it uses the defaults.
func (a *applier) activeSettings() (*command.Policy, error) {
	s, err := a.loadPolicyStatus(Settings)
	if err != nil {
		return nil, err
	}
	return a.loadSettings(s.Number)
}

// loadSettings returns version n of the tenant's settings, or nil for version 0, the built-in defaults.
func (a *applier) loadSettings(n uint64) (*command.Policy, error) {
	if n == 0 {
		return nil, nil
	}
	return db.Load[command.Policy](a, table.Policies, policyKey(a.Tenant, Settings, n))
}

// applySettings updates the lists and webhooks for newly activated settings. alone is the actor who made the
// change without approval, or nil if it was approved.
func (a *applier) applySettings(kind string, n uint64, alone *command.Actor) error {
	if kind != Settings {
		return nil
	}
	p, err := a.loadSettings(n)
	if err != nil {
		return err
	}
	if alone == nil || hasSafeDefaults(a) { // Earlier versions logged them only at an approval.
		if err := a.logConnectorChanges(p); err != nil {
			return err
		}
	}
	if err := a.applyListExclusions(p.GetWithout(), alone); err != nil {
		return err
	}
	return outbox.Reconcile(&a.Context, p.GetWebhooks())
}

// activatePolicy makes the proposed version the active one and updates the undo history.
func (a *applier) activatePolicy(s *command.Standing, next *command.Proposal, approved *command.Actor) {
	if next.Undo {
		s.Before = s.Before[:max(0, len(s.Before)-1)]
	} else if next.Number != s.Number {
		s.Before = append(s.Before, s.Number)
		s.Before = s.Before[max(0, len(s.Before)-maxUndoDepth):]
	}
	s.Unpublished = slices.DeleteFunc(s.Unpublished, func(u *command.Unpublished) bool { return u.Number == next.Number })
	s.Number, s.SinceNs, s.By, s.Approved = next.Number, a.ProposedAtNs, next.By, approved
}

func (a *applier) savePolicyStatus(kind string, s *command.Standing) error {
	if err := a.noteRiskPeriod(kind, s); err != nil {
		return err
	}
	s.Revision = a.serial(a.Tenant)
	return a.Store(table.PolicyStatuses, table.Key(a.Tenant, kind), s)
}

// policyActions holds the audit actions for changes to one kind of policy.
type policyActions struct{ propose, approve, reject, activate, undo audit.Action }

func actionsForKind(kind string) policyActions {
	if kind == Rules {
		return policyActions{audit.RulesPropose, audit.RulesApprove, audit.RulesReject, audit.RulesActivate, audit.RulesRollback}
	}
	return policyActions{audit.ConfigPropose, audit.ConfigApprove, audit.ConfigReject, audit.ConfigActivate, audit.ConfigRollback}
}

func (c policyActions) actionFor(next *command.Proposal) audit.Action {
	if next.Undo {
		return c.undo
	}
	return c.activate
}

// setPolicyEvent fills in the action and object of the command's event, which the proposer cannot know in
// advance.
func (a *applier) setPolicyEvent(kind string, action audit.Action, next *command.Proposal) {
	e := a.Events[0]
	e.Action = string(action)
	setPolicyObject(e, kind, next)
}

func setPolicyObject(e *command.Event, kind string, next *command.Proposal) {
	e.ObjectType, e.ObjectId = kind, strconv.FormatUint(next.Number, 10)
}

func policyKey(tenant, kind string, n uint64) []byte {
	return table.Key(tenant, kind, table.Uint64Key(n))
}

// PolicyStatus returns which version of a tenant's rules or settings is active. Number 0 means the built-in
// defaults.
func (v *View) PolicyStatus(tenant, kind string) (*command.Standing, error) {
	s, err := db.Load[command.Standing](v, table.PolicyStatuses, table.Key(tenant, kind))
	if errors.Is(err, ErrNotFound) {
		return &command.Standing{}, nil
	}
	if err != nil {
		return nil, err
	}
	return s, showProposals(v, s, tenant, anyObject, policyProposalKind(kind))
}

// Policy returns one version of a tenant's rules or settings.
func (v *View) Policy(tenant, kind string, n uint64) (*command.Policy, error) {
	return db.Load[command.Policy](v, table.Policies, policyKey(tenant, kind, n))
}

// checkPolicies checks that no policy version is missing, including the active one.
func (c *checker) checkPolicies(tenant string) error {
	for _, kind := range []string{Rules, Settings} {
		s := rule.LoadOrNil[command.Standing](c, table.PolicyStatuses, tenant, kind)
		n := uint64(0)
		err := c.EachRow(table.Policies, append(table.Key(tenant, kind), 0), func(k, v []byte) error {
			n++
			p := &command.Policy{}
			if ok, err := c.Decode(table.Policies, k, v, p); !ok {
				return err
			}
			return c.Expect(string(policyKey(p.Tenant, p.Kind, p.Number)) == string(k) && p.Number == n,
				"policy", table.DescribeRow(table.Policies, k), "the policy's key does not match its content, or an earlier version is missing")
		})
		if err == nil {
			err = c.Expect(n == s.GetNewest() && s.GetNumber() <= n && s.GetWaiting().GetNumber() <= n,
				"policy", table.DescribeRow(table.PolicyStatuses, table.Key(tenant, kind)),
				"the policy status (active version %d) does not match the %d stored versions", s.GetNumber(), n)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
