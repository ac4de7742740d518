package keyrotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// A renewal is a rotation of erasure keys. It rewraps the subjects' keys with erasure keys of a new epoch,
// and destroys the earlier erasure keys. After that, no copy of the state can decrypt an erased subject
// (crypto-shredding). The leader runs a renewal in steps that are recorded in the state, so that the next
// leader can resume it. Each node then wipes the erased data from its own disk.

// Schedule holds the intervals of key rotation. Zero fields take the defaults given in parentheses.
type Schedule struct {
	// Every is the interval between checks for due work (ten seconds).
	Every time.Duration
	// After is the delay from the first erasure to its renewal (six hours). Erasure is promised within a day,
	// and each renewal scans all subjects of a tenant.
	After time.Duration
	// Pause is the wait before keys are destroyed, in which operations that use them finish (five minutes).
	Pause time.Duration
	// MaxDowntime is how long log compaction waits for a member that is down, which must afterwards be sent
	// the state (an hour, longer than a restart).
	MaxDowntime time.Duration
	// Age is the age at which a key is replaced (a year).
	Age time.Duration
	// Drain is how long data sealed with a tenant's previous key may be in use (a day and an hour, because
	// responses to requests are kept for a day).
	Drain time.Duration
}

func (t Schedule) withDefaults() Schedule {
	return Schedule{cmp.Or(t.Every, 10*time.Second), cmp.Or(t.After, 6*time.Hour), cmp.Or(t.Pause, 5*time.Minute), cmp.Or(t.MaxDowntime, time.Hour),
		cmp.Or(t.Age, 365*24*time.Hour), cmp.Or(t.Drain, state.IdempotencyTTL+time.Hour)}
}

const (
	// maxInFlight is the number of concurrent proposals. Each waits for the disk.
	maxInFlight = 8
	// rewrapBatch is the number of subject keys that are rewrapped together. Each erasure key is prepared
	// once per batch; with batches of one log entry, that took two thirds of the time.
	rewrapBatch = 8 * state.MaxRewrapped
	// wipePause is the pause between the steps of a wipe, in which others can use the state.
	wipePause = 5 * time.Millisecond
)

// Rotator rotates keys. It must never destroy a key that wraps the key of a subject who has not been erased.
type Rotator struct {
	*Distributor
	Schedule
	// CompactLog removes the Raft log entries up to index (see cluster.Node).
	CompactLog func(index, others uint64) (gone bool, err error)
	// ReplicatedIndex returns the last entry that all other members have. A member that is down counts as
	// having none if wait is set, and is ignored otherwise.
	ReplicatedIndex func(wait bool) uint64
	// Signers are rotated with the other keys. It may be nil.
	Signers Signers

	wiped     uint64   // the state's file is wiped up to this entry
	lastCheck struct { // the last check that found no old keys
		asked int64 // time of the latest rotation request at that check
		until time.Time
	}
}

// NewRotator returns r with its defaults filled in. Call Run to start it.
func NewRotator(r Rotator) *Rotator {
	r.Schedule = r.Schedule.withDefaults()
	return &r
}

// Run rotates keys and wipes erased data until ctx ends.
func (r *Rotator) Run(ctx context.Context) {
	rotate := task.Job{When: task.UnsealedLeader(r.Raft.IsLeader, r.Keys), Every: r.Every,
		Trouble: "the keys of erased people could not be destroyed yet", Log: r.Log,
		Step: func(ctx context.Context) (bool, error) { return false, r.stopOnSyncError(r.runDueRotation(ctx)) },
		Rest: func(context.Context) { r.progress.Store(&Progress{}) }}
	wipe := task.Job{Every: r.Every, Trouble: "the data of erased people could not be wiped from this node yet", Log: r.Log,
		Step: func(ctx context.Context) (bool, error) { return false, r.stopOnSyncError(r.wipeErasedData(ctx)) }}
	var parts sync.WaitGroup
	parts.Go(func() { rotate.Run(ctx) })
	parts.Go(func() { wipe.Run(ctx) })
	parts.Wait()
}

