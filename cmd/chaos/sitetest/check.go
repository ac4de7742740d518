package sitetest

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"
)

const (
	// exitFenced is the exit code of a node whose cluster a standby has replaced.
	exitFenced = 15
	// fenceLimit is how long an old node may run after it can reach the archive again.
	fenceLimit = 3 * time.Minute
	// commitSlack is how much earlier than a write the last entry may have been proposed, and still follow it in the log.
	commitSlack = time.Second
)

func (r *run) violated(format string, args ...any) {
	r.report.Violations = append(r.report.Violations, fmt.Sprintf(format, args...))
}

// countLoss derives the RPO from the lost writes, which are in the order of their acknowledgement.
func (r *run) countLoss(o outage, lost []write) {
	for _, w := range o.writes {
		if w.acknowledged.After(o.complete) {
			r.report.Stranded++
		} else if r.report.Writes++; slices.Contains(lost, w) {
			r.report.Lost++
		}
	}
	if len(lost) > 0 {
		r.report.RPO = max(0, o.complete.Sub(lost[0].acknowledged))
	}
	if r.report.Writes == r.report.Lost || r.report.Stranded == 0 {
		r.violated("the run proves nothing: %d writes reached the standby, and %d followed the cut", r.report.Writes-r.report.Lost, r.report.Stranded)
	}
}

// checkPromotion checks that the promotion has said truly what was lost.
func (r *run) checkPromotion(p promotion, all, lost []write) {
	if !p.Fenced {
		r.violated("the promotion left no fence")
	}
	pictures := 0
	for _, w := range all {
		switch isLost := slices.Contains(lost, w); {
		case isLost && w.acknowledged.Before(p.Until) && w.picture:
			pictures++
		case isLost && w.acknowledged.Before(p.Until):
			r.violated("%s is lost, although the promotion reports no loss before %v", w.session, p.Until)
		case !isLost && w.sent.After(p.Until.Add(commitSlack)):
			r.violated("%s has a write that the promotion reports as lost", w.session)
		}
	}
	if pictures > p.PicturesMissing {
		r.violated("%d pictures from before %v are lost, and the promotion reports %d", pictures, p.Until, p.PicturesMissing)
	}
}

// lostWork is what 'gatehouse standby lost' lists.
type lostWork struct {
	Last  uint64 `json:"last_index"`
	Items []struct{ Action, Object string }
}

// checkOldSite checks that each reconnected node stops, and that the old site lists exactly the lost sessions.
func (r *run) checkOldSite(ctx context.Context, lost []write) error {
	reconnected := time.Now()
	for _, n := range r.primary.Nodes {
		select {
		case <-n.Process().Ended():
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(fenceLimit):
			return fmt.Errorf("%s still runs %v after it was reconnected", n.Name, fenceLimit)
		}
		if exit := (*exec.ExitError)(nil); !errors.As(n.Process().Err(), &exit) || exit.ExitCode() != exitFenced {
			r.violated("%s ended with %v instead of exit code %d", n.Name, n.Process().Err(), exitFenced)
		}
	}
	r.report.Fenced = time.Since(reconnected)
	var newest lostWork
	for _, n := range r.primary.Nodes {
		if err := r.primary.Start(ctx, n); err == nil {
			r.violated("%s serves again after a restart", n.Name)
			r.primary.Kill(n)
		} else if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != exitFenced {
			r.violated("the restart of %s was not refused with exit code %d: %v", n.Name, exitFenced, err)
		}
		var work lostWork
		if err := r.command(ctx, "", &work, "standby", "lost", "--data", n.Host.Data()); err != nil {
			return err
		}
		if work.Last > newest.Last {
			newest = work
		}
	}
	var listed, want []string
	for _, item := range newest.Items {
		if item.Action == "session.create" {
			listed = append(listed, item.Object)
		}
	}
	for _, w := range lost {
		if !w.picture {
			want = append(want, w.session)
		}
	}
	if !slices.Equal(listed, want) {
		r.violated("the old site lists the sessions %v, and the new site lacks %v", listed, want)
	}
	return nil
}
