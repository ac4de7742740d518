package staff

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// ProviderRedirect sends a browser to the tenant's identity provider.
type ProviderRedirect struct {
	Location string // where the browser is sent
	Cookie   string // returned by the browser; SameSite=Lax, because the return is cross-site
}

// authRequest is the state of an OpenID Connect sign-in, kept in the cookie until the browser returns.
type authRequest struct {
	State    string    `json:"state"`
	Nonce    string    `json:"nonce"`
	Verifier string    `json:"verifier"` // RFC 7636
	Back     string    `json:"back"`     // redirect URI given to the provider
	Again    time.Time `json:"again"`    // the user must authenticate after this time; zero accepts an existing session
	// Anew means that the provider was asked for credentials because of a sign-out. It need not say when it got them.
	Anew bool `json:"anew"`
}

// Prompt says whether the identity provider must ask for credentials.
type Prompt int

// The prompts.
const (
	PromptIfNeeded     Prompt = iota // a session at the provider is enough
	PromptAfterSignOut               // whoever is at the browser now may be somebody else
	PromptStepUp                     // and the provider must prove that it has asked
)

// promptMaxAge is the max_age, in seconds, that goes with prompt=login and obliges the provider to send auth_time. It is not zero,
// because Entra ID lets the token expire that long after the authentication. The check of auth_time does not depend on it.
const promptMaxAge = "300"

// SignedOutError means that the provider has reused a session from before the user signed out. The sign-in must begin
// again, with PromptAfterSignOut.
type SignedOutError struct{ Tenant string }

func (SignedOutError) Error() string {
	return "the identity provider's session is older than the last sign-out"
}

// BeginProviderSignIn starts a sign-in at the tenant's identity provider. Error: problem ProviderFailed.
func (s *Service) BeginProviderSignIn(ctx context.Context, tenant, origin string, prompt Prompt) (*ProviderRedirect, error) {
	done, err := s.providers.acquire()
	if err != nil {
		return nil, err
	}
	defer done()
	one, err := s.discoverProvider(ctx, tenant)
	if err != nil {
		return nil, err
	}
	b := authRequest{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), Back: origin + ProviderPath}
	options := []oauth2.AuthCodeOption{oidc.Nonce(b.Nonce), oauth2.S256ChallengeOption(b.Verifier)}
	if prompt != PromptIfNeeded { // OpenID Connect Core 1.0, 3.1.2.1
		b.Again, b.Anew = s.Now(), prompt == PromptAfterSignOut
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", promptMaxAge))
	}
	if one.row.FormPost {
		options = append(options, oauth2.SetAuthURLParam("response_mode", "form_post"))
	}
	d := &ProviderRedirect{Location: one.oauthConfig(b.Back).AuthCodeURL(b.State, options...)}
	d.Cookie, err = s.sealTicket(one.tenant, ticketProvider, formTTL, b)
	return d, err
}

// claims holds the claims of an ID token or a UserInfo response.
type claims struct {
	Name     string `json:"name"`
	Username string `json:"preferred_username"`
	Email    string `json:"email"`
	UPN      string `json:"upn"` // AD FS sends none of the other names by default
	AuthTime int64  `json:"auth_time"`
	Session  string `json:"sid"`
	all      map[string]json.RawMessage
}

func (c *claims) read(from interface{ Claims(any) error }) error {
	return errors.Join(from.Claims(c), from.Claims(&c.all))
}

// groups returns the groups in a claim, which may be a list or a single string.
func (c *claims) groups(claim string) (all []string) {
	if json.Unmarshal(c.all[claim], &all) != nil {
		var one string
		if json.Unmarshal(c.all[claim], &one) == nil {
			all = []string{one}
		}
	}
	return all
}

// hasOverage reports whether Entra ID has replaced the claim by a pointer to Microsoft Graph (OpenID Connect
// Core 1.0, 5.6.2), or by hasgroups.
func (c *claims) hasOverage(claim string) bool {
	if c.all[claim] != nil {
		return false
	}
	var elsewhere map[string]json.RawMessage
	return json.Unmarshal(c.all["_claim_names"], &elsewhere) == nil && elsewhere[claim] != nil || claim == "groups" && c.all["hasgroups"] != nil
}

