package offline

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/backup"
	"gatehouse/store/state"
)

// maxIdle is how long a backup may have heartbeats but no new entries. Even an idle cluster commits an entry
// every minute.
const maxIdle = 3 * time.Minute

// StandbyCondition says in one word how a standby is doing.
type StandbyCondition string

// The conditions.
const (
	// Following means that the standby has all that the backup has, and that a cluster writes the backup.
	Following StandbyCondition = "following"
	// Silent means that the standby has all that the backup has, but that nothing is added any more.
	Silent StandbyCondition = "silent"
	// Behind means that the standby has not read all of the backup: it is starting, or has a problem.
	Behind StandbyCondition = "behind"
)

// StandbyStatus describes a running standby.
type StandbyStatus struct {
	backup.StandbyReport
	Condition StandbyCondition `json:"condition"`
	Cluster   string           `json:"cluster"`
	Target    string           `json:"target"`
	Keys      string           `json:"keys_target"`
	// PicturesCounted is set once PicturesMissing covers all pictures.
	PicturesCounted bool              `json:"pictures_counted"`
	Approvals       []PendingApproval `json:"approvals"`
	// NotApproved says why Approvals do not allow a promotion, if they do not.
	NotApproved string `json:"not_approved,omitempty"`
	// Blocker says why a promotion would be refused whoever approves it, also with AcceptLoss.
	Blocker string `json:"blocker,omitempty"`
}

// standbyProgress is what the rounds have found out. Its times are by the standby's clock.
type standbyProgress struct {
	backup.StandbyReport
	caughtUp    bool
	untrusted   bool
	pulse       map[string]string // the heartbeats last read; nil before the first
	activeAt    time.Time         // when the backup last changed, or the standby started
	heartbeatAt time.Time         // when a heartbeat was last seen to change
	advancedAt  time.Time         // when the state last got new entries, or the standby started
	currentAt   time.Time         // when the standby last had all that a running cluster had backed up
	reportErr   error
}

// notePosition publishes how far the state has come.
func (s *Standby) notePosition() error {
	var index, branch uint64
	var until time.Time
	err := s.state.View(func(v *state.View) error {
		index, branch, until = v.Index(), max(1, v.Epoch()), time.Unix(0, v.Time()).UTC()
		return nil
	})
	if err != nil {
		return err
	}
	now := s.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &s.progress
	if branch != p.Branch { // the approvers have vouched for another site
		s.approvals = nil
	}
	if index != p.Index || branch != p.Branch {
		p.activeAt, p.advancedAt = now, now
		if until.After(p.currentAt) {
			p.currentAt = until
		}
		if p.currentAt.After(now) { // the cluster's clock is ahead
			p.currentAt = now
		}
	}
	p.untrusted = s.file.Untrusted
	p.Branch, p.Index, p.Until, p.WipedUntil = branch, index, until, s.file.WipedUntil
	return nil
}

// notePulse records the heartbeats, and reports whether one is new. Heartbeats that vanish with an unmounted
// folder, and come back with it, are no sign of life.
func (s *Standby) notePulse(pulse map[string]string) (changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &s.progress
	if p.pulse == nil {
		if len(pulse) > 0 { // silence counts from the first reading, however late that is
			p.pulse, p.activeAt = pulse, s.Now()
		}
		return false
	}
	for node, beat := range pulse {
		changed = changed || p.pulse[node] != beat
	}
	if changed {
		p.activeAt, p.heartbeatAt = s.Now(), s.Now()
	}
	maps.Copy(p.pulse, pulse)
	return changed
}

// noteRound records the outcome of a round, and logs a problem when it begins or ends.
func (s *Standby) noteRound(caughtUp, heartbeat bool, problem error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, text := &s.progress, ""
	if problem != nil {
		text = problem.Error()
	}
	switch {
	case text == p.Problem:
	case problem != nil:
		s.Log.Error("the standby has a problem, and keeps its last good state", "error", problem)
	default:
		s.Log.Info("the standby follows the backup again")
	}
	if p.caughtUp, p.Problem, p.NeedsCopy = caughtUp, text, s.follower.needsCopy; caughtUp && heartbeat && s.Now().Sub(p.advancedAt) < maxIdle {
		p.currentAt = p.heartbeatAt
	}
}

// Status describes the standby without waiting for the backup.
func (s *Standby) Status() (*StandbyStatus, error) {
	now := s.Now()
	s.mu.Lock()
	p := s.progress
	out := &StandbyStatus{StandbyReport: p.StandbyReport, Condition: Following, Cluster: s.backup.archive.Cluster, Target: s.source.Target,
		Keys: s.source.Keys, Approvals: []PendingApproval{}}
	for _, a := range s.approvals {
		if now.Before(a.Expires) {
			out.Approvals = append(out.Approvals, a.PendingApproval)
		}
	}
	s.mu.Unlock()
	out.At, out.LagSeconds = now.UTC(), max(0, now.Sub(p.currentAt).Round(time.Millisecond).Seconds())
	switch {
	case !p.caughtUp:
		out.Condition = Behind
	case now.Sub(p.activeAt) > s.Watch:
		out.Condition, out.Problem = Silent, cmp.Or(out.Problem, fmt.Sprintf("the backup has not changed for %v: "+
			"the primary site is down or sealed, or cannot write to it", now.Sub(p.activeAt).Round(time.Second)))
	case now.Sub(p.advancedAt) > maxIdle:
		out.Condition, out.Problem = Silent, cmp.Or(out.Problem, "the primary site is running, but backs up no changes: see 'gatehouse backup status' there")
	}
	var pictureErr error
	out.PicturesMissing, out.PicturesCounted, pictureErr = s.pictures.status()
	if err := cmp.Or(p.reportErr, pictureErr); err != nil && out.Problem == "" {
		out.Problem = err.Error()
	}
	if out.PicturesLost, out.NeedsPictures = s.lostPictures(); out.PicturesLost > 0 && out.Problem == "" {
		out.Problem = describeLostPictures(out.PicturesLost) + ": the standby has asked the cluster for a repair"
	}
	if err := s.checkSecret(); err != nil {
		out.Blocker = err.Error()
	} else if p.untrusted {
		out.Blocker = "the standby's state did not pass its check, and has not been rebuilt yet"
	}
	if _, err := s.approvedPair(); err != nil {
		out.NotApproved = err.Error()
	}
	return out, s.state.View(func(v *state.View) (err error) { out.Approvers, err = hasTwoApprovers(v, now); return err })
}

// runReports leaves the standby's status in the backup, for the cluster that writes it.
func (s *Standby) runReports(ctx context.Context) {
	for pause := s.Every; task.Sleep(ctx, pause) == nil; pause = reportRounds * s.Every {
		status, err := s.Status()
		if err == nil {
			err = s.checkArchivePresent(ctx)
		}
		if err == nil {
			err = s.backup.archive.PutStandbyReport(ctx, &status.StandbyReport)
		}
		if err != nil {
			err = fmt.Errorf("the standby cannot write its status to the backup: %w", err)
		}
		s.mu.Lock()
		s.progress.reportErr = err
		s.mu.Unlock()
	}
}
