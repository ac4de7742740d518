package tier

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
)

const (
	// MaxAfterDays is the highest age at which pictures can be set to move: ten years, the usual retention period.
	MaxAfterDays = 3650
	day          = 24 * time.Hour
	// maxAddress is PATH_MAX, and maxAccess leaves room for sealing within the state's limit.
	maxAddress, maxAccess = 4096, 18 << 10
	// prepareAllowance gives the checks of a new target the time that this many bytes get: half a minute more.
	prepareAllowance = 30 << 20
)

// Enable makes a location the tier's target, for pictures whose session ended afterDays ago. It runs all checks before
// it changes anything. Pictures in another target then move to this one. Enable returns the nodes whose access could
// not be checked.
func (s *Service) Enable(ctx context.Context, c access.Caller, l backup.Location, afterDays int) (unasked []string, err error) {
	t, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	if afterDays < 0 || afterDays > MaxAfterDays {
		return nil, problem.New(problem.BadValue, "the age must be between 0 and %d days", MaxAfterDays).WithField("after_days")
	}
	if !l.IsRemote() && l.Address != "" {
		l.Address = filepath.Clean(l.Address)
	}
	if err := s.checkLocation(l); err != nil {
		return nil, err
	}
	type prepared struct {
		id      string
		unasked []string
	}
	p, err := guarded(ctx, newGuard(s.Timeout), prepareAllowance, func(ctx context.Context) (p prepared, err error) {
		p.id, p.unasked, err = s.prepare(ctx, t, l)
		return p, err
	})
	if err != nil {
		return nil, problem.New(problem.BadValue, "%s cannot be the storage tier: %v", l.Address, err).WithField("target").WithCause(err).
			WithAdvice("fix the error, or choose another empty folder")
	}
	sealed, err := s.sealAccess(l)
	if err != nil {
		return nil, err
	}
	return p.unasked, s.commit(ctx, c, map[string]string{"change": "enable", "after_days": fmt.Sprint(afterDays)},
		&command.SetTier{Target: &command.TierTarget{Id: p.id, Address: l.Address, Access: sealed}, AfterNs: int64(time.Duration(afterDays) * day)})
}

// current returns the configuration, as of the latest change.
func (s *Service) current(ctx context.Context) (*command.Tier, error) {
	if err := s.CatchUp(ctx); err != nil {
		return nil, err
	}
	return state.Read(s.State, (*state.View).Tier)
}

// checkLocation checks a location's form, and that it cannot be lost together with the node or a backup.
func (s *Service) checkLocation(l backup.Location) error {
	bad := func(format string, args ...any) error {
		return problem.New(problem.BadValue, format, args...).WithField("target")
	}
	if err := l.Check(); err != nil {
		return bad("%v", err)
	}
	if !l.IsRemote() && !filepath.IsAbs(l.Address) || len(l.Address) > maxAddress {
		return bad("the target must be the absolute path of a folder, or the address of an object store, not %.100q", l.Address)
	}
	if len(l.Authority)+len(l.Access.Key)+len(l.Access.Secret) > maxAccess {
		return bad("the store's CA certificate and credentials are longer than %d KiB", maxAccess>>10)
	}
	both, err := state.Read(s.State, (*state.View).Backups)
	if err != nil {
		return err
	}
	for _, other := range []string{s.Data, both[0].GetTarget(), both[0].GetKeys(), both[1].GetTarget(), both[1].GetKeys()} {
		if a, b := folderOf(l.Address), folderOf(other); other != "" && (strings.HasPrefix(a, b) || strings.HasPrefix(b, a)) {
			return bad("%s overlaps %s: the storage tier must be separate from the backups and the node's own directory", l.Address, other)
		}
	}
	return nil
}

// folderOf returns an address in a form in which it is a prefix of all addresses inside it.
func folderOf(address string) string {
	if (backup.Location{Address: address}).IsRemote() {
		address, _, _ = strings.Cut(address, "?")
	} else if real, err := filepath.EvalSymlinks(address); err == nil {
		address = real
	}
	return strings.TrimSuffix(address, "/") + "/"
}

// isSameAddress reports whether two addresses differ only in their spelling, such as a trailing slash. It does not look
// at the folders, which may be gone or hang.
func isSameAddress(a, b string) bool {
	clean := func(address string) string {
		if (backup.Location{Address: address}).IsRemote() {
			address, _, _ = strings.Cut(address, "?")
		}
		return filepath.Clean(address)
	}
	return clean(a) == clean(b)
}

