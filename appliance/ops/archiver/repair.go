package archiver

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"time"

	"gatehouse/store/backup"
	"gatehouse/store/state"
)

// repairTimeout keeps a repair from delaying the next reading of the standbys' reports until they seem late.
const repairTimeout = maxStandbyLag / 4

// repairPictures writes the pictures that standbys have found damaged or missing again, from this node's copies.
// A failure is no failure of the backup: the standby's problem keeps the alarm raised, and it asks again.
func (w *writer) repairPictures(ctx context.Context, o *writableArchive, names []string) {
	if len(names) == 0 || time.Since(w.repairedAt) < w.slowInterval() {
		return
	}
	w.repairedAt = time.Now()
	ctx, cancel := context.WithTimeout(ctx, repairTimeout)
	defer cancel()
	var repaired, failed int
	var last error
	for _, name := range names {
		if ctx.Err() != nil {
			break
		}
		if written, err := w.repairPicture(ctx, o, name); err != nil {
			failed, last = failed+1, err
		} else if written {
			repaired++
		}
	}
	if repaired > 0 {
		w.Log.Warn("pictures that were damaged or missing in the backup were written again", "target", w.identity.Target, "pictures", repaired)
	}
	if failed > 0 {
		w.Log.Error("pictures that a standby lacks could not be repaired in the backup", "target", w.identity.Target, "pictures", failed, "error", last)
	}
}

func (w *writer) repairPicture(ctx context.Context, o *writableArchive, name string) (written bool, _ error) {
	local, err := state.Read(w.State, func(v *state.View) (bool, error) { return v.IsLocalBlob(name), nil })
	if err != nil || !local {
		return false, err // it was erased meanwhile, or the storage tier's scrub repairs it
	}
	f, _, err := w.Blobs.OpenRaw(name)
	if err != nil {
		return false, err
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil {
		return false, err
	}
	if sum := sha256.Sum256(data); hex.EncodeToString(sum[:]) != name {
		return false, backup.ErrChecksum
	}
	return o.SecurePicture(ctx, name, data)
}
