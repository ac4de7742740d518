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

// This file has the rules by which the versions 5 to 8 join a person's cases about hits, also those of applications, and give each
// follower copies of the votes. case_customer.go has replaced them.

// sinceComparedFollowers is the version from which a rejection too covers only the followers that its command names.
const sinceComparedFollowers = 8

// migrateCase gives the applications that version 8 has joined their own cases, and merges the cases of a customer.
func (a *applier) migrateCase(tenant, subject string) error {
	all, err := loadCasesOfPerson(a, tenant, subject)
	if err != nil || !slices.ContainsFunc(all, func(c *command.Case) bool { return c.State != CaseDecided }) {
		return err
	}

	for _, c := range all {
		if err := a.markAppeal(c); err != nil {
			return err
		}
	}

	defer func(was bool) { a.isQuiet = was }(a.isQuiet)
	a.isQuiet = false // the bank must hear of an approval that goes to review
	return a.settleCase(touchedCase{tenant: tenant, subject: subject})
}

// markAppeal notes that the approval of a session does not stand, if version 8 has reopened its rejection.
func (a *applier) markAppeal(c *command.Case) error {
	one, err := loadApproval(a, c.Tenant, c.Session)
	if err != nil || !HasUndecidedCase(one.Session) || one.Past == nil || one.Past.Rejected || !one.isAppealed() {
		return err
	}
	one.Past.Rejected = true
	return a.SaveSession(one.Session)
}

// mayFollow reports whether a case can be decided through another: it is only about hits, and nobody has begun
// to work on it. A case with doubts of its own, such as a forged document, needs its own review.
func (a *applier) mayFollow(c *command.Case) (bool, error) {
	if c.State != CaseOpen || a.isClaimed(c) || hasReviewStarted(c) {
		return false, nil
	}
	return isOnlyAboutHits(a, c)
}

// joinCases makes as many as possible of the cases about the hits of s's person follow one of them. The leader is
// a case that cannot follow, or else the oldest.
func (a *applier) joinCases(s *command.Session) error {
	if hasCustomerCases(a) {
		if ApprovalStands(s) {
			a.touchCase(touchedCase{tenant: s.Tenant, subject: s.Subject})
		}
		return nil
	}
	if rule.IsLegacy(a, sinceJoinedCases) || a.standsAlone(s) {
		return nil
	}
	c, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if errors.Is(err, ErrNotFound) || (err == nil && !isUndecidedHitCase(c)) {
		return nil
	}
	if err != nil {
		return err
	}
	// Test tenants delete single sessions, and simulate reviewers who expect a case for each.
	if t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(s.Tenant)); err != nil || t.Test != "" {
		return err
	}
	all, err := loadCasesOfPerson(a, s.Tenant, s.Subject)
	if err != nil {
		return err
	}
	slices.SortStableFunc(all, func(x, y *command.Case) int { return cmp.Compare(x.OpenedNs, y.OpenedNs) })
	var fixed, free, joined []*command.Case
	for _, c := range all {
		if c.State == CaseJoined {
			joined = append(joined, c)
		} else if isUndecidedHitCase(c) && !a.caseStandsAlone(c) {
			may, err := a.mayFollow(c)
			if err != nil {
				return err
			}
			if may {
				free = append(free, c)
			} else {
				fixed = append(fixed, c)
			}
		}
	}
	if len(fixed)+len(free) == 0 { // new pictures have ended a contest, and the stored session does not say so yet
		return nil
	}
	leader := slices.Concat(fixed, free)[0]
	free = slices.DeleteFunc(free, func(c *command.Case) bool { return c == leader })
	for _, c := range free[:min(len(free), max(0, maxFollowers-len(joined)))] {
		if err := a.dequeueCase(c); err != nil {
			return err
		}
		followers := slices.DeleteFunc(slices.Clone(joined), func(f *command.Case) bool { return f.Follows != c.Session })
		if err := a.follow(leader, append(followers, c)); err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) caseStandsAlone(c *command.Case) bool {
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(c.Tenant, c.Session))
	return err == nil && a.standsAlone(s) // the next use of the row reports the error
}

func isUndecidedHitCase(c *command.Case) bool {
	return (c.State == CaseOpen || c.State == CaseWaiting) && c.Desk == QueueCompliance && slices.ContainsFunc(c.Reasons, IsHitReason)
}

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
		isApproval := IsCleared(s) && !IsReauthentication(s)
		if id == c.Session || (!isApproval && s.State != InReview) {
			continue
		}
		f, err := db.Load[command.Case](a, table.Cases, table.Key(c.Tenant, id))
		if errors.Is(err, ErrNotFound) {
			f, err = &command.Case{
				Tenant:   s.Tenant,
				Session:  id,
				Subject:  s.Subject,
				State:    CaseDecided,
				Triage:   proto.CloneOf(c.Triage),
				Reasons:  s.Reasons,
				OpenedNs: c.OpenedNs,
				DueNs:    c.DueNs,
			}, nil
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
		f.Steps = append(f.Steps, &command.Step{
			Action:   StepDecide,
			By:       vote.By,
			AtNs:     vote.AtNs,
			Outcome:  vote.Outcome,
			Reason:   vote.Reason,
			Location: vote.Location,
			Weighed:  vote.Weighed,
		})
	}
	f.State = CaseDecided
	f.Follows = leader.Session
	f.Desk = QueueCompliance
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
	if rule.IsLegacy(a, sinceJoinedCases) || hasCustomerCases(a) {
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

// withoutRivals leaves out the followers on the other side of a disputed case. Rejecting what was revoked says nothing against the
// approvals that it has contradicted, nor the other way round.
func (a *applier) withoutRivals(c *command.Case, followers []*command.Case) ([]*command.Case, error) {
	record, err := LoadRecord(a, c.Tenant, c.Subject)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(followers, func(f *command.Case) bool { return record.IsRevoked(f.Session) != record.IsRevoked(c.Session) }), nil
}

// standsAlone reports whether the case of a session must neither lead nor follow others. A re-authentication has no alerts of
// its own to decide, clearing a rejected customer's alert must not approve them, and one decision is about one person.
func (a *applier) standsAlone(s *command.Session) bool {
	return IsReauthentication(s) || s.Past.GetRejected() || a.isContested(s)
}
