package standing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Contradiction is an approval with something that stands against it.
type Contradiction struct {
	Approval *command.Session
	Objection
}

// subjectBatch is the number of subjects read per view. An open view blocks writes to the state.
const subjectBatch = 512

// Contradictions returns the approvals that a confirmed finding or a conflict stands against, which earlier versions have allowed.
// The most serious come first, and then the oldest. It changes nothing. Its time grows with the number of customers.
func (s *Service) Contradictions(ctx context.Context, tenant string) (all []Contradiction, err error) {
	if _, isFiled, err := s.filing(tenant); err != nil || !isFiled {
		return nil, cmp.Or(err, ErrNotFiled)
	}
	add := func(some []Contradiction) error {
		all = append(all, slices.DeleteFunc(some, func(c Contradiction) bool { return !state.IsCleared(c.Approval) })...)
		return nil
	}
	for after := ""; ; {
		page, err := state.Read(s.Store.State, func(v *state.View) ([]*command.Subject, error) { return v.Subjects(tenant, after, subjectBatch) })
		if err = cmp.Or(err, ctx.Err()); err != nil || len(page) == 0 {
			slices.SortStableFunc(all, func(a, b Contradiction) int {
				return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Approval.Id, b.Approval.Id))
			})
			return all, err
		}
		for _, u := range page {
			if after = u.Id; u.Person != "" || u.ErasedNs != 0 {
				continue
			}
			if err := s.contradictionsOf(ctx, u, add); err != nil && !records.IsUnreadable(err) {
				return nil, err
			}
		}
	}
}

// ErrNotFiled means that the upgrade is not finalised, or that the leader is still turning earlier decisions into findings.
var ErrNotFiled = errors.New("the earlier sessions have not been filed yet")

func (c Contradiction) rank() int {
	return slices.Index([]bool{c.Finding != nil, state.IsHitReason(c.Reason), c.Reason == ReasonOtherFace, c.Reason == ReasonOtherHolder, c.Second, true}, true)
}

// contradictionsOf calls add with the conflicts of a person's approvals, and with whoever shares that person's findings.
func (s *Service) contradictionsOf(ctx context.Context, u *command.Subject, add func([]Contradiction) error) error {
	p, err := s.Of(u.Tenant, u.Id)
	if err != nil {
		return err
	}
	var own []Contradiction
	for _, x := range p.OnFile {
		hidden, err := s.hiddenAlerts(ctx, x)
		if err != nil {
			return err
		}
		for _, h := range hidden {
			own = append(own, Contradiction{x, Objection{Reason: h.Category.Reason(), Text: "an alert has stronger facts than those of its false positive"}})
		}
	}

	conflicts, err := s.conflictsOf(ctx, u.Tenant, p)
	if err != nil {
		return err
	}
	for _, c := range conflicts {
		own = append(own, Contradiction{p.session(c.entry.Session), objectionTo(c.Change)})
	}

	reaching := slices.DeleteFunc(slices.Clone(p.Findings), func(f *Finding) bool { return !p.reaches(f) })
	return cmp.Or(add(own), s.eachSharer(ctx, u.Tenant, p, reaching, add))
}

// conflict is a change that an entry has made to its record, although fewer people have accepted it than the table asks for today.
type conflict struct {
	person.Change
	entry *person.Entry
	// rivals holds the sessions with the face that it contradicts, unless two people have accepted that.
	rivals []string
}

// isDisputed reports whether the migration revokes the entry, and opens a case. It only reports the others.
func (c conflict) isDisputed() bool {
	return c.Kind.Approvers() == person.TwoPeople && !c.entry.FromFile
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
		if !e.IsLive() || e.Replaced || e.AcceptedBy == person.TwoPeople {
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
			if found.isDisputed() { // so that the later ones are compared with what stays
				e.RevokedBy = person.OnePerson
			}
			all = append(all, found)
		}
	}
	return all, nil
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
	if p.Likeness == person.Doubtful || p.Likeness == person.Unreadable {
		p.Likeness = person.NotCompared
	}

	if p.Holders, err = s.findHolders(ctx, r, a, record[:i]); err != nil {
		return nil, err
	}
	p.Holders = slices.DeleteFunc(p.Holders, func(h person.Holder) bool {
		knowsThem := record.Newest(func(own *person.Entry) bool { return slices.Contains(h.TakenFrom, own.Session) }) != nil
		prevails := h.AcceptedBy == person.TwoPeople || h.Session < e.Session
		return h.Likeness != person.Different || knowsThem || !prevails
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
