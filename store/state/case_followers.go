package state

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file has what becomes of the cases that follow another (case_join.go) once that is decided, released or reopened.

// sinceComparedFollowers is the version from which a rejection too covers only the followers that its command names.
const sinceComparedFollowers = 8

// ReasonListed is the reviewer's reason for rejecting a person whom a screening list names.
const ReasonListed = "listed"

// deadlinePromote is the kind of deadline at which an approved follower's face moves to the customers.
const deadlinePromote = "promote"

// concludeWithFollowers concludes a case with the reviewers' decision, and settles the person's other sessions.
// An approval covers the followers that the proposer has checked. A rejection covers them if the case was
// only about hits; otherwise it says nothing about them. A rejection as listed covers the whole person.
func (a *applier) concludeWithFollowers(c *command.Case, p *command.DecideCase) error {
	if rule.IsLegacy(a, sinceJoinedCases) || c.Desk != QueueCompliance {
		return a.concludeCase(c, p.Outcome)
	}
	covered, err := loadFollowers(a, c)
	if err != nil {
		return err
	}
	if p.Outcome == Approved || !rule.IsLegacy(a, sinceComparedFollowers) {
		covered = slices.DeleteFunc(covered, func(f *command.Case) bool { return !slices.Contains(p.Followers, f.Session) })
	}
	if covered, err = a.withoutVotersOwn(c, covered); err != nil {
		return err
	}
	onlyHits, err := isOnlyAboutHits(a, c)
	switch {
	case err != nil, p.Outcome == Approved:
	case p.Reason == ReasonListed:
		covered, err = a.unrejectedCases(c, p.Followers)
	case !onlyHits:
		covered = nil
	case c.Disputed:
		covered, err = a.withoutRivals(c, covered)
	}
	if err != nil {
		return err
	}
	for _, f := range covered {
		if err := a.settleFollower(f, c, p); err != nil {
			return err
		}
	}
	return a.concludeCase(c, p.Outcome)
}

// unrejectedCases returns a case for each other session of c's person that is approved or in review. For an
// approved session that had none, it makes one, to hold the decision. It leaves out a contested applicant, and one who follows c
// and is not among those that the proposer has found to be the same person.
func (a *applier) unrejectedCases(c *command.Case, same []string) (all []*command.Case, err error) {
	if is, err := a.mayBeAboutStranger(c); is || err != nil {
		return nil, err
	}
	for _, id := range SessionsOfPerson(a, c.Tenant, c.Subject) {
		s, err := db.Load[command.Session](a, table.Sessions, table.Key(c.Tenant, id))
		if err != nil {
			return nil, db.CorruptRowError(table.Sessions, table.Key(c.Tenant, id), err)
		}
		if id == c.Session || (!IsCleared(s) || IsReauthentication(s)) && s.State != InReview {
			continue
		}
		f, err := db.Load[command.Case](a, table.Cases, table.Key(c.Tenant, id))
		if errors.Is(err, ErrNotFound) {
			f, err = &command.Case{Tenant: s.Tenant, Session: id, Subject: s.Subject, State: CaseDecided, Triage: proto.CloneOf(c.Triage),
				Reasons: s.Reasons, OpenedNs: c.OpenedNs, DueNs: c.DueNs}, nil
		}
		if err != nil {
			return nil, err
		}
		isRival := f.State == CaseJoined && f.Follows == c.Session && !IsOnFile(s) && !slices.Contains(same, id)
		if (isRival && !rule.IsLegacy(a, sinceComparedFollowers)) || a.isContested(s) {
			continue
		}
		if f.State == CaseOpen {
			onlyHits, err := isOnlyAboutHits(a, f)
			if err != nil {
				return nil, err
			}
			f.Separate = !onlyHits || hasReviewStarted(f)
		} else if f.State == CaseDecided {
			f.Separate = s.State == InReview // a session of 0.2.0 whose case was not opened yet
		}
		all = append(all, f)
	}
	// Those that follow come first, so that the limit never leaves one whose leader is settled.
	slices.SortStableFunc(all, func(x, y *command.Case) int { return cmp.Compare(followsRank(x), followsRank(y)) })
	return all[:min(len(all), 2*maxFollowers)], nil
}

func followsRank(c *command.Case) int {
	if c.State == CaseJoined {
		return 0
	}
	return 1
}

