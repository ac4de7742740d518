package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/faulttest"
)

const (
	// exitFenced is the exit code of a node whose cluster a standby has replaced.
	exitFenced = 15
	// fenceLimit is how long an old node may run after it can reach the archive again.
	fenceLimit = 3 * time.Minute
	// commitSlack is how much earlier than a write the last entry may have been proposed, and still follow it in the log.
	commitSlack = time.Second
)

func (r *siteLoss) violated(format string, args ...any) {
	r.Violations = append(r.Violations, fmt.Sprintf(format, args...))
}

// countLoss derives the RPO from the lost writes, which are in the order of their acknowledgement.
func (r *siteLoss) countLoss(o outage, lost []write) {
	for _, w := range o.writes {
		if w.acknowledged.After(o.complete) {
			r.Stranded++
		} else if r.Writes++; slices.Contains(lost, w) {
			r.Lost++
		}
	}
	if len(lost) > 0 {
		r.RPO = max(0, o.complete.Sub(lost[0].acknowledged))
	}
	if r.Writes == r.Lost || r.Stranded == 0 {
		r.violated("the run proves nothing: %d writes reached the standby, and %d followed the cut", r.Writes-r.Lost, r.Stranded)
	}
}

// checkPromotion checks that the promotion has said truly what was lost.
func (r *siteLoss) checkPromotion(p promotion, all, lost []write) {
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
func (r *siteLoss) checkOldSite(ctx context.Context, lost []write) error {
	reconnected := time.Now()
	for _, n := range r.primary.Members {
		select {
		case <-n.Node().Ended():
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(fenceLimit):
			return fmt.Errorf("%s still runs %v after it was reconnected", n.Name, fenceLimit)
		}
		if !exitedWith(n.Node().Err(), exitFenced) {
			r.violated("%s ended with %v instead of exit code %d", n.Name, n.Node().Err(), exitFenced)
		}
	}
	r.Fenced = time.Since(reconnected)
	var newest lostWork
	for _, n := range r.primary.Members {
		if err := n.Start(ctx); err == nil {
			r.violated("%s serves again after a restart", n.Name)
			n.Kill()
		} else if !exitedWith(err, exitFenced) {
			r.violated("the restart of %s was not refused with exit code %d: %v", n.Name, exitFenced, err)
		}
		var work lostWork
		if err := r.command(ctx, "", &work, "standby", "lost", "--data", n.Data); err != nil {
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

const (
	writeEvery = 200 * time.Millisecond
	// writtenSlot takes the pictures, because an upload to it runs no model.
	writtenSlot = api.SlotDocumentFront
)

// write is a session that the primary has acknowledged, or the picture of one.
type write struct {
	session            string
	picture            bool
	sent, acknowledged time.Time
}

// writeSteadily creates sessions with a picture each until stop is closed. Any failure is an error, because an
// unreachable archive must not stop the primary.
func (r *siteLoss) writeSteadily(ctx context.Context, c *client.Client, stop <-chan struct{}) (all []write, err error) {
	request := faulttest.Request("")
	request.SubjectRef = nil // each session is a new person's, whose key must reach the standby too
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			return all, nil
		case <-tick.C:
		}
		sent := time.Now()
		s, err := c.CreateSession(ctx, "", request)
		if err != nil {
			return nil, fmt.Errorf("the primary refused a session: %w", err)
		}
		created := time.Now()
		if _, err := faulttest.Upload(ctx, c, s.Id, writtenSlot, r.document); err != nil {
			return nil, fmt.Errorf("the primary refused a picture: %w", err)
		}
		all = append(all, write{s.Id, false, sent, created}, write{s.Id, true, created, time.Now()})
	}
}

// readPicture returns an error unless a session has the picture that was uploaded.
func (r *siteLoss) readPicture(ctx context.Context, c *client.Client, session string) error {
	return faulttest.ComparePicture(ctx, c, session, writtenSlot, r.document)
}

// findLost returns the writes that the promoted standby lacks, in their order. A picture also counts as lost if only
// its record has arrived.
func (r *siteLoss) findLost(ctx context.Context, c *client.Client, all []write) (lost []write, err error) {
	for _, w := range all {
		if w.picture {
			err = r.readPicture(ctx, c, w.session)
		} else {
			_, err = c.Session(ctx, w.session, 0)
		}
		switch status := faulttest.Status(err); {
		case status == http.StatusNotFound || w.picture && status >= http.StatusInternalServerError:
			lost = append(lost, w)
		case err != nil:
			return nil, fmt.Errorf("session %s: %w", w.session, err)
		}
	}
	return lost, nil
}
