package rest

import (
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// defaultTrialPeriod is how far back a draft is tested against past sessions if the request gives no time.
const defaultTrialPeriod = 30 * 24 * time.Hour

func policyResponse(d *policy.Document) api.Policy {
	s := d.Standing
	out := api.Policy{Version: int64(d.Number), Document: d.Text, CreatedBy: ptrOrNil(d.By), Current: int64(s.Number), Since: optionalTime(s.SinceNs),
		ApprovedBy: ptrOrNil(s.Approved.GetId()), Revision: int64(s.Revision), Earlier: []api.PolicyVersion{}}
	if !d.At.IsZero() {
		out.CreatedAt = &d.At
	}
	if w := s.Waiting; w != nil {
		out.Waiting = &api.PolicyWaiting{Change: int64(w.Change), Version: int64(w.Number), ProposedBy: w.By.GetId(), ProposedAt: timeFromNs(w.AtNs)}
	}
	for _, v := range d.Earlier {
		out.Earlier = append(out.Earlier, api.PolicyVersion{Version: int64(v.Number), CreatedAt: v.At, CreatedBy: v.By})
	}
	return out
}

func writePolicy(w http.ResponseWriter) func(*policy.Document, error) error {
	return func(d *policy.Document, err error) error {
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, policyResponse(d))
	}
}

// optionalUint converts an optional number, clamping negative values to 0.
func optionalUint(n *int64) *uint64 {
	if n == nil {
		return nil
	}
	u := uint64(max(0, *n))
	return &u
}

func (s *Server) getPolicy(w http.ResponseWriter, r *http.Request, kind string, version *int64) {
	s.handle(w, r, func(c access.Caller) error {
		return writePolicy(w)(s.Policies.Get(r.Context(), c, kind, optionalUint(version)))
	})
}

func (s *Server) changePolicy(w http.ResponseWriter, r *http.Request, kind string, key *api.IdempotencyKey) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.PolicyRequest
		hash, err := readJSONLimit(r, &in, maxPolicy)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, hash)
		if err != nil {
			return err
		}
		return writePolicy(w)(s.Policies.Change(r.Context(), c, kind, []byte(in.Document), optionalUint(in.Seen), idem))
	})
}

func (s *Server) undoPolicy(w http.ResponseWriter, r *http.Request, kind string, key *api.IdempotencyKey) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.PolicyUndo
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, hash)
		if err != nil {
			return err
		}
		return writePolicy(w)(s.Policies.Restore(r.Context(), c, kind, optionalUint(in.Version), optionalUint(in.Seen), idem))
	})
}

func (s *Server) approvePolicy(w http.ResponseWriter, r *http.Request, kind string, key *api.IdempotencyKey) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.PolicyApproval
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, hash)
		if err != nil {
			return err
		}
		return writePolicy(w)(s.Policies.ResolveChange(r.Context(), c, kind, uint64(max(0, in.Change)), in.Approve, idem))
	})
}

func (s *Server) dryRunPolicy(w http.ResponseWriter, r *http.Request, kind string, key *api.IdempotencyKey) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.PolicyTrialRequest
		hash, err := readJSONLimit(r, &in, maxPolicy)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, hash)
		if err != nil {
			return err
		}
		q := session.DryRunQuery{After: s.Now().Add(-defaultTrialPeriod), None: in.CheckOnly != nil && *in.CheckOnly}
		if in.CreatedAfter != nil {
			q.After = *in.CreatedAfter
		}
		if in.CreatedBefore != nil {
			q.Before = *in.CreatedBefore
		}
		if q.Last, err = decodeCursor(in.Cursor); err != nil {
			return err
		}
		t, err := s.Sessions.DryRun(r.Context(), c, kind, []byte(in.Document), q, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, trialResponse(t))
	})
}

