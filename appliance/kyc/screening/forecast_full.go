package screening

import (
	"context"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/command"
)

// countAfter is how long a version is pending before its forecast is computed over all customers. We assume
// that anyone satisfied with the sample has activated it by then.
const countAfter = 10 * time.Minute

// forecastLoop completes forecasts until ctx is done. It runs on one core of every node, because any node may
// be asked.
func (s *Service) forecastLoop(ctx context.Context) {
	for task.Sleep(ctx, countAfter) == nil {
		if s.Keys.Sealed() {
			continue
		}
		if err := s.CompleteForecasts(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("cannot forecast the alerts of a pending list version yet", "error", err)
		}
	}
}

// CompleteForecasts computes the forecast over all customers for each version that has been pending for
// countAfter.
func (s *Service) CompleteForecasts(ctx context.Context) error {
	all, err := s.unlockedTenants()
	errs := []error{err}
	for _, t := range all {
		lists, err := s.loadLists(t.Id)
		errs = append(errs, err)
		for _, l := range lists {
			if l.Waiting != nil && s.Now().Sub(time.Unix(0, l.Waiting.ImportedNs)) >= countAfter {
				errs = append(errs, s.completeForecast(ctx, l))
			}
		}
	}
	return errors.Join(errs...)
}

func (s *Service) completeForecast(ctx context.Context, l *command.List) error {
	settings, err := s.settings(l.Tenant)
	if err != nil {
		return err
	}
	key := forecastKey(l, &settings, nil)
	if was := s.forecasts.get(l, key); was != nil && was.complete {
		return nil
	}
	// Even without customers, every node parses the version now, or searches would wait for that after its activation.
	if _, err := s.cache.version(ctx, l.Tenant, l.Waiting); err != nil {
		return err
	}
	if _, few, err := s.fewCustomers(l.Tenant, sampledPages(l.Waiting)); err != nil || few { // Forecast compares them all
		return err
	}
	found := &comparison{complete: true}
	compare, err := s.newComparer(ctx, l, &settings, found)
	if err != nil {
		return err
	}
	page, err := s.customerPage(l.Tenant, "")
	if err != nil {
		return err
	}
	for len(page) > 0 {
		if err := compare(page); err != nil {
			return err
		}
		now, err := s.loadLists(l.Tenant)
		if !slices.ContainsFunc(now, func(o *command.List) bool { return o.Waiting.GetId() == l.Waiting.Id }) {
			return err // no longer pending
		}
		if page, err = s.customerPage(l.Tenant, page[len(page)-1].session); err != nil {
			return err
		}
	}
	s.forecasts.put(l, key, found)
	return nil
}
