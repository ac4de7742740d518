package console

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const modelsPath = "/console/models"

func (v *requestContext) modelsPage() (*ui.Models, error) {
	s, err := v.Migration.Status(v.ctx())
	if err != nil {
		return nil, err
	}
	login, err := v.currentLogin()
	if err != nil {
		return nil, err
	}
	p := &ui.Models{
		Stage:     s.Stage,
		Summary:   describeStage(s.Models),
		Next:      s.NextInConsole,
		Note:      toSentence(s.Recommendation),
		Revision:  s.Revision,
		Packs:     []ui.ModelPack{modelPackView("Active", s.Active)},
		Proposal:  v.modelProposalView(s),
		MayImport: s.Other == nil && !s.Faces.Deleting,
		Builtins:  s.Builtins,
		Confirmed: login.HasRecentStepUp(v.Now()),
	}
	if s.Other != nil {
		role := "Next"
		if s.Stage == state.StagePromoted {
			role = "Previous"
		}
		f := s.Faces
		p.Packs, p.Other, p.Lost = append(p.Packs, modelPackView(role, s.Other)), s.Other.Name, f.NeedOther
		p.Progress = &ui.Recomputation{Finished: f.Finished(), Counting: f.Counting, Faces: f.Faces, Done: f.Done, Waiting: f.Waiting,
			WithoutPicture: f.WithoutPicture, BlockedWithoutPicture: f.BlockedWithoutPicture,
			PerSecond: s.Estimate.PerSecond, End: s.Estimate.End, Problem: toSentence(s.Estimate.Problem)}
		p.Figures = append(modelFiguresView("Shadow", s.Figures.Shadow), modelFiguresView("Canary", s.Figures.Canary)...)
	}
	for _, n := range s.Nodes {
		row := ui.ModelNode{Name: n.Name, Warning: n.Warning}
		for _, l := range []packs.LoadState{n.Active, n.Other}[:len(p.Packs)] {
			row.Missing = append(row.Missing, l.Detail)
		}
		p.Nodes = append(p.Nodes, row)
	}
	if r := s.Rollback; r != nil {
		p.Rollback = &ui.ModelRollback{Reason: r.Reason, At: timeFromNs(r.AtNs)}
	}
	return p, nil
}

func describeStage(m *command.Models) string {
	active, other := m.Active.Name, m.Other.GetName()
	switch m.Stage {
	case state.StageImported:
		return fmt.Sprintf("Imported: %s decides nothing yet.", other)
	case state.StageShadow:
		return fmt.Sprintf("Shadow: %s repeats verifications, and decides none.", other)
	case state.StageCanary:
		return fmt.Sprintf("Canary: %s decides %d %% of the sessions.", other, m.CanaryPercent)
	case state.StagePromoted:
		return fmt.Sprintf("Promoted: %s decides. You can still roll back to %s.", active, other)
	}
	if m.Retired != "" {
		return fmt.Sprintf("The cluster uses %s. %s was retired; faces that stopped being searchable: %d.", active, m.Retired, m.FacesLost)
	}
	return fmt.Sprintf("The cluster uses %s. No migration is in progress.", active)
}

func modelPackView(role string, p *command.ModelPack) ui.ModelPack {
	return ui.ModelPack{Role: role, Name: p.Name, SHA256: hex.EncodeToString(p.Sha256), Dimension: int(p.Dimension)}
}

func (v *requestContext) modelProposalView(s *models.Status) *ui.ModelProposal {
	p := s.Proposal
	if p == nil {
		return nil
	}
	kind := map[bool]state.ProposalKind{true: state.ProposedModelPromotion, false: state.ProposedCanary}[p.Step == state.StepPromote]
	return &ui.ModelProposal{
		Step:     p.Step,
		Text:     models.DescribeProposal(s.Models),
		By:       s.ProposerName(v.Staff.Name),
		At:       timeFromNs(p.AtNs),
		Own:      p.By.GetId() == v.who.Client,
		WhyNot:   v.whyNotApprove(kind, ""),
		Percent:  int64(p.Percent),
		BudgetMs: time.Duration(p.BudgetNs).Milliseconds(),
	}
}

