package transfer

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/table"
)

// ConflictKind names what two tenants of a cluster cannot share.
type ConflictKind string

// These are the reasons for which an import is refused as CredentialTaken.
const (
	ConflictKey         ConflictKind = "API key"
	ConflictCertificate ConflictKind = "certificate"
	ConflictPrincipal   ConflictKind = "client or user id"
	ConflictWebhook     ConflictKind = "webhook id"
	ConflictTokenIssuer ConflictKind = "token issuer and audience"
)

// ImportConflict describes something of an imported tenant that another tenant has too.
type ImportConflict struct {
	Kind   ConflictKind
	Item   string // the imported client, user or webhook, or the issuer
	Tenant string // the other one
	Holder string // the other tenant's client, for a key or a certificate
}

// FindConflict returns the first reason why the cluster in target refuses the rows as CredentialTaken, or nil.
func (s *Staging) FindConflict(target *state.View) (found *ImportConflict, err error) {
	records, err1 := target.TenantRecords()
	imports, err2 := target.Imports()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	for _, is := range imports {
		records = append(records, &command.Tenant{Id: is.Tenant})
	}
	err = s.state.View(func(own *state.View) error {
		for _, other := range records {
			if found == nil && other.Id != s.Tenant {
				found = s.conflictWith(own, target, other)
			}
		}
		return nil
	})
	return found, err
}

func (s *Staging) conflictWith(own, target *state.View, other *command.Tenant) (found *ImportConflict) {
	if a, b := s.tenant.GetTokenIssuer(), other.TokenIssuer; a != nil && a.Issuer == b.GetIssuer() && a.Audience == b.GetAudience() {
		return &ImportConflict{Kind: ConflictTokenIssuer, Item: a.Issuer, Tenant: other.Id}
	}
	findID := func(kind ConflictKind, ours, theirs table.Table) {
		own.Scan(ours, table.TenantPrefix(s.Tenant), nil, func(k, _ []byte) bool {
			if id := table.SplitKey(k, 2)[1]; found == nil && target.Get(theirs, table.Key(other.Id, id)) != nil {
				found = &ImportConflict{Kind: kind, Item: id, Tenant: other.Id}
			}
			return found == nil
		})
	}
	for _, ours := range []table.Table{table.Clients, table.Users} {
		findID(ConflictPrincipal, ours, table.Clients)
		findID(ConflictPrincipal, ours, table.Users)
	}
	findID(ConflictWebhook, table.Webhooks, table.Webhooks)
	own.Scan(table.Credentials, nil, nil, func(k, client []byte) bool {
		if holder := target.Get(table.Credentials, k); found == nil && holder != nil && table.FirstPart(holder) == other.Id {
			found = &ImportConflict{Kind: ConflictKey, Item: table.SplitKey(client, 2)[1], Tenant: other.Id, Holder: table.SplitKey(holder, 2)[1]}
			if table.FirstPart(k) == state.ByCertificate {
				found.Kind = ConflictCertificate
			}
		}
		return found == nil
	})
	return found
}
