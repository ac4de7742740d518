package rest

import (
	"cmp"
	"encoding/hex"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/models/packs"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func modelsResponse(s *models.Status) api.Models {
	out := api.Models{Stage: api.ModelStage(cmp.Or(s.Stage, string(api.ModelStageNone))), Revision: s.Revision, ChangedAt: optionalTime(s.ChangedNs),
		Active: *modelPackResponse(s.Active), Other: modelPackResponse(s.Other), Builtin: append([]string{}, s.Builtins...), Nodes: []api.ModelNode{},
		Percent: ptrOrNil(int(s.CanaryPercent)), P95Ms: optionalMilliseconds(s.CanaryBudgetNs), Deleting: s.Faces.Deleting,
		Recommendation: ptrOrNil(s.Recommendation), Next: s.Next}
	for _, n := range s.Nodes {
		one := api.ModelNode{Node: n.ID, Name: n.Name, Reachable: n.Reachable, Warning: ptrOrNil(n.Warning),
			EarlierRelease: ptrOrNil(n.Earlier), Packs: []api.ModelLoad{}}
		for _, l := range []packs.LoadState{n.Active, n.Other} {
			if l.Name != "" {
				one.Packs = append(one.Packs, api.ModelLoad{Pack: l.Name, Loaded: l.Loaded, Detail: ptrOrNil(l.Detail)})
			}
		}
		out.Nodes = append(out.Nodes, one)
	}
	if s.Retired != "" {
		out.Retired = &api.ModelRetired{Pack: s.Retired, FacesLost: s.FacesLost}
	}
	if s.Other == nil {
		return out
	}
	r := &api.ModelRecomputation{Finished: s.Faces.Finished(), Counting: s.Faces.Counting, Total: modelFacesResponse(s.Faces), Tenants: []api.ModelFaces{},
		PerSecond: ptrOrNil(s.Estimate.PerSecond), Problem: ptrOrNil(s.Estimate.Problem)}
	if !s.Estimate.End.IsZero() {
		r.EndsAt = new(s.Estimate.End.UTC())
	}
	for _, t := range s.Tenants {
		one := modelFacesResponse(t)
		one.TenantName = ptrOrNil(s.Names[t.Tenant])
		r.Tenants = append(r.Tenants, one)
	}
	out.Recomputation, out.Shadow, out.Canary = r, modelFiguresResponse(s.Figures.Shadow), modelFiguresResponse(s.Figures.Canary)
	if p := s.Proposal; p != nil {
		out.Proposal = &api.ModelProposal{Step: p.Step, Percent: ptrOrNil(int(p.Percent)), P95Ms: optionalMilliseconds(p.BudgetNs),
			Text: models.DescribeProposal(s.Models), ProposedBy: p.By.GetId(), ProposedAt: timeFromNs(p.AtNs)}
	}
	if b := s.Rollback; b != nil {
		out.Rollback = &api.ModelRollback{Reason: b.Reason, Node: b.Node, At: timeFromNs(b.AtNs)}
	}
	return out
}

func optionalMilliseconds(ns int64) *int64 { return ptrOrNil(time.Duration(ns).Milliseconds()) }

func modelPackResponse(p *command.ModelPack) *api.ModelPack {
	if p == nil {
		return nil
	}
	return &api.ModelPack{Name: p.Name, Model: p.Model, Dimension: int(p.Dimension), Sha256: ptrOrNil(hex.EncodeToString(p.Sha256)), Bytes: ptrOrNil(p.Size)}
}

func modelFacesResponse(p *state.TemplateProgress) api.ModelFaces {
	return api.ModelFaces{Tenant: ptrOrNil(p.Tenant), Faces: p.Faces, Done: p.Done, Waiting: p.Waiting, WithoutPicture: p.WithoutPicture,
		BlockedWithoutPicture: p.BlockedWithoutPicture, NeedOther: p.NeedOther, HeldNeedOther: p.HeldNeedOther, BlockedNeedOther: p.BlockedNeedOther}
}

// modelFiguresResponse returns nil if no session has been counted.
func modelFiguresResponse(f models.Figures) *api.ModelFigures {
	if f.Decided+f.Compared+f.Skipped+f.Errors == 0 {
		return nil
	}
	out := &api.ModelFigures{Decided: f.Decided, OverBudget: f.OverBudget, Errors: f.Errors, Compared: f.Compared, Skipped: f.Skipped, Different: f.Different,
		MatchOnlyActive: f.MatchOnlyActive, MatchOnlyNext: f.MatchOnlyNext, DuplicateOnlyActive: f.DuplicateOnlyActive, DuplicateOnlyNext: f.DuplicateOnlyNext,
		ScoreShift: f.ScoreShift, ActiveMs: f.ActiveTime.Milliseconds(), NextMs: f.NextTime.Milliseconds(), Outcomes: []api.ModelOutcomes{}}
	for _, o := range f.Outcomes {
		out.Outcomes = append(out.Outcomes, api.ModelOutcomes{Active: o.Active, Next: o.Next, Sessions: o.Sessions})
	}
	return out
}

func modelDryRunResponse(tenants []models.TenantDryRun, revision uint64) api.ModelDryRun {
	out := api.ModelDryRun{Revision: revision, Tenants: []api.ModelTenantDryRun{}}
	for _, t := range tenants {
		out.Tenants = append(out.Tenants, api.ModelTenantDryRun{Tenant: t.Tenant, Name: t.Name, Before: modelThresholdsResponse(t.Before),
			After: modelThresholdsResponse(t.After), Faces: t.Faces, FacesLeft: t.FacesLeft, Evidence: modelFiguresResponse(t.Evidence),
			Warnings: append([]string{}, t.Warnings...)})
	}
	return out
}

func modelThresholdsResponse(t models.Thresholds) api.ModelThresholds {
	convert := func(t models.Threshold) api.ModelThreshold {
		return api.ModelThreshold{Score: t.Score, Rate: t.Rate, Extrapolated: t.Extrapolated}
	}
	return api.ModelThresholds{Pack: t.Pack, Match: convert(t.Match), OtherPerson: convert(t.OtherPerson), Search: convert(t.Search)}
}
