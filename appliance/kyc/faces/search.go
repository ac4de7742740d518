package faces

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Probe is a face to search for.
type Probe struct {
	// Template is the face by the pack that decides. It is compared with every face that has a template of that model.
	face.Template
	// Calibration is that pack's. If it is nil, the calibration of the template's space applies.
	Calibration *pack.MatchCalibration
	// Second returns the face by the remaining pack of a migration, or an empty template. It is only called if some
	// faces lack the first model, and may block. It may be nil.
	Second func() face.Template
	// Mean is that of Template and the portrait, or nil. Only LookFurther compares it.
	Mean []float32
	// WantsShortlist prepares for LookFurther, which then has its share of the false alarms among the customers.
	WantsShortlist bool
}

// Query holds the parameters of a search.
type Query struct {
	K    int     // maximum candidates per list
	FPIR float64 // target for the threshold; 0 means pack.DefaultFPIR
	// Engine may be gallery.Graph for investigations and reports, but never for a decision. If the node has no HNSW
	// index, the search is exact all the same. The result names the engine that was used.
	Engine gallery.Engine
	// Subject, if set, excludes that subject's own faces.
	Subject string
	// deciding marks a search for a verification's decision. The applicants then include the subject's own
	// earlier attempts.
	deciding bool
	since    uint64
	sameAs   string // another subject who is the same person
	// wantsShortlist is the probe's.
	wantsShortlist bool
}

// threshold returns that of a list of size faces, and whether it is extrapolated.
func (q Query) threshold(c *pack.MatchCalibration, list, size int) (float64, bool) {
	switch {
	case list == blocklist:
		return c.SearchThreshold(q.FPIR, size)
	case list == subjects && q.wantsShortlist:
		return c.DuplicateThreshold(pack.SelfieShare*q.FPIR, size)
	}
	return c.DuplicateThreshold(q.FPIR, size)
}

// maxCandidates limits the candidates of a verification. More matches would not change the decision.
const maxCandidates = 10

// MaxAttempts limits the earlier attempts examined for one face. Anyone with that many was flagged long
// before.
const MaxAttempts = 100

// Result holds a search result, and the newest enrolment and applicant that were compared.
type Result struct {
	measurement.SearchResult
	Searched, SearchedApplicants uint64

	calibrations map[string]*pack.MatchCalibration // of the models that were compared
	query        Query
	shortlist    []measurement.Candidate // customers below the threshold, whom LookFurther has yet to try
}

// Identify searches all of a tenant's lists for similar faces, excluding the subject's own. Errors:
// ErrLoading, keys.ErrSealed, face.ErrModelMismatch, and those of ctx and package gallery.
func (m *Manager) Identify(ctx context.Context, tenant, subject string, t Probe) (*Result, error) {
	return m.identifyExcluding(ctx, tenant, subject, "", t)
}

func (m *Manager) identifyExcluding(ctx context.Context, tenant, subject, sameAs string, t Probe) (*Result, error) {
	return m.Search(ctx, tenant, t, Query{K: maxCandidates, Subject: subject, deciding: true, sameAs: sameAs})
}

// RecogniseReturning detects a customer who has returned under another subject: a candidate in the earlier
// result, was, who has the same document. Face or document alone is not enough. It then repeats the search
// without that person's faces, so that they do not displace other candidates. Errors: as Identify.
func (m *Manager) RecogniseReturning(ctx context.Context, tenant, subject string, t Probe, was *Result, document []byte) (*Result, error) {
	if len(document) == 0 || was.SameAs != "" {
		return was, nil
	}
	i := slices.IndexFunc(was.Subjects.Candidates, func(c measurement.Candidate) bool { return bytes.Equal(c.Document, document) })
	if i < 0 {
		return was, nil
	}
	return m.identifyExcluding(ctx, tenant, subject, was.Subjects.Candidates[i].Subject, t)
}

