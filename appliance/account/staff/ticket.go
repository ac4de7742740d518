package staff

import (
	"encoding/base64"
	"encoding/json"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
)

// A ticket carries state to the next step of a form. The browser holds it, encrypted with the tenant's key,
// so that any node can handle that step.
type ticket struct {
	Until time.Time       `json:"until"`
	What  json.RawMessage `json:"what"`
}

// formTTL is how long a form may stay open between two steps.
const formTTL = 10 * time.Minute

// Kinds of ticket.
const (
	ticketActivity      = "activity"
	ticketAuthenticator = "authenticator"
	ticketPasskey       = "passkey"
	ticketDevice        = "device"
	ticketProvider      = "provider"
	ticketReader        = "reader"
)

func ticketPlace(kind string) keys.FieldLocation {
	return keys.FieldLocation{Table: "tickets", Field: kind, Row: "-", Version: 1}
}

func (s *Service) sealTicket(t *command.Tenant, kind string, lasts time.Duration, what any) (string, error) {
	b, err := json.Marshal(what)
	if err == nil {
		b, err = json.Marshal(ticket{s.Now().Add(lasts), b})
	}
	if err != nil {
		return "", err
	}
	k, err := s.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return "", err
	}
	sealed, err := k.Seal(ticketPlace(kind), b)
	return t.Id + base64.RawURLEncoding.EncodeToString(sealed), err
}

// openTicket decrypts a ticket into what. It returns false if the ticket is invalid, expired or of another
// kind.
func (s *Service) openTicket(kind, text string, what any) bool {
	if len(text) <= id.Length || id.Check(id.Tenant, text[:id.Length]) != nil {
		return false
	}
	sealed, err := base64.RawURLEncoding.DecodeString(text[id.Length:])
	if err != nil {
		return false
	}
	t, err := s.tenant(text[:id.Length])
	if err != nil {
		return false
	}
	k, err := s.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return false
	}
	b, err := k.Open(ticketPlace(kind), sealed)
	var in ticket
	return err == nil && json.Unmarshal(b, &in) == nil && s.Now().Before(in.Until) && json.Unmarshal(in.What, what) == nil
}
