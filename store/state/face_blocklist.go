package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// BlockedEvidence returns the picture of a blocklist entry, if it has one.
func BlockedEvidence(b *command.Blocked) []*command.Evidence {
	if b.GetPicture() == nil {
		return nil
	}
	return []*command.Evidence{b.Picture}
}

// blockFace enrols a face in the blocklist, under a subject of its own. There is no duplicate search first,
// because a blocked face may be on file any number of times.
func (a *applier) blockFace(p *command.Block) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	b, u := p.Blocked, p.Subject
	if !rule.IsValidName(b.GetId()) || b.Tenant != a.Tenant || !rule.IsValidName(b.Subject) || !isValidTemplate(p.Template, b.Id) {
		return rule.Refuse(Malformed)
	}
	if u.GetId() != b.Subject || u.Tenant != a.Tenant || len(u.Key) == 0 || len(u.Reference)+len(u.Sealed) > 0 || u.ErasedNs != 0 {
		return rule.Refuse(Malformed)
	}
	if err := a.CheckTemplateModels(p.Template); err != nil {
		return err
	}
	k := table.Key(a.Tenant, b.Id)
	// A session with the same id would use the same template row.
	if a.Get(table.Blocked, k) != nil || a.Get(table.Sessions, k) != nil || a.Get(table.Subjects, table.Key(a.Tenant, u.Id)) != nil {
		return rule.Refuse(Exists)
	}
	if b.Session != "" {
		if err := a.checkSourceSession(b.Session); err != nil {
			return err
		}
	}
	if !a.hasCurrentKeyEpoch(u) {
		return rule.Refuse(KeyEnded)
	}
	if err := a.keepBlockedPicture(t, b); err != nil {
		return err
	}
	u.Blocked = b.Id
	if err := a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u); err != nil {
		return err
	}
	if err := a.Store(table.Blocked, k, b); err != nil {
		return err
	}
	a.scheduleLoadTestExpiry(t, b.Id)
	a.requestFollowUp(a.Tenant, u.Id)
	a.Answer.Id = b.Id
	return a.enrolFace(a.Tenant, FaceListBlocklist, u.Id, p.Template)
}

// keepBlockedPicture references the blob of an entry's picture, which makes the nodes replicate it, back it up and export it.
func (a *applier) keepBlockedPicture(t *command.Tenant, b *command.Blocked) error {
	switch e := b.Picture; {
	case e == nil:
		return nil
	case !rule.IsValidName(e.Id) || !rule.IsValidName(e.Blob) || e.Slot != SlotSelfie || e.Stored < 0 || t.Test != "": // a test tenant holds no real files
		return rule.Refuse(Malformed)
	case a.Get(table.Blobs, table.Key(e.Blob)) != nil: // a shared blob would be deleted with its first owner
		return rule.Refuse(Exists)
	}
	a.Put(table.Blobs, table.Key(b.Picture.Blob), table.Key(b.Tenant, b.Id))
	a.Answer.Named = append(a.Answer.Named, b.Picture.Blob)
	return a.addUsage(b.Tenant, b.Picture.Stored)
}

// sinceUnblockedVictims is the version from which the face in a replay cannot be put on the blocklist.
const sinceUnblockedVictims = 9

// checkSourceSession checks that the session a blocked face comes from exists, is not erased, and does not show a victim.
func (a *applier) checkSourceSession(session string) error {
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, session))
	switch {
	case errors.Is(err, ErrNotFound):
		return rule.Refuse(NoSession)
	case err != nil:
		return err
	case s.State == Erased:
		return rule.Refuse(SubjectErased)
	case !a.IsVersionActive(sinceUnblockedVictims):
		return nil
	}
	f, err := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	if err == nil && showsReplay(s, f) {
		return rule.Refuse(ReplayedFace)
	}
	return err
}

// showsReplay reports whether a session's selfie counts as a replay. The word of staff overrules the checks. f is the session's
// finding, or nil.
func showsReplay(s *command.Session, f *command.Finding) bool {
	if f.GetState() == FindingConfirmed {
		return f.Replayed
	}
	return Stands(f) && s.Marks.GetReplayed() && !ProvesPresenter(s)
}

// WouldShowReplay reports whether a session's selfie would count as a replay once a vote has rejected its case. Its face could then
// not be blocked.
func (v *View) WouldShowReplay(c *command.Case, vote *command.Step) (bool, error) {
	s, err := v.Session(c.Tenant, c.Session)
	if err != nil || rule.IsLegacy(v, sinceUnblockedVictims) {
		return false, err
	}
	f, err := v.Finding(s)
	if err != nil {
		return false, err
	}
	votes := []*command.Step{vote}
	if len(Votes(c)) > 0 { // as if they agreed: the answer must not tell a secret vote
		votes = append(votes, vote)
	}
	r := &Ruling{Past: &command.Past{}, Finding: f}
	r.Reject(s, votes, false)
	return showsReplay(s, r.Finding), nil
}

// UnblockFace removes a blocklist entry and erases its subject in the same way as a person's subject.
func (a *applier) UnblockFace(p *command.Unblock) error {
	k := table.Key(a.Tenant, p.Blocked)
	b, err := db.Load[command.Blocked](a, table.Blocked, k)
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoBlocked)
	}
	if err != nil {
		return err
	}
	a.Answer.Id = b.Id
	a.Del(table.Blocked, k)
	if err := a.releaseReached(b); err != nil {
		return err
	}
	if e := b.Picture; e != nil {
		if err := errors.Join(a.releaseBlob(e.Blob), a.addUsage(a.Tenant, -e.Stored)); err != nil {
			return err
		}
	}
	if err := a.unenrolFace(a.Tenant, b.Id); err != nil {
		return err
	}
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, b.Subject))
	if err != nil {
		return db.CorruptRowError(table.Subjects, table.Key(a.Tenant, b.Subject), err)
	}
	return a.EraseSubjectData(u)
}
