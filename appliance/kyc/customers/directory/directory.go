// Package directory finds customers by name, date of birth, document number, reference, metadata or short ID, and lists
// them by status, risk and the dates that fall due.
//
// Its index exists only in the memory of a node. Blind indexes in the state would be cheaper, but their keys never
// end, so an old backup would confirm an erased person's name forever. The package checks no permissions and records
// no access; package customers does both.
package directory

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sort"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/problem"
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
	// followEvery is how soon an erased person leaves an index that nobody searches.
	followEvery = 500 * time.Millisecond
	// retryEvery is how often unreadable customers are read again, for example after a new key-ring has arrived.
	retryEvery = time.Minute
)

// Directory holds the index of each tenant that has searched since the node started. It is safe for concurrent use.
type Directory struct {
	store     *records.Store
	describer Describer

	mu      sync.Mutex
	tenants map[string]*tenantIndex
}

// Describer returns the function that describes a tenant's customers under its present rules. That function takes a
// person's first subject, and returns nil for one who is not listed.
type Describer func(tenant string) (func(subject string) (*Row, error), error)

// tenantIndex is an index with the work that is left to make it current.
type tenantIndex struct {
	tenant string

	mu         sync.Mutex
	index      index
	register   register
	describe   func(subject string) (*Row, error) // nil after the rules on risk have changed
	periods    []*command.RiskPeriod              // that describe goes by
	position   uint64                             // in the state's changes; 0 starts a build
	cursor     string                             // the last subject that the build has queued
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

// Prepare makes Run build a tenant's index, unless it exists.
func (d *Directory) Prepare(tenant string) { d.indexOf(tenant) }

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

// SearchAmong returns all of the given subjects that match text, in no order.
func (d *Directory) SearchAmong(ctx context.Context, tenant, text string, subjects []string) (Result, error) {
	among := make(map[string]bool, len(subjects))
	for _, s := range subjects {
		among[s] = true
	}
	return d.search(ctx, tenant, text, func(x *index, q query) ([]string, int) {
		found := x.searchAmong(q, among)
		return found, len(found)
	})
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
	current := false
	for i := 0; i < searchSteps && !current; i++ {
		if current, err = d.step(t); err != nil {
			return Result{}, err
		}
	}
	r := Result{Building: !current, Indexed: t.index.size, Unreadable: len(t.unreadable)}
	find(t, &r)
	return r, nil
}

// Run builds the indexes and keeps them current until ctx is done.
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

// advance takes one step for each tenant, so that a long build delays no other tenant's erasures. It reports whether
// there is nothing more to do for now.
func (d *Directory) advance() (idle bool) {
	idle = true
	for _, t := range d.all() {
		t.mu.Lock()
		current, err := d.step(t)
		t.mu.Unlock()
		if err != nil && !errors.Is(err, keys.ErrSealed) {
			d.store.Log.Warn("the customer index cannot be updated", "tenant", t.tenant, "error", err)
		}
		idle = idle && (current || err != nil)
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
	t.describe = nil
	t.position, t.cursor, t.built = 0, "", false
	t.queued, t.unreadable = map[string]bool{}, map[string]bool{}
}

// step indexes up to stepSize customers, and reports whether the index is then current. The caller holds t.mu.
func (d *Directory) step(t *tenantIndex) (current bool, err error) {
	if d.store.Keys.Sealed() {
		return false, keys.ErrSealed
	}
	if d.store.IsLocked(t.tenant) {
		return false, keys.ErrLocked
	}
	if err := d.store.State.View(t.enqueue); err != nil {
		return false, err
	}
	if t.describe == nil {
		if t.describe, err = d.describer(t.tenant); err != nil {
			return false, err
		}
	}
	done := 0
	for subject := range t.queued {
		if done++; done > stepSize {
			return false, nil
		}
		words, person, err := d.read(t.tenant, subject)
		var row *Row
		if person == subject {
			var failed error
			row, failed = t.describe(subject)
			err = errors.Join(err, failed)
		} else if person != "" { // the row of the person's first subject covers this one
			t.queued[person] = true
		}
		if errors.Is(err, keys.ErrSealed) {
			return false, err
		}
		delete(t.queued, subject)
		delete(t.unreadable, subject)
		if errors.Is(err, problem.New(problem.SubjectErased, "")) || errors.Is(err, problem.New(problem.NotFound, "")) {
			words, row = nil, nil
		} else if err != nil {
			t.unreadable[subject] = true
		}
		t.index.put(subject, words)
		t.register.put(subject, row)
	}
	return t.built && len(t.queued) == 0, nil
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
		t.periods, t.describe, t.cursor, t.built = periods, nil, "", false
	}
	t.position = next
	for _, subject := range changed {
		t.queued[subject] = true
	}
	if t.built || len(t.queued) > 0 {
		return nil
	}
	rows, err := v.Subjects(t.tenant, t.cursor, stepSize)
	if err != nil {
		return err
	}
	for _, row := range rows {
		t.cursor, t.queued[row.Id] = row.Id, true
	}
	t.built = len(rows) < stepSize
	return nil
}

// read returns the words by which a customer is found, and the first subject of that person. After an error, the words
// are those that could be read.
func (d *Directory) read(tenant, subject string) (w words, person string, err error) {
	u, row, err := d.store.Subject(tenant, subject)
	if err != nil || !state.IsPerson(row) {
		return nil, "", err
	}
	w.addID(subject)
	reference, err := records.OpenReference(u, row)
	w.addCode(reference)
	var sessions []string
	err = errors.Join(err, d.store.State.View(func(v *state.View) error {
		sessions = v.SubjectSessionIDs(tenant, subject, records.MaxSessionsRead)
		return nil
	}))
	for _, session := range sessions {
		w.addID(session)
		err = errors.Join(err, d.readIdentities(&w, u, tenant, session), d.readMetadata(&w, u, tenant, session))
	}
	return w, cmp.Or(row.Person, row.Id), err
}

func (d *Directory) readIdentities(w *words, u *keys.Subject, tenant, session string) error {
	h, err := d.store.History(u, tenant, session)
	if err != nil {
		return err
	}
	for _, q := range h.Queries {
		for _, name := range q.Names {
			w.addName(name)
		}
		for _, birth := range q.Births {
			w.addBirth(birth.String())
		}
		for _, number := range q.Documents {
			w.addCode(number)
		}
	}
	return nil
}

// maxMetadataValue is the longest metadata value that is indexed, in bytes. It admits account numbers, UUIDs and
// e-mail addresses, but no prose.
const maxMetadataValue = 64

func (d *Directory) readMetadata(w *words, u *keys.Subject, tenant, session string) error {
	row, err := d.store.Session(tenant, session)
	if err != nil || len(row.Metadata) == 0 {
		return err
	}
	metadata, err := records.OpenMetadata(u, row)
	for _, value := range metadata {
		if len(value) <= maxMetadataValue {
			w.addCode(value)
		}
	}
	return err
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
