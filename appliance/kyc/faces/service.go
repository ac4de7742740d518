package faces

import (
	"context"
	"encoding/hex"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Service searches and manages the face galleries. It is safe for concurrent use.
type Service struct {
	// Blocked, if set, is called with the subject of a new blocklist entry.
	Blocked func(ctx context.Context, tenant, subject string)

	store     *records.Store
	galleries *Manager
	models    packs.Source
	embedder  Embedder
}

// Embedder makes the templates of a face that a caller has sent. The second is empty outside a migration.
type Embedder interface {
	Embed(ctx context.Context, c access.Caller, picture []byte) (first, second face.Template, err error)
}

// New returns a service for the given galleries.
func New(store *records.Store, galleries *Manager, models packs.Source, e Embedder) *Service {
	return &Service{store: store, galleries: galleries, models: models, embedder: e}
}

// Sample is a face to search for or block. Set either Session, a decided session, or Picture, whose largest
// face is used.
type Sample struct {
	Session string
	Picture []byte
}

// source returns the face's origin for the audit log.
func (p Sample) source() string {
	if p.Session != "" {
		return p.Session
	}
	return "picture"
}

// FaceQuery is a search outside a verification.
type FaceQuery struct {
	Sample
	Subjects, Blocklist, Applicants bool // the lists whose candidates are shown
	K                               int
	FPIR                            float64
	Engine                          gallery.Engine
}

// SearchResult is the result of SearchFaces.
type SearchResult struct {
	measurement.SearchResult
	Recall float64 // recall of the HNSW index, if the search used it
}

// SearchFaces searches the tenant's galleries for a face, excluding the probe session's own person. It audits
// the search before it returns, and the access to a session's template before using it.
func (s *Service) SearchFaces(ctx context.Context, c access.Caller, q FaceQuery, idem *proposal.Idempotency) (*SearchResult, error) {
	t, second, of, err := s.resolveProbe(ctx, c, q.Sample)
	if err != nil {
		return nil, err
	}
	defer clear(t.Vector)
	defer clear(second.Vector)
	e := proposal.Event(c, audit.FaceSearch, "request", c.Request)
	e.Models, e.Facts = []string{t.Model}, map[string]string{"probe": q.source()}
	query := Query{K: q.K, FPIR: q.FPIR, Engine: q.Engine}
	if of != nil {
		query.Subject, e.Subject = of.Subject, of.Subject
		if err := s.store.AuditAccess(ctx, c, of.Subject, templateAccessEvent(c, of)); err != nil {
			return nil, err
		}
	}
	if !q.Subjects { // the blocklist has no HNSW index
		query.Engine = gallery.Exact
	}
	found, err := s.galleries.Search(ctx, c.Tenant, Probe{Template: t, Second: func() face.Template { return second }}, query)
	if err != nil {
		return nil, err
	}
	out := &SearchResult{SearchResult: found.SearchResult}
	if query.Engine == gallery.Graph {
		stats, err := s.galleries.Stats(c.Tenant)
		if err != nil {
			return nil, err
		}
		if out.Subjects.Engine == string(gallery.Graph) {
			out.Recall = stats.Subjects.Recall
		} else if stats.IndexTask == nil { // no index is on its way
			return nil, gallery.ErrNoGraph
		}
	}
	for _, l := range []struct {
		name  string
		asked bool
		of    *measurement.ListResult
	}{{state.FaceListSubjects, q.Subjects, &out.Subjects}, {state.FaceListBlocklist, q.Blocklist, &out.Blocklist},
		{state.FaceListApplicants, q.Applicants, out.Applicants}} {
		if l.asked {
			e.Facts[l.name] = records.FormatSearch(l.of)
		}
	}
	if err := s.store.RecordIdempotent(ctx, c, idem, e); err != nil {
		return nil, err
	}
	return out, s.store.DropRemovedCandidates(c.Tenant, &out.SearchResult)
}

// resolveProbe returns a probe's templates, and its session if it has one. The second template may be empty.
func (s *Service) resolveProbe(ctx context.Context, c access.Caller, p Sample) (first, second face.Template, of *command.Session, err error) {
	if p.Session == "" {
		first, second, err = s.embedder.Embed(ctx, c, p.Picture)
		return first, second, nil, err
	}
	if of, err = s.store.Session(c.Tenant, p.Session); err != nil {
		return first, second, nil, err
	}
	if state.IsReauthentication(of) {
		first, second, err = s.embedSelfie(ctx, c, of)
		return first, second, of, err
	}
	all, err := s.loadSessionTemplates(of)
	if err != nil {
		return first, second, nil, err
	}
	if len(all) > 1 {
		second = all[1]
	}
	return all[0], second, of, nil
}

// embedSelfie computes the templates of a re-authentication, which stores none, from its selfie. It audits the access.
func (s *Service) embedSelfie(ctx context.Context, c access.Caller, row *command.Session) (first, second face.Template, err error) {
	selfie := state.EvidenceIn(row, state.SlotSelfie)
	switch {
	case records.IsSelfieDiscarded(row):
		return first, second, problem.New(problem.NotFound, "the selfie was discarded after the decision, and a re-authentication keeps no face template").
			WithField("session").WithAdvice("send a picture of the face, if you have one")
	case selfie == nil || !records.HasOutcome(row):
		return first, second, problem.New(problem.NotFound, "the re-authentication is not decided, or its selfie is no longer kept").
			WithField("session").WithAdvice("wait for the decision, or send a picture of the face")
	}
	seen := proposal.Event(c, audit.AccessEvidence, "evidence", selfie.Id)
	seen.Facts = map[string]string{"session": row.Id, "slot": selfie.Slot}
	if seen.ObjectSha256, err = hex.DecodeString(selfie.Blob); err != nil {
		return first, second, err
	}
	picture, err := s.store.ReadEvidence(ctx, row, selfie)
	if err != nil {
		return first, second, err
	}
	defer clear(picture)
	if err := s.store.AuditAccess(ctx, c, row.Subject, seen); err != nil {
		return first, second, err
	}
	return s.embedder.Embed(ctx, c, picture)
}

func templateAccessEvent(c access.Caller, of *command.Session) *command.Event {
	e := proposal.Event(c, audit.AccessTemplate, "template", of.Id)
	e.Subject = of.Subject
	return e
}

// loadSessionTemplates decrypts a session's templates of the packs in use: at least one, the active pack's first.
func (s *Service) loadSessionTemplates(row *command.Session) (all []face.Template, err error) {
	u, _, err := s.store.Subject(row.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	kept, err := state.Read(s.store.State, func(v *state.View) (*command.Template, error) { return v.Template(row.Tenant, row.Id) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, problem.New(problem.NotFound,
			"the session has no face template: it is not decided yet, showed no face, or was not approved and its face is no longer kept").WithField("session")
	}
	if err != nil {
		return nil, err
	}
	spaces, err := SpacesOf(s.models)()
	if err != nil {
		return nil, err
	}
	for _, space := range spaces {
		t, err := OpenTemplate(u, kept, space.Model, space.Dimension)
		if err != nil {
			return nil, records.DamagedError(err, "the template of session "+row.Id)
		}
		if t.Vector != nil {
			all = append(all, t)
		}
	}
	if len(all) == 0 {
		p := problem.New(problem.BadValue, "the session's template belongs to another model").WithField("session")
		p.Next = "send the picture itself"
		return nil, p
	}
	return all, nil
}
