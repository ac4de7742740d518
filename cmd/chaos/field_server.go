package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

const (
	// serverDisk is the size of a server's sparse disk: the system, three releases, and what a run writes.
	serverDisk = 8 << 30
	// rootProfile is the path of root's client profile, in its home directory.
	rootProfile = ".config/gatehouse/client.json"
)

// server boots an operating system of its own, and reaches only the test bed. Its host name is idv-N.
type server struct {
	*testbed.System
	name    string
	machine *testbed.Machine // its disk is the server's "/"
}

// makeDebian creates a bare server's root file system in dir, unless it exists. It fetches packages as apt does.
// Beyond the base system, the server has only systemd and SoftHSM.
func makeDebian(ctx context.Context, dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	program, err := exec.LookPath("debootstrap")
	if err != nil {
		return errors.New("it needs: debootstrap (Debian: debootstrap)")
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(filepath.Dir(dir), ".debian-")
	if err != nil {
		return err
	}
	// Its mounts disappear with its namespace, however it exits.
	c := exec.CommandContext(ctx, program, "--variant=minbase", "--include=systemd-sysv,dbus,softhsm2", "bookworm", temp)
	c.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = time.Second
	if out, err := c.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("debootstrap: %w: %s", err, out[max(0, len(out)-500):]), os.RemoveAll(temp))
	}
	return errors.Join(os.Chmod(temp, 0o755), os.Rename(temp, dir))
}

// bootBare boots another bare server.
func (t *trial) bootBare() *server {
	m, err := t.bed.AddMachine(t.ctx, serverDisk)
	must(err)
	s := &server{name: fmt.Sprintf("idv-%d", len(t.booted)+1), machine: m}
	must(process.Run(t.ctx, nil, "cp", "-a", t.debian+"/.", m.Data()))
	s.save("etc/hostname", s.name+"\n")
	s.save("etc/hosts", fmt.Sprintf("127.0.0.1 localhost\n%s %s\n", m.Addr(), s.name))
	t.powerOn(s)
	t.booted = append(t.booted, s)
	return s
}

// powerOn boots a server that is off.
func (t *trial) powerOn(s *server) {
	system, err := s.machine.Boot(t.ctx, t.shares...)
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
	// The run has only specimens to verify. A drop-in leaves the configuration as a bank has it.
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
