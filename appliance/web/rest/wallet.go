package rest

import (
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/person"
)

// getPresentation sends what a wallet has presented.
func (s *Server) getPresentation(r *request, id string) error {
	_, data, err := s.Sessions.Presentation(r.ctx, r.who, id)
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Disposition", `attachment; filename="presentation.json"`)
	s.sendEvidence(r.w, r.who, "application/octet-stream", data)
	return nil
}

func (s *Server) pushStatusLists(r *request) (*api.TrustStore, error) {
	form, release, err := s.ReceiveTrust(r.w, r.Request)
	defer release()
	if err != nil {
		return nil, err
	}
	if form.UIDAI || form.Wallet != "" || len(form.Roots)+len(form.RootSHA256)+len(form.Remove) > 0 {
		return nil, problem.New(problem.UnknownMember, "status lists are sent as parts named file, and with no other")
	}
	return trustResult(s.Trust.PushStatusLists(r.ctx, r.who, form.Files))
}

// signedResponse converts what a record has from a wallet. e may be nil.
func signedResponse(e *person.Entry) *api.SignedAttributes {
	if e == nil {
		return nil
	}
	return &api.SignedAttributes{
		Session:       e.Session,
		Issuer:        e.Document.Issuer,
		BirthPlace:    opt.Of(e.BirthPlace),
		Nationalities: opt.Slice(e.Nationalities),
		Address:       opt.Of(e.Address),
	}
}
