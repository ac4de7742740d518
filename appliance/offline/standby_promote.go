package offline

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
)

const (
	// promotedReason is the reason with which the audit logs of a promoted standby start their epoch.
	promotedReason = "promoted"
	// promotionFile keeps the PromotionResult, in case its first reader was disconnected.
	promotionFile = "promotion.json"
)

// PromoteOptions holds what the operator accepts.
type PromoteOptions struct {
	// AcceptLoss promotes although the standby cannot read all that the backup has or had.
	AcceptLoss bool `json:"accept_loss"`
	// WithoutBackup promotes although the fence cannot be written to the backup.
	WithoutBackup bool `json:"without_backup"`
}

// PromotionResult is the result of a promotion. Changes after Until are lost.
type PromotionResult struct {
	RestoreResult
	Approvals []backup.Approval `json:"approvals"`
	// Fenced is set if the fence was left in the backup, where the old site finds it.
	Fenced bool `json:"fenced"`
	// LastHeartbeat is when the standby last saw a sign of life from the old site, if it has since it started.
	LastHeartbeat time.Time `json:"last_heartbeat,omitzero"`
	// HSMProblem is what the standby's last check of its HSM has found, such as a tenant's missing key.
	HSMProblem string `json:"hsm_problem,omitempty"`
}

// promotion is a decided promotion. Once it is in standby.json, the standby follows no more, and completes the
// promotion at its next start at the latest.
type promotion struct {
	Fence         backup.Fence `json:"fence"`
	Branch        uint64       `json:"branch"`
	Fenced        bool         `json:"fenced"`
	Detached      string       `json:"detached,omitempty"` // why the backup is not taken over
	Loss          *Loss        `json:"loss,omitempty"`
	LastHeartbeat time.Time    `json:"last_heartbeat,omitzero"`
}

// record adds the event that names the approvers to the new epoch.
func (p *promotion) record(acts *offlineCommands) {
	e := offlineEvent(audit.BackupPromote, "standby", p.Fence.Standby, acts.now)
	e.Facts = map[string]string{"index": fmt.Sprint(p.Fence.Index), "fenced": fmt.Sprint(p.Fenced)}
	for i, which := range []string{"first", "second"} {
		e.Facts[which+"_approver"], e.Facts[which+"_old_site"] = p.Fence.Approvals[i].Client, p.Fence.Approvals[i].OldSite
	}
	acts.add(command.Type_REMOVE_STANDBY, &command.RemoveStandby{Id: p.Fence.Standby, Promoted: true}, e)
}

// Promote turns the standby into a one-node cluster, and makes Run return. A refusal changes nothing. Errors:
// ErrNotApproved, backup.ErrActiveWriter, and those of package backup.
func (s *Standby) Promote(ctx context.Context, opts PromoteOptions) (*PromotionResult, error) {
	if _, err := s.approvedPair(); err != nil { // before waiting for a round
		return nil, err
	}
	s.work.Lock()
	defer s.work.Unlock()
	if s.file.Promotion != nil {
		return nil, errors.New("the standby is already being promoted: 'gatehouse standby status' shows the result")
	}
	p, err := s.decidePromotion(ctx, opts)
	if err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx) // the old site may stop from here on
	if err := s.writeFence(ctx, p); err != nil {
		return nil, err
	}
	s.file.Promotion = p
	var out *PromotionResult
	if err = s.file.write(s.Data); err == nil {
		out, err = s.completePromotion(ctx)
	}
	s.ended <- err
	return out, err
}

// decidePromotion reads the rest of the backup, and makes all checks.
func (s *Standby) decidePromotion(ctx context.Context, opts PromoteOptions) (*promotion, error) {
	p := &promotion{}
	if err := s.checkBackupWritable(ctx); err != nil && !opts.WithoutBackup {
		return nil, fmt.Errorf("no fence can be left in the backup (%w): make it available, or promote with --without-backup if it is lost", err)
	} else if err != nil {
		p.Detached = err.Error()
	}
	pair, behind, err := s.awaitSilence(ctx)
	if err != nil {
		return nil, err
	}
	if s.file.Untrusted {
		return nil, fmt.Errorf("the standby's state did not pass its check, and could not be rebuilt (%w): use 'gatehouse restore'", behind)
	}
	if err := s.adoptKeys(ctx); err != nil {
		return nil, err
	}
	if err := s.checkSecret(); err != nil && p.Detached == "" { // the backup would go back to the old secret
		return nil, err
	}
	s.mu.Lock()
	at := s.progress
	s.mu.Unlock()
	if behind != nil && p.Detached == "" && !opts.AcceptLoss {
		return nil, fmt.Errorf("%w. Without another copy, --accept-loss promotes the standby as it is, at entry %d", behind, at.Index)
	}
	if s.follower.end > at.Index {
		p.Loss = &Loss{From: at.Index + 1, To: s.follower.end, Reason: cmp.Or(behind, backup.ErrMissing).Error()}
		if p.Detached == "" {
			if p.Loss.Erased, err = s.backup.findErasuresAfter(ctx, at.Branch, at.Index); err != nil {
				return nil, err
			}
		}
	}
	if err := s.checkActivePack(ctx, opts); err != nil {
		return nil, err
	}
	if p.Detached == "" && !opts.AcceptLoss {
		if err := s.checkNoLostPictures(ctx); err != nil {
			return nil, err
		}
	}
	p.Branch, p.LastHeartbeat = at.Branch, at.heartbeatAt.UTC()
	p.Fence = backup.Fence{Cluster: s.file.Cluster, Epoch: max(at.Branch, s.follower.begun) + 1, Standby: s.file.ID, Index: at.Index, Until: at.Until,
		At: s.Now().UTC(), Approvals: pair}
	return p, ctx.Err()
}