// runDueRotation runs the erasure key renewal or key rotation that is due.
func (r *Rotator) runDueRotation(ctx context.Context) (err error) {
	defer func() {
		var p Progress
		if err == nil && r.Raft.IsLeader() && !r.Keys.Sealed() {
			p.Step, err = r.describeWaiting()
		}
		if err != nil {
			p.Step = fmt.Sprintf("a step has failed and is tried again every %s: %v", r.Every, err)
		}
		r.progress.Store(&p)
	}()
	if err := r.Raft.Read(ctx); err != nil {
		return err
	}
	now, err := r.activeRenewal()
	if errors.Is(err, state.ErrNotFound) {
		var owed []*command.Shards
		var since int64
		err = r.State.View(func(v *state.View) (err error) {
			owed, since, err = v.ShardsToRotate()
			return err
		})
		if err != nil {
			return err
		}
		if len(owed) == 0 || r.Now().Sub(time.Unix(0, since)) < r.After && !slices.ContainsFunc(owed, isDeletedTenant) {
			return r.runRotationStep(ctx)
		}
		now, err = r.beginRenewal(ctx, owed)
	}
	if err != nil {
		return err
	}
	return r.finishRenewal(ctx, now)
}

func (r *Rotator) activeRenewal() (*command.Renewal, error) {
	return state.Read(r.State, (*state.View).ShardRotation)
}

// openShards pairs the shards with their tenants' keys.
func (r *Rotator) openShards(rows []*command.Shards) (all []keys.ShardEpochs, err error) {
	for _, row := range rows {
		t, err := r.openTenantKeys(row.Tenant)
		if err != nil {
			return nil, err
		}
		of := keys.ShardEpochs{Tenant: t, Epochs: map[byte]uint32{}}
		for i, shard := range row.Shards {
			of.Epochs[shard] = row.Epochs[i]
		}
		all = append(all, of)
	}
	return all, nil
}

func (r *Rotator) openTenantKeys(id string) (*keys.Tenant, error) {
	var wrapped []byte
	err := r.State.View(func(v *state.View) error {
		row, err := v.Tenant(id)
		wrapped = row.GetKey()
		return err
	})
	if err != nil {
		return nil, err
	}
	return r.Keys.Tenant(id, wrapped)
}

// beginRenewal starts a renewal that ends the given epochs of the shards. It first adds newer epochs to the
// key-ring, and then makes the state reject older ones. If the leader fails in between, the next leader uses
// the keys that were added.
func (r *Rotator) beginRenewal(ctx context.Context, owed []*command.Shards) (*command.Renewal, error) {
	live := slices.DeleteFunc(slices.Clone(owed), isDeletedTenant)
	of, err := r.openShards(live)
	if err != nil {
		return nil, err
	}
	if err := r.CommitChange(ctx, func() (*keys.RingChange, error) { return r.Keys.PrepareErasureKeyRotation(of) }); err != nil {
		return nil, err
	}
	for i, row := range live {
		for j, shard := range row.Shards {
			if row.Epochs[j], err = of[i].Tenant.Epoch(shard); err != nil {
				return nil, err
			}
		}
	}
	if _, err := r.Propose(ctx, access.Caller{}, command.Type_RENEW_SHARDS, &command.RenewShards{Renewal: &command.Renewal{Shards: owed}},
		nil, erasureKeyEvent(audit.KeyCreate, owed)); err != nil {
		return nil, err
	}
	return r.activeRenewal()
}

// erasureKeyEvent returns the audit event for an action on erasure keys.
func erasureKeyEvent(action audit.Action, rows []*command.Shards) *command.Event {
	n := 0
	for _, row := range rows {
		n += len(row.Shards)
	}
	return &command.Event{Action: string(action), ObjectType: "erasure_keys", Result: string(audit.OK), Facts: map[string]string{"shards": fmt.Sprint(n)}}
}

// finishRenewal rewraps the remaining subjects' keys until none uses an earlier epoch, and then destroys the
// earlier epochs.
func (r *Rotator) finishRenewal(ctx context.Context, now *command.Renewal) error {
	for left := true; left; {
		left = false
		live, err := r.liveShards(now.Shards)
		if err != nil {
			return err
		}
		for _, row := range live {
			n, err := r.rewrapSubjectKeys(ctx, now, row.Tenant)
			if err != nil {
				return err
			}
			left = left || n > 0
		}
	}
	if err := r.waitForKeyUsers(ctx, "the persons' earlier keys are destroyed"); err != nil {
		return err
	}
	live, err := r.liveShards(now.Shards)
	if err != nil {
		return err
	}
	of, err := r.openShards(live)
	if err != nil {
		return err
	}
	if err := r.CommitChange(ctx, func() (*keys.RingChange, error) { return r.Keys.PrepareErasureKeyDestruction(of) }); err != nil {
		return err
	}
	if err := r.destroyDeletedTenants(ctx); err != nil { // last, so that it covers every tenant that was left out above
		return err
	}
	_, err = r.Propose(ctx, access.Caller{}, command.Type_END_RENEWAL, &command.EndRenewal{Renewal: now.Id}, nil, erasureKeyEvent(audit.KeyDestroy, now.Shards))
	return err
}

