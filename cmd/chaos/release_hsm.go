package main

import (
	"slices"
	"strings"
)

const (
	hsmLibrary = "/usr/lib/softhsm/libsofthsm2.so"
	pinFile    = "/etc/gatehouse/hsm-pin"
	pin        = "12345678"
)

// hsmFlags are the flags of 'gatehouse install' that give a new node an HSM slot.
const hsmFlags = " --hsm-library " + hsmLibrary + " --hsm-token gatehouse --hsm-pin-file " + pinFile

// newNodeFlags are the flags of 'gatehouse install' on the second site.
const newNodeFlags = nodeFlags + hsmFlags

// prepareHSM prepares a bare server for the HSM, before the user gatehouse exists.
func (t *trial) prepareHSM(s *server) {
	t.on(s, "install -D -m 600 /dev/null "+pinFile, "echo "+pin+" >"+pinFile)
	t.allowHSM(s)
}

// allowHSM adds the drop-in of docs/operations/keys.md#use-an-hsm.
func (t *trial) allowHSM(s *server) {
	t.dropIn(s, "hsm", "SupplementaryGroups=softhsm", "ReadWritePaths="+tokenFolder, "PrivateUsers=no")
}

// adoptHSM moves the nodes to the HSM, and gives the second tenant a key of its own.
func (t *trial) adoptHSM() {
	t.run("gatehouse seal add shamir --cluster --threshold 2 --shares 3")
	t.requireHSM("/var/lib/gatehouse-key/key")
	t.run("gatehouse tenant protect " + t.second.id + " --hsm-key second-bank --create")
	t.awaitUnlocked(len(t.primary))
}

// requireHSM follows docs/operations/keys.md#use-an-hsm. Each node must then delete its key file, and start without it.
func (t *trial) requireHSM(keyFile string) {
	t.run("chgrp softhsm "+tokenFolder, "chmod 2770 "+tokenFolder, "softhsm2-util --init-token --free --label gatehouse --so-pin 87654321 --pin "+pin)
	for _, s := range t.primary {
		t.on(s, "install -m 640 -g gatehouse /dev/null "+pinFile, "echo "+pin+" >"+pinFile,
			`printf 'hsm-library: `+hsmLibrary+`\nhsm-token: gatehouse\nhsm-pin-file: `+pinFile+`\n' >>/etc/gatehouse/gatehouse.yaml`)
		t.allowHSM(s)
	}
	// Root has made the token, so the node cannot open it yet.
	t.refused(1, "is not present", "gatehouse doctor")
	t.run("chown -R gatehouse " + tokenFolder + "/*")
	for _, s := range t.primary {
		t.requireCheck(s, "HSM")
		t.restart(s)
		t.on(s, "test -e "+keyFile)
	}
	t.run("gatehouse seal policy --require-hsm")
	for _, s := range t.primary {
		t.await(s, "test ! -e "+keyFile, nil)
		t.restart(s)
	}
}

// requireCheck requires that 'gatehouse doctor' passes a check. Others, such as the disk's speed, depend on this host.
func (t *trial) requireCheck(s *server, name string) {
	type check struct{ Name, Verdict string }
	out := t.on(s, "gatehouse doctor --json || true")
	require(slices.Contains(decode[struct{ Checks []check }](out).Checks, check{name, "pass"}), "the check %q on %s does not pass: %s", name, s.name, out)
}

// restart restarts a node of the primary site, and waits until the cluster is whole again.
func (t *trial) restart(s *server) {
	t.on(s, "gatehouse config check && systemctl restart gatehouse")
	t.awaitServing(t.primary...)
}

// awaitServing waits until each server's own node is unsealed and answers for the cluster.
func (t *trial) awaitServing(servers ...*server) {
	for _, s := range servers {
		t.await(t.office, "gatehouse tenant list --server "+s.url(), nil)
	}
	t.awaitSteady()
}

// awaitUnlocked waits until the second tenant's key has unlocked it on so many nodes.
func (t *trial) awaitUnlocked(nodes int) {
	t.await(t.office, "gatehouse tenant keys", func(out string) bool { return strings.Count(out, ": unlocked") == nodes })
}

// cyclePower cuts the power of all servers at once. They must come back without anybody's help.
func (t *trial) cyclePower() {
	for _, s := range t.primary {
		s.powerOff()
	}
	for _, s := range t.primary {
		t.powerOn(s)
	}
	t.awaitServing(t.primary...)
	t.awaitUnlocked(len(t.primary))
	t.comparePictures()
}
