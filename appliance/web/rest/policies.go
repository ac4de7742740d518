package rest

import (
	"cmp"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// defaultTrialPeriod is how far back a draft is tested against past sessions if the request gives no time.
const defaultTrialPeriod = 30 * 24 * time.Hour

func policyResult(d *policy.Document, err error) (*api.Policy, error) {
	if err != nil {
		return nil, err
	}
	s := d.Standing
	out := &api.Policy{Version: int64(d.Number), Document: d.Text, CreatedBy: opt.Of(d.By), Current: int64(s.Number), Since: opt.Time(s.SinceNs),
		ApprovedBy: opt.Of(s.Approved.GetId()), Revision: int64(s.Revision), Earlier: []api.PolicyVersion{}}
	out.CreatedAt = opt.If(d.At, !d.At.IsZero())
	if w := s.Waiting; w != nil {
		out.Waiting = &api.PolicyWaiting{Change: int64(w.Change), Version: int64(w.Number), ProposedBy: w.By.GetId(), ProposedAt: timeFromNs(w.AtNs)}
	}
	for _, v := range d.Earlier {
		out.Earlier = append(out.Earlier, api.PolicyVersion{Version: int64(v.Number), CreatedAt: v.At, CreatedBy: v.By})
	}
	return out, nil
}

// optionalUint converts an optional number, clamping negative values to 0.
func optionalUint(n *int64) *uint64 {
	if n == nil {
		return nil
	}
	u := uint64(max(0, *n))
	return &u
}

func (s *Server) dryRunPolicy(r *request, kind string, in api.PolicyTrialRequest) (*api.PolicyTrial, error) {
	q := session.DryRunQuery{After: *cmp.Or(in.CreatedAfter, new(s.Now().Add(-defaultTrialPeriod))), Before: opt.Value(in.CreatedBefore),
		None: opt.Value(in.CheckOnly)}
	var err error
	if q.Last, err = decodeCursor(in.Cursor); err != nil {
		return nil, err
	}
	t, err := s.Sessions.DryRun(r.ctx, r.who, kind, []byte(in.Document), q, r.idem)
	if err != nil {
		return nil, err
	}
	return new(trialResponse(t)), nil
}

func trialResponse(t *session.DryRunResult) api.PolicyTrial {
	out := api.PolicyTrial{Changes: []api.PolicyChange{}, Cases: t.Examples, Sessions: t.Looked, Differences: []api.PolicyDifference{}}
	for _, c := range t.Changes {
		out.Changes = append(out.Changes, api.PolicyChange{Path: c.Path, Was: opt.Of(c.Was), Is: opt.Of(c.Is)})
	}
	for _, d := range t.Differences {
		out.Differences = append(out.Differences,
			api.PolicyDifference{Session: d.Session, CreatedAt: d.At, Was: api.DecisionOutcome(d.Was), Is: api.DecisionOutcome(d.Is),
				Reasons: d.Codes, Reviewed: opt.Of(api.DecisionOutcome(d.Reviewed))})
	}
	out.LookedBackTo = opt.If(t.Back, !t.Back.IsZero())
	out.Next = opt.Of(encodeCursor(t.Last))
	return out
}

func (s *Server) getRules(r *request, params api.GetRulesParams) (*api.Policy, error) {
	return policyResult(s.Policies.Get(r.ctx, r.who, state.Rules, optionalUint(params.Version)))
}

func (s *Server) changeRules(r *request, in api.PolicyRequest) (*api.Policy, error) {
	return policyResult(s.Policies.Change(r.ctx, r.who, state.Rules, []byte(in.Document), optionalUint(in.Seen), r.idem))
}

func (s *Server) tryRules(r *request, in api.PolicyTrialRequest) (*api.PolicyTrial, error) {
	return s.dryRunPolicy(r, state.Rules, in)
}

func (s *Server) undoRules(r *request, in api.PolicyUndo) (*api.Policy, error) {
	return policyResult(s.Policies.Restore(r.ctx, r.who, state.Rules, optionalUint(in.Version), optionalUint(in.Seen), r.idem))
}

func (s *Server) approveRules(r *request, in api.PolicyApproval) (*api.Policy, error) {
	return policyResult(s.Policies.ResolveChange(r.ctx, r.who, state.Rules, uint64(max(0, in.Change)), in.Approve, r.idem))
}

func (s *Server) getSettings(r *request, params api.GetSettingsParams) (*api.Policy, error) {
	return policyResult(s.Policies.Get(r.ctx, r.who, state.Settings, optionalUint(params.Version)))
}

func (s *Server) changeSettings(r *request, in api.PolicyRequest) (*api.Policy, error) {
	return policyResult(s.Policies.Change(r.ctx, r.who, state.Settings, []byte(in.Document), optionalUint(in.Seen), r.idem))
}

func (s *Server) trySettings(r *request, in api.PolicyTrialRequest) (*api.PolicyTrial, error) {
	return s.dryRunPolicy(r, state.Settings, in)
}

func (s *Server) undoSettings(r *request, in api.PolicyUndo) (*api.Policy, error) {
	return policyResult(s.Policies.Restore(r.ctx, r.who, state.Settings, optionalUint(in.Version), optionalUint(in.Seen), r.idem))
}

func (s *Server) approveSettings(r *request, in api.PolicyApproval) (*api.Policy, error) {
	return policyResult(s.Policies.ResolveChange(r.ctx, r.who, state.Settings, uint64(max(0, in.Change)), in.Approve, r.idem))
}

func usageResult(u *session.Usage, err error) (*api.Usage, error) {
	if err != nil {
		return nil, err
	}
	out := &api.Usage{VerificationsLastMinute: int64(u.LastMinute), Bytes: int64(u.Bytes), Quota: api.Quota{
		VerificationsPerMinute: opt.Of(int64(u.Quota.PerMinute)), Bytes: opt.Of(int64(u.Quota.Bytes)),
		Faces: opt.Of(int64(u.Quota.Faces)), ReservedPercent: opt.Of(int64(u.Quota.Reserved))}}
	if u.Faces >= 0 {
		faces := int64(u.Faces)
		out.Faces = &faces
	}
	return out, nil
}

func (s *Server) getUsage(r *request) (*api.Usage, error) {
	return usageResult(s.Sessions.Usage(r.ctx, r.who.Tenant))
}

func (s *Server) setQuota(r *request, tenant string, in api.Quota) (*api.Usage, error) {
	if err := s.Admin.SetQuota(r.ctx, r.who, tenant, optionalUint(in.VerificationsPerMinute), optionalUint(in.Bytes),
		optionalUint(in.Faces), optionalUint(in.ReservedPercent)); err != nil {
		return nil, err
	}
	return usageResult(s.Sessions.Usage(r.ctx, tenant))
}
