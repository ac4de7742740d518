package capture

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base32"
	"errors"
	"fmt"
	"io"
	"strings"

	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// A ticket and a token consist of the session's ID without its prefix, the link's serial, and a proof that is derived
// from both with the subject's key. The state therefore holds no secret, an erasure ends every link, and a node can
// tell an outdated link from a forged one.
const (
	sessionPrefix = string(id.Session) + "_"
	sessionChars  = 26
	serialBytes   = 5
	serialChars   = 8
	proofBytes    = 20
	proofChars    = 32
)

// Purposes of the values derived from a subject's key.
const (
	forTicket  = "ticket"
	forToken   = "token"
	forUploads = "uploads"
)

// encode uses no character at which a messenger might end or format a link.
func encode(b []byte) string { return strings.ToLower(base32.StdEncoding.EncodeToString(b)) }

func (s *Service) newSerial() (string, error) {
	b := make([]byte, serialBytes)
	if _, err := io.ReadFull(s.store.Rand, b); err != nil {
		return "", fmt.Errorf("making a link: %w", err)
	}
	return encode(b), nil
}

func (s *Service) derive(row *command.Session, purpose, serial string) ([32]byte, error) {
	u, err := s.store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return [32]byte{}, err
	}
	return u.Object(sha256.Sum256([]byte("gatehouse capture")), []byte(strings.Join([]string{"capture", purpose, row.Id, serial}, "\x00")))
}

// secret returns the ticket or the token of a link.
func (s *Service) secret(row *command.Session, purpose, serial string) (string, error) {
	proof, err := s.derive(row, purpose, serial)
	if err != nil {
		return "", err
	}
	return strings.TrimPrefix(row.Id, sessionPrefix) + serial + encode(proof[:proofBytes]), nil
}

// SessionOf returns the session that a ticket or a token claims to be for, or "" if it is malformed. It proves nothing,
// but lets a browser keep one cookie per session.
func SessionOf(secret string) string {
	if len(secret) != sessionChars+serialChars+proofChars {
		return ""
	}
	session := sessionPrefix + secret[:sessionChars]
	if id.Check(id.Session, session) != nil {
		return ""
	}
	return session
}

// verify returns the session and the serial of a ticket or a token that was issued here, however long ago.
func (s *Service) verify(ctx context.Context, purpose, secret string) (row *command.Session, serial string, err error) {
	unknown := &Denial{Reason: Unknown}
	session, tenant := SessionOf(secret), ""
	if session == "" {
		return nil, "", unknown
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, "", err
	}
	suspended := false
	if err := s.store.State.View(func(v *state.View) error {
		tenant = v.TenantOfSession(session)
		t, _ := v.Tenant(tenant) // reading the session reports any error
		suspended = t.GetSuspendedNs() != 0
		return nil
	}); err != nil {
		return nil, "", err
	}
	serial, want := secret[sessionChars:][:serialChars], ""
	if row, err = s.store.Session(tenant, session); err == nil {
		want, err = s.secret(row, purpose, serial)
	}
	switch {
	case isKind(err, problem.NotFound), isKind(err, problem.SubjectErased), errors.Is(err, keys.ErrErased):
		return nil, "", unknown
	case err != nil:
		return nil, "", err
	case subtle.ConstantTimeCompare([]byte(secret), []byte(want)) != 1 || row.Ticket == nil:
		return nil, "", unknown
	case suspended:
		return nil, "", problem.New(problem.TenantSuspended, "the bank takes no verifications at present")
	}
	if err := s.store.State.View(func(v *state.View) error { return barrier.CheckTenant(v, tenant) }); err != nil {
		return nil, "", err
	}
	return row, serial, nil
}

// UploadSecret returns the seed of the key to which an app may encrypt its uploads. Every node derives the same seed,
// until the person is erased.
func (s *Service) UploadSecret(c Caller) ([32]byte, error) {
	row, err := s.store.Session(c.Tenant, c.Session)
	if err != nil {
		return [32]byte{}, err
	}
	return s.derive(row, forUploads, "")
}
