package faulttest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

const (
	// diskSize is the size of a machine's sparse disk, far more than a run writes.
	diskSize = 2 << 30
	// reserve is the space in MiB that the nodes keep free. The product's 1,024 would be half of the disk.
	reserve = "64"
	// statusTime is the timeout for a node's status.
	statusTime = 2 * time.Second
)

// testCluster is one cluster in its own test bed, used until a violation is found.
type testCluster struct {
	*checker
	lab     *testbed.Bed
	cluster *process.Cluster
	nodes   []*node
	spare   *testbed.Machine // a machine without a node; nil until needed
	key     string           // a branch key that may do everything but administer
	workers []*worker
	team    *compliance
	leader  int // the last known leader

	report   *Report
	result   *Result    // of the present round
	resultMu sync.Mutex // guards its violations

	keeping     context.CancelFunc
	supervisors sync.WaitGroup
}

// newTestCluster forms a cluster in c.Dir, whose rounds go into report.
func newTestCluster(ctx context.Context, c Config, report *Report) (_ *testCluster, err error) {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	t := &testCluster{report: report, keeping: func() {}}
	// A conflict may come from an earlier try of the same call.
	explained := func(status int) bool { return isBusy(status) || status >= 500 || status == http.StatusConflict }
	if t.checker, err = newChecker(c, &report.Tally, t.violated, explained); err != nil {
		return nil, err
	}
	if err := t.form(ctx); err != nil {
		return nil, errors.Join(err, t.close())
	}
	t.workers = t.hire(c.pace().workers, 1)
	ctx, t.keeping = context.WithCancel(context.WithoutCancel(ctx))
	for _, n := range t.nodes {
		t.supervisors.Go(func() { n.supervise(ctx) })
	}
	return t, nil
}

// form starts the nodes, and creates their clients.
func (t *testCluster) form(ctx context.Context) (err error) {
	if t.lab, err = testbed.Open(ctx, testbed.Config{Dir: filepath.Join(t.Dir, "lab"), Seed: t.Seed}); err != nil {
		return err
	}
	t.cluster, err = process.Form(ctx, process.Config{Binary: t.Binary, Dir: t.Dir, Nodes: 3, Flags: []string{"--reserve", reserve, "--workers", "1"},
		Dial: t.lab.Dial, Tell: t.Tell, Place: func(member *process.Member) error {
			m, err := t.lab.AddMachine(ctx, diskSize)
			if err == nil {
				m.Place(member)
				t.nodes = append(t.nodes, &node{Member: member, host: m, tell: t.Tell, again: make(chan struct{}, 1)})
			}
			return err
		}})
	if err != nil {
		return err
	}
	if t.key, err = t.cluster.NewKey(ctx, "branch", api.RoleOperator, api.RoleReviewer, api.RoleCompliance, api.RoleAuditor); err != nil {
		return err
	}
	branches, err1 := t.cluster.Each(t.key)
	admins, err2 := t.cluster.Each(t.cluster.Admin)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	for i, n := range t.nodes {
		t.targets = append(t.targets, target{n.Name, branches[i], admins[i]})
	}
	if err := t.hireCompliance(ctx); err != nil {
		return err
	}
	return t.trustKeys(ctx)
}

// violated adds a violation to the present round.
func (t *testCluster) violated(kind ViolationKind, format string, args ...any) {
	t.resultMu.Lock()
	defer t.resultMu.Unlock()
	if v := (Violation{kind, fmt.Sprintf(format, args...)}); !slices.Contains(t.result.Violations, v) {
		t.result.Violations = append(t.result.Violations, v)
		t.Tell("VIOLATION %v", v)
	}
}

// views returns each node's view of the cluster, with nil for a node that does not respond.
func (t *testCluster) views(ctx context.Context) []*api.Cluster {
	ctx, cancel := context.WithTimeout(ctx, statusTime)
	defer cancel()
	seen := make([]*api.Cluster, len(t.targets))
	var all sync.WaitGroup
	for i, n := range t.targets {
		all.Go(func() {
			if v, err := n.admin.Cluster(ctx); err == nil {
				seen[i] = v
			}
		})
	}
	all.Wait()
	return seen
}

// findLeader returns the leader named by most responding nodes, or else the last known leader.
func (t *testCluster) findLeader(ctx context.Context) int {
	votes := make([]int, len(t.nodes))
	for _, v := range t.views(ctx) {
		if v == nil || !v.Quorum {
			continue
		}
		for _, m := range v.Members {
			for i, n := range t.nodes {
				if m.Node == v.Leader && m.Name == n.Name {
					votes[i]++
				}
			}
		}
	}
	for i, n := range votes {
		if n > votes[t.leader] || n > 0 && votes[t.leader] == 0 {
			t.leader = i
		}
	}
	return t.leader
}

// steady returns an error unless every node reports that all three are up and voting.
func (t *testCluster) steady(ctx context.Context) error {
	leader := ""
	for i, v := range t.views(ctx) {
		name := t.nodes[i].Name
		switch {
		case v == nil:
			return fmt.Errorf("%s does not answer", name)
		case !v.Quorum || v.Leader == "":
			return fmt.Errorf("%s knows no leader", name)
		case leader != "" && leader != v.Leader:
			return fmt.Errorf("%s says that %s leads, and not %s", name, v.Leader, leader)
		case len(v.Members) != len(t.nodes):
			return fmt.Errorf("%s knows %d members", name, len(v.Members))
		}
		leader = v.Leader
		for _, m := range v.Members {
			if !m.Up || m.Role == api.MemberRoleJoining {
				return fmt.Errorf("%s says that %s is not up: %s", name, m.Name, text(m.Error))
			}
		}
	}
	return nil
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// end stops restarting the nodes.
func (t *testCluster) end() error {
	t.keeping()
	t.supervisors.Wait()
	var errs []error
	for _, n := range t.nodes {
		if n.Runs() {
			errs = append(errs, n.Stop())
		}
	}
	return errors.Join(errs...)
}

// close releases everything except the disk images.
func (t *testCluster) close() error {
	t.keeping()
	t.supervisors.Wait()
	if t.cluster != nil {
		t.cluster.Close()
	}
	err := t.ops.Close()
	if t.lab != nil {
		err = errors.Join(err, t.lab.Close())
	}
	return err
}
