// Package screening screens names against the sanctions and PEP lists that a tenant has imported.
//
// A list is replicated like a picture: its files are blobs, and the state records the active version. Every
// node holds the active lists in memory and returns the same results. The package must never decide what a
// hit means; the rules and reviewers do.
package screening

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ReplicatedBlobs stores and reads replicated blobs.
type ReplicatedBlobs interface {
	Put(ctx context.Context, key blob.Key, h blob.Header, r io.Reader, limit int64) (blob.Ref, error)
	Discard(names ...string) error
	Open(ctx context.Context, key blob.Key, h blob.Header, name string) (*replica.Reader, error)
}

// Policies provides the parts of a tenant's active policy that screening needs.
type Policies interface {
	Screening(tenant string) (Settings, error)
	// HitTriage returns the triage of the cases that are opened for hits with a reason code.
	HitTriage(tenant, reason string) (*command.Triage, error)
}

// Results reads the stored results of sessions.
type Results interface {
	// Holder returns the customer's name. Earlier releases stored it nowhere else.
	Holder(tenant, session string) (match.Query, error)
	// Screened returns the hits that a session got before its decision. It may return nil.
	Screened(u *keys.Subject, tenant, session string) (*Result, error)
}

// Config configures a Service.
type Config struct {
	proposal.Backend
	Blobs    *blob.Store
	Copies   ReplicatedBlobs
	Policies Policies
	Results  Results
	// Leading reports whether this node runs the cluster's rescreening.
	Leading func() bool
	// Walks gives the rescreening its time. If it is nil, the rescreening shares that with nothing.
	Walks *walk.Scheduler
	// Peers are the nodes that take a share of it. It may be nil.
	Peers peer.Members
}

// Service manages lists and screens names. It is safe for concurrent use.
type Service struct {
	Config
	cache *listCache

	plans     sync.Map // the leader's *rescreeningPlan of each full rescreening, by tenant
	fileGaps  sync.Map // the results of checkFileSet, by version
	contents  sync.Map // the content hash of each version that this node has read, by version
	sanctions sync.Map // the results of hasSanctions, by version
	forecasts forecastCache
	sampling  sync.Mutex // serialises forecasts, because each builds an index
}

// New returns a Service. Run loads the lists.
func New(c Config) *Service {
	if c.Walks == nil {
		c.Walks = walk.New(walk.Config{Now: c.Now, Log: c.Log})
	}
	s := &Service{Config: c}
	s.cache = newListCache(s.readVersion, c.Log)
	return s
}

const (
	// StaleAfter is the age at which a list raises an alarm, as the product's requirements specify.
	StaleAfter = 48 * time.Hour
	// DefaultMaxAge is the age at which a list becomes unavailable. We chose it to allow twelve days of
	// alarms.
	DefaultMaxAge = 14 * 24 * time.Hour
)

// Age returns the time since the publisher's latest files were imported. A bank's own list does not age.
func Age(v *command.ListVersion, now time.Time) time.Duration {
	if v.Format == string(list.Own) {
		return 0
	}
	return max(0, now.Sub(time.Unix(0, v.CheckedNs)))
}

// These are the freshness statuses of an active version.
const (
	Current     = "current"
	Stale       = "stale"
	Unavailable = "unavailable"
)

func (s *Service) settings(tenant string) (Settings, error) {
	own, err := s.Policies.Screening(tenant)
	if own.Limit == 0 {
		own.Limit = DefaultMaxAge
	}
	return own, err
}

// Freshness returns Current, Stale or Unavailable for a list's active version.
func (s *Service) Freshness(l *command.List) string {
	settings, err := s.settings(l.Tenant)
	switch age := Age(l.Active, s.Now()); {
	case err != nil || age > settings.Limit:
		return Unavailable
	case age > StaleAfter:
		return Stale
	}
	return Current
}

// OldestList returns the age and name of the most outdated active list. It ignores test tenants.
func (s *Service) OldestList() (age time.Duration, which string) {
	for _, l := range s.productionLists() {
		if a := Age(l.Active, s.Now()); a > age {
			age, which = a, l.Name+" of "+l.Tenant
		}
	}
	return age, which
}

// Lists returns the lists of the caller's tenant.
func (s *Service) Lists(ctx context.Context, c access.Caller) ([]*command.List, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return s.loadLists(c.Tenant)
}

func (s *Service) loadLists(tenant string) ([]*command.List, error) {
	return state.Read(s.State, func(v *state.View) ([]*command.List, error) { return v.Lists(tenant) })
}

// List returns a list of the caller's tenant by name.
func (s *Service) List(ctx context.Context, c access.Caller, name string) (l *command.List, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return s.loadList(c.Tenant, name)
}

func (s *Service) loadList(tenant, name string) (l *command.List, err error) {
	l, err = state.Read(s.State, func(v *state.View) (*command.List, error) { return v.List(tenant, name) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, proposal.Refusal(state.NoList)
	}
	return l, err
}

// readVersion parses a list version from its files.
func (s *Service) readVersion(ctx context.Context, tenant string, v *command.ListVersion) (*list.List, error) {
	files, err := s.storedFiles(tenant, v)
	if err != nil {
		return nil, err
	}
	if err := s.hashStored(ctx, tenant, v, files); err != nil {
		return nil, err
	}
	switch m, err := readMapping(ctx, files); {
	case err != nil:
		return nil, err
	case m != nil:
		corrected, err := s.isCorrected()
		if err != nil {
			return nil, err
		}
		m.Provisional = !corrected
		return list.ReadMapped(ctx, s.cache.longest(tenant), &m.Mapping, uploadedFiles(files)...)
	case !v.Tidied:
		return list.ReadVerbatim(ctx, s.cache.longest(tenant), files...)
	}
	return list.ReadUpdate(ctx, s.cache.longest(tenant), files...)
}

// storedFiles returns the files of an imported version.
func (s *Service) storedFiles(tenant string, v *command.ListVersion) ([]list.File, error) {
	t, err := s.tenantKey(tenant)
	if err != nil {
		return nil, err
	}
	row, err := state.Read(s.State, func(view *state.View) (*command.Subject, error) { return view.Subject(tenant, v.Subject) })
	if err != nil {
		return nil, err
	}
	u, err := t.Subject(row.Id, row.Key)
	if err != nil {
		return nil, err
	}
	return s.files(tenant, v, u), nil
}

func (s *Service) files(tenant string, v *command.ListVersion, u *keys.Subject) (all []list.File) {
	for i, f := range v.Files {
		all = append(all, list.File{Name: f.Name, Open: func(ctx context.Context) (io.ReadCloser, error) {
			return s.Copies.Open(ctx, u, blobHeader(tenant, v, i), f.Blob)
		}})
	}
	return all
}

func (s *Service) tenantKey(id string) (*keys.Tenant, error) {
	row, err := state.Read(s.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(id) })
	if err != nil {
		return nil, err
	}
	return s.Keys.Tenant(id, row.Key)
}
