package staff

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// DeviceTTL is how long a browser is remembered after a sign-in.
const DeviceTTL = 90 * 24 * time.Hour

// Labels of the blind indexes by which a user is found.
const (
	loginIndex    = "user_login"
	externalIndex = "user_external"
)

// SignInOptions lists what a sign-in page can offer.
type SignInOptions struct {
	Tenant, Organisation string
	Provider             string // display name; empty if there is none
	Passkeys             bool
}

// SignInOptions returns the options for a tenant's staff at an origin. An empty tenant means the one created
// at setup.
func (s *Service) SignInOptions(tenant, origin string) (*SignInOptions, error) {
	t, err := s.tenant(tenant)
	if errors.Is(err, state.ErrNotFound) {
		return nil, problem.New(problem.NotFound,
			"there is no sign-in page at this address").WithAdvice("ask your administrator for the address at which you sign in")
	}
	if err != nil {
		return nil, err
	}
	e := &SignInOptions{Tenant: t.Id, Organisation: t.Name, Passkeys: relyingPartyID(origin) != ""}
	err = s.State.View(func(v *state.View) error {
		p, err := v.Provider(t.Id)
		if err == nil {
			e.Provider = p.Name
		}
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		err = nil
	}
	return e, err
}

// SignInForm holds the fields of the sign-in form.
type SignInForm struct {
	Tenant                string // tenant ID from SignInOptions
	Login, Password, Code string // Code is a TOTP or recovery code
}

func invalidCredentialsError() error {
	return problem.New(problem.WrongSignIn, "the name, the password or the code is wrong")
}

// SignIn signs in with a password and a code. It returns problem WrongSignIn whatever was wrong, even for an
// unknown name, and TooMany after repeated failures.
func (s *Service) SignIn(ctx context.Context, from Visitor, a SignInForm) (*SignInResult, error) {
	late := time.NewTimer(s.Pause)
	defer late.Stop()
	in, err := s.attemptSignIn(ctx, from, a)
	if errors.Is(err, invalidCredentialsError()) {
		select {
		case <-late.C:
		case <-ctx.Done():
		}
	}
	return in, err
}

func (s *Service) attemptSignIn(ctx context.Context, from Visitor, a SignInForm) (*SignInResult, error) {
	t, err := s.tenant(a.Tenant)
	if errors.Is(err, state.ErrNotFound) {
		return nil, invalidCredentialsError()
	}
	if err != nil {
		return nil, err
	}
	key, err := s.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return nil, err
	}
	name, err := key.BlindIndex(loginIndex, []byte(normaliseLogin(a.Login)))
	if err != nil {
		return nil, err
	}
	p, err := s.loadUser(t.Id, func(v *state.View) (*command.User, error) { return v.UserByName(t.Id, name) })
	if errors.Is(err, state.ErrNotFound) {
		p = &userRecord{User: &command.User{Tenant: t.Id}} // takes as long as for an existing user
	} else if err != nil {
		return nil, err
	}
	g, err := s.countAttempt(from, p, name)
	if err != nil {
		return nil, err
	}
	right, err := s.verifyPassword(ctx, p.secrets.Password, a.Password)
	if err != nil {
		return nil, err
	}
	if !right || p.DisabledNs != 0 {
		return nil, s.recordFailure(ctx, from, g, "password")
	}
	var in *SignInResult
	as := from.callerFor(p, "")
	_, err = s.updateUser(ctx, &as, p.Tenant, p.Id, func(now *userRecord) (*userUpdate, error) {
		if now.secrets.Password != p.secrets.Password || now.DisabledNs != 0 {
			return nil, invalidCredentialsError()
		}
		how, err := now.secrets.useCode(a.Code, s.Now())
		if err != nil {
			return nil, err
		}
		if how == "" {
			return nil, invalidCredentialsError()
		}
		as.Authn = how
		save := &command.SaveUser{}
		in, err = s.newLogin(now, save, how, true)
		return newUserUpdate(save, proposal.Event(as, audit.AuthSignin, "user", p.Id)), err
	})
	if errors.Is(err, invalidCredentialsError()) {
		return nil, s.recordFailure(ctx, from, g, "code")
	}
	if err != nil {
		return nil, err
	}
	s.backoff.recordSuccess(s.Now(), g.account, true)
	s.backoff.recordSuccess(s.Now(), g.address, false)
	return in, nil
}

// callerFor returns the visitor's Caller, authenticated as p.
func (v Visitor) callerFor(p *userRecord, authn string) access.Caller {
	c := v.Caller
	c.Client, c.Tenant, c.Authn = p.Id, p.Tenant, authn
	return c
}

// newLogin adds a new login for p to save and returns its cookies.
func (s *Service) newLogin(p *userRecord, save *command.SaveUser, authn string, strong bool) (*SignInResult, error) {
	one, err := s.newAuthToken(p.Tenant, p.Id)
	if err != nil {
		return nil, err
	}
	now := s.Now().UnixNano()
	hash := one.hash()
	save.Secret, save.Login = hash[:], &command.Login{Authn: authn, CreatedNs: now, SeenNs: now}
	if strong {
		save.Login.StrongNs = now
	}
	in := &SignInResult{Cookie: one.text(), Unset: authn == access.ByLink, Recovered: authn == access.ByRecovery}
	in.Device, err = s.newDeviceCookie(p)
	return in, err
}

// knownDevice identifies a browser in which a user has signed in before.
type knownDevice struct {
	User   string `json:"user"`
	Number string `json:"number"`
}

