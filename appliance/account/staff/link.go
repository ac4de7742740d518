package staff

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// linkTTL is how long an invitation link is valid.
const linkTTL = 24 * time.Hour

// invite gives the user a new invitation link, replacing any earlier one.
func (p *userRecord) invite(now time.Time) error {
	p.LinkUntilNs = max(now.Add(linkTTL).UnixNano(), p.LinkUntilNs+1) // always changes the secret
	one, err := p.invitationToken()
	hash := one.hash()
	p.Link = hash[:]
	p.isInvitedAnew = true
	return err
}

// invitationToken returns the user's invitation token. It is derived from the row and the tenant's key, so a
// retried request gets the same response although the state stores only the hash.
func (p *userRecord) invitationToken() (authToken, error) {
	secret, err := p.key.BlindIndex("user_link", []byte(p.Id+" "+strconv.FormatInt(p.LinkUntilNs, 10)))
	if err != nil {
		return authToken{}, err
	}
	return authToken{p.Tenant, p.Id, [32]byte(secret)}, nil
}

// Invitation describes an unused invitation link.
type Invitation struct {
	Organisation, Name string
	Roles              []access.Role
	Until              time.Time
}

func invalidLinkError() error {
	return problem.New(problem.NotFound, "this link was already used, was replaced by another one, or is more than %.0f hours old", linkTTL.Hours()).
		WithAdvice("ask your administrator for another link")
}

// checkLink returns an error unless link is valid for the user.
func (s *Service) checkLink(p *userRecord, link authToken) error {
	hash := link.hash()
	if len(p.Link) == 0 || !bytes.Equal(p.Link, hash[:]) || p.DisabledNs != 0 || p.LinkUntilNs <= s.Now().UnixNano() {
		return invalidLinkError()
	}
	return nil
}

// LookupInvitation returns the invitation for a link without consuming it, because a mail scanner may open
// the link first.
func (s *Service) LookupInvitation(link string) (*Invitation, error) {
	l, ok := parseAuthToken(link)
	if !ok {
		return nil, invalidLinkError()
	}
	p, err := s.loadUser(l.tenant, findByID(l.tenant, l.user))
	if errors.Is(err, state.ErrNotFound) {
		return nil, invalidLinkError()
	}
	if err == nil {
		err = s.checkLink(p, l)
	}
	if err != nil {
		return nil, err
	}
	i := &Invitation{Organisation: p.organisation, Name: p.names.displayName(), Until: time.Unix(0, p.LinkUntilNs)}
	for _, r := range p.Roles {
		i.Roles = append(i.Roles, access.Role(r))
	}
	return i, nil
}

// AcceptInvitation consumes an invitation link and signs its user in, who then sets up credentials.
// Administrators and compliance users can do nothing else until they have credentials (see Login.Unset).
func (s *Service) AcceptInvitation(ctx context.Context, from Visitor, link string) (*SignInResult, error) {
	l, ok := parseAuthToken(link)
	if !ok {
		return nil, invalidLinkError()
	}
	var in *SignInResult
	as := from.Caller
	as.Client, as.Tenant, as.Authn = l.user, l.tenant, access.ByLink
	_, err := s.updateUser(ctx, &as, l.tenant, l.user, func(p *userRecord) (*userUpdate, error) {
		if err := s.checkLink(p, l); err != nil {
			return nil, err
		}
		p.Link, p.LinkUntilNs = nil, 0
		save := &command.SaveUser{}
		var err error
		in, err = s.newLogin(p, save, access.ByLink, false)
		return newUserUpdate(save, proposal.Event(as, audit.AuthSignin, "user", p.Id)), err
	})
	if errors.Is(err, proposal.Refusal(state.NoUser)) {
		err = invalidLinkError()
	}
	return in, err
}
