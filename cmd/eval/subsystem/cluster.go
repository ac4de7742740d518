package subsystem

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"time"

	"gatehouse/appliance"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// valueSize is the size of a write, as in etcd's and Raft's own benchmarks.
const valueSize = 1024

// clusterNodes is the size of each cluster.
const clusterNodes = 3

const (
	oursName = "gatehouse"
	etcdName = "etcd"
)

// EtcdProgram is where the program of the module peers must be built for the comparison.
const EtcdProgram = figure.BuildDir + "/bench/etcdpeer"

// clientCounts returns the numbers of concurrent writers to measure.
func clientCounts() []int { return []int{1, 16, 64} }

// rival is one of the compared stores.
type rival struct {
	name  string
	write string // describes one write, with the store's name and version
	store replicatedStore
}

// replicatedStore is a replicated store under test.
type replicatedStore interface {
	// start starts servers with an empty database, and waits for a leader.
	start(ctx context.Context, at clusterConfig) (servers, error)
}

// servers is a running cluster, with one process per server.
type servers interface {
	// load writes to the leader, and calls mark when the measurement begins and ends. It then checks that
	// every acknowledged write is stored.
	load(ctx context.Context, l loading, mark func() error) (loadResult, error)
	used() (usage, error)
	stop()
}

// clusterConfig says where and how a cluster runs.
type clusterConfig struct {
	dir   string
	nodes int
	procs int // GOMAXPROCS
}

// setting is a configuration in which a store is measured.
type setting struct {
	rival   string
	procs   int
	clients int
}

// roundResult is the result of one setting in one round.
type roundResult struct {
	rate     float64 // writes per second
	p50, p99 float64 // ms
	cpu      float64 // s per 1,000 writes, of all servers
	written  float64 // bytes per write, of all servers
}

// clusterRun compares our cluster with etcd.
type clusterRun struct {
	*figure.Report
	dir    string
	rounds int
	warm   time.Duration
	window time.Duration
	rivals []rival                   // ours, and etcd if it is built
	wrote  map[setting][]roundResult // by round
	failed map[setting]string
}

// Cluster measures replicated writes on three nodes, beside etcd.
func Cluster(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	s := &clusterRun{Report: r, rounds: o.IfQuick(3, 5), warm: time.Second, window: time.Duration(o.IfQuick(1, 3)) * time.Second,
		wrote: map[setting][]roundResult{}, failed: map[setting]string{}}
	s.rivals = []rival{{oursName, "gatehouse: an event with its 1 KiB in a tenant's audit log, over HTTP/1.1; the nodes talk over mutual TLS", ourStore{}}}
	switch version, err := rig.Output(ctx, EtcdProgram, "version"); {
	case err == nil:
		write := fmt.Sprintf("etcd %s: a put, over gRPC; no TLS between the nodes", bytes.TrimSpace(version))
		s.rivals = append(s.rivals, rival{etcdName, write, etcdStore{EtcdProgram}})
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s: %w", EtcdProgram, err)
	}
	s.Declare(clusterFigures()...)
	if s.dir, err = r.TempDir(); err != nil {
		return err
	}
	others, err := rig.WatchOthers()
	if err != nil {
		return err
	}
	for round := range s.rounds {
		fmt.Fprintf(s.Progress, "writes, round %d/%d\n", round+1, s.rounds)
		if err := s.round(ctx); err != nil {
			return err
		}
	}
	share, err := others()
	if err != nil {
		return err
	}
	s.report(share)
	return nil
}

// percentile has the same name as in the module peers, because drive uses it.
func percentile(v []float64, p float64) float64 { return figure.Percentile(v, p) }

// procsTried returns the GOMAXPROCS values to try: the number of cores, and the value that 'gatehouse run'
// sets. Which is better depends on the program and the clients.
func procsTried() []int {
	all := []int{runtime.NumCPU(), appliance.MaxProcs()}
	slices.Sort(all)
	return slices.Compact(all)
}

