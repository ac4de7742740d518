package testbed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"gatehouse/cmd/internal/process"
)

// Ability is something that a kernel may lack.
type Ability string

const (
	Machines   Ability = "machines"  // namespaces, virtual links, ext4 in a file; Kill, KillAt, Pause, FillDisk and ClockOffset need no more
	Partition  Ability = "partition" // Cut, CutOneWay
	SlowLink   Ability = "slow link"
	Freeze     Ability = "frozen disk"
	SlowDevice Ability = "slow disk"
)

// Abilities maps each ability to an ErrAbsent that says why it is missing, or to nil.
type Abilities map[Ability]error

const (
	// probeWrites synced writes at the probe's rate limit take at least probeTime (measured: 0.5 s, and 0.03
	// s without the limit).
	probeWrites = 25
	probeRate   = 200
	probeTime   = probeWrites * time.Second / probeRate
)

// Probe tries every ability once, on its own machine in a new subdirectory of dir. It takes under a second.
// The error is ErrRoot, or comes from dir.
func Probe(ctx context.Context, dir string) (Abilities, error) {
	if os.Geteuid() != 0 {
		return nil, ErrRoot
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return nil, err
	}
	if dir, err = os.MkdirTemp(filepath.Dir(dir), "probe-"); err != nil {
		return nil, err
	}
	able, err := probe(ctx, dir)
	if err != nil {
		return nil, err
	}
	return able, os.RemoveAll(dir)
}

func absent(err error) error {
	if err == nil || errors.Is(err, ErrAbsent) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrAbsent, err)
}

// probe tests all abilities. A failure to clean up is always an error.
func probe(ctx context.Context, dir string) (able Abilities, err error) {
	l, err := open(ctx, Config{Dir: dir}, nil)
	if err == nil {
		able, err = l.probe(ctx)
		if failed := l.Close(); failed != nil {
			return nil, failed
		}
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		able = Abilities{}
		for _, a := range []Ability{Machines, Partition, SlowLink, Freeze, SlowDevice} {
			able[a] = absent(err)
		}
	}
	return able, nil
}

func (l *Bed) probe(ctx context.Context) (Abilities, error) {
	m, err := l.AddMachine(ctx, diskMin)
	if err != nil {
		return nil, err
	}
	tried := func(f *Fault, err error) error {
		if err == nil {
			err = f.End()
		}
		return absent(err)
	}
	return Abilities{
		Machines:   nil,
		Partition:  tried(l.CutOneWay(ctx, m.Endpoint, l.clients[0])),
		SlowLink:   tried(l.Slow(ctx, m, 1<<20)),
		Freeze:     tried(l.FreezeDisk(ctx, m)),
		SlowDevice: absent(l.probeSlow(ctx, m)),
	}, nil
}

// probeSlow measures the effect of a limit, because the kernel may accept one without enforcing it.
func (l *Bed) probeSlow(ctx context.Context, m *Machine) error {
	f, err := l.SlowDisk(ctx, m, probeRate)
	if err != nil {
		return err
	}
	p, err := m.Launch(exec.Command("/usr/bin/dd", "if=/dev/zero", "of="+filepath.Join(m.Data(), "probe"),
		"bs=4096", fmt.Sprintf("count=%d", probeWrites), "oflag=dsync"))
	if err != nil {
		return errors.Join(err, f.End())
	}
	select {
	case <-p.Ended():
		err = p.Err()
	case <-time.After(commandTime):
		err = p.KillWithin(process.KillTime)
	}
	if took := time.Since(p.Began); err == nil && took < probeTime {
		err = fmt.Errorf("%w: %d writes took %v at %d a second", ErrAbsent, probeWrites, took, probeRate)
	}
	return errors.Join(err, f.End())
}
