package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"gatehouse/store/keys"
)

const (
	ringFolder = "keyring"
	endFolder  = "end"
	// KeepKeys so long: a key that was destroyed is then gone everywhere (the
	// month within which an erasure is complete).
	KeepKeys = 30 * 24 * time.Hour
	// renewKeys so often, also where nothing has changed, so that the newest copy never
	// grows old.
	renewKeys = 24 * time.Hour
	// maxBundle of the keys of a cluster (store/keys: 64 MiB and 2 KiB).
	maxBundle = 64<<20 + 4<<10
)

// Keys are the copies of a cluster's keys, in a target of their own. Each is sealed to
// the recovery secret's receiver.
type Keys struct {
	Cluster string
	target  Target
}

// FoundKeys makes an empty target the cluster's, or opens its own.
func FoundKeys(ctx context.Context, t Target, cluster string) (*Keys, error) {
	if err := found(ctx, t, cluster, holdsKeys); err != nil {
		return nil, err
	}
	return OpenKeys(ctx, t)
}

// OpenKeys that are there. Errors: ErrNoArchive, ErrFormat.
func OpenKeys(ctx context.Context, t Target) (*Keys, error) {
	cluster, err := readAbout(ctx, t, holdsKeys)
	if err != nil {
		return nil, err
	}
	return &Keys{cluster, t}, nil
}

// ringCopy of a key-ring: when it was made, and the SHA-256 of the key-ring's file.
type ringCopy struct {
	name string
	at   time.Time
	sum  [32]byte
}

func (k *Keys) copies(ctx context.Context) (all []ringCopy, err error) {
	entries, err := k.target.List(ctx, ringFolder)
	for _, e := range entries {
		at, sum, _ := strings.Cut(e.Name, "-")
		seconds, ok := parseNumber(at)
		b, bad := hex.DecodeString(sum)
		if ok && bad == nil && len(b) == 32 {
			all = append(all, ringCopy{e.Name, time.Unix(int64(seconds), 0), [32]byte(b)})
		}
	}
	return all, err
}

