package faces

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"

	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/picture/format"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Block adds a face to the blocklist. The entry gets its own subject, so that erasing another subject does
// not remove it. The reason, and a picture that the caller has sent, are stored encrypted. Searches that start after
// Block returns find the face.
func (s *Service) Block(ctx context.Context, c access.Caller, p Sample, reason string, idem *proposal.Idempotency) (*command.Blocked, error) {
	if err := records.CheckReason("reason", reason); err != nil {
		return nil, err
	}
	again, err := proposal.LookupReplay(s.store.State, c.Client, idem)
	if err != nil {
		return nil, err
	}
	if again != nil {
		return s.replayBlock(c, idem, again)
	}
	keepsPicture := p.Session == "" && c.Test == ""
	if p.Session == "" {
		if err := s.store.Cluster.Read(ctx); err != nil {
			return nil, err
		}
	}
	if p.Session == "" && !keepsPicture { // its template by a next pack cannot be computed later
		if err := awaitNextPack(ctx, s.models, s.store.Now); err != nil {
			return nil, err
		}
	}
	t, second, of, err := s.resolveProbe(ctx, c, p)
	if err != nil {
		return nil, err
	}
	defer clear(t.Vector)
	defer clear(second.Vector)
	owner, err := s.store.TenantKey(c.Tenant)
	if err != nil {
		return nil, err
	}
	now := s.store.Now()
	row := &command.Blocked{Id: id.New(id.Block, now, s.store.Rand), Tenant: c.Tenant, Subject: id.New(id.Subject, now, s.store.Rand),
		Session: p.Session, CreatedBy: c.Client, CreatedNs: now.UnixNano()}
	u, wrapped, err := owner.NewSubject(row.Subject)
	if err != nil {
		return nil, err
	}
	if row.Sealed, err = u.Seal(records.Place("blocked", "reason", row.Id), []byte(reason)); err != nil {
		return nil, err
	}
	template, err := SealTemplates(u, row.Id, t, second)
	if err != nil {
		return nil, err
	}
	if keepsPicture {
		if err := s.storePicture(ctx, u, row, p.Picture); err != nil {
			return nil, err
		}
	}
	added := proposal.Event(c, audit.BlocklistAdd, "blocklist_entry", row.Id)
	added.Subject, added.Facts = row.Subject, map[string]string{"model": t.Model, "source": p.source()}
	if err := s.store.AddCommitments(added, u, c.Tenant, audit.Opening{Field: "reason", Value: reason}); err != nil {
		return nil, err
	}
	enrolled := proposal.Event(c, audit.TemplateEnrol, "blocklist_entry", row.Id)
	enrolled.Subject, enrolled.Models = row.Subject, []string{t.Model}
	if template.Second != nil {
		enrolled.Models = append(enrolled.Models, second.Model)
	}
	events := []*command.Event{added, enrolled}
	if of != nil {
		events = append(events, templateAccessEvent(c, of))
	}
	if idem, err = storeResponse(owner, c, idem, row); err != nil {
		return nil, err
	}
	person := &command.Subject{Id: row.Subject, Tenant: c.Tenant, Key: wrapped, CreatedNs: row.CreatedNs}
	a, err := s.store.Propose(ctx, c, command.Type_BLOCK, &command.Block{Blocked: row, Subject: person, Template: template}, idem, events...)
	if !records.IsUndecided(a, err) {
		err = s.store.Discard(err, row.Picture.GetBlob())
	}
	if records.ShouldRetry(ctx, err) || records.IsModelsChanged(err) && ctx.Err() == nil {
		return s.Block(ctx, c, p, reason, idem)
	}
	if err != nil {
		return nil, err
	}
	if a.Replay != nil { // another call with the same key came first
		return s.replayBlock(c, idem, a.Replay)
	}
	if s.Blocked != nil {
		s.Blocked(ctx, c.Tenant, row.Subject)
	}
	return row, s.galleries.Sync(c.Tenant)
}

// CheckFace returns the error that Block would give for a session without a face.
func (s *Service) CheckFace(ctx context.Context, c access.Caller, session string) error {
	first, second, _, err := s.resolveProbe(ctx, c, Sample{Session: session})
	clear(first.Vector)
	clear(second.Vector)
	return err
}

// storePicture encrypts an entry's picture with the entry's own key.
func (s *Service) storePicture(ctx context.Context, u *keys.Subject, row *command.Blocked, picture []byte) error {
	kind, _ := format.Detect(picture) // it has just been decoded
	e := &command.Evidence{Id: s.store.NewID(id.Evidence), Slot: state.SlotSelfie, Class: kind.MediaType(), AddedNs: row.CreatedNs}
	ref, err := s.store.Copies.Put(ctx, u, records.BlobHeader(records.BlockedOwner(row), e), bytes.NewReader(picture), int64(len(picture)))
	if err != nil {
		return records.BlobProblem(err, "face")
	}
	e.Blob, e.Stored, e.Size, row.Picture = ref.Name, ref.Stored, ref.Size, e
	return nil
}

// addedEntry is the response to Block, stored for idempotent replay because the entry may be removed later.
type addedEntry struct {
	Session, CreatedBy string
	CreatedNs          int64
}

func responsePlace(c access.Caller, idem *proposal.Idempotency) keys.FieldLocation {
	return keys.FieldLocation{Table: "replays", Field: "answer", Row: c.Client + "/" + hex.EncodeToString(idem.Key), Version: 1}
}