// round measures each setting once. Settings that are compared run back to back, and the rest is in random
// order.
func (s *clusterRun) round(ctx context.Context) error {
	clients := clientCounts()
	rand.Shuffle(len(clients), func(i, j int) { clients[i], clients[j] = clients[j], clients[i] })
	for _, n := range clients {
		type turn struct {
			rival
			setting
		}
		var turns []turn
		for _, v := range s.rivals {
			for _, procs := range procsTried() {
				turns = append(turns, turn{v, setting{v.name, procs, n}})
			}
		}
		rand.Shuffle(len(turns), func(i, j int) { turns[i], turns[j] = turns[j], turns[i] })
		for _, t := range turns {
			w, err := s.measureOne(ctx, t.store, t.setting)
			if err != nil {
				return fmt.Errorf("%s with %d clients: %w", t.name, n, err)
			}
			s.wrote[t.setting] = append(s.wrote[t.setting], w)
		}
	}
	return nil
}

// measureOne puts load on one new cluster.
func (s *clusterRun) measureOne(ctx context.Context, store replicatedStore, at setting) (w roundResult, err error) {
	dir, err := os.MkdirTemp(s.dir, at.rival+"-")
	if err != nil {
		return w, err
	}
	// Pending disk writes must not slow down the next run.
	defer func() { err = errors.Join(err, os.RemoveAll(dir), rig.SettleDisk(s.dir)) }()
	v, err := store.start(ctx, clusterConfig{dir, clusterNodes, at.procs})
	if err != nil {
		return w, err
	}
	defer v.stop()
	var marks []usage
	l, err := v.load(ctx, loading{at.clients, s.warm, s.window}, func() error {
		u, err := v.used()
		marks = append(marks, u)
		return err
	})
	switch {
	case err != nil:
		return w, err
	case l.Writes == 0:
		return w, fmt.Errorf("nothing was acknowledged, %d failed: %s", l.Failed, l.Why)
	case l.Failed > 0:
		s.failed[at] = fmt.Sprintf("%d writes failed in one round: %s", l.Failed, l.Why)
	}
	n := float64(l.Writes)
	return roundResult{rate: n / l.Seconds, p50: l.P50, p99: l.P99,
		cpu: (marks[1].cpu - marks[0].cpu).Seconds() / n * 1000, written: (marks[1].written - marks[0].written) / n}, nil
}

// quantity is a measured property of the writes.
type quantity struct {
	name, unit string
	digits     int
	of         func(roundResult) float64
}

func quantities() []quantity {
	return []quantity{
		{"writes", "per_s", 0, rateOf},
		{"p99", "ms", 2, func(w roundResult) float64 { return w.p99 }},
		{"cpu", "s_per_1000_writes", 3, func(w roundResult) float64 { return w.cpu }},
		{"bytes", "per_write", 0, func(w roundResult) float64 { return w.written }},
	}
}

// best returns a store's setting with the highest write rate.
func (s *clusterRun) best(rival string, clients int) setting {
	return slices.MaxFunc(settingsOf(rival, clients), func(a, b setting) int {
		return int(s.median(a, rateOf) - s.median(b, rateOf))
	})
}

func settingsOf(rival string, clients int) (all []setting) {
	for _, procs := range procsTried() {
		all = append(all, setting{rival, procs, clients})
	}
	return all
}

func rateOf(w roundResult) float64 { return w.rate }

func (s *clusterRun) median(at setting, of func(roundResult) float64) float64 {
	var all []float64
	for _, w := range s.wrote[at] {
		all = append(all, of(w))
	}
	return figure.Median(all)
}

// ratio returns the median over the rounds of ours divided by the other. Within a round both ran under
// similar conditions.
func (s *clusterRun) ratio(ours, other setting, of func(roundResult) float64) float64 {
	var all []float64
	for i, w := range s.wrote[ours] {
		all = append(all, of(w)/of(s.wrote[other][i]))
	}
	return figure.Median(all)
}

