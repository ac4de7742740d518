package health

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
)

// StandbyFigures is what a standby's own metrics show.
type StandbyFigures struct {
	Report    backup.StandbyReport
	Following bool
}

// NewStandbyMetrics returns the handler of a standby's metrics, which calls read once for each scrape.
func NewStandbyMetrics(version string, read func() (StandbyFigures, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f, err := read()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		f.metrics(version).Handler().ServeHTTP(w, r)
	})
}

func (f StandbyFigures) metrics(version string) *Metrics {
	m := &Metrics{registry: prometheus.NewRegistry()}
	add := func(name, help string, labels prometheus.Labels, value float64) {
		m.registerGauge(name, help, labels, func() float64 { return value })
	}
	add("gatehouse_standby_info", "Version of the standby's program.", prometheus.Labels{"version": version}, 1)
	add("gatehouse_standby_lag_seconds", "Time since the standby last had all that a running cluster had backed up.", nil, f.Report.LagSeconds)
	add("gatehouse_standby_index", "Last entry that the standby has applied and verified.", nil, float64(f.Report.Index))
	add("gatehouse_standby_following", "Whether the standby has all of a backup that is still being written.", nil, boolToFloat(f.Following))
	add("gatehouse_standby_failing", "Whether the standby has a problem.", nil, boolToFloat(f.Report.Problem != ""))
	add("gatehouse_standby_pictures_missing", "Pictures that the standby has not fetched.", nil, float64(f.Report.PicturesMissing))
	add("gatehouse_standby_promotable", "Whether two credentials exist that may promote the standby together.", nil, boolToFloat(f.Report.Approvers))
	return m
}

// registerStandbys registers what a node knows about its cluster's standbys.
func (m *Metrics) registerStandbys(a *archiver.Archiver) {
	m.registerGauge("gatehouse_backup_standbys", "Standbys that follow the backup.", nil, func() float64 { return float64(len(a.Standbys())) })
	m.registerGauge("gatehouse_backup_standby_lag_seconds", "Lag of the standby that is furthest behind.", nil, func() (worst float64) {
		for _, s := range a.Standbys() {
			worst = max(worst, s.Lag.Seconds())
		}
		return worst
	})
}
