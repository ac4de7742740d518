package screening

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
)

// ReadVersion parses a version from its stored files, as a node does after a restart.
func (s *Service) ReadVersion(ctx context.Context, tenant string, v *command.ListVersion) (*list.List, error) {
	return s.readVersion(ctx, tenant, v)
}

// Preload loads the active lists, as a node does every minute.
func (s *Service) Preload(ctx context.Context) error { return s.preloadLists(ctx) }

// Rescreen finishes the runs of all lists.
func (s *Service) Rescreen(ctx context.Context) error { return s.Walks.Finish(ctx, s.RescreeningJobs) }

// RescreenFully advances every tenant's full rescreening as far as its pace allows.
func (s *Service) RescreenFully(ctx context.Context) error {
	jobs, err := s.fullRescreeningJobs()
	for _, j := range jobs {
		if j.Run != nil {
			err = errors.Join(err, s.Walks.Do(ctx, j))
		}
	}
	return err
}

// CompleteForecasts computes the forecasts over all customers that are due.
func (s *Service) CompleteForecasts(ctx context.Context) error {
	return s.Walks.Finish(ctx, s.forecastJobs)
}

// Judge records a judgement on one hit without a case, a category or a rationale, as 0.3.0 has stored them.
func (s *Service) Judge(ctx context.Context, c access.Caller, subject string, h *Hit, judgement string, idem *proposal.Idempotency) error {
	names, err := s.entryNames(c.Tenant, subject)
	if err != nil {
		return err
	}
	entry, sum, err := names.store(h)
	if err != nil {
		return err
	}
	e, _, err := s.verdictEvent(c, Verdict{Subject: subject, Hits: []Hit{*h}, Judgement: judgement})
	if err != nil {
		return err
	}

	p := &command.JudgeHit{Subject: subject, List: h.List, Entry: entry, Judgement: &command.Judgement{Sum: sum, Same: judgement == Same}}
	_, err = s.Propose(ctx, c, command.Type_JUDGE_HIT, p, idem, e)
	return err
}
