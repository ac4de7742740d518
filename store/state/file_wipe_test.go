package state_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/state"
)

// After a wipe, deleted data is in no page of the file, and live data is intact.
func TestWipe(t *testing.T) {
	w := foundedAt(t, 4)
	canary := strings.Repeat("kanarienvogel ", 8)
	write := func(from, to int) {
		for i := from; i < to; i++ {
			c := w.create(fmt.Sprint("ses_", i), fmt.Sprint("sub_", i), "")
			c.Events[0].Openings = []byte(fmt.Sprint(canary, i, strings.Repeat(".", 500)))
			w.ok(c)
		}
		must(t, w.s.Commit())
	}
	erase := func(from, to int) {
		for i := from; i < to; i++ {
			w.ok(w.erase(fmt.Sprint("sub_", i)))
		}
		must(t, w.s.Commit())
	}
	count := func() int {
		b, err := os.ReadFile(w.path)
		must(t, err)
		return bytes.Count(b, []byte(canary))
	}
	write(0, 300)
	erase(0, 200)
	if n := count(); n <= 100 {
		t.Fatalf("bbolt leaves nothing: %d", n)
	}

	// A reader of an older state can finish.
	old, err := w.s.Snapshot()
	must(t, err)
	erase(200, 210)
	asked := 0
	stop := errors.New("enough")
	err = w.s.WipeFreePages(func() error {
		if asked++; asked > 3 {
			return stop
		}
		return nil
	})
	if !errors.Is(err, stop) {
		t.Errorf("beside a reader: %v", err)
	}
	var sent bytes.Buffer
	_, err = old.WriteTo(&sent)
	must(t, errors.Join(err, old.Close()))
	path := t.TempDir() + "/copy"
	must(t, os.WriteFile(path, sent.Bytes(), 0o600))
	index, hash, err := w.s.ValidateSnapshot(path)
	require.NoError(t, err)
	assert.Equal(t, old.Index, index, "index")
	assert.Equal(t, old.Hash, hash, "hash")

	always := func() error { return nil }
	must(t, w.s.WipeFreePages(always))
	if n := count(); n != 90 {
		t.Errorf("%d of 90 are left", n)
	}
	w.clean()
	write(300, 400)
	must(t, w.s.WipeFreePages(always))
	if n := count(); n != 190 {
		t.Errorf("%d of 190 are left", n)
	}
	w.reopen()
	w.clean()
	must(t, w.s.Close())
	assert.ErrorIs(t, w.s.WipeFreePages(always), state.ErrClosed)
}