// displayName returns the first usable name among the claims.
func (c *claims) displayName() string {
	for _, name := range []string{c.Name, c.Username, c.Email, c.UPN} {
		if kept, err := checkName("name", name); err == nil && kept != "" {
			return kept
		}
	}
	return ""
}

// FinishProviderSignIn completes a sign-in, given the redirect's cookie and the callback's query. A
// first-time user gets an account. Errors: problem ProviderFailed, Forbidden (no group has a role),
// WrongSignIn.
func (s *Service) FinishProviderSignIn(ctx context.Context, from Visitor, cookie string, query url.Values) (*SignInResult, error) {
	lost := problem.New(problem.WrongSignIn, "the sign-in was not started in this browser, or took more than %v", formTTL).WithAdvice("sign in again")
	var b authRequest
	if !s.openTicket(ticketProvider, cookie, &b) || subtle.ConstantTimeCompare([]byte(b.State), []byte(query.Get("state"))) != 1 {
		return nil, lost
	}
	done, err := s.providers.acquire()
	if err != nil {
		return nil, err
	}
	defer done()
	one, err := s.discoverProvider(ctx, cookie[:id.Length])
	if err != nil {
		return nil, err
	}
	in, err := s.acceptCallback(ctx, from, one, b, query)
	if errors.Is(err, problem.New(problem.ProviderFailed, "")) || errors.Is(err, problem.New(problem.Forbidden, "")) {
		from.Tenant = one.tenant.Id
		s.recordDenial(ctx, from.Caller, "", "provider")
	}
	return in, err
}

// acceptCallback checks the provider's response to the request b, and signs in the person whom it names.
func (s *Service) acceptCallback(ctx context.Context, from Visitor, one *provider, b authRequest, query url.Values) (*SignInResult, error) {
	if code := query.Get("error"); code != "" {
		return nil, one.refusal(code)
	}
	subject, of, err := one.exchangeCode(ctx, s.Now, b, query.Get("code"))
	if err != nil {
		return nil, err
	}
	var roles []string
	groups := of.groups(one.row.Claim)
	for _, g := range one.row.Groups {
		if slices.Contains(groups, g.Name) && !slices.Contains(roles, g.Role) {
			roles = append(roles, g.Role)
		}
	}
	if len(roles) > 0 {
		return s.signInSubject(ctx, from, one, subject, of, roles, !b.Again.IsZero())
	}
	if err := s.endAccess(ctx, from, one, subject); err != nil {
		return nil, err
	}
	if of.all[one.row.Claim] == nil {
		return nil, problem.New(problem.Forbidden, "you have signed in at %s, but it sent no claim %q with your groups", one.row.Name, one.row.Claim).
			WithHeading(noAccess).
			WithAdvice(missingClaimAdvice)
	}
	return nil, problem.New(problem.Forbidden, "you have signed in at %s, but none of your groups there has access here", one.row.Name).
		WithHeading(noAccess).
		WithAdvice("ask your administrator for access")
}

// endAccess ends the logins and removes the roles of somebody to whom the provider no longer gives a role. Their next sign-in
// with one restores the account.
func (s *Service) endAccess(ctx context.Context, from Visitor, one *provider, subject string) error {
	key, err := s.Keys.Tenant(one.tenant.Id, one.tenant.Key)
	if err != nil {
		return err
	}
	index, _, err := one.blindIndexes(key, subject, "")
	if err != nil {
		return err
	}
	isLastAdministrator := false // who must keep the role, but loses the logins all the same
	for range maxUpdateAttempts {
		p, err := s.loadUser(one.tenant.Id, func(v *state.View) (*command.User, error) { return v.UserByName(one.tenant.Id, index) })
		if errors.Is(err, state.ErrNotFound) {
			return nil
		}
		if err != nil || len(p.Roles) == 0 {
			return err
		}
		as := from.callerFor(p, access.ByProvider)
		if !isLastAdministrator {
			p.Roles = nil
		}
		how, e := newUserUpdate(&command.SaveUser{EndLogins: true}), userChangeEvent(as, p.Id, "roles")
		e.Facts["roles"] = strings.Join(p.Roles, " ")
		how.events = append(how.events, e)
		_, err = s.saveUser(ctx, as, p, how)
		if errors.Is(err, problem.New(problem.LastOne, "")) {
			isLastAdministrator = true
		} else if !errors.Is(err, problem.New(problem.Busy, "")) {
			return err
		}
	}
	return problem.New(problem.Busy, "the account is being changed").WithAdvice("sign in again")
}

