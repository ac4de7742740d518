package jobs_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/verification/jobs"
)

func TestOldestStuckJobIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(t, 2, 10)
		var running []jobs.Job
		for _, session := range []string{"ses_b", "ses_a"} {
			b.Add(jobs.Job{Tenant: "bank", Session: session})
			running = append(running, b.next(t))
			time.Sleep(time.Minute)
		}
		b.Add(jobs.Job{Tenant: "bank", Session: "ses_waiting"})
		assert.Empty(t, b.DescribeStuck(time.Now()), "at the limit")

		time.Sleep(time.Hour)
		assert.Equal(t, "ses_b has been running since 2000-01-01T00:00:00Z (2 stuck in all)", b.DescribeStuck(time.Now()))
		close(b.end(running[0]))
		synctest.Wait()
		assert.Equal(t, "ses_a has been running since 2000-01-01T00:01:00Z (1 stuck in all)", b.DescribeStuck(time.Now()))
		close(b.end(running[1]))
		synctest.Wait()
		assert.Empty(t, b.DescribeStuck(time.Now()), "with a job that waited long, but has just begun")
	})
}
