package staff

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// States of a user.
const (
	IsInvited  = "invited" // has no credentials yet
	IsActive   = "active"
	IsDisabled = "disabled"
)

// User is the administrator's view of a user.
type User struct {
	*command.User
	Login, Name string
	State       string
	Logins      int    // browsers that are signed in
	Link        string // invitation link; set only when just created
	// Demo marks an account that the demo's link has created. It signs in without credentials.
	Demo bool
	// Deletion is the proposal to delete the user's personal data, or nil.
	Deletion *command.Proposal
}

// Invitee describes a user to invite.
type Invitee struct {
	Login, Name string // both optional; the user can choose Login later
	Roles       []access.Role
	Branch      access.Branch
}

// checkRoles checks that the caller may grant the roles, and returns them without duplicates.
func checkRoles(c access.Caller, roles []access.Role) (all []string, err error) {
	for _, r := range roles {
		switch {
		case !slices.Contains(access.Roles(), r):
			return nil, problem.New(problem.BadValue, "there is no role %.40q", r).WithField("roles")
		case r == access.PlatformAdmin && !c.HasRole(r):
			return nil, problem.New(problem.Forbidden, "only a platform_admin can grant the platform_admin role").WithField("roles")
		case !slices.Contains(all, string(r)):
			all = append(all, string(r))
		}
	}
	if len(all) == 0 {
		return nil, problem.New(problem.BadValue, "a user needs at least one role").WithField("roles")
	}
	return all, nil
}

// Invite creates a user in the caller's tenant. The result includes the invitation link.
func (s *Service) Invite(ctx context.Context, c access.Caller, n Invitee, idem *proposal.Idempotency) (*User, error) {
	if again, err := proposal.LookupReplay(s.State, c.Client, idem); again != nil || err != nil {
		return s.replayInvitation(c, again, err)
	}
	roles, err := checkRoles(c, n.Roles)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(n.Name+n.Login) == "" { // colleagues and auditors would see only an ID
		return nil, problem.New(problem.BadValue, "a user needs a name, or a name to sign in with").WithField("name")
	}
	t, err := s.tenant(c.Tenant)
	if err != nil {
		return nil, err
	}
	now := s.Now()
	p := &userRecord{User: &command.User{Id: id.New(id.User, now, s.Rand), Tenant: t.Id, Roles: roles, CreatedBy: c.Client, CreatedNs: now.UnixNano()}}
	if p.names.Name, err = checkName("name", n.Name); err != nil {
		return nil, err
	}
	if p.key, err = s.Keys.Tenant(t.Id, t.Key); err != nil {
		return nil, err
	}
	if n.Login != "" {
		if p.names.Login, err = checkLogin(n.Login); err != nil {
			return nil, err
		}
		if p.Login, err = p.key.BlindIndex(loginIndex, []byte(p.names.Login)); err != nil {
			return nil, err
		}
	}
	if err := p.invite(now); err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.UserCreate, "user", p.Id)
	e.Facts = map[string]string{"roles": strings.Join(roles, " ")}
	if err := setBranch(p, n.Branch, e); err != nil {
		return nil, err
	}
	a, err := s.saveUser(ctx, c, p, &userUpdate{SaveUser: &command.SaveUser{}, idem: idem, events: []*command.Event{e}})
	if errors.Is(err, problem.New(problem.Exists, "")) {
		err = nameTakenError()
	}
	if err != nil {
		return nil, err
	}
	return s.userWithLink(c, a.Id) // a call with the same idempotency key may have come first
}

func nameTakenError() error {
	return problem.New(problem.Exists, "this login name is already taken").WithField("login").WithAdvice("choose another name")
}

// replayInvitation returns the response to a request that was already executed.
func (s *Service) replayInvitation(c access.Caller, r *command.Replay, err error) (*User, error) {
	if err != nil {
		return nil, err
	}
	return s.userWithLink(c, r.Id)
}

