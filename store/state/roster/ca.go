package roster

import (
	"crypto/sha256"
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// AuthorityID is the id in the response to a step of the CA rotation.
const AuthorityID = "authority"

// maxCASize limits the size of the next CA's certificate and of its sealed key. Package cluster/pki reads
// nothing longer.
const maxCASize = 8 << 10

// SetCA stores the CA that certifies the members. It can be set only once.
func SetCA(a *rule.Context, p *command.SetAuthority) error {
	if a.Get(table.Meta, table.MetaAuthority) != nil {
		return rule.Refuse(rule.Exists)
	}
	if len(p.Authority.GetCertificate()) == 0 || len(p.Authority.Key) == 0 {
		return rule.Refuse(rule.Malformed)
	}
	return a.Store(table.Meta, table.MetaAuthority, p.Authority)
}

// AdvanceCARotation advances the CA rotation by one step: the next CA is trusted, then issues certificates,
// then is the only one trusted. The second step deletes the previous CA's key. A step out of sequence is
// refused, so that two leaders or administrators cannot each start their own rotation.
func AdvanceCARotation(a *rule.Context, p *command.ChangeAuthority) error {
	next := len(p.NextCertificate)+len(p.NextKey) > 0
	steps := 0
	for _, is := range []bool{next, p.Switch, p.Drop} {
		if is {
			steps++
		}
	}
	if steps != 1 || next && (len(p.NextCertificate) == 0 || len(p.NextKey) == 0) || max(len(p.NextCertificate), len(p.NextKey)) > maxCASize {
		return rule.Refuse(rule.Malformed)
	}
	row, err := db.Load[command.Authority](a, table.Meta, table.MetaAuthority)
	switch {
	case errors.Is(err, db.ErrNotFound):
		return rule.Refuse(AuthorityChanged)
	case err != nil:
		return err
	}
	sum := sha256.Sum256(row.Certificate)
	begun, switched := len(row.NextCertificate) > 0, len(row.Earlier) > 0
	if string(p.Before) != string(sum[:]) || next && (begun || switched) || p.Switch && !begun || p.Drop && !switched {
		return rule.Refuse(AuthorityChanged)
	}
	switch {
	case next:
		if string(p.NextCertificate) == string(row.Certificate) {
			return rule.Refuse(rule.Malformed)
		}
		row.NextCertificate, row.NextKey = p.NextCertificate, p.NextKey
	case p.Switch:
		row = &command.Authority{Certificate: row.NextCertificate, Key: row.NextKey, Earlier: row.Certificate}
	case p.Drop:
		row.Earlier = nil
	}
	a.Answer.Id = AuthorityID
	return a.Store(table.Meta, table.MetaAuthority, row)
}

// CA returns the CA that certifies the members, including the next or previous CA during a rotation. It
// returns ErrNotFound if there has never been a second node.
func (v MemberView) CA() (*command.Authority, error) {
	return db.Load[command.Authority](v, table.Meta, table.MetaAuthority)
}
