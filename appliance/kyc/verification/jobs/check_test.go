package jobs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/verification/jobs"
)

func TestChecksGoBeforeBatchJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 2, Limit: 100})
		require.NoError(t, err)
		runPool(t, p, worker{work: func(ctx context.Context, _ jobs.Job) error { <-ctx.Done(); return nil }})
		for n := range 10 {
			j := job(n)
			j.Batch = true
			p.Add(j)
		}
		synctest.Wait()
		_, ok := p.BeginCheck(true)
		assert.False(t, ok, "a batch's check is admitted during a batch")
		end, ok := p.BeginCheck(false)
		require.True(t, ok, "a customer's check is admitted during a batch")

		p.Add(job(10))
		_, ok = p.BeginCheck(false)
		assert.False(t, ok, "a check is admitted behind two customers for one worker")
		end()
		assert.False(t, p.Busy(), "busy after the check has ended")
	})
}

func TestChecksCountTowardsTheCost(t *testing.T) {
	used := time.Hour
	p, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 2, CPU: func() time.Duration { return used }})
	require.NoError(t, err)
	end, _ := p.BeginCheck(false)
	used += time.Second
	end()
	assert.Equal(t, time.Second, p.Stats().CPU, "CPU time of the verifications")
}
