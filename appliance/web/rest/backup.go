package rest

import (
	"errors"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/store/state"
)

func (s *Server) getBackup(r *request) (*api.Backup, error) {
	platform, err := s.isPlatformTenant(r.who)
	if err != nil {
		return nil, err
	}
	return s.backupResponse(platform), nil
}

// backupResponse returns the status of the backups as this node sees it. A tenant other than the platform
// tenant learns only whether there is a backup, because index and lag reveal other tenants' activity.
func (s *Server) backupResponse(platform bool) *api.Backup {
	both := s.Backup.Status()
	if !platform {
		return &api.Backup{Enabled: both.Worst().Target != ""}
	}
	out := backupStatus(both[0])
	out.Copy = opt.Of(s.Backup.State.IsCopy())
	if proof := s.Backup.RollbackProblem(); proof != "" {
		out.RolledBack, out.Error = new(true), new("the cluster was rolled back: "+proof)
	}
	out.Standbys = s.standbysResponse()
	if p, err := s.Backup.Proposal(); err == nil && p != nil { // a node whose state cannot be read is about to stop
		out.Proposal = &api.BackupProposal{
			Id:         p.Id,
			Text:       archiver.DescribeProposal(p),
			Target:     opt.Of(p.Target),
			KeysTarget: opt.Of(p.Keys),
			ProposedBy: p.By.GetId(),
			ExpiresAt:  timeFromNs(p.AtNs).Add(state.ProposedBackup.Spec().TTL),
			ApprovedBy: opt.Of(p.ApprovedBy.GetId()),
		}
	}
	if both[1].Target != "" {
		out.Second = backupStatus(both[1])
	}
	return out
}

func backupStatus(b archiver.Status) *api.Backup {
	if b.Target == "" {
		return &api.Backup{}
	}
	out := &api.Backup{Enabled: true, Target: &b.Target, KeysTarget: &b.Keys, EnabledAt: opt.Of(b.Enabled.UTC()),
		Index: new(int64(b.Index)), LagSeconds: new(b.Lag.Seconds()), PicturesLagSeconds: new(b.PicturesLag.Seconds()),
		StateCopiedAt: opt.Of(b.Copied.UTC()), DrilledAt: opt.Of(b.Drilled.UTC()), Running: opt.Of(b.Running),
		Error: opt.Of(b.Problem), Warning: opt.Of(b.KeysProblem)}
	if b.Compared {
		out.PicturesMissing = &b.Missing
	}
	return out
}

func (s *Server) enableBackup(r *request, in api.BackupRequest) (*api.Backup, error) {
	if in.Target == "" || in.KeysTarget == "" {
		return nil, problem.New(problem.BadValue, "target and keys_target are required: a folder or store for the data, and one for the keys")
	}
	to := archiver.Targets{Data: storeLocation(in.Target, in.Access, in.StoreAuthority, in.StoreTls12),
		Keys: storeLocation(in.KeysTarget, in.KeysAccess, in.StoreAuthority, in.StoreTls12)}
	unasked, err := s.Backup.Enable(r.ctx, r.who, to, in.Secret, opt.Value(in.Second))
	if err != nil {
		return nil, err
	}
	out := s.backupResponse(true)
	out.UncheckedNodes = opt.Slice(unasked)
	return out, nil
}

// backupAfter returns the state of the backups after an action on them, or passes on its error.
func (s *Server) backupAfter(err error) (*api.Backup, error) {
	if err != nil {
		return nil, err
	}
	return s.backupResponse(true), nil
}

func (s *Server) disableBackup(r *request, params api.DisableBackupParams) (*api.Backup, error) {
	return s.backupAfter(s.Backup.Disable(r.ctx, r.who, opt.Value(params.Second)))
}

func (s *Server) runBackup(r *request) (*api.Backup, error) {
	return s.backupAfter(s.Backup.RunNow(r.ctx, r.who))
}

func (s *Server) continueAfterRollback(r *request, params api.ContinueAfterRollbackParams) (*api.Backup, error) {
	control := http.NewResponseController(r.w)
	if err := errors.Join(control.SetReadDeadline(time.Time{}), control.SetWriteDeadline(time.Time{})); err != nil { // a large state takes minutes
		return nil, err
	}
	return s.backupAfter(s.Backup.Continue(r.ctx, r.who, opt.Value(params.AcceptLoss)))
}

func (s *Server) changeBackupSecret(r *request, in api.BackupSecret) (*api.Backup, error) {
	return s.backupAfter(s.Backup.ChangeSecret(r.ctx, r.who, in.Secret))
}

func (s *Server) approveBackupChange(r *request, id string) (*api.Backup, error) {
	return s.backupAfter(s.Backup.SettleProposal(r.ctx, r.who, id, true))
}

func (s *Server) rejectBackupChange(r *request, id string) (*api.Backup, error) {
	return s.backupAfter(s.Backup.SettleProposal(r.ctx, r.who, id, false))
}

func (s *Server) listBackupArchives(r *request) (*api.BackupArchives, error) {
	return &api.BackupArchives{Archives: s.Backup.Describe(r.ctx)}, nil
}

// storeLocation converts a folder or object store of a request.
func storeLocation(address string, credentials *api.StoreAccess, authority *string, tls12 *bool) backup.Location {
	a := opt.Value(credentials)
	return backup.Location{Address: address, Access: backup.Credentials{Key: a.Key, Secret: a.Secret}, Authority: opt.Value(authority),
		AllowTLS12: opt.Value(tls12)}
}

func (s *Server) standbysResponse() *[]api.Standby {
	var all []api.Standby
	for _, one := range s.Backup.Standbys() {
		out := api.Standby{Id: one.ID, Name: one.Name, Since: one.Since, Error: opt.Of(one.Problem)}
		if r := one.Report; r != nil {
			out.Index, out.LagSeconds, out.PicturesMissing = new(int64(r.Index)), new(one.Lag.Seconds()), new(r.PicturesMissing)
		}
		all = append(all, out)
	}
	return opt.Slice(all)
}

func (s *Server) removeStandby(r *request, standby string) (*api.Backup, error) {
	return s.backupAfter(s.Backup.RemoveStandby(r.ctx, r.who, standby))
}
