// Package process runs real programs for tests, measurements and fault injection: any command, a node, or a
// cluster that is formed by invitation. It must never connect to anything but the nodes that it started, nor
// end a process that it did not start.
package process

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// ErrRunning means that a process has not exited in time. Even a killed one does not while its disk hangs.
var ErrRunning = errors.New("the process does not end")

const (
	// hangTime limits a start or a stop. A node starts in one to two seconds, and gives requests ten seconds to
	// finish. If it takes minutes it hangs, however busy the machine is.
	hangTime = 5 * time.Minute
	// KillTime is enough for a kill: a killed process exits within milliseconds unless its disk hangs.
	KillTime = 10 * time.Second
)

// Process is a started program. It is safe for concurrent use.
type Process struct {
	Began time.Time

	cmd     *exec.Cmd
	log     string // the file with its standard error, if there is one
	observe func(event string)
	ended   chan struct{} // err is set once this is closed
	err     error
}

// Launcher starts commands somewhere else, such as on a machine of a test bed. The nil Launcher starts them
// on this machine.
type Launcher func(*exec.Cmd) (*Process, error)

// Start starts cmd on this machine. Unless log is empty, standard error is appended to that file.
func Start(cmd *exec.Cmd, log string) (*Process, error) { return Launcher(nil).Start(cmd, log) }

// Start starts cmd. Unless log is empty, standard error is appended to that file.
func (l Launcher) Start(cmd *exec.Cmd, log string) (p *Process, err error) {
	if log != "" {
		f, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, err
		}
		defer f.Close() // the process has its own descriptor
		cmd.Stderr = f
	}
	if l != nil {
		p, err = l(cmd)
	} else if err = cmd.Start(); err == nil {
		p = Watch(cmd, func(string) {})
	}
	if err != nil {
		return nil, err
	}
	p.log = log
	return p, nil
}

// Run runs cmd until it exits, and kills it if ctx ends first. Unless to is nil, the command's JSON output is
// decoded into it. An error includes what the command printed.
func (l Launcher) Run(ctx context.Context, cmd *exec.Cmd, to any) error {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	name := strings.Join(cmd.Args[:min(3, len(cmd.Args))], " ") // further arguments may be secret
	p, err := l.Start(cmd, "")
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	select {
	case <-p.ended:
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", name, errors.Join(ctx.Err(), p.KillWithin(KillTime)))
	}
	if err = p.err; err == nil && to != nil {
		err = json.Unmarshal(stdout.Bytes(), to)
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %.4000s%.4000s", name, err, &stdout, &stderr)
	}
	return nil
}

// Run runs a command on this machine, as Launcher.Run does.
func Run(ctx context.Context, to any, program string, args ...string) error {
	return Launcher(nil).Run(ctx, exec.Command(program, args...), to)
}

// Watch takes over a command that a Launcher has just started. It calls observe with "stop" or "kill" before
// it sends that signal, and with "exit" before anybody else learns of the exit.
func Watch(cmd *exec.Cmd, observe func(event string)) *Process {
	p := &Process{Began: time.Now(), cmd: cmd, observe: observe, ended: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		observe("exit")
		close(p.ended)
	}()
	return p
}

// PID returns the ID of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Ended returns a channel that is closed when the process has exited.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Runs reports whether the process has not exited yet.
func (p *Process) Runs() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// Err waits for the process, and returns nil for exit code 0, otherwise an *exec.ExitError.
func (p *Process) Err() error {
	<-p.ended
	return p.err
}

// Wait is like Err, but returns ErrRunning if the process still runs after limit.
func (p *Process) Wait(limit time.Duration) error {
	select {
	case <-p.ended:
		return p.err
	case <-time.After(limit):
		return fmt.Errorf("%w: process %d, after %v", ErrRunning, p.PID(), limit)
	}
}

// Signal signals the process, and its children if it leads a process group. It returns os.ErrProcessDone if
// the process has exited.
func (p *Process) Signal(s syscall.Signal) error {
	if a := p.cmd.SysProcAttr; a == nil || !a.Setpgid {
		return p.cmd.Process.Signal(s)
	}
	if !p.Runs() { // the PID may have been reused
		return os.ErrProcessDone
	}
	err := syscall.Kill(-p.PID(), s)
	if errors.Is(err, syscall.ESRCH) {
		return os.ErrProcessDone
	}
	return os.NewSyscallError("kill", err)
}

// Kill ends the process at once, like a crash, and waits for the exit. It does nothing if the process has
// exited.
func (p *Process) Kill() {
	p.kill()
	<-p.ended
}

// KillWithin is like Kill, but returns ErrRunning after limit. The process then dies when its disk recovers.
func (p *Process) KillWithin(limit time.Duration) error {
	p.kill()
	if err := p.Wait(limit); errors.Is(err, ErrRunning) {
		return err
	}
	return nil
}

