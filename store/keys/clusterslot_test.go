package keys_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gatehouse/store/keys"
)

// slotsDir has a key-ring of format 3, whose root key was replaced after its shares were made.
const slotsDir = "testdata/v3"

func TestGoldenClusterSlot(t *testing.T) {
	if *update {
		h := create(t)
		_, slot, shares, err := h.NewClusterSlot(2, 3)
		must(t, err)
		c, err := h.PrepareClusterSlot(slot)
		h.adopt(t, c, err)
		_, wrapped := h.tenant(t, "ten_a")
		must(t, h.NextEpoch("ten_a", wrapped, "sub_a", false))
		must(t, h.NextEpoch("ten_a", wrapped, "sub_a", true))
		_, _, err = h.AddShamir(2, 2)
		must(t, err)
		must(t, h.RemoveSlot(t.Context(), h.slot.ID, nil))
		must(t, os.RemoveAll(slotsDir))
		must(t, os.CopyFS(slotsDir, os.DirFS(h.dir)))
		must(t, os.WriteFile(filepath.Join(slotsDir, "shares.txt"), []byte(strings.Join(shares, "\n")+"\n"), 0o644))
	}
	h := &home{dir: t.TempDir(), Store: create(t).Store}
	must(t, os.CopyFS(h.dir, os.DirFS(slotsDir)))
	must(t, errors.Join(os.Chmod(h.file("seal.json"), 0o600), os.Chmod(h.file("keyring"), 0o600)))
	text, err := os.ReadFile(h.file("shares.txt"))
	must(t, err)
	shares := strings.Fields(string(text))
	h.restart(t)
	_, err = h.VerifyShares(shares[:1])
	want(t, "one share", err, keys.ErrWrongShare)
	slot, err := h.VerifyShares(shares[1:])
	must(t, err)
	for _, share := range shares[:2] {
		must(t, h.Unseal(t.Context(), keys.Shares{Share: share}))
	}
	c, err := h.PrepareClusterSlotRemoval(slot.ID)
	h.adopt(t, c, err)
	_, err = h.VerifyShares(shares[1:])
	want(t, "removed shares", err, keys.ErrUnknownSlot)
}
