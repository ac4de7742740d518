package archive

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/access"
	"gatehouse/appliance/act"
	"gatehouse/appliance/problem"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
)

// Enable the backup into two targets that every node reaches. The recovery secret must open
// what was just written with it: it is read from where it is kept, and forgotten here.
func (a *Archiver) Enable(ctx context.Context, c access.Caller, t Targets, secret string) error {
	s, err := backup.ParseSecret(secret)
	if err != nil {
		return problem.New(problem.BadValue, "%v", err).In("secret")
	}
	if err := apart(t, filepath.Dir(a.Dir)); err != nil {
		return err
	}
	key, err := s.Archive()
	if err != nil {
		return err
	}
	receiver, err := s.Receiver()
	if err != nil {
		return err
	}
	row, err := t.Row(a.Keys)
	if err != nil {
		return err
	}
	row.Receiver, row.EnabledNs = receiver.Public(), a.Now().UnixNano()
	if row.Key, err = a.Keys.SealField(keyPlace, key[:]); err != nil {
		return err
	}
	d, k, err := a.targets(t)
	if err != nil {
		return unusable(err)
	}
	if _, err := backup.Found(ctx, d, a.Cluster, key); err != nil {
		return unusable(err)
	}
	copies, err := backup.FoundKeys(ctx, k, a.Cluster)
	if err != nil {
		return unusable(err)
	}
	if err := copies.Save(ctx, a.Keys, row.Receiver, a.Now()); err != nil {
		return unusable(err)
	}
	if err := copies.Try(ctx, s); err != nil {
		return unusable(err)
	}
	e := act.Event(c, audit.BackupCreate, "backup", "")
	c.Tenant = ""
	if _, err = a.Propose(ctx, c, command.Type_SET_BACKUP, &command.SetBackup{Backup: row}, nil, e); err != nil {
		return err
	}
	if _, err := a.open(ctx); err != nil {
		return unusable(err)
	}
	a.need()
	return nil
}

// unusable is the administrator's to put right.
func unusable(err error) error {
	p := problem.New(problem.BadValue, "the backup cannot be written there: %v", err).Because(err)
	if errors.Is(err, unix.EROFS) {
		p.To("mount the folder writable; if the node runs as a service, add the folder to its ReadWritePaths= ('systemctl edit gatehouse')")
	}
	return p
}

// apart says whether none of the folders lies in another: the keys must not travel with
// the data, nor the backup burn with the node's directory.
func apart(t Targets, own string) error {
	folders := []struct{ field, path string }{{"target", t.Data.Address}, {"keys_target", t.Keys.Address}, {"", own}}
	for i, f := range folders {
		if i < 2 && strings.Contains(f.path, "://") {
			folders[i].path, _, _ = strings.Cut(f.path, "?")
			continue
		}
		if !filepath.IsAbs(f.path) {
			return problem.New(problem.BadValue, "it must be the absolute path of a folder, or the address of a store, not %q", f.path).In(f.field)
		}
		if real, err := filepath.EvalSymlinks(f.path); err == nil {
			folders[i].path = real
		}
	}
	for i, f := range folders[:2] {
		for j, g := range folders {
			if within, err := filepath.Rel(g.path, f.path); i != j && err == nil && within != ".." && !strings.HasPrefix(within, "../") {
				return problem.New(problem.BadValue, "%s lies in %s: data, keys and the node's own directory must be apart", f.path, g.path).In(f.field)
			}
		}
	}
	return nil
}
