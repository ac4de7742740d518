package offline

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ErrNotApproved is returned for a credential, or a pair of them, that may not promote the standby.
var ErrNotApproved = errors.New("not approved")

// PendingApproval is one person's consent to a promotion that has not happened yet.
type PendingApproval struct {
	backup.Approval
	Name    string    `json:"name"`
	Expires time.Time `json:"expires"`
}

// approval keeps the key's hash too, so that a revocation that arrives later cancels it.
type approval struct {
	PendingApproval
	key [32]byte
}

// Authenticate returns the client whose API key this is, according to the standby's copy of the state. Error:
// ErrNotApproved.
func (s *Standby) Authenticate(key string) (c *command.Client, err error) {
	hash, err := access.HashKey(key)
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrNotApproved, err)
	}
	return state.Read(s.state, func(v *state.View) (*command.Client, error) { return findClient(v, hash, s.Now()) })
}

func findClient(v *state.View, key [32]byte, now time.Time) (*command.Client, error) {
	c, err := v.ClientByKey(key)
	if errors.Is(err, state.ErrNotFound) || err == nil && (c.RevokedNs != 0 || !state.KeyWorks(c, key, now.UnixNano())) {
		return nil, fmt.Errorf("%w: the API key is unknown, revoked or replaced: use the current key of a platform administrator", ErrNotApproved)
	}
	return c, err
}

func findApprover(v *state.View, key [32]byte, now time.Time) (*command.Client, error) {
	c, err := findClient(v, key, now)
	if err == nil && !slices.Contains(c.Roles, state.PlatformAdmin) {
		return nil, fmt.Errorf("%w: the client %s lacks the role %s", ErrNotApproved, c.Id, state.PlatformAdmin)
	}
	return c, err
}

// Approve records that the holder of a platform administrator's API key consents to a promotion, and what they
// have confirmed about the old site. It replaces that client's earlier approval. Error: ErrNotApproved.
func (s *Standby) Approve(key, oldSite string) error {
	if oldSite != backup.OldSiteStopped && oldSite != backup.OldSiteIsolated {
		return fmt.Errorf("confirm that the old site is %s or %s", backup.OldSiteStopped, backup.OldSiteIsolated)
	}
	hash, err := access.HashKey(key)
	if err != nil {
		return fmt.Errorf("%w: %v", ErrNotApproved, err)
	}
	now := s.Now()
	c, err := state.Read(s.state, func(v *state.View) (*command.Client, error) { return findApprover(v, hash, now) })
	if err != nil {
		s.Log.Warn("an approval of the promotion was refused", "error", err)
		return err
	}
	s.Log.Warn("the promotion was approved", "client", c.Id, "old_site", oldSite)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.approvals = slices.DeleteFunc(s.approvals, func(a approval) bool { return a.Client == c.Id || !now.Before(a.Expires) })
	expires := now.Add(state.ProposedStandbyPromotion.Spec().TTL).UTC()
	s.approvals = append(s.approvals, approval{PendingApproval{backup.Approval{Client: c.Id, OldSite: oldSite}, c.Name, expires}, hash})
	return nil
}

// approvedPair returns two current approvals that pass the four-eyes rule, the latest first. Error:
// ErrNotApproved.
func (s *Standby) approvedPair() (pair []backup.Approval, err error) {
	now := s.Now()
	s.mu.Lock()
	given := slices.Clone(s.approvals)
	s.mu.Unlock()
	err = s.state.View(func(v *state.View) error {
		var valid []backup.Approval
		var clients []*command.Client
		for _, a := range slices.Backward(given) {
			c, err := findApprover(v, a.key, now)
			if err != nil && !errors.Is(err, ErrNotApproved) {
				return err
			}
			if err == nil && now.Before(a.Expires) {
				valid, clients = append(valid, a.Approval), append(clients, c)
			}
		}
		if len(valid) < 2 {
			return fmt.Errorf("%w: a promotion needs current approvals by two platform administrators, and has %d: run 'gatehouse standby approve'",
				ErrNotApproved, len(valid))
		}
		i, j, refusal, err := findPair(v, clients, now)
		if err == nil && refusal != "" {
			return fmt.Errorf("%w: the approvers do not count as two people, because one credential has recently issued the other, or both (%s): "+
				"ask another platform administrator", ErrNotApproved, refusal)
		}
		pair = []backup.Approval{valid[i], valid[j]}
		return err
	})
	return pair, err
}

// findPair returns the first two of at least two clients that count as two people, or else the last refusal.
func findPair(v *state.View, clients []*command.Client, now time.Time) (i, j int, refusal state.Refusal, err error) {
	for i := range clients {
		for j := i + 1; j < len(clients); j++ {
			if refusal, err = v.CheckFourEyes(clients[i], clients[j], now.UnixNano()); refusal == "" {
				return i, j, "", err
			}
		}
	}
	return 0, 0, refusal, nil
}

// hasTwoApprovers reports whether the state has two API keys that could promote a standby now.
func hasTwoApprovers(v *state.View, now time.Time) (bool, error) {
	const page = 256
	tenants, err := v.Tenants()
	if err != nil {
		return false, err
	}
	var admins []*command.Client
	for _, t := range tenants {
		for after, more := "", true; more; {
			clients, err := v.Clients(t.Id, after, page)
			if err != nil {
				return false, err
			}
			for _, c := range clients {
				if after = c.Id; c.RevokedNs == 0 && len(c.Key) > 0 && slices.Contains(c.Roles, state.PlatformAdmin) {
					admins = append(admins, c)
				}
			}
			more = len(clients) == page
		}
	}
	_, _, refusal, err := findPair(v, admins, now)
	return len(admins) >= 2 && refusal == "", err
}

// IsPlatformTenant reports whether a tenant runs the cluster, and so may see how active the others are.
func (s *Standby) IsPlatformTenant(tenant string) (runs bool) {
	err := s.state.View(func(v *state.View) (err error) { runs, err = v.IsPlatformTenant(tenant); return err })
	return err == nil && runs
}

// View reads the standby's state.
func (s *Standby) View(read func(*state.View) error) error { return s.state.View(read) }
