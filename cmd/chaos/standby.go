package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/internal/process"
)

// The goals for the loss of a site.
const (
	standbyRPO = time.Minute
	standbyRTO = 5 * time.Minute
)

// standby measures what the loss of a site costs: it cuts a cluster of three off from its archive, promotes the
// standby, and checks what both sites then report. It must never report a time for a promotion whose result it has
// not checked.
func (s *settings) standby(ctx context.Context, f *figures) error {
	r := &siteLoss{settings: s, tell: stopwatch(7), began: time.Now()}
	err := r.run(ctx)
	if errors.Is(err, testbed.ErrRoot) || errors.Is(err, testbed.ErrAbsent) {
		fmt.Println("NOT RUN: the loss of a site:", err)
		f.skip("chaos_standby_rpo", "s", "no-lab")
		f.skip("chaos_standby_rto", "s", "no-lab")
		return nil
	}
	if err != nil {
		return err
	}
	for _, v := range r.Violations {
		fmt.Println("standby: VIOLATION:", v)
	}
	f.info("chaos_standby_sessions", float64(s.sessions), "sessions")
	f.goal("chaos_standby_violations", float64(len(r.Violations)), "violations", "<=", 0)
	f.goal("chaos_standby_rpo", seconds(r.RPO), "s", "<=", standbyRPO.Seconds())
	f.goal("chaos_standby_rto", seconds(r.RTO), "s", "<=", standbyRTO.Seconds())
	f.info("chaos_standby_fenced", seconds(r.Fenced), "s")
	if s.doc == "" {
		return nil
	}

	release, err := figure.Release(".")
	if err != nil {
		return err
	}
	return replaceSection(s.doc, standbyHeading, standbySection(r, release))
}

const (
	// logInterval is how often a cluster writes its log to the backup by default. The cut comes at a random moment of
	// the third interval.
	logInterval = 10 * time.Second
	// isolationDelay is how long the primary's clients keep writing after the cut, until the operators isolate it.
	isolationDelay = 5 * time.Second
	// siteLimit bounds each step after the cut. It is well above the goal, so that a miss is measured too.
	siteLimit = 15 * time.Minute
)

// siteLoss holds the two sites, the archive between them, and what was measured.
type siteLoss struct {
	*settings
	tell    func(string, ...any)
	began   time.Time
	bed     *testbed.Bed
	archive *archive
	primary primarySite
	second  standbySite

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

// run builds both sites and loses the first. Errors: testbed.ErrRoot and testbed.ErrAbsent if this machine cannot.
func (r *siteLoss) run(ctx context.Context) (err error) {
	if r.bed, err = testbed.Open(ctx, testbed.Config{Dir: filepath.Join(r.dir, "lab"), Seed: r.seed}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.bed.Abilities()[testbed.Partition]; err != nil {
		return err
	}
	if r.archive, err = openArchive(ctx, r.bed, filepath.Join(r.dir, "s3")); err != nil {
		return err
	}
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"forming the primary", r.formPrimary}, {"writing the first backup", r.enableBackup}, {"starting the standby", r.startStandby},
		{"losing the primary", r.loseSite},
	} {
		r.tell("%s", step.name)
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

func (r *siteLoss) close() error {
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
func (r *siteLoss) copyLimit() time.Duration {
	return siteLimit + time.Duration(r.sessions)*100*time.Millisecond
}

// outage is the cut between the sites, and the writes around it.
type outage struct {
	// began and complete enclose the cut, which takes several commands. Each measurement uses the less favourable one.
	began, complete time.Time
	writes          []write
	reconnect       func() error
}

// loseSite cuts the primary off under writes, promotes the standby, and lets the old site come back.
func (r *siteLoss) loseSite(ctx context.Context) error {
	o, err := r.cutUnderWrites(ctx)
	if err != nil {
		return err
	}
	r.tell("two administrators promote the standby")
	promotion, err := r.promote(ctx)
	if err != nil {
		return err
	}
	r.Promoted = time.Since(o.began)
	c, err := r.standbyClient()
	if err != nil {
		return err
	}
	if err := r.awaitService(ctx, c); err != nil {
		return err
	}
	r.RTO = time.Since(o.began)
	r.tell("the new site serves")
	lost, err := r.findLost(ctx, c, o.writes)
	if err != nil {
		return err
	}
	r.countLoss(o, lost)
	r.checkPromotion(promotion, o.writes, lost)
	r.tell("the old site is reconnected")
	if err := o.reconnect(); err != nil {
		return err
	}
	if err := r.checkOldSite(ctx, lost); err != nil {
		return err
	}
	if _, err := r.decide(ctx, c, "afterwards"); err != nil {
		return fmt.Errorf("the new site, after the old one has come back: %w", err)
	}
	return nil
}

func (r *siteLoss) cutUnderWrites(ctx context.Context) (o outage, err error) {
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
	process.Sleep(ctx, 2*logInterval+time.Duration(rand.New(rand.NewPCG(r.seed, 0)).Int64N(int64(logInterval))))
	o.began = time.Now()
	o.reconnect, err = r.cutOff(ctx)
	o.complete = time.Now()
	r.tell("the primary is cut off")
	process.Sleep(ctx, isolationDelay)
	close(stop)
	err = errors.Join(err, <-ended)
	o.writes = writes
	return o, err
}

// awaitService waits until the new site decides a verification, and returns the oldest record with its picture.
func (r *siteLoss) awaitService(ctx context.Context, c *client.Client) error {
	return process.Await(ctx, "the new site", siteLimit, func(ctx context.Context) error {
		if _, err := r.decide(ctx, c, "first"); err != nil {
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
