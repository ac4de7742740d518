package standing

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file finds what earlier versions have put on a record that today's table would not have allowed.

// conflict is a difference between an entry and those before it, which the record does not account for.
type conflict struct {
	person.Change
	entry *person.Entry
	// rivals holds the sessions with the face that it contradicts, unless two people have accepted that.
	rivals []string
}

// isReplacement reports whether two people have accepted the other face, so that the migration retires the earlier ones.
func (c conflict) isReplacement() bool { return c.entry.AcceptedBy == person.TwoPeople }

// isReported reports whether staff should hear of it. The earlier release has let the older face re-authenticate beside another
// portrait, so the migration changes that.
func (c conflict) isReported() bool { return !c.isReplacement() || c.entry.Face == person.Portrait }

// isDisputed reports whether the migration revokes the entry, and opens a case. It only reports the others.
func (c conflict) isDisputed() bool {
	return c.Kind.Approvers() == person.TwoPeople && !c.isReplacement() && !c.entry.FromFile
}

// conflictsOf compares each entry of a person's record with those before it. It counts only what is certain.
func (s *Service) conflictsOf(ctx context.Context, tenant string, p *Standing) (all []conflict, err error) {
	isShared, err := state.Read(s.Store.State, func(v *state.View) (bool, error) {
		return slices.ContainsFunc(p.Record.Entries, func(e *command.PersonEntry) bool {
			return slices.ContainsFunc(e.Documents, func(d []byte) bool { return len(v.Sharers(tenant, d)) > 1 })
		}), nil
	})
	if !isShared && len(p.Record.Entries) < 2 { // most customers need no key
		return nil, err
	}
	record, err := s.Store.OpenRecord(tenant, p.Record.Entries)
	if err != nil {
		return nil, err
	}

	for i, e := range record {
		if !e.IsLive() || e.Replaced {
			continue
		}
		changes, err := s.replayEntry(ctx, tenant, record, i)
		if err != nil {
			return nil, err
		}

		for _, c := range changes {
			if !isConflict(c, record, i) {
				continue
			}
			found := conflict{Change: c, entry: e}
			if c.Kind == person.OtherFace {
				found.rivals = unconfirmedFaces(record[:i])
			}
			found.resolveIn(record[:i])
			all = append(all, found)
		}
	}
	return all, nil
}

// resolveIn does to an opened record what the migration will do, so that the later entries are compared with what stays.
func (c conflict) resolveIn(before person.Record) {
	if c.isDisputed() {
		c.entry.RevokedBy = person.OnePerson
	}
	if c.isReplacement() {
		for _, e := range before.Faces() {
			e.Replaced = true
		}
	}
}

// replayEntry returns the changes that the i-th entry of a record has made.
func (s *Service) replayEntry(ctx context.Context, tenant string, record person.Record, i int) (person.Changes, error) {
	e := record[i]
	a, err := s.applicantOfEntry(ctx, tenant, e)
	if err != nil {
		return nil, err
	}
	r := &Assessment{applicant: a}
	if err := s.Store.State.View(r.read); err != nil {
		return nil, err
	}

	p := &person.Proposal{Entry: *e, Claims: [][]person.Identity{e.Spellings}, Read: e.Spellings}
	if _, err := s.compareFace(ctx, a, record[:i], p); err != nil {
		return nil, err
	}
	if p.Similarity == person.Doubtful || p.Similarity == person.Unreadable {
		p.Similarity = person.NotCompared
	}

	if p.Holders, err = s.findHolders(ctx, r, a, record[:i]); err != nil {
		return nil, err
	}
	p.Holders = slices.DeleteFunc(p.Holders, func(h person.Holder) bool {
		knowsThem := record.Newest(func(own *person.Entry) bool { return slices.Contains(h.TakenFrom, own.Session) }) != nil
		prevails := h.AcceptedBy == person.TwoPeople || h.Session < e.Session
		return h.Similarity != person.Different || knowsThem || !prevails
	})
	return person.Compare(record[:i], p), nil
}

// applicantOfEntry returns an applicant with the face and the documents that an entry has.
func (s *Service) applicantOfEntry(ctx context.Context, tenant string, e *person.Entry) (*Applicant, error) {
	x, from, err := s.asAccepted(tenant, e)
	if err != nil {
		return nil, err
	}

	a := &Applicant{Session: x, Documents: e.Documents}
	switch {
	case !e.HasFace():
	case from&fromTemplate != 0:
		a.Face, err = s.Faces.SelfieOf(ctx, x)
	default:
		a.Face, err = s.portraitOf(ctx, x)
	}
	return a, err
}

// isConflict reports whether a change of a record's i-th entry contradicts what stands today.
func isConflict(c person.Change, record person.Record, i int) bool {
	if e := record[i]; e.AcceptedBy == person.TwoPeople {
		return c.Kind == person.OtherFace && e.Face != person.Imported
	}

	switch c.Kind {
	case person.NameOrBirth, person.WholeIdentity:
		isSettled := record[i:].Newest(func(e *person.Entry) bool { return e.AcceptedBy == person.TwoPeople }) != nil
		return !isSettled && c.Kind.Approvers() > record[i].AcceptedBy
	case person.RetiredFace: // it may be the face that two people have replaced
		return record[:i].Newest(func(e *person.Entry) bool { return e.Replaced }) != nil
	}
	return c.Kind == person.OtherFace || c.Kind == person.OtherHolder
}

// unconfirmedFaces returns the sessions with a record's faces, unless two people have accepted one of them.
func unconfirmedFaces(record person.Record) (sessions []string) {
	for _, e := range record.Faces() {
		if e.AcceptedBy == person.TwoPeople {
			return nil
		}
		sessions = append(sessions, e.Session)
	}
	return sessions
}
