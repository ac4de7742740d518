package screening

import (
	"context"
	"errors"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
)

// ReadVersion parses a version from its stored files, as a node does after a restart.
func (s *Service) ReadVersion(ctx context.Context, tenant string, v *command.ListVersion) (*list.List, error) {
	return s.readVersion(ctx, tenant, v)
}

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