// prepare checks a location from all nodes, claims it if it is empty, and returns its id.
func (s *Service) prepare(ctx context.Context, t *command.Tier, l backup.Location) (id string, unasked []string, err error) {
	in, err := backup.OpenTier(l, s.Node+"-admin")
	if err != nil {
		return "", nil, err
	}
	found, err := in.ReadClaim(ctx)
	isNew := errors.Is(err, backup.ErrNoTier)
	if isNew {
		found.ID, err = rand.Text(), in.CheckEmpty(ctx)
	}
	if err != nil {
		return "", nil, err
	}
	own, err := s.ownClaim(found.ID)
	if err == nil && !isNew {
		err = checkClaim(found, own)
	}
	known := slices.IndexFunc(t.Targets, func(row *command.TierTarget) bool { return row.Id == found.ID })
	switch {
	case err != nil:
		return "", nil, err
	case !isNew && found != own && (s.State.IsCopy() || known >= 0 && t.Targets[known].Detached):
		return "", nil, errors.New("this cluster is a copy, and must not take over the storage tier of the cluster that it was copied from")
	case isNew && s.holdsPicturesAt(t, l.Address):
		return "", nil, errors.New("it is empty although it should hold pictures, so mount it")
	case known < 0 && len(t.Targets) == tiered.MaxTierTargets:
		return "", nil, fmt.Errorf("%d earlier targets are still being emptied", len(t.Targets))
	}
	if err := in.CheckDeletable(ctx); err != nil { // first, or each node would leave a probe that cannot be deleted
		return "", nil, archiver.WithWriteAccessHint(err)
	}
	if unasked, err = s.Backups.ProbeLocation(ctx, l); err != nil {
		return "", nil, errors.New(strings.ReplaceAll(err.Error(), backup.ErrNoArchive.Error(), "the folder is not mounted"))
	}
	if isNew {
		err = in.CreateClaim(ctx, own)
	}
	return found.ID, unasked, err
}

// holdsPicturesAt reports whether the cluster has stored pictures at an address. An empty mount point there must not
// become a new target.
func (s *Service) holdsPicturesAt(t *command.Tier, address string) bool {
	return slices.ContainsFunc(t.Targets, func(row *command.TierTarget) bool {
		u, err := s.usage(row.Number)
		return isSameAddress(row.Address, address) && !row.Detached && (err != nil || u.Pictures+u.Deletions > 0)
	})
}

// Disable stops moving pictures, and brings those in the tier back to the nodes.
func (s *Service) Disable(ctx context.Context, c access.Caller) error {
	t, err := s.current(ctx)
	if err != nil {
		return err
	}
	if t.Current == 0 {
		return problem.New(problem.ClusterState, "no storage tier is enabled").WithAdvice("see 'gatehouse tier status'")
	}
	if err := s.checkRoom(t); err != nil {
		return err
	}
	return s.commit(ctx, c, map[string]string{"change": "disable"}, &command.SetTier{Disable: true})
}

// checkRoom refuses to bring back more than this node can hold, because a full disk stops verifications.
func (s *Service) checkRoom(t *command.Tier) error {
	var bytes int64
	for _, row := range t.Targets {
		u, err := s.usage(row.Number)
		if err != nil {
			return err
		}
		bytes += u.Bytes
	}
	if bytes == 0 || s.HasSpace(uint64(bytes)) {
		return nil
	}
	return problem.New(problem.ClusterState, "this node has no room for the %.1f GiB of pictures in the storage tier", float64(bytes)/(1<<30)).
		WithAdvice("enlarge the disks of all nodes first, or move the pictures to another target with 'gatehouse tier enable'")
}

// Forget gives up deleting from a former target that is gone for good. Its pictures still move, from the backup,
// and those that no backup has count as lost.
func (s *Service) Forget(ctx context.Context, c access.Caller, address string) error {
	t, err := s.current(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(t.Targets, func(row *command.TierTarget) bool {
		return isSameAddress(row.Address, address) && row.Number != t.Current && !row.Detached
	})
	if i < 0 {
		return problem.New(problem.ClusterState, "%.200q is not a former target that the storage tier still deletes from", address).
			WithAdvice("'gatehouse tier status' lists the targets; to give up the current one, enable another one or disable the tier first")
	}
	number := t.Targets[i].Number
	return s.commit(ctx, c, map[string]string{"change": "forget", "target": fmt.Sprint(number)}, &command.SetTier{Forget: number})
}

func (s *Service) commit(ctx context.Context, c access.Caller, facts map[string]string, p *command.SetTier) error {
	e := proposal.Event(c, audit.TierChange, "tier", "")
	e.Facts, c.Tenant = facts, ""
	if _, err := s.Propose(ctx, c, command.Type_SET_TIER, p, nil, e); err != nil {
		return err
	}
	return s.CatchUp(ctx) // so that the status in the response shows the change
}
