package session

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"gatehouse/appliance/act"
	"gatehouse/appliance/decide"
	"gatehouse/appliance/problem"
	"gatehouse/appliance/screen"
	"gatehouse/appliance/screen/match"
	"gatehouse/appliance/verify"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Screened gives whom the lists named that a session's person could be, with what people have
// said of it since; nil where the tenant had no lists.
func (s *Service) Screened(ctx context.Context, tenant, session string) (*screen.Result, error) {
	row, err := s.session(tenant, session)
	if err != nil {
		return nil, err
	}
	u, _, err := s.subject(tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	var result *command.Result
	err = s.State.View(func(v *state.View) (err error) {
		if result, err = v.Result(tenant, session); !errors.Is(err, state.ErrNotFound) {
			return err
		}
		all, err := v.EarlierResults(tenant, session) // other pictures were asked for, and did not come
		if len(all) > 0 {
			result = all[len(all)-1]
		}
		return err
	})
	if err != nil || result == nil {
		return nil, err
	}
	b, err := u.Open(place("results", "detail", session), result.Detail)
	if err != nil {
		return nil, damaged(err, "the result of session "+session)
	}
	defer clear(b)
	return s.hits(ctx, row, u, b)
}

// hits of a result's detail, and those since. Whom people may yet approve is compared again
// now: the lists may have changed while the session was rejected or waited for a picture, and
// a result has room for some alerts only.
func (s *Service) hits(ctx context.Context, row *command.Session, u *keys.Subject, detail []byte) (*screen.Result, error) {
	var kept struct {
		Document  *document.Document
		Screening *screen.Result
	}
	if err := json.Unmarshal(detail, &kept); err != nil {
		return nil, damaged(err, "the result of session "+row.Id)
	}
	all, err := s.Screening.Since(row.Tenant, row.Id, u, kept.Screening)
	if err != nil {
		return nil, damaged(err, "the hits of session "+row.Id)
	}
	if row.State == state.InReview {
		now, err := s.Screening.Search(ctx, row.Tenant, row.Subject, verify.Holder(kept.Document))
		if err != nil {
			return nil, err
		}
		if now != nil {
			all = cmp.Or(all, &screen.Result{Names: now.Names, Lists: now.Lists}).With(now.Hits...)
			if all.Missing = now.Missing; len(now.Names) > 0 {
				all.Current = now.Versions()
			}
		}
	}
	return all, s.Screening.Judged(row.Tenant, row.Subject, all)
}

// Cleared checks that screening allows the approval of a session in review, and returns the
// list versions that the approval must name. While a list is active, the session needs a
// name, and each of its alerts must have been judged a false positive.
func (s *Service) Cleared(ctx context.Context, tenant, session string) (*command.Screened, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	r, err := s.Screened(ctx, tenant, session)
	switch {
	case err != nil || r == nil:
		return nil, err
	case r.Missing == screen.Unloaded:
		return nil, problem.New(problem.Unavailable, "the screening lists could not be loaded, so nobody can be approved now").To("try again in a minute; the node's log has the cause")
	case r.Alerts() > 0:
		return nil, problem.New(problem.CaseClosed, "a screening list could name this person").To("say of each entry whether it is somebody else; if it is this person, reject the case")
	}
	return r.Current, nil
}

// ListsChanged reports whether a command was refused because a list was activated after its
// name had been screened. The caller screens the name again and retries.
func ListsChanged(err error) bool {
	var r act.Refused
	return errors.As(err, &r) && r.Refusal == state.ScreenAgain
}

// HitTriage says how a tenant wants hits on its lists decided.
func (s *Service) HitTriage(tenant string) (*command.Triage, error) {
	p, err := s.Policies.Of(tenant)
	if err != nil {
		return nil, err
	}
	return Triage(p.Rules.Triage(decide.Reason{Code: screen.HitReason, Escalate: true})), nil
}

// Holder of a decided session's document, by whom screening lists are searched.
func (s *Service) Holder(tenant, session string) (q match.Query, err error) {
	row, err := s.session(tenant, session)
	if err != nil {
		return q, err
	}
	u, _, err := s.subject(tenant, row.Subject)
	if err != nil {
		return q, err
	}
	var result *command.Result
	if err := s.State.View(func(v *state.View) (err error) { result, err = v.Result(tenant, session); return err }); err != nil {
		return q, err
	}
	b, err := u.Open(place("results", "detail", session), result.Detail)
	if err != nil {
		return q, damaged(err, "the result of session "+session)
	}
	defer clear(b)
	var kept struct{ Document *document.Document }
	if err := json.Unmarshal(b, &kept); err != nil {
		return q, damaged(err, "the result of session "+session)
	}
	return verify.Holder(kept.Document), nil
}
