package session

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Handover is what staff have gathered from a customer at the counter.
type Handover struct {
	Files    []File           // that CheckFile or CheckChip has accepted
	Consent  *command.Consent // only for a session that has none
	Attended bool             // the caller has seen their selfie being taken
	Waive    bool             // the customer has asked for staff, and a reviewer is to judge the unusable pictures
	// AwaitsChip leaves the session open, because the caller's reader is about to read the document.
	AwaitsChip bool
}

// Complete records a handover, whole or not at all, and submits the session unless it waits for another picture or
// the chip. The session's state tells which.
func (s *Service) Complete(ctx context.Context, c access.Caller, session string, h Handover, idem *proposal.Idempotency) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	again, err := proposal.LookupReplay(s.store.State, c.Client, idem)
	if err == nil && again == nil {
		err = s.handIn(ctx, c, session, h, idem)
	}
	if err != nil || h.AwaitsChip {
		return err
	}
	return s.SubmitIfComplete(ctx, c, session)
}

// SubmitIfComplete submits a session at the counter, unless it waits for another picture or is submitted already.
func (s *Service) SubmitIfComplete(ctx context.Context, c access.Caller, session string) error {
	row, err := s.store.Session(c.Tenant, session)
	if err != nil || row.State != state.Collecting {
		return err
	}
	err = s.SubmitAdmitted(ctx, c, session)
	if errors.Is(err, problem.New(problem.EvidenceMissing, "")) || errors.Is(err, problem.New(problem.SessionClosed, "")) {
		return nil
	}
	return err
}

func (s *Service) handIn(ctx context.Context, c access.Caller, session string, h Handover, idem *proposal.Idempotency) (err error) {
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return err
	}
	events, err := s.checkHandover(c, row, h)
	if err != nil {
		return err
	}
	isAtomic, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil {
		return err
	}
	if !isAtomic {
		return s.handInOneByOne(ctx, c, row, h)
	}

	p := &command.HandIn{
		Session:  row.Id,
		Consent:  h.Consent,
		Attended: h.Attended,
		Waive:    h.Waive,
	}
	var orphans []string
	defer func() { err = s.store.Discard(err, orphans...) }()
	for _, f := range h.Files {
		one, added, err := s.stage(ctx, c, row, f.upload(row.Id))
		if err != nil {
			return err
		}
		p.Evidence = append(p.Evidence, one)
		events = append(events, added)
		orphans = append(orphans, one.Evidence.Blob)
	}
	if len(events) == 0 {
		return nil
	}

	a, err := s.store.Propose(ctx, c, command.Type_HAND_IN, p, idem, events...)
	if records.IsUndecided(a, err) {
		orphans = nil
	}
	if h.Attended && errors.Is(err, problem.New(problem.EvidenceMissing, "")) && row.Consent != nil { // the file is the one that the session has
		return othersSelfieError()
	}
	if err != nil {
		return err
	}
	s.jobs.NotifyChanged(row.Id)
	_, err = s.store.RemoveBlobs(a.Blobs)
	return err
}

// checkHandover refuses a handover that does not fit its session, and returns the events of its consent and its attendance.
func (s *Service) checkHandover(c access.Caller, row *command.Session, h Handover) (events []*command.Event, _ error) {
	if row.State != state.Created && row.State != state.Collecting {
		return nil, problem.New(problem.SessionClosed, "this verification takes no more pictures").WithAdvice("begin a new one for other pictures")
	}
	if h.Consent != nil {
		if err := s.policies.CheckConsentVersion(c.Tenant, h.Consent.TextVersion, "consent.text_version"); err != nil {
			return nil, err
		}
		events = append(events, ConsentEvent(c, row.Id, h.Consent))
	}

	hasSelfie := slices.ContainsFunc(h.Files, func(f File) bool { return f.Slot == state.SlotSelfie })
	if !h.Attended {
		hasClaimed, err := s.HasClaimed(c, row)
		isRetake := hasSelfie && state.EvidenceIn(row, state.SlotSelfie) != nil
		if err == nil && hasClaimed && isRetake { // the earlier claim would cover it
			err = problem.New(problem.BadValue, "confirm that you saw this selfie being taken, too").WithField("attended").
				WithAdvice("if you did not, take another one while the customer is with you")
		}
		return events, err
	}
	if !hasSelfie && !state.HasSelfieFrom(row, c.Client) {
		return nil, othersSelfieError()
	}
	attended, err := s.attendanceEvent(c, row)
	return append(events, attended), err
}

func othersSelfieError() error {
	return problem.New(problem.BadValue, "you can only vouch for a selfie that you upload").WithField("attended").
		WithAdvice("take a new selfie, or remove the tick")
}

// handInOneByOne serves a cluster whose upgrade is not finalised. The attendance comes last, so that it is never on record
// without its selfie.
func (s *Service) handInOneByOne(ctx context.Context, c access.Caller, row *command.Session, h Handover) error {
	if h.Consent != nil {
		p := &command.ChangeTicket{Session: row.Id, Consent: h.Consent}
		if _, err := s.store.Propose(ctx, c, command.Type_CHANGE_TICKET, p, nil, ConsentEvent(c, row.Id, h.Consent)); err != nil {
			return err
		}
	}
	for _, f := range h.Files {
		if _, err := s.Put(ctx, c, f.upload(row.Id)); err != nil {
			return err
		}
	}
	if h.Attended {
		return s.Attend(ctx, c, row.Id)
	}
	return nil
}

func (f File) upload(session string) Upload {
	return Upload{Session: session, Slot: f.Slot, Body: bytes.NewReader(f.Data), Chip: f.Chip}
}
