package state

import (
	"cmp"
	"encoding/hex"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Steps of a model migration, after the import.
const (
	StepShadow   = "shadow"
	StepCanary   = "canary"  // needs four eyes
	StepPromote  = "promote" // needs four eyes
	StepWithdraw = "withdraw"
	StepRollback = "rollback"
	StepRetire   = "retire"
)

// A canary decides enough sessions to show a fault soon, and few enough to limit the damage.
const (
	MinCanaryPercent = 5
	MaxCanaryPercent = 10
)

// ModelsID is the id in the response to a command that changes the model packs.
const ModelsID = "models"

// importPack makes a pack the next one. Importing the next pack again changes nothing.
func (a *applier) importPack(p *command.ImportPack) error {
	m, err := LoadModels(a)
	if err != nil {
		return err
	}
	if m.Active == nil {
		m.Active = p.Active
	}
	a.Answer.Id = ModelsID
	switch {
	case !isValidPack(p.Pack) || !isValidPack(m.Active):
		return rule.Refuse(Malformed)
	case SamePack(p.Pack, m.Active):
		return rule.Refuse(PackActive)
	case SamePack(p.Pack, m.Other) && m.Stage != StagePromoted:
		a.Events = nil // no change, so no audit event
		return nil
	case m.Other != nil:
		return rule.Refuse(OtherPackInUse)
	case hasImports(a): // the migration would miss its faces
		return rule.Refuse(ImportUnfinished)
	case p.Pack.Name == m.Active.Name, p.Pack.Model == m.Active.Model && p.Pack.Dimension != m.Active.Dimension:
		return rule.Refuse(PackConflict) // results and settings refer to a pack by its name
	}
	if err := a.keepPack(p.Pack); err != nil {
		return err
	}
	m.Other, m.Stage, m.Retired, m.FacesLost = p.Pack, StageImported, "", 0
	a.setModelEvent(audit.ModelImport, m.Other)
	if err := a.saveModels(m); err != nil {
		return err
	}
	return a.beginRecomputation(m)
}

func isValidPack(p *command.ModelPack) bool {
	return rule.IsValidName(p.GetName()) && rule.IsValidName(p.Model) && p.Dimension > 0 && rule.IsHashOrEmpty(p.Sha256)
}

// changeModels takes one step of a migration. A step to the current stage changes nothing.
func (a *applier) changeModels(p *command.ChangeModels) error {
	m, err := LoadModels(a)
	if err != nil {
		return err
	}
	a.Answer.Id = ModelsID
	switch {
	case p.Revision != m.Revision:
		return rule.Refuse(ModelsChanged)
	case p.Step == StepCanary && (p.Percent < MinCanaryPercent || p.Percent > MaxCanaryPercent || p.BudgetNs < 0),
		p.Step != StepCanary && (p.Percent != 0 || p.BudgetNs != 0):
		return rule.Refuse(Malformed)
	case m.Other == nil:
		return rule.Refuse(WrongStage)
	case IsStepTaken(m, p):
		a.Events = nil
		return nil
	}
	switch p.Step {
	case StepShadow:
		return a.startShadow(m)
	case StepCanary, StepPromote:
		return a.proposeOrApproveStep(m, p)
	case StepWithdraw:
		return a.withdrawStep(m)
	case StepRollback:
		return a.rollBackModels(m, p.Reason)
	case StepRetire:
		return a.retirePack(m, p.Pack, p.Faces)
	}
	return rule.Refuse(Malformed)
}

// IsStepTaken reports whether a migration is already in the stage that a step leads to.
func IsStepTaken(m *command.Models, p *command.ChangeModels) bool {
	return p.Step == StepShadow && m.Stage == StageShadow ||
		p.Step == StepCanary && m.Stage == StageCanary && p.Percent == m.CanaryPercent && p.BudgetNs == m.CanaryBudgetNs ||
		p.Step == StepPromote && m.Stage == StagePromoted
}

func (a *applier) startShadow(m *command.Models) error {
	if m.Stage != StageImported {
		return rule.Refuse(WrongStage)
	}
	m.Stage = StageShadow
	a.setModelEvent(audit.ModelShadow, m.Other)
	return a.saveModels(m)
}

// proposeOrApproveStep records a canary or a promotion as proposed, or takes the step if another person has
// proposed exactly that. A proposer who repeats the command renews the proposal, so that a credential created
// since can approve it.
func (a *applier) proposeOrApproveStep(m *command.Models, p *command.ChangeModels) error {
	if m.Stage == StagePromoted {
		return rule.Refuse(WrongStage)
	}
	if rule.IsTenantDeleted(a, p.Tenant) { // its credentials and four-eyes settings are being removed
		return rule.Refuse(NoTenant)
	}
	if err := a.requireRecomputed(p.LockedTenants); err != nil {
		return err
	}
	pending, err := a.findModelStep(m)
	if err != nil {
		return err
	}
	own := a.newProposal(modelStepKind(p.Step), p.Tenant, m.Other.Name)
	own.Step = &command.ModelProposal{Step: p.Step, Percent: p.Percent, BudgetNs: p.BudgetNs}
	if pending != nil && !proto.Equal(pending.Step, own.Step) {
		return rule.Refuse(ProposalPending)
	}
	if p.Step == StepCanary {
		rule.AddFact(a.Events[0], "percent", strconv.Itoa(int(p.Percent)))
	}
	if p.BudgetNs != 0 {
		rule.AddFact(a.Events[0], "p95_budget", time.Duration(p.BudgetNs).String())
	}
	if isFree(a, p.Tenant) {
		pending = own
	} else if pending == nil || pending.By.GetId() == a.Actor.GetId() {
		own.AtNs = a.ProposedAtNs
		if err := a.propose(m, own); err != nil {
			return err
		}
		a.setModelEvent(audit.ModelPropose, m.Other)
		rule.AddFact(a.Events[0], "step", p.Step)
		return a.Store(table.Meta, table.MetaModels, m)
	}
	if err := a.requireFourEyesIn(modelStepKind(p.Step), p.Tenant, proposalOf(pending)); err != nil {
		return err
	}
	rule.AddFact(a.Events[0], "proposed_by", pending.By.GetId())
	if p.Step == StepCanary {
		if err := a.resetCanaryTrial(m); err != nil {
			return err
		}
		m.Stage, m.Rollback = StageCanary, nil
		a.setModelEvent(audit.ModelCanary, m.Other)
	} else {
		m.Active, m.Other, m.Stage = m.Other, m.Active, StagePromoted
		a.setModelEvent(audit.ModelActivate, m.Active)
		rule.AddFact(a.Events[0], "previous", m.Other.Name)
	}
	m.CanaryPercent, m.CanaryBudgetNs = p.Percent, p.BudgetNs
	return a.saveModels(m)
}

// requireFourEyesIn is requireFourEyes for a cluster-wide command. The credentials of platform administrators, and
// the settings that say when they count as independent, belong to a tenant.
func (a *applier) requireFourEyesIn(kind ProposalKind, tenant string, p *command.Proposal) error {
	defer func(own string) { a.Tenant = own }(a.Tenant)
	a.Tenant = tenant
	return a.requireFourEyes(kind, p)
}

func modelStepKind(step string) ProposalKind {
	if step == StepCanary {
		return ProposedCanary
	}
	return ProposedModelPromotion
}

// findModelStep returns the step that awaits approval, or nil. There is at most one.
func (a *applier) findModelStep(m *command.Models) (*command.OpenProposal, error) {
	canary, err1 := a.findProposal(m, ProposedCanary, anyObject)
	promotion, err2 := a.findProposal(m, ProposedModelPromotion, anyObject)
	return cmp.Or(canary, promotion), cmp.Or(err1, err2)
}

func (a *applier) withdrawStep(m *command.Models) error {
	open, err := a.findModelStep(m)
	if open == nil {
		return cmp.Or(err, rule.Refuse(NoChange))
	}
	a.setModelEvent(audit.ModelWithdraw, m.Other)
	rule.AddFact(a.Events[0], "step", open.Step.Step)
	rule.AddFact(a.Events[0], "proposed_by", open.By.GetId())
	return a.removeProposal(open)
}

// rollBackModels goes back one stage. A reason marks the rollback as automatic, which only ends a canary.
func (a *applier) rollBackModels(m *command.Models, reason string) error {
	if m.Stage == StageImported || reason != "" && m.Stage != StageCanary {
		return rule.Refuse(WrongStage)
	}
	rule.AddFact(a.Events[0], "from", m.Stage)
	switch m.Stage {
	case StageCanary:
		m.Stage, m.CanaryPercent, m.CanaryBudgetNs = StageShadow, 0, 0
	case StageShadow:
		m.Stage = StageImported
	case StagePromoted:
		m.Active, m.Other, m.Stage = m.Other, m.Active, StageImported
	}
	a.setModelEvent(audit.ModelRollback, m.Other)
	if reason != "" {
		m.Rollback = &command.ModelRollback{Reason: reason, Node: a.Proposer, AtNs: a.ProposedAtNs, Revision: a.Index}
		rule.AddFact(a.Events[0], "automatic", reason)
	}
	return a.saveModels(m)
}

// retirePack drops the pack that is not active. The actor must name it, because a rollback or an import by someone
// else changes which pack that is. confirmed is the number of faces that may be lost with it.
func (a *applier) retirePack(m *command.Models, name string, confirmed uint64) error {
	switch {
	case name != m.Other.Name:
		return rule.Refuse(ModelsChanged)
	case m.Stage == StageCanary:
		return rule.Refuse(WrongStage)
	}
	lost, err := a.retireTemplates(m, confirmed)
	if err != nil {
		return err
	}
	a.setModelEvent(audit.ModelRetire, m.Other)
	rule.AddFact(a.Events[0], "faces_lost", strconv.FormatUint(lost, 10))
	a.dropPack(m.Other)
	a.dropTrials()
	m.Retired, m.FacesLost = name, lost
	m.Other, m.Stage, m.Rollback = nil, "", nil
	return a.saveModels(m)
}

// saveModels stores a change of the packs or the stage. A pending proposal was made for the earlier revision, and lapses.
func (a *applier) saveModels(m *command.Models) error {
	m.Revision = a.Index
	m.ChangedNs = a.ProposedAtNs
	a.endProposal(m, ProposedCanary, anyObject)
	a.endProposal(m, ProposedModelPromotion, anyObject)
	return a.Store(table.Meta, table.MetaModels, m)
}

// setModelEvent fills in the action and the pack of the command's event, which depend on the state.
func (a *applier) setModelEvent(action audit.Action, p *command.ModelPack) {
	e := a.Events[0]
	e.Action, e.ObjectType, e.ObjectId = string(action), "model_pack", p.Name
	rule.AddFact(e, "model", p.Model)
	if len(p.Sha256) > 0 {
		rule.AddFact(e, "sha256", hex.EncodeToString(p.Sha256))
	}
}
