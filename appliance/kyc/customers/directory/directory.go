// Package directory finds customers by name, date of birth, document number, reference, metadata or short ID, and lists
// them by status, risk and the dates that fall due.
//
// Its index exists only in the memory of a node. Blind indexes in the state would be cheaper, but their keys never
// end, so an old backup would confirm an erased person's name forever. The package checks no permissions and records
// no access; package customers does both.
package directory

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// stepSize is the number of customers that are read while an index is locked.
	stepSize = 64
	// searchSteps limits the indexing that a search does itself. Run does the rest.
	searchSteps = 32
	// smallTenant is the number of customers up to which steps build an index, in under a second. A job reads the others.
	smallTenant = (searchSteps - 1) * stepSize
	// followEvery is how soon an erased person leaves an index that nobody searches.
	followEvery = 500 * time.Millisecond
	// retryEvery is how often unreadable customers are read again, for example after a new key-ring has arrived.
	retryEvery = time.Minute
)

// Directory holds the index of each tenant. It is safe for concurrent use.
type Directory struct {
	store     *records.Store
	describer Describer

	mu      sync.Mutex
	tenants map[string]*tenantIndex
}

// Describer returns the function that describes a tenant's customers under its present rules.
type Describer func(tenant string) (Describe, error)

// Describe reads the row of a person's first subject from store, and returns nil for one who is not listed. It is called concurrently.
type Describe func(store *records.Store, subject string) (*Row, error)

// tenantIndex is an index with the work that is left to make it current.
type tenantIndex struct {
	tenant   string
	needsJob atomic.Bool // the build is unfinished, and beyond smallTenant

	mu         sync.Mutex
	index      index
	register   register
	describe   Describe              // nil after the rules on risk have changed
	periods    []*command.RiskPeriod // that describe goes by
	position   uint64                // in the state's changes; 0 starts a build
	cursor     string                // the last subject that the build has queued
	passed     int                   // the subjects that steps have queued for the build
	build      int                   // counts the builds, so that a job notices that its own was abandoned
	built      bool
	queued     map[string]bool
	unreadable map[string]bool
}

// New returns an empty directory.
func New(store *records.Store, d Describer) *Directory {
	return &Directory{store: store, describer: d, tenants: map[string]*tenantIndex{}}
}

// Result is the outcome of a search.
type Result struct {
	Subjects []string // whole-word matches first, then the newest
	Total    int      // of all matches, including those beyond the limit
	// Building is set while the index lacks customers, so that there may be more matches.
	Building   bool
	Indexed    int // customers that were searched
	Unreadable int // customers whose data cannot be decrypted, and who may be missing
}

func (d *Directory) indexOf(tenant string) *tenantIndex {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.tenants[tenant] == nil {
		d.tenants[tenant] = &tenantIndex{tenant: tenant}
	}
	return d.tenants[tenant]
}

// Search returns up to limit customers who match every word of text, as of the latest write on any node.
func (d *Directory) Search(ctx context.Context, tenant, text string, limit int) (Result, error) {
	return d.search(ctx, tenant, text, func(x *index, q query) ([]string, int) { return x.search(q, limit) })
}

// SearchAmong returns those of the given sessions that match text, in no order. among lists them by their subjects.
// A session is found as its customer is, and a stranger's also by what it shows.
func (d *Directory) SearchAmong(ctx context.Context, tenant, text string, among map[string][]string) (sessions []string, _ Result, _ error) {
	r, err := d.search(ctx, tenant, text, func(x *index, q query) ([]string, int) {
		sessions = x.searchAmong(q, among)
		return nil, len(sessions)
	})
	return sessions, r, err
}

// List returns a page of the customers that a filter selects, as of the latest write on any node.
func (d *Directory) List(ctx context.Context, tenant string, f Filter) (Result, error) {
	return d.consult(ctx, tenant, func(t *tenantIndex, r *Result) { r.Subjects, r.Total = t.register.list(&f) })
}

// CountReviews returns how many reviews are due by a day, as far as this node has read. Unlike List, it needs no leader.
func (d *Directory) CountReviews(tenant string, until Day) (n int) {
	t := d.indexOf(tenant)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, entries := range &t.register {
		n += sort.Search(len(entries), func(i int) bool { return entries[i].review > until })
	}
	return n
}

func (d *Directory) search(ctx context.Context, tenant, text string, find func(*index, query) ([]string, int)) (Result, error) {
	readings, err := parseQuery(text)
	if err != nil {
		return Result{}, err
	}
	return d.consult(ctx, tenant, func(t *tenantIndex, r *Result) {
		for _, q := range readings {
			if r.Subjects, r.Total = find(&t.index, q); r.Total > 0 {
				break
			}
		}
	})
}

// consult brings a tenant's index up to date as far as a request can, and lets find complete the result.
func (d *Directory) consult(ctx context.Context, tenant string, find func(*tenantIndex, *Result)) (_ Result, err error) {
	if err := d.store.Cluster.Read(ctx); err != nil {
		return Result{}, err
	}
	t := d.indexOf(tenant)
	t.mu.Lock()
	defer t.mu.Unlock()
	for i, more := 0, true; i < searchSteps && more; i++ {
		if more, err = d.step(t); err != nil {
			return Result{}, err
		}
	}
	r := Result{Building: !t.built || len(t.queued) > 0, Indexed: t.index.size, Unreadable: len(t.unreadable)}
	find(t, &r)
	return r, nil
}

