package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/store/state"
)

func (s *Server) GetBackup(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		platform, err := s.isPlatformTenant(c)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, s.backupResponse(platform))
	})
}

// backupResponse returns the status of the backups as this node sees it. A tenant other than the platform
// tenant learns only whether there is a backup, because index and lag reveal other tenants' activity.
func (s *Server) backupResponse(platform bool) *api.Backup {
	both := s.Backup.Status()
	if !platform {
		return &api.Backup{Enabled: both.Worst().Target != ""}
	}
	out := backupStatus(both[0])
	out.Copy = ptrOrNil(archiver.IsCopy(s.Backup.State))
	out.Standbys = s.standbysResponse()
	if p, err := s.Backup.Proposal(); err == nil && p != nil { // a node whose state cannot be read is about to stop
		out.Proposal = &api.BackupProposal{Id: p.Id, Text: archiver.DescribeProposal(p), Target: ptrOrNil(p.Target), KeysTarget: ptrOrNil(p.Keys),
			ProposedBy: p.By.GetId(), ExpiresAt: timeFromNs(p.AtNs).Add(state.ProposalTTL), ApprovedBy: ptrOrNil(p.ApprovedBy.GetId())}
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
	out := &api.Backup{Enabled: true, Target: &b.Target, KeysTarget: &b.Keys, EnabledAt: ptrOrNil(b.Enabled.UTC()),
		Index: new(int64(b.Index)), LagSeconds: new(b.Lag.Seconds()), PicturesLagSeconds: new(b.PicturesLag.Seconds()),
		StateCopiedAt: ptrOrNil(b.Copied.UTC()), DrilledAt: ptrOrNil(b.Drilled.UTC()), Running: ptrOrNil(b.Running),
		Error: ptrOrNil(b.Problem), Warning: ptrOrNil(b.KeysProblem)}
	if b.Compared {
		out.PicturesMissing = &b.Missing
	}
	return out
}

func (s *Server) EnableBackup(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.BackupRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if in.Target == "" || in.KeysTarget == "" {
			return problem.New(problem.BadValue, "target and keys_target are required: a folder or store for the data, and one for the keys")
		}
		location := func(address string, a *api.StoreAccess) backup.Location {
			l := backup.Location{Address: address, AllowTLS12: in.StoreTls12 != nil && *in.StoreTls12}
			if a != nil {
				l.Access = backup.Credentials{Key: a.Key, Secret: a.Secret}
			}
			if in.StoreAuthority != nil {
				l.Authority = *in.StoreAuthority
			}
			return l
		}
		to := archiver.Targets{Data: location(in.Target, in.Access), Keys: location(in.KeysTarget, in.KeysAccess)}
		unasked, err := s.Backup.Enable(r.Context(), c, to, in.Secret, in.Second != nil && *in.Second)
		if err != nil {
			return err
		}
		out := s.backupResponse(true)
		if len(unasked) > 0 {
			out.UncheckedNodes = &unasked
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

// handleBackupAction runs an action on the backups, and responds with their state.
func (s *Server) handleBackupAction(w http.ResponseWriter, r *http.Request, do func(access.Caller) error) {
	s.handle(w, r, func(c access.Caller) error {
		if err := do(c); err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, s.backupResponse(true))
	})
}

func (s *Server) DisableBackup(w http.ResponseWriter, r *http.Request, p api.DisableBackupParams) {
	s.handleBackupAction(w, r, func(c access.Caller) error { return s.Backup.Disable(r.Context(), c, p.Second != nil && *p.Second) })
}

func (s *Server) RunBackup(w http.ResponseWriter, r *http.Request) {
	s.handleBackupAction(w, r, func(c access.Caller) error { return s.Backup.RunNow(r.Context(), c) })
}

func (s *Server) ChangeBackupSecret(w http.ResponseWriter, r *http.Request) {
	s.handleBackupAction(w, r, func(c access.Caller) error {
		var in api.BackupSecret
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return s.Backup.ChangeSecret(r.Context(), c, in.Secret)
	})
}

func (s *Server) ApproveBackupChange(w http.ResponseWriter, r *http.Request, id string) {
	s.handleBackupAction(w, r, func(c access.Caller) error { return s.Backup.SettleProposal(r.Context(), c, id, true) })
}

func (s *Server) RejectBackupChange(w http.ResponseWriter, r *http.Request, id string) {
	s.handleBackupAction(w, r, func(c access.Caller) error { return s.Backup.SettleProposal(r.Context(), c, id, false) })
}

func (s *Server) ListBackupArchives(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(access.Caller) error {
		return writeJSON(w, http.StatusOK, api.BackupArchives{Archives: s.Backup.Describe(r.Context())})
	})
}
