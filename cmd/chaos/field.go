package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/installtest"
	"gatehouse/cmd/chaos/testbed"
)

// installTest installs the package on three bare servers, forms a cluster, upgrades it and rolls it back,
// using the manual's commands while verifications run.
func (s *settings) installTest(ctx context.Context, f *figures) (err error) {
	began := time.Now()
	tell := func(format string, args ...any) {
		fmt.Printf("%6.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
	deb, err1 := readSingleMatch(s.releases + "/now/*.deb")
	next, err2 := readSingleMatch(s.releases + "/next/*.bundle")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	debian := filepath.Join(s.releases, "debian")
	tell("a bare Debian in %s", debian)
	if err := installtest.Debian(ctx, debian); err != nil {
		return err
	}
	l, err := testbed.Open(ctx, testbed.Config{Dir: filepath.Join(s.dir, "lab")})
	if err != nil {
		return err
	}
	t := &trial{settings: s, lab: l, tell: tell}
	defer func() {
		if err != nil && ctx.Err() == nil {
			t.logs()
		}
		err = errors.Join(err, l.Close(), os.RemoveAll(filepath.Join(s.dir, "lab")))
	}()
	for n := range 3 {
		server, err := installtest.Boot(ctx, l, debian, n+1)
		if err != nil {
			return err
		}
		t.servers = append(t.servers, server)
	}
	tell("three servers have booted")
	if err := t.form(ctx, f, deb); err != nil {
		return err
	}
	return t.upgrade(ctx, f, next)
}

// readSingleMatch reads the single file that matches pattern.
func readSingleMatch(pattern string) ([]byte, error) {
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) != 1 {
		return nil, fmt.Errorf("%s is %d files: 'make field' builds it", pattern, len(found))
	}
	return os.ReadFile(found[0])
}

// trial is an install test on three servers.
type trial struct {
	*settings
	lab     *testbed.Bed
	servers []*installtest.Server
	key     string // the branch's API key
	tell    func(string, ...any)
}

// logs saves the nodes' logs, for debugging a failure.
func (t *trial) logs() {
	for _, s := range t.servers {
		out, err := s.Run(context.Background(), "journalctl", "--no-pager", "--output=short-iso", "--unit=gatehouse")
		if err == nil {
			err = os.WriteFile(filepath.Join(t.dir, s.Name+".log"), []byte(out), 0o600)
		}
		if err != nil {
			t.tell("the log of %s: %v", s.Name, err)
		}
	}
}

// form builds a cluster from bare servers.
func (t *trial) form(ctx context.Context, f *figures, deb []byte) error {
	began, first := time.Now(), t.servers[0]
	if err := first.Install(ctx, deb, ""); err != nil {
		return err
	}
	var err error
	if t.key, err = first.Branch(ctx); err != nil {
		return err
	}
	outcome, err := first.Verify(ctx, t.document, t.selfie)
	if err != nil {
		return err
	}
	t.tell("%s has decided for the first time: %s", first.Name, outcome)
	f.goal("field_first_decision", seconds(time.Since(began)), "s", "<=", (15 * time.Minute).Seconds())
	for _, s := range t.servers[1:] {
		token, err := first.Invite(ctx)
		if err == nil {
			err = s.Install(ctx, deb, token)
		}
		if err != nil {
			return err
		}
		t.tell("%s has joined", s.Name)
	}
	if err := first.Steady(ctx); err != nil {
		return err
	}
	f.goal("field_three_nodes", seconds(time.Since(began)), "s", "<=", time.Hour.Seconds())
	for _, s := range t.servers[1:] {
		if err := first.ShareProfile(s); err != nil {
			return err
		}
	}
	return nil
}

// clients returns the branch's clients. Each tries its own server first or, if alone is set, only that one.
func (t *trial) clients(alone bool) (all []*client.Client, err error) {
	var ca []byte
	var servers []string
	for _, s := range t.servers {
		cert, err := s.Read("var/lib/gatehouse/tls/cert.pem")
		if err != nil {
			return nil, err
		}
		ca, servers = append(ca, cert...), append(servers, "https://"+s.Address+":8443")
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

// cutPower powers off a server in the middle of its upgrade. The next server must then wait.
func (t *trial) cutPower(ctx context.Context) error {
	s, other := t.servers[1], t.servers[2]
	if _, err := t.servers[0].Run(ctx, "sh", "-c", "gatehouse cluster transfer "+t.servers[0].Name+" || true"); err != nil { // it may be the leader already
		return err
	}
	was, err := s.Current()
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() {
		done, err := s.Upgrade(ctx, "apply")
		if err == nil {
			err = fmt.Errorf("upgrade apply ended before the power did: %v", done)
		}
		ended <- err
	}()
	for now := was; now == was; time.Sleep(probeEvery) {
		select {
		case err := <-ended:
			return err
		default:
		}
		if now, err = s.Current(); err != nil {
			return err
		}
	}
	if err := s.Kill(); err != nil {
		return err
	}
	<-ended
	if done, err := other.Upgrade(ctx, "apply"); done || err != nil {
		return errors.Join(err, fmt.Errorf("%s was upgraded while %s was off", other.Name, s.Name))
	}
	t.tell("%s lost its power in the middle of its upgrade; %s has to wait", s.Name, other.Name)
	return s.Start(ctx)
}

// upgrade upgrades all servers and rolls them back, under load.
func (t *trial) upgrade(ctx context.Context, f *figures, bundle []byte) error {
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
		if err := s.Stage(ctx, bundle); err != nil {
			return err
		}
	}
	began := time.Now()
	if err := t.cutPower(ctx); err != nil {
		return err
	}
	longest, err := w.longestOutage(began)
	if err != nil {
		return err
	}
	var slowest time.Duration
	for _, command := range []string{"apply", "back"} {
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
	f.info("field_verifications", float64(len(w.decided)), "verifications")
	f.goal("field_lost", float64(lost), "sessions", "<=", 0)
	// A rolling upgrade may interrupt writes for ten seconds, and a server's rollback may take five minutes
	// (docs/evaluate/reliability.md).
	f.goal("field_writes_away", seconds(longest), "s", "<=", 10)
	f.goal("field_way_back", seconds(slowest), "s", "<=", (5 * time.Minute).Seconds())
	return nil
}
