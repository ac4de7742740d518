package server

import (
	"net/http"

	"gatehouse/appliance/access"
	"gatehouse/appliance/api"
	"gatehouse/appliance/archive"
	"gatehouse/appliance/problem"
	"gatehouse/store/backup"
)

func (s *server) GetBackup(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		platform, err := s.platform(c)
		if err != nil {
			return err
		}
		return s.backup(w, platform)
	})
}

// backup writes the state of the backup as this node sees it. A tenant that does not run the
// cluster learns only whether there is one: index and lag show the work of other tenants.
func (s *server) backup(w http.ResponseWriter, platform bool) error {
	b := s.Backup.Status()
	if b.Target == "" || !platform {
		return show(w, http.StatusOK, api.Backup{Enabled: b.Target != ""})
	}
	index, lag, pictures := int64(b.Index), b.Lag.Seconds(), b.PicturesLag.Seconds()
	out := api.Backup{Enabled: true, Index: &index, LagSeconds: &lag, PicturesLagSeconds: &pictures}
	if !b.Copied.IsZero() {
		at := b.Copied.UTC()
		out.StateCopiedAt = &at
	}
	if !b.Drilled.IsZero() {
		at := b.Drilled.UTC()
		out.DrilledAt = &at
	}
	out.Target, out.KeysTarget, out.Error = &b.Target, &b.Keys, some(b.Problem)
	return show(w, http.StatusOK, out)
}

func (s *server) EnableBackup(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.BackupRequest
		if _, err := body(r, &in); err != nil {
			return err
		}
		if in.Target == "" || in.KeysTarget == "" {
			return problem.New(problem.BadValue, "it needs a folder or store for the data, and one for the keys")
		}
		location := func(address string, a *api.StoreAccess) backup.Location {
			l := backup.Location{Address: address}
			if a != nil {
				l.Access = backup.Access{Key: a.Key, Secret: a.Secret}
			}
			if in.StoreAuthority != nil {
				l.Authority = *in.StoreAuthority
			}
			return l
		}
		to := archive.Targets{Data: location(in.Target, in.Access), Keys: location(in.KeysTarget, in.KeysAccess)}
		if err := s.Backup.Enable(r.Context(), c, to, in.Secret); err != nil {
			return err
		}
		return s.backup(w, true)
	})
}