func (p *Process) kill() {
	if p.Runs() {
		p.observe("kill")
		_ = p.Signal(syscall.SIGKILL) // it may have exited since
	}
}

// Stop asks the process to exit, and returns an error unless it exits with code 0.
func (p *Process) Stop() error { return p.StopWithin(hangTime) }

// StopWithin is like Stop. After limit it kills the process, and returns ErrRunning.
func (p *Process) StopWithin(limit time.Duration) error {
	p.observe("stop")
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return p.Explain(fmt.Errorf("it had ended by itself: %w", errors.Join(p.Wait(limit), err)))
	}
	if err := p.Wait(limit); err != nil {
		return p.Explain(fmt.Errorf("asked to stop: %w", errors.Join(err, p.KillWithin(KillTime))))
	}
	return nil
}

// Explain adds the program's name and the last line of its log to err.
func (p *Process) Explain(err error) error {
	name := filepath.Base(p.cmd.Path)
	if last := p.LogTail(); last != "" {
		return fmt.Errorf("%s: %w: %s", name, err, last)
	}
	return fmt.Errorf("%s: %w", name, err)
}

// LogTail returns the last line of the process's log file, or "" if there is none.
func (p *Process) LogTail() string {
	b, _ := os.ReadFile(p.log) // the log only adds to an error
	b = bytes.TrimSuffix(b, []byte("\n"))
	return string(b[bytes.LastIndexByte(b, '\n')+1:])
}

// CPU returns the CPU time that the running process has used.
func (p *Process) CPU() (time.Duration, error) {
	s, err := readStat(fmt.Sprintf("/proc/%d/stat", p.PID()))
	return s.own, err
}

// CPUWithChildren is like CPU, and adds the time of the process's children, whether they have ended or not.
func (p *Process) CPUWithChildren() (time.Duration, error) {
	s, err := readStat(fmt.Sprintf("/proc/%d/stat", p.PID()))
	used := s.own + s.reaped
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, file := range files {
		if child, err := readStat(file); err == nil && child.parent == p.PID() {
			used += child.own + child.reaped
		}
	}
	return used, err
}

// stat holds fields 4 and 14 to 17 of a process's stat file; see proc(5).
type stat struct {
	parent      int
	own, reaped time.Duration
}

func readStat(file string) (s stat, err error) {
	const tick = 10 * time.Millisecond
	b, err := os.ReadFile(file)
	if err != nil {
		return s, err
	}
	fields := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:])) // the name before it may have spaces
	if len(fields) < 15 {
		return s, fmt.Errorf("%s: too short", file)
	}
	var t [4]time.Duration
	if _, err := fmt.Sscan(fields[1]+" "+strings.Join(fields[11:15], " "), &s.parent, &t[0], &t[1], &t[2], &t[3]); err != nil {
		return s, fmt.Errorf("%s: %w", file, err)
	}
	s.own, s.reaped = (t[0]+t[1])*tick, (t[2]+t[3])*tick
	return s, nil
}

// Memory is the resident memory of a process, in bytes.
type Memory struct {
	Resident  float64
	Anonymous float64 // the part that no file backs
	Peak      float64 // the most that was ever resident
}

// Memory returns the memory of the running process.
func (p *Process) Memory() (Memory, error) { return MemoryOf(p.PID()) }

// MemoryOf returns the memory of any running process.
func MemoryOf(pid int) (m Memory, err error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return m, err
	}
	for field, to := range map[string]*float64{"VmRSS": &m.Resident, "RssAnon": &m.Anonymous, "VmHWM": &m.Peak} {
		_, rest, _ := strings.Cut(string(b), "\n"+field+":")
		if _, err := fmt.Sscanf(rest, "%f kB", to); err != nil {
			return Memory{}, fmt.Errorf("/proc/%d/status has no %s: %w", pid, field, err)
		}
		*to *= 1024
	}
	return m, nil
}

// FreeAddresses returns n unused loopback addresses with different ports. They lie above the ephemeral range (up to 60999 on
// Linux), so that no outgoing connection takes one before its server starts.
func FreeAddresses(n int) (all []string, err error) {
	for tries := 0; len(all) < n; tries++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 61000+rand.IntN(4500)))
		if errors.Is(err, syscall.EADDRINUSE) && tries < n+100 {
			continue
		}
		if err != nil {
			return nil, err
		}
		defer l.Close() // close them last, so that no port is returned twice
		all = append(all, l.Addr().String())
	}
	return all, nil
}

// Sleep sleeps for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// pollEvery is short enough to time a start with, and costs a node next to nothing.
const pollEvery = 100 * time.Millisecond

// Await repeats try until it succeeds, and returns its last error if that takes longer than limit.
func Await(ctx context.Context, what string, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := try(ctx)
		if err == nil {
			return nil
		}
		if !Sleep(ctx, pollEvery) {
			return fmt.Errorf("waiting for %s: %w", what, errors.Join(err, ctx.Err()))
		}
	}
}
