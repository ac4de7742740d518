package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"time"

	"gatehouse/store/state"
)

// Extent describes the range of Raft entries that a branch holds. It is zero if the branch has no copy of the
// state.
type Extent struct {
	Copy   uint64    // the last entry of the newest copy of the state
	Copied time.Time // when that copy was written, by the target's clock
	End    uint64    // the newest entry, in a copy or in the log
	// Next is the next entry to append to the log. It may be before Copy, because a log without gaps lets an
	// older copy replace a damaged one.
	Next uint64
	// Gap is set if a part of the log between Copy and End is missing.
	Gap bool

	tip string // the piece that ends with End
}

// Extent returns the range of Raft entries that a branch holds.
func (a *Archive) Extent(ctx context.Context, branch uint64) (Extent, error) {
	copies, copied, err := a.ListStateCopies(ctx, branch)
	if err != nil || len(copies) == 0 {
		return Extent{}, err
	}
	newest := copies[len(copies)-1]
	e := Extent{Copy: newest, Copied: copied, End: newest, Next: copies[0] + 1, tip: tipName(branch, newest)}
	parts, err := a.listPartsAfter(ctx, branch, newest-1)
	if err == nil && len(parts) == 0 {
		parts, err = a.listPartsAfter(ctx, branch, copies[max(0, len(copies)-2)])
		e.Next = copies[max(0, len(copies)-2)] + 1
	}
	for _, p := range parts {
		if e.Next = max(e.Next, p.last+1); p.last >= e.End {
			e.End, e.tip = p.last, p.name
		}
	}
	_, reached := chainParts(parts, newest, endOfBranch.past)
	e.Gap = reached < e.End
	return e, err
}

// Tip identifies a history by its newest entry. Two histories that agree on either the hash or the command
// are identical up to that entry: the hash is a chain, and each command has a random id.
type Tip struct {
	Index   uint64
	Hash    [32]byte // state hash after the entry
	Command []byte   // nil if the entry was no longer in the writer's log
}

func tipName(branch, index uint64) string {
	return path.Join(tipFolder, formatNumber(branch), formatNumber(index))
}

// putTip stores a tip. It overwrites an existing one, which a writer may have left if it was killed before
// writing its copy.
func (a *Archive) putTip(ctx context.Context, name string, t Tip) error {
	var piece bytes.Buffer
	err := a.encryptPiece(name, &piece, func(w io.Writer) error {
		return writeLog(w, LogPart{Last: t.Index, Hash: t.Hash, Entries: func(do func(state.Entry) error) error {
			if t.Command == nil {
				return nil
			}
			return do(state.Entry{Index: t.Index, Data: t.Command})
		}})
	})
	if err != nil {
		return err
	}
	return a.target.Replace(ctx, name, piece.Bytes())
}

// ReadTip reads the newest entry of an extent. It returns ErrMissing if that entry is in a copy of the state
// written by 0.3.0, and ErrDamaged if the piece is damaged.
func (a *Archive) ReadTip(ctx context.Context, e Extent) (t Tip, err error) {
	err = a.get(ctx, e.tip, func(r io.Reader) error {
		t.Index, t.Hash, err = readLog(r, func(entry state.Entry) error {
			if entry.Index == e.End {
				t.Command = entry.Data
			}
			return nil
		})
		return err
	})
	return t, err
}

// NewestTip returns the newest entry of a branch that is in an authentic piece, so that a planted or damaged file
// neither invents nor hides history. Error: ErrEmpty.
func (a *Archive) NewestTip(ctx context.Context, branch uint64) (Tip, error) {
	e, err := a.Extent(ctx, branch)
	if err != nil || e.End == 0 {
		return Tip{}, cmp.Or(err, ErrEmpty)
	}
	if t, err := a.ReadTip(ctx, e); !IsDataLoss(err) {
		return t, err
	}
	pieces, err1 := a.listPartsAfter(ctx, branch, 0)
	copies, _, err2 := a.ListStateCopies(ctx, branch)
	for _, index := range copies {
		pieces = append(pieces, partFile{name: tipName(branch, index), last: index})
	}
	slices.SortFunc(pieces, func(p, q partFile) int { return cmp.Compare(q.last, p.last) })
	for _, p := range pieces {
		if t, err := a.ReadTip(ctx, Extent{End: p.last, tip: p.name}); !IsDataLoss(err) {
			return t, err
		}
	}
	return Tip{}, cmp.Or(err1, err2, ErrEmpty)
}

