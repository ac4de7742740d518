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
	first    func(context.Context) error // if not nil, it runs once the bundle is staged
	commands []string                    // "apply" or "back"; each runs on all servers
}

// upgrade carries out a rollout under load. The names of its figures begin with prefix.
func (t *trial) upgrade(ctx context.Context, f *figures, prefix string, r rollout) error {
	branches, err := t.clients(false)
	if err != nil {
		return err
	}
	w := startWriters(ctx, branches)
	defer w.stop()
	verifying, rest := context.WithCancel(ctx)
	defer rest()
	w.verify(verifying, t.settings, branches[0], 1)
	for _, s := range t.servers {
		if err := s.Stage(ctx, r.bundle); err != nil {
			return err
		}
	}
	began := time.Now()
	if r.first != nil {
		if err := r.first(ctx); err != nil {
			return err
		}
	}
	longest, err := w.longestOutage(began)
	if err != nil {
		return err
	}
	var slowest time.Duration
	for _, command := range r.commands {
		refusals := 0
		for left := slices.Clone(t.servers); len(left) > 0; {
			s, began := left[0], time.Now()
			done, err := s.Upgrade(ctx, command)
			if err != nil {
				return err
			}
			if left = left[1:]; !done { // the leader goes last
				if refusals++; refusals > len(t.servers) {
					return fmt.Errorf("no server may begin with upgrade %s", command)
				}
				left = append(left, s)
				continue
			}
			away, err := w.longestOutage(began)
			if err != nil {
				return err
			}
			release, err := s.Release(ctx)
			if err != nil {
				return err
			}
			t.tell("upgrade %s on %s: it runs %s, write outage %.2f s", command, s.Name, release, away.Seconds())
			longest = max(longest, away)
			if command == "back" {
				slowest = max(slowest, time.Since(began))
			}
		}
	}
	rest()
	w.stop()
	if err := t.servers[0].Steady(ctx); err != nil {
		return err
	}
	nodes, err := t.clients(true)
	if err != nil {
		return err
	}
	lost, err := w.missing(ctx, nodes)
	if err != nil {
		return err
	}
	t.tell("%d writes and %d verifications were acknowledged, %d are lost", len(w.acknowledged), len(w.decided), lost)
	f.info(prefix+"_verifications", float64(len(w.decided)), "verifications")
	f.goal(prefix+"_lost", float64(lost), "sessions", "<=", 0)
	// A rolling upgrade may interrupt writes for ten seconds, and a server's rollback may take five minutes
	// (docs/reference/measurements.md#failures-and-upgrades).
	f.goal(prefix+"_writes_away", seconds(longest), "s", "<=", 10)
	f.goal(prefix+"_way_back", seconds(slowest), "s", "<=", (5 * time.Minute).Seconds())
	return nil
}

// clients returns the branch's clients. Each tries its own server first or, if alone is set, only that one.
func (t *trial) clients(alone bool) (all []*client.Client, err error) {
	var ca []byte
	var servers []string
	for _, s := range t.servers {
		cert, err := s.Certificate()
		if err != nil {
			return nil, err
		}
		ca, servers = append(ca, cert...), append(servers, s.URL())
	}
	for i, server := range servers {
		if !alone {
			server += "," + servers[(i+1)%len(servers)] + "," + servers[(i+2)%len(servers)]
		}
		c, err := client.New(client.Config{Server: server, CA: ca, Key: t.key, Dial: t.lab.Dial})
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}
