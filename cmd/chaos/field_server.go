package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

const (
	// The sizes of a server's sparse disk: for the system, what a run writes, and one program or three whole releases.
	programDisk  = 3 << 30
	releasesDisk = 8 << 30
	// rootProfile is the path of root's client profile, in its home directory.
	rootProfile = ".config/gatehouse/client.json"
)

// server boots an operating system of its own, and reaches only the test bed.
type server struct {
	*testbed.System
	name    string
	shares  []testbed.Share  // the folders that it mounts
	names   []string         // all that resolve to its address
	machine *testbed.Machine // its disk is the server's "/"
}

// domain is the bank's domain, in which each server has its name too.
const domain = ".bank.example"

// bootBare boots another bare server, which mounts the common folders and its own.
func (t *trial) bootBare(own ...testbed.Share) *server {
	t.bare++
	return t.bootFrom(t.debian, &server{name: fmt.Sprintf("idv-%d", t.bare), shares: own})
}

// bootFrom boots a server from a copy of a root file system. The test bed has no DNS, so every server gets the new
// one's names in its hosts file.
func (t *trial) bootFrom(root string, s *server) *server {
	m, err := t.bed.AddMachine(t.ctx, t.disk)
	must(err)
	s.machine, s.names, s.shares = m, append([]string{s.name, s.name + domain}, s.names...), slices.Concat(t.shares, s.shares)
	must(process.Run(t.ctx, nil, "cp", "-a", root+"/.", m.Data()))
	s.save("etc/hostname", s.name+"\n")
	t.booted = append(t.booted, s)
	hosts := "127.0.0.1 localhost\n"
	for _, s := range t.booted {
		hosts += fmt.Sprintln(s.machine.Addr(), strings.Join(s.names, " "))
	}
	for _, s := range t.booted {
		s.save("etc/hosts", hosts)
	}
	t.powerOn(s)
	return s
}

// dial connects from outside to a server's name or address.
func (t *trial) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(t.booted, func(s *server) bool { return slices.Contains(s.names, host) }); i >= 0 {
		host = t.booted[i].machine.Addr().String()
	}
	return t.bed.Dial(ctx, network, net.JoinHostPort(host, port))
}

// powerOn boots a server that is off.
func (t *trial) powerOn(s *server) {
	system, err := s.machine.Boot(t.ctx, s.shares...)
	must(err)
	s.System = system
}

func (s *server) powerOff() { must(s.KillWithin(process.KillTime)) }

// path returns where this host sees a file of the server.
func (s *server) path(name string) string { return filepath.Join(s.machine.Data(), name) }

// save writes a file that all users of the server may read.
func (s *server) save(name, text string) {
	must(os.MkdirAll(filepath.Dir(s.path(name)), 0o755))
	must(os.WriteFile(s.path(name), []byte(text), 0o644))
}

// put writes a file into root's home directory.
func (s *server) put(name string, b []byte) {
	must(os.MkdirAll(filepath.Dir(s.path("root/"+name)), 0o700))
	must(os.WriteFile(s.path("root/"+name), b, 0o600))
}

func (s *server) read(name string) []byte {
	b, err := os.ReadFile(s.path(name))
	must(err)
	return b
}

// url returns the address of the node's API.
func (s *server) url() string { return "https://" + s.machine.Addr().String() + ":8443" }

// certificate returns the certificate of the node's API in PEM.
func (s *server) certificate() []byte { return s.read("var/lib/gatehouse/tls/cert.pem") }

// dropIn adds lines to the service's unit, as 'systemctl edit gatehouse' does.
func (t *trial) dropIn(s *server, name string, lines ...string) {
	s.save("etc/systemd/system/gatehouse.service.d/"+name+".conf", "[Service]\n"+strings.Join(lines, "\n")+"\n")
	t.on(s, "systemctl daemon-reload")
}

// installPackage installs the package, which starts nothing.
func (t *trial) installPackage(s *server, deb []byte) {
	s.put("gatehouse.deb", deb)
	t.on(s, "apt-get install -y ./gatehouse.deb", "rm gatehouse.deb")
	// The run has only specimens to verify, so it is a trial. A drop-in leaves the configuration as a bank has it.
	t.dropIn(s, "specimens", "Environment="+process.AcceptSpecimens+" ORT_DISABLE_TELEMETRY=1")
}

// install installs the package and the service, with the given flags of 'gatehouse install'. The first server founds
// a cluster and becomes the office. Each later one joins the office's cluster.
func (t *trial) install(s *server, deb []byte, flags string) {
	t.installPackage(s, deb)
	if t.office != nil {
		t.on(s, "gatehouse install --join "+query[api.Invitation](t, "gatehouse cluster invite").Token+" "+flags)
		return
	}
	t.office = s
	setup := query[struct{ Setup string }](t, "gatehouse install "+flags).Setup
	require(setup != "", "the installation has printed no setup code")
	t.run(setup + " --organisation 'First Bank'")
}

// awaitSteady waits until all nodes vote and are up to date.
func (t *trial) awaitSteady() {
	if _, err := t.try("gatehouse cluster status --watch 1s --until-steady"); !exitedWith(err, 1) { // 1: an action is pending, such as finalising
		must(err)
	}
}

// shareProfile copies root's client profile from the office to the other servers of the first cluster.
func (t *trial) shareProfile() {
	for _, s := range t.primary[1:] {
		s.put(rootProfile, t.read(rootProfile))
	}
}
