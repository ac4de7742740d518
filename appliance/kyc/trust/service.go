// Package trust keeps each tenant's trust store: the CSCAs and CRLs for chips, UIDAI's certificates for Aadhaar, and the
// issuers, status lists and access certificate for wallets.
//
// Every change makes a new version of the whole store, which takes effect when a second person approves it. Status lists have
// versions of their own, which need nobody's approval.
// The package must never fetch anything: people bring the files.
package trust

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// maxStored limits a version, which every node keeps in memory. A master list takes 1.2 MB of it.
const maxStored = 64 << 20

// Service manages the trust stores. It is safe for concurrent use.
type Service struct {
	store *records.Store

	mu      sync.Mutex
	cache   map[string]map[string]*loaded // by tenant and version
	waiting map[string]*waitingCases      // by tenant
}

// New returns a Service.
func New(store *records.Store) *Service {
	return &Service{store: store, cache: map[string]map[string]*loaded{}, waiting: map[string]*waitingCases{}}
}

func (s *Service) tenant(name string) (*command.Tenant, error) {
	return state.Read(s.store.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(name) })
}

// Status returns the trust store of the caller's tenant, with a preview of its pending change.
func (s *Service) Status(ctx context.Context, c access.Caller) (*Status, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	t, err := s.tenant(c.Tenant)
	if err != nil {
		return nil, err
	}
	out, now := &Status{Active: t.Trust}, s.store.Now()
	active, err := s.load(ctx, t, t.Trust)
	if err != nil {
		active, out.Unreadable = &Set{}, err.Error()
	}
	out.Items = active.itemsNotIn(&Set{}, now)
	for _, one := range active.cscas {
		out.CSCAs = append(out.CSCAs, describeCSCA(one, now))
	}
	if lists, err := s.load(ctx, t, t.StatusLists); err != nil {
		out.Notes = []string{"This node cannot read the status lists, so wallets go to review. Push them again"}
	} else {
		out.StatusLists = lists.itemsNotIn(&Set{}, now)
	}
	if out.MissingStatusLists, err = s.missingStatusLists(ctx, t, 0); err != nil {
		out.Notes = append(out.Notes, "This node cannot tell which status lists are missing")
	}
	if t.TrustWaiting != nil {
		if next, err := s.load(ctx, t, t.TrustWaiting); err != nil {
			out.Pending = &Preview{Notes: []string{"This node cannot read the change: " + err.Error()}}
		} else {
			out.Pending = compare(active, next, now)
		}
		out.Pending.Version = t.TrustWaiting
	}
	return out, ctx.Err()
}

// Propose submits a change for approval, or adds it to the caller's own pending change. If the store already has all
// of it, nothing is proposed, so a request may be repeated.
func (s *Service) Propose(ctx context.Context, c access.Caller, change Change) (*Status, error) {
	if len(change.Files)+len(change.Remove) == 0 {
		return nil, problem.New(problem.BadValue, "a change needs a file to import or an item to remove").WithField("file")
	}
	t, err := s.changeableTenant(ctx, c)
	if err != nil {
		return nil, err
	}
	if t.TrustWaiting != nil && t.TrustWaiting.By.GetId() != c.Client {
		return nil, problem.New(problem.Busy, "somebody else's change of the trust store awaits approval").WithAdvice("approve or reject it first")
	}
	change.withoutStatusAnchors = !s.hasStatusFiles()
	if change.Wallet == AsStatus && change.withoutStatusAnchors {
		return nil, problem.New(problem.BadValue, "not every node may know anchors for status lists yet").WithField("wallet").WithAdvice(finaliseAdvice)
	}
	base, err := s.load(ctx, t, state.NewestTrust(t))
	unreadable := err != nil
	if unreadable && !slices.Contains(change.Remove, All) {
		return nil, unreadableError(err)
	} else if unreadable {
		base = &Set{}
	}
	next, err := base.apply(ctx, change, s.store.Now())
	if err != nil {
		return nil, err
	}
	if p := compare(base, next, s.store.Now()); len(p.Added)+len(p.Removed) == 0 && !unreadable {
		out, err := s.Status(ctx, c)
		if err == nil {
			out.Notes = []string{"Nothing new was found, so nothing was proposed"}
			if len(next.Notes) > 0 {
				out.Notes = append(next.Notes, "Nothing was proposed")
			}
		}
		return out, err
	}
	active, err := s.load(ctx, t, t.Trust)
	if err != nil {
		active = &Set{}
	}
	next.Notes = append(next.Notes, next.warnings(active)...)
	e := proposal.Event(c, audit.TrustPropose, "trust", "")
	e.Facts = compare(active, next, s.store.Now()).facts()
	if err := s.submit(ctx, c, command.Type_PROPOSE_TRUST, e, next, &command.ProposeTrust{Against: state.NewestTrust(t).GetId()}); err != nil {
		return nil, err
	}
	return s.Status(ctx, c)
}

