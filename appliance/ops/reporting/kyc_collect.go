package reporting

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// OfSession returns the KYC report of a session.
func (s *Service) OfSession(ctx context.Context, c access.Caller, of string, f Format) (*File, error) {
	if err := checkReader(c); err != nil {
		return nil, err
	}
	return s.produce(ctx, "kyc-report-"+of, f, func() (report, error) {
		row, err := s.Store.Session(c.Tenant, of)
		if err != nil {
			return nil, err
		}
		if row.State == state.Erased {
			return nil, records.ErasedError(row)
		}
		return s.collectKYC(ctx, c, row.Subject, of, f)
	})
}

// OfSubject returns the KYC report of a customer, under all of their subjects.
func (s *Service) OfSubject(ctx context.Context, c access.Caller, subject string, f Format) (*File, error) {
	if err := checkReader(c); err != nil {
		return nil, err
	}
	if id.Check(id.Subject, subject) != nil {
		return nil, proposal.Refusal(state.NoSubject)
	}
	return s.produce(ctx, "kyc-report-"+subject, f, func() (report, error) { return s.collectKYC(ctx, c, subject, "", f) })
}

// checkReader refuses those from whom suspicions are hidden. A report without them would mislead its reader.
func checkReader(c access.Caller) error {
	if !session.IsStaff(c) {
		return problem.New(problem.Forbidden, "a KYC report requires the role reviewer or compliance")
	}
	return nil
}

// collectKYC collects the report on a subject, or only on one of its sessions, and records it in the audit log.
func (s *Service) collectKYC(ctx context.Context, c access.Caller, subject, only string, f Format) (*KYC, error) {
	head, err := s.newHead(c, kycFormat)
	if err != nil {
		return nil, err
	}
	r := &KYC{Head: head, Session: only, Sessions: []*Session{}}
	if r.Customer, err = s.customer(c, subject, only); err != nil {
		return nil, err
	}
	ids := []string{only}
	if only == "" {
		if ids, err = s.Store.SessionsOfPerson(c.Tenant, subject); err != nil {
			return nil, err
		}
	}
	for _, one := range slices.Backward(ids) {
		x, err := s.session(ctx, c, one)
		if err != nil {
			return nil, err
		}
		r.Sessions = append(r.Sessions, x)
	}
	if r.Screening, err = s.screeningOf(ctx, c, r.Customer); err != nil {
		return nil, err
	}
	if r.Blocklist, err = s.Blocklist(ctx, c, subject); err != nil {
		return nil, err
	}
	if r.Holds, err = s.Holds(ctx, c, subject); err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.AccessReport, "subject", subject)
	if only != "" {
		e.ObjectType, e.ObjectId = "session", only
		r.Holds = slices.DeleteFunc(r.Holds, func(h Hold) bool { return h.Session != "" && h.Session != only })
	}
	e.Facts = map[string]string{"report": "kyc", "format": string(f), "sessions": strconv.Itoa(len(ids))}
	if err := s.Store.AuditAccess(ctx, c, subject, e); err != nil {
		return nil, err
	}
	if err := s.addPictures(ctx, c, r); err != nil {
		return nil, err
	}
	r.AuditLog, err = s.kycTrail(ctx, r, e)
	return r, err
}

func (s *Service) customer(c access.Caller, subject, session string) (Customer, error) {
	_, row, err := s.Store.Subject(c.Tenant, subject)
	if row != nil && !state.IsPerson(row) {
		err = proposal.Refusal(state.NoSubject)
	}
	if err != nil {
		return Customer{}, err
	}
	label, err := s.Store.Label(c.Tenant, subject, session)
	if err != nil {
		return Customer{}, err
	}
	out := Customer{Subject: subject, Reference: label.Reference, Identity: label.Identity, Source: label.Source, CreatedAt: timeFromNs(row.CreatedNs)}
	if err := s.addRecord(c, &out); err != nil {
		return Customer{}, err
	}
	err = s.Store.State.View(func(v *state.View) error {
		person, _, err := v.PrimarySubject(row)
		out.Linked = v.LinkedSubjects(c.Tenant, subject)
		out.Relationship, out.RelationshipSince = person.GetRelationship(), timeFromNs(person.GetRelationshipNs())
		return err
	})
	return out, err
}

func (s *Service) screeningOf(ctx context.Context, c access.Caller, of Customer) (Screening, error) {
	history, err := s.Reviews.HistoryOf(c, of.Subject)
	if err != nil {
		return Screening{}, err
	}
	out := Screening{KnownPEP: history.KnownPEP, Lists: []screening.Source{}, History: []ScreeningEvent{}}
	out.TrueMatches = wording.TrueMatches(customers.WithoutStrangers(history.Events, of.Findings))
	for _, e := range history.Events {
		out.History = append(out.History, ScreeningEvent{At: e.At, Kind: e.Kind, By: s.actor(c, e.By), Session: e.Session, List: e.List,
			Version: e.Version, Entry: e.Entry, Name: e.Name, Category: e.Category, Score: e.Score, Rationale: e.Note})
	}
	lists, err := s.Screening.Lists(ctx, c)
	if err != nil {
		return Screening{}, err
	}
	for _, l := range lists {
		if v := l.Active; v != nil && !l.Without {
			out.Lists = append(out.Lists, screening.Source{List: l.Name, Version: v.Id, Entries: v.Entries, Published: timeFromNs(v.PublishedNs)})
		}
	}
	out.NotScreened, err = s.Screening.NotScreened(c.Tenant)
	return out, err
}

// loadResult returns a session's result, or nil if it has none.
func (s *Service) loadResult(row *command.Session) (r *command.Result, err error) {
	r, err = state.Read(s.Store.State, func(v *state.View) (*command.Result, error) { return v.Result(row.Tenant, row.Id) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	return r, err
}

// addRecord adds the findings, the rating, the reviews and the attachments, if the caller may see them.
func (s *Service) addRecord(c access.Caller, out *Customer) error {
	r, err := s.Customers.RecordOf(c, out.Subject)
	if errors.Is(err, problem.New(problem.Forbidden, "")) {
		return nil
	}
	if err != nil {
		return err
	}
	out.Risk, out.RiskReason, out.NextReview = r.Risk, r.RiskReason(), r.NextReview
	out.LastScreened, out.ScreenedLists = r.LastScreened.At, r.LastScreened.Lists
	if out.Findings, err = s.Customers.FindingsOf(r.Standing); err != nil {
		return err
	}
	for _, n := range r.Notes {
		out.Notes = append(out.Notes, CustomerNote{n, s.actor(c, n.By), n.At})
	}
	identities, err := s.Customers.IdentitiesOf(r)
	if err != nil {
		return err
	}
	for _, i := range identities {
		if i.Name != "" && i.Name != r.Name {
			out.Strangers = append(out.Strangers, i.Withheld...)
		}
	}
	attached, err := s.Customers.AttachmentsOf(r)
	for _, a := range attached {
		out.Attachments = append(out.Attachments, Attachment{a.Name, a.Session.Id, s.actor(c, a.By.GetId()), timeFromNs(a.AddedNs)})
	}
	return err
}
