package forwarding_test

import (
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

const rsyslogConfig = `global(workDirectory="%[1]s" maxMessageSize="32k" defaultNetstreamDriverCAFile="%[2]s"
	defaultNetstreamDriverCertFile="%[3]s" defaultNetstreamDriverKeyFile="%[4]s")
module(load="imtcp" streamDriver.name="gtls" streamDriver.mode="1" streamDriver.authMode="anon")
template(name="event" type="string" string="%%msg%%\n")
ruleset(name="audit") { action(type="omfile" file="%[1]s/events" template="event") }
input(type="imtcp" address="%[5]s" port="%[6]s" ruleset="audit")
action(type="omfile" file="%[1]s/own")
`

// A real rsyslog is frozen, is sent events, and is killed. After its restart it has them all.
func TestRsyslogIsFrozenAndKilled(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	t.Parallel()
	ca, address, dir := newAuthority(t), testport.Reserve(t), t.TempDir()
	pair := ca.issue("siem.example", time.Now().Add(time.Hour))
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	must(t, err)
	host, port, err := net.SplitHostPort(address)
	must(t, err)
	config := filepath.Join(dir, "rsyslog.conf")
	must(t, os.WriteFile(config, fmt.Appendf(nil, rsyslogConfig, dir, ca.ca(), ca.file("server.crt", "CERTIFICATE", pair.Certificate[0]),
		ca.file("server.key", "PRIVATE KEY", key), host, port), 0o600))
	start := func() *exec.Cmd {
		server := exec.Command("/usr/sbin/rsyslogd", "-n", "-f", config, "-i", "NONE")
		server.Stderr = t.Output()
		must(t, server.Start())
		t.Cleanup(func() { _, _ = server.Process.Kill(), server.Wait() })
		return server
	}
	l := newLogs()
	stored := func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "events"))
		return !slices.ContainsFunc(l.want(tenant), func(event string) bool { return !strings.Contains(string(text), event) })
	}
	server := start()
	h := newHarness(t, l, "syslog+tls://"+address+"?ca="+ca.ca())
	h.begin()
	l.add(tenant, 5)
	testwait.For(t, "rsyslog to confirm the first events", func() bool {
		return strings.Contains(string(h.Positions()[h.config.Sinks[0].Name]), tenant+"/e1 5\n")
	})
	l.add(tenant, 1)
	testwait.For(t, "a connection", stored)

	must(t, server.Process.Signal(syscall.SIGSTOP))
	l.add(tenant, 10)
	testwait.For(t, "the events to leave, or to fail", func() bool { s := h.Status()[0]; return s.Sent >= 16 || s.LastError != "" })
	must(t, server.Process.Kill())
	_ = server.Wait() // it was killed
	start()
	testwait.For(t, "all events", stored)
}
