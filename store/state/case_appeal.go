package state

import (
	"cmp"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file has what a won appeal undoes.

// undoRejection ends what the rejection of a session has begun: the blocklist entries that were made from it, or from a session that
// was rejected with it, and the revocation of the approvals that rest on its face. A follow-up then closes the cases that are left.
func (a *applier) undoRejection(appeal caseRow, with []caseRow, blocked []string) error {
	defer func(id string) { a.Answer.Id = id }(a.Answer.Id)
	for _, id := range blocked {
		b, err := db.LoadOptional[command.Blocked](a, table.Blocked, table.Key(a.Tenant, id))
		if err != nil {
			return err
		}
		isItsOwn := slices.ContainsFunc(append(with, appeal), func(row caseRow) bool { return row.Session == b.GetSession() })
		if !isItsOwn || countVotes(Votes(appeal.Case), Approved) < twoPeople {
			continue
		}

		a.Events = append(a.Events, &command.Event{
			Id:         a.DeriveEventID(0),
			Action:     string(audit.BlocklistRemove),
			ObjectType: "blocklist_entry",
			ObjectId:   b.Id,
			Subject:    b.Subject,
			Result:     string(audit.OK),
			Reason:     ReasonAppealed,
		})
		if err := a.UnblockFace(&command.Unblock{Blocked: b.Id}); err != nil {
			return err
		}
	}

	a.requestFollowUp(appeal.Tenant, appeal.Subject)
	record, err := LoadRecord(a, appeal.Tenant, appeal.Subject)
	if err != nil {
		return err
	}
	revoked, err := loadCaseRows(a, appeal.Tenant, appeal.Subject, func(row caseRow) bool {
		return row.isInCustomerCase() && row.isRevoked(record) && !row.isDoubted()
	})
	for _, row := range revoked {
		isRestored, err := a.restoreEntry(row, appeal.session)
		if isRestored {
			err = cmp.Or(err, a.forgetSteps(row), a.saveCase(row.Case))
		}
		if err != nil {
			return err
		}
	}
	return err
}

// restoreEntry puts back what a session in review has lost only together with another, which two people have just accepted again.
// It reports whether the session is on the record now. One that would bring anything else back needs its own decision.
func (a *applier) restoreEntry(row caseRow, accepted *command.Session) (bool, error) {
	record, err := LoadRecord(a, row.Tenant, row.Subject)
	if err != nil {
		return false, err
	}
	e, wasRejected := record.Entry(row.Session), row.session.Past.GetRejected()
	switch {
	case e.GetRevokedBy() == 0, !wasRejected && !row.isRevoked(record):
		return true, nil
	case e.FromFile && !wasRejected:
		return false, nil
	case e.FromFile:
		record.restoreImportedFace(e)
		return true, a.SaveRecord(record)
	}

	again := record.Entry(accepted.Id)
	hasItsFace := e.Face == FaceSelfie && again.GetPeople() == twoPeople && HasFace(again) &&
		slices.ContainsFunc(record.Entries, func(was *command.PersonEntry) bool {
			return was.Session == accepted.Id && was.RevokedBy > 0 && was.FaceFrom == e.FaceFrom
		})
	restsOnIt := hasItsFace && e.RevokedBy < twoPeople && e.ReplacedAs == "" && !e.RestsOnLink
	isOtherSelfie := func(o *command.PersonEntry) bool { return o.Face == FaceSelfie && o.FaceFrom != e.FaceFrom }
	bringsOtherFace := e.Face == FaceSelfie && !hasItsFace && slices.ContainsFunc(record.Faces(), isOtherSelfie)
	bringsNewerName := e.Names && e.Session > accepted.Id
	isTaken := func(document []byte) bool {
		isHeld := slices.ContainsFunc(record.Entries, func(o *command.PersonEntry) bool { return holdsDocument(o, document) })
		isOther := func(subject string) bool { return !slices.Contains(record.subjects, subject) }
		return !isHeld && slices.ContainsFunc(loadSharers(a, row.Tenant, document), isOther)
	}
	if (!restsOnIt && !wasRejected) || bringsOtherFace || bringsNewerName || slices.ContainsFunc(e.Documents, isTaken) {
		return false, nil
	}

	e.RevokedBy = 0
	if hasItsFace {
		e.FaceFrom = again.FaceFrom
	}
	row.Disputed = false
	return true, a.SaveRecord(record)
}

// noteReached remembers to whom a blocklist entry has given a case, because nobody can search for its face once it is removed.
func (a *applier) noteReached(entry, session string) error {
	s, err := a.loadLiveSession(session)
	if s == nil {
		return err
	}
	b, err := db.LoadOptional[command.Blocked](a, table.Blocked, table.Key(a.Tenant, entry))
	switch {
	case b == nil: // it was removed meanwhile
		a.requestFollowUp(s.Tenant, s.Subject)
		return err
	case slices.Contains(b.Reached, s.Subject):
		return nil
	}
	b.Reached = append(b.Reached, s.Subject)
	return a.Store(table.Blocked, table.Key(a.Tenant, entry), b)
}

// releaseReached asks for the follow-ups that close the cases of a blocklist entry that is being removed. Version 8 has not noted
// whom it has reached, but the customer from whose session it was made is the likely one.
func (a *applier) releaseReached(b *command.Blocked) error {
	if !hasCustomerCases(a) {
		return nil
	}
	for _, subject := range b.Reached {
		a.requestFollowUp(b.Tenant, subject)
	}
	if b.Session == "" {
		return nil
	}
	s, err := a.loadLiveSession(b.Session)
	if s != nil {
		a.requestFollowUp(s.Tenant, s.Subject)
	}
	return err
}
