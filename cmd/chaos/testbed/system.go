package testbed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/internal/process"
)

// bootTime is the boot timeout. Debian takes five seconds on an idle core.
const bootTime = 3 * time.Minute

// System is an operating system booted from a machine's disk. It has its own init, users and packages, and
// uses this host's kernel and clock. Killing it ends everything in it at once.
type System struct {
	*process.Process
	machine *Machine
	init    string // the host PID of its first process
}

// Share is a directory of this host that a system mounts at Path. Several systems may mount it, as they would a
// file server's. Network faults do not affect it.
type Share struct{ Dir, Path string }

// Boot boots the system that the caller has put on the machine's disk. It needs systemd-nspawn.
func (m *Machine) Boot(ctx context.Context, shares ...Share) (*System, error) {
	for _, program := range []string{"systemd-nspawn", "nsenter", "unshare"} {
		if _, err := find(program); err != nil {
			return nil, err
		}
	}
	groups, err := systemGroups(m.namespace)
	if err != nil {
		return nil, err
	}
	for _, dir := range groups {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
	}
	// The first shell joins the cgroups. A PID namespace dies with its first process.
	argv := []string{"/bin/sh", "-c", `for dir in $GROUPS; do echo $$ >"$dir/cgroup.procs" || exit 1; done; exec "$@"`, "sh",
		"unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
		"systemd-nspawn", "--quiet", "--boot", "--directory=" + m.Data(), "--machine=" + m.namespace, "--register=no", "--keep-unit",
		"--network-namespace-path=" + filepath.Join(namespaces, m.namespace), "--resolv-conf=off", "--timezone=off"}
	for _, share := range shares {
		argv = append(argv, "--bind="+share.Dir+":"+share.Path)
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "GROUPS="+strings.Join(groups, " "))
	p, err := m.Launch(cmd)
	if err != nil {
		return nil, err
	}
	s := &System{Process: p, machine: m}
	ctx, cancel := context.WithTimeout(ctx, bootTime)
	defer cancel()
	for {
		if s.init = child(child(fmt.Sprint(p.PID()))); s.init != "" {
			// This waits until the boot has finished. "degraded" returns an error, but is acceptable.
			said, err := s.Run(ctx, "systemctl", "is-system-running", "--wait")
			if err == nil || strings.TrimSpace(said) == "degraded" {
				return s, nil
			}
		}
		select {
		case <-p.Ended():
			return nil, fmt.Errorf("%w: the system of %s does not boot, see %s: %w", ErrCommand, m.Name, m.Dir(), p.Err())
		case <-ctx.Done():
			return nil, errors.Join(fmt.Errorf("%w: the system of %s does not boot, see %s", ctx.Err(), m.Name, m.Dir()), p.KillWithin(process.KillTime))
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// child returns the first child of a process, or "" if it has none.
func child(process string) string {
	b, err := os.ReadFile(filepath.Join("/proc", process, "task", process, "children"))
	if err != nil {
		return ""
	}
	first, _, _ := strings.Cut(string(b), " ")
	return first
}

// Run runs a program in the system as root, and returns its output. On failure the error wraps an
// *exec.ExitError and includes the program's messages.
func (s *System) Run(ctx context.Context, args ...string) (string, error) {
	if !s.Runs() { // another process may have its PID by now
		return "", fmt.Errorf("%w: the system of %s is off", ErrCommand, s.machine.Name)
	}
	nsenter, err := find("nsenter")
	if err != nil {
		return "", err
	}
	c := exec.CommandContext(ctx, nsenter, append([]string{"--target", s.init, "--all", "--wdns=/root"}, args...)...)
	c.Env = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive",
		"ORT_DISABLE_TELEMETRY=1"}
	c.WaitDelay = time.Second
	var out, said bytes.Buffer
	c.Stdout, c.Stderr = &out, &said
	if err := c.Run(); err != nil {
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		return out.String(), fmt.Errorf("%w: %.200s on %s: %w: %.2000s", ErrCommand, strings.Join(args, " "), s.machine.Name,
			err, bytes.TrimSpace(said.Bytes()))
	}
	return out.String(), nil
}

// systemGroups returns the cgroups under which a machine's systemd creates its own, one in each hierarchy
// that it uses.
func systemGroups(name string) (all []string, err error) {
	mounts, err := mounted()
	for _, m := range mounts {
		if m.kind == "cgroup2" || m.kind == "cgroup" && slices.Contains(strings.Split(m.options, ","), "name=systemd") {
			all = append(all, filepath.Join(m.path, name))
		}
	}
	return all, err
}

// removeSystemGroups removes the cgroups of all machines whose names have the prefix.
func removeSystemGroups(prefix string) error {
	patterns, err := systemGroups(prefix + "-*")
	for _, pattern := range patterns {
		found, bad := filepath.Glob(pattern)
		err = errors.Join(err, bad)
		for _, dir := range found {
			gone := removeGroup(dir)
			for end := time.Now().Add(process.KillTime); gone != nil && time.Now().Before(end); gone = removeGroup(dir) {
				time.Sleep(50 * time.Millisecond) // a killed process is still exiting
			}
			err = errors.Join(err, gone)
		}
	}
	return err
}

// removeGroup removes a cgroup and its children. The files in it belong to the kernel.
func removeGroup(dir string) error {
	inside, err := os.ReadDir(dir)
	for _, e := range inside {
		if e.IsDir() {
			err = errors.Join(err, removeGroup(filepath.Join(dir, e.Name())))
		}
	}
	if gone := os.Remove(dir); gone != nil && !errors.Is(gone, fs.ErrNotExist) {
		err = errors.Join(err, gone)
	}
	return err
}
