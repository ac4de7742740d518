package db

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/state/table"
)

func newFile(t *testing.T) *File {
	f, err := Open(filepath.Join(t.TempDir(), "state.db"), Options{Create: true})
	require.NoError(t, err, "creating the file")
	t.Cleanup(func() { assert.NoError(t, f.Close(), "closing the file") })
	return f
}

// replaceRow replaces one row with a value of the given size, and does not commit.
func replaceRow(t *testing.T, f *File, size int) {
	err := f.Update(func(w Writer) error {
		if err := w.Begin(); err != nil {
			return err
		}
		change := &Tx{Tables: w.Tables()}
		change.Put(table.Openings, table.Key("ten_a"), make([]byte, size))
		w.AddPending(1)
		return w.Flush(change)
	})
	require.NoError(t, err, "writing a row")
}

// isLeftForLater reports whether a start from these bytes leaves pages for Inspect to read.
func isLeftForLater(t *testing.T, content []byte) bool {
	path := filepath.Join(t.TempDir(), "state.db")
	require.NoError(t, os.WriteFile(path, content, 0o600), "copying the file")
	f, err := Open(path, Options{LazySize: 1})
	require.NoError(t, err, "opening the copy")
	defer f.Close()

	deferred := f.deferred != nil
	require.NoError(t, f.Inspect(unthrottled), "inspecting the copy")
	return deferred
}

// A free list that is too long to write at each commit is written when the state is idle, and on close.
func TestManyFreePagesAreListedLater(t *testing.T) {
	f := newFile(t)
	onDisk := func() []byte {
		content, err := os.ReadFile(f.path)
		require.NoError(t, err, "reading the file")
		return content
	}

	replaceRow(t, f, 1)
	require.NoError(t, f.Commit())
	assert.True(t, isLeftForLater(t, onDisk()), "pages are left for later after a commit with a short list")

	f.freelistLimit = -1 // every list is too long
	replaceRow(t, f, 1)
	require.NoError(t, f.Commit())
	assert.False(t, isLeftForLater(t, onDisk()), "pages are left for later after a commit with a long list")

	for range idleCommitsBeforeFreelist {
		require.NoError(t, f.Commit())
	}
	assert.True(t, isLeftForLater(t, onDisk()), "pages are left for later after an idle second")

	replaceRow(t, f, 1)
	snapshot, err := f.Snapshot()
	require.NoError(t, err)
	var sent bytes.Buffer
	_, err = snapshot.WriteTo(&sent)
	require.NoError(t, errors.Join(err, snapshot.Close()), "sending a snapshot")
	assert.True(t, isLeftForLater(t, sent.Bytes()), "the receiver of a snapshot leaves pages for later")

	replaceRow(t, f, 1)
	require.NoError(t, f.Close())
	assert.True(t, isLeftForLater(t, onDisk()), "pages are left for later after an orderly end")
}

// The pages that an open snapshot pins are not listed at each commit, but again once it is closed.
func TestPinnedPagesAreListedLater(t *testing.T) {
	f := newFile(t)
	f.DisableSync()
	commitListsPages := func() bool {
		replaceRow(t, f, 200<<10)
		require.NoError(t, f.Commit())
		return !f.freelistUnwritten
	}

	snapshot, err := f.Snapshot()
	require.NoError(t, err)
	defer snapshot.Close()
	assert.True(t, commitListsPages(), "a few pinned pages are listed")
	for n := 0; commitListsPages(); n++ { // each commit frees the pages of the previous value
		require.Less(t, n, 200, "commits that still list the pinned pages")
	}

	require.NoError(t, snapshot.Close())
	assert.True(t, commitListsPages(), "the free pages are listed after the snapshot")
}
