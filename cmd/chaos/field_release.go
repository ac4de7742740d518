package main

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"gatehouse/cmd/chaos/installtest"
	"gatehouse/cmd/chaos/releasetest"
)

// release takes a bank from the previous release to this one, and through the loss of its site.
func (t *trial) release(ctx context.Context, f *figures) error {
	before, err1 := readSingleMatch(t.releases + "/before/*.deb")
	deb, err2 := readSingleMatch(t.releases + "/now/*.deb")
	bundle, err3 := readSingleMatch(t.releases + "/now/*.bundle")
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	r, err := releasetest.Run(ctx, releasetest.Config{Bed: t.lab, Boot: t.boot, Dir: filepath.Join(t.dir, "lab"), Samples: t.samples,
		Earlier: before, Current: deb, Tell: t.tell,
		Upgrade: func(ctx context.Context, servers []*installtest.Server, key string) error {
			t.servers, t.key = servers, key
			return t.upgrade(ctx, f, "release", rollout{bundle: bundle, commands: []string{"apply", "back", "apply"}})
		}})
	if err != nil {
		return err
	}
	f.info("release_compared_after_upgrade", float64(r.ComparedAfterUpgrade), "values")
	f.info("release_compared_after_promotion", float64(r.ComparedAfterPromotion), "values")
	f.goal("release_site_recovery", seconds(r.Recovery), "s", "<=", (5 * time.Minute).Seconds())
	return nil
}