// signInSubject signs in the user with the given provider subject, creating the account if needed. prompted means
// that the provider was told to ask for credentials.
func (s *Service) signInSubject(ctx context.Context, from Visitor, one *provider, subject string, of *claims, roles []string,
	prompted bool) (in *SignInResult, err error) {
	key, err := s.Keys.Tenant(one.tenant.Id, one.tenant.Key)
	if err != nil {
		return nil, err
	}
	index, session, err := one.blindIndexes(key, subject, of.Session)
	if err != nil {
		return nil, err
	}
	for range maxUpdateAttempts {
		p, err := s.loadUser(one.tenant.Id, func(v *state.View) (*command.User, error) { return v.UserByName(one.tenant.Id, index) })
		now := s.Now()
		first := errors.Is(err, state.ErrNotFound)
		if first {
			p, err = &userRecord{User: &command.User{Id: id.New(id.User, now, s.Rand), Tenant: one.tenant.Id, External: index, CreatedNs: now.UnixNano()},
				key: key}, nil
			p.CreatedBy = p.Id
		}
		if err != nil {
			return nil, err
		}
		if p.DisabledNs != 0 {
			return nil, problem.New(problem.Forbidden, "your account was disabled").WithHeading(noAccess).WithAdvice("ask your administrator")
		}
		if !prompted && p.SignedOutNs != 0 && of.AuthTime*int64(time.Second) <= p.SignedOutNs {
			return nil, SignedOutError{one.tenant.Id}
		}
		as := from.callerFor(p, access.ByProvider)
		how := newUserUpdate(&command.SaveUser{EndLogins: !slices.Equal(p.Roles, roles), ProviderNs: one.row.CreatedNs})
		if first {
			e := proposal.Event(as, audit.UserCreate, "user", p.Id)
			e.Facts = map[string]string{"roles": strings.Join(roles, " ")}
			how.events = append(how.events, e)
		} else if how.EndLogins {
			e := userChangeEvent(as, p.Id, "roles")
			e.Facts["roles"] = strings.Join(roles, " ")
			how.events = append(how.events, e)
		}
		how.events = append(how.events, proposal.Event(as, audit.AuthSignin, "user", p.Id))
		p.Roles, p.names.Name = roles, of.displayName()
		if in, err = s.newLogin(p, how.SaveUser, access.ByProvider, false); err != nil {
			return nil, err
		}
		how.Login.StrongNs, how.Login.ProviderSession = min(of.AuthTime*int64(time.Second), now.UnixNano()), session
		if _, err = s.saveUser(ctx, as, p, how); !errors.Is(err, problem.New(problem.Busy, "")) && !errors.Is(err, problem.New(problem.Exists, "")) {
			return in, err
		}
	}
	return nil, problem.New(problem.Busy, "the account is being changed").WithAdvice("sign in again")
}

// refusal returns the problem for an RFC 6749 or OpenID Connect error code.
func (p *provider) refusal(code string) *problem.Problem {
	if code == "invalid_scope" {
		return problem.New(problem.ProviderFailed, "%s refused one of the scopes %s (invalid_scope)", p.row.Name, strings.Join(p.scopes(), " ")).
			WithAdvice("ask your administrator to allow them for the client, or to choose others with 'gatehouse user provider set --scope'")
	}
	if len(code) > 40 || strings.Trim(code, "abcdefghijklmnopqrstuvwxyz_") != "" {
		code = "an unknown error"
	}
	return problem.New(problem.ProviderFailed, "%s did not sign you in: %s", p.row.Name,
		code).WithAdvice("sign in again; if it happens again, tell your administrator")
}

// noAccess heads the refusal of somebody whom the provider has signed in.
const noAccess = "You have no access"
