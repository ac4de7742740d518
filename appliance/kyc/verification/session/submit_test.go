package session

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/jobs"
)

// Under sustained overload, interactive requests are refused at once. Batches are still queued.
func TestWhoKeepsTheLongQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 1, Limit: 64, ShedLoad: true})
		if err != nil {
			t.Fatal(err)
		}
		go pool.Run(t.Context(), slowWorker{})
		for i := range 40 {
			pool.Add(jobs.Job{Tenant: "bank", Session: fmt.Sprint("ses_", i), Batch: i%2 == 0})
		}
		time.Sleep(5 * time.Second)
		s := &Service{jobs: pool}
		if err := s.shedLoad(access.Caller{Tenant: "bank"}, false); !errors.Is(err, problem.New(problem.Overloaded, "")) {
			t.Errorf("somebody who waits: %v", err)
		}
		if err := s.shedLoad(access.Caller{Tenant: "bank"}, true); err != nil {
			t.Errorf("a batch: %v", err)
		}
		time.Sleep(time.Minute) // until all is done
	})
}

// slowWorker takes one second of synctest's fake time for each job.
type slowWorker struct{}

func (slowWorker) Work(context.Context, jobs.Job) error { time.Sleep(time.Second); return nil }
func (slowWorker) Failed(jobs.Job, error)               {}
