package state

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file has the ways off a person's record. None of them puts an older face or name back.

// Answers to the question what the earlier holder of a reference or a document was.
const (
	EarlierSamePerson = "same_person"
	EarlierMistake    = "mistake"
	EarlierImpostor   = "impostor"
	earlierUnknown    = "unknown"
)

// EarlierHolderAnswers returns what a voter can say about an earlier holder.
func EarlierHolderAnswers() []string {
	return []string{EarlierSamePerson, EarlierMistake, EarlierImpostor}
}

// StepReasonReplaced is the reason of the step that reopens the approval of an earlier holder.
const StepReasonReplaced = "replaced"

// earlierHolderOf returns what the approving votes agree on, or earlierUnknown. If one says impostor and the other mistake, both
// say that it was not the customer.
func earlierHolderOf(votes []*command.Step) string {
	var answers []string
	for _, vote := range votes {
		if vote.Outcome == Approved {
			answers = append(answers, cmp.Or(vote.EarlierHolder, earlierUnknown))
		}
	}
	slices.Sort(answers)
	answers = slices.Compact(answers)

	switch {
	case len(answers) == 1:
		return answers[0]
	case slices.Equal(answers, []string{EarlierImpostor, EarlierMistake}):
		return EarlierMistake
	}
	return earlierUnknown
}

// recordRejection revokes what a session has brought, if its case has rejected it as fraud or error.
func (a *applier) recordRejection(s *command.Session, c *command.Case) error {
	votes := Votes(c)
	if len(votes) == 0 || !revokesIdentity(votes[len(votes)-1].Reason) {
		return nil
	}
	if !IsOnFile(s) && !s.Past.GetApproved() { // it has brought nothing
		return nil
	}
	return a.revokeEntries(s, countVotes(votes, Rejected))
}

// revokeEntries revokes what a session has brought, and opens a case for the approvals that rest on its face.
func (a *applier) revokeEntries(s *command.Session, people uint32) error {
	var resting []string
	if err := a.changeRecord(s, func(r *Record) { resting = r.Revoke(s.Id, people) }); err != nil {
		return err
	}
	return a.Question(resting)
}

// Question opens one case for those of a person's sessions that are approved. If a finding has opened one for another of them, they
// follow that.
func (a *applier) Question(ids []string) error {
	var approved []*command.Session
	var leader *command.Case
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		s, err := a.loadLiveSession(id)
		if err != nil {
			return err
		}
		if s != nil && IsCleared(s) && len(approved) < MaxHeld {
			approved = append(approved, s)
		}

		c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, id))
		if err != nil {
			return err
		}
		isReached := c.GetState() == CaseOpen && c.Desk == QueueCompliance && slices.Contains(c.Reasons, ReasonSharedFinding)
		if isReached && s != nil && !a.standsAlone(s) {
			leader = c
		}
	}
	if len(approved) == 0 {
		return a.markDisputed(ids)
	}

	// Approving a case accepts its revoked sessions anew, so one of those must lead it. Otherwise the voters would see one face, and
	// put another on file.
	record, err := LoadRecord(a, a.Tenant, approved[0].Subject)
	if err != nil {
		return err
	}
	isRevoked := func(s *command.Session) bool { return record.IsRevoked(s.Id) }
	revoked := slices.DeleteFunc(slices.Clone(approved), func(s *command.Session) bool { return !isRevoked(s) })
	if len(revoked) > 0 && !record.IsRevoked(leader.GetSession()) {
		leader = nil
	}
	approved = append(slices.DeleteFunc(approved, isRevoked), revoked...) // the last one leads

	triage := &command.Triage{Priority: 2, WithinNs: int64(defaultReviewTime)}
	return cmp.Or(a.holdApproved(approved, leader, &command.FollowUp{Reason: ReasonSharedFinding, Triage: triage}), a.markDisputed(ids))
}

// dispute revokes what a session has brought and gives it a case, in which it must be accepted anew.
func (a *applier) dispute(s *command.Session) error {
	var resting []string
	if err := a.changeRecord(s, func(r *Record) { resting = r.Revoke(s.Id, 1) }); err != nil {
		return err
	}
	return a.Question(append(resting, s.Id))
}