// waitForKeyUsers waits for Pause, so that operations that use a key can finish. The argument before
// describes the next step, for the progress report.
func (r *Rotator) waitForKeyUsers(ctx context.Context, before string) error {
	r.progress.Store(&Progress{Step: "requests in progress must end before " + before, PausedUntil: r.Now().Add(r.Pause)})
	defer r.progress.Store(nil)
	return task.Sleep(ctx, r.Pause)
}

// rewrapSubjectKeys rewraps the tenant's subject keys that use earlier epochs, and returns their number.
func (r *Rotator) rewrapSubjectKeys(ctx context.Context, now *command.Renewal, tenant string) (n int, err error) {
	t, err := r.openTenantKeys(tenant)
	if err != nil {
		return 0, err
	}
	proposals, ctx := errgroup.WithContext(ctx)
	proposals.SetLimit(maxInFlight)
	defer func() { err = errors.Join(proposals.Wait(), err) }()
	for after, more := "", true; more && ctx.Err() == nil; more = after != "" {
		r.progress.Store(&Progress{Step: fmt.Sprintf("replacing the keys of the persons of tenant %s: %d done", tenant, n)})
		var old []keys.WrappedKey
		for more := true; more && len(old) < rewrapBatch && ctx.Err() == nil; more = after != "" {
			var page []keys.WrappedKey
			if err := r.State.View(func(v *state.View) (err error) { page, after, err = v.OutdatedKeys(tenant, after); return err }); err != nil {
				return n, err
			}
			old = append(old, page...)
		}
		fresh, lost, err := t.Rewrap(old)
		if err != nil {
			return n, err
		}
		for _, err := range lost {
			r.Log.Error("a subject's key cannot be unwrapped; it is already unusable, so destroying its wrapping key loses nothing",
				"tenant", tenant, "error", err)
		}
		n += len(fresh)
		for part := range slices.Chunk(fresh, state.MaxRewrapped) {
			proposals.Go(func() error {
				p := &command.RewrapSubjects{Renewal: now.Id, Tenant: tenant}
				for _, u := range part {
					p.Subjects = append(p.Subjects, &command.Rewrapped{Id: u.Subject, Key: u.Key})
				}
				_, err := r.Propose(ctx, access.Caller{}, command.Type_REWRAP_SUBJECTS, p, nil)
				return err
			})
		}
	}
	return n, ctx.Err()
}

// wipeErasedData removes the remains of erased subjects from this node's disk. Their keys were removed with the old
// key-ring, but deleted rows remain in the state's free pages and in Raft log entries.
func (r *Rotator) wipeErasedData(ctx context.Context) error {
	last, err := state.Read(r.State, func(v *state.View) (*command.Renewal, error) { return v.RotationAwaitingWipe(r.Node) })
	if errors.Is(err, state.ErrNotFound) {
		return nil
	}
	if err != nil || !r.HasCurrentRing() {
		return err
	}
	if r.wiped < last.Until {
		err := r.State.WipeFreePages(func() error {
			return task.Sleep(ctx, wipePause)
		})
		if err != nil {
			return err
		}
		r.wiped = last.Until
	}
	wait := r.Now().Sub(time.Unix(0, last.EndedNs)) < r.MaxDowntime
	if gone, err := r.CompactLog(last.Ended, r.ReplicatedIndex(wait)); !gone || err != nil {
		return err
	}
	if r.Keys.HasOldHSMKey(r.HSMToken) { // it would decrypt an old copy of this disk
		return nil
	}
	e := &command.Event{Action: string(audit.KeyDestroy), ObjectType: "erasure_keys", Result: string(audit.OK), Facts: map[string]string{"node": r.Node}}
	_, err = r.Propose(ctx, access.Caller{}, command.Type_NOTE_WIPED, &command.NoteWiped{Node: r.Node, Until: last.Until}, nil, e)
	return err
}