// UpdateSearch updates an earlier result of Identify, comparing only the faces enrolled since. Errors: as
// Identify.
func (m *Manager) UpdateSearch(ctx context.Context, tenant, subject string, t Probe, was *Result) (*Result, error) {
	f, err := m.Search(ctx, tenant, t, Query{K: maxCandidates, Subject: subject, deciding: true, since: was.Searched, sameAs: was.SameAs})
	if err != nil {
		return nil, err
	}
	maps.Copy(f.calibrations, was.calibrations)
	for list, l := range []struct{ is, was *measurement.ListResult }{{&f.Subjects, &was.Subjects}, {&f.Blocklist, &was.Blocklist}} {
		if l.is.Threshold < l.was.Threshold || l.is.Compared < l.was.Compared || l.is.Others < l.was.Others {
			// Faces were removed, so one that missed the threshold or the top candidates may qualify now; or a face
			// that could not be compared has been recomputed.
			return m.identifyExcluding(ctx, tenant, subject, was.SameAs, t)
		}
		for _, c := range l.was.Candidates {
			there, err := m.hasTemplate(tenant, c.ID)
			if err != nil {
				return nil, err
			}
			if hasCandidate(l.is.Candidates, c.ID) {
				continue // enrolled during the earlier search
			}
			if !there {
				return m.identifyExcluding(ctx, tenant, subject, was.SameAs, t)
			}
			calibration := was.calibrations[c.Model]
			if threshold, _ := f.query.threshold(calibration, list, l.is.Compared); c.Similarity >= threshold { // the gallery may have grown
				rate, _ := calibration.SearchFMR(c.Similarity)
				c.FPIR = pack.FPIR(rate, l.is.Compared)
				l.is.Candidates = append(l.is.Candidates, c)
			} else if list == subjects {
				f.shortlist = append(f.shortlist, c)
			}
		}
		l.is.Candidates = bestCandidates(l.is.Candidates, maxCandidates)
	}
	return f, m.keepFurther(tenant, f, was)
}

// Search searches all of a tenant's lists. It sees every enrolment and removal applied before the call.
// Errors: as Identify; gallery.ErrQuery.
func (m *Manager) Search(ctx context.Context, id string, probe Probe, q Query) (*Result, error) {
	if q.deciding && m.FPIR != nil {
		fpir, err := m.FPIR(id)
		if err != nil {
			return nil, err
		}
		q.FPIR = fpir
	}
	if q.FPIR == 0 {
		q.FPIR = pack.DefaultFPIR
	}
	q.wantsShortlist = probe.WantsShortlist
	for {
		_, all, err := m.getGalleries(id)
		if err != nil {
			return nil, err
		}
		damaged := m.damaged.Load()
		f, err := m.searchLists(ctx, id, all, probe, q)
		switch {
		case m.damaged.Load() != damaged: // this search may have counted a face as compared that is gone from the gallery
		case errors.Is(err, gallery.ErrClosed): // it was replaced by a rebuild, retired, or dropped; in the last case getGalleries fails next
		case errors.Is(err, gallery.ErrNoGraph):
			q.Engine = gallery.Exact
		default:
			return f, err
		}
	}
}

// galleryView is one model's galleries as of a sync. It can be searched without their lock.
type galleryView struct {
	syncPosition
	lists       [3]*faceList
	missing     *missingFaces
	calibration *pack.MatchCalibration
	probe       gallery.Template
}

func (m *Manager) syncedView(g spaceGalleries) (*galleryView, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	position, err := m.syncLocked(g.modelGalleries)
	return &galleryView{syncPosition: position, lists: g.lists, missing: g.missing, calibration: g.calibration}, err
}

