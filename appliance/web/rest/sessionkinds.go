package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/id"
)

// checkKind checks that a request has the fields that its kind needs, and none that it cannot use.
func checkKind(in api.SessionRequest) error {
	bad := func(field, text string) error { return problem.New(problem.BadValue, "%s", text).WithField(field) }
	switch reauthenticates := in.Kind == api.SessionKindReauthentication; {
	case !in.Kind.Valid():
		return bad("kind", "kind must be identity, reauthentication or document")
	case !reauthenticates && in.Subject != nil:
		return bad("subject", "subject is only for the kind reauthentication; use subject_ref")
	case !reauthenticates:
	case (in.Subject == nil) == (in.SubjectRef == nil):
		return bad("subject_ref", "a re-authentication must name the customer, by either subject_ref or subject")
	case in.Subject != nil && id.Check(id.Subject, *in.Subject) != nil:
		return bad("subject", "subject must be the id of a subject")
	case in.Expected != nil:
		return bad("expected", "a re-authentication has no document to compare with an expected identity")
	}
	return nil
}

func (s *Server) CancelSession(w http.ResponseWriter, r *http.Request, id api.SessionID) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		ended, err := s.Sessions.Cancel(r.Context(), c, id)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, s.withAuditHead(c, sessionResponse(ended, s.responseOptionsFor(r))))
	})
}

func (s *Server) UnlockSubject(w http.ResponseWriter, r *http.Request, id api.SubjectID) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		if err := s.Sessions.Unlock(r.Context(), c, id); err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, api.Unlocked{Subject: id})
	})
}
