package packs

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/task"
	"gatehouse/cluster/replica"
	"gatehouse/engine"
	"gatehouse/engine/pack"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// retryEvery is the shortest wait before a pack that failed to load is tried again.
	retryEvery = 2 * time.Second
	// retryFactor stretches that wait after a slow attempt, so that retries take at most 5 % of a core.
	retryFactor = 20
	// maxRetryWait bounds the wait.
	maxRetryWait = 15 * time.Minute
	// closeDelay is how long a retired pack stays usable, which lets running verifications finish with it.
	closeDelay = time.Minute
)

// Config configures a Registry.
type Config struct {
	State *state.State
	// Engine lends its runtime to the packs.
	Engine *engine.Engine
	// Builtin holds the program's packs, newest first. Own is the pack of --models, or nil. One of them is required.
	Builtin []*pack.Pack
	Own     *pack.Pack
	// Dir holds uploads while they are checked, and the records of loads.
	Dir    string
	Blobs  *blob.Store
	Copies *replica.Replica
	Assets TrialAssets
	// HasSpace reports whether bytes fit on the data disk.
	HasSpace func(bytes uint64) bool
	// Memory returns the bytes that this process can still allocate. The default is AvailableMemory.
	Memory func() uint64
	// Faces returns the number of faces in all galleries.
	Faces func() int
	// OnChange is called by Run after the packs in use, their stage or their load state have changed, with the
	// packs that were loaded since the last call.
	OnChange func(ctx context.Context, loaded []*Pack)
	Log      *slog.Logger
}

// Registry keeps the packs that the state names loaded on this node. It is safe for concurrent use.
type Registry struct {
	Config
	own       *localPack // nil without --models
	builtin   []*localPack
	wake      chan struct{}
	importing sync.Mutex

	mu    sync.Mutex
	slots map[string]*slot // by packKey
	set   *Set             // the last result of Current; nil after a slot has changed
	tried string           // packKey of the last upload that passed its trial here
}

// localPack is a pack that the node has without an import.
type localPack struct {
	*pack.Pack
	ref *command.ModelPack
}

// slot holds one pack, or the reason why it is not loaded.
type slot struct {
	pack     *Pack
	problem  string
	logged   bool // a failure has been logged
	retryAt  time.Time
	unusedAt time.Time // when the state stopped naming the pack
}

// NewRegistry returns a Registry that has loaded nothing yet.
func NewRegistry(c Config) *Registry {
	if c.Memory == nil {
		c.Memory = AvailableMemory
	}
	r := &Registry{Config: c, wake: make(chan struct{}, 1), slots: map[string]*slot{}}
	for _, p := range c.Builtin {
		r.builtin = append(r.builtin, &localPack{p, describe(p)})
	}
	if c.Own != nil {
		r.own = &localPack{c.Own, describe(c.Own)}
	}
	return r
}

func describe(p *pack.Pack) *command.ModelPack {
	return &command.ModelPack{Name: p.Name(), Model: p.Calibration.Match.EmbeddingID, Dimension: uint32(p.Dimension()), Recognisers: p.RecogniserDigest()}
}

// packKey returns a string that is equal for two references exactly if state.SamePack holds.
func packKey(ref *command.ModelPack) string {
	return ref.GetName() + "\x00" + ref.GetModel() + "\x00" + hex.EncodeToString(ref.GetSha256())
}

// Founding returns the pack that a new cluster begins with.
func (r *Registry) Founding() *command.ModelPack {
	if r.own != nil {
		return r.own.ref
	}
	return r.builtin[0].ref
}

// Builtins returns the program's packs, newest first.
func (r *Registry) Builtins() (all []*command.ModelPack) {
	for _, p := range r.builtin {
		all = append(all, p.ref)
	}
	return all
}

