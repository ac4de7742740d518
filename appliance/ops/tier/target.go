package tier

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/table"
)

var (
	errTakenOver = errors.New("a cluster that was restored from this one's backup has taken it over")
	errReplaced  = errors.New("it holds another storage tier than before")
)

// AccessPlace returns the location of a target's sealed credentials, which key rotation needs too.
func AccessPlace() keys.FieldLocation {
	return keys.FieldLocation{Table: "meta", Field: "access", Row: table.TierRow, Version: 1}
}

// storeAccess is what a target's row holds, sealed, to reach an object store.
type storeAccess struct {
	backup.Credentials
	Authority string `json:"authority"`
	TLS12     bool   `json:"tls12,omitempty"`
}

func (s *Service) sealAccess(l backup.Location) ([]byte, error) {
	if !l.IsRemote() {
		return nil, nil
	}
	b, err := json.Marshal(storeAccess{l.Access, l.Authority, l.AllowTLS12})
	if err != nil {
		return nil, err
	}
	return s.Keys.SealField(AccessPlace(), b)
}

func (s *Service) location(row *command.TierTarget) (backup.Location, error) {
	var a storeAccess
	if len(row.Access) > 0 {
		b, err := s.Keys.OpenField(AccessPlace(), row.Access)
		if err == nil {
			err = json.Unmarshal(b, &a)
		}
		if err != nil {
			return backup.Location{}, fmt.Errorf("its credentials cannot be read: %w", err)
		}
	}
	return backup.Location{Address: row.Address, Access: a.Credentials, Authority: a.Authority, AllowTLS12: a.TLS12}, nil
}

// target is one folder or store of the tier. It is kept while its row is unchanged, to reuse connections.
type target struct {
	*command.TierTarget
	guard  *guard
	open   func() (*backup.Tier, error)
	opened atomic.Pointer[backup.Tier]
	hungNs atomic.Int64 // when it last failed to answer a read
	seen   findings
}

func (s *Service) target(row *command.TierTarget) *target {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.targets[row.Number]; t != nil && proto.Equal(t.TierTarget, row) {
		return t
	}
	t := &target{TierTarget: row, guard: newGuard(s.Timeout), seen: findings{free: -1}, open: func() (*backup.Tier, error) {
		l, err := s.location(row)
		if err != nil {
			return nil, err
		}
		return backup.OpenTier(l, s.Node)
	}}
	s.targets[row.Number] = t
	return t
}

// ask runs a call on a target, and names the target in its error.
func ask[T any](ctx context.Context, t *target, size int64, do func(context.Context, *backup.Tier) (T, error)) (T, error) {
	value, err := guarded(ctx, t.guard, size, func(ctx context.Context) (none T, err error) {
		in := t.opened.Load()
		if in == nil {
			if in, err = t.open(); err != nil {
				return none, err
			}
			t.opened.Store(in)
		}
		return do(ctx, in)
	})
	if err != nil {
		err = fmt.Errorf("%s: %w", t.Address, err)
	}
	return value, err
}

// do is ask for a call without a result.
func (t *target) do(ctx context.Context, size int64, do func(context.Context, *backup.Tier) error) error {
	_, err := ask(ctx, t, size, func(ctx context.Context, in *backup.Tier) (struct{}, error) { return struct{}{}, do(ctx, in) })
	return err
}

func (t *target) read(ctx context.Context, name string, size int64) ([]byte, error) {
	return ask(ctx, t, size, func(ctx context.Context, in *backup.Tier) ([]byte, error) { return in.Read(ctx, name, size) })
}

func (t *target) store(ctx context.Context, name string, data []byte) error {
	return t.do(ctx, 2*int64(len(data)), func(ctx context.Context, in *backup.Tier) error { return in.Store(ctx, name, data) })
}

func (t *target) remove(ctx context.Context, name string) error {
	return t.do(ctx, 0, func(ctx context.Context, in *backup.Tier) error { return in.Remove(ctx, name) })
}

// ownClaim returns the claim that this cluster puts on a target.
func (s *Service) ownClaim(id string) (backup.TierClaim, error) {
	c := backup.TierClaim{Format: backup.TierFormat, Cluster: s.Cluster, ID: id}
	first, err := s.State.Log(audit.System).Hash(0)
	if err != nil {
		return c, err
	}
	c.Owner = first.String()
	return c, s.State.View(func(v *state.View) error { c.Epoch = max(1, v.Epoch()); return nil })
}

// checkClaim returns an error unless the cluster with the claim own holds a target, or may take it over.
func checkClaim(found, own backup.TierClaim) error {
	switch {
	case found.Cluster != own.Cluster:
		return fmt.Errorf("it belongs to another cluster (%s)", found.Cluster)
	case found.ID != own.ID:
		return errReplaced
	case found.Epoch >= own.Epoch && found != own:
		return errTakenOver
	}
	return nil
}

// claim checks that this cluster may change a target, which also shows that it is mounted. After a restore, it
// takes the target over from the former cluster.
func (s *Service) claim(ctx context.Context, t *target) error {
	own, err := s.ownClaim(t.Id)
	if err != nil {
		return err
	}
	return t.do(ctx, 0, func(ctx context.Context, in *backup.Tier) error {
		found, err := in.ReadClaim(ctx)
		if err == nil {
			err = checkClaim(found, own)
		}
		if err != nil || found == own {
			return err
		}
		return in.ReplaceClaim(ctx, own)
	})
}
