package faulttest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/history"
	"gatehouse/cmd/internal/process"
)

const (
	sampleEvery = 500 * time.Millisecond
	// noticeTime is how long the status may take to show that a node is gone.
	noticeTime = 5 * time.Second
	// outageMargin is left out at both ends of a write outage. The status relies on a commit for two seconds, and
	// clients take as long to try again.
	outageMargin = 2500 * time.Millisecond
	// alarmTime is how long a fault may last without its alarm.
	alarmTime = 30 * time.Second
)

// isClean ignores past events, which would otherwise excuse the status in all later rounds.
func isClean(s *api.Cluster) bool {
	return !slices.ContainsFunc(*s.Problems, func(p api.HealthProblem) bool { return !p.Past })
}

// cleanStatus is a request to which a node answered that nothing is wrong.
type cleanStatus struct {
	node            string
	asked, answered time.Time
}

func (t *testCluster) status(ctx context.Context, n *node) (*api.Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, noticeTime)
	defer cancel()
	return t.clientsOf(n).admin.Cluster(ctx)
}

// sampleStatus notes when a node's status is clean, until the traffic ends.
func (t *traffic) sampleStatus(ctx context.Context, n *node) {
	for process.Sleep(ctx, sampleEvery) && !t.draining() {
		asked := time.Now()
		if s, err := t.status(ctx, n); err == nil && isClean(s) {
			t.locked(func() { t.clean = append(t.clean, cleanStatus{n.Name, asked, time.Now()}) })
		}
	}
}

// checkStatus reports a status that was clean while no write succeeded, or while a node was gone.
func (t *testCluster) checkStatus(clean []cleanStatus, outages history.Gaps) {
	t.result.Clean = len(clean)
	refute := func(from, to time.Time, fact string) {
		if i := slices.IndexFunc(clean, func(s cleanStatus) bool { return s.asked.After(from) && s.answered.Before(to) }); i >= 0 {
			t.found(Concealed, "the status of %s was clean at %s, %s", clean[i].node, clean[i].asked.Format(time.StampMilli), fact)
		}
	}
	for _, g := range outages {
		refute(g.From.Add(outageMargin), g.To.Add(-outageMargin), fmt.Sprintf("while no write succeeded for %v", g.Length()))
	}
	if len(t.result.Struck) != 1 { // a second fault may have ended the first
		return
	}
	if f := t.result.Struck[0]; f.At == "" && f.During == "" && slices.Contains([]Kind{Kill, Pause, Cut, Deaf, Mute}, f.Kind) {
		refute(f.Began.Add(noticeTime), f.Began.Add(f.For), "during the fault: "+f.String())
	}
}

// expectProblem waits until a node's status lists a kind of problem, and reports it if that takes too long.
func (t *testCluster) expectProblem(ctx context.Context, n *node, kind string) {
	err := process.Await(ctx, "the problem "+kind, alarmTime, func(ctx context.Context) error {
		s, err := t.status(ctx, n)
		if err == nil && !slices.ContainsFunc(*s.Problems, func(p api.HealthProblem) bool { return p.Kind == kind }) {
			err = fmt.Errorf("%s says %q", n.Name, s.Advice)
		}
		return err
	})
	if err != nil && ctx.Err() == nil {
		t.found(Concealed, "%v", err)
	}
}
