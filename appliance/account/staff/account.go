package staff

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/pquerna/otp/totp"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Account describes the signed-in user's account.
type Account struct {
	Login, Name, Organisation string
	Roles                     []access.Role
	Provider                  bool // signs in through the tenant's identity provider; nothing can be set here
	Password                  bool // has a password and an authenticator
	Codes                     int  // remaining recovery codes
	Passkeys                  []Passkey
	Logins                    int // active logins, including this one
}

// Passkey describes one of an account's passkeys.
type Passkey struct {
	ID    string
	Name  string // chosen by its owner
	Host  string // console host for which it was created and is valid
	Since time.Time
}

// currentUser loads the caller's own user record.
func (s *Service) currentUser(c access.Caller) (*userRecord, error) {
	p, err := s.loadUser(c.Tenant, findByID(c.Tenant, c.Client))
	if errors.Is(err, state.ErrNotFound) {
		err = proposal.Refusal(state.NoUser)
	}
	return p, err
}

// Account returns the caller's account.
func (s *Service) Account(c access.Caller) (*Account, error) {
	p, err := s.currentUser(c)
	if err != nil {
		return nil, err
	}
	a := &Account{Login: p.names.Login, Name: p.names.displayName(), Organisation: p.organisation, Provider: len(p.External) > 0,
		Password: p.secrets.Password != "", Codes: len(p.secrets.Codes)}
	for _, r := range p.Roles {
		a.Roles = append(a.Roles, access.Role(r))
	}
	for _, k := range p.secrets.Passkeys {
		a.Passkeys = append(a.Passkeys, Passkey{k.id(), k.Name, k.Host, time.Unix(0, k.AddedNs)})
	}
	return a, s.State.View(func(v *state.View) error {
		all, err := v.Logins(p.Tenant, p.Id)
		a.Logins = len(all)
		return err
	})
}

// checkCanChangeCredentials returns an error unless the user may change their credentials now.
func (s *Service) checkCanChangeCredentials(p *userRecord, l *Login) error {
	if _, _, err := s.Authenticate(l.pass.text()); err != nil { // an administrator may have ended the login since the request arrived
		return err
	}
	switch {
	case len(p.External) > 0:
		return problem.New(problem.Forbidden, "your credentials are managed by your organisation's identity provider").
			WithHeading("Nothing was changed").WithAdvice("change your password there")
	case p.secrets.hasCredential() && !l.HasRecentStepUp(s.Now()):
		return problem.New(problem.ConfirmFirst, "this action requires that you confirmed your identity within the last %v", StepUpTTL)
	}
	return nil
}

// Authenticator holds a new TOTP key for the user's authenticator app.
type Authenticator struct {
	Key    string // the key as text, for manual entry
	URL    string // otpauth: URL, for a QR code
	Ticket string // ticket to pass to SetPassword
}

type pendingAuthenticator struct {
	User string `json:"user"`
	Key  []byte `json:"key"`
}

// NewAuthenticator generates a TOTP key for the caller's app. It becomes active once a valid code proves that
// the app has it. If the ticket of a refused form is still valid, its key is kept, because the app may have it already.
func (s *Service) NewAuthenticator(c access.Caller, ticket string) (*Authenticator, error) {
	p, err := s.currentUser(c)
	if err != nil {
		return nil, err
	}
	var pending pendingAuthenticator
	if !s.openTicket(ticketAuthenticator, ticket, &pending) || pending.User != p.Id {
		pending, ticket = pendingAuthenticator{p.Id, make([]byte, 20)}, "" // RFC 4226, 4: as long as SHA-1
		if _, err := io.ReadFull(s.Rand, pending.Key); err != nil {
			return nil, err
		}
	}
	called := p.names.displayName()
	if called == "" {
		called = p.Id
	}
	k, err := totp.Generate(totp.GenerateOpts{Issuer: "Gatehouse", AccountName: called, Secret: pending.Key, Period: totpOptions.Period,
		Digits: totpOptions.Digits, Algorithm: totpOptions.Algorithm})
	if err != nil {
		return nil, err
	}
	t, err := s.tenant(p.Tenant)
	if err != nil {
		return nil, err
	}
	a := &Authenticator{Key: k.Secret(), URL: k.URL(), Ticket: ticket}
	if ticket == "" {
		a.Ticket, err = s.sealTicket(t, ticketAuthenticator, formTTL, pending)
	}
	return a, err
}

// PasswordChange holds the arguments of SetPassword.
type PasswordChange struct {
	Login    string // login name; empty keeps the current one
	Password string
	Ticket   string // from NewAuthenticator; empty keeps the current authenticator
	Code     string // code from the new authenticator
}

