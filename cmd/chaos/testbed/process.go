package testbed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/disk/killpoint"
)

// Launch starts a command on the machine, which must be idle. It is a process.Launcher. Output that has no
// destination is appended to the machine's file stdout or stderr. The process ends with the harness, however
// that ends.
func (m *Machine) Launch(cmd *exec.Cmd) (*process.Process, error) {
	l := m.lab
	l.mu.Lock()
	switch {
	case l.closed:
		l.mu.Unlock()
		return nil, ErrClosed
	case m.busy:
		l.mu.Unlock()
		return nil, fmt.Errorf("a process on %s is %w", m.Name, ErrActive)
	}
	m.busy = true
	l.beginning.Add(1)
	l.mu.Unlock()
	defer l.beginning.Done()

	err := m.start(cmd)
	l.mu.Lock()
	defer l.mu.Unlock()
	if m.busy = err == nil; err != nil {
		return nil, err
	}
	m.process = process.Watch(cmd, func(what string) {
		e := Event{What: what, Where: m.Name}
		if what == "exit" {
			e.Detail = cmd.ProcessState.String()
			l.mu.Lock()
			m.process, m.busy = nil, false
			l.mu.Unlock()
		}
		l.record(e)
	})
	return m.process, nil
}

// Place makes a node run on the machine. It gets the product's default ports, because the machine has its own
// IP address.
func (m *Machine) Place(n *process.Member) {
	n.Listen, n.Peer = m.Addr().String()+":8443", m.Addr().String()+":8444"
	n.Data, n.Launch = filepath.Join(m.Data(), "node"), m.Launch
}

func (m *Machine) start(cmd *exec.Cmd) error {
	cmd.Env = append(cmd.Environ(), clockVariable+"="+m.offset(), killpoint.Variable+"="+m.point())
	cmd.Dir = m.dir
	cmd.WaitDelay = time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	for name, to := range map[string]*io.Writer{"stdout": &cmd.Stdout, "stderr": &cmd.Stderr} {
		if *to == nil {
			f, err := os.OpenFile(filepath.Join(m.dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
			if err != nil {
				return err
			}
			defer f.Close() // the process has its own descriptor
			*to = f
		}
	}
	if group := m.lab.groups.groupPath(m.namespace); group != "" {
		f, err := os.Open(group)
		if err != nil {
			return err
		}
		defer f.Close()
		cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(f.Fd())
	}
	if err := m.lab.starter.start(m.namespace, cmd); err != nil {
		return err
	}
	m.lab.record(Event{What: "start", Where: m.Name, Detail: fmt.Sprintf("%q, process %d", cmd.Args, cmd.Process.Pid)})
	return nil
}

// Pause suspends the machine's process until the fault ends. It returns os.ErrProcessDone if none runs. A
// restarted process is not paused.
func (m *Machine) Pause(ctx context.Context) (*Fault, error) {
	m.lab.mu.Lock()
	p := m.process
	m.lab.mu.Unlock()
	resume := func() error {
		if err := p.Signal(syscall.SIGCONT); !errors.Is(err, os.ErrProcessDone) {
			return err
		}
		return nil
	}
	return m.lab.begin("pause", m.Name, "", Machines, "pause "+m.Name, func() (func() error, error) {
		if p == nil {
			return nil, os.ErrProcessDone
		}
		if err := p.Signal(syscall.SIGSTOP); err != nil {
			return nil, err
		}
		if err := waitStopped(ctx, p.PID()); err != nil {
			return nil, errors.Join(err, resume())
		}
		return resume, nil
	})
}

// waitStopped waits until no thread runs, since the kernel stops them one by one. A thread in disk wait (D)
// stops before it does anything else.
func waitStopped(ctx context.Context, pid int) error {
	return process.Await(ctx, "SIGSTOP to take effect", process.KillTime, func(context.Context) error {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
		for _, path := range threads {
			b, _ := os.ReadFile(path) // proc_pid_stat(5): id (name) state ...; the thread may have ended
			if i := bytes.LastIndexByte(b, ')'); i+2 < len(b) && (b[i+2] == 'R' || b[i+2] == 'S') {
				return fmt.Errorf("process %d runs on", pid)
			}
		}
		return err
	})
}

// starter starts all processes on one thread, which lives as long as the test bed. The kernel kills a process
// when the thread that started it ends, and Go may end threads at any time.
type starter struct {
	work chan func()
	done chan struct{}
}

func newStarter() *starter {
	s := &starter{make(chan func()), make(chan struct{})}
	go func() {
		defer close(s.done)
		runtime.LockOSThread() // and never unlocked: it ends with this function
		for do := range s.work {
			do()
		}
	}()
	return s
}

func (s *starter) start(namespace string, c *exec.Cmd) error {
	err := make(chan error, 1)
	s.work <- func() {
		home, failed := os.Open("/proc/thread-self/ns/net")
		if failed != nil {
			err <- failed
			return
		}
		defer home.Close()
		if failed = enter(filepath.Join(namespaces, namespace)); failed == nil {
			failed = c.Start()
		}
		// Should this fail, the next start enters its own namespace all the same.
		_ = unix.Setns(int(home.Fd()), unix.CLONE_NEWNET)
		err <- failed
	}
	return <-err
}

func (s *starter) close() {
	close(s.work)
	<-s.done
}

// running returns the test bed's running processes.
func (l *Bed) running() (ps []*process.Process) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.machines {
		if m.process != nil {
			ps = append(ps, m.process)
		}
	}
	return slices.Clip(ps)
}
