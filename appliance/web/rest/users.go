package rest

import (
	"net/http"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
)

func rolesFromRequest(all []api.Role) []access.Role {
	out := make([]access.Role, len(all))
	for i, r := range all {
		out[i] = access.Role(r)
	}
	return out
}

func userResponse(u *staff.User) api.User {
	out := api.User{Id: u.Id, Name: ptrOrNil(u.Name), Login: ptrOrNil(u.Login), Roles: []api.Role{}, State: api.UserState(u.State), SignedIn: u.Logins,
		CreatedAt: timeFromNs(u.CreatedNs), CreatedBy: u.CreatedBy, DisabledAt: optionalTime(u.DisabledNs), Branch: ptrOrNil(u.Branch),
		OwnBranch: ptrOrNil(u.OwnBranch)}
	for _, role := range u.Roles {
		out.Roles = append(out.Roles, api.Role(role))
	}
	if u.Link != "" {
		out.Link, out.LinkExpiresAt = ptrOrNil(staff.LinkPath+u.Link), optionalTime(u.LinkUntilNs)
	}
	return out
}

// writeUser returns a function that writes a user, or passes on the error.
func writeUser(w http.ResponseWriter, code int) func(*staff.User, error) error {
	return func(u *staff.User, err error) error {
		if err != nil {
			return err
		}
		return writeJSON(w, code, userResponse(u))
	}
}

func (s *Server) ListUsers(w http.ResponseWriter, r *http.Request, params api.ListUsersParams) {
	s.handle(w, r, func(c access.Caller) error {
		n, err := parseLimit(params.Limit)
		if err != nil {
			return err
		}
		after, err := decodeCursor(params.Cursor)
		if err != nil {
			return err
		}
		rows, err := s.Staff.Users(r.Context(), c, after, n)
		if err != nil {
			return err
		}
		out := api.Users{Users: []api.User{}}
		for _, row := range rows {
			out.Users = append(out.Users, userResponse(row))
		}
		if len(rows) == n {
			out.Next = ptrOrNil(encodeCursor(rows[n-1].Id))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) InviteUser(w http.ResponseWriter, r *http.Request, params api.InviteUserParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.UserRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		return writeUser(w, http.StatusCreated)(s.Staff.Invite(r.Context(), c,
			staff.Invitee{Login: derefString(in.Login), Name: derefString(in.Name), Roles: rolesFromRequest(in.Roles),
				Branch: access.Branch{Label: valueOrZero(in.Branch), Own: valueOrZero(in.OwnBranch)}}, idem))
	})
}

func (s *Server) ChangeUser(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.UserRoles
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return writeUser(w, http.StatusOK)(s.Staff.ChangeRoles(r.Context(), c, id, rolesFromRequest(in.Roles)))
	})
}

func (s *Server) SetUserBranch(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.BranchRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return writeUser(w, http.StatusOK)(s.Staff.ChangeBranch(r.Context(), c, id, in.Branch, in.OwnBranch))
	})
}

func (s *Server) DisableUser(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		return writeUser(w, http.StatusOK)(s.Staff.Disable(r.Context(), c, id))
	})
}

func (s *Server) ResetUser(w http.ResponseWriter, r *http.Request, id string, params api.ResetUserParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r))
		if err != nil {
			return err
		}
		return writeUser(w, http.StatusOK)(s.Staff.Reset(r.Context(), c, id, idem))
	})
}

func (s *Server) SignOutUser(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		return writeUser(w, http.StatusOK)(s.Staff.EndLogins(r.Context(), c, id))
	})
}

func writeProvider(w http.ResponseWriter) func(*command.Provider, error) error {
	return func(p *command.Provider, err error) error {
		if err != nil {
			return err
		}
		out := api.Provider{Name: p.Name, Issuer: p.Issuer, Client: p.Client, HasSecret: len(p.Secret) > 0, Authority: ptrOrNil(p.Authority), Claim: p.Claim,
			Groups: []api.ProviderGroup{}, CreatedAt: timeFromNs(p.CreatedNs), CreatedBy: p.CreatedBy, FormPost: ptrOrNil(p.FormPost)}
		if len(p.Scopes) > 0 {
			out.Scopes = &p.Scopes
		}
		for _, g := range p.Groups {
			out.Groups = append(out.Groups, api.ProviderGroup{Name: g.Name, Role: api.Role(g.Role)})
		}
		return writeJSON(w, http.StatusOK, out)
	}
}

func (s *Server) GetProvider(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error { return writeProvider(w)(s.Staff.Provider(r.Context(), c)) })
}

func (s *Server) SetProvider(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ProviderRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return writeProvider(w)(s.Staff.SetProvider(r.Context(), c, providerSettings(in)))
	})
}

func providerSettings(in api.ProviderRequest) staff.ProviderSettings {
	n := staff.ProviderSettings{Name: derefString(in.Name), Issuer: in.Issuer, Client: in.Client, Secret: in.Secret,
		Authority: derefString(in.Authority), Claim: derefString(in.Claim), FormPost: in.FormPost != nil && *in.FormPost}
	if in.Scopes != nil {
		n.Scopes = *in.Scopes
	}
	for _, g := range in.Groups {
		n.Groups = append(n.Groups, &command.Group{Name: g.Name, Role: string(g.Role)})
	}
	return n
}

func (s *Server) CheckProvider(w http.ResponseWriter, r *http.Request, params api.CheckProviderParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ProviderRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		found, err := s.Staff.CheckProvider(r.Context(), c, providerSettings(in), "https://"+r.Host, idem)
		if err != nil {
			return err
		}
		out := api.ProviderCheck{Passed: found.Passed(), Findings: []api.ProviderFinding{}}
		for _, f := range found {
			out.Findings = append(out.Findings, api.ProviderFinding(f))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) RemoveProvider(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error { return writeProvider(w)(s.Staff.RemoveProvider(r.Context(), c)) })
}