// settleEarlierHolders applies what the voters of a case have said about the sessions that its approval has displaced.
func (a *applier) settleEarlierHolders(c *command.Case, earlier []string) error {
	answer := earlierHolderOf(Votes(c))
	if answer == EarlierSamePerson {
		return nil
	}

	own := LinkedSubjects(a, c.Tenant, c.Subject)
	for _, id := range earlier {
		s, err := a.loadLiveSession(id)
		if err != nil {
			return err
		}
		if s == nil {
			continue
		}

		isOwn := slices.Contains(own, s.Subject)
		switch {
		case answer != earlierUnknown && !IsMonitoring(s):
			err = a.rejectEarlierHolder(s, c, answer, isOwn)
		case !isOwn:
			err = a.dispute(s)
		case answer != earlierUnknown: // the archive's photograph was wrong
			err = cmp.Or(a.dropImportedFace(s), a.SaveSession(s))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rejectEarlierHolder rejects a session with the votes that have approved another holder. If it is in review for a reason of its
// own, that case stays.
func (a *applier) rejectEarlierHolder(s *command.Session, by *command.Case, answer string, isOwn bool) error {
	if isOwn && s.Marks != nil {
		s.Marks.OtherFace = true // so its alerts and findings are a stranger's
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return err
	}
	if HasUndecidedCase(s) {
		a.touchCase(touchedCase{tenant: s.Tenant, subject: s.Subject})
		hasOwnReason := slices.ContainsFunc(c.GetReasons(), func(code string) bool { return code != ReasonLocked })
		if !hasCustomerCases(a) || hasOwnReason || s.State != InReview {
			return errors.Join(a.SaveSession(s), a.revokeEntries(s, twoPeople))
		}
	}
	if c.GetState() == CaseOpen {
		if err := a.dequeueCase(c); err != nil {
			return err
		}
	}

	if c == nil {
		c = &command.Case{
			Tenant:   s.Tenant,
			Session:  s.Id,
			Subject:  s.Subject,
			Triage:   proto.CloneOf(by.Triage),
			Reasons:  []string{ReasonDoubted},
			OpenedNs: by.OpenedNs,
			DueNs:    by.DueNs,
		}
	}
	c.Desk = QueueCompliance
	c.Follows = ""
	c.Separate = false

	reason := ReasonNotEstablished
	if answer == EarlierImpostor {
		reason = ReasonOtherPerson
	}
	a.addStep(c, &command.Step{Action: StepReopen, Reason: StepReasonReplaced})
	for _, vote := range Votes(by) {
		if vote.Outcome == Approved {
			c.Steps = append(c.Steps, &command.Step{
				Action:   StepDecide,
				By:       vote.By,
				AtNs:     vote.AtNs,
				Outcome:  Rejected,
				Reason:   reason,
				Location: vote.Location,
			})
		}
	}

	e := a.followerEvent(audit.ReviewSettle, c, by)
	e.Reason = reason
	e.Facts["outcome"] = Rejected
	a.Events = append(a.Events, e)
	if err := errors.Join(a.demoteToApplicant(s), a.restoreDeadlines(s)); err != nil {
		return err
	}
	return a.finishCase(c, s, Rejected)
}

// separateRecord takes from a subject's record what rests on a link that has just been undone. It disputes what was accepted only
// because of that link.
func (a *applier) separateRecord(tenant, subject string) error {
	if !KeepsRecords(a, tenant) {
		return nil
	}
	record, err := LoadRecord(a, tenant, subject)
	if err != nil {
		return err
	}

	var disputed []string
	tainted := map[string]bool{} // by subject: its later entries were compared with that one
	for _, e := range record.Entries {
		if e.RestsOnLink && IsLive(e) {
			tainted[e.Subject] = true
		}
		if tainted[e.Subject] && e.RevokedBy == 0 && !e.FromFile {
			e.RevokedBy = 1
			record.disownName(e)
			disputed = append(disputed, e.Session)
		}
	}
	if len(record.Entries) > 0 { // its name may have been the other customer's first
		record.Entries[0].Names = true
	}
	record.findFaceSources()
	return cmp.Or(a.SaveRecord(record), a.Question(disputed))
}

// disownName lets the earlier name stand against a disputed entry, which has never had the two people that its change takes.
func (r *Record) disownName(e *command.PersonEntry) {
	earlier := r.Entries[:slices.Index(r.Entries, e)]
	if e.People < twoPeople && slices.ContainsFunc(earlier, IsLive) {
		e.Names = false
	}
}

// findFaceSources gives each face that another person's session has brought its first entry in the record as the source.
func (r *Record) findFaceSources() {
	sources := map[string]string{}
	for _, e := range r.Entries {
		if HasFace(e) && r.Entry(e.FaceFrom) == nil {
			sources[e.FaceFrom] = cmp.Or(sources[e.FaceFrom], e.Session)
			e.FaceFrom = sources[e.FaceFrom]
		}
	}
}

// forgetEntries deletes what a session has brought, together with the session's own data.
func (a *applier) forgetEntries(s *command.Session) error {
	row, err := db.LoadOptional[command.Person](a, table.Persons, table.Key(s.Tenant, s.Subject))
	if row == nil {
		return err
	}

	row.Revision++
	row.Entries = slices.DeleteFunc(row.Entries, func(e *command.PersonEntry) bool { return e.Session == s.Id })
	return a.savePerson(s.Tenant, s.Subject, row)
}
