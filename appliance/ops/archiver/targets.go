package archiver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/table"
)

// Targets holds the locations of a backup's data and key copies.
type Targets struct{ Data, Keys backup.Location }

// Open opens both targets. Concurrent writers must use different writer names.
func (t Targets) Open(writer string) (data, ring backup.Target, err error) {
	if data, err = t.Data.Open(writer); err != nil {
		return nil, nil, err
	}
	ring, err = t.Keys.Open(writer)
	return data, ring, err
}

// storeAccess holds the object store credentials of a backup's row. It is stored sealed.
type storeAccess struct {
	Data      backup.Credentials `json:"data"`
	Keys      backup.Credentials `json:"keys"`
	Authority string             `json:"authority"`
	TLS12     bool               `json:"tls12,omitempty"`
}

// sealedField returns the keys.FieldLocation of a sealed field in a backup's row.
func sealedField(name string) keys.FieldLocation {
	return keys.FieldLocation{Table: "meta", Field: name, Row: table.BackupRow, Version: 1}
}

// addressRow returns a row with the targets' addresses and credentials, but without the archive's keys.
func (t Targets) addressRow(k *keys.Store) (*command.Backup, error) {
	row := &command.Backup{Target: t.Data.Address, Keys: t.Keys.Address}
	if !t.Data.IsRemote() && !t.Keys.IsRemote() {
		return row, nil
	}
	b, err := json.Marshal(storeAccess{t.Data.Access, t.Keys.Access, cmp.Or(t.Data.Authority, t.Keys.Authority), t.Data.AllowTLS12 || t.Keys.AllowTLS12})
	if err != nil {
		return nil, err
	}
	row.Access, err = k.SealField(sealedField("access"), b)
	return row, err
}

// Row returns the state's row for an archive at these targets that the secret opens. The backup is
// disabled until the caller sets EnabledNs.
func (t Targets) Row(k *keys.Store, archiveKey [32]byte, secret *backup.Secret) (*command.Backup, error) {
	row, err := t.addressRow(k)
	if err != nil {
		return nil, err
	}
	receiver, err := secret.Receiver()
	if err != nil {
		return nil, err
	}
	row.Receiver = receiver.Public()
	row.Key, err = k.SealField(sealedField("key"), archiveKey[:])
	return row, err
}

func readTargets(k *keys.Store, row *command.Backup) (Targets, error) {
	var a storeAccess
	if len(row.Access) > 0 {
		b, err := k.OpenField(sealedField("access"), row.Access)
		if err == nil {
			err = json.Unmarshal(b, &a)
		}
		if err != nil {
			return Targets{}, fmt.Errorf("the credentials of the backup's stores cannot be read: %w", err)
		}
	}
	return Targets{
		Data: backup.Location{Address: row.Target, Access: a.Data, Authority: a.Authority, AllowTLS12: a.TLS12},
		Keys: backup.Location{Address: row.Keys, Access: a.Keys, Authority: a.Authority, AllowTLS12: a.TLS12},
	}, nil
}

func recipientOf(row *command.Backup) backup.Recipient {
	r := backup.Recipient{Public: row.Receiver}
	if row.SecretChangedNs != 0 {
		r.Changed = time.Unix(0, row.SecretChangedNs)
	}
	return r
}

// openData opens the data of the archive that a row names.
func (c *Config) openData(ctx context.Context, row *command.Backup, data backup.Target) (*backup.Archive, error) {
	key, err := c.Keys.OpenField(sealedField("key"), row.Key)
	if err != nil {
		return nil, err
	}
	if len(key) != 32 {
		return nil, fmt.Errorf("%w: the archive key has the wrong length", state.ErrUnusable)
	}
	a, err := backup.Open(ctx, data, [32]byte(key))
	if err == nil && a.Cluster != c.Cluster {
		err = backup.ErrCluster
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", row.Target, err)
	}
	return a, nil
}

// sourceTTL is how long an archive that was opened for reading pictures is cached.
const sourceTTL = time.Minute

// cachedArchive is an archive that was opened only for reading.
type cachedArchive struct {
	*backup.Archive
	identity backupID
	opened   time.Time
}

// openSource opens a backup without writing to it, because it may be read-only or belong to the production
// cluster.
func (a *Archiver) openSource(ctx context.Context, slot int, row *command.Backup) (*backup.Archive, error) {
	a.mu.Lock()
	s := a.sources[slot]
	a.mu.Unlock()
	if s.identity == backupIDOf(row) && time.Since(s.opened) < sourceTTL {
		return s.Archive, nil
	}
	t, err := readTargets(a.Keys, row)
	if err != nil {
		return nil, err
	}
	data, err := t.Data.Open(a.Node)
	if err != nil {
		return nil, err
	}
	opened, err := a.openData(ctx, row, data)
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sources[slot] = cachedArchive{opened, backupIDOf(row), time.Now()}
	return opened, nil
}

// FetchPicture fetches a picture that no node has from either backup, even a disabled one, and passes it to take.
// It returns blob.ErrNotFound only if no backup can have the picture.
func (a *Archiver) FetchPicture(ctx context.Context, name string, take func(io.Reader, int64) error) error {
	if a.Keys.Sealed() {
		return keys.ErrSealed
	}
	both, err := a.backups()
	if err != nil {
		return err
	}
	var unreachable, absent error
	for slot, row := range both {
		if row == nil {
			continue
		}
		from, err := a.openSource(ctx, slot, row)
		if err == nil {
			err = from.ReadPicture(ctx, name, func(f backup.File) error { return take(f, f.Size) })
		}
		switch {
		case err == nil:
			return nil
		case errors.Is(err, backup.ErrMissing), errors.Is(err, backup.ErrDamaged), errors.Is(err, blob.ErrMismatch),
			errors.Is(err, backup.ErrNoArchive) && row.EnabledNs == 0:
			absent = err
		default:
			unreachable = err
		}
	}
	return cmp.Or(unreachable, fmt.Errorf("%w: %w", blob.ErrNotFound, cmp.Or(absent, ErrNoBackup)))
}