// viewsFor returns the galleries of the probe's model, and the other model's if they are needed and can be searched.
// The latter are synced last, so that they know every face that the former lack.
func (m *Manager) viewsFor(all []spaceGalleries, probe Probe) (first, second *galleryView, err error) {
	i := slices.IndexFunc(all, func(g spaceGalleries) bool { return g.model == probe.Model })
	if i < 0 {
		return nil, nil, fmt.Errorf("%w: %q, the gallery has %q", face.ErrModelMismatch, probe.Model, all[0].model)
	}
	if first, err = m.syncedView(all[i]); err != nil {
		return nil, nil, err
	}
	first.probe = gallery.Template{Model: probe.Model, Vector: probe.Vector}
	if first.calibration = cmp.Or(probe.Calibration, first.calibration); first.calibration == nil {
		return nil, nil, packs.ErrNotLoaded
	}
	if len(all) == 1 || all[1-i].calibration == nil || probe.Second == nil || first.missing.count().sum() == 0 {
		return first, nil, nil
	}
	t := probe.Second()
	if t.Model != all[1-i].model {
		return first, nil, nil
	}
	second, err = m.syncedView(all[1-i])
	second.probe = gallery.Template{Model: t.Model, Vector: t.Vector}
	return first, second, err
}

func (m *Manager) searchLists(ctx context.Context, tenant string, all []spaceGalleries, probe Probe, q Query) (*Result, error) {
	first, second, err := m.viewsFor(all, probe)
	if err != nil {
		return nil, err
	}
	if q.sameAs != "" {
		if err := m.State.View(func(v *state.View) error {
			u, err := v.Subject(tenant, q.sameAs)
			if err == nil && u.ErasedNs != 0 { // erased since the last search
				q.sameAs = ""
			}
			return err
		}); err != nil {
			return nil, err
		}
	}
	own, err := m.lookupPerson(tenant, q.since, q.Subject, q.sameAs)
	if err != nil {
		return nil, err
	}
	f := &Result{Searched: first.enrolled, SearchedApplicants: first.applied, calibrations: map[string]*pack.MatchCalibration{probe.Model: first.calibration}}
	f.Model, f.SameAs = probe.Model, q.sameAs
	f.query = q
	missing := first.missing.count()
	others := missing
	if second != nil {
		others, f.calibrations[second.probe.Model] = first.missing.countShared(second.missing), second.calibration
	}
	f.Applicants = &measurement.ListResult{}
	to := []*measurement.ListResult{&f.Subjects, &f.Blocklist, f.Applicants}
	for list, to := range to {
		if list != subjects {
			q.Engine = gallery.Exact // these lists are small and have no HNSW index
		}
		skipped := own
		if list == applicants && q.deciding { // applicants are few, so always compare all of them
			q.K, q.since = MaxAttempts, 0
			skipped = nil
		}
		to.Others, to.Fallback = others[list], max(0, missing[list]-others[list])
		to.Compared, to.Engine, to.FPIR = first.lists[list].len()+to.Fallback, string(cmp.Or(q.Engine, gallery.Exact)), q.FPIR
		to.Threshold, to.Beyond = q.threshold(first.calibration, list, to.Compared)
		to.ThresholdFMR, _ = first.calibration.SearchFMR(to.Threshold)
		// The rest is searched first. A face that is recomputed meanwhile is then compared twice, not never.
		var rest []measurement.Candidate
		if second != nil && missing[list] > 0 {
			exact := q
			exact.Engine = gallery.Exact
			least, _ := q.threshold(second.calibration, list, to.Compared)
			if rest, err = m.searchList(ctx, tenant, second, list, to.Compared, least, exact, skipped, first.missing); err != nil {
				return nil, err
			}
		}
		wide, least := q, to.Threshold
		if list == subjects && q.wantsShortlist {
			wide.K = max(q.K, pack.ShortlistSize)
			least = first.calibration.DuplicateThresholds(q.FPIR, to.Compared, to.Compared).Shortlist
		}
		found, err := m.searchList(ctx, tenant, first, list, to.Compared, least, wide, skipped, nil)
		if err != nil {
			return nil, err
		}
		isBelow := func(c measurement.Candidate) bool { return c.Similarity < to.Threshold }
		for _, c := range found {
			if isBelow(c) {
				f.shortlist = append(f.shortlist, c)
			}
		}
		found = slices.DeleteFunc(found, isBelow)
		rest = slices.DeleteFunc(rest, func(c measurement.Candidate) bool { return hasCandidate(found, c.ID) })
		to.Candidates = bestCandidates(append(found, rest...), q.K)
	}
	if q.deciding && f.Applicants != nil {
		err = m.addHeldCustomers(tenant, f, own)
	}
	return f, err
}

