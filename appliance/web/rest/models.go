package rest

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (s *Server) getModels(r *request) (*api.Models, error) {
	status, err := s.Migration.Status(r.ctx)
	if err != nil {
		return nil, err
	}
	out := modelsResponse(status)
	if p := out.Proposal; p != nil {
		p.ProposerName, p.Own = status.ProposerName(s.Staff.Name), p.ProposedBy == r.who.Client
	}
	return &out, nil
}

func (s *Server) getModelDryRun(r *request) (*api.ModelDryRun, error) {
	tenants, revision, err := s.Migration.DryRun(r.ctx)
	if err != nil {
		return nil, err
	}
	return new(modelDryRunResponse(tenants, revision)), nil
}

func (s *Server) importModels(r *request) (*api.Models, error) {
	if err := checkIdempotencyKey(r.key); err != nil {
		return nil, err
	}
	if err := s.ReceivePack(r.w, r.Request, r.who, r.key); err != nil {
		return nil, err
	}
	return s.getModels(r)
}

// ReceivePack imports the model pack that a multipart form names or contains. The file is streamed, so it must be
// the last part.
func (s *Server) ReceivePack(w http.ResponseWriter, r *http.Request, c access.Caller, key *api.IdempotencyKey) error {
	limitBody(w, r, packs.MaxPackSize+FormOverhead)
	parts, err := newFormReader(r)
	if err != nil {
		return err
	}
	from, file, err := readPackForm(parts)
	if err != nil {
		return err
	}
	err = s.Migration.Import(r.Context(), c, from, func(pack string) (*proposal.Idempotency, error) {
		return s.idempotencyKey(c, key, requestHash(r, []byte(pack)))
	})
	if file != nil && file.err != nil && file.err != io.EOF { // it says more than the import's own error
		return file.err
	}
	if err != nil || file == nil || file.err == io.EOF {
		return err
	}
	return wrapFormError(parts.drain()) // a repeated request; some clients read no response before they have sent it all
}

// readPackForm reads a form up to the start of its file, if it has one.
func readPackForm(parts *formReader) (from models.Source, file *lastPart, err error) {
	said := map[string]string{}
	for file == nil {
		next, err := parts.next()
		if errors.Is(err, io.EOF) {
			if err := parts.drain(); err != nil {
				return from, nil, wrapFormError(err)
			}
			break
		}
		if err != nil {
			return from, nil, err
		}
		if next.FormName() == "file" {
			file = &lastPart{part: next, form: parts}
			from.File = file
		} else if err := readText(said, next, "name", "sha256"); err != nil {
			return from, nil, err
		}
	}
	from.Name = strings.TrimSpace(said["name"])
	if sum := strings.TrimSpace(said["sha256"]); sum != "" {
		if from.SHA256, err = hex.DecodeString(sum); err != nil || len(from.SHA256) != sha256.Size {
			return from, nil, problem.New(problem.BadValue, "sha256 must be 64 hexadecimal digits").WithField("sha256")
		}
	}
	return from, file, nil
}

// lastPart reads a part that must end its form. It reports io.EOF only once the whole body has arrived.
type lastPart struct {
	part io.Reader
	form *formReader
	err  error
}

func (p *lastPart) Read(b []byte) (n int, err error) {
	if p.err != nil {
		return 0, p.err
	}
	if n, err = p.part.Read(b); err == io.EOF {
		p.err = p.finish()
	} else {
		p.err = wrapFormError(err)
	}
	return n, p.err
}

func (p *lastPart) finish() error {
	switch _, err := p.form.next(); {
	case err == nil:
		return problem.New(problem.Malformed, "the file must be the last part of the form").WithField("file")
	case !errors.Is(err, io.EOF):
		return err
	}
	if err := p.form.drain(); err != nil {
		return wrapFormError(err)
	}
	return io.EOF
}

func (s *Server) shadowModels(r *request, in api.ModelStep) (*api.Models, error) {
	return s.takeModelStep(r, models.Step{Name: state.StepShadow, Revision: opt.Value(in.Revision)})
}

func (s *Server) promoteModels(r *request, in api.ModelStep) (*api.Models, error) {
	return s.takeModelStep(r, models.Step{Name: state.StepPromote, Revision: opt.Value(in.Revision)})
}

func (s *Server) withdrawModels(r *request, in api.ModelStep) (*api.Models, error) {
	return s.takeModelStep(r, models.Step{Name: state.StepWithdraw, Revision: opt.Value(in.Revision)})
}