func trialResponse(t *session.DryRunResult) api.PolicyTrial {
	out := api.PolicyTrial{Changes: []api.PolicyChange{}, Cases: t.Examples, Sessions: t.Looked, Differences: []api.PolicyDifference{}}
	for _, c := range t.Changes {
		out.Changes = append(out.Changes, api.PolicyChange{Path: c.Path, Was: ptrOrNil(c.Was), Is: ptrOrNil(c.Is)})
	}
	for _, d := range t.Differences {
		out.Differences = append(out.Differences,
			api.PolicyDifference{Session: d.Session, CreatedAt: d.At, Was: api.DecisionOutcome(d.Was), Is: api.DecisionOutcome(d.Is),
				Reasons: d.Codes, Reviewed: ptrOrNil(api.DecisionOutcome(d.Reviewed))})
	}
	if !t.Back.IsZero() {
		out.LookedBackTo = &t.Back
	}
	if t.Last != "" {
		out.Next = ptrOrNil(encodeCursor(t.Last))
	}
	return out
}

func (s *Server) GetRules(w http.ResponseWriter, r *http.Request, params api.GetRulesParams) {
	s.getPolicy(w, r, state.Rules, params.Version)
}

func (s *Server) ChangeRules(w http.ResponseWriter, r *http.Request, params api.ChangeRulesParams) {
	s.changePolicy(w, r, state.Rules, params.IdempotencyKey)
}

func (s *Server) TryRules(w http.ResponseWriter, r *http.Request, params api.TryRulesParams) {
	s.dryRunPolicy(w, r, state.Rules, params.IdempotencyKey)
}

func (s *Server) UndoRules(w http.ResponseWriter, r *http.Request, params api.UndoRulesParams) {
	s.undoPolicy(w, r, state.Rules, params.IdempotencyKey)
}

func (s *Server) ApproveRules(w http.ResponseWriter, r *http.Request, params api.ApproveRulesParams) {
	s.approvePolicy(w, r, state.Rules, params.IdempotencyKey)
}

func (s *Server) GetSettings(w http.ResponseWriter, r *http.Request, params api.GetSettingsParams) {
	s.getPolicy(w, r, state.Settings, params.Version)
}

func (s *Server) ChangeSettings(w http.ResponseWriter, r *http.Request, params api.ChangeSettingsParams) {
	s.changePolicy(w, r, state.Settings, params.IdempotencyKey)
}

func (s *Server) TrySettings(w http.ResponseWriter, r *http.Request, params api.TrySettingsParams) {
	s.dryRunPolicy(w, r, state.Settings, params.IdempotencyKey)
}

func (s *Server) UndoSettings(w http.ResponseWriter, r *http.Request, params api.UndoSettingsParams) {
	s.undoPolicy(w, r, state.Settings, params.IdempotencyKey)
}

func (s *Server) ApproveSettings(w http.ResponseWriter, r *http.Request, params api.ApproveSettingsParams) {
	s.approvePolicy(w, r, state.Settings, params.IdempotencyKey)
}

func usageResponse(u *session.Usage) api.Usage {
	out := api.Usage{VerificationsLastMinute: int64(u.LastMinute), Bytes: int64(u.Bytes), Quota: api.Quota{
		VerificationsPerMinute: ptrOrNil(int64(u.Quota.PerMinute)), Bytes: ptrOrNil(int64(u.Quota.Bytes)),
		Faces: ptrOrNil(int64(u.Quota.Faces)), ReservedPercent: ptrOrNil(int64(u.Quota.Reserved))}}
	if u.Faces >= 0 {
		faces := int64(u.Faces)
		out.Faces = &faces
	}
	return out
}

func (s *Server) GetUsage(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		u, err := s.Sessions.Usage(r.Context(), c.Tenant)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, usageResponse(u))
	})
}

func (s *Server) SetQuota(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.Quota
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if err := s.Admin.SetQuota(r.Context(), c, tenant, optionalUint(in.VerificationsPerMinute), optionalUint(in.Bytes),
			optionalUint(in.Faces), optionalUint(in.ReservedPercent)); err != nil {
			return err
		}
		u, err := s.Sessions.Usage(r.Context(), tenant)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, usageResponse(u))
	})
}
