package kyctest

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"time"

	"gatehouse/store/state"
	"gatehouse/store/state/restore"
)

// Backup is a copy of a cluster's state. It has no pictures and no keys.
type Backup struct {
	File []byte
	at   time.Time
}

// Backup copies the state.
func (c *Cluster) Backup() Backup {
	c.t.Helper()
	snapshot, err := c.Store.State.Snapshot()
	c.must(err)
	defer snapshot.Close()
	var file bytes.Buffer
	_, err = snapshot.WriteTo(&file)
	c.must(err)
	return Backup{File: file.Bytes(), at: c.Now()}
}

// Restore returns to a backup as a point-in-time restore does, so later erasures and holds stay.
func (c *Cluster) Restore(b Backup) {
	c.t.Helper()
	path := c.unpack(b)
	restored, err := state.Open(path, false)
	c.must(err)
	_, err = restore.MergeNewest(restored, c.Store.State)
	c.must(errors.Join(err, restored.Close()))
	c.must(c.Store.State.Replace(path))
}

// Rewind returns the state and the clock to a backup, as if nothing had happened since.
func (c *Cluster) Rewind(b Backup) {
	c.t.Helper()
	c.must(c.Store.State.Replace(c.unpack(b)))
	c.index, _ = c.Store.State.Applied()
	c.Advance(b.at.Sub(c.Now()))
}

func (c *Cluster) unpack(b Backup) (path string) {
	path = filepath.Join(c.Dir, "restored.db")
	c.must(os.WriteFile(path, b.File, 0o600))
	return path
}
