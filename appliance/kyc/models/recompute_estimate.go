package models

import "time"

// Estimate says how fast the recomputation is, as this node has seen it.
type Estimate struct {
	PerSecond float64   // faces; 0 while unknown, and when none waits
	End       time.Time // zero if PerSecond is
	Problem   string    // why the leader cannot go on; other nodes do not know
}

// Estimate sums up the scheduler's estimates of all tenants' jobs.
func (r *Recomputer) Estimate() (e Estimate) {
	left := 0.0
	for _, j := range r.Store.Walks.Jobs() {
		if j.Kind != recomputationKind {
			continue
		}
		if j.Failure != nil && e.Problem == "" {
			e.Problem = "tenant " + j.Tenant + ": " + j.Failure.Error()
		}
		waiting := float64(j.Total - j.Done)
		left += waiting
		if j.Remaining > 0 {
			e.PerSecond += waiting / j.Remaining.Seconds()
		}
	}

	if e.PerSecond > 0 { // a tenant that has finished leaves its share to the others
		e.End = time.Unix(r.Store.Now().Unix()+int64(left/e.PerSecond)+1, 0)
	}
	return e
}
