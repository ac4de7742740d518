package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// install installs this release on three bare servers, forms a cluster, upgrades it and rolls it back while
// verifications run.
func (t *trial) install(ctx context.Context, f *figures) error {
	deb, err1 := readSingleMatch(t.releases + "/now/*.deb")
	next, err2 := readSingleMatch(t.releases + "/next/*.bundle")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	for range 3 {
		s, err := t.boot(ctx)
		if err != nil {
			return err
		}
		t.servers = append(t.servers, s)
	}
	t.tell("three servers have booted")
	if err := t.form(ctx, f, deb); err != nil {
		return err
	}
	return t.upgrade(ctx, f, "field", rollout{bundle: next, first: t.cutPower, commands: []string{"apply", "back"}})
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
