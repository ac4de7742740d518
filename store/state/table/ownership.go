package table

import (
	"bytes"
	"slices"
	"strings"
)

// Ownership says how the rows of a table are attributed to a tenant. Deleting, exporting and importing a tenant all
// rely on it, so a wrong one in specs would leave data behind or lose it.
type Ownership int

const (
	OwnedByCluster  Ownership = iota + 1 // no row belongs to a tenant
	OwnedByPrefix                        // the key is the tenant, or begins with the tenant and a zero byte
	OwnedByLog                           // the key begins with the name of one of the tenant's audit logs
	OwnedByValue                         // the value begins with the tenant
	OwnedByDeadline                      // the key is time ‖ kind, tenant, id
	OwnedByErasure                       // the key is entry ‖ tenant, subject
	OwnedByMetaKey                       // some keys name a tenant: see MetaKeyTenant
	OwnedByRequest                       // idempotency records: they name only a credential, hold no personal data and expire in a day
)

// OfTenants returns the tables that can hold rows of a tenant, in table order.
func OfTenants() (all []Table) {
	for t := range Count {
		if o := t.Ownership(); o != OwnedByCluster && o != OwnedByRequest {
			all = append(all, t)
		}
	}
	return all
}

// RowTenant returns the tenant that a row names. For a row of the cluster it returns "", or a word that is no tenant's
// id: the system log's name, or the owner of a model pack's blobs.
func RowTenant(t Table, k, v []byte) string {
	switch t.Ownership() {
	case OwnedByPrefix:
		return FirstPart(k)
	case OwnedByLog:
		own, _, _ := strings.Cut(FirstPart(k), "@") // without the cluster of an imported log
		log, _, _ := strings.Cut(own, "/e")         // without the epoch
		return log
	case OwnedByValue:
		return FirstPart(v)
	case OwnedByDeadline:
		return SplitKey(k[min(8, len(k)):], 3)[1]
	case OwnedByErasure:
		return FirstPart(k[min(8, len(k)):])
	case OwnedByMetaKey:
		return MetaKeyTenant(k)
	}
	return ""
}

// tenantMetaPrefixes returns the prefixes of the keys in meta that go on with a tenant. The markers of parked tasks are
// not among them: they lapse with the rows that they name.
func tenantMetaPrefixes() [][]byte {
	return [][]byte{
		Key(MetaDecided, ""), RecomputationKey(""), RemovalsPrunedKey(""), FullRescreeningKey(""), TrialKey(""),
		FilingKey(""), RecordingKey(""), StatusesKey(""),
	}
}

// MetaKeyTenant returns the tenant that a key in Meta names, or "".
func MetaKeyTenant(k []byte) string {
	all := tenantMetaPrefixes()
	if i := slices.IndexFunc(all, func(prefix []byte) bool { return bytes.HasPrefix(k, prefix) }); i >= 0 {
		return FirstPart(k[len(all[i]):])
	}
	return ""
}
