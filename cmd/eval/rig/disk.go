package rig

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cmd/eval/figure"
	"gatehouse/store/disk"
)

// Evict drops the files below dir from the page cache, as far as they are on the disk.
func Evict(dir string) error {
	return filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		if err := unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
			return fmt.Errorf("fadvise of %s: %w", path, err)
		}
		return nil
	})
}

// LacksDisk reports whether dir has fewer free bytes than a run needs. It then skips the figures of its parts.
func LacksDisk(r *figure.Report, dir string, need uint64, parts []figure.Part) (bool, error) {
	free, _, err := disk.FreeSpace(dir)
	if err != nil || free >= need {
		return false, err
	}
	fmt.Fprintf(r.Out, "The run needs %.1f GB of disk, and %.1f are free.\n\n", float64(need)/1e9, float64(free)/1e9)
	r.Skip("too-little-disk", parts...)
	return true, nil
}

// SettleDisk waits until all writes to the disk that holds dir are flushed.
func SettleDisk(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	err = unix.Syncfs(int(d.Fd()))
	return errors.Join(err, d.Close())
}

// Written returns the bytes that this process has written to disks so far.
func Written() (n int64, err error) {
	b, err := os.ReadFile("/proc/self/io")
	if err != nil {
		return 0, err
	}
	_, after, _ := strings.Cut(string(b), "\nwrite_bytes:")
	if _, err := fmt.Sscan(after, &n); err != nil {
		return 0, fmt.Errorf("/proc/self/io: %w", err)
	}
	return n, nil
}

// diskBlock is the size of one write or read.
const diskBlock = 4 << 20

// DiskSpeed writes and syncs a file of the given size in dir, then reads it uncached. It returns both times
// in seconds.
func DiskSpeed(ctx context.Context, dir string, size int64) (write, read float64, err error) {
	path := filepath.Join(dir, "sequential")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(path)) }()
	b := make([]byte, diskBlock)
	_, _ = rand.Read(b) // random data cannot be compressed by the disk
	begin := time.Now()
	for at := int64(0); at < size; at += diskBlock {
		if err := ctx.Err(); err != nil {
			return 0, 0, err
		}
		if _, err := f.Write(b[:min(diskBlock, size-at)]); err != nil {
			return 0, 0, err
		}
	}
	if err := f.Sync(); err != nil {
		return 0, 0, err
	}
	write = time.Since(begin).Seconds()
	if err := unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
		return 0, 0, err
	}
	begin = time.Now()
	for at := int64(0); at < size; at += diskBlock {
		if err := ctx.Err(); err != nil {
			return 0, 0, err
		}
		if _, err := f.ReadAt(b[:min(diskBlock, size-at)], at); err != nil {
			return 0, 0, err
		}
	}
	return write, time.Since(begin).Seconds(), nil
}

// Size returns the size of a file or of all files under a directory, and 0 if there is none.
func Size(path string) (bytes int64, err error) {
	err = filepath.WalkDir(path, func(_ string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		i, err := d.Info()
		if err == nil {
			bytes += i.Size()
		}
		return err
	})
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	return bytes, err
}
