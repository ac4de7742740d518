package session

import (
	"context"
	"encoding/json"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Result returns a verification's detailed result. It records the access in the audit log before it returns.
func (s *Service) Result(ctx context.Context, c access.Caller, session string) (json.RawMessage, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return nil, err
	}
	if err := checkVisible(c, row); err != nil {
		return nil, err
	}
	if state.IsMonitoring(row) {
		return s.monitoringResult(ctx, c, row)
	}
	result, err := state.Read(s.store.State, func(v *state.View) (*command.Result, error) { return v.Result(c.Tenant, row.Id) })
	switch {
	case row.State == state.Erased:
		return nil, records.ErasedError(row)
	case errors.Is(err, state.ErrNotFound):
		if row.State == state.Failed || row.State == state.Expired {
			return nil, problem.New(problem.NotFound, "the session is %s and has no result", row.State).WithAdvice("begin a new session")
		}
		return nil, problem.New(problem.NotDecided, "the session has no result yet: it is %s", row.State)
	case err != nil:
		return nil, err
	}
	u, _, err := s.store.Subject(c.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	b, err := proposal.OpenCompact(u, records.Place("results", "detail", row.Id), result.Detail)
	if err != nil {
		return nil, records.DamagedError(err, "the result of session "+row.Id)
	}
	seen := proposal.Event(c, audit.AccessResult, "session", row.Id)
	if err := s.store.AuditAccess(ctx, c, row.Subject, seen); err != nil {
		return nil, err
	}
	return s.redactResult(ctx, c, row, u, b)
}

// redactResult removes face candidates, screening hits and uncertain values from a result unless the caller is staff, and drops
// candidates that were erased since. It adds the expected and the current identity.
func (s *Service) redactResult(ctx context.Context, c access.Caller, row *command.Session, u *keys.Subject, detail []byte) (_ json.RawMessage, err error) {
	var kept struct {
		Document       json.RawMessage              `json:"document"`
		Outlines       records.Outlines             `json:"outlines,omitempty"`
		Face           json.RawMessage              `json:"face"`
		Likeness       *measurement.SearchResult    `json:"likeness,omitempty"`
		Screening      *screening.Result            `json:"screening,omitempty"`
		Print          json.RawMessage              `json:"print,omitempty"`
		Chip           *measurement.ChipReport      `json:"chip,omitempty"`
		Wallet         json.RawMessage              `json:"wallet,omitempty"`
		Challenge      json.RawMessage              `json:"challenge,omitempty"`
		Expected       measurement.ExpectedIdentity `json:"expected,omitzero"`
		EarlierSession string                       `json:"earlier_session,omitempty"`
		Identity       records.Identity             `json:"identity,omitzero"`
	}
	if err := json.Unmarshal(detail, &kept); err != nil {
		return nil, problem.New(problem.Damaged, "the result cannot be read").WithCause(err)
	}
	if kept.Expected, err = s.store.ExpectedIdentity(row); err != nil {
		return nil, err
	}
	history, err := s.store.History(u, c.Tenant, row.Id)
	if err != nil {
		return nil, err
	}
	kept.Identity = history.Current()
	if !IsStaff(c) {
		kept.Likeness, kept.Screening, kept.EarlierSession = nil, nil, ""
		x, err := s.loadSession(row)
		if err != nil {
			return nil, err
		}
		isRounded, err := s.GetsRounded(c)
		if err != nil {
			return nil, err
		}
		if mustRedact(c, x) || x.Decision == nil {
			kept.Face, err = redactFace(kept.Face)
		} else if isRounded {
			kept.Face, err = roundFace(kept.Face)
		}
		if err != nil {
			return nil, err
		}
		if kept.Chip != nil && (x.Decision == nil || x.Decision.Assurance.Document != measurement.ChipCheck) {
			if kept.Document, err = redactChip(kept.Document); err != nil {
				return nil, err
			}
		}
		if kept.Document, err = redactUncertain(kept.Document); err != nil {
			return nil, err
		}
		kept.Chip, kept.Challenge = nil, nil
		kept.Wallet = nil
	} else if kept.Screening, err = s.store.Hits(ctx, s.allHits, row, u); err != nil {
		return nil, err
	}
	if l := kept.Likeness; l != nil {
		if err := s.store.DropRemovedCandidates(c.Tenant, l); err != nil {
			return nil, err
		}
	}
	return json.Marshal(kept)
}
