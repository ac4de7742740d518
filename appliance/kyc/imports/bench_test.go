package imports_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/engine/specimen"
)

const (
	// plantedEvery is the distance between two rows that have the face of an earlier one.
	plantedEvery = 50
	// The similarities of planted pairs are spread evenly from below any duplicate threshold to that of two good photographs.
	leastPlanted, mostPlanted = 0.45, 0.9
	// commitEvery is how often a node writes its state.
	commitEvery = 100 * time.Millisecond
)

// BenchmarkRows imports a photograph for each row, with simulated measurements and the models loaded. Sender and node share
// the process, whose peak is reported, so the smaller size comes first.
func BenchmarkRows(b *testing.B) {
	require.NoError(b, enginetest.Shared(b).Warm())
	for _, n := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				newArchive(b).measure(n)
			}
		})
	}
}

// archive is a bank whose customers' faces are distributed like real ones, and some of whom are there twice.
type archive struct {
	*banktest.Bank
	b     *testing.B
	model string
	faces *specimen.TemplateGenerator
	// duplicates counts what the exact search finds for planted rows, and reported how many of those the import has named.
	duplicates, reported atomic.Int64
}

func newArchive(b *testing.B) *archive {
	pack := packs.Fixed(enginetest.Shared(b)).Active
	a := &archive{Bank: banktest.New(b), b: b, model: pack.Model(), faces: specimen.NewTemplateGenerator(1, pack.Faces.Dimension())}
	a.Vector = func(p banktest.Picture) []float32 {
		row, _ := strconv.Atoi(p.Person.Face) // the simulation also asks for a face that it then ignores
		return a.vectorOf(row)
	}
	return a
}

func isPlanted(row int) bool { return row > plantedEvery && row%plantedEvery == 0 }

func (a *archive) vectorOf(row int) []float32 {
	v := a.faces.Template(uint64(row), 0)
	if !isPlanted(row) {
		return v
	}
	r := rand.New(rand.NewPCG(uint64(row), 0))
	twin := a.faces.Template(uint64(r.IntN(row-plantedEvery)), 0) // that row has been answered by now
	want, have := leastPlanted+(mostPlanted-leastPlanted)*r.Float64(), 0.0
	for i := range v {
		have += float64(v[i] * twin[i])
	}
	scale := math.Sqrt((1 - want*want) / (1 - have*have))
	for i := range v {
		v[i] = float32(want*float64(twin[i]) + scale*(float64(v[i])-have*float64(twin[i])))
	}
	return v
}

func (a *archive) measure(n int) {
	b := a.b
	ctx, cancel := context.WithCancel(b.Context())
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() { a.Standing.Galleries.RunIndexes(ctx) })
	background.Go(func() {
		for task.Sleep(ctx, commitEvery) == nil {
			assert.NoError(b, a.Cluster.Store.State.Commit(), "writing the state")
		}
	})

	idle := a.usage()
	var rows []banktest.Row
	for i := range n {
		rows = append(rows, emeka.Row(fmt.Sprint("K-", i), banktest.Person{Face: fmt.Sprint(i)}.Selfie()))
	}
	plan := a.Plan(rows...)
	of := a.ApproveImport(plan)
	planned := a.usage()
	var group errgroup.Group
	group.SetLimit(8)
	for i := range n {
		group.Go(func() error {
			result, err := a.SendRow(plan, of, i)
			if err != nil || !isPlanted(i) {
				return err
			}
			return a.countDuplicates(i, result)
		})
	}
	require.NoError(b, group.Wait())
	done := a.usage()
	runtime.KeepAlive(plan)

	stats, err := a.Standing.Galleries.Stats(kyctest.Bank)
	require.NoError(b, err)
	file, err := os.Stat(filepath.Join(a.Cluster.Dir, "state.db"))
	require.NoError(b, err)
	b.ReportMetric((done.cpu - idle.cpu).Seconds(), "CPU-s")
	for unit, bytes := range map[string]int64{
		"peak-MB":       done.peak,
		"plan-MB":       planned.heap - idle.heap,
		"heap-MB":       done.heap - planned.heap,
		"anonymous-MB":  done.anonymous - planned.anonymous,
		"mapped-MB":     done.mapped - planned.mapped,
		"gallery-MB":    stats.Subjects.Bytes,
		"index-MB":      stats.Subjects.GraphSize,
		"state-file-MB": file.Size(),
	} {
		b.ReportMetric(float64(bytes)/1e6, unit)
	}
	b.ReportMetric(float64(a.duplicates.Load()), "duplicates")
	b.ReportMetric(float64(a.reported.Load()), "reported")
	assert.GreaterOrEqual(b, float64(a.reported.Load())/float64(a.duplicates.Load()), 0.99, "the share of the duplicates that the import reports")
}

// countDuplicates compares the answer to a row with an exact search for its face.
func (a *archive) countDuplicates(row int, result *api.ImportedCustomer) error {
	probe := faces.Probe{Template: face.Template{Model: a.model, Vector: a.vectorOf(row)}}
	found, err := a.Standing.Galleries.Search(a.b.Context(), kyctest.Bank, probe, faces.Query{K: 10, Engine: gallery.Exact, Subject: *result.Subject})
	if err != nil {
		return err
	}
	for _, c := range found.Subjects.Candidates {
		a.duplicates.Add(1)
		if slices.ContainsFunc(result.Similar, func(s api.SimilarCustomer) bool { return s.Subject == c.Subject }) {
			a.reported.Add(1)
		}
	}
	return nil
}

// usage is what the process has used so far, in bytes. The anonymous memory includes the live heap, galleries and indexes. The
// mapped memory is pages of files, which the kernel can take back.
type usage struct {
	cpu                           time.Duration
	peak, heap, anonymous, mapped int64
}

func (a *archive) usage() usage {
	require.NoError(a.b, a.Cluster.Store.State.Commit())
	runtime.GC() // pools are emptied by the second collection
	debug.FreeOSMemory()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	var used syscall.Rusage
	require.NoError(a.b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	status, err := os.ReadFile("/proc/self/status")
	require.NoError(a.b, err)
	bytesOf := func(name string) (kib int64) {
		_, rest, _ := strings.Cut(string(status), name+":")
		_, err := fmt.Sscan(rest, &kib)
		require.NoError(a.b, err, "reading %s", name)
		return kib << 10
	}
	return usage{
		cpu:       time.Duration(used.Utime.Nano() + used.Stime.Nano()),
		peak:      bytesOf("VmHWM"),
		heap:      int64(memory.HeapAlloc),
		anonymous: bytesOf("RssAnon"),
		mapped:    bytesOf("RssFile") + bytesOf("RssShmem"),
	}
}
