package screening

import (
	"cmp"
	"time"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
)

// Settings holds a tenant's screening settings. Zero values mean the defaults.
type Settings struct {
	Limit    time.Duration // maximum age of a list
	Required []string      // lists that must be active for a screening to be complete
	Deadline time.Duration // to decide an alert from monitoring
	// RequireRationale refuses a judgement without a rationale. The console always asks for one.
	RequireRationale bool
	// ClosedToOperators refuses a manual search by anybody but reviewers and compliance.
	ClosedToOperators bool
	// PEPRate and AlertRate are the false alert rates per customer, for PEP lists and all other lists.
	PEPRate, AlertRate float64
}

// DefaultDeadline is the time to decide an alert from monitoring. Lists are published daily, and no customer waits at a counter.
const DefaultDeadline = 24 * time.Hour

// MonitoringTriage returns the triage of an alert about a customer on file. Its deadline is that of monitoring, unless
// its priority allows even longer.
func (s *Service) MonitoringTriage(tenant, reason string) (*command.Triage, error) {
	settings, err := s.Policies.Screening(tenant)
	if err != nil {
		return nil, err
	}
	t, err := s.Policies.HitTriage(tenant, reason)
	if err != nil {
		return nil, err
	}
	t.WithinNs = max(t.WithinNs, int64(cmp.Or(settings.Deadline, DefaultDeadline)))
	return t, nil
}

// thresholds holds the scores from which a hit is an alert.
type thresholds struct{ alert, pep float64 }

// minScore returns the lowest score of interest.
func (b thresholds) minScore() float64 { return min(b.minAlert(), match.Note) }

// minAlert returns the least score of an alert. A search that shows no other hits is faster with it.
func (b thresholds) minAlert() float64 { return min(b.alert, b.pep) }

// personCounts counts the people on each list. Longer lists produce more false matches.
type personCounts struct{ pep, others []int }

func countPersons(lists []match.List) (c personCounts) {
	c.pep, c.others = make([]int, len(lists)), make([]int, len(lists))
	for n, l := range lists {
		for i := range l.Entries {
			switch e := &l.Entries[i]; {
			case e.Kind != list.Person:
			case isPEP(e):
				c.pep[n]++
			default:
				c.others[n]++
			}
		}
	}
	return c
}

// thresholds returns the tenant's thresholds for lists of the given size.
func (s *Settings) thresholds(c personCounts) thresholds {
	b := thresholds{match.Alert, match.AlertPEP}
	if s.AlertRate > 0 {
		b.alert = match.ScoreAt(s.AlertRate, c.others...)
	}
	if s.PEPRate > 0 {
		b.pep = match.ScoreAt(s.PEPRate, c.pep...)
	}
	return b
}

// isAlert reports whether a hit needs review.
func (b thresholds) isAlert(h match.Hit, e *list.Entry) bool {
	if isPEP(e) {
		return h.Alerts(b.pep)
	}
	return h.Alerts(b.alert)
}
