package watch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cluster"
)

const (
	probeEvery = time.Second
	probeSize  = 512 // the smallest sector that a disk writes atomically
	probesKept = 5   // one or two slow writes do not move the median
)

// DiskProbe probes the disk with a small synced write each second, because an idle node would otherwise not
// notice that the disk hangs. The file, DIR/probe, holds no data.
type DiskProbe struct {
	path   string
	origin time.Time
	began  atomic.Int64 // start of the pending write, in ns after origin; 0: none

	mu   sync.Mutex
	last [probesKept]time.Duration // oldest first
}

// NewDiskProbe returns a probe for the file system of dir. Run starts it.
func NewDiskProbe(dir string) *DiskProbe {
	return &DiskProbe{path: filepath.Join(dir, "probe"), origin: time.Now().Add(-1)}
}

// StallDuration returns how long the pending write has taken, or 0 if there is none. It does not block.
func (d *DiskProbe) StallDuration() time.Duration {
	if began := d.began.Load(); began != 0 {
		return time.Since(d.origin) - time.Duration(began)
	}
	return 0
}

// Latency returns the median duration of the last five writes, or 0 before the third. It does not block.
func (d *DiskProbe) Latency() time.Duration {
	d.mu.Lock()
	all := d.last
	d.mu.Unlock()
	slices.Sort(all[:])
	return all[probesKept/2]
}

// Run probes until ctx is done, abandoning a write that hangs. If a write fails, it returns an error that
// wraps cluster.ErrDisk and does not retry. A full disk is not an error here, because it is monitored
// elsewhere.
func (d *DiskProbe) Run(ctx context.Context) error {
	tick := time.NewTicker(probeEvery)
	defer tick.Stop()
	asked, done := make(chan struct{}), make(chan error, 1)
	defer close(asked)
	go d.writeLoop(asked, done)
	for {
		start := time.Since(d.origin)
		d.began.Store(int64(start))
		asked <- struct{}{} // the previous write has finished
		select {
		case <-ctx.Done():
			return nil
		case err := <-done:
			d.began.Store(0)
			if err != nil && !errors.Is(err, unix.ENOSPC) && !errors.Is(err, unix.EDQUOT) {
				return fmt.Errorf("%w: probe write: %w", cluster.ErrDisk, err)
			}
			d.recordLatency(time.Since(d.origin) - start)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

func (d *DiskProbe) recordLatency(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	copy(d.last[:], d.last[1:])
	d.last[probesKept-1] = took
}

// writeLoop performs each requested write. It is the only goroutine that a hung disk blocks.
func (d *DiskProbe) writeLoop(asked <-chan struct{}, done chan<- error) {
	var f *os.File
	block := make([]byte, probeSize)
	for range asked {
		var err error
		if f == nil {
			f, err = os.OpenFile(d.path, os.O_CREATE|os.O_WRONLY, 0o600)
		}
		if err == nil {
			block[0]++ // a disk might skip unchanged data
			if _, err = f.WriteAt(block, 0); err == nil {
				err = unix.Fdatasync(int(f.Fd()))
			}
		}
		done <- err
	}
	if f != nil {
		_ = f.Close() // the file holds no data
	}
}