func (s *Service) newDeviceCookie(p *userRecord) (string, error) {
	number := make([]byte, 16)
	if _, err := io.ReadFull(s.Rand, number); err != nil {
		return "", err
	}
	t, err := s.tenant(p.Tenant)
	if err != nil {
		return "", err
	}
	return s.sealTicket(t, ticketDevice, DeviceTTL, knownDevice{p.Id, hex.EncodeToString(number)})
}

// countedAttempt is a sign-in attempt that has been counted for backoff.
type countedAttempt struct {
	tenant, user     string
	name             []byte // blind index
	address, account string // backoff keys
	slow             bool   // on failure, all nodes must delay this name
}

// countAttempt applies backoff by address and by name. The account's owner in a known browser has a separate
// counter, and so is not delayed by an attacker.
func (s *Service) countAttempt(from Visitor, p *userRecord, name []byte) (*countedAttempt, error) {
	now := s.Now()
	g := &countedAttempt{tenant: p.Tenant, user: p.Id, name: name, address: "address " + from.Address, account: "name " + p.Tenant + string(name)}
	if _, err := s.backoff.beginAttempt(now, g.address, addressPolicy()); err != nil {
		return nil, err
	}
	var d knownDevice
	if s.openTicket(ticketDevice, from.Device, &d) && d.User == p.Id && p.Id != "" {
		g.account = "device " + d.Number
		_, err := s.backoff.beginAttempt(now, g.account, accountPolicy())
		return g, err
	}
	until, err := state.Read(s.State, func(v *state.View) (int64, error) { return v.BackoffUntil(p.Tenant, name), nil })
	if err != nil {
		return nil, err
	}
	if left := time.Unix(0, until).Sub(now); left > 0 {
		return nil, backoffError(left)
	}
	wait, err := s.backoff.beginAttempt(now, g.account, accountPolicy())
	g.slow = wait == accountPolicy().longest
	return g, err
}

// recordFailure records a failed attempt. It always returns problem WrongSignIn.
func (s *Service) recordFailure(ctx context.Context, from Visitor, g *countedAttempt, what string) error {
	c := from.Caller
	c.Tenant = g.tenant
	s.recordDenial(ctx, c, g.user, what)
	if g.slow {
		lock := userEvent(c, audit.AuthLock, g.user)
		lock.Reason = "too_many_attempts"
		if _, err := s.Propose(ctx, c, command.Type_SLOW_SIGNIN,
			&command.SlowSignin{Name: g.name, UntilNs: s.Now().Add(accountPolicy().longest).UnixNano()}, nil, lock); err != nil {
			s.Log.Warn("the other nodes could not be told to slow down a name", "request", c.Request, "error", err)
		}
	}
	return invalidCredentialsError()
}

// recordDenial records in the log of the caller's tenant that a credential was not accepted. user is empty if it is not known.
func (s *Service) recordDenial(ctx context.Context, c access.Caller, user, reason string) {
	if !s.denied.AllowN(s.Now(), 1) {
		return
	}
	e := userEvent(c, audit.AuthDeny, user)
	e.Result, e.Reason = string(audit.Denied), reason
	if err := s.Record(ctx, c, e); err != nil {
		s.Log.Warn("a failed sign-in could not be recorded in the audit log", "request", c.Request, "error", err)
	}
}

// userEvent returns an event whose object is the user, if there is one.
func userEvent(c access.Caller, action audit.Action, user string) *command.Event {
	if user == "" {
		return proposal.Event(c, action, "", "")
	}
	return proposal.Event(c, action, "user", user)
}

// SignOut ends this browser's login.
func (s *Service) SignOut(ctx context.Context, c access.Caller, l *Login) error {
	hash := l.pass.hash()
	_, err := s.Propose(ctx, c, command.Type_END_LOGINS, &command.EndLogins{User: c.Client, Secret: hash[:]}, nil,
		proposal.Event(c, audit.AuthSignout, "user", c.Client))
	return err
}

// Confirm performs step-up authentication with a code, which allows irreversible actions for StepUpTTL.
// Error: problem WrongSignIn.
func (s *Service) Confirm(ctx context.Context, c access.Caller, l *Login, code string) error {
	c = c.Unconditional()
	key := "confirm " + c.Client
	if _, err := s.backoff.beginAttempt(s.Now(), key, accountPolicy()); err != nil {
		return err
	}
	_, err := s.updateUser(ctx, &c, c.Tenant, c.Client, func(p *userRecord) (*userUpdate, error) {
		how, err := p.secrets.useCode(code, s.Now())
		if err == nil && how == "" {
			err = problem.New(problem.WrongSignIn, "the code is wrong or was already used").WithAdvice("wait for the next code")
		}
		return newUserUpdate(s.stepUpCommand(l), proposal.Event(c, audit.AuthConfirm, "user", c.Client)), err
	})
	switch {
	case err == nil:
		s.backoff.recordSuccess(s.Now(), key, true)
	case errors.Is(err, invalidCredentialsError()):
		s.recordDenial(ctx, c, c.Client, "code")
	}
	return err
}

// stepUpCommand returns the command that marks a login as having just passed step-up authentication.
func (s *Service) stepUpCommand(l *Login) *command.SaveUser {
	hash, row := l.pass.hash(), proto.CloneOf(l.row)
	row.StrongNs = s.Now().UnixNano()
	return &command.SaveUser{Secret: hash[:], Login: row, Confirm: true}
}