// readRow returns the state's packs. If the state names none, the active pack is the one that earlier releases
// used on this node or, before the cluster is founded, the one that it will begin with.
func (r *Registry) readRow() (row *command.Models, err error) {
	err = r.State.View(func(v *state.View) error {
		if row, err = v.Models(); err != nil || row.Active != nil {
			return err
		}
		row.Active = r.Founding()
		_, err := v.BootstrapRecord()
		switch {
		case errors.Is(err, state.ErrNotFound):
			return nil
		case r.own == nil:
			row.Active = r.builtin[len(r.builtin)-1].ref
		}
		return err
	})
	return row, err
}

func refsOf(row *command.Models) []*command.ModelPack {
	if row.Other == nil {
		return []*command.ModelPack{row.Active}
	}
	return []*command.ModelPack{row.Active, row.Other}
}

// Current implements Source. It returns the same Set until the row or a pack has changed.
func (r *Registry) Current() (*Set, error) {
	row, err := r.readRow()
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.set != nil && proto.Equal(row, r.set.Row) {
		return r.set, nil
	}
	active := r.loaded(row.Active)
	if active == nil {
		return nil, ErrNotLoaded
	}
	r.set = &Set{Row: row, Active: active, Other: r.loaded(row.Other)}
	return r.set, nil
}

// loaded returns a pack if it is loaded. The caller holds mu.
func (r *Registry) loaded(ref *command.ModelPack) *Pack {
	if s := r.slots[packKey(ref)]; s != nil {
		return s.pack
	}
	return nil
}

// LoadPresent loads the packs that need neither a fetch nor a trial. A starting node calls it before Run, which
// does the rest. It fails only if the active pack came with the program or from --models, because waiting cannot
// repair that; Status shows the other failures.
func (r *Registry) LoadPresent(ctx context.Context) error {
	row, err := r.readRow()
	if err != nil {
		return err
	}
	for _, ref := range refsOf(row) {
		if record, known := r.readRecord(ref); len(ref.Sha256) > 0 && (!known || record.Unfinished > 0 || len(r.missingParts(ref)) > 0) {
			continue
		}
		if _, err := r.ensureLoaded(ctx, ref); err != nil && ref == row.Active && r.findLocal(ref) != nil {
			return err
		}
	}
	return nil
}

// Loaded returns the packs that the state names and this node has loaded.
func (r *Registry) Loaded() (all []*Pack) {
	row, err := r.readRow()
	if err != nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, ref := range refsOf(row) {
		if p := r.loaded(ref); p != nil {
			all = append(all, p)
		}
	}
	return all
}

// Wake tells Run that the state's packs may have changed.
func (r *Registry) Wake() { task.Signal(r.wake) }

// Run loads the packs that the state names, and frees the others, until ctx is done.
func (r *Registry) Run(ctx context.Context) {
	var reported Status
	var revision uint64
	report := func(row *command.Models, loaded ...*Pack) {
		now := r.statusOf(row)
		if now.Warning != reported.Warning && now.Warning != "" {
			r.Log.Warn(now.Warning)
		}
		if now != reported || row.Revision != revision {
			reported, revision = now, row.Revision
			r.OnChange(ctx, loaded)
		}
	}
	for range task.Every(ctx, retryEvery, r.wake) {
		if row, err := r.readRow(); err == nil { // a failed state stops the node
			report(row) // at once, because a load can take minutes
			for _, ref := range refsOf(row) {
				if p, _ := r.ensureLoaded(ctx, ref); p != nil { // Status shows the error
					report(row, p)
				}
			}
			report(row)
			r.freeUnused(row)
		}
	}
}

