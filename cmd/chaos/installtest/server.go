// Package installtest runs servers as a bank does: each boots an operating system of its own,
// installs the package, and is administered by the commands of the manual.
//
// Its servers must reach each other and nothing else.
package installtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/installer"
)

// ErrNeeds is wrapped with the name of a missing prerequisite.
var ErrNeeds = errors.New("it needs")

// diskSize is the size of a server's sparse disk: the system, three releases, and what a run writes.
const diskSize = 8 << 30

// profile is the path of root's client profile on a server.
const profile = "/root/.config/gatehouse/client.json"

// Server is a booted server. Its host name is idv-N.
type Server struct {
	*testbed.System
	Name, Address string
	machine       *testbed.Machine
	root          string // its "/", as this host sees it
	shares        []testbed.Share
}

// Boot boots a bare server from the files in dir.
func Boot(ctx context.Context, l *testbed.Bed, dir string, n int, shares ...testbed.Share) (*Server, error) {
	m, err := l.AddMachine(ctx, diskSize)
	if err != nil {
		return nil, err
	}
	s := &Server{Name: fmt.Sprintf("idv-%d", n), Address: m.Addr().String(), machine: m, root: m.Data(), shares: shares}
	if out, err := exec.CommandContext(ctx, "cp", "-a", dir+"/.", s.root).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cp: %w: %s", err, out)
	}
	for name, text := range map[string]string{"etc/hostname": s.Name, "etc/hosts": "127.0.0.1 localhost\n" + s.Address + " " + s.Name} {
		if err := os.WriteFile(filepath.Join(s.root, name), []byte(text+"\n"), 0o644); err != nil {
			return nil, err
		}
	}
	return s, s.Start(ctx)
}

// Start powers on a server that is off.
func (s *Server) Start(ctx context.Context) (err error) {
	s.System, err = s.machine.Boot(ctx, s.shares...)
	return err
}

// Put writes a file into root's home directory.
func (s *Server) Put(name string, b []byte) error {
	return os.WriteFile(filepath.Join(s.root, "root", name), b, 0o600)
}

// Read reads a file on the server.
func (s *Server) Read(name string) ([]byte, error) { return os.ReadFile(filepath.Join(s.root, name)) }

// URL returns the address of the node's API.
func (s *Server) URL() string { return "https://" + s.Address + ":8443" }

// Certificate returns the certificate of the node's API in PEM.
func (s *Server) Certificate() ([]byte, error) { return s.Read("var/lib/gatehouse/tls/cert.pem") }

// SaveJournal writes the service's log to the file NAME.log in dir.
func (s *Server) SaveJournal(ctx context.Context, dir string) error {
	out, err := s.Run(ctx, "journalctl", "--no-pager", "--output=short-iso", "--unit=gatehouse")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, s.Name+".log"), []byte(out), 0o600)
}

// runJSON runs a command and decodes its JSON output.
func runJSON[T any](ctx context.Context, s *Server, args ...string) (v T, err error) {
	out, err := s.Run(ctx, append(append([]string{"gatehouse"}, args...), "--json")...)
	if err == nil {
		err = json.Unmarshal([]byte(out), &v)
	}
	return v, err
}

// DropIn adds lines to the service's unit, as 'systemctl edit gatehouse' does.
func (s *Server) DropIn(ctx context.Context, name string, lines ...string) error {
	dir := filepath.Join(s.root, "etc/systemd/system/gatehouse.service.d")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, name+".conf"), []byte("[Service]\n"+strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		return err
	}
	_, err := s.Run(ctx, "systemctl", "daemon-reload")
	return err
}

// InstallPackage installs the package, which starts nothing.
func (s *Server) InstallPackage(ctx context.Context, deb []byte) error {
	if err := s.Put("gatehouse.deb", deb); err != nil {
		return err
	}
	if _, err := s.Run(ctx, "sh", "-c", "apt-get install -y ./gatehouse.deb && rm gatehouse.deb"); err != nil {
		return err
	}
	// The run has only specimens to verify. A drop-in leaves the configuration as a bank has it.
	return s.DropIn(ctx, "specimens", "Environment=GATEHOUSE_ACCEPT_SPECIMENS=1 ORT_DISABLE_TELEMETRY=1")
}