// settleFollower gives a case the decision of its leader, with copies of the votes.
func (a *applier) settleFollower(f, leader *command.Case, p *command.DecideCase) error {
	k := table.Key(f.Tenant, f.Session)
	s, err := db.Load[command.Session](a, table.Sessions, k)
	if err != nil {
		return db.CorruptRowError(table.Sessions, k, err)
	}
	if f.State == CaseOpen {
		if err := a.dequeueCase(f); err != nil {
			return err
		}
	}
	a.revealVotes(f)
	if len(Votes(f)) > 0 { // they were about something else
		a.addStep(f, &command.Step{Action: StepReopen, Reason: listChanged})
	}
	for _, vote := range Votes(leader) { // without the notes, which are sealed for the leader
		f.Steps = append(f.Steps, &command.Step{Action: StepDecide, By: vote.By, AtNs: vote.AtNs, Outcome: vote.Outcome, Reason: vote.Reason,
			Location: vote.Location, Weighed: vote.Weighed})
	}
	f.State, f.Follows, f.Desk = CaseDecided, leader.Session, QueueCompliance
	if p.Outcome == Approved { // an entry can enrol one customer, so a TICK moves the face
		if a.Get(table.Templates, k) != nil {
			a.Put(table.Deadlines, rule.DeadlineKey(a.ProposedAtNs, deadlinePromote, s), nil)
		}
	} else if err := errors.Join(a.demoteToApplicant(s), a.restoreDeadlines(s)); err != nil {
		return err
	}
	e := a.followerEvent(audit.ReviewSettle, f, leader)
	e.Reason, e.Facts["outcome"] = p.Reason, p.Outcome
	e.Facts = p.Location.Value().AddTo(e.Facts)
	a.Events = append(a.Events, e)
	return a.finishCase(f, s, p.Outcome)
}

// releaseFollowers queues the first of the cases that still wait for c, and makes the others follow that one.
func (a *applier) releaseFollowers(c *command.Case) error {
	if rule.IsLegacy(a, sinceJoinedCases) {
		return nil
	}
	waiting, err := loadFollowers(a, c)
	if err != nil || len(waiting) == 0 {
		return err
	}
	if err := a.queueAlone(waiting[0]); err != nil {
		return err
	}
	return a.follow(waiting[0], waiting[1:])
}

// queueAlone queues a case that has followed another.
func (a *applier) queueAlone(c *command.Case) error {
	c.Follows, c.Separate = "", false
	if err := a.startReview(c); err != nil {
		return err
	}
	return a.logCaseEvent(c.Tenant, caseOpenedEvent(c, a.DeriveEventID(0), "released"))
}

// reopenFollowers revokes the decision that other sessions got from c, which is being reopened. It must be called
// while c is still decided.
func (a *applier) reopenFollowers(c *command.Case) error {
	if rule.IsLegacy(a, sinceJoinedCases) {
		return nil
	}
	settled, err := loadFollowers(a, c)
	if err != nil {
		return err
	}
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(c.Tenant))
	if err != nil {
		return err
	}
	c.Follows, c.Separate = "", false
	for _, f := range settled[:min(len(settled), 2*maxFollowers)] {
		k := table.Key(f.Tenant, f.Session)
		s, err := db.Load[command.Session](a, table.Sessions, k)
		if err != nil {
			return db.CorruptRowError(table.Sessions, k, err)
		}
		if err := a.demoteToApplicant(s); err != nil {
			return err
		}
		a.addStep(f, &command.Step{Action: StepReopen})
		a.guardRejection(f, s)
		if f.Separate || t.Test != "" { // a test tenant may delete the leader's session alone
			err = a.queueAlone(f)
		} else {
			err = a.follow(c, []*command.Case{f})
		}
		if err != nil {
			return err
		}
		s.State, s.Outcome, s.FinishedNs = InReview, InReview, a.ProposedAtNs
		a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
		if err := a.saveAndNotify(s); err != nil {
			return err
		}
	}
	return nil
}

// promoteFollower moves the face of an approved follower to the customers. It keeps the deadline for the next
// TICK if this one has already enrolled a face.
func (a *applier) promoteFollower(row []byte, tenant, session string) error {
	if a.enrolled {
		return nil
	}
	a.Del(table.Deadlines, row)
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(tenant, session))
	if errors.Is(err, ErrNotFound) || err == nil && !hasCustomerFace(s) {
		return nil
	}
	if err != nil {
		return err
	}
	return a.promoteToCustomer(s)
}

// awaitsPromotion reports whether the face of an approved follower is about to move to the customers.
func awaitsPromotion(r db.Reader, s *command.Session) bool {
	return hasCustomerFace(s) && r.Get(table.Deadlines, rule.DeadlineKey(s.FinishedNs, deadlinePromote, s)) != nil
}
