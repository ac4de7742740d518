package pilot

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/enginetest"
)

// usage returns the CPU time of this process and its decoders, and its own peak memory.
func usage(b *testing.B) (seconds, peakMB float64) {
	var u syscall.Rusage
	for _, who := range []int{syscall.RUSAGE_CHILDREN, syscall.RUSAGE_SELF} {
		require.NoError(b, syscall.Getrusage(who, &u))
		seconds += time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
	}
	return seconds, float64(u.Maxrss) * 1024 / 1e6
}

// BenchmarkRows reads a file and runs a whole pilot on simulated measurements, with the models loaded. The smaller size
// comes first, because the peak is the process's.
func BenchmarkRows(b *testing.B) {
	require.NoError(b, enginetest.Shared(b).Warm())
	for _, n := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			before, _ := usage(b)
			for b.Loop() {
				_, err := Run(b.Context(), simulate(b, honestRows(n)))
				require.NoError(b, err)
			}
			after, peak := usage(b)
			b.ReportMetric((after-before)/float64(b.N), "CPU-s")
			b.ReportMetric(peak, "peak-MB")
		})
	}
}

// BenchmarkAgainstANode judges the people in the folder PILOT_PEOPLE twice by a pilot and twice by a node. The order
// cancels a steady change in the machine's other load.
func BenchmarkAgainstANode(b *testing.B) {
	dir := os.Getenv("PILOT_PEOPLE")
	if dir == "" {
		b.Skip("set PILOT_PEOPLE to a folder with one subfolder per person")
	}
	c := simulate(b, honestRows(1))
	require.NoError(b, c.Engine.Warm())
	c.Now, c.Verifier = time.Now, measurement.New(c.Engine, nil, time.Now).WithSpecimenWaiver()
	c.Read = func(path string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, path)) }
	node := appliancetest.Start(b, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Cache = nil }))
	for _, way := range []string{"pilot", "node", "node", "pilot"} {
		start := time.Now()
		before, _ := usage(b)
		if way == "pilot" {
			var err error
			c.Input, err = FromFolder(dir)
			require.NoError(b, err)
			finish(b, c)
		} else {
			b.Log("outcomes of pilot/node:", verifyOnNode(b, node.Tenant(b).Key(b, access.Operator), c))
		}
		after, _ := usage(b)
		rows := float64(len(c.Input.rows))
		b.Logf("%s: %.3f rows a second, %.3f CPU s a row", way, rows/time.Since(start).Seconds(), (after-before)/rows)
	}
}

// verifyOnNode sends the rows that a pilot has judged, and counts the pairs of outcomes.
func verifyOnNode(b *testing.B, client *appliancetest.Client, c Config) map[string]int {
	var group errgroup.Group
	group.SetLimit(c.Engine.Workers() + 2)
	pairs := make([]string, len(c.Input.rows))
	for i, r := range c.Input.rows {
		group.Go(func() error {
			in := (&pilot{Config: c}).loadEvidence(&r)
			form := appliancetest.VerificationFormOf(b, r.reference, in.Document, in.Selfie)
			answer := client.Do(b, "POST", "/v1/verifications?wait=30s", form)
			if answer.Status >= http.StatusBadRequest {
				return fmt.Errorf("the node refused %s: %s", r.reference, answer.Body)
			}
			pairs[i] = r.Outcome + "/" + answer.Text(b, "state")
			return nil
		})
	}
	require.NoError(b, group.Wait())
	counts := map[string]int{}
	for _, pair := range pairs {
		counts[pair]++
	}
	return counts
}
