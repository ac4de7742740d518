// Package sitetest measures what the loss of a site costs: it cuts a cluster of three off from its archive, promotes
// the standby, and checks what both sites then report. It needs root, and must never report a time for a promotion
// whose result it has not checked.
package sitetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
)

const (
	// logInterval is how often a cluster writes its log to the backup by default. The cut comes at a random moment of
	// the third interval.
	logInterval = 10 * time.Second
	// isolationDelay is how long the primary's clients keep writing after the cut, until the operators isolate it.
	isolationDelay = 5 * time.Second
	// stepLimit bounds each step after the cut. It is well above the goal, so that a miss is measured too.
	stepLimit = 15 * time.Minute
	pollEvery = 250 * time.Millisecond
)

// Config configures a run.
type Config struct {
	Binary           string
	Dir              string // for the disks, the archive and the logs
	Sessions         int    // decided sessions that the cluster holds before the writes begin
	Visits           int    // sessions of each customer, of which only the first keeps a face and pictures; divides Sessions
	Seed             uint64 // chooses the moment of the cut
	Document, Selfie []byte // of one person
	Tell             func(format string, args ...any)
}

// Report is the result of a run.
type Report struct {
	Began            time.Time
	Sessions, Visits int
	// Writes were acknowledged before the cut, and Lost of them are not on the new site. Stranded were acknowledged
	// after it.
	Writes, Lost, Stranded int
	// RPO is the age of the oldest lost write at the cut.
	RPO time.Duration
	// Promoted is the time from the cut until the promotion's end, and RTO until the new site has decided a
	// verification and returned the oldest record and picture.
	Promoted, RTO time.Duration
	// Fenced is the time from the reconnection until the last old node has stopped.
	Fenced time.Duration
	// Violations lists what either site has reported wrongly.
	Violations []string
}

// run holds the two sites and the archive between them.
type run struct {
	Config
	began   time.Time
	bed     *testbed.Bed
	archive *archive
	primary primary
	standby standby
	report  Report
}

// Run builds both sites and loses the first. Errors: testbed.ErrRoot and testbed.ErrAbsent if this machine cannot.
func Run(ctx context.Context, c Config) (_ *Report, err error) {
	r := &run{Config: c, began: time.Now()}
	r.report = Report{Began: r.began, Sessions: c.Sessions, Visits: c.Visits}
	if r.bed, err = testbed.Open(ctx, testbed.Config{Dir: filepath.Join(c.Dir, "lab"), Seed: c.Seed}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.bed.Abilities()[testbed.Partition]; err != nil {
		return nil, err
	}
	if r.archive, err = openArchive(ctx, r.bed, filepath.Join(c.Dir, "s3")); err != nil {
		return nil, err
	}
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"forming the primary", r.formPrimary}, {"writing the first backup", r.enableBackup}, {"starting the standby", r.startStandby},
		{"losing the primary", r.loseSite},
	} {
		c.Tell("%s", step.name)
		if err := step.do(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return &r.report, nil
}

func (r *run) close() error {
	if r.primary.Cluster != nil {
		r.primary.Close()
	}
	var err error
	if r.archive != nil {
		err = r.archive.close()
	}
	return errors.Join(err, r.bed.Close())
}

// copyLimit bounds each step that copies all sessions and their pictures.
func (r *run) copyLimit() time.Duration {
	return stepLimit + time.Duration(r.Sessions)*100*time.Millisecond
}

// outage is the cut between the sites, and the writes around it.
type outage struct {
	// began and complete enclose the cut, which takes several commands. Each measurement uses the less favourable one.
	began, complete time.Time
	writes          []write
	reconnect       func() error
}

// loseSite cuts the primary off under writes, promotes the standby, and lets the old site come back.
func (r *run) loseSite(ctx context.Context) error {
	o, err := r.cutUnderWrites(ctx)
	if err != nil {
		return err
	}
	r.Tell("two administrators promote the standby")
	promotion, err := r.promote(ctx)
	if err != nil {
		return err
	}
	r.report.Promoted = time.Since(o.began)
	c, err := r.standbyClient()
	if err != nil {
		return err
	}
	if err := r.awaitService(ctx, c); err != nil {
		return err
	}
	r.report.RTO = time.Since(o.began)
	r.Tell("the new site serves")
	lost, err := r.findLost(ctx, c, o.writes)
	if err != nil {
		return err
	}
	r.countLoss(o, lost)
	r.checkPromotion(promotion, o.writes, lost)
	r.Tell("the old site is reconnected")
	if err := o.reconnect(); err != nil {
		return err
	}
	if err := r.checkOldSite(ctx, lost); err != nil {
		return err
	}
	if _, err := r.verify(ctx, c, "afterwards"); err != nil {
		return fmt.Errorf("the new site, after the old one has come back: %w", err)
	}
	return nil
}

func (r *run) cutUnderWrites(ctx context.Context) (o outage, err error) {
	c, err := r.primary.Client(r.primary.branchKey, 0)
	if err != nil {
		return o, err
	}
	stop, ended := make(chan struct{}), make(chan error, 1)
	var writes []write
	go func() {
		var err error
		writes, err = r.writeSteadily(ctx, c, stop)
		ended <- err
	}()
	sleep(ctx, 2*logInterval+time.Duration(rand.New(rand.NewPCG(r.Seed, 0)).Int64N(int64(logInterval))))
	o.began = time.Now()
	o.reconnect, err = r.cutOff(ctx)
	o.complete = time.Now()
	r.Tell("the primary is cut off")
	sleep(ctx, isolationDelay)
	close(stop)
	err = errors.Join(err, <-ended)
	o.writes = writes
	return o, err
}

// awaitService waits until the new site decides a verification, and returns the oldest record with its picture.
func (r *run) awaitService(ctx context.Context, c *client.Client) error {
	return await(ctx, "the new site", stepLimit, func(ctx context.Context) error {
		if _, err := r.verify(ctx, c, "first"); err != nil {
			return err
		}
		old, err := c.Session(ctx, r.primary.oldest, 0)
		if err != nil {
			return err
		}
		if old.Decision == nil {
			return fmt.Errorf("%s has no decision", old.Id)
		}
		return r.readPicture(ctx, c, old.Id)
	})
}

// await repeats try until it succeeds, and returns its last error if that takes longer than limit.
func await(ctx context.Context, what string, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := try(ctx)
		if err == nil {
			return nil
		}
		if sleep(ctx, pollEvery); ctx.Err() != nil {
			return fmt.Errorf("waiting for %s: %w", what, errors.Join(err, ctx.Err()))
		}
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