// userWithLink returns a user together with their invitation link.
func (s *Service) userWithLink(c access.Caller, user string) (*User, error) {
	p, err := s.loadUser(c.Tenant, findByID(c.Tenant, user))
	if err != nil {
		return nil, err
	}
	if err := p.checkManageableBy(c); err != nil { // a request can be repeated after a promotion
		return nil, err
	}
	link, err := p.invitationToken()
	if err != nil {
		return nil, err
	}
	u, err := s.toUser(p)
	switch {
	case err != nil || len(p.External) > 0:
		return u, err
	case s.checkLink(p, link) != nil:
		return nil, problem.New(problem.NotFound, "the link that this request created has since been used or replaced")
	}
	u.Link = link.text()
	return u, nil
}

// getUser returns a user of the caller's tenant.
func (s *Service) getUser(c access.Caller, user string) (*User, error) {
	if id.Check(id.User, user) != nil {
		return nil, proposal.Refusal(state.NoUser)
	}
	p, err := s.loadUser(c.Tenant, findByID(c.Tenant, user))
	if errors.Is(err, state.ErrNotFound) {
		return nil, proposal.Refusal(state.NoUser)
	}
	if err != nil {
		return nil, err
	}
	return s.toUser(p)
}

func (s *Service) toUser(p *userRecord) (*User, error) {
	u := &User{User: p.User, Login: p.names.Login, Name: p.names.Name, State: IsActive}
	u.Demo = p.names.Login == "" && p.CreatedBy == p.Id && len(p.External) == 0
	switch {
	case p.DisabledNs != 0:
		u.State = IsDisabled
	case !p.secrets.hasCredential() && len(p.External) == 0 && !u.Demo:
		u.State = IsInvited
	}
	return u, s.State.View(func(v *state.View) error {
		all, err := v.Logins(p.Tenant, p.Id)
		if u.Logins = len(all); err == nil && p.DisabledNs != 0 {
			u.Deletion, err = v.PendingDeletion(state.ProposedUserDeletion, p.Tenant, p.Id)
		}
		return err
	})
}

// NameInRow returns the name in a user's row, which need not be stored yet, or else the user's id.
func (s *Service) NameInRow(row *command.User) string {
	p, err := s.loadUser(row.Tenant, func(*state.View) (*command.User, error) { return row, nil })
	if err != nil {
		return row.Id
	}
	return cmp.Or(p.names.displayName(), row.Id)
}

// Users lists up to limit users of the caller's tenant, starting after the given ID.
func (s *Service) Users(ctx context.Context, c access.Caller, after string, limit int) (all []*User, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	rows, err := state.Read(s.State, func(v *state.View) ([]*command.User, error) { return v.Users(c.Tenant, after, limit) })
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		p, err := s.loadUser(c.Tenant, func(*state.View) (*command.User, error) { return row, nil })
		if err != nil {
			return nil, err
		}
		u, err := s.toUser(p)
		if err != nil {
			return nil, err
		}
		all = append(all, u)
	}
	return all, nil
}

// checkManageableBy returns an error if the caller may not manage this user. Anyone who obtains a user's link
// can sign in as them.
func (p *userRecord) checkManageableBy(c access.Caller) error {
	if slices.Contains(p.Roles, state.PlatformAdmin) && !c.HasRole(access.PlatformAdmin) {
		return problem.New(problem.Forbidden, "only a platform_admin can change a platform_admin").WithField("user")
	}
	return nil
}

// updateUserAsAdmin applies do to a user of the caller's tenant and ends all their logins.
func (s *Service) updateUserAsAdmin(ctx context.Context, c access.Caller, user string, idem *proposal.Idempotency,
	do func(*userRecord) (*command.Event, error)) error {
	if id.Check(id.User, user) != nil {
		return proposal.Refusal(state.NoUser)
	}
	_, err := s.updateUser(ctx, &c, c.Tenant, user, func(p *userRecord) (*userUpdate, error) {
		if err := p.checkManageableBy(c); err != nil {
			return nil, err
		}
		e, err := do(p)
		return &userUpdate{&command.SaveUser{EndLogins: true}, idem, []*command.Event{e}}, err
	})
	return err
}

