package staff

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// userRecord is a user's row with its encrypted fields decrypted.
type userRecord struct {
	*command.User
	organisation string
	names        names
	secrets      secrets
	key          *keys.Tenant

	isInvitedAnew bool // the change that is being made has a new invitation link
}

// names holds a user's login name and display name.
type names struct {
	Login string `json:"login,omitempty"` // login name
	Name  string `json:"name,omitempty"`  // display name
}

// displayName returns the name shown to others.
func (n names) displayName() string {
	if n.Name != "" {
		return n.Name
	}
	return n.Login
}

// secrets holds a user's credentials.
type secrets struct {
	Password string          `json:"password,omitempty"` // password hash
	TOTP     []byte          `json:"totp,omitempty"`     // the authenticator's key
	Step     int64           `json:"step,omitempty"`     // time step of the last code used
	Codes    [][]byte        `json:"codes,omitempty"`    // SHA-256 of the recovery codes that are left
	Passkeys []passkey       `json:"passkeys,omitempty"`
	Answered []usedChallenge `json:"answered,omitempty"` // used challenges, to prevent replay
	Reader   *pairedReader   `json:"reader,omitempty"`
}

func userPlace(user, field string) keys.FieldLocation {
	return keys.FieldLocation{Table: "users", Field: field, Row: user, Version: 1}
}

// loadUser loads and decrypts the user that find returns. Errors: state.ErrNotFound, or another error of the
// state or the key store.
func (s *Service) loadUser(tenant string, find func(*state.View) (*command.User, error)) (*userRecord, error) {
	p := &userRecord{}
	var t *command.Tenant
	err := s.State.View(func(v *state.View) (err error) {
		if p.User, err = find(v); err == nil {
			t, err = v.Tenant(tenant)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	p.organisation = t.Name
	if p.key, err = s.Keys.Tenant(t.Id, t.Key); err != nil {
		return nil, err
	}
	return p, errors.Join(p.decryptField("names", p.Names, &p.names), p.decryptField("secrets", p.Secrets, &p.secrets))
}

func (p *userRecord) decryptField(field string, sealed []byte, into any) error {
	if len(sealed) == 0 {
		return nil
	}
	b, err := p.key.Open(userPlace(p.Id, field), sealed)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, into)
}

func (p *userRecord) encryptField(field string, what any) ([]byte, error) {
	b, err := json.Marshal(what)
	if err != nil {
		return nil, err
	}
	return p.key.Seal(userPlace(p.Id, field), b)
}

// findByID returns a lookup function for loadUser.
func findByID(tenant, user string) func(*state.View) (*command.User, error) {
	return func(v *state.View) (*command.User, error) { return v.User(tenant, user) }
}

// saveUser proposes p as the replacement of the revision that was read.
func (s *Service) saveUser(ctx context.Context, c access.Caller, p *userRecord, how *userUpdate) (*command.Answer, error) {
	var err error
	if p.Names, err = p.encryptField("names", p.names); err != nil {
		return nil, err
	}
	p.Secrets = nil
	if p.secrets.hasCredential() || p.secrets.Reader != nil {
		if p.Secrets, err = p.encryptField("secrets", p.secrets); err != nil {
			return nil, err
		}
	}
	how.User, how.Before = p.User, p.Revision
	a, err := s.Propose(ctx, c, command.Type_SAVE_USER, how.SaveUser, how.idem, how.events...)
	if problem.AsAwaiting(err) != nil && p.isInvitedAnew {
		link, failed := p.invitationToken()
		return a, cmp.Or(failed, problem.WithSecret(err, LinkPath+link.text()))
	}
	return a, err
}

// userUpdate holds the command, idempotency key and audit events for a change to a user's row.
type userUpdate struct {
	*command.SaveUser
	idem   *proposal.Idempotency
	events []*command.Event
}

func newUserUpdate(p *command.SaveUser, events ...*command.Event) *userUpdate {
	return &userUpdate{SaveUser: p, events: events}
}

// maxUpdateAttempts bounds the attempts to update a user. It is enough for as many concurrent browsers of one
// user.
const maxUpdateAttempts = 8

// updateUser applies do to a user and saves the result, retrying after a conflicting update. do may also set
// the caller's authentication method.
func (s *Service) updateUser(ctx context.Context, c *access.Caller, tenant, user string,
	do func(*userRecord) (*userUpdate, error)) (a *command.Answer, err error) {
	for range maxUpdateAttempts {
		var p *userRecord
		if p, err = s.loadUser(tenant, findByID(tenant, user)); errors.Is(err, state.ErrNotFound) {
			return nil, proposal.Refusal(state.NoUser)
		} else if err != nil {
			return nil, err
		}
		how, refused := do(p)
		if refused != nil {
			return nil, refused
		}
		if a, err = s.saveUser(ctx, *c, p, how); !errors.Is(err, problem.New(problem.Busy, "")) {
			return a, err
		}
	}
	return nil, err
}

// Name returns a staff member's display name, or the user ID if it is unavailable.
func (s *Service) Name(tenant, user string) string {
	p, err := s.loadUser(tenant, findByID(tenant, user))
	if err != nil || p.names.displayName() == "" {
		return user
	}
	return p.names.displayName()
}
