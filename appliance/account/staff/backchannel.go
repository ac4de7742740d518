package staff

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// logoutEvent marks a logout token (OpenID Connect Back-Channel Logout 1.0, 2.4).
	logoutEvent = "http://schemas.openid.net/event/backchannel-logout"
	// logoutTokenTTL limits the age of a logout token, because older providers give it no expiry. The specification
	// recommends two minutes; the rest allows for retries.
	logoutTokenTTL = 10 * time.Minute
)

// EndProviderLogins ends the logins that a logout token of the tenant's identity provider names: those of one session
// there, or else all of one person. It succeeds if there are none. Errors: problem BadValue, NotFound, ProviderFailed.
func (s *Service) EndProviderLogins(ctx context.Context, c access.Caller, tenant, text string) error {
	done, err := s.providers.acquire()
	if err != nil {
		return err
	}
	defer done()
	one, err := s.discoverProvider(ctx, tenant)
	if err != nil {
		return err
	}
	token, sid, err := one.verifyLogoutToken(ctx, s.Now(), text)
	if err != nil {
		return problem.New(problem.BadValue, "the logout token is refused: %v", err).WithField("logout_token")
	}
	key, err := s.Keys.Tenant(one.tenant.Id, one.tenant.Key)
	if err != nil {
		return err
	}
	user, session, err := one.blindIndexes(key, token.Subject, sid)
	if err != nil {
		return err
	}
	ends, err := state.Read(s.State, func(v *state.View) ([]*command.EndLogins, error) {
		return findProviderLogins(v, one.tenant.Id, user, session, token.IssuedAt)
	})
	if err != nil {
		return err
	}
	c.Client, c.Tenant, c.Authn = "", one.tenant.Id, access.ByProvider
	for _, end := range ends {
		e := proposal.Event(c, audit.AuthSignout, "user", end.User)
		e.Reason = "provider"
		if _, err := s.Propose(ctx, c, command.Type_END_LOGINS, end, nil, e); err != nil {
			return err
		}
	}
	return nil
}

// findProviderLogins returns the commands that end the logins of a session at the provider. If it names none, or the
// person has a login whose session is unknown, they end all of the person's logins. A token that is older than all of
// those ends nothing, so sending it again does no harm.
func findProviderLogins(v *state.View, tenant string, user, session []byte, issued time.Time) (ends []*command.EndLogins, err error) {
	if user != nil {
		u, err := v.UserByName(tenant, user)
		if errors.Is(err, state.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		all, err := v.Logins(tenant, u.Id)
		if err != nil {
			return nil, err
		}
		for _, l := range all {
			if (session == nil || l.ProviderSession == nil) && l.CreatedNs <= issued.Add(skewAllowed).UnixNano() {
				return []*command.EndLogins{{User: u.Id}}, nil
			}
		}
	}
	if session == nil {
		return nil, nil
	}
	return v.ProviderLogins(tenant, session)
}

// verifyLogoutToken checks a token as section 2.6 of the specification requires, and returns it with its session.
func (p *provider) verifyLogoutToken(ctx context.Context, now time.Time, text string) (token *oidc.IDToken, sid string, err error) {
	token, err = p.Verifier(&oidc.Config{ClientID: p.row.Client, SkipExpiryCheck: true}).Verify(p.transport.ClientContext(ctx), text)
	if err != nil {
		return nil, "", err
	}
	var claims struct {
		Session string                                `json:"sid"`
		Events  map[string]map[string]json.RawMessage `json:"events"`
	}
	switch err := token.Claims(&claims); {
	case err != nil || claims.Events[logoutEvent] == nil || token.Nonce != "":
		return nil, "", errors.New("it is another kind of token")
	case token.Subject == "" && claims.Session == "":
		return nil, "", errors.New("it names neither a subject (sub) nor a session (sid)")
	case now.Sub(token.IssuedAt).Abs() > logoutTokenTTL, !token.Expiry.IsZero() && now.Sub(token.Expiry) > skewAllowed:
		return nil, "", errors.New("it has expired, or the clocks differ")
	}
	return token, claims.Session, nil
}