func storeResponse(t *keys.Tenant, c access.Caller, idem *proposal.Idempotency, row *command.Blocked) (*proposal.Idempotency, error) {
	if idem == nil {
		return nil, nil
	}
	b, err := json.Marshal(addedEntry{row.Session, row.CreatedBy, row.CreatedNs})
	if err != nil {
		return nil, err
	}
	sealed, err := t.Seal(responsePlace(c, idem), b)
	if err != nil {
		return nil, err
	}
	return &proposal.Idempotency{Key: idem.Key, Request: idem.Request, Answer: append([]byte(c.Tenant), sealed...)}, nil
}

// replayBlock returns the stored response to a repeated Block request.
func (s *Service) replayBlock(c access.Caller, idem *proposal.Idempotency, r *command.Replay) (*command.Blocked, error) {
	t, err := s.store.TenantKey(c.Tenant)
	if err != nil {
		return nil, err
	}
	if len(r.Answer) < id.Length {
		return nil, problem.New(problem.Damaged, "the stored idempotent response is truncated")
	}
	b, err := t.Open(responsePlace(c, idem), r.Answer[id.Length:])
	if err != nil {
		return nil, records.DamagedError(err, "the stored idempotent response")
	}
	var was addedEntry
	if err := json.Unmarshal(b, &was); err != nil {
		return nil, records.DamagedError(err, "the stored idempotent response")
	}
	return &command.Blocked{Id: r.Id, Tenant: c.Tenant, Session: was.Session, CreatedBy: was.CreatedBy, CreatedNs: was.CreatedNs}, nil
}

// Blocklist returns up to limit blocklist entries, starting after the entry with the given ID.
func (s *Service) Blocklist(ctx context.Context, c access.Caller, after string, limit int) ([]*command.Blocked, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return state.Read(s.store.State, func(v *state.View) ([]*command.Blocked, error) { return v.Blocklist(c.Tenant, after, limit) })
}

// CountBlocked returns how many blocklist entries were made from the given sessions.
func (s *Service) CountBlocked(ctx context.Context, c access.Caller, sessions []string) (n int, err error) {
	const batch = 1000
	from := map[string]bool{}
	for _, session := range sessions {
		from[session] = true
	}
	for after := ""; ; {
		rows, err := s.Blocklist(ctx, c, after, batch)
		for _, row := range rows {
			if after = row.Id; from[row.Session] {
				n++
			}
		}
		if err != nil || len(rows) < batch {
			return n, err
		}
	}
}

// GetBlocked returns a blocklist entry with its reason. It records the access in the audit log before it
// returns.
func (s *Service) GetBlocked(ctx context.Context, c access.Caller, entry string) (*command.Blocked, string, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, "", err
	}
	row, err := s.loadBlocked(c.Tenant, entry)
	if err != nil {
		return nil, "", err
	}
	reason, err := s.openReason(row)
	if err != nil {
		return nil, "", err
	}
	return row, reason, s.store.AuditAccess(ctx, c, row.Subject, proposal.Event(c, audit.AccessSubject, "blocklist_entry", row.Id))
}

// BlockedReasons returns the reasons for one page of the blocklist, by entry ID. It records each access in the audit
// log before it returns. An entry that is damaged or was just removed has none, so that it does not hide the others.
func (s *Service) BlockedReasons(ctx context.Context, c access.Caller, rows []*command.Blocked) (map[string]string, error) {
	all := map[string]string{}
	var seen []*command.Event
	for _, row := range rows {
		reason, err := s.openReason(row)
		if errors.Is(err, problem.New(problem.Damaged, "")) || errors.Is(err, problem.New(problem.SubjectErased, "")) || errors.Is(err, keys.ErrErased) {
			continue
		}
		if err != nil {
			return nil, err
		}
		e := proposal.Event(c, audit.AccessSubject, "blocklist_entry", row.Id)
		e.Subject, all[row.Id], seen = row.Subject, reason, append(seen, e)
	}
	for events := range slices.Chunk(seen, command.MaxEvents) {
		if err := s.store.Record(ctx, c, events...); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (s *Service) openReason(row *command.Blocked) (string, error) {
	u, _, err := s.store.Subject(row.Tenant, row.Subject)
	if err != nil {
		return "", err
	}
	b, err := u.Open(records.Place("blocked", "reason", row.Id), row.Sealed)
	if err != nil {
		return "", records.DamagedError(err, "the reason of blocklist entry "+row.Id)
	}
	return string(b), nil
}

// Unblock erases a blocklist entry and returns its subject. When it returns, the face is in no gallery.
func (s *Service) Unblock(ctx context.Context, c access.Caller, entry, reason string) (*command.Subject, error) {
	if err := records.CheckErasureReason(reason); err != nil {
		return nil, err
	}
	row, err := s.loadBlocked(c.Tenant, entry)
	if err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.BlocklistRemove, "blocklist_entry", row.Id)
	e.Subject, e.Reason = row.Subject, reason
	a, err := s.store.Propose(ctx, c, command.Type_UNBLOCK, &command.Unblock{Blocked: row.Id}, nil, e)
	if err != nil {
		return nil, err
	}
	if err := s.galleries.SyncRemoval(c.Tenant); err != nil {
		return nil, err
	}
	if _, err := s.store.RemoveBlobs(a.Blobs); err != nil {
		return nil, err
	}
	return state.Read(s.store.State, func(v *state.View) (*command.Subject, error) { return v.Subject(c.Tenant, row.Subject) })
}

// loadBlocked reads a blocklist entry of a tenant.
func (s *Service) loadBlocked(tenant, entry string) (*command.Blocked, error) {
	nothing := proposal.Refusal(state.NoBlocked)
	if id.Check(id.Block, entry) != nil {
		return nil, nothing
	}
	row, err := state.Read(s.store.State, func(v *state.View) (*command.Blocked, error) { return v.BlocklistEntry(tenant, entry) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nothing
	}
	return row, err
}