// ensureLoaded loads a pack, unless it is loaded or has failed too recently. It returns the pack only if this
// call has loaded it.
func (r *Registry) ensureLoaded(ctx context.Context, ref *command.ModelPack) (*Pack, error) {
	r.mu.Lock()
	s := r.slots[packKey(ref)]
	if s == nil {
		s = &slot{}
		r.slots[packKey(ref)] = s
	}
	s.unusedAt = time.Time{}
	due := s.pack == nil && !time.Now().Before(s.retryAt)
	r.mu.Unlock()
	if !due {
		return nil, nil
	}
	begun := time.Now()
	e, err := r.load(ctx, ref)
	if err != nil && r.isRetired(ref) { // its file was deleted during the load
		return nil, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err == nil:
		s.pack, s.problem, r.set = &Pack{Engine: e, Ref: ref}, "", nil
		r.Log.Info("a model pack is loaded", "pack", ref.Name, "starter", e.Pack().IsStarter())
		return s.pack, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case s.problem == "" && errors.Is(err, errNotFetched): // the other nodes may have applied its retirement first
	case !s.logged:
		s.logged = true
		r.Log.Error("a model pack cannot be loaded; the node keeps trying", "pack", ref.Name, "error", err)
	}
	s.problem = err.Error()
	if !errors.Is(err, errNotFetched) {
		s.retryAt = time.Now().Add(min(retryFactor*time.Since(begun), maxRetryWait))
	}
	return nil, err
}

// isRetired reports whether the state no longer names a pack.
func (r *Registry) isRetired(ref *command.ModelPack) bool {
	row, err := r.readRow()
	return err == nil && packKey(ref) != packKey(row.Active) && packKey(ref) != packKey(row.Other)
}

func (r *Registry) load(ctx context.Context, ref *command.ModelPack) (*engine.Engine, error) {
	if p := r.findLocal(ref); p != nil {
		return r.warm(p)
	}
	if len(ref.Sha256) == 0 {
		return nil, fmt.Errorf("this node has no pack with the recognisers %s: start it with --models and the pack that the other nodes use, "+
			"or install the release that they run", ref.Model)
	}
	e, err := r.loadImported(ctx, ref)
	if errors.Is(err, errNotFetched) && r.own != nil && r.own.ref.Name == ref.Name && r.own.ref.Recognisers == ref.Recognisers {
		return r.warm(r.Own) // the way out if every copy is lost
	}
	return e, err
}

// findLocal returns the node's own copy of a pack that was not imported as a file, or nil. The pack of --models
// comes first, so it overrides the other models of a built-in pack with the same recognisers.
func (r *Registry) findLocal(ref *command.ModelPack) *pack.Pack {
	if len(ref.GetSha256()) > 0 || ref == nil {
		return nil
	}
	if r.own != nil && r.own.ref.Model == ref.Model && r.own.ref.Recognisers == ref.Recognisers {
		return r.Own
	}
	// The program vouches for its own template spaces: builds may differ in the bytes of a recogniser.
	if i := slices.IndexFunc(r.builtin, func(p *localPack) bool { return p.ref.Model == ref.Model && p.ref.Dimension == ref.Dimension }); i >= 0 {
		return r.builtin[i].Pack
	}
	return nil
}

func (r *Registry) warm(p *pack.Pack) (*engine.Engine, error) {
	e, err := r.Engine.WithPack(p)
	if err != nil {
		return nil, err
	}
	if err := e.Warm(); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// freeUnused closes the packs that the state has not named for closeDelay.
func (r *Registry) freeUnused(row *command.Models) {
	var unused []*Pack
	r.mu.Lock()
	for key, s := range r.slots {
		switch {
		case key == packKey(row.Active) || key == packKey(row.Other):
		case s.pack == nil:
			delete(r.slots, key)
		case s.unusedAt.IsZero():
			s.unusedAt = time.Now()
		case time.Since(s.unusedAt) >= closeDelay:
			unused, r.set = append(unused, s.pack), nil
			delete(r.slots, key)
		}
	}
	r.mu.Unlock()
	for _, p := range unused {
		if err := p.Close(); err != nil {
			r.Log.Warn("a retired model pack could not be freed", "pack", p.Ref.Name, "error", err)
		}
	}
	r.forgetLoads(row)
}

// Close frees all packs. Run must have returned.
func (r *Registry) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var errs []error
	for _, s := range r.slots {
		if s.pack != nil {
			errs = append(errs, s.pack.Close())
		}
	}
	return errors.Join(errs...)
}