// SetPassword sets the caller's password and authenticator. It signs out all other browsers and issues a new
// cookie to this one. A new authenticator comes with recovery codes, which are shown once.
func (s *Service) SetPassword(ctx context.Context, from Visitor, l *Login, n PasswordChange) (in *SignInResult, codes []string, err error) {
	var login string
	var index []byte
	p, err := s.currentUser(from.Caller)
	if err == nil {
		err = s.checkCanChangeCredentials(p, l)
	}
	if err == nil && n.Login != "" {
		if login, err = checkLogin(n.Login); err == nil {
			index, err = p.key.BlindIndex(loginIndex, []byte(login))
		}
	}
	if err != nil {
		return nil, nil, err
	}
	var fresh pendingAuthenticator
	if n.Ticket != "" {
		if !s.openTicket(ticketAuthenticator, n.Ticket, &fresh) || fresh.User != p.Id {
			return nil, nil, problem.New(problem.BadValue, "the form was open for too long").WithAdvice("scan the new code and try again")
		}
	}
	hash, err := s.hashPassword(ctx, n.Password)
	if err != nil {
		return nil, nil, err
	}
	in, err = s.changeCredentials(ctx, from, l, "password", func(p *userRecord) (string, error) {
		if login != "" {
			p.names.Login, p.Login = login, index
		}
		switch {
		case len(p.Login) == 0:
			return "", problem.New(problem.BadValue, "choose a name to sign in with").WithField("login")
		case n.Ticket == "" && len(p.secrets.TOTP) == 0:
			return "", problem.New(problem.BadValue, "a password also needs an authenticator").WithField("code")
		case n.Ticket != "":
			step, err := matchTOTPStep(fresh.Key, n.Code, s.Now())
			if err != nil {
				return "", err
			}
			if step == 0 {
				return "", problem.New(problem.WrongSignIn, "this is not the code that the authenticator shows").
					WithAdvice("check that the phone's clock is right, and enter the code that it shows now").WithField("code")
			}
			p.secrets.TOTP, p.secrets.Step = fresh.Key, step
			if codes, err = p.secrets.generateRecoveryCodes(s.Rand); err != nil {
				return "", err
			}
		}
		p.secrets.Password = hash
		return access.ByAuthenticator, nil
	})
	if errors.Is(err, problem.New(problem.Exists, "")) {
		err = nameTakenError()
	}
	return in, codes, err
}

// changeCredentials changes how the caller signs in. It signs out other browsers, invalidates invitation
// links and issues a new cookie. do returns the authentication method of the new login.
func (s *Service) changeCredentials(ctx context.Context, from Visitor, l *Login, what string,
	do func(*userRecord) (authn string, err error)) (in *SignInResult, err error) {
	c := from.Caller
	_, err = s.updateUser(ctx, &c, c.Tenant, c.Client, func(p *userRecord) (*userUpdate, error) {
		if err := s.checkCanChangeCredentials(p, l); err != nil {
			return nil, err
		}
		authn, err := do(p)
		if err != nil {
			return nil, err
		}
		p.Link, p.LinkUntilNs = nil, 0
		save := &command.SaveUser{EndLogins: true}
		in, err = s.newLogin(p, save, authn, true)
		return newUserUpdate(save, userChangeEvent(c, p.Id, what)), err
	})
	return in, err
}

// userChangeEvent returns the audit event for a change to a user.
func userChangeEvent(c access.Caller, user, what string) *command.Event {
	e := proposal.Event(c, audit.UserChange, "user", user)
	e.Facts = map[string]string{"change": what}
	return e
}

// RegenerateRecoveryCodes replaces the caller's recovery codes.
func (s *Service) RegenerateRecoveryCodes(ctx context.Context, c access.Caller, l *Login) (codes []string, err error) {
	_, err = s.updateUser(ctx, &c, c.Tenant, c.Client, func(p *userRecord) (*userUpdate, error) {
		if err := s.checkCanChangeCredentials(p, l); err != nil {
			return nil, err
		}
		if len(p.secrets.TOTP) == 0 {
			return nil, problem.New(problem.BadValue, "recovery codes need an authenticator, and this account has none")
		}
		var err error
		codes, err = p.secrets.generateRecoveryCodes(s.Rand)
		return newUserUpdate(&command.SaveUser{}, userChangeEvent(c, p.Id, "recovery codes")), err
	})
	return codes, err
}

// RemovePasskey removes one of the caller's passkeys and signs out all other browsers.
func (s *Service) RemovePasskey(ctx context.Context, from Visitor, l *Login, id string) (*SignInResult, error) {
	return s.changeCredentials(ctx, from, l, "passkey removed", func(p *userRecord) (string, error) {
		i := slices.IndexFunc(p.secrets.Passkeys, func(k passkey) bool { return k.id() == id })
		if i < 0 {
			return "", problem.New(problem.NotFound, "there is no such passkey")
		}
		p.secrets.Passkeys = slices.Delete(p.secrets.Passkeys, i, i+1)
		if !p.secrets.hasCredential() {
			return "", problem.New(problem.LastOne, "cannot remove your last passkey: you would have no way to sign in")
		}
		return l.row.Authn, nil
	})
}

func (k *passkey) id() string { return base64.RawURLEncoding.EncodeToString(k.Credential.ID) }
