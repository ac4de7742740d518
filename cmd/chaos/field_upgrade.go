package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/client"
)

// rollout is a sequence of rolling upgrades and rollbacks.
type rollout struct {
	bundle   []byte
	first    func()   // if not nil, it runs once the bundle is staged
	commands []string // "apply" or "back"; each runs on all servers
}

// upgrade runs 'gatehouse upgrade apply' or 'back'. It exits with exitRefused if another server must go first.
func (s *server) upgrade(ctx context.Context, command string) error {
	_, err := s.Run(ctx, "gatehouse", "upgrade", command)
	return err
}

// inTurn has do run 'gatehouse upgrade COMMAND' on one server after another. One that is refused goes last, as the
// leader must.
func inTurn(servers []*server, command string, do func(*server) error) error {
	refusals := 0
	for left := slices.Clone(servers); len(left) > 0; left = left[1:] {
		switch err := do(left[0]); {
		case exitedWith(err, exitRefused):
			if refusals++; refusals > len(servers) {
				return fmt.Errorf("no server may begin with upgrade %s: %w", command, err)
			}
			left = append(left, left[0])
		case err != nil:
			return err
		}
	}
	return nil
}

// rollOut carries out a rollout under a load that it sends with the API key. The names of its figures begin with prefix.
func (t *trial) rollOut(prefix, key string, r rollout) {
	branches := t.clients(key, len(t.primary))
	ctx, rest := context.WithCancel(t.ctx)
	w := startWriters(ctx, key, branches)
	defer w.stop()
	defer rest()
	w.all.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			w.fail(ctx, w.verify(ctx, t.settings, branches[0], fmt.Sprint("customer ", n)))
		}
	})
	for _, s := range t.primary {
		s.put("gatehouse.bundle", r.bundle)
		t.on(s, "gatehouse upgrade stage gatehouse.bundle")
	}
	began := time.Now()
	if r.first != nil {
		r.first()
	}
	longest, err := w.longestOutage(began)
	must(err)
	var slowest time.Duration
	for _, command := range r.commands {
		must(inTurn(t.primary, command, func(s *server) error {
			began := time.Now()
			if err := s.upgrade(t.ctx, command); err != nil {
				return err
			}
			away, err := w.longestOutage(began)
			release := decode[struct{ Version string }](t.on(s, "gatehouse status --json --server "+s.url())).Version
			t.tell("upgrade %s on %s: it runs %s, write outage %.2f s", command, s.name, release, away.Seconds())
			longest = max(longest, away)
			if command == "back" {
				slowest = max(slowest, time.Since(began))
			}
			return err
		}))
	}
	rest()
	w.stop()
	t.awaitSteady()
	lost, err := w.lost(t.ctx, t.clients(key, 1)...)
	must(err)
	t.tell("%d writes and %d verifications were acknowledged, %d are lost", len(w.acknowledged), len(w.decided), lost)
	t.figures.info(prefix+"_verifications", float64(len(w.decided)), "verifications")
	t.figures.goal(prefix+"_lost", float64(lost), "sessions", "<=", 0)
	// A rolling upgrade may interrupt writes for ten seconds, and a server's rollback may take five minutes
	// (docs/reference/measurements.md#failures-and-upgrades).
	t.figures.goal(prefix+"_writes_away", seconds(longest), "s", "<=", 10)
	t.figures.goal(prefix+"_way_back", seconds(slowest), "s", "<=", (5 * time.Minute).Seconds())
}

// clients returns a client for each server of the first cluster. Each knows so many servers, beginning with its own.
func (t *trial) clients(key string, knows int) (all []*client.Client) {
	for i := range t.primary {
		all = append(all, t.client(key, slices.Concat(t.primary[i:], t.primary[:i])[:knows]...))
	}
	return all
}
