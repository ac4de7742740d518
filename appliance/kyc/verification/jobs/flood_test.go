package jobs_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/verification/jobs"
)

// A tenant with a lasting backlog has all workers while it is alone, and leaves two of them while another tenant is active.
func TestFloodLeavesRoom(t *testing.T) {
	for reserved, want := range map[int]int{0: 2, 75: 3} {
		synctest.Test(t, func(t *testing.T) {
			p, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 4, Limit: 1000})
			require.NoError(t, err)
			runPool(t, p, worker{work: func(ctx context.Context, _ jobs.Job) error {
				select {
				case <-time.After(time.Second):
				case <-ctx.Done():
				}
				return nil
			}})
			runningAfter := func(d time.Duration) int {
				<-time.After(d)
				synctest.Wait()
				return p.Stats().Running
			}
			for i := range 200 {
				j := job(i)
				j.Tenant, j.Reserved = "flood", reserved
				p.Add(j)
			}
			assert.Equal(t, 4, runningAfter(5*time.Second), "jobs of the flood alone")

			p.Add(job(200))
			assert.Equal(t, want, runningAfter(3*time.Second), "jobs of the flood after another tenant's, with %d %% reserved", reserved)
			assert.Equal(t, 4, runningAfter(10*time.Second), "jobs of the flood once that tenant is idle")
		})
	}
}

// runPool runs a pool until the test ends, and waits for it then, because it writes to its folder until it has stopped.
func runPool(t *testing.T, p *jobs.Pool, w worker) {
	var running sync.WaitGroup
	running.Go(func() { p.Run(t.Context(), w) })
	t.Cleanup(running.Wait)
}
