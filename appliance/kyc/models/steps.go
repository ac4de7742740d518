package models

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxBudget limits a canary's p95 budget. No customer waits that long.
const maxBudget = 10 * time.Minute

// Step is a request for one step of a migration.
type Step struct {
	Name string // state.StepShadow and so on
	// Revision is the revision that the caller has seen. If it is 0, the step applies to the current one.
	Revision uint64
	// Percent and Budget belong to a canary. If they are 0, an approval takes those of the pending proposal, and a
	// proposal takes the defaults.
	Percent int
	Budget  time.Duration
	// ProposedNs, if set, is the time of the proposal that the caller has seen, or 0 if it has seen none. A button
	// that offers to propose a step therefore never approves one.
	ProposedNs *int64
	// Pack names the pack to retire.
	Pack string
	// Faces is the number of customers' faces that a retirement may remove.
	Faces uint64
}

// Take takes a step. The first request for a canary or a promotion only proposes it; the same request by a second
// person carries it out.
func (s *Service) Take(ctx context.Context, c access.Caller, step Step, idem *proposal.Idempotency) error {
	switch {
	case step.Percent != 0 && (step.Percent < state.MinCanaryPercent || step.Percent > state.MaxCanaryPercent):
		return problem.New(problem.BadValue, "percent must be between %d and %d", state.MinCanaryPercent, state.MaxCanaryPercent).WithField("percent")
	case step.Budget < 0 || step.Budget > maxBudget:
		return problem.New(problem.BadValue, "the p95 budget must be between 1 ms and %.0f minutes", maxBudget.Minutes()).WithField("p95_ms")
	case step.Name == state.StepRetire && step.Pack == "":
		return problem.New(problem.BadValue, "name the pack to retire").WithField("pack")
	}
	now, err := s.readForChange(ctx)
	if err != nil {
		return err
	}
	if replay, err := proposal.LookupReplay(s.Store.State, c.Client, idem); replay != nil || err != nil {
		return err
	}
	if step.ProposedNs != nil && *step.ProposedNs != now.Proposal.GetAtNs() {
		return problem.New(problem.ClusterState, "the pending proposal has changed in the meantime").WithAdvice("look at it, and decide again")
	}
	p := step.command(now.Models, c.Tenant)
	if p.Step == state.StepCanary || p.Step == state.StepPromote {
		p.LockedTenants = s.lockedTenants(now)
	}
	if err := s.checkNodes(now, p); err != nil {
		return err
	}
	// The state machine sets the action, because it depends on who has proposed what.
	a, err := s.Store.Propose(ctx, clusterWide(c), command.Type_CHANGE_MODELS, p, idem, proposal.Event(c, audit.ModelPropose, packObject, now.Other.GetName()))
	if a.GetRefusal() == "" {
		return err
	}
	now, failed := s.read()
	if failed != nil {
		return failed
	}
	return explainRefusal(now, step, state.Refusal(a.Refusal), err)
}

// lockedTenants returns the tenants whose faces wait because they are locked. One tenant must not hold up the others.
func (s *Service) lockedTenants(now snapshot) (all []string) {
	for _, p := range now.tenants {
		if p.Waiting > 0 && s.Store.IsLocked(p.Tenant) {
			all = append(all, p.Tenant)
		}
	}
	return all
}

// waitingInLockedTenants returns the part of the total's waiting faces that no step waits for.
func (s *Service) waitingInLockedTenants(now snapshot) (faces uint64) {
	for _, p := range now.tenants {
		if !p.Test && s.Store.IsLocked(p.Tenant) {
			faces += p.Waiting
		}
	}
	return faces
}

