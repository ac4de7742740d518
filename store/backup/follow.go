package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ErrOtherHistory means that an authentic part of the log leads to another state hash than it records. The
// state that it was applied to can no longer be trusted. It is always wrapped together with ErrDamaged.
var ErrOtherHistory = errors.New("does not continue the preceding history")

// Reopen returns an archive that was opened earlier, without reading the target, which may be unreachable now.
func Reopen(data, ring Target, cluster string, key [32]byte) (*Archive, *KeyArchive) {
	return &Archive{Cluster: cluster, target: data, key: key}, &KeyArchive{cluster, ring}
}

// Step is the next stretch of the log for a state that follows the archive. Its parts have been read and
// authenticated, so that a damaged part is found before any of it is applied.
type Step struct {
	Last uint64 // the entry that the step reaches
	End  uint64 // the newest entry in the log
	// Blocked is the damaged or missing part that follows Last, or nil.
	Blocked error

	route []partFile
}

// NextStep finds the parts that continue a branch after index. Its cost does not grow with the archive.
func (a *Archive) NextStep(ctx context.Context, branch, index uint64) (Step, error) {
	parts, err := a.listPartsAfter(ctx, branch, index)
	if err != nil {
		return Step{}, err
	}
	s := Step{Last: index, End: index}
	for _, p := range parts {
		s.End = max(s.End, p.last)
	}
	var damage error
	for s.Last < s.End {
		for len(parts) > 0 && parts[0].last <= s.Last {
			parts = parts[1:]
		}
		route, _ := chainParts(parts, s.Last, s.Last+2)
		if len(route) == 0 {
			next := s.End + 1
			if i := slices.IndexFunc(parts, func(p partFile) bool { return p.first > s.Last }); i >= 0 {
				next = parts[i].first
			}
			s.Blocked = cmp.Or(damage, fmt.Errorf("%w: log entries %d to %d", ErrMissing, s.Last+1, next-1))
			break
		}
		switch err := a.get(ctx, route[0].name, discard); {
		case err == nil:
			s.route, s.Last, damage = append(s.route, route[0]), route[0].last, nil
		case IsDataLoss(err): // an overlapping part may have the same entries
			parts, damage = slices.DeleteFunc(parts, func(p partFile) bool { return p == route[0] }), cmp.Or(damage, err)
		default:
			return Step{}, err
		}
	}
	return s, nil
}

// ApplyStep applies a step as a restore does, checking the state's hash after each part, and passes each
// entry's answer to applied. It can be repeated after any error but ErrOtherHistory.
func (a *Archive) ApplyStep(ctx context.Context, step Step, s *state.State, applied func(*command.Answer)) error {
	for _, p := range step.route {
		if err := a.applyPartWith(ctx, p, s, endOfBranch.past, applied); err != nil {
			return err
		}
	}
	return s.Commit()
}

// RingAt returns the SHA-256 of the key-ring that the state at index needs, if the branch records one.
func (a *Archive) RingAt(ctx context.Context, branch, index uint64) (sum [32]byte, ok bool, err error) {
	marks, err := a.listRingMarkers(ctx, branch, index)
	if err != nil || len(marks) == 0 {
		return sum, false, err
	}
	return marks[len(marks)-1].Sum, true, nil
}

// Stage stages the key-ring with the given SHA-256 in s; see keys.Store.StageHandOver. Errors: ErrEmpty,
// ErrMissing, ErrSecret.
func (k *KeyArchive) Stage(ctx context.Context, secret *Secret, sum [32]byte, s *keys.Store, prepare func(next *keys.Store) error) error {
	return k.tryCopies(ctx, secret, sum[:], func(r *keys.Receiver, bundle []byte, name string) error {
		_, err := s.StageHandOver(r, bundle, name, prepare)
		return err
	})
}

// ReadPulse returns the newest heartbeat of each node in the data target. The values change while a cluster
// writes the backup, and mean nothing else.
func (a *Archive) ReadPulse(ctx context.Context) (map[string]string, error) {
	newest, _, err := listHeartbeats(ctx, a.target)
	pulse := map[string]string{}
	for node, e := range newest {
		b, err := readAll(ctx, a.target, path.Join(aliveFolder, e.Name), maxSmallFile)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		pulse[node] = string(b)
	}
	return pulse, err
}
