package jobs_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"gatehouse/appliance/kyc/verification/jobs"
)

// Parked jobs hold no worker and are blamed for no crash. Only their own tenant queues up behind them.
func TestParkedJobsDelayNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow, limit = 300, 256
		p, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 1, Limit: 1})
		if err != nil {
			t.Fatal(err)
		}
		var parked atomic.Int32
		answer := make(chan struct{})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go p.Run(ctx, worker{work: func(_ context.Context, j jobs.Job) error {
			if j.Tenant == "slow" {
				p.Park(j, func() { parked.Add(1); <-answer })
			}
			return nil
		}})
		for n := range slow {
			j := job(n)
			j.Tenant, j.Suspect = "slow", n == 0
			p.Add(j)
		}
		synctest.Wait()
		p.Add(job(slow))
		synctest.Wait()
		blamed, err := p.InterruptedSessions()
		if s := p.Stats(); parked.Load() != limit || s.Done != 1 || s.Running != 0 || s.Waiting != slow-limit || len(blamed) > 0 || err != nil {
			t.Errorf("%d parked, %d with a marker: %+v, %v", parked.Load(), len(blamed), s, err)
		}
		if !p.Running(job(0).Session) {
			t.Error("a parked job could be handed to another node")
		}
		close(answer)
		synctest.Wait()
		if s := p.Stats(); s.Done != slow+1 || s.Running != 0 {
			t.Errorf("after the answers: %+v", s)
		}
	})
}