// modelFiguresView returns a table of the figures, or none if no session has been counted.
func modelFiguresView(name string, f models.Figures) []ui.ModelFigures {
	if f.Decided+f.Compared+f.Skipped+f.Errors == 0 {
		return nil
	}
	out := ui.ModelFigures{Name: name}
	add := func(name, format string, args ...any) {
		out.Rows = append(out.Rows, ui.Pair{Name: name, Value: fmt.Sprintf(format, args...)})
	}
	if f.Decided > 0 {
		add("Decided by the canary", "%d, of which %d over the time budget", f.Decided, f.OverBudget)
	}
	add("Sessions with another outcome", "%d of %d (%d more were skipped)", f.Different, f.Compared, f.Skipped)
	for _, o := range f.Outcomes {
		if o.Active != o.Next {
			add(fmt.Sprintf("… %s instead of %s", o.Next, o.Active), "%d", o.Sessions)
		}
	}
	add("Errors of the new pack", "%d", f.Errors)
	add("Only one pack matched the faces", "old %d, new %d", f.MatchOnlyActive, f.MatchOnlyNext)
	add("Only one pack found a known face", "old %d, new %d", f.DuplicateOnlyActive, f.DuplicateOnlyNext)
	add("Score shift", "%+.2f powers of ten of the FMR", f.ScoreShift)
	add("Mean time", "old %d ms, new %d ms", f.ActiveTime.Milliseconds(), f.NextTime.Milliseconds())
	return []ui.ModelFigures{out}
}

func (v *requestContext) showPromotion() error {
	tenants, revision, err := v.Migration.DryRun(v.ctx())
	if err != nil {
		return err
	}
	s, err := v.Migration.Status(v.ctx())
	if err != nil {
		return err
	}
	p := &ui.Promotion{Pack: s.Other.GetName(), Revision: revision, Proposal: v.modelProposalView(s)}
	for _, t := range tenants {
		one := ui.TenantDryRun{Name: t.Name, ID: t.Tenant, Before: t.Before.Pack, After: t.After.Pack, Faces: t.Faces, FacesLeft: t.FacesLeft,
			Figures: modelFiguresView("Decisions with the new pack", t.Evidence), Thresholds: []ui.Comparison{
				compareThresholds("Match", "FMR", t.Before.Match, t.After.Match),
				compareThresholds("Other person", "FMR", t.Before.OtherPerson, t.After.OtherPerson),
				compareThresholds("Search", "FPIR", t.Before.Search, t.After.Search),
			}}
		for _, w := range t.Warnings {
			one.Warnings = append(one.Warnings, toSentence(w))
		}
		p.Tenants = append(p.Tenants, one)
	}
	return v.render("Promotion", p)
}

func compareThresholds(name, rate string, before, after models.Threshold) ui.Comparison {
	describe := func(t models.Threshold) string {
		text := fmt.Sprintf("%.3f (%s %.2g %%", t.Score, rate, 100*t.Rate)
		if t.Extrapolated {
			text += ", extrapolated"
		}
		return text + ")"
	}
	return ui.Comparison{Name: name, This: describe(before), Other: describe(after)}
}

// uploadPack imports a file. A confirmation page cannot carry a file, so the page asks for the step-up before it
// offers the form.
func (v *requestContext) uploadPack() error {
	return v.finishModelStep(v.ReceivePack(v.w, v.r, v.who, new(cmp.Or(v.typed("key"), rand.Text()))))
}

func (v *requestContext) importBuiltinPack() error {
	from := models.Source{Name: v.r.PostForm.Get("name")}
	return v.finishModelStep(v.Migration.Import(v.ctx(), v.who, from, func(string) (*proposal.Idempotency, error) { return v.idem, nil }))
}

// takeModelStep returns the handler of a step's form. It needs step-up authentication.
func takeModelStep(name string) handler {
	return requireStepUp(func(v *requestContext) error {
		var err error
		number := func(field string, bits int) uint64 {
			n, failed := strconv.ParseUint(cmp.Or(strings.TrimSpace(v.r.PostForm.Get(field)), "0"), 10, bits)
			if failed != nil {
				err = problem.New(problem.BadValue, "%s must be a whole number", field).WithField(field)
			}
			return n
		}
		step := models.Step{Name: name, Revision: number("revision", 64), Pack: v.r.PostForm.Get("pack"), Faces: number("faces", 64)}
		if step.Revision == 0 { // it would apply to whatever the state is now
			err = problem.New(problem.BadValue, "the form does not say which revision it showed").WithAdvice("use the buttons on this page")
		}
		if name == state.StepCanary || name == state.StepPromote || name == state.StepWithdraw {
			step.ProposedNs = new(int64(number("proposed", 63)))
		}
		if name == state.StepCanary {
			step.Percent, step.Budget = int(number("percent", 31)), time.Duration(number("p95_ms", 31))*time.Millisecond
		}
		if err == nil {
			err = v.Migration.Take(v.ctx(), v.who, step, v.idem)
		}
		return v.finishModelStep(err)
	})
}

// finishModelStep returns to the page of the models, which shows the new stage.
func (v *requestContext) finishModelStep(cause error) error {
	if cause == nil {
		return v.redirect(modelsPath)
	}
	return cause
}
