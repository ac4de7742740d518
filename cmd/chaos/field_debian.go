package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// makeDebian creates a bare server's root file system in dir, unless it exists. It fetches packages as apt does.
// Beyond the base system, the server has only systemd and SoftHSM.
func makeDebian(ctx context.Context, dir string) error {
	return makeRoot(ctx, dir, `debootstrap --variant=minbase --include=systemd-sysv,dbus,softhsm2 bookworm "$1"`)
}

// Keycloak is not in Debian, so Maven fetches its makers' own distribution.
const (
	keycloakVersion = "26.5.6"
	keycloakSHA256  = "fa3dd5df90b9ac006712c2f0991be4e8a6cb30ac538e0439ce2f45fc40f4c692"
)

// makePeers creates the root file system of the server that runs the bank's other systems, from that of a bare one,
// unless it exists. The policy script keeps the packages from starting their services on this host's network.
func makePeers(ctx context.Context, dir, bare string) error {
	const script = `cp -a "$2"/. "$1"
cd "$1"
mvn --batch-mode --quiet dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:"$3":tar.gz -Dmdep.stripVersion -DoutputDirectory="$PWD/tmp"
echo "$4  tmp/keycloak-quarkus-dist.tar.gz" | sha256sum --check
mkdir opt/keycloak
tar -xf tmp/keycloak-quarkus-dist.tar.gz -C opt/keycloak --strip-components=1
rm tmp/keycloak-quarkus-dist.tar.gz
printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d
chmod 755 usr/sbin/policy-rc.d
mount -t proc proc proc
export DEBIAN_FRONTEND=noninteractive
chroot . apt-get update
chroot . apt-get install -y --no-install-recommends haproxy prometheus procps rsyslog-gnutls openjdk-17-jre-headless openssl socat
chroot . apt-get clean
chroot . env -i PATH=/usr/bin JAVA_OPTS_APPEND="$5" /opt/keycloak/bin/kc.sh build --db=dev-file
rm usr/sbin/policy-rc.d`
	return makeRoot(ctx, dir, script, bare, keycloakVersion, keycloakSHA256, quickJava)
}

// quickJava saves the time that Java spends on optimising a program which runs for only a few minutes.
const quickJava = "-XX:TieredStopAtLevel=1"

// makeRoot has a shell script fill a new folder, its first argument, which becomes dir once it is complete. It does
// nothing if dir exists.
func makeRoot(ctx context.Context, dir, script string, args ...string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(filepath.Dir(dir), ".debian-")
	if err != nil {
		return err
	}
	// Its mounts disappear with its namespace, however it exits.
	c := exec.CommandContext(ctx, "sh", append([]string{"-ec", script, "sh", temp}, args...)...)
	c.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = time.Second
	if out, err := c.CombinedOutput(); err != nil {
		err = fmt.Errorf("making %s, for which 'sh cmd/deps.sh field' installs the tools: %w: %s", dir, err, out[max(0, len(out)-1000):])
		return errors.Join(err, os.RemoveAll(temp))
	}
	return errors.Join(os.Chmod(temp, 0o755), os.Rename(temp, dir))
}