// addHeldCustomers counts those applicants as customers too whose approval or import is in a case. The state keeps their faces
// among the applicants until the decision.
func (m *Manager) addHeldCustomers(tenant string, f *Result, own *person) error {
	customers := &f.Subjects
	return m.State.View(func(v *state.View) error {
		for _, c := range f.Applicants.Candidates {
			threshold, _ := f.query.threshold(f.calibrations[c.Model], subjects, customers.Compared)
			isBelow := c.Similarity < threshold
			if hasCandidate(customers.Candidates, c.ID) || own.subjects[c.Subject] || (isBelow && !f.query.wantsShortlist) {
				continue
			}

			x, err := v.Session(tenant, c.ID)
			if errors.Is(err, state.ErrNotFound) { // removed since the search
				continue
			}
			if err != nil {
				return err
			}
			switch {
			case !state.IsHeldCustomer(x):
			case isBelow:
				f.shortlist = append(f.shortlist, c)
			default:
				c.FPIR = pack.FPIR(c.FMR, customers.Compared)
				customers.Candidates = bestCandidates(append(customers.Candidates, c), maxCandidates)
			}
		}
		return nil
	})
}

// bestCandidates returns the k most likely candidates in order. Similarities of two models cannot be compared, but
// their error rates can.
func bestCandidates(all []measurement.Candidate, k int) []measurement.Candidate {
	slices.SortStableFunc(all, func(a, b measurement.Candidate) int {
		return cmp.Or(cmp.Compare(a.FPIR, b.FPIR), cmp.Compare(b.Similarity, a.Similarity))
	})
	return all[:min(len(all), k)]
}

// searchList searches one model's part of a list of size faces, down to a similarity. If only is not nil, the other
// faces are skipped. It returns gallery.ErrClosed if the gallery was closed meanwhile.
func (m *Manager) searchList(ctx context.Context, tenant string, g *galleryView, list, size int, least float64, q Query, own *person,
	only *missingFaces) ([]measurement.Candidate, error) {
	query := gallery.Query{K: q.K, Min: least, Since: q.since, Engine: q.Engine}
	if own != nil && len(own.faces) > 0 || only != nil {
		query.Skip = func(number uint64) bool { return own != nil && own.faces[number] || only != nil && !only.has(number) }
	}
	found, err := g.lists[list].search(ctx, g.probe, query)
	if d, ok := errors.AsType[*damagedError](err); ok { // Search then starts again
		m.Log.Error("a template cannot be used", "tenant", tenant, "of", d.id, "error", d.cause)
		g.missing.add(d.number, list)
		m.damaged.Add(1)
		return nil, g.lists[list].remove(d.number)
	}
	if err != nil {
		return nil, err
	}
	return m.resolveCandidates(tenant, g, found, own, size)
}

// person holds all subjects of one person, and their enrolments.
type person struct {
	subjects map[string]bool
	faces    map[uint64]bool
}

// lookupPerson returns the given subjects, those linked to them, and their enrolments. If since is not 0, it returns only the later
// ones, and reads none of the person's templates.
func (m *Manager) lookupPerson(tenant string, since uint64, subjects ...string) (*person, error) {
	p := &person{map[string]bool{}, map[uint64]bool{}}
	err := m.State.View(func(v *state.View) error {
		for _, subject := range subjects {
			if subject == "" {
				continue
			}
			for _, one := range append(v.LinkedSubjects(tenant, subject), subject) {
				p.subjects[one] = true
			}
		}
		if since > 0 {
			later, err := v.Enrolments(tenant, since, math.MaxInt)
			for _, e := range later {
				if p.subjects[e.Subject] {
					p.faces[e.Index] = true
				}
			}
			return err
		}

		for subject := range p.subjects {
			for _, session := range v.SubjectSessionIDs(tenant, subject, maxSessions) {
				switch t, err := v.Template(tenant, session); {
				case err == nil:
					p.faces[t.Enrolled] = true
				case !errors.Is(err, state.ErrNotFound):
					return err
				}
			}
		}
		return nil
	})
	return p, err
}

