package main

import (
	"context"
	"fmt"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/installer"
)

// tryInstall installs this release on three bare servers, forms a cluster, upgrades it and rolls it back while
// verifications run.
func (t *trial) tryInstall(ctx context.Context) error {
	if err := t.runStep(ctx, t.formFromBare); err != nil {
		return err
	}
	return t.runStep(ctx, func() {
		t.rollOut("field", t.key("branch.json"), rollout{bundle: t.built("next/*.bundle"), first: t.cutPower, commands: []string{"apply", "back"}})
	})
}

// formFromBare builds a cluster from bare servers.
func (t *trial) formFromBare() {
	deb := t.built("now/*.deb")
	for range 3 {
		t.primary = append(t.primary, t.bootBare())
	}
	t.tell("three servers have booted")
	began, first := time.Now(), t.primary[0]
	t.install(first, deb, "")
	t.run("gatehouse client create --name branch --role operator --role auditor --out branch.json")
	first.put("passport.jpg", t.settings.document)
	first.put("selfie.jpg", t.settings.selfie)
	v := query[api.Session](t, "gatehouse session verify --profile branch.json --document passport.jpg --selfie selfie.jpg --wait 30s "+consent)
	require(v.Decision != nil, "nothing was decided")
	t.tell("%s has decided for the first time: %s", first.name, v.Decision.Outcome)
	t.figures.goal("field_first_decision", seconds(time.Since(began)), "s", "<=", (15 * time.Minute).Seconds())
	for _, s := range t.primary[1:] {
		t.install(s, deb, "")
		t.tell("%s has joined", s.name)
	}
	t.awaitSteady()
	t.figures.goal("field_three_nodes", seconds(time.Since(began)), "s", "<=", time.Hour.Seconds())
	t.shareProfile()
}

// cutPower powers off a server in the middle of its upgrade. The next server must then wait.
func (t *trial) cutPower() {
	s, other := t.primary[1], t.primary[2]
	t.run("gatehouse cluster transfer " + t.office.name + " || true") // it may be the leader already
	current := func() string {                                        // the release that the service runs at its next start
		release, err := installer.Layout{Root: s.path("")}.Current()
		must(err)
		return release
	}
	was, ended := current(), make(chan error, 1)
	go func() { ended <- s.upgrade(t.ctx, "apply") }()
	for current() == was {
		select {
		case err := <-ended:
			must(fmt.Errorf("upgrade apply ended before the power did: %v", err))
		case <-time.After(probeEvery):
		}
	}
	s.powerOff()
	<-ended
	err := other.upgrade(t.ctx, "apply")
	require(exitedWith(err, exitRefused), "the upgrade of %s was not refused while %s was off: %v", other.name, s.name, err)
	t.tell("%s lost its power in the middle of its upgrade; %s has to wait", s.name, other.name)
	t.powerOn(s)
}
