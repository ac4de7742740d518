package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/faulttest"
	"gatehouse/cmd/internal/process"
)

const (
	// probeEvery is the interval of the writes that measure a write outage.
	probeEvery = 20 * time.Millisecond
	// callTimeout is how long a branch repeats a verification that gets no response.
	callTimeout = time.Minute
)

// writers create sessions continuously, to measure how long a cluster takes no writes.
type writers struct {
	key    string // of their branch
	cancel context.CancelFunc
	all    sync.WaitGroup

	mu           sync.Mutex
	times        []time.Time // response times, in order
	acknowledged []string
	decided      map[string]api.SessionState // acknowledged states of verifications
	wrong        error
}

// writeTo starts count writers, each of which tries another member first.
func writeTo(ctx context.Context, c *process.Cluster, count int) (*writers, error) {
	key, err := c.NewKey(ctx, "branch", api.RoleOperator, api.RoleAuditor)
	if err != nil {
		return nil, err
	}
	clients := make([]*client.Client, count)
	for i := range clients {
		if clients[i], err = c.Client(key, i+1); err != nil {
			return nil, err
		}
	}
	return startWriters(ctx, key, clients), nil
}

// startWriters starts a writer for each client.
func startWriters(ctx context.Context, key string, clients []*client.Client) *writers {
	ctx, cancel := context.WithCancel(ctx)
	w := &writers{key: key, cancel: cancel, decided: map[string]api.SessionState{}}
	run := rand.Text()[:8] // a key of an earlier load would repeat its answer, and write nothing
	for i, c := range clients {
		w.all.Go(func() { w.run(ctx, c, fmt.Sprintf("writer %s-%d", run, i)) })
	}
	return w
}

func (w *writers) stop() {
	w.cancel()
	w.all.Wait()
}

// run writes until ctx ends or a write is refused. It repeats a write until it is acknowledged.
func (w *writers) run(ctx context.Context, c *client.Client, name string) {
	for n := 0; process.Sleep(ctx, probeEvery); {
		reference := fmt.Sprintf("%s, %d", name, n)
		a, err := c.CreateSession(ctx, reference, faulttest.Request(reference))
		if isFinal(err) {
			w.fail(ctx, fmt.Errorf("%s: %w", reference, err))
			return
		}
		if err == nil {
			n++
			w.mu.Lock()
			w.times, w.acknowledged = append(w.times, time.Now()), append(w.acknowledged, a.Id)
			w.mu.Unlock()
		}
	}
}

// fail notes an error, unless it only says that the load has been stopped.
func (w *writers) fail(ctx context.Context, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() == nil {
		w.wrong = errors.Join(w.wrong, err)
	}
}

// isFinal reports whether err is a refusal, so that a retry is useless.
func isFinal(err error) bool {
	status := faulttest.Status(err)
	return status != 0 && status < 500 && status != http.StatusTooManyRequests
}

// verify verifies a person with the real models, and waits until the session is settled. Repeating a key repeats
// nothing.
func (s *settings) verify(ctx context.Context, c *client.Client, key, reference string) (*api.Session, error) {
	a, err := faulttest.Verify(ctx, c, key, 30*time.Second, faulttest.Request(reference), s.document, s.selfie)
	for err == nil && !faulttest.Settled(a.State) {
		a, err = c.Session(ctx, a.Id, 30*time.Second)
	}
	return a, err
}

// verify runs a verification alongside the writes, and repeats it while it gets no response.
func (w *writers) verify(ctx context.Context, s *settings, c *client.Client, reference string) error {
	a, err := s.verify(ctx, c, reference, reference)
	for end := time.Now().Add(callTimeout); err != nil; a, err = s.verify(ctx, c, reference, reference) {
		if isFinal(err) || time.Now().After(end) || !process.Sleep(ctx, 100*time.Millisecond) {
			return fmt.Errorf("%s: %w", reference, err)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.decided[a.Id] = a.State
	return nil
}

// longestOutage returns the longest time without a response since the given time.
func (w *writers) longestOutage(since time.Time) (longest time.Duration, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := since
	for _, t := range w.times {
		if t.After(since) {
			longest, last = max(longest, t.Sub(last)), t
		}
	}
	return max(longest, time.Since(last)), w.wrong
}

// lostBy stops the writers, and returns the highest number of acknowledged sessions that a member lacks.
func (w *writers) lostBy(ctx context.Context, c *process.Cluster) (int, error) {
	w.stop()
	nodes, err := c.Each(w.key)
	if err := errors.Join(err, c.Steady(ctx, settleTime)); err != nil {
		return 0, err
	}
	return w.lost(ctx, nodes...)
}

// lost returns the highest number of acknowledged sessions that one of the nodes lacks, and prints them.
func (w *writers) lost(ctx context.Context, nodes ...*client.Client) (worst int, err error) {
	for _, c := range nodes {
		has, err := faulttest.List(ctx, c)
		if err != nil {
			return 0, err
		}
		lost := slices.DeleteFunc(slices.Clone(w.acknowledged), func(id string) bool { return has[id] != "" })
		for id, state := range w.decided {
			if has[id] != state {
				lost = append(lost, id+" as "+string(state))
			}
		}
		for _, session := range lost {
			fmt.Println("LOST: a node does not have session", session)
		}
		worst = max(worst, len(lost))
	}
	return worst, nil
}
