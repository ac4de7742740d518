package testbed

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/disk/killpoint"
)

// placesMax limits the machines, and the clients, to what fits in one address byte.
const placesMax = 250

// Machine has its own network and disk, and runs one process at a time. Its directory DIR/mN is outside that
// disk, and holds the process's output.
type Machine struct {
	*Endpoint
	dir    string
	device string // of its disk, MAJOR:MINOR

	// Guarded by the test bed's lock.
	process *process.Process
	busy    bool
}

// Dir returns the directory for the machine's files that disk faults do not affect.
func (m *Machine) Dir() string { return m.dir }

// Data returns the root of the machine's disk.
func (m *Machine) Data() string { return filepath.Join(m.dir, "disk") }

// AddMachine creates a machine with a disk of size bytes, from 32 MiB to 64 GiB. 0 means 1 GiB.
func (l *Bed) AddMachine(ctx context.Context, size int64) (*Machine, error) {
	if size == 0 {
		size = diskSize
	}
	if size < diskMin || size > diskMax {
		return nil, fmt.Errorf("%w: a disk of %d bytes", ErrConfig, size)
	}
	l.adding.Lock()
	defer l.adding.Unlock()
	n := len(l.machines) + 1
	if err := l.mayAdd(n); err != nil {
		return nil, err
	}
	name := fmt.Sprintf("m%d", n)
	m := &Machine{dir: filepath.Join(l.config.Dir, name)}
	if err := os.Mkdir(m.dir, 0o700); err != nil {
		return nil, err
	}
	if err := m.writeOffset(0); err != nil {
		return nil, err
	}
	var err error
	if m.device, err = makeDisk(ctx, filepath.Join(m.dir, "disk.img"), m.Data(), size); err != nil {
		return nil, err
	}
	if m.Endpoint, err = l.addEndpoint(ctx, name, netip.AddrFrom4([4]byte{10, 71, 0, byte(n)})); err != nil {
		return nil, err
	}
	if err := l.groups.add(m.namespace); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.machines = append(l.machines, m)
	return m, nil
}

// AddClient creates another endpoint to call machines from. Cuts affect it only on request.
func (l *Bed) AddClient(ctx context.Context) (*Endpoint, error) {
	l.adding.Lock()
	defer l.adding.Unlock()
	n := len(l.clients) + 1
	if err := l.mayAdd(n); err != nil {
		return nil, err
	}
	p, err := l.addEndpoint(ctx, fmt.Sprintf("c%d", n), netip.AddrFrom4([4]byte{10, 71, 1, byte(n)}))
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clients = append(l.clients, p)
	return p, nil
}

func (l *Bed) mayAdd(n int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
		return ErrClosed
	case n > placesMax:
		return fmt.Errorf("%w: more than %d", ErrConfig, placesMax)
	}
	return nil
}

// ClockOffset shifts the clock of the machine's program, which must be built with WriteClockOverlay. It may
// be called again while the fault is active.
func (m *Machine) ClockOffset(d time.Duration) (*Fault, error) {
	return m.lab.begin("clock", m.Name, d.String(), Machines, "", func() (func() error, error) {
		return func() error { return m.writeOffset(0) }, m.writeOffset(d)
	})
}

func (m *Machine) writeOffset(d time.Duration) error { return replace(m.offset(), d.String()+"\n") }

// KillAt makes the machine's program die once, the next time that it passes p. The program must be built with
// kill points (package killpoint).
func (m *Machine) KillAt(p killpoint.Point) (*Fault, error) {
	return m.lab.begin("kill at a point", m.Name, string(p), Machines, "point "+m.Name, func() (func() error, error) {
		return func() error {
			if err := os.Remove(m.point()); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
			return nil
		}, replace(m.point(), string(p))
	})
}

// Armed reports whether the point set by KillAt has not been passed yet.
func (m *Machine) Armed() bool {
	_, err := os.Stat(m.point())
	return err == nil
}

// offset and point are the files that the program reads.
func (m *Machine) offset() string { return filepath.Join(m.dir, "clock-offset") }
func (m *Machine) point() string  { return filepath.Join(m.dir, "killpoint") }

// replace replaces a file atomically.
func replace(path, text string) error {
	err := os.WriteFile(path+".new", []byte(text), 0o644)
	return errors.Join(err, os.Rename(path+".new", path))
}
