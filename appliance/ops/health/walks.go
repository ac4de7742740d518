package health

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/screening"
)

// BackgroundJobs returns the unfinished jobs of a tenant. The platform tenant gets all that this node knows of.
func (s Sources) BackgroundJobs(tenant string, platform bool) []walk.Status {
	return slices.DeleteFunc(s.Walks.Jobs(), func(j walk.Status) bool { return !platform && j.Tenant != tenant })
}

// registerWalks registers the background jobs that this node knows of, by kind.
func (m *Metrics) registerWalks(s *walk.Scheduler) {
	m.registerGauge("gatehouse_listing_pending_seconds", "Age of the oldest change of a screening list that has not reached every customer.", nil,
		func() float64 { return screening.OldestListing(s.Jobs(), s.Now()).Seconds() })

	m.registerByKind(s, "gatehouse_background_jobs", "Unfinished background jobs.", func(sum float64, _ walk.Status) float64 { return sum + 1 })
	m.registerByKind(s, "gatehouse_background_overdue", "Background jobs that have passed their deadline.", func(sum float64, j walk.Status) float64 {
		return sum + boolToFloat(j.IsOverdue(s.Now()))
	})
	m.registerByKind(s, "gatehouse_background_left", "Rows or pictures that the background jobs have yet to pass.", func(sum float64, j walk.Status) float64 {
		return sum + float64(max(j.Total, j.Done)-j.Done)
	})
	m.registerByKind(s, "gatehouse_background_remaining_seconds", "The longest estimate of the time that a background job still needs.",
		func(most float64, j walk.Status) float64 { return max(most, j.Remaining.Seconds()) })
}

// registerByKind registers a gauge for each kind that has a job, whose value add folds from them.
func (m *Metrics) registerByKind(s *walk.Scheduler, name, help string, add func(float64, walk.Status) float64) {
	labels := []string{"kind"}
	m.describe("gauge", name, help, labels)
	desc := prometheus.NewDesc(name, help, labels, nil)
	if s == nil { // the metrics are only being described
		return
	}

	m.registry.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		values := map[string]float64{}
		for _, j := range s.Jobs() {
			values[j.Kind] = add(values[j.Kind], j)
		}
		for kind, value := range values {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, kind)
		}
	}))
}
