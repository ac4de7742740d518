package staff

import (
	"context"
	"crypto/subtle"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// PairingTTL is how long a teller has to paste a pairing code into the program.
const PairingTTL = 10 * time.Minute

// pairedReader is the credential of the program at a teller's chip reader. It is among the user's secrets, so it ends with them, and a
// restore or a rollback treats it as it does a password.
type pairedReader struct {
	Hash     []byte `json:"hash"`
	PairedNs int64  `json:"paired_ns"`
	// LapsedNs is the user's at the pairing. It keeps the credential from coming back with a role that was taken away.
	LapsedNs int64 `json:"lapsed_ns,omitempty"`
}

// pairing is the content of a pairing code. Each change of the user has another revision, so a code works only once.
type pairing struct {
	Tenant   string `json:"t"`
	User     string `json:"u"`
	Revision uint64 `json:"r"`
}

func (p *userRecord) isTeller() bool {
	return p.DisabledNs == 0 && slices.Contains(p.Roles, string(access.Operator))
}

// reader returns the user's paired reader, or nil.
func (p *userRecord) reader() *pairedReader {
	if r := p.secrets.Reader; r != nil && r.LapsedNs == p.LapsedNs && p.isTeller() {
		return r
	}
	return nil
}

// ReaderPairedAt returns when the caller's chip reader was paired, or the zero time if they have none.
func (s *Service) ReaderPairedAt(c access.Caller) (time.Time, error) {
	p, err := s.currentUser(c)
	if err != nil || p.reader() == nil {
		return time.Time{}, err
	}
	return time.Unix(0, p.reader().PairedNs), nil
}

// NewPairingCode returns the code with which one program becomes the caller's chip reader. It is sealed with the tenant's key,
// so it cannot be guessed, and any node takes it.
func (s *Service) NewPairingCode(c access.Caller) (string, error) {
	isFinalised, err := state.Read(s.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil {
		return "", err
	}
	if !isFinalised { // a node of the release before would drop the credential
		return "", problem.New(problem.ClusterState, "readers can be paired once the upgrade is finalised").WithAdvice("ask your administrator")
	}
	if c.Authn == access.ByLink {
		return "", problem.New(problem.Forbidden, "your account is not set up yet").WithAdvice("first choose how to sign in")
	}

	p, err := s.currentUser(c)
	if err != nil {
		return "", err
	}
	t, err := s.tenant(p.Tenant)
	if err != nil {
		return "", err
	}
	return s.sealTicket(t, ticketReader, PairingTTL, pairing{p.Tenant, p.Id, p.Revision})
}

// PairReader exchanges a pairing code for a credential, which replaces that of the teller's earlier reader. c has only the request's data.
func (s *Service) PairReader(ctx context.Context, c access.Caller, code string) (credential, teller string, err error) {
	wrong := problem.New(problem.Unauthorized, "the pairing code is wrong, used or too old").WithAdvice("make a new one in the console, under Your account")
	var asked pairing
	if !s.openTicket(ticketReader, code, &asked) {
		return "", "", wrong
	}
	token, err := s.newAuthToken(asked.Tenant, asked.User)
	if err != nil {
		return "", "", err
	}

	c.Tenant = asked.Tenant
	c.Client = asked.User
	c.Authn = access.ByReader
	_, err = s.updateUser(ctx, &c, c.Tenant, c.Client, func(p *userRecord) (*userUpdate, error) {
		if p.Revision != asked.Revision || !p.isTeller() {
			return nil, wrong
		}
		hash := token.hash()
		p.secrets.Reader = &pairedReader{Hash: hash[:], PairedNs: s.Now().UnixNano(), LapsedNs: p.LapsedNs}
		teller = p.names.displayName()
		return newUserUpdate(&command.SaveUser{}, userChangeEvent(c, p.Id, "reader paired")), nil
	})
	if err != nil {
		return "", "", err
	}
	return token.text(), teller, nil
}

// UnpairReader ends the credential of the caller's chip reader.
func (s *Service) UnpairReader(ctx context.Context, c access.Caller) error {
	_, err := s.updateUser(ctx, &c, c.Tenant, c.Client, func(p *userRecord) (*userUpdate, error) {
		if p.reader() == nil {
			return nil, problem.New(problem.NotFound, "no reader is paired with your account")
		}
		p.secrets.Reader = nil
		return newUserUpdate(&command.SaveUser{}, userChangeEvent(c, p.Id, "reader unpaired")), nil
	})
	return err
}

// AuthenticateReader returns the teller for whom a reader's program acts, with no role but operator. Only the routes of such
// programs may call it. Errors: problem Unauthorized, or an error of the state or the keys.
func (s *Service) AuthenticateReader(credential string) (access.Caller, error) {
	wrong := problem.New(problem.Unauthorized, "this reader is not paired").WithAdvice("pair it in the console, under Your account")
	token, ok := parseAuthToken(credential)
	if !ok {
		return access.Caller{}, wrong
	}
	p, err := s.loadUser(token.tenant, findByID(token.tenant, token.user))
	if errors.Is(err, state.ErrNotFound) {
		return access.Caller{}, wrong
	}
	if err != nil {
		return access.Caller{}, err
	}
	hash := token.hash()
	if r := p.reader(); r == nil || subtle.ConstantTimeCompare(r.Hash, hash[:]) != 1 {
		return access.Caller{}, wrong
	}

	c := access.Caller{Client: p.Id, Tenant: p.Tenant, Authn: access.ByReader}
	for _, role := range p.Roles { // the limit to a branch depends on all of them
		c.Roles = append(c.Roles, access.Role(role))
	}
	err = s.State.View(func(v *state.View) error {
		c.SetBranch(access.Branch{Label: p.Branch, Own: p.OwnBranch}, v.HasSafeDefaults())
		t, err := v.Tenant(p.Tenant)
		c.Test = t.GetTest()
		return err
	})
	c.Roles = []access.Role{access.Operator}
	return c, err
}
