package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/cmd/chaos/faulttest"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

// recovery is the guaranteed time within which the service responds again after any one node fails.
const recovery = 5 * time.Second

// frozenRecovery is the same limit if the leader's disk hangs. The disk first gets four seconds to respond
// (cluster/watch).
const frozenRecovery = 10 * time.Second

// buildWithKillpoints builds the program with kill points enabled (package killpoint), and with a clock that the test bed can set.
func buildWithKillpoints(ctx context.Context, to string) error {
	overlay, err := testbed.WriteClockOverlay(ctx, filepath.Dir(to))
	if err != nil {
		return err
	}
	err = process.Run(ctx, nil, "go", "build", "-trimpath", "-ldflags=-s -w", "-overlay", overlay, "-tags", "embed,killpoints", "-o", to, "./cmd/gatehouse")
	if err != nil {
		return fmt.Errorf("building gatehouse with the tag killpoints, in the root of the repository: %w", err)
	}
	return nil
}

// three runs the fault test on three nodes and reports the results.
func (s *settings) three(ctx context.Context, f *figures) error {
	r, err := faulttest.Run(ctx, faulttest.Config{Binary: s.binary, Dir: s.dir, Document: s.document, Selfie: s.selfie, Specimen: s.specimen, Seed: s.seed,
		Nemesis: s.nemesis, Rounds: s.rounds, Brief: s.brief, Time: time.Duration(s.minutes) * time.Minute, Tell: stopwatch(7)})
	if errors.Is(err, testbed.ErrRoot) || errors.Is(err, testbed.ErrAbsent) {
		fmt.Println("NOT RUN: faults on three nodes:", err)
		f.skip("chaos_three_rounds", "rounds", "no-lab")
		return nil
	}
	if r == nil {
		return err
	}
	for _, skipped := range r.Skipped {
		fmt.Printf("NOT RUN: the fault %s: %v\n", skipped.Nemesis, skipped.Why)
	}
	threeFigures(r, f)
	if s.doc != "" && err == nil && ctx.Err() == nil {
		err = replaceSection(s.doc, threeHeading, threeSection(r))
	}
	return err
}

func threeFigures(r *faulttest.Report, f *figures) {
	f.info("chaos_three_rounds", float64(len(r.Rounds)), "rounds")
	sum := r.Sum("")
	f.info("chaos_three_writes", float64(sum.Writes), "sessions")
	f.info("chaos_three_verifications", float64(sum.Verified), "verifications")
	f.info("chaos_three_cases", float64(r.Cases), "cases")
	f.info("chaos_three_failed", float64(sum.Failed), "verifications")
	none := func(name, unit string, kinds ...faulttest.ViolationKind) {
		f.goal("chaos_three_"+name, float64(r.Violations().Count(kinds...)), unit, "<=", 0)
	}
	none("lost", "promises", faulttest.Lost)
	none("twice", "keys", faulttest.Twice)
	none("not_linearizable", "rounds", faulttest.Order, faulttest.Undecided)
	none("state_differs", "indexes", faulttest.Hash)
	none("forks", "logs", faulttest.Fork)
	none("keys_differ", "logs", faulttest.Keys)
	none("pictures_missing", "pictures", faulttest.Picture)
	none("plain_text", "files", faulttest.Plain)
	none("check_findings", "findings", faulttest.Damage)
	none("not_whole", "rounds", faulttest.NotRecovered, faulttest.Unfinished)
	none("wrong_values", "answers", faulttest.WrongValue)
	none("concealed", "faults", faulttest.Concealed)
	f.goal("chaos_three_clean_status", float64(sum.Clean), "answers", ">=", 1) // a status that is never clean conceals nothing
	none("violations", "violations")
	var gaps, frozen []time.Duration
	for _, one := range r.Rounds {
		switch {
		case one.Nemesis == "flipped-bit": // only the round's own limit applies
		case one.Nemesis == "freeze-leader":
			frozen = append(frozen, one.Gap)
		case one.HitsOneNode():
			gaps = append(gaps, one.Gap)
		}
	}
	if len(frozen) > 0 {
		f.goal("chaos_three_frozen_leader_max", seconds(slices.Max(frozen)), "s", "<=", frozenRecovery.Seconds())
	}
	if len(gaps) > 0 {
		f.info("chaos_three_unavailable_p50", seconds(quantile(gaps, 0.5)), "s")
		f.goal("chaos_three_unavailable_max", seconds(slices.Max(gaps)), "s", "<=", recovery.Seconds())
	}
}