// Run begins each tenant's index, and keeps them current until ctx is done. Jobs completes the large ones.
func (d *Directory) Run(ctx context.Context) {
	defer d.Drop()
	follow, retry := time.NewTicker(followEvery), time.NewTicker(retryEvery)
	defer follow.Stop()
	defer retry.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-follow.C:
			d.followTenants()
			for ctx.Err() == nil && !d.advance() {
			}
		case <-retry.C:
			for _, t := range d.all() {
				t.mu.Lock()
				maps.Copy(t.queued, t.unreadable)
				t.mu.Unlock()
			}
		}
	}
}

// followTenants gives each tenant an index, and forgets those of the tenants that are gone.
func (d *Directory) followTenants() {
	known := d.all() // first, so that a tenant who is created meanwhile is not taken for a deleted one
	tenants, err := state.Read(d.store.State, (*state.View).Tenants)
	if err != nil { // the state reports its own errors
		return
	}

	exists := map[string]bool{}
	for _, t := range tenants {
		exists[t.Id] = true
		d.indexOf(t.Id)
	}
	for _, t := range known {
		if !exists[t.tenant] {
			d.ForgetTenant(t.tenant)
		}
	}
}

// advance takes one step for each tenant, so that a long build delays no other tenant's erasures. It reports whether
// there is nothing more to do for now.
func (d *Directory) advance() (idle bool) {
	idle = true
	for _, t := range d.all() {
		t.mu.Lock()
		more, err := d.step(t)
		t.mu.Unlock()
		if err != nil && !errors.Is(err, keys.ErrSealed) {
			d.store.Log.Warn("the customer index cannot be updated", "tenant", t.tenant, "error", err)
		}
		idle = idle && !more
	}
	return idle
}

func (d *Directory) all() []*tenantIndex {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Values(d.tenants))
}

// Drop overwrites all indexes. The node calls it once it is sealed.
func (d *Directory) Drop() {
	for _, t := range d.all() {
		t.mu.Lock()
		t.restart()
		t.mu.Unlock()
	}
}

// DropTenant overwrites the index of a locked tenant.
func (d *Directory) DropTenant(tenant string) {
	for _, t := range d.all() {
		if t.tenant == tenant {
			t.mu.Lock()
			t.restart()
			t.mu.Unlock()
		}
	}
}

func (t *tenantIndex) restart() {
	t.index.wipe()
	t.register.wipe()
	t.position = 0
	t.queued, t.unreadable = map[string]bool{}, map[string]bool{}
	t.beginBuild()
}

// beginBuild has all customers read again. What is indexed keeps serving.
func (t *tenantIndex) beginBuild() {
	t.describe = nil
	t.cursor, t.passed = "", 0
	t.built = false
	t.build++
	t.needsJob.Store(false)
}

// step indexes up to stepSize customers, and reports whether another step has work. The caller holds t.mu.
func (d *Directory) step(t *tenantIndex) (more bool, err error) {
	if d.store.Keys.Sealed() {
		return false, keys.ErrSealed
	}
	if d.store.IsLocked(t.tenant) {
		return false, keys.ErrLocked
	}
	if err := d.store.State.View(t.enqueue); err != nil {
		return false, err
	}
	if t.describe == nil && len(t.queued) > 0 {
		if t.describe, err = d.describer(t.tenant); err != nil {
			return false, err
		}
	}

	done := 0
	for subject := range t.queued {
		if done++; done > stepSize {
			break
		}
		c, err := d.read(t.tenant, subject, t.describe)
		if err != nil {
			return false, err
		}
		delete(t.queued, subject)
		t.put(c)
		if c.person != "" && c.person != subject { // the row of the person's first subject covers this one
			t.queued[c.person] = true
		}
	}
	t.needsJob.Store(!t.built && t.passed >= smallTenant)
	return len(t.queued) > 0 || (!t.built && t.passed < smallTenant), nil
}

func (t *tenantIndex) put(c customer) {
	delete(t.unreadable, c.subject)
	if c.isUnreadable {
		t.unreadable[c.subject] = true
	}
	t.index.put(c.subject, c.words)
	t.register.put(c.subject, c.row)
}

// enqueue queues the customers who have changed or, if there are none, the next ones of the build.
func (t *tenantIndex) enqueue(v *state.View) error {
	changed, next, complete, err := v.ChangedSubjects(t.tenant, t.position)
	if err != nil {
		return err
	}
	if !complete {
		t.restart()
	}
	periods, err := v.RiskPeriods(t.tenant)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(periods, t.periods, func(a, b *command.RiskPeriod) bool { return proto.Equal(a, b) }) { // everybody is rated again
		t.periods = periods
		t.beginBuild()
	}
	t.position = next
	for _, subject := range changed {
		t.queued[subject] = true
	}
	if t.built || len(t.queued) > 0 || t.passed >= smallTenant {
		return nil
	}

	page := v.SubjectIDs(t.tenant, t.cursor, stepSize)
	for _, subject := range page {
		t.cursor, t.queued[subject] = subject, true
	}
	t.passed += len(page)
	t.built = len(page) < stepSize
	return nil
}

// ForgetTenant overwrites the index of a deleted tenant, and stops following it.
func (d *Directory) ForgetTenant(tenant string) {
	d.mu.Lock()
	t := d.tenants[tenant]
	delete(d.tenants, tenant)
	d.mu.Unlock()
	if t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.restart()
	}
}
