package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/store/command"
)

// BenchmarkPropose measures 1 KiB commands from concurrent clients that each wait for the result. The
// baseline appends the same bytes to a file and calls fdatasync. GOMAXPROCS comes from the environment.
func BenchmarkPropose(b *testing.B) {
	for _, clients := range []int{1, 16, 64} {
		b.Run(fmt.Sprint(clients, " clients"), func(b *testing.B) {
			m := founded(b)
			plain := appends(b, b.N/2+1)
			b.ResetTimer()
			start := time.Now()
			var next atomic.Int64
			var all sync.WaitGroup
			for range clients {
				all.Go(func() {
					for next.Add(1) <= int64(b.N) {
						if a, err := m.node.Propose(b.Context(), kilobyte()); err != nil || a.Refusal != "" {
							b.Errorf("proposing: %v, %v", a, err)
							return
						}
					}
				})
			}
			all.Wait()
			ours := float64(b.N) / time.Since(start).Seconds()
			b.StopTimer()
			m.close(b)
			plain = (plain + appends(b, b.N/2+1)) / 2 // before and after, since the disk is shared
			b.ReportMetric(ours, "writes/s")
			b.ReportMetric(plain, "fdatasyncs/s")
			b.ReportMetric(ours/plain, "ratio")
		})
	}
}

// kilobyte returns an access event command of about 1 KiB.
func kilobyte() *command.Command {
	c := commandOf(command.Type_RECORD, nil, "access.result")
	c.Tenant = "ten_a"
	c.Events[0].Facts = map[string]string{"padding": strings.Repeat("x", 900)}
	return c
}

// appends writes and syncs 1 KiB n times, and returns the rate per second.
func appends(b *testing.B, n int) float64 {
	f, err := os.Create(filepath.Join(b.TempDir(), "log"))
	must(b, err)
	defer f.Close()
	kilobyte := make([]byte, 1024)
	start := time.Now()
	for range n {
		_, err := f.Write(kilobyte)
		must(b, err)
		must(b, unix.Fdatasync(int(f.Fd())))
	}
	return float64(n) / time.Since(start).Seconds()
}
