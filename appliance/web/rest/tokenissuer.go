package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
)

func (s *Server) GetTokenIssuer(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		row, err := s.Tokens.Issuer(c)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, tokenIssuerResponse(row))
	})
}

func (s *Server) SetTokenIssuer(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TokenIssuer
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		row := &command.TokenIssuer{Issuer: in.Issuer, Audience: in.Audience, Claim: derefString(in.Claim), KeysUrl: derefString(in.KeysUrl),
			Keys: derefString(in.Keys), Authority: derefString(in.Authority)}
		for _, m := range in.Roles {
			row.Roles = append(row.Roles, &command.Group{Name: m.Name, Role: string(m.Role)})
		}
		if err := s.Tokens.SetIssuer(r.Context(), c, row); err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, tokenIssuerResponse(row))
	})
}

func (s *Server) RemoveTokenIssuer(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.Tokens.RemoveIssuer(r.Context(), c); err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, tokenIssuerResponse(nil))
	})
}

func tokenIssuerResponse(row *command.TokenIssuer) api.TokenIssuerStatus {
	if row == nil {
		return api.TokenIssuerStatus{}
	}
	out := &api.TokenIssuer{Issuer: row.Issuer, Audience: row.Audience, Claim: &row.Claim, KeysUrl: ptrOrNil(row.KeysUrl),
		Keys: ptrOrNil(row.Keys), Authority: ptrOrNil(row.Authority)}
	for _, m := range row.Roles {
		out.Roles = append(out.Roles, api.ProviderGroup{Name: m.Name, Role: api.Role(m.Role)})
	}
	return api.TokenIssuerStatus{Issuer: out, CreatedAt: optionalTime(row.CreatedNs), CreatedBy: ptrOrNil(row.CreatedBy)}
}
