package health

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/task"
	"gatehouse/store/disk"
)

const (
	// The ballast file is deleted when even the log is short of space, so that the node can still record why
	// it stops. CockroachDB does the same.
	ballastSize       = 64 << 20
	ballastBelow      = 128 << 20
	diskCheckInterval = 2 * time.Second
)

// DiskMonitor monitors the free space on the data disk.
type DiskMonitor struct {
	dir         string
	free, total atomic.Uint64
	full        atomic.Bool
	freeSpace   func(string) (free, total uint64, err error)
	reserve     uint64
	expected    atomic.Pointer[time.Time]
	// Only Check uses these, and it is never called concurrently.
	noBallast bool
	forecast  spaceForecast
}

// NewDiskMonitor returns a monitor for dir. To reserve space for the Raft and audit logs, new evidence is refused
// below keep free bytes, and accepted again above twice that.
func NewDiskMonitor(dir string, keep uint64) (*DiskMonitor, error) {
	d := &DiskMonitor{dir: dir, freeSpace: disk.FreeSpace, reserve: keep}
	return d, d.Check()
}

// Space returns the free and the total space in bytes.
func (d *DiskMonitor) Space() (free, total uint64) { return d.free.Load(), d.total.Load() }

// ExpectedFull returns when the disk is forecast to be full, or the zero time if there is no forecast.
func (d *DiskMonitor) ExpectedFull() time.Time {
	if t := d.expected.Load(); t != nil {
		return *t
	}
	return time.Time{}
}

// Full reports whether new evidence must be refused.
func (d *DiskMonitor) Full() bool { return d.full.Load() }

// Check measures the free space, and updates the forecast and the ballast.
func (d *DiskMonitor) Check() error {
	free, total, err := d.freeSpace(d.dir)
	if err != nil {
		return err
	}
	d.free.Store(free)
	d.total.Store(total)
	expected := d.forecast.predictFull(time.Now(), free, total, d.reserve)
	d.expected.Store(&expected)
	if free < d.reserve {
		d.full.Store(true)
	} else if free > 2*d.reserve {
		d.full.Store(false)
	}
	return d.updateBallast(free)
}

// updateBallast creates the ballast file if enough space is free, and deletes it when the disk is almost
// full.
func (d *DiskMonitor) updateBallast(free uint64) error {
	path := filepath.Join(d.dir, "ballast")
	_, err := os.Stat(path)
	switch {
	case err == nil && free < ballastBelow:
		return os.Remove(path)
	case errors.Is(err, os.ErrNotExist) && !d.noBallast && free > max(2*d.reserve, ballastSize+2*ballastBelow):
		f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return fmt.Errorf("ballast: %w", err)
		}
		// Do without a ballast if the file system cannot preallocate.
		if err := unix.Fallocate(int(f.Fd()), 0, 0, ballastSize); err != nil {
			d.noBallast = true
			err = errors.Join(f.Close(), os.Remove(path))
			return err
		}
		return f.Close()
	}
	return nil
}

// Run calls Check periodically until ctx ends, and passes its errors to failed.
func (d *DiskMonitor) Run(ctx context.Context, failed func(error)) {
	for task.Sleep(ctx, diskCheckInterval) == nil {
		if err := d.Check(); err != nil {
			failed(err)
		}
	}
}
