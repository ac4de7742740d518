package subsystem

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/cmd/eval/figure"
)

// The node of a cluster is a process: here it is this test's binary.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "cluster-node" {
		if err := ServeNode(context.Background(), os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func TestAllAreDrivenAlike(t *testing.T) {
	ours, err := os.ReadFile("cluster_drive.go")
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := os.ReadFile(filepath.Join("..", "peers", "drive.go"))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(bytes.TrimPrefix(ours, []byte("package subsystem")), bytes.TrimPrefix(theirs, []byte("package main"))) {
		t.Error("cluster_drive.go and that of the module peers differ")
	}
}

func TestDriveCountsWhatWasAcknowledgedInTheWindow(t *testing.T) {
	var inside atomic.Bool
	var counted, all atomic.Int64
	var keys sync.Map
	marks := 0
	r, err := loading{clients: 3, warm: 30 * time.Millisecond, window: 100 * time.Millisecond}.drive(t.Context(), func() error {
		marks++
		inside.Store(marks == 1)
		return nil
	}, func(_ context.Context, key int64) error {
		if _, twice := keys.LoadOrStore(key, true); twice {
			t.Errorf("key %d was given twice", key)
		}
		time.Sleep(5 * time.Millisecond)
		if key%4 == 0 {
			return errors.New("no leader")
		}
		all.Add(1)
		if inside.Load() {
			counted.Add(1)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if marks != 2 || r.All != int(all.Load()) || r.Failed == 0 || r.Why != "no leader" {
		t.Errorf("%d marks, %d of %d writes, %d failed: %q", marks, r.All, all.Load(), r.Failed, r.Why)
	}
	// A write that ends as the window does may be on either side.
	if d := r.Writes - int(counted.Load()); r.Writes == 0 || d < -6 || d > 6 || r.Writes >= r.All {
		t.Errorf("%d writes are in the window of %d, want about %d", r.Writes, r.All, counted.Load())
	}
	if r.P50 < 5 || r.P99 < r.P50 || r.Seconds < 0.1 {
		t.Errorf("p50 %g ms, p99 %g ms in %g s", r.P50, r.P99, r.Seconds)
	}
}

func TestThreeNodesAgreeUnderLoad(t *testing.T) { loadThree(t, ourStore{}) }

// This test needs the etcd that make bench-cluster builds.
func TestThreeOfEtcdAgreeUnderLoad(t *testing.T) {
	program, err := filepath.Abs(filepath.Join("..", "..", "..", EtcdProgram))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(program); err != nil {
		t.Skip("left to make bench-cluster, which builds etcd and loads it in the same way")
	}
	loadThree(t, etcdStore{program})
}

func loadThree(t *testing.T, p replicatedStore) {
	s, err := p.start(t.Context(), clusterConfig{t.TempDir(), clusterNodes, 2})
	if err != nil {
		t.Fatal(err)
	}
	defer s.stop()
	var marks []usage
	r, err := s.load(t.Context(), loading{4, 100 * time.Millisecond, 500 * time.Millisecond}, func() error {
		u, err := s.used()
		marks = append(marks, u)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	assert.NotZero(t, r.Writes, "Writes")
	assert.GreaterOrEqual(t, r.All, r.Writes, "All")
	assert.LessOrEqual(t, r.Failed, 0, "Failed")
	assert.Positive(t, r.P50, "P50")
	assert.GreaterOrEqual(t, r.P99, r.P50, "P99")
	if len(marks) != 2 || marks[1].cpu <= marks[0].cpu || marks[1].written < marks[0].written {
		t.Errorf("the servers used %+v", marks)
	}
	s.stop()
	if _, err := s.used(); err == nil {
		t.Error("servers that were stopped are still there")
	}
}

// Without a quorum, no write is acknowledged or counted.
func TestWithoutAMajorityNothingIsAcknowledged(t *testing.T) {
	v, err := ourStore{}.start(t.Context(), clusterConfig{t.TempDir(), clusterNodes, 2})
	if err != nil {
		t.Fatal(err)
	}
	defer v.stop()
	s := v.(*ourServers)
	s.all[1].Close()
	s.all[2].Close()
	r, err := s.load(t.Context(), loading{2, 0, 200 * time.Millisecond}, func() error { return nil })
	assert.LessOrEqual(t, r.All, 0, "All: %v", err)
	assert.NotZero(t, r.Failed, "Failed")
}

func TestANodeEndsWithItsInput(t *testing.T) {
	v, err := ourStore{}.start(t.Context(), clusterConfig{t.TempDir(), 1, 2})
	if err != nil {
		t.Fatal(err)
	}
	defer v.stop()
	p := v.(*ourServers).all[0]
	if err := p.In.Close(); err != nil {
		t.Fatal(err)
	}
	if err := p.Err(); err != nil {
		t.Error(err)
	}
}

func TestANodeWithoutAnOrder(t *testing.T) {
	for _, in := range []string{"", "{", "{}"} {
		assert.ErrorIs(t, ServeNode(t.Context(), strings.NewReader(in), &bytes.Buffer{}), figure.ErrUsage, "%q", in)
	}
}

func TestClusterFigures(t *testing.T) {
	var out bytes.Buffer
	s := &clusterRun{Report: &figure.Report{Out: &out, Progress: &out, Dir: t.TempDir()},
		wrote: map[setting][]roundResult{}, failed: map[setting]string{},
		rivals: []rival{{name: oursName}, {name: etcdName, write: "etcd 3.x: a put"}}}
	s.Declare(clusterFigures()...)
	few, many := procsTried()[0], procsTried()[len(procsTried())-1]
	if few == many {
		t.Skip("needs hardware: more cores, so that two settings can be compared")
	}
	for _, n := range clientCounts() {
		// In the second round, the machine is half as fast for both.
		for _, slow := range []float64{1, 2, 1} {
			for at, rate := range map[setting]float64{{oursName, few, n}: 800, {oursName, many, n}: 990, {etcdName, few, n}: 1000, {etcdName, many, n}: 300} {
				s.wrote[at] = append(s.wrote[at], roundResult{rate: rate / slow, p50: 1, p99: 2000 / rate * slow, cpu: 1, written: 2048})
			}
		}
	}
	s.report(0.5)
	if err := s.Close(true); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"figure cluster_writes_1_vs_etcd 0.99 ratio goal >= 1 missed",
		"figure cluster_writes_16_vs_etcd 0.99 ratio goal >= 1 missed",
		"figure cluster_writes_64_vs_etcd 0.99 ratio goal >= 1 missed",
		"figure cluster_p99_64_vs_etcd 1.01 ratio goal <= 1 missed",
		"figure cluster_writes_16_gatehouse 990 per_s goal - - info",
		"figure cluster_writes_16_etcd 1000 per_s goal - - info",
		"figure cluster_bytes_16_etcd 2048 per_write goal - - info",
		"etcd 3.x: ",
		"Other programs used 50 %",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
	if n := strings.Count(out.String(), "  best\n"); n != 2*len(clientCounts()) {
		t.Errorf("%d rows are the best, want one of each program for each number of clients", n)
	}
}
