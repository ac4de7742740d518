package keys_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/keys"
)

// This is the runbook's repair of a lost key file.
func TestRemovingALostSlotKeepsTheNewFileAtItsPath(t *testing.T) {
	for _, throughLink := range []bool{false, true} {
		h := create(t)
		require.NoError(t, h.VerifyKeyFiles())
		require.NoError(t, os.Remove(h.keyFile))
		assert.ErrorContains(t, h.VerifyKeyFiles(), h.slot.ID)

		path := h.keyFile
		if throughLink {
			link := filepath.Join(t.TempDir(), "link")
			require.NoError(t, os.Symlink(filepath.Dir(path), link))
			path = filepath.Join(link, filepath.Base(path))
		}
		added, err := h.AddKeyFile(path)
		require.NoError(t, err)
		assert.ErrorIs(t, h.RemoveSlot(t.Context(), added.ID, nil), keys.ErrLastSlot, "removing the new slot by mistake")
		require.NoError(t, h.RemoveSlot(t.Context(), h.slot.ID, nil))

		assert.NoError(t, h.VerifyKeyFiles())
		h.restart(t)
		assert.NoError(t, h.UnsealFile(), "unsealing with %s", path)
	}
}

func TestLastSlotThatOpensStays(t *testing.T) {
	for name, spoil := range map[string]func(path string) error{
		"lost":     os.Remove,
		"damaged":  func(path string) error { return os.Truncate(path, 20) },
		"readable": func(path string) error { return os.Chmod(path, 0o644) },
	} {
		t.Run(name, func(t *testing.T) {
			h := create(t)
			second, err := h.AddKeyFile(filepath.Join(t.TempDir(), "second"))
			require.NoError(t, err)
			require.NoError(t, spoil(second.Path))

			err = h.RemoveSlot(t.Context(), h.slot.ID, nil)
			assert.ErrorIs(t, err, keys.ErrLastSlot)
			assert.ErrorContains(t, err, second.Path)
			assert.FileExists(t, h.keyFile)
			assert.NoError(t, h.RemoveSlot(t.Context(), second.ID, nil))
		})
	}
}

func TestRemovedSlotsFileIsDeletedIfOthersCanReadIt(t *testing.T) {
	h := create(t)
	exposed := h.keyFile
	require.NoError(t, os.Chmod(exposed, 0o644))
	require.NoError(t, h.add(t))
	assert.NoFileExists(t, exposed)
}
