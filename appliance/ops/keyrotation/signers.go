package keyrotation

import (
	"context"
	"crypto/x509"
	"errors"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/pki"
	"gatehouse/store/state"
)

// SigningKeys rotates the keys that other parties must adopt: auditors adopt the audit logs' key, and members
// adopt the CA. The old and the new key are therefore both valid for a while.
type SigningKeys struct {
	AuditLog *auditlog.Service
	Members  *membership.Service
	State    *state.State
}

// Renew rotates the keys that were created before the given time. The previous audit log key is retired
// manually or at the next rotation, which gives auditors a year.
func (s SigningKeys) Renew(ctx context.Context, before time.Time) error {
	all, err := s.AuditLog.SigningKeys()
	if err != nil {
		return err
	}
	if !all[0].Created.Before(before) {
		return s.rotateCAIfDue(ctx, before)
	}
	if len(all) > 1 {
		if err := s.AuditLog.RetireSigningKey(ctx, access.Caller{}, false, nil); errors.Is(err, problem.New(problem.Busy, "")) {
			return s.rotateCAIfDue(ctx, before) // auditors have had less than a month
		} else if err != nil {
			return err
		}
	}
	if err := s.AuditLog.RotateSigningKey(ctx, access.Caller{}, nil); err != nil {
		return err
	}
	return s.rotateCAIfDue(ctx, before)
}

func (s SigningKeys) rotateCAIfDue(ctx context.Context, before time.Time) error {
	since, err := s.caCreatedAt()
	if err != nil || since.IsZero() || !since.Before(before) {
		return err
	}
	return s.Members.RotateCA(ctx, access.Caller{})
}

// caCreatedAt returns when the newest CA was created, or the zero time on a standalone node, which has none.
func (s SigningKeys) caCreatedAt() (since time.Time, err error) {
	row, err := state.Read(s.State, (*state.View).CA)
	if errors.Is(err, state.ErrNotFound) {
		return since, nil
	}
	if err != nil {
		return since, err
	}
	newest := row.Certificate
	if len(row.NextCertificate) > 0 {
		newest = row.NextCertificate
	}
	cert, err := x509.ParseCertificate(newest)
	if err != nil {
		return since, err
	}
	return cert.NotBefore.Add(pki.Backdate), nil
}

// Status returns the age and number of the audit log keys and of the CA.
func (s SigningKeys) Status() ([]KeyLevel, error) {
	all, err := s.AuditLog.SigningKeys()
	if err != nil {
		return nil, err
	}
	levels := []KeyLevel{{Name: "log", Since: all[0].Created, Keys: len(all)}}
	since, err := s.caCreatedAt()
	if err == nil && !since.IsZero() {
		levels = append(levels, KeyLevel{Name: "authority", Since: since, Keys: 1})
	}
	return levels, err
}
