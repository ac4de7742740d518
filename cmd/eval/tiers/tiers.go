// Package tiers simulates a year of verifications, and measures how many of the bytes leave the nodes for the storage
// tier. The state, the blob store, the backup and the mover are the real ones; only the clock is not.
package tiers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gatehouse/cmd/eval/figure"
)

const (
	// usual is two sessions a day. More would only shrink the share of what an empty state takes.
	usual, most = 730, 100_000
	year        = 365 * 24 * time.Hour
	afterDays   = 30
)

// Result is where the bytes are at the end of the year.
type Result struct{ Pictures, State, Tier int64 }

// Left returns the percentage of all bytes that has left the node.
func (r Result) Left() float64 { return 100 * float64(r.Tier) / float64(r.Pictures+r.State+r.Tier) }

// Run simulates a year with the given number of sessions, or 730.
func Run(ctx context.Context, r *figure.Report, sessions int) (err error) {
	if sessions < 0 || sessions > most {
		return fmt.Errorf("%w: --rows %d; up to %d are possible", figure.ErrUsage, sessions, most)
	}
	sessions = cmp.Or(sessions, usual)
	r.Declare(figure.Goal("tier_year_left", "percent", 1, ">=", 80))
	if err := os.MkdirAll(figure.BuildDir, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(figure.BuildDir, "eval-tiers-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	got, err := Simulate(ctx, dir, sessions)
	if err != nil {
		return err
	}
	r.Measure("tier_year_left", got.Left())
	t := figure.Table{Title: "A year with a storage tier", Head: []string{"sessions", "node: pictures, MB", "node: state and audit logs, MB", "tier, MB"},
		Note: fmt.Sprintf("Pictures move after %d days. A session has %d kB of them.", afterDays, 2*pictureBytes/1000)}
	mb := func(n int64) string { return fmt.Sprintf("%.1f", float64(n)/1e6) }
	t.Add(fmt.Sprint(sessions), mb(got.Pictures), mb(got.State), mb(got.Tier))
	r.Table(t)
	return nil
}

// Simulate spreads sessions over a year in an empty folder. It fails if a picture that has left cannot be read back.
func Simulate(ctx context.Context, dir string, sessions int) (out Result, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return out, err
	}
	n, err := newNode(ctx, dir)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, n.state.Close()) }()
	for range sessions {
		if err := n.verify(ctx); err != nil {
			return out, err
		}
		n.now = n.now.Add(year / time.Duration(sessions))
		for more := true; more; {
			if more, err = n.tier.Step(ctx); err != nil {
				return out, err
			}
		}
	}
	if err := n.readBack(ctx); err != nil {
		return out, err
	}
	pages, err := n.state.Snapshot() // the file also has up to 16 MiB of room to grow, which would dominate a small run
	if err != nil {
		return out, err
	}
	errs := [4]error{3: pages.Close()}
	out.Pictures, errs[0] = folderSize(filepath.Join(dir, "node", "blobs"))
	out.State, errs[1] = folderSize(filepath.Join(dir, "node", "audit"))
	out.Tier, errs[2] = folderSize(filepath.Join(dir, "tier"))
	out.State += pages.Size
	return out, errors.Join(errs[:]...)
}

func folderSize(dir string) (size int64, _ error) {
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) { // no audit segment has been sealed
		return 0, nil
	}
	return size, err
}
