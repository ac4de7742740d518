package reporting

import (
	"context"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// BlockReasons decrypts why faces are on the blocklist, and records each access.
type BlockReasons interface {
	BlockedReasons(ctx context.Context, c access.Caller, rows []*command.Blocked) (map[string]string, error)
}

// Blocked is a blocklist entry whose face is from one of a customer's sessions.
type Blocked struct {
	ID      string    `json:"id"`
	Session string    `json:"session"`
	AddedAt time.Time `json:"added_at"`
	AddedBy Actor     `json:"added_by"`
	Reason  string    `json:"reason,omitempty"` // empty if it is damaged

	subject string // the entry's own, under which the audit log has its events
}

// Blocklist returns the entries that were made from a person's sessions, oldest first. A removed entry is erased, and
// with it its tie to the person.
func (s *Service) Blocklist(ctx context.Context, c access.Caller, subject string) ([]Blocked, error) {
	sessions, err := s.Store.SessionsOfPerson(c.Tenant, subject)
	if err != nil {
		return nil, err
	}
	rows, err := s.blockedFrom(c.Tenant, sessions)
	if err != nil || len(rows) == 0 {
		return []Blocked{}, err
	}
	reasons, err := s.BlockReasons.BlockedReasons(ctx, c, rows)
	var all []Blocked
	for _, row := range rows {
		all = append(all, Blocked{row.Id, row.Session, timeFromNs(row.CreatedNs), s.actor(c, row.CreatedBy), reasons[row.Id], row.Subject})
	}
	return all, err
}

// blockedFrom scans the blocklist, which has no index by session.
func (s *Service) blockedFrom(tenant string, sessions []string) (found []*command.Blocked, err error) {
	const batch = 1000
	slices.Sort(sessions)
	err = s.Store.State.View(func(v *state.View) error {
		for after := ""; ; {
			rows, err := v.Blocklist(tenant, after, batch)
			if err != nil || len(rows) == 0 {
				return err
			}
			for _, row := range rows {
				if _, is := slices.BinarySearch(sessions, row.Session); is {
					found = append(found, row)
				}
				after = row.Id
			}
		}
	})
	return found, err
}