// PutDeparture stores the entry with which the cluster has moved or disabled this backup. A cluster that is rolled back
// would otherwise take the branch's end for the end of its history.
func (a *Archive) PutDeparture(ctx context.Context, branch uint64, e state.Entry) error {
	return a.putTip(ctx, path.Join(leftFolder, formatNumber(branch), formatNumber(e.Index)), Tip{Index: e.Index, Command: e.Data})
}

// ReadDeparture returns the newest entry of PutDeparture, or the zero Tip.
func (a *Archive) ReadDeparture(ctx context.Context, branch uint64) (Tip, error) {
	folder := path.Join(leftFolder, formatNumber(branch))
	all, err := a.listNumbers(ctx, folder)
	if err != nil || len(all) == 0 {
		return Tip{}, err
	}
	newest := slices.Max(all)
	return a.ReadTip(ctx, Extent{End: newest, tip: path.Join(folder, formatNumber(newest))})
}

// PutEndMarker records the archive's newest entry in the key target. Otherwise the removal of the archive's
// newest pieces could not be detected.
func (k *KeyArchive) PutEndMarker(ctx context.Context, a *Archive, branch, index uint64) error {
	earlier, err := k.listEndMarkers(ctx)
	if err != nil {
		return err
	}
	name := formatNumber(branch) + "-" + formatNumber(index)
	if err := ignoreError(k.asArchive(a).put(ctx, path.Join(endFolder, name), func(io.Writer) error { return nil }), fs.ErrExist); err != nil {
		return err
	}
	for _, e := range earlier {
		if e.Name >= name {
			continue
		}
		if err := k.target.Remove(ctx, path.Join(endFolder, e.Name)); err != nil {
			return ignoreError(err, fs.ErrPermission) // Prune removes the old markers instead
		}
	}
	return nil
}

// listEndMarkers lists the markers written by PutEndMarker, oldest first.
func (k *KeyArchive) listEndMarkers(ctx context.Context) ([]Entry, error) {
	all, err := k.target.List(ctx, endFolder)
	return slices.DeleteFunc(all, func(e Entry) bool { _, _, ok := parsePair(e.Name); return !ok || e.Folder }), err
}

// asArchive returns an Archive that stores pieces in the key target, encrypted with a's key.
func (k *KeyArchive) asArchive(a *Archive) *Archive {
	return &Archive{Cluster: a.Cluster, target: k.target, key: a.key}
}

// ReadEndMarker returns the newest entry recorded by PutEndMarker, or zero.
func (k *KeyArchive) ReadEndMarker(ctx context.Context, a *Archive) (branch, index uint64, err error) {
	all, err := k.listEndMarkers(ctx)
	for _, e := range slices.Backward(all) {
		_, err := k.asArchive(a).readSmallPiece(ctx, path.Join(endFolder, e.Name))
		if errors.Is(err, ErrDamaged) || errors.Is(err, ErrMissing) {
			continue // forged, or replaced since it was listed
		}
		branch, index, _ = parsePair(e.Name)
		return branch, index, err
	}
	return 0, 0, err
}

// CheckEndMarker checks that the archive still reaches the entry recorded by PutEndMarker. Error:
// ErrTruncated.
func (k *KeyArchive) CheckEndMarker(ctx context.Context, a *Archive) error {
	branch, index, err := k.ReadEndMarker(ctx, a)
	if err != nil || index == 0 {
		return err
	}
	e, err := a.Extent(ctx, branch)
	if err == nil && e.End < index {
		err = fmt.Errorf("%w: the archive had entry %d, but now ends with entry %d", ErrTruncated, index, e.End)
	}
	return err
}
