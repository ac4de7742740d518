package staff

import "time"

// ReadingTTL is how long after a code or passkey a user who stays active may read personal data.
const ReadingTTL = time.Hour

// MayRead reports whether a login may read personal data without a new code or passkey. activity is the browser's
// latest ticket from NoteActivity.
func (s *Service) MayRead(l *Login, activity string) bool {
	if l.HasRecentStepUp(s.Now()) {
		return true
	}
	var login []byte
	hash := l.pass.hash()
	return s.Now().Sub(l.Strong) < ReadingTTL && s.openTicket(ticketActivity, activity, &login) && string(login) == string(hash[:])
}

// NoteActivity returns a ticket that lets a login go on reading for StepUpTTL, on any node. It returns "" if the login
// may not read now, so that whoever finds an unattended browser cannot revive it, or if the tenant's key is unavailable.
func (s *Service) NoteActivity(l *Login, previous string) string {
	t, err := s.tenant(l.pass.tenant)
	if err != nil || !s.MayRead(l, previous) {
		return ""
	}
	hash := l.pass.hash()
	next, err := s.sealTicket(t, ticketActivity, StepUpTTL, hash[:])
	if err != nil {
		return ""
	}
	return next
}