func unreadableError(err error) error {
	return problem.New(problem.Unavailable, "this node cannot read the trust store").WithCause(err).
		WithAdvice("try again, or on another node; if no node can read it, remove 'all' and import the files again")
}

// changeableTenant returns the caller's tenant, as of the latest change.
func (s *Service) changeableTenant(ctx context.Context, c access.Caller) (t *command.Tenant, err error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	err = s.store.State.View(func(v *state.View) error {
		t, err = v.Tenant(c.Tenant)
		return err
	})
	return t, err
}

// submit stores a version, adds it to p, and proposes that with its event. The node's sweep collects the blob if that fails.
func (s *Service) submit(ctx context.Context, c access.Caller, as command.Type, e *command.Event, next *Set, p *command.ProposeTrust) error {
	stored, sum, err := s.write(ctx, c.Tenant, next)
	if err != nil {
		return err
	}
	p.Version = stored.Version
	p.Subject = stored.Subject
	if first := next.firstStale(); first != nil {
		p.Version.StaleItem = first.ID
		p.Version.StaleNs = boundedNs(first.Expires)
	}
	e.ObjectId = p.Version.Id
	e.Facts["sha256"] = sum
	_, err = s.store.Propose(ctx, c, as, p, nil, e)
	return err
}

// write stores a set as a blob under a new key, and returns its SHA-256 too.
func (s *Service) write(ctx context.Context, tenant string, set *Set) (_ *command.StatusFile, sum string, err error) {
	tenantKey, err := s.store.TenantKey(tenant)
	if err != nil {
		return nil, "", err
	}
	u := &command.Subject{Id: s.store.NewID(id.Subject), Tenant: tenant, CreatedNs: s.store.Now().UnixNano()}
	key, wrapped, err := tenantKey.NewSubject(u.Id)
	if err != nil {
		return nil, "", err
	}
	v := &command.TrustVersion{Id: s.store.NewID(id.List), Subject: u.Id}
	b, err := set.encode(key, v.Id)
	if err != nil {
		return nil, "", err
	}

	ref, err := s.store.Copies.Put(ctx, key, blobHeader(tenant, v), bytes.NewReader(b), maxStored)
	switch {
	case errors.Is(err, blob.ErrTooLarge):
		return nil, "", problem.New(problem.TooLarge, "the trust store would be larger than %d MB", maxStored>>20).
			WithAdvice("remove master lists that repeat others")
	case errors.Is(err, blob.ErrFull):
		return nil, "", problem.New(problem.DiskFull, "there is not enough disk space for the trust store").WithCause(err)
	case errors.Is(err, replica.ErrOneCopy):
		return nil, "", problem.New(problem.Unavailable, "cannot replicate the trust store to another node of the cluster").WithCause(err)
	case err != nil:
		return nil, "", err
	}
	u.Key = wrapped
	v.Blob = ref.Name
	return &command.StatusFile{Version: v, Subject: u}, sumOf(b), nil
}

// boundedNs returns a time in nanoseconds. Certificates may name years up to 9999, which do not fit.
func boundedNs(t time.Time) int64 { return min(max(t.Unix(), 1), 1<<33) * int64(time.Second) }

func (p *Preview) facts() map[string]string {
	const maxListed = 3 // a fact is short
	summary := func(all []ItemStatus) string {
		words := []string{strconv.Itoa(len(all))}
		for _, item := range all[:min(len(all), maxListed)] {
			words = append(words, item.ID)
		}
		return strings.Join(words, " ")
	}
	added, removed := p.Totals()
	facts := map[string]string{"cscas_added": strconv.Itoa(added), "cscas_removed": strconv.Itoa(removed),
		"items_added": summary(p.Added), "items_removed": summary(p.Removed)}
	var roots []string
	for _, item := range p.Added {
		if item.Kind == MasterList && len(roots) < maxListed {
			roots = append(roots, item.RootSHA256)
			facts["roots"] = strings.Join(roots, " ")
		}
	}
	return facts
}

// Resolve approves or rejects the pending version. Approval is subject to the four-eyes check; rejection is not.
func (s *Service) Resolve(ctx context.Context, c access.Caller, version string, approve bool, idem *proposal.Idempotency) (*Status, error) {
	t, err := s.changeableTenant(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := id.Check(id.List, version); err != nil {
		return nil, proposal.Refusal(state.NoChange)
	}
	e := proposal.Event(c, audit.TrustReject, "trust", version)
	if approve {
		e.Action = string(audit.TrustApprove)
	}
	if approve && t.TrustWaiting.GetId() == version {
		if _, err := s.load(ctx, t, t.TrustWaiting); err != nil {
			return nil, unreadableError(err)
		}
	}
	if _, err := s.store.Propose(ctx, c, command.Type_SETTLE_TRUST, &command.SettleTrust{Version: version, Approve: approve}, idem, e); err != nil {
		return nil, err
	}
	return s.Status(ctx, c)
}
