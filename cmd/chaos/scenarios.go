package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"gatehouse/cmd/chaos/faulttest"
)

// firstStarts is the number of killed first starts: one at each step, the rest at random moments.
const firstStarts = 38

// scenarios runs all scenarios, the short ones first.
func (s *settings) scenarios(ctx context.Context, f *figures) error {
	r, err := faulttest.FirstStarts(ctx, s.config("first", firstStarts))
	if !printViolations("first", r, err) {
		return err
	}
	f.goal("crash_first_start_kills", float64(r.Kills), "kills", ">=", firstStarts)
	f.goal("crash_first_start_broken", float64(len(r.Broken)), "directories", "<=", 0)
	r, err = faulttest.FullDisk(ctx, s.config("full", 0))
	if errors.Is(err, faulttest.ErrSkipped) {
		f.skip("crash_full_disk_broken", "promises", "no-small-disk")
	} else if !printViolations("full", r, err) {
		return err
	} else {
		f.goal("crash_full_disk_broken", float64(len(r.Broken)), "promises", "<=", 0)
	}
	r, err = faulttest.Crashes(ctx, s.config("load", s.kills))
	if !printViolations("load", r, err) {
		return err
	}
	fmt.Printf("acknowledged: %d sessions, %d pictures, %d decisions, %d of which found the face under another name, %d erasures; %d pictures "+
		"read back, %d leaves hashed, %d checkpoints verified against them, %d bundles verified in a row\n",
		r.Sessions, r.Evidence, r.Decisions, r.Duplicates, r.Erasures, r.Pictures, r.Events, r.Checkpoints, r.Bundles)
	f.goal("crash_kills", float64(r.Kills), "kills", ">=", 200)
	f.goal("crash_acknowledged_lost", float64(r.Broken.Count(faulttest.Lost, faulttest.Picture, faulttest.Order, faulttest.Undecided)), "promises", "<=", 0)
	f.goal("crash_decided_twice", float64(r.Broken.Count(faulttest.Twice)), "keys", "<=", 0)
	f.goal("crash_forks", float64(r.Broken.Count(faulttest.Fork, faulttest.Keys)), "logs", "<=", 0)
	f.goal("crash_duplicates_missed", float64(r.Broken.Count(faulttest.Missed)), "faces", "<=", 0)
	f.goal("crash_check_findings", float64(r.Broken.Count(faulttest.Damage, faulttest.Refused, faulttest.Hash)), "findings", "<=", 0)
	f.info("crash_restart_p50", seconds(r.Restart(0.5)), "s")
	f.info("crash_restart_p99", seconds(r.Restart(0.99)), "s")
	return nil
}

// config returns the configuration of one scenario.
func (s *settings) config(name string, kills int) faulttest.Config {
	return faulttest.Config{Binary: s.binary, Dir: filepath.Join(s.dir, name), Document: s.document, Selfie: s.selfie, Kills: kills, Seed: s.seed,
		Progress: func(r *faulttest.CrashReport) {
			if r.Kills%10 == 0 {
				fmt.Printf("%s: %d of %d kills, %d violations\n", name, r.Kills, kills, len(r.Broken))
			}
		}}
}

// printViolations prints a report's violations. It returns false if there is nothing to measure.
func printViolations(name string, r *faulttest.CrashReport, err error) bool {
	if r == nil {
		return false
	}
	for _, b := range r.Broken {
		fmt.Printf("%s: BROKEN %v\n", name, b)
	}
	return err == nil
}

func seconds(d time.Duration) float64 { return math.Round(d.Seconds()*1000) / 1000 }