// command returns the step's command, with the defaults filled in.
func (step Step) command(m *command.Models, tenant string) *command.ChangeModels {
	p := &command.ChangeModels{Step: step.Name, Revision: step.Revision, Percent: uint32(step.Percent), BudgetNs: int64(step.Budget),
		Pack: step.Pack, Faces: step.Faces, Tenant: tenant}
	if p.Revision == 0 {
		p.Revision = m.Revision
	}
	if p.Step != state.StepCanary {
		return p
	}
	percent, budget := max(m.CanaryPercent, state.MinCanaryPercent), m.CanaryBudgetNs
	if m.Proposal.GetStep() == state.StepCanary {
		percent, budget = m.Proposal.Percent, m.Proposal.BudgetNs
	}
	if p.Percent == 0 {
		p.Percent = percent
	}
	if p.BudgetNs == 0 {
		p.BudgetNs = budget
	}
	return p
}

// checkNodes refuses to let a pack decide that the nodes have not loaded. A rollback is urgent, so one node is
// enough for it.
func (s *Service) checkNodes(now snapshot, p *command.ChangeModels) error {
	if now.Other == nil || state.IsStepTaken(now.Models, p) {
		return nil
	}
	promoted := now.Stage == state.StagePromoted
	lacking, loaded := s.nodesWithout(now.Other)
	if !promoted && (p.Step == state.StepCanary || p.Step == state.StepPromote) && len(lacking) > 0 || promoted && p.Step == state.StepRollback && loaded == 0 {
		return problem.New(problem.ClusterState, "the pack %s is not loaded on %s", now.Other.Name, strings.Join(lacking, ", ")).
			WithAdvice("'gatehouse models status' shows the cause; try again when it is loaded")
	}
	return nil
}

// nodesWithout names the reachable nodes that have not loaded a pack, and counts those that have.
func (s *Service) nodesWithout(pack *command.ModelPack) (lacking []string, loaded int) {
	for _, n := range s.nodes() {
		switch {
		case !n.Reachable:
		case n.Has(pack):
			loaded++
		default:
			lacking = append(lacking, n.Name)
		}
	}
	return lacking, loaded
}

// adviceSecondPerson tells an administrator who the approver can be.
const adviceSecondPerson = "ask another platform administrator to approve it"

// explainRefusal adds the migration's names and numbers to a refusal. cause is its general form.
func explainRefusal(now snapshot, step Step, r state.Refusal, cause error) error {
	refuse := func(format string, args ...any) *problem.Problem {
		return problem.New(problem.ClusterState, format, args...)
	}
	var general *problem.Problem
	switch {
	case !errors.As(cause, &general):
	case r == state.WrongStage && now.Other == nil:
		return refuse("no model migration is in progress").WithAdvice("start one with 'gatehouse models import'")
	case now.Other == nil:
	case r == state.ModelsChanged && step.Name == state.StepRetire && step.Pack != now.Other.Name:
		return refuse("%.80q was not retired: %s is active, and only %s can be retired", step.Pack, now.Active.Name, now.Other.Name).
			WithAdvice("look at 'gatehouse models status', and decide again").WithField("pack")
	case r == state.NoChange:
		return problem.New(problem.NotFound, "no canary or promotion is proposed").
			WithAdvice("nothing needs to be withdrawn; 'gatehouse models rollback' undoes a step that was approved")
	case r == state.WrongStage:
		return refuse("%s is not possible in the stage %s", step.Name, now.Stage).WithAdvice(map[string]string{
			state.StageImported: "the next pack decides nothing; " + now.retireCommand("") + " abandons it",
			state.StageCanary:   "end the canary first, with 'gatehouse models rollback'",
			state.StagePromoted: "'gatehouse models rollback' goes back to the previous pack, and " + now.retireCommand("") + " finishes the migration",
		}[now.Stage])
	case r == state.ProposalPending && now.Proposal != nil:
		return problem.New(problem.ProposalPending, "%s awaits approval", DescribeProposal(now.Models)).
			WithAdvice("approve exactly that, or run 'gatehouse models withdraw' first")
	case r == state.ApproverTooNew, r == state.ApproverRelated:
		return general.WithAdvice(adviceSecondPerson)
	case r == state.Recomputing && !now.total.Counting:
		return refuse("%d of %d stored faces still wait for their new template", now.total.Waiting, now.total.Faces).WithAdvice(general.Advice())
	case r == state.BlocklistNeedsPack:
		return refuse("blocklist entries that only %s can find: %s", now.Other.Name, now.describeBlocked()).WithAdvice(adviceBlocklist)
	case r == state.OnHold:
		return problem.New(problem.OnHold, "faces under a legal hold that only %s can find: %d", now.Other.Name, now.total.HeldNeedOther).
			WithAdvice("keep both packs until the holds have ended; 'gatehouse hold list' shows a tenant's holds")
	case r == state.FacesNeedPack:
		return refuse("faces that only %s can find, and that would stop being searchable for good: %d", now.Other.Name, now.total.NeedOther).
			WithAdvice("to accept that, confirm the number: " + now.retireCommand(now.loseFacesFlag())).WithField("faces")
	}
	return cause
}

