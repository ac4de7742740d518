package imports_test

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/engine/enginetest"
)

// BenchmarkRows imports a photograph for each row, with simulated measurements and the models loaded. Sender and node share
// the process, whose peak is reported, so the smaller size comes first.
func BenchmarkRows(b *testing.B) {
	require.NoError(b, enginetest.Shared(b).Warm())
	for _, n := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var before, after syscall.Rusage
			require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
			for b.Loop() {
				importMany(b, n)
			}
			require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
			used := time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
			b.ReportMetric(used.Seconds()/float64(b.N), "CPU-s")
			b.ReportMetric(float64(after.Maxrss)*1024/1e6, "peak-MB")
		})
	}
}

func importMany(b *testing.B, n int) {
	bank := banktest.New(b)
	ctx, cancel := context.WithCancel(b.Context())
	var indexing sync.WaitGroup
	indexing.Go(func() { bank.Standing.Galleries.RunIndexes(ctx) })
	defer indexing.Wait()
	defer cancel()
	var rows []banktest.Row
	for i := range n {
		rows = append(rows, emeka.Row(fmt.Sprint("K-", i), banktest.Person{Face: fmt.Sprint(i)}.Selfie()))
	}
	plan := bank.Plan(rows...)
	of := bank.ApproveImport(plan)
	var group errgroup.Group
	group.SetLimit(8)
	for i := range n {
		group.Go(func() error {
			_, err := bank.SendRow(plan, of, i)
			return err
		})
	}
	require.NoError(b, group.Wait())
}
