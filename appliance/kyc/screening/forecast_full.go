package screening

import (
	"context"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/store/command"
)

// countAfter is how long a version is pending before its forecast is computed over all customers. We assume
// that anyone satisfied with the sample has activated it by then.
const countAfter = 10 * time.Minute

// forecastJobs returns a job for each version that has been pending for countAfter, and whose forecast is still a sample. Every node
// computes its own in memory, because any node may be asked. They have no deadline, because the sample stands in meanwhile.
func (s *Service) forecastJobs() (jobs []walk.Job, err error) {
	if s.Keys.Sealed() {
		return nil, nil
	}
	tenants, err := s.unlockedTenants()
	if err != nil {
		return nil, err
	}

	for _, t := range tenants {
		lists, err := s.loadLists(t.Id)
		if err != nil {
			return nil, err
		}
		for _, l := range lists {
			if l.Waiting == nil || s.Now().Sub(time.Unix(0, l.Waiting.ImportedNs)) < countAfter {
				continue
			}
			settings, err := s.settings(l.Tenant)
			if err != nil {
				return nil, err
			}
			if key, _ := s.forecasts.counted.Load([2]string{l.Tenant, l.Name}); key != forecastKey(l, &settings, nil) {
				jobs = append(jobs, s.forecastJob(l, &settings))
			}
		}
	}
	return jobs, nil
}

func (s *Service) forecastJob(l *command.List, settings *Settings) walk.Job {
	return walk.Job{
		Key:      walk.Key{Kind: "list_forecast", Tenant: l.Tenant, Name: "list " + l.Name, Serial: l.Waiting.ImportedNs},
		Priority: walk.Low,
		Run: func(ctx context.Context, w *walk.Worker) error {
			err := s.completeForecast(ctx, w, l, settings)
			if err == nil {
				s.forecasts.counted.Store([2]string{l.Tenant, l.Name}, forecastKey(l, settings, nil))
			}
			return err
		},
	}
}

func (s *Service) completeForecast(ctx context.Context, w *walk.Worker, l *command.List, settings *Settings) error {
	// Even without customers, every node parses the version now, or searches would wait for that after its activation.
	if _, err := s.cache.version(ctx, l.Tenant, l.Waiting); err != nil {
		return err
	}
	if _, few, err := s.fewCustomers(l.Tenant, sampledPages(l.Waiting)); err != nil || few { // Forecast compares them all
		return err
	}
	found := &tally{complete: true}
	compare, err := s.newComparer(ctx, l, settings, found)
	if err != nil {
		return err
	}
	total, err := s.countSessions(ctx, w, l.Tenant)
	if err != nil {
		return err
	}

	for after, done := "", uint64(0); ; {
		page, err := s.customerPage(l.Tenant, after)
		if err != nil {
			return err
		}
		if len(page) == 0 {
			s.forecasts.put(l, forecastKey(l, settings, nil), found)
			return nil
		}
		for i := range page {
			if err := w.Step(ctx, func() error { return compare(page[i : i+1]) }); err != nil {
				return err
			}
		}
		after, done = page[len(page)-1].session, done+uint64(len(page))
		w.Report(done, total)
	}
}