// checkArchivePresent comes before each write, because a folder that is not mounted may be writable too.
func (s *Standby) checkArchivePresent(ctx context.Context) error {
	_, err := backup.Open(ctx, s.backup.data, s.source.ArchiveKey)
	return err
}

func (s *Standby) checkBackupWritable(ctx context.Context) error {
	if err := s.checkArchivePresent(ctx); err != nil {
		return err
	}
	return s.backup.checkWritable(ctx)
}

// awaitSilence follows the backup until it has not changed for s.Watch, counting the time before the call. It
// does not wait if both approvers have confirmed that the old site is isolated. behind is the last round's
// problem.
func (s *Standby) awaitSilence(ctx context.Context) (pair []backup.Approval, behind, err error) {
	var first time.Time
	for {
		behind = s.catchUp(ctx, true)
		if pair, err = s.approvedPair(); err != nil { // a revocation or a new epoch may just have arrived
			return nil, nil, err
		}
		s.mu.Lock()
		activeAt := s.progress.activeAt
		s.mu.Unlock()
		isolated := !slices.ContainsFunc(pair, func(a backup.Approval) bool { return a.OldSite != backup.OldSiteIsolated })
		switch {
		case isolated:
			return pair, behind, nil
		case !first.IsZero() && !activeAt.Equal(first):
			return nil, nil, fmt.Errorf("%w, so the old site has not stopped: stop its nodes, or cut it off from all clients and have both "+
				"people approve with --old-site isolated", backup.ErrActiveWriter)
		case s.Now().Sub(activeAt) >= s.Watch:
			return pair, behind, nil
		}
		if first = activeAt; task.Sleep(ctx, s.Every) != nil {
			return nil, nil, ctx.Err()
		}
	}
}

// checkActivePack refuses to promote a standby that could verify nobody.
func (s *Standby) checkActivePack(ctx context.Context, opts PromoteOptions) error {
	m, err := (&rebuiltState{State: s.state}).models()
	if err != nil || opts.AcceptLoss {
		return err
	}
	for _, name := range m.GetActive().GetBlobs() {
		if fault, err := s.syncPicture(ctx, name); fault != nil || err != nil {
			return fmt.Errorf("the standby lacks a file of the active model pack %s (%w): promote with --accept-loss, and start the node with --models FILE",
				m.Active.Name, cmp.Or(err, fault))
		}
	}
	return nil
}

// completePromotion makes a node's directory of the standby's. It can be repeated after a crash at any point.
func (s *Standby) completePromotion(ctx context.Context) (*PromotionResult, error) {
	s.stopBackground()
	p := s.file.Promotion
	if len(p.Fence.Approvals) != 2 {
		return nil, fmt.Errorf("%w: %s is damaged: it does not name two approvers", datadir.ErrData, datadir.StandbyFile)
	}
	out := &PromotionResult{Approvals: p.Fence.Approvals, Fenced: p.Fenced, LastHeartbeat: p.LastHeartbeat}
	out.RestoreResult = RestoreResult{Cluster: s.file.Cluster, Data: s.Data, SealFile: s.file.SealFile, Index: p.Fence.Index, Until: p.Fence.Until,
		Erased: p.Fence.Until, Loss: p.Loss, ReadOnly: p.Detached}
	if err := s.hsmProblem(); err != nil {
		out.HSMProblem = err.Error()
	}
	if out.ReadOnly == "" {
		if err := s.checkBackupWritable(ctx); err != nil { // the old site is fenced, so this one must serve
			out.ReadOnly = err.Error()
		}
	}
	if err := s.countPictures(ctx, &out.RestoreResult); err != nil { // no reason to leave both sites stopped
		s.Log.Warn("the pictures that the standby lacks could not be counted", "error", err)
	}
	r := &RestoreOptions{Data: s.Data, SealFile: s.file.SealFile, promotion: p,
		Approved: []string{p.Fence.Approvals[0].Client, p.Fence.Approvals[1].Client}}
	s.backup.branch = p.Branch
	if err := os.RemoveAll(filepath.Join(s.Data, "raft")); err != nil { // no node has run on it
		return nil, err
	}
	if err := r.createCluster(ctx, s.backup, &rebuiltState{State: s.state, keys: s.keys}, &out.RestoreResult, s.Now()); err != nil {
		return nil, fmt.Errorf("the promotion is not complete, and continues when the standby is started again: %w", err)
	}
	if out.ReadOnly == "" {
		last := &backup.StandbyReport{ID: s.file.ID, Name: s.file.Name, At: s.Now().UTC(), Branch: p.Branch, Index: p.Fence.Index, Promoted: true}
		if err := s.backup.archive.PutStandbyReport(ctx, last); err != nil {
			s.Log.Warn("the standby's last status could not be written to the backup", "error", err)
		}
	}
	if err := writeJSON(filepath.Join(s.Data, promotionFile), out); err != nil {
		return nil, err
	}
	s.Log.Warn("the standby was promoted; later changes of the old site are lost", "index", out.Index, "until", out.Until, "fenced", out.Fenced)
	return out, removeStandbyFile(s.Data)
}

// ReadPromotion returns the result of the promotion that has made dir a node's. Error: fs.ErrNotExist.
func ReadPromotion(dir string) (*PromotionResult, error) {
	b, err := os.ReadFile(filepath.Join(dir, promotionFile))
	if err != nil {
		return nil, err
	}
	out := &PromotionResult{}
	return out, json.Unmarshal(b, out)
}