// Install installs the package and the service, with the given flags of 'gatehouse install'. The node founds a
// cluster or, with an invitation token, joins one.
func (s *Server) Install(ctx context.Context, deb []byte, token string, flags ...string) error {
	if err := s.InstallPackage(ctx, deb); err != nil {
		return err
	}
	if token != "" {
		_, err := s.Run(ctx, append([]string{"gatehouse", "install", "--join", token}, flags...)...)
		return err
	}
	installed, err := runJSON[struct{ Setup string }](ctx, s, append([]string{"install"}, flags...)...)
	if err == nil && installed.Setup == "" {
		err = errors.New("the installation has printed no setup code")
	}
	if err == nil {
		_, err = s.Run(ctx, "sh", "-c", installed.Setup+" --organisation 'First Bank'")
	}
	return err
}

// Invite returns an invitation for another server.
func (s *Server) Invite(ctx context.Context) (string, error) {
	i, err := runJSON[struct{ Token string }](ctx, s, "cluster", "invite")
	return i.Token, err
}

// Steady waits until all nodes vote and are up to date.
func (s *Server) Steady(ctx context.Context) error {
	_, err := s.Run(ctx, "gatehouse", "cluster", "status", "--watch", "1s", "--until-steady")
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() == 1 { // an action is pending, such as finalising
		return nil
	}
	return err
}

// ShareProfile copies root's client profile to another server.
func (s *Server) ShareProfile(other *Server) error {
	b, err := s.Read(profile)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Join(other.root, profile)), 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(other.root, profile), b, 0o600)
}

// Branch creates a branch's credential and returns its key.
func (s *Server) Branch(ctx context.Context) (string, error) {
	const file = "branch.json"
	if _, err := s.Run(ctx, "gatehouse", "client", "create", "--name", "branch", "--role", "operator", "--role", "auditor", "--out", file); err != nil {
		return "", err
	}
	var p struct{ Key string }
	b, err := s.Read("root/" + file)
	if err == nil {
		err = json.Unmarshal(b, &p)
	}
	return p.Key, err
}

// Verify verifies a person as the branch, and returns the decision.
func (s *Server) Verify(ctx context.Context, document, selfie []byte) (string, error) {
	if err := errors.Join(s.Put("passport.jpg", document), s.Put("selfie.jpg", selfie)); err != nil {
		return "", err
	}
	v, err := runJSON[struct{ Decision *struct{ Outcome string } }](ctx, s,
		"session", "verify", "--profile", "branch.json", "--document", "passport.jpg", "--selfie", "selfie.jpg",
		"--consent-text", "1", "--consent-channel", "branch", "--wait", "30s")
	if err != nil || v.Decision == nil {
		return "", errors.Join(err, errors.New("nothing was decided"))
	}
	return v.Decision.Outcome, nil
}

// Stage stages a release bundle.
func (s *Server) Stage(ctx context.Context, bundle []byte) error {
	if err := s.Put("gatehouse.bundle", bundle); err != nil {
		return err
	}
	_, err := s.Run(ctx, "gatehouse", "upgrade", "stage", "gatehouse.bundle")
	return err
}

// Upgrade runs 'gatehouse upgrade apply' or 'back'. It returns false if another server must go first.
func (s *Server) Upgrade(ctx context.Context, command string) (bool, error) {
	_, err := s.Run(ctx, "gatehouse", "upgrade", command)
	const refused = 3 // the CLI's exit code
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() == refused {
		return false, nil
	}
	return err == nil, err
}

// Current returns the release that the service runs at its next start.
func (s *Server) Current() (string, error) { return installer.Layout{Root: s.root}.Current() }

// Release returns the release that the node is running.
func (s *Server) Release(ctx context.Context) (string, error) {
	at, err := runJSON[struct{ Version string }](ctx, s, "status", "--server", s.URL())
	return at.Version, err
}
