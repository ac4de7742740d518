package staff

import (
	"context"
	"encoding/json"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// Uses returns the login activity that is not yet in the state. Tell proposes it.
func (s *Service) Uses() []*command.Seen { return s.uses.drain() }

func (s *Service) Tell(ctx context.Context, seen []*command.Seen) { s.recordActivity(ctx, seen) }

// Secrets returns a user's secrets in the form in which they are sealed.
func (s *Service) Secrets(tenant, user string) ([]byte, error) {
	p, err := s.loadUser(tenant, findByID(tenant, user))
	if err != nil {
		return nil, err
	}
	return json.MarshalIndent(p.secrets, "", "  ")
}

// PutSecrets stores a user's secrets as an earlier release wrote them.
func (s *Service) PutSecrets(ctx context.Context, c access.Caller, user string, b []byte) error {
	_, err := s.updateUser(ctx, &c, c.Tenant, user, func(p *userRecord) (*userUpdate, error) {
		p.secrets = secrets{}
		return newUserUpdate(&command.SaveUser{}, proposal.Event(c, audit.UserChange, "user", user)), json.Unmarshal(b, &p.secrets)
	})
	return err
}

// FillHashQueue makes every attempt to hash a password fail as overloaded.
func (s *Service) FillHashQueue() {
	for range cap(s.hashes.waiting) {
		s.hashes.waiting <- struct{}{}
	}
}
