package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/chaos/sitetest"
	"gatehouse/cmd/chaos/testbed"
)

// The goals for the loss of a site.
const (
	standbyRPO = time.Minute
	standbyRTO = 5 * time.Minute
)

// standbyHeading starts the section that a run of standby writes.
const standbyHeading = "## Loss of a site\n"

// standby measures the loss of a site and the promotion of its standby.
func (s *settings) standby(ctx context.Context, f *figures) error {
	began := time.Now()
	r, err := sitetest.Run(ctx, sitetest.Config{Binary: s.binary, Dir: s.dir, Sessions: s.sessions, Visits: s.visits, Seed: s.seed,
		Document: s.document, Selfie: s.selfie,
		Tell: func(format string, args ...any) {
			fmt.Printf("%7.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
		}})
	if errors.Is(err, testbed.ErrRoot) || errors.Is(err, testbed.ErrAbsent) {
		fmt.Println("standby: SKIPPED:", err)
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
	f.info("chaos_standby_sessions", float64(r.Sessions), "sessions")
	f.goal("chaos_standby_violations", float64(len(r.Violations)), "violations", "<=", 0)
	f.goal("chaos_standby_rpo", seconds(r.RPO), "s", "<=", standbyRPO.Seconds())
	f.goal("chaos_standby_rto", seconds(r.RTO), "s", "<=", standbyRTO.Seconds())
	f.info("chaos_standby_fenced", seconds(r.Fenced), "s")
	if s.doc == "" {
		return nil
	}
	return replaceSection(s.doc, standbyHeading, standbySection(r, s.seed))
}

// replaceSection replaces what is between a heading and the next one of its level.
func replaceSection(file, heading string, section []byte) error {
	page, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	above, old, found := bytes.Cut(page, []byte(heading))
	if !found {
		return fmt.Errorf("%s has no heading %q", file, strings.TrimSpace(heading))
	}
	var below []byte
	if i := bytes.Index(old, []byte("\n## ")); i >= 0 {
		below = old[i:]
	}
	return os.WriteFile(file, slices.Concat(above, []byte(heading), section, below), 0o644)
}

func standbySection(r *sitetest.Report, seed uint64) []byte {
	var b bytes.Buffer
	say := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	say("\n**Data: simulated** sessions and network. `make chaos-standby` writes this section. Measured once, on %s, on %d cores of one "+
		"machine, which both sites, the archive and the client share: `go run ./cmd/chaos standby --sessions %d --visits %d --seed %d`.\n",
		r.Began.UTC().Format(time.DateOnly), runtime.NumCPU(), r.Sessions, r.Visits, seed)
	held := fmt.Sprintf("%d generated, decided identity verifications, each with a face and two placeholder files of 64 bytes for its pictures",
		r.Sessions/r.Visits)
	if others := r.Sessions - r.Sessions/r.Visits; others > 0 {
		held += fmt.Sprintf(", and %d re-authentications whose selfies were discarded", others)
	}
	say("Three nodes, a standby and an S3 server with the backup each have their own network namespace. The cluster holds %s. "+
		"Once the standby has caught up, a client adds up to "+
		"five sessions a second, each with a real picture. Then the cluster is cut off from the archive and the standby. The client writes for five "+
		"more seconds, and two administrators confirm that the site is isolated and promote the standby. They are scripted, so the times include "+
		"no human decision. Without that confirmation, a promotion first waits until the backup has not changed for a minute.\n", held)
	say("| | measured |\n|---|---:|")
	say("| RPO: the age of the oldest lost write at the cut | %.1f s |", r.RPO.Seconds())
	say("| writes before the cut that were lost | %d of %d |", r.Lost, r.Writes)
	say("| writes that the old site accepted after the cut | %d |", r.Stranded)
	say("| from the cut to the end of the promotion | %.1f s |", r.Promoted.Seconds())
	say("| RTO: from the cut until a verification is decided, and the oldest record and its picture are read | %.1f s |", r.RTO.Seconds())
	say("| from reconnecting the old site until its last node has stopped | %.1f s |", r.Fenced.Seconds())
	say("| violations | %d |\n", len(r.Violations))
	say("Checked: the promotion reports the loss truly; every old node stops with exit code 15, also when it is started again; and " +
		"`gatehouse standby lost` lists exactly the sessions that the new site lacks.")
	for _, v := range r.Violations {
		say("\nFound: %.400s", v)
	}
	return b.Bytes()
}