// rates returns the table of all measurements.
func (s *clusterRun) rates() figure.Table {
	t := figure.Table{Title: "Committed writes of 1 KiB",
		Head: []string{"program", "clients", "GOMAXPROCS", "writes/s", "p50 ms", "p99 ms", "CPU s/1000", "KiB a write", ""},
		Note: fmt.Sprintf("%d node(s) of each, a process each, on one machine and one disk; new and empty for each row and round. Each client "+
			"writes to the leader\nand waits. Medians of %d rounds of %s after %s, in random order. CPU time and what is written to the disk are "+
			"those of all nodes\ntogether, not of the clients, which connect without TLS. best: the setting with the higher throughput.",
			clusterNodes, s.rounds, s.window, s.warm)}
	for _, n := range clientCounts() {
		for _, v := range s.rivals {
			for _, at := range settingsOf(v.name, n) {
				mark := ""
				if at == s.best(v.name, n) {
					mark = "best"
				}
				row := []string{v.name, fmt.Sprint(n), fmt.Sprint(at.procs)}
				for _, c := range []struct {
					digits int
					of     func(roundResult) float64
				}{
					{0, rateOf},
					{2, func(w roundResult) float64 { return w.p50 }},
					{2, func(w roundResult) float64 { return w.p99 }},
					{3, func(w roundResult) float64 { return w.cpu }},
					{1, func(w roundResult) float64 { return w.written / 1024 }},
				} {
					row = append(row, fmt.Sprintf("%.*f", c.digits, s.median(at, c.of)))
				}
				t.Add(append(row, mark)...)
				if why := s.failed[at]; why != "" {
					t.Note += fmt.Sprintf("\n%s, %d clients, GOMAXPROCS %d: %s", v.name, n, at.procs, why)
				}
			}
		}
	}
	for _, v := range s.rivals {
		t.Note += "\n" + v.write + "."
	}
	return t
}

// figureName returns the name of a figure, such as cluster_writes_16_etcd or cluster_writes_16_vs_etcd.
func (q quantity) figureName(clients int, of string) string {
	return fmt.Sprintf("cluster_%s_%d_%s", q.name, clients, of)
}

// clusterFigures returns each store's figures, and the ratios of ours to etcd's.
func clusterFigures() (all []figure.Figure) {
	for _, q := range quantities() {
		for _, n := range clientCounts() {
			name := q.figureName(n, "vs_"+etcdName)
			ratio := figure.Info(name, "ratio", 2)
			switch {
			case q.name == "writes":
				ratio = figure.Goal(name, "ratio", 2, ">=", 1)
			case q.name == "p99" && n == 64:
				ratio = figure.Goal(name, "ratio", 2, "<=", 1)
			}
			all = append(all, figure.Info(q.figureName(n, oursName), q.unit, q.digits), figure.Info(q.figureName(n, etcdName), q.unit, q.digits), ratio)
		}
	}
	return append(all, figure.Info("cluster_others_busy", "%", 1))
}

// report records all figures, each store at its best setting, and prints the table.
func (s *clusterRun) report(others float64) {
	for _, q := range quantities() {
		for _, n := range clientCounts() {
			for _, v := range s.rivals {
				s.Measure(q.figureName(n, v.name), s.median(s.best(v.name, n), q.of))
			}
			if len(s.rivals) == 1 {
				continue
			}
			name, ratio := q.figureName(n, "vs_"+etcdName), s.ratio(s.best(oursName, n), s.best(etcdName, n), q.of)
			if math.IsNaN(ratio) || math.IsInf(ratio, 0) { // an in-memory file system has no disk writes
				s.SkipFigure(name, "nothing-to-compare-with")
			} else {
				s.Measure(name, ratio)
			}
		}
	}
	s.Table(s.rates())
	reportOthers(s.Report, "cluster_others_busy", others)
	s.Skip("etcd-is-not-here")
}
