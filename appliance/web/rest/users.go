package rest

import (
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func userResponse(u *staff.User) api.User {
	out := api.User{Id: u.Id, Name: opt.Of(u.Name), Login: opt.Of(u.Login), Roles: opt.Strings[api.Role](u.Roles),
		State: api.UserState(u.State), SignedIn: u.Logins,
		CreatedAt: timeFromNs(u.CreatedNs), CreatedBy: u.CreatedBy, DisabledAt: opt.Time(u.DisabledNs), Branch: opt.Of(u.Branch),
		OwnBranch: opt.Of(u.OwnBranch), DeletionProposedBy: opt.Of(u.Deletion.GetBy().GetId()), DeletedAt: opt.Time(u.DeletedNs)}
	if u.Link != "" {
		out.Link, out.LinkExpiresAt = opt.Of(staff.LinkPath+u.Link), opt.Time(u.LinkUntilNs)
	}
	return out
}

// userResult converts the result of a change to a user.
func userResult(u *staff.User, err error) (*api.User, error) {
	if err != nil {
		return nil, err
	}
	return new(userResponse(u)), nil
}

func (s *Server) listUsers(r *request, params api.ListUsersParams) (*api.Users, error) {
	after, n, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	tags, err := r.readTags(state.ObjectUser)
	if err != nil {
		return nil, err
	}
	all, err := s.Staff.Users(r.ctx, r.who, after, n)
	users := convertAll(all, userResponse)
	for i, u := range users {
		users[i].Etag = tags[u.Id]
	}
	return &api.Users{Users: users, Next: nextPage(all, n, (*staff.User).GetId)}, err
}

func (s *Server) inviteUser(r *request, in api.UserRequest) (*api.User, error) {
	return userResult(s.Staff.Invite(r.ctx, r.who, staff.Invitee{Login: opt.Value(in.Login), Name: opt.Value(in.Name),
		Roles: opt.Strings[access.Role](in.Roles), Branch: access.Branch{Label: opt.Value(in.Branch), Own: opt.Value(in.OwnBranch)}}, r.idem))
}

func (s *Server) changeUser(r *request, id string, in api.UserRoles) (*api.User, error) {
	return userResult(s.Staff.ChangeRoles(r.ctx, r.who, id, opt.Strings[access.Role](in.Roles)))
}

func (s *Server) setUserBranch(r *request, id string, in api.BranchRequest) (*api.User, error) {
	return userResult(s.Staff.ChangeBranch(r.ctx, r.who, id, in.Branch, in.OwnBranch))
}

func (s *Server) disableUser(r *request, id string) (*api.User, error) {
	return userResult(s.Staff.Disable(r.ctx, r.who, id))
}

func (s *Server) resetUser(r *request, id string) (*api.User, error) {
	return userResult(s.Staff.Reset(r.ctx, r.who, id, r.idem))
}

func (s *Server) signOutUser(r *request, id string) (*api.User, error) {
	return userResult(s.Staff.EndLogins(r.ctx, r.who, id))
}

func providerResult(p *command.Provider, err error) (*api.Provider, error) {
	if err != nil {
		return nil, err
	}
	return &api.Provider{Name: p.Name, Issuer: p.Issuer, Client: p.Client, HasSecret: len(p.Secret) > 0, Authority: opt.Of(p.Authority), Claim: p.Claim,
		Scopes: opt.Slice(p.Scopes), Groups: convertAll(p.Groups, groupResponse), CreatedAt: timeFromNs(p.CreatedNs), CreatedBy: p.CreatedBy,
		FormPost: opt.Of(p.FormPost)}, nil
}

func groupResponse(g *command.Group) api.ProviderGroup {
	return api.ProviderGroup{Name: g.Name, Role: api.Role(g.Role)}
}

func groupFromRequest(g api.ProviderGroup) *command.Group {
	return &command.Group{Name: g.Name, Role: string(g.Role)}
}

func (s *Server) getProvider(r *request) (*api.Provider, error) {
	return providerResult(s.Staff.Provider(r.ctx, r.who))
}

func (s *Server) setProvider(r *request, in api.ProviderRequest) (*api.Provider, error) {
	return providerResult(s.Staff.SetProvider(r.ctx, r.who, providerSettings(in)))
}

func providerSettings(in api.ProviderRequest) staff.ProviderSettings {
	return staff.ProviderSettings{Name: opt.Value(in.Name), Issuer: in.Issuer, Client: in.Client, Secret: in.Secret, Authority: opt.Value(in.Authority),
		Claim: opt.Value(in.Claim), FormPost: opt.Value(in.FormPost), Scopes: opt.Value(in.Scopes), Groups: convertAll(in.Groups, groupFromRequest)}
}

func (s *Server) checkProvider(r *request, in api.ProviderRequest) (*api.ProviderCheck, error) {
	found, err := s.Staff.CheckProvider(r.ctx, r.who, providerSettings(in), "https://"+r.Host, r.idem)
	if err != nil {
		return nil, err
	}
	out := api.ProviderCheck{Passed: found.Passed(), Findings: []api.ProviderFinding{}}
	for _, f := range found {
		out.Findings = append(out.Findings, api.ProviderFinding(f))
	}
	return &out, nil
}

func (s *Server) removeProvider(r *request) (*api.Provider, error) {
	return providerResult(s.Staff.RemoveProvider(r.ctx, r.who))
}

func (s *Server) deleteUser(r *request, id string, in api.DeletionStep) (*api.User, error) {
	return userResult(s.Staff.Delete(r.ctx, r.who, id, in.Step, r.idem))
}
