package state_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"gatehouse/store/state"
	"gatehouse/store/state/statetest"
)

// These helpers read the file directly, bypassing the package.

// rows returns all rows of the file by table, except the clock and the applied index.
func rows(t testing.TB, w *world) map[string]string {
	t.Helper()
	path, _ := copied(t, w.s)
	alter(t, path, func(*bolt.Tx) {})
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	all := map[string]string{}
	err = db.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			var text strings.Builder
			err := b.ForEach(func(k, v []byte) error {
				if string(name) != "meta" || string(k) != "applied" && string(k) != "time" {
					fmt.Fprintf(&text, "%q=%q\n", k, v)
				}
				return nil
			})
			all[string(name)] = text.String()
			return err
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// copied writes the state to a file, and returns its path and the Copy.
func copied(t testing.TB, s *state.State) (path string, c *state.Snapshot) {
	t.Helper()
	c = taken(t, s)
	path = filepath.Join(t.TempDir(), "copy.db")
	write(t, path, c)
	must(t, c.Close())
	return path, c
}

// taken returns a Copy that is closed even if the test ends early, because closing the state waits for it.
func taken(t testing.TB, s *state.State) *state.Snapshot {
	t.Helper()
	c, err := s.Snapshot()
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// write writes a copy's file and leaves the copy open.
func write(t testing.TB, path string, c *state.Snapshot) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	must(t, err)
	n, err := c.WriteTo(f)
	must(t, errors.Join(err, f.Close()))
	if n != c.Size {
		t.Fatalf("%d bytes were written of %d", n, c.Size)
	}
}

// tables lists the tables of a closed file.
func tables(t testing.TB, path string) (names []string) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	must(t, err)
	must(t, db.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, _ *bolt.Bucket) error {
			names = append(names, string(name))
			return nil
		})
	}))
	must(t, db.Close())
	return names
}

// alter changes rows of a closed file, after removing its checksums.
func alter(t testing.TB, path string, do func(tx *bolt.Tx)) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Update(func(tx *bolt.Tx) error { must(t, statetest.RemoveChecksums(tx)); do(tx); return nil }); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
