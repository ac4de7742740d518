package faulttest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/disk"
)

const (
	fullDiskSize = 400 << 20 // file system size: ballast, state, log, and space to fill
	fullReserve  = 64        // free MiB below which the node refuses evidence
	// The node checks its disk every two seconds.
	noticed = 15 * time.Second
)

// ErrSkipped means that this machine cannot run the scenario.
var ErrSkipped = errors.New("skipped")

// FullDisk fills a node's disk. New evidence must be refused with 507, stored data must stay readable, and
// the node must recover without a restart once space is freed. It mounts an in-memory file system, and
// returns ErrSkipped unless it runs as root.
func FullDisk(ctx context.Context, c Config) (r *CrashReport, err error) {
	mount := filepath.Join(c.Dir, "small")
	if err := os.MkdirAll(mount, 0o700); err != nil {
		return nil, err
	}
	if err := unix.Mount("tmpfs", mount, "tmpfs", 0, fmt.Sprintf("size=%d,mode=0700", fullDiskSize)); err != nil {
		return nil, fmt.Errorf("%w: no file system can be mounted: %w", ErrSkipped, err)
	}
	defer func() { err = errors.Join(err, unix.Unmount(mount, unix.MNT_DETACH)) }()
	r, p := &CrashReport{}, c.program(mount, "--reserve", fmt.Sprint(fullReserve))
	n, err := p.Start(ctx)
	if err != nil {
		return r, err
	}
	defer n.Kill()
	_, key, err := setUpBranch(ctx, n)
	if err != nil {
		return r, err
	}
	branch, err := n.Client(key)
	if err != nil {
		return r, err
	}
	if err := r.fillAndFree(ctx, branch, filepath.Join(mount, "fill"), c.Selfie); err != nil {
		return r, err
	}
	_, err = r.stop(ctx, p, n, "")
	return r, err
}

// fillAndFree uploads a picture, fills the node's disk with a file, and removes that again.
func (r *CrashReport) fillAndFree(ctx context.Context, branch *client.Client, fill string, picture []byte) error {
	request := Request("")
	request.SubjectRef = nil // each session is a new person's
	kept, err := branch.CreateSession(ctx, "", request)
	if err != nil {
		return err
	}
	if _, err := Upload(ctx, branch, kept.Id, api.SlotSelfie, picture); err != nil {
		return err
	}
	if err := fillDisk(fill, fullReserve<<20/2); err != nil {
		return err
	}
	err = process.Await(ctx, "a refusal", noticed, func(ctx context.Context) error {
		if _, err := branch.CreateSession(ctx, "", request); Status(err) != http.StatusInsufficientStorage {
			return fmt.Errorf("a new session gets %v", err)
		}
		return nil
	})
	if err != nil {
		r.broken(Damage, "with half of the reserve free: %v", err)
	}
	if _, err := Upload(ctx, branch, kept.Id, api.SlotSelfie, picture); Status(err) != http.StatusInsufficientStorage {
		r.broken(Damage, "with half of the reserve free, evidence gets %v", err)
	}
	_, err1 := branch.Session(ctx, kept.Id, 0)
	_, err2 := branch.Checkpoint(ctx, "")
	if err := errors.Join(err1, err2, ComparePicture(ctx, branch, kept.Id, api.SlotSelfie, picture)); err != nil {
		r.broken(Lost, "on a full disk: %v", err)
	}
	if err := os.Remove(fill); err != nil {
		return err
	}
	err = process.Await(ctx, "a new session", noticed, func(ctx context.Context) error {
		_, err := branch.CreateSession(ctx, "", request)
		return err
	})
	if err != nil {
		r.broken(Damage, "after space was freed: %v", err)
	}
	if _, err := Upload(ctx, branch, kept.Id, api.SlotSelfie, picture); err != nil {
		r.broken(Damage, "after space was freed, evidence gets %v", err)
	}
	return nil
}

// fillDisk creates a file that leaves only free bytes on its file system.
func fillDisk(file string, free uint64) error {
	have, _, err := disk.FreeSpace(filepath.Dir(file))
	if err != nil {
		return err
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	return errors.Join(unix.Fallocate(int(f.Fd()), 0, 0, int64(have-min(have, free))), f.Close())
}
