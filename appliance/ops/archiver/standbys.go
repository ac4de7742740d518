package archiver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxStandbyLag raises the alarm. A heartbeat, the standby's report and this node's reading of it each take up
// to ten seconds, which leaves a healthy standby well below it.
const maxStandbyLag = maxLag

// Standby describes a standby as this node sees it.
type Standby struct {
	ID, Name string
	Since    time.Time
	// Report is the standby's last report, or nil if this node has found none.
	Report *backup.StandbyReport
	// Lag is the standby's own lag, plus the age of its report.
	Lag time.Duration
	// Problem says why the standby could not take over with the last minute's data, or at all.
	Problem string
}

// seenReport is a standby's report, and when this node first saw it. Its age thus needs no common clock.
type seenReport struct {
	*backup.StandbyReport
	seen time.Time
}

// readStandbys reads the standbys' reports, and on the leader records in the state what certificates need.
func (w *writer) readStandbys(ctx context.Context, o *writableArchive) error {
	reports, err := o.ReadStandbyReports(ctx)
	if err != nil {
		return err
	}
	now, needsCopy := w.Now(), false
	seen := map[string]seenReport{}
	var needed []string
	w.mu.Lock()
	for _, r := range reports {
		last, known := w.standbys[r.ID]
		switch {
		case !known && r.At.Before(now): // it may have been there for long
			last.seen = r.At
		case !known || !r.At.Equal(last.At):
			last.seen = now
			needsCopy = needsCopy || r.NeedsCopy && r.Branch == o.branch
			needed = append(needed, r.NeedsPictures...)
		}
		seen[r.ID] = seenReport{r, last.seen}
	}
	w.standbys = seen
	// One copy should be enough. If it is not, more of them must not fill the backup.
	needsCopy = needsCopy && time.Since(w.copiedForStandby) > 10*w.slowInterval()
	w.mu.Unlock()
	if w.Raft.Status().Leader != w.Node {
		return nil
	}
	if needsCopy {
		w.copiedForStandby = time.Now()
		w.requestCopy()
	}
	for _, r := range reports {
		if err := w.noteStandby(ctx, r, o.branch); err != nil && ctx.Err() == nil { // no failure of the backup
			w.Log.Warn("a standby's progress could not be recorded yet", "standby", r.ID, "error", err)
		}
	}
	w.repairPictures(ctx, o, needed)
	return nil
}

// noteStandby records a standby that is new, back, renamed, or has wiped erased data.
func (w *writer) noteStandby(ctx context.Context, r *backup.StandbyReport, branch uint64) error {
	if r.Promoted || r.Branch != branch { // another branch's entries have other numbers
		return nil
	}
	all, err := state.Read(w.State, (*state.View).Standbys)
	if err != nil {
		return err
	}
	reason := "added"
	if i := slices.IndexFunc(all, func(s *command.Standby) bool { return s.Id == r.ID }); i >= 0 {
		switch s := all[i]; {
		case s.RemovedNs != 0 && r.At.UnixNano() <= s.LastReportNs:
			return nil
		case s.RemovedNs != 0:
		case r.WipedUntil > s.WipedUntil:
			reason = "wiped"
		case r.Name != s.Name:
			reason = "renamed"
		default:
			return nil
		}
	} else if len(all) >= state.MaxStandbys && !slices.ContainsFunc(all, func(s *command.Standby) bool { return s.RemovedNs != 0 }) {
		return fmt.Errorf("the cluster has %d standbys: remove those that are gone", len(all))
	}
	e := &command.Event{Action: string(audit.BackupStandby), ObjectType: "standby", ObjectId: r.ID, Result: string(audit.OK), Reason: reason,
		Facts: map[string]string{"wiped_until": fmt.Sprint(r.WipedUntil)}}
	_, err = w.Propose(ctx, access.Caller{}, command.Type_NOTE_STANDBY, &command.NoteStandby{Id: r.ID, Name: r.Name, WipedUntil: r.WipedUntil}, nil, e)
	return err
}

// Standbys describes the standbys that have not been removed, without waiting for a target.
func (a *Archiver) Standbys() (out []Standby) {
	all, _ := state.Read(a.State, (*state.View).Standbys) // the node reports an unreadable state elsewhere
	now := a.Now()
	for _, row := range all {
		if row.RemovedNs != 0 {
			continue
		}
		s := Standby{ID: row.Id, Name: row.Name, Since: time.Unix(0, row.SinceNs).UTC(), Problem: "the backup has no status of it that this node can read"}
		if r := a.newestReport(row.Id); r.StandbyReport != nil {
			age := max(0, now.Sub(r.seen))
			s.Report, s.Lag = r.StandbyReport, age+time.Duration(r.LagSeconds*float64(time.Second))
			switch {
			case age > maxStandbyLag:
				s.Problem = fmt.Sprintf("it has not reported for %v", age.Round(time.Second))
			case r.Problem != "":
				s.Problem = r.Problem
			case s.Lag > maxStandbyLag:
				s.Problem = fmt.Sprintf("it is %v behind", s.Lag.Round(time.Second))
			case !r.Approvers:
				s.Problem = "nobody could promote it, because no two API keys of platform administrators count as two people"
			default:
				s.Problem = ""
			}
		}
		out = append(out, s)
	}
	return out
}

func (a *Archiver) newestReport(id string) (newest seenReport) {
	for _, w := range a.activeWriters() {
		w.mu.Lock()
		if r := w.standbys[id]; r.StandbyReport != nil && (newest.StandbyReport == nil || r.At.After(newest.At)) {
			newest = r
		}
		w.mu.Unlock()
	}
	return newest
}

// StandbyProblem describes the first standby that has a problem, or returns "". A sealed node reads no
// reports, and the standbys of a trial copy are production's.
func (a *Archiver) StandbyProblem() string {
	for _, s := range a.Standbys() {
		if s.Problem != "" && !a.Keys.Sealed() && !a.State.IsCopy() {
			return cmp.Or(s.Name, s.ID) + ": " + s.Problem
		}
	}
	return ""
}

// RemoveStandby makes the cluster stop waiting for a standby that was given up. If it ever reports again, it is
// added again.
func (a *Archiver) RemoveStandby(ctx context.Context, c access.Caller, id string) error {
	if !slices.ContainsFunc(a.Standbys(), func(s Standby) bool { return s.ID == id }) {
		return problem.New(problem.NotFound, "the cluster has no such standby").WithAdvice("'gatehouse backup status' lists the standbys")
	}
	p := &command.RemoveStandby{Id: id, LastReportNs: a.Now().UnixNano()}
	if r := a.newestReport(id); r.StandbyReport != nil {
		if a.Now().Sub(r.seen) < a.slowInterval() {
			return problem.New(problem.ClusterState, "the standby has reported within the last minute").WithAdvice("stop it, and wait a minute")
		}
		p.LastReportNs = r.At.UnixNano()
	}
	e := proposal.Event(c, audit.BackupStandby, "standby", id)
	e.Reason, c.Tenant = "removed", ""
	_, err := a.Propose(ctx, c, command.Type_REMOVE_STANDBY, p, nil, e)
	return err
}