func (s *Server) rollBackModels(r *request, in api.ModelStep) (*api.Models, error) {
	return s.takeModelStep(r, models.Step{Name: state.StepRollback, Revision: opt.Value(in.Revision)})
}

func (s *Server) canaryModels(r *request, in api.ModelCanary) (*api.Models, error) {
	ms := max(-1, min(opt.Value(in.P95Ms), math.MaxInt32)) // so that the product cannot overflow
	return s.takeModelStep(r, models.Step{Name: state.StepCanary, Revision: opt.Value(in.Revision), Percent: opt.Value(in.Percent),
		Budget: time.Duration(ms) * time.Millisecond})
}

func (s *Server) retireModels(r *request, in api.ModelRetirement) (*api.Models, error) {
	return s.takeModelStep(r, models.Step{Name: state.StepRetire, Revision: opt.Value(in.Revision), Pack: in.Pack, Faces: opt.Value(in.Faces)})
}

// takeModelStep takes a step of a migration, and returns the status afterwards.
func (s *Server) takeModelStep(r *request, step models.Step) (*api.Models, error) {
	// The revision is not part of the hash: a client that repeats its request reads the new one first.
	if err := r.checkKeyOf(fmt.Append(nil, step.Percent, step.Budget, step.Faces, " ", step.Pack)); err != nil {
		return nil, err
	}
	if err := s.Migration.Take(r.ctx, r.who, step, r.idem); err != nil {
		return nil, err
	}
	return s.getModels(r)
}

func modelsResponse(s *models.Status) api.Models {
	out := api.Models{Stage: api.ModelStage(cmp.Or(s.Stage, string(api.ModelStageNone))), Revision: s.Revision, ChangedAt: opt.Time(s.ChangedNs),
		Active: *modelPackResponse(s.Active), Other: modelPackResponse(s.Other), Builtin: append([]string{}, s.Builtins...), Nodes: []api.ModelNode{},
		Percent: opt.Of(int(s.CanaryPercent)), P95Ms: optionalMilliseconds(s.CanaryBudgetNs), Deleting: s.Faces.Deleting,
		Recommendation: opt.Of(s.Recommendation), Next: s.Next}
	for _, n := range s.Nodes {
		one := api.ModelNode{Node: n.ID, Name: n.Name, Reachable: n.Reachable, Warning: opt.Of(n.Warning),
			Packs: []api.ModelLoad{}}
		for _, l := range []packs.LoadState{n.Active, n.Other} {
			if l.Name != "" {
				one.Packs = append(one.Packs, api.ModelLoad{Pack: l.Name, Loaded: l.Loaded, Detail: opt.Of(l.Detail)})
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
		PerSecond: opt.Of(s.Estimate.PerSecond), Problem: opt.Of(s.Estimate.Problem)}
	if !s.Estimate.End.IsZero() {
		r.EndsAt = new(s.Estimate.End.UTC())
	}
	for _, t := range s.Tenants {
		one := modelFacesResponse(t)
		one.TenantName = opt.Of(s.Names[t.Tenant])
		r.Tenants = append(r.Tenants, one)
	}
	out.Recomputation, out.Shadow, out.Canary = r, modelFiguresResponse(s.Figures.Shadow), modelFiguresResponse(s.Figures.Canary)
	if p := s.Proposal; p != nil {
		out.Proposal = &api.ModelProposal{Step: p.Step, Percent: opt.Of(int(p.Percent)), P95Ms: optionalMilliseconds(p.BudgetNs),
			Text: models.DescribeProposal(s.Models), ProposedBy: p.By.GetId(), ProposedAt: timeFromNs(p.AtNs)}
	}
	if b := s.Rollback; b != nil {
		out.Rollback = &api.ModelRollback{Reason: b.Reason, Node: b.Node, At: timeFromNs(b.AtNs)}
	}
	return out
}

func optionalMilliseconds(ns int64) *int64 { return opt.Of(time.Duration(ns).Milliseconds()) }

func modelPackResponse(p *command.ModelPack) *api.ModelPack {
	if p == nil {
		return nil
	}
	return &api.ModelPack{Name: p.Name, Model: p.Model, Dimension: int(p.Dimension), Sha256: opt.Of(hex.EncodeToString(p.Sha256)), Bytes: opt.Of(p.Size)}
}

func modelFacesResponse(p *state.TemplateProgress) api.ModelFaces {
	return api.ModelFaces{Tenant: opt.Of(p.Tenant), Faces: p.Faces, Done: p.Done, Waiting: p.Waiting, WithoutPicture: p.WithoutPicture,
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