// retireCommand quotes the command that retires the other pack.
func (now snapshot) retireCommand(flags string) string {
	return "'gatehouse models retire " + now.Other.Name + flags + "'"
}

func (now snapshot) loseFacesFlag() string {
	return fmt.Sprintf(" --lose-faces %d", now.total.NeedOther)
}

const adviceBlocklist = "in each of these tenants, 'gatehouse blocklist list' marks the entries; compliance staff add the person again " +
	"from a picture ('gatehouse blocklist add'), and then remove the marked entry ('gatehouse blocklist remove')"

// describeBlocked counts, for each tenant, the blocklist entries that prevent a retirement.
func (now snapshot) describeBlocked() string {
	var all []string
	for _, t := range now.tenants {
		if !t.Test && t.BlockedNeedOther > 0 {
			all = append(all, fmt.Sprintf("%d in tenant %s (%s)", t.BlockedNeedOther, now.names[t.Tenant], t.Tenant))
		}
	}
	return strings.Join(all, ", ")
}

// DescribeProposal names the pending step, which must exist.
func DescribeProposal(m *command.Models) string {
	p := m.Proposal
	if p.Step == state.StepPromote {
		return "the promotion of " + m.Other.Name
	}
	text := fmt.Sprintf("a canary of %s on %d %% of the sessions", m.Other.Name, p.Percent)
	if p.BudgetNs != 0 {
		text += fmt.Sprintf(" with a p95 budget of %v", time.Duration(p.BudgetNs))
	}
	return text
}

// DryRun returns what a promotion would change for each tenant, and the revision for which that holds.
func (s *Service) DryRun(ctx context.Context) (_ []TenantDryRun, revision uint64, err error) {
	now, err := s.readForChange(ctx)
	if err != nil {
		return nil, 0, err
	}
	if now.Other == nil || now.Stage == state.StagePromoted {
		return nil, 0, explainRefusal(now, Step{Name: state.StepPromote}, state.WrongStage, proposal.Refusal(state.WrongStage))
	}
	tenants, err := s.Rollout.DryRun(ctx)
	return tenants, now.Revision, err
}

// RollBackCanary ends the canary of a revision in the node's name. reason says what was measured; it is shown in
// the status, the alarm and the audit log. It is no error if that canary has ended already, because several nodes may
// notice the same fault.
func RollBackCanary(ctx context.Context, p *proposal.Proposer, revision uint64, reason string) error {
	a, err := p.Propose(ctx, access.Caller{}, command.Type_CHANGE_MODELS, &command.ChangeModels{Step: state.StepRollback, Revision: revision, Reason: reason},
		nil, proposal.Event(access.Caller{}, audit.ModelRollback, "model_pack", ""))
	if state.Refusal(a.GetRefusal()) == state.ModelsChanged {
		return nil
	}
	return err
}
