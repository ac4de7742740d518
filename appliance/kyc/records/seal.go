package records

import (
	"encoding/json"
	"errors"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// Place returns the location that an encrypted field is bound to.
func Place(table, field, session string) keys.FieldLocation {
	return keys.FieldLocation{Table: table, Field: field, Row: session, Version: 1}
}

// DamagedError reports a decryption error as damaged data, unless the node is sealed or the key was erased.
func DamagedError(err error, what string) error {
	if errors.Is(err, keys.ErrSealed) || errors.Is(err, keys.ErrErased) {
		return err
	}
	return problem.New(problem.Damaged, "%s cannot be read", what).WithCause(err)
}

// SealJSON encrypts v, encoded as JSON, under a subject's key.
func SealJSON(u *keys.Subject, at keys.FieldLocation, v any) ([]byte, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return u.Seal(at, b)
}

// OpenJSON decrypts what SealJSON or SealCompact returned into v.
func OpenJSON(u *keys.Subject, at keys.FieldLocation, sealed []byte, v any) error {
	b, err := proposal.OpenCompact(u, at, sealed)
	if err != nil {
		return err
	}
	defer clear(b)
	return json.Unmarshal(b, v)
}

// OpenMetadata decrypts a session's metadata.
func OpenMetadata(u *keys.Subject, row *command.Session) (m map[string]string, err error) {
	b, err := u.Open(Place("sessions", "metadata", row.Id), row.Metadata)
	if err != nil {
		return nil, DamagedError(err, "the metadata of session "+row.Id)
	}
	return m, json.Unmarshal(b, &m)
}

// ExpectedIdentity decrypts the identity that a session's creator expects on the document.
func (s *Store) ExpectedIdentity(row *command.Session) (e measurement.ExpectedIdentity, err error) {
	if len(row.Expected) == 0 {
		return e, nil
	}
	u, err := s.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return e, err
	}
	if err := OpenJSON(u, Place("sessions", "expected", row.Id), row.Expected, &e); err != nil {
		return e, DamagedError(err, "the expected identity of session "+row.Id)
	}
	return e, nil
}

// Due holds the dates of a customer that are near or past, as YYYY-MM-DD. It is stored sealed, as JSON.
type Due struct {
	Review string `json:"review_due,omitempty"`
	Expiry string `json:"document_expires,omitempty"`
}

// DuePlace returns where a subject's Due is stored, also in a webhook's event.
func DuePlace(subject string) keys.FieldLocation { return Place("subjects", "due", subject) }

// OpenDue decrypts a subject's Due. sealed may be empty.
func (s *Store) OpenDue(tenant, subject string, sealed []byte) (due Due, err error) {
	if len(sealed) == 0 {
		return due, nil
	}
	u, err := s.SubjectKey(tenant, subject)
	if err != nil {
		return due, err
	}
	if err := OpenJSON(u, DuePlace(subject), sealed, &due); err != nil {
		return due, DamagedError(err, "the due dates of subject "+subject)
	}
	return due, nil
}

// IsUnreadable reports whether err concerns only one person's data, which is missing, erased or damaged.
func IsUnreadable(err error) bool {
	return errors.Is(err, keys.ErrErased) || errors.Is(err, problem.New(problem.NotFound, "")) ||
		errors.Is(err, problem.New(problem.SubjectErased, "")) || errors.Is(err, problem.New(problem.Damaged, ""))
}