// Save the keys in use, unless a copy of today has them, and let go of those that are
// older than KeepKeys. public is the recovery secret's. Error: ErrOld, once they are saved.
func (k *Keys) Save(ctx context.Context, s *keys.Store, public []byte, now time.Time) error {
	all, err := k.copies(ctx)
	if err != nil {
		return err
	}
	sum := s.RingSum()
	fresh := slices.ContainsFunc(all, func(c ringCopy) bool { return c.sum == sum && now.Sub(c.at).Abs() < renewKeys })
	if !fresh {
		name := number(uint64(now.Unix())) + "-" + hex.EncodeToString(sum[:])
		bundle, err := s.HandOver(public, name)
		if err != nil {
			return err
		}
		if s.RingSum() != sum {
			return k.Save(ctx, s, public, now) // they have just changed
		}
		if err := k.target.Put(ctx, path.Join(ringFolder, name), strings.NewReader(string(bundle))); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return k.forget(ctx, all, now)
}

// forget copies that are older than KeepKeys. Who may not leaves them to who prunes, for a
// day.
func (k *Keys) forget(ctx context.Context, all []ringCopy, now time.Time) error {
	for _, c := range all {
		age := now.Sub(c.at)
		if age <= KeepKeys {
			continue
		}
		err := k.target.Remove(ctx, path.Join(ringFolder, c.name))
		if errors.Is(err, fs.ErrPermission) {
			if age > KeepKeys+renewKeys {
				return fmt.Errorf("%w: the oldest is of %s", ErrOld, c.at.UTC().Format(time.DateOnly))
			}
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bundle of the newest copy; of the newest whose key-ring has this SHA-256, where sum is
// not nil. Errors: ErrEmpty, ErrMissing.
func (k *Keys) bundle(ctx context.Context, sum []byte) (name string, bundle []byte, err error) {
	all, err := k.copies(ctx)
	if err != nil {
		return "", nil, err
	}
	if len(all) == 0 {
		return "", nil, fmt.Errorf("%w: the folder of the keys is empty", ErrEmpty)
	}
	if sum != nil {
		all = slices.DeleteFunc(all, func(c ringCopy) bool { return string(c.sum[:]) != string(sum) })
	}
	if len(all) == 0 {
		return "", nil, fmt.Errorf("%w: the keys whose key-ring has the SHA-256 %x", ErrMissing, sum)
	}
	newest := all[len(all)-1]
	f, err := k.target.Get(ctx, path.Join(ringFolder, newest.name))
	if err != nil {
		return "", nil, err
	}
	defer f.Close()
	bundle, err = io.ReadAll(io.LimitReader(f, maxBundle+1))
	return newest.name, bundle, err
}

// Has says whether there is a copy of the keys whose key-ring has this SHA-256. Error:
// ErrMissing.
func (k *Keys) Has(ctx context.Context, sum [32]byte) error {
	all, err := k.copies(ctx)
	if err == nil && !slices.ContainsFunc(all, func(c ringCopy) bool { return c.sum == sum }) {
		err = fmt.Errorf("%w: the keys that are in use", ErrMissing)
	}
	return err
}

// Try whether the secret opens the newest copy. Errors: ErrEmpty, ErrSecret.
func (k *Keys) Try(ctx context.Context, secret *Secret) error {
	name, bundle, err := k.bundle(ctx, nil)
	if err != nil {
		return err
	}
	receiver, err := secret.Receiver()
	if err != nil {
		return err
	}
	return closed(name, receiver.Opens(k.Cluster, bundle, name))
}

// closed is what it means that a copy does not open.
func closed(name string, err error) error {
	switch {
	case errors.Is(err, keys.ErrAltered):
		return fmt.Errorf("%w; or the copy of the keys %s is damaged", ErrSecret, name)
	case errors.Is(err, keys.ErrFormat):
		return fmt.Errorf("%w: the copy of the keys %s: %w", ErrDamaged, name, err)
	}
	return err
}

// Restore the keys into a folder that has none: those whose key-ring has this SHA-256, or
// the newest where that is nil. first makes the node's own slots. Errors: ErrEmpty,
// ErrMissing, ErrSecret.
func (k *Keys) Restore(ctx context.Context, secret *Secret, sum []byte, dir string, random io.Reader, first func(*keys.Store) error) (*keys.Store, error) {
	name, bundle, err := k.bundle(ctx, sum)
	if err != nil {
		return nil, err
	}
	receiver, err := secret.Receiver()
	if err != nil {
		return nil, err
	}
	s, err := keys.Receive(dir, k.Cluster, receiver, bundle, name, random, first)
	return s, closed(name, err)
}

// Note how far the archive goes, away from it: else nobody sees that its newest pieces
// were taken away.
func (k *Keys) Note(ctx context.Context, a *Archive, branch, index uint64) error {
	earlier, err := k.target.List(ctx, endFolder)
	if err != nil {
		return err
	}
	name := number(branch) + "-" + number(index)
	if err := ignore(k.notes(a).put(ctx, path.Join(endFolder, name), func(io.Writer) error { return nil }), fs.ErrExist); err != nil {
		return err
	}
	for _, e := range earlier {
		if e.Name >= name {
			continue
		}
		if err := k.target.Remove(ctx, path.Join(endFolder, e.Name)); err != nil {
			return ignore(err, fs.ErrPermission) // who may not leaves them to who prunes
		}
	}
	return nil
}

// notes are pieces of the archive in the target of the keys.
func (k *Keys) notes(a *Archive) *Archive { return &Archive{a.Cluster, k.target, a.key} }

// Whole says whether the archive has all that was noted of it. Error: ErrCut.
func (k *Keys) Whole(ctx context.Context, a *Archive) error {
	all, err := k.target.List(ctx, endFolder)
	if err != nil {
		return err
	}
	for _, e := range slices.Backward(all) {
		b, i, _ := strings.Cut(e.Name, "-")
		branch, ok1 := parseNumber(b)
		index, ok2 := parseNumber(i)
		if _, err := k.notes(a).small(ctx, path.Join(endFolder, e.Name)); !ok1 || !ok2 || errors.Is(err, ErrDamaged) || errors.Is(err, ErrMissing) {
			continue // no note of ours, or replaced since
		} else if err != nil {
			return err
		}
		end, err := a.End(ctx, branch)
		if err == nil && end < index {
			err = fmt.Errorf("%w: it had entry %d and ends with %d", ErrCut, index, end)
		}
		return err
	}
	return nil
}
