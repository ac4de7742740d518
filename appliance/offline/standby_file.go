package offline

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"gatehouse/appliance/base/datadir"
	"gatehouse/store/backup"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/keys"
)

// standbyFormat is the format version of standby.json.
const standbyFormat = 1

// standbyFile is the content of standby.json.
type standbyFile struct {
	Format   int    `json:"format"`
	Cluster  string `json:"cluster"`
	ID       string `json:"id"`
	Name     string `json:"name"`
	UID      int    `json:"uid"`
	SealFile string `json:"first_seal_file"`
	// Sources holds the standbySource, encrypted with the current key-ring and, while a new one is staged, with
	// that one too. A crash during the change thus leaves a copy that opens.
	Sources [][]byte    `json:"sources"`
	Staged  *stagedRing `json:"staged,omitempty"`
	// Untrusted is set while the state has entries whose hash did not match.
	Untrusted  bool       `json:"untrusted,omitempty"`
	WipedUntil uint64     `json:"wiped_until,omitempty"`
	Promotion  *promotion `json:"promotion,omitempty"`
}

// stagedRing is a key-ring that waits until the state has reached Index.
type stagedRing struct {
	Sum   []byte `json:"sha256"`
	Index uint64 `json:"index"`
}

// standbySource is what a standby needs to read its backup.
type standbySource struct {
	Target     string             `json:"target"`
	Keys       string             `json:"keys"`
	Access     backup.Credentials `json:"access"`
	KeysAccess backup.Credentials `json:"keys_access"`
	Authority  string             `json:"authority,omitempty"`
	AllowTLS12 bool               `json:"tls12,omitempty"`
	Secret     string             `json:"secret"`
	// SecretChanged is set if Secret is not the archive's original one.
	SecretChanged bool     `json:"secret_changed,omitempty"`
	ArchiveKey    [32]byte `json:"archive_key"`
}

func sourceField() keys.FieldLocation {
	return keys.FieldLocation{Table: "standby", Field: "source", Row: "standby", Version: 1}
}

func (s *standbySource) seal(k *keys.Store) ([]byte, error) {
	b, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	defer clear(b)
	return k.SealField(sourceField(), b)
}

// open returns the backup without reading it, because a standby must start while its backup is unreachable.
func (s *standbySource) open(f *standbyFile, c *StandbyConfig) (*openedBackup, error) {
	o := &openedBackup{secretChanged: s.SecretChanged, Source: Source{Target: s.Target, Keys: s.Keys, Access: s.Access, KeysAccess: s.KeysAccess,
		Authority: s.Authority, AllowTLS12: s.AllowTLS12, Progress: func(string, int, int) {}}}
	var err error
	if o.secret, err = backup.ParseSecret(s.Secret); err != nil {
		return nil, err
	}
	at := o.targets()
	o.data, o.ring = at.Data.OpenBounded(f.ID, c.Timeout), at.Keys.OpenBounded(f.ID, c.Timeout)
	o.archive, o.keys = backup.Reopen(o.data, o.ring, f.Cluster, s.ArchiveKey)
	return o, nil
}

func (f *standbyFile) openSource(k *keys.Store) (*standbySource, error) {
	failed := errors.New("it names no backup")
	for _, sealed := range f.Sources {
		b, err := k.OpenField(sourceField(), sealed)
		if err != nil {
			failed = err
			continue
		}
		defer clear(b)
		s := &standbySource{}
		return s, json.Unmarshal(b, s)
	}
	return nil, fmt.Errorf("%w: %s cannot be decrypted (%v): run 'gatehouse standby init' again", datadir.ErrData, datadir.StandbyFile, failed)
}

func readStandbyFile(dir string) (*standbyFile, error) {
	path := filepath.Join(dir, datadir.StandbyFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: there is no standby in %s: create one with 'gatehouse standby init'", datadir.ErrData, dir)
	}
	if err != nil {
		return nil, datadir.ExplainPermissionError(dir, err)
	}
	f := &standbyFile{}
	switch err := json.Unmarshal(b, f); {
	case err != nil:
		return nil, fmt.Errorf("%w: %s is damaged: %v", datadir.ErrData, path, err)
	case f.Format != standbyFormat:
		return nil, fmt.Errorf("%w: %s has format %d, but this program reads format %d", datadir.ErrData, path, f.Format, standbyFormat)
	case id.Check(id.Cluster, f.Cluster) != nil || id.Check(id.Node, f.ID) != nil || f.Staged != nil && len(f.Staged.Sum) != 32:
		return nil, fmt.Errorf("%w: %s is damaged: it has an invalid ID or checksum", datadir.ErrData, path)
	case f.UID != os.Getuid():
		f.UID = os.Getuid()
		return f, datadir.CheckOwnership(dir, f.SealFile)
	}
	return f, nil
}

func (f *standbyFile) write(dir string) error {
	return writeJSON(filepath.Join(dir, datadir.StandbyFile), f)
}

func writeJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return disk.WriteFile(path, append(b, '\n'), 0o600)
}

// removeStandbyFile deletes standby.json and overwrites its blocks, because a node must not hold the recovery
// secret.
func removeStandbyFile(dir string) error {
	path := filepath.Join(dir, datadir.StandbyFile)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := cmp.Or(os.Remove(path), disk.SyncDir(dir)); err != nil {
		return err
	}
	_, err = f.Write(make([]byte, info.Size()))
	return cmp.Or(err, f.Sync())
}
