package testbed

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"

	"gatehouse/cmd/internal/process"
)

var (
	// ErrRoot means that the caller is not root, which namespaces and mounts require.
	ErrRoot = errors.New("the test bed needs root")
	// ErrAbsent is wrapped with the name of a missing capability.
	ErrAbsent = errors.New("this machine cannot do it")
	// ErrConfig means that a value is out of range.
	ErrConfig = errors.New("invalid test bed configuration")
	// ErrActive means that the machine already has this fault, or already runs a process.
	ErrActive = errors.New("under way already")
	// ErrClosed means that the test bed is closed.
	ErrClosed = errors.New("the test bed is closed")
	// ErrCommand means that a system program failed. It is wrapped with the program's output.
	ErrCommand = errors.New("a command failed")
)

// Config configures a test bed.
type Config struct {
	// Dir holds the disks, the processes' output and the timeline, and must be on a real disk. It is created
	// and must be empty. The caller removes it after Close.
	Dir string
	// Seed is recorded at the start of the timeline. The test bed itself uses no randomness.
	Seed uint64
}

// Bed is a test bed: a set of machines and clients. It is safe for concurrent use.
type Bed struct {
	config  Config
	prefix  string // gh-1a2b3c4d
	router  string // its namespace
	able    Abilities
	groups  cgroups
	marker  *marker
	starter *starter
	once    sync.Once
	failed  error // the result of Close

	adding    sync.Mutex     // held while a machine or client is made
	beginning sync.WaitGroup // faults and processes that are starting

	mu       sync.Mutex
	closed   bool
	machines []*Machine
	clients  []*Endpoint
	faults   []*Fault
	taken    map[string]bool // keys of active faults
	number   int             // of the last fault
	rules    int             // routing rules assigned to cuts
	events   []Event
	timeline *os.File
}

// Open runs Sweep and Probe, and creates a test bed with one client. Errors: ErrRoot, ErrAbsent if machines
// are unsupported, or a system error.
func Open(ctx context.Context, c Config) (*Bed, error) {
	if os.Geteuid() != 0 {
		return nil, ErrRoot
	}
	if _, err := Sweep(ctx); err != nil {
		return nil, err
	}
	able, err := Probe(ctx, c.Dir)
	if err != nil {
		return nil, err
	}
	if err := able[Machines]; err != nil {
		return nil, err
	}
	return open(ctx, c, able)
}

func open(ctx context.Context, c Config, able Abilities) (*Bed, error) {
	var err error
	if c.Dir, err = filepath.Abs(c.Dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	if c.Dir, err = filepath.EvalSymlinks(c.Dir); err != nil { // as the kernel lists mounts
		return nil, err
	}
	if there, err := os.ReadDir(c.Dir); err != nil {
		return nil, err
	} else if len(there) > 0 {
		return nil, fmt.Errorf("%w: %s is not empty", ErrConfig, c.Dir)
	}
	l := &Bed{config: c, able: able, groups: findGroups(), taken: map[string]bool{}}
	if l.timeline, err = os.Create(filepath.Join(c.Dir, "timeline.jsonl")); err != nil {
		return nil, err
	}
	if l.marker, err = mark(c.Dir); err != nil {
		return nil, errors.Join(err, l.timeline.Close())
	}
	l.prefix, l.router = l.marker.name, l.marker.name+"-net"
	l.starter = newStarter()
	l.record(Event{What: "open", Where: l.prefix, Detail: fmt.Sprintf("seed %d", c.Seed)})
	if err = l.openRouter(ctx); err == nil {
		_, err = l.AddClient(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Dial connects from the first client, as Endpoint.Dial does.
func (l *Bed) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	l.mu.Lock()
	first := l.clients[0]
	l.mu.Unlock()
	return first.Dial(ctx, network, address)
}

// Has reports whether this machine has the ability.
func (l *Bed) Has(a Ability) bool { return l.able[a] == nil }

// Abilities returns the reason for each missing ability.
func (l *Bed) Abilities() Abilities { return l.able }

// Close ends all faults, kills all processes and removes the namespaces and mounts. The disk images stay. It
// takes seconds at most, unless a disk outside the test bed hangs.
func (l *Bed) Close() error {
	l.once.Do(func() { l.failed = l.close() })
	return l.failed
}

func (l *Bed) close() error {
	l.adding.Lock() // wait for a machine that is being created
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.adding.Unlock()
	l.beginning.Wait()
	l.mu.Lock()
	faults := append([]*Fault(nil), l.faults...)
	l.mu.Unlock()
	var err error
	for i := len(faults) - 1; i >= 0; i-- {
		err = errors.Join(err, faults[i].End())
	}
	for _, p := range l.running() {
		err = errors.Join(err, p.KillWithin(process.KillTime))
	}
	err = errors.Join(err, teardown(context.Background(), l.prefix, l.config.Dir))
	l.starter.close()
	l.record(Event{What: "close"})
	if err == nil { // otherwise the next sweep tries again
		err = l.marker.remove()
	}
	return errors.Join(err, l.marker.Close(), l.timeline.Close())
}