// maxSessions is far more sessions than any person has.
const maxSessions = 1 << 20

// resolveCandidates resolves enrolment numbers to candidates. It filters out the subject's own faces again,
// because a face may have been enrolled since own was looked up.
func (m *Manager) resolveCandidates(tenant string, g *galleryView, found []gallery.Candidate, own *person, compared int) ([]measurement.Candidate, error) {
	all := []measurement.Candidate{}
	err := m.State.View(func(v *state.View) error {
		for _, c := range found {
			e, err := v.Enrolment(tenant, c.Number)
			if errors.Is(err, state.ErrNotFound) {
				continue // removed since the search
			}
			if err != nil {
				return err
			}
			if own != nil && own.subjects[e.Subject] {
				continue
			}
			rate, _ := g.calibration.SearchFMR(c.Similarity)
			t, err := v.Template(tenant, e.Id)
			if err != nil {
				return err
			}
			one := measurement.Candidate{ID: e.Id, Subject: e.Subject, Model: g.probe.Model, Similarity: c.Similarity,
				FMR: rate, FPIR: pack.FPIR(rate, compared), Document: t.Document}
			if linked := v.LinkedSubjects(tenant, e.Subject); len(linked) > 0 {
				one.Same = min(e.Subject, slices.Min(linked))
			}
			all = append(all, one)
		}
		return nil
	})
	return all, err
}

// hasTemplate reports whether a template still exists.
func (m *Manager) hasTemplate(tenant, id string) (bool, error) {
	err := m.State.View(func(v *state.View) error { _, err := v.Template(tenant, id); return err })
	if errors.Is(err, state.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// LockTenant serialises a tenant's decisions. A decision holds the lock from its last search until its face
// is enrolled, so that the later of two verifications of a new face finds the earlier one.
func (m *Manager) LockTenant(id string) (leave func(), err error) {
	t, err := m.getTenant(id)
	if err != nil {
		return nil, err
	}
	t.decisionMu.Lock()
	return t.decisionMu.Unlock, nil
}

// Sync updates a tenant's galleries of the active model now, if they are in memory. It leaves the other model's to the
// next search that needs them, so that a decision does not wait while they are filled.
func (m *Manager) Sync(id string) error {
	m.mu.Lock()
	t := m.tenants[id]
	m.mu.Unlock()
	if t == nil {
		return nil
	}
	all, err := m.inUse(t)
	if err == nil {
		err = m.sync(all[0].modelGalleries)
	}
	if isDropped(err) || errors.Is(err, packs.ErrNotLoaded) {
		return nil
	}
	return err
}

// isDropped reports whether err means that the galleries were dropped during a sync.
func isDropped(err error) bool {
	return errors.Is(err, keys.ErrSealed) || errors.Is(err, gallery.ErrClosed)
}

// SyncRemoval updates all of a tenant's galleries after a removal. When it returns, the face is wiped from the live
// galleries of every model and is in no snapshot.
func (m *Manager) SyncRemoval(id string) error {
	m.mu.Lock()
	t := m.tenants[id]
	m.mu.Unlock()
	if t != nil {
		if err := m.syncAll(t); !isDropped(err) {
			return err // the removal has already deleted the snapshots
		}
	}
	// The snapshots may hold the face.
	return errors.Join(m.deleteSnapshots(&modelGalleries{id: id}), m.deleteSnapshots(&modelGalleries{id: id, slot: 1}))
}
