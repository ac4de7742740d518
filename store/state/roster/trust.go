package roster

import (
	"bytes"
	"crypto/sha256"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// BootstrapAPIAuthority stores the CA of the API's certificates with which a new cluster begins.
func BootstrapAPIAuthority(a *rule.Context, ca *command.Authority) error {
	return a.Store(table.Meta, table.MetaAPIAuthority, ca)
}

// SetAPIAuthority introduces the next CA of the API's certificates, or activates it. An introduced CA is never
// replaced, because clients may trust it already.
func SetAPIAuthority(a *rule.Context, p *command.SetAPIAuthority) error {
	if (p.Next == nil) == (len(p.Activate) == 0) || (p.Next != nil && !isValidCA(p.Next)) {
		return rule.Refuse(rule.Malformed)
	}
	row, err := db.LoadOptional[command.Authority](a, table.Meta, table.MetaAPIAuthority)
	if err != nil {
		return err
	}
	a.Answer.Id = AuthorityID
	switch sum := sha256.Sum256(row.GetNextCertificate()); {
	case p.Next != nil && row.GetNextKey() == nil:
		row = &command.Authority{Certificate: row.GetCertificate(), Key: row.GetKey(), NextCertificate: p.Next.Certificate, NextKey: p.Next.Key}
	case row.GetNextKey() != nil && bytes.Equal(p.Activate, sum[:]):
		row = &command.Authority{Certificate: row.NextCertificate, Key: row.NextKey}
	default:
		return rule.Refuse(AuthorityChanged)
	}
	return a.Store(table.Meta, table.MetaAPIAuthority, row)
}

func isValidCA(a *command.Authority) bool {
	return len(a.Certificate) > 0 && len(a.Key) > 0 && max(len(a.Certificate), len(a.Key)) <= maxCASize
}

// APIAuthority returns the CA of the API's certificates, or nil if the nodes sign their own.
func (v MemberView) APIAuthority() (*command.Authority, error) {
	return db.LoadOptional[command.Authority](v, table.Meta, table.MetaAPIAuthority)
}

// SetSealPolicy sets whether every node must have an HSM slot.
func SetSealPolicy(a *rule.Context, p *command.SealPolicy) error {
	a.Answer.Id = string(table.MetaSealPolicy)
	if !p.RequireHsm {
		a.Del(table.Meta, table.MetaSealPolicy)
		return nil
	}
	return a.Store(table.Meta, table.MetaSealPolicy, p)
}

// RequiresHSM reports whether every node must have an HSM slot and no key file.
func (v MemberView) RequiresHSM() (bool, error) {
	p, err := db.LoadOptional[command.SealPolicy](v, table.Meta, table.MetaSealPolicy)
	return p.GetRequireHsm(), err
}