// ChangeRoles replaces a user's roles.
func (s *Service) ChangeRoles(ctx context.Context, c access.Caller, user string, roles []access.Role) (*User, error) {
	all, err := checkRoles(c, roles)
	if err != nil {
		return nil, err
	}
	err = s.updateUserAsAdmin(ctx, c, user, nil, func(p *userRecord) (*command.Event, error) {
		switch {
		case p.DisabledNs != 0:
			return nil, problem.New(problem.Exists, "the user is disabled").WithAdvice("first re-enable the user by issuing a new link")
		case len(p.External) > 0:
			return nil, problem.New(problem.Exists,
				"this user's roles come from the identity provider's groups").WithAdvice("change the user's groups at the identity provider")
		}
		if slices.Contains(all, state.PlatformAdmin) && !slices.Contains(p.Roles, state.PlatformAdmin) {
			p.Link, p.LinkUntilNs = nil, 0 // a tenant_admin may have seen the link
		}
		p.Roles = all
		e := userChangeEvent(c, p.Id, "roles")
		e.Facts["roles"] = strings.Join(all, " ")
		return e, setBranch(p, access.Branch{Label: p.Branch, Own: p.OwnBranch}, e)
	})
	if err != nil {
		return nil, err
	}
	return s.getUser(c, user)
}

// ChangeBranch sets the branch of a user's future sessions, and whether the user is limited to it. If own is nil, that
// stays as it is.
func (s *Service) ChangeBranch(ctx context.Context, c access.Caller, user, label string, own *bool) (*User, error) {
	hasSafeDefaults, err := state.Read(s.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil {
		return nil, err
	}
	err = s.updateUserAsAdmin(ctx, c, user, nil, func(p *userRecord) (*command.Event, error) {
		e := userChangeEvent(c, p.Id, "branch")
		to := access.Branch{Own: p.OwnBranch}.WithLabel(label)
		if !hasSafeDefaults { // only Own limits the user, and a script that removes the label may not know that
			to.Own = p.OwnBranch
		}
		to.Own = *cmp.Or(own, &to.Own)
		return e, setBranch(p, to, e)
	})
	if err != nil {
		return nil, err
	}
	return s.getUser(c, user)
}

// setBranch checks a branch against the user's roles, and gives it to the user.
func setBranch(p *userRecord, b access.Branch, e *command.Event) error {
	b, err := b.Check(p.Roles)
	if err != nil {
		return err
	}

	if b.Own || p.OwnBranch {
		b.AddTo(e)
	}
	p.Branch, p.OwnBranch = b.Label, b.Own
	return nil
}

// Disable disables a user immediately on all nodes. The row is kept, because the audit log refers to it.
func (s *Service) Disable(ctx context.Context, c access.Caller, user string) (*User, error) {
	err := s.updateUserAsAdmin(ctx, c, user, nil, func(p *userRecord) (*command.Event, error) {
		if p.DisabledNs == 0 {
			p.DisabledNs = s.Now().UnixNano()
		}
		p.secrets, p.Link, p.LinkUntilNs = secrets{}, nil, 0
		return proposal.Event(c, audit.UserDisable, "user", p.Id), nil
	})
	if err != nil {
		return nil, err
	}
	return s.getUser(c, user)
}

// Reset deletes a user's password, authenticator and passkeys, and returns a link for setting new ones. It
// also re-enables a disabled user.
func (s *Service) Reset(ctx context.Context, c access.Caller, user string, idem *proposal.Idempotency) (*User, error) {
	if again, err := proposal.LookupReplay(s.State, c.Client, idem); again != nil || err != nil {
		return s.replayInvitation(c, again, err)
	}
	err := s.updateUserAsAdmin(ctx, c, user, idem, func(p *userRecord) (*command.Event, error) {
		p.secrets, p.DisabledNs = secrets{}, 0
		if len(p.External) > 0 { // signs in through the provider, so needs no link
			return proposal.Event(c, audit.UserReset, "user", p.Id), nil
		}
		return proposal.Event(c, audit.UserReset, "user", p.Id), p.invite(s.Now())
	})
	if err != nil {
		return nil, err
	}
	return s.userWithLink(c, user)
}

// EndLogins signs a user out of every browser.
func (s *Service) EndLogins(ctx context.Context, c access.Caller, user string) (*User, error) {
	if _, err := s.getUser(c, user); err != nil {
		return nil, err
	}
	if _, err := s.Propose(ctx, c, command.Type_END_LOGINS, &command.EndLogins{User: user}, nil,
		proposal.Event(c, audit.AuthSignout, "user", user)); err != nil {
		return nil, err
	}
	return s.getUser(c, user)
}
