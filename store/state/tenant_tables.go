package state

import (
	"bytes"
	"slices"
	"strings"
)

// ownership says how the rows of a table are attributed to a tenant. Deleting, exporting and importing a tenant all
// rely on it, so a wrong one in tableSpecs would leave data behind or lose it.
type ownership int

const (
	ownedByCluster  ownership = iota + 1 // no row belongs to a tenant
	ownedByPrefix                        // the key is the tenant, or begins with the tenant and a zero byte
	ownedByLog                           // the key begins with the name of one of the tenant's audit logs
	ownedByValue                         // the value begins with the tenant
	ownedByDeadline                      // the key is time ‖ kind, tenant, id
	ownedByErasure                       // the key is entry ‖ tenant, subject
	ownedByMetaKey                       // some keys name a tenant: see metaKeyTenant
	ownedByRequest                       // idempotency records: they name only a credential, hold no personal data and expire in a day
)

// tenantTables returns the tables that can hold rows of a tenant, in table order.
func tenantTables() (all []table) {
	for t := range tableCount {
		if o := t.ownership(); o != ownedByCluster && o != ownedByRequest {
			all = append(all, t)
		}
	}
	return all
}

// rowTenant returns the tenant that a row names. For a row of the cluster it returns "", or a word that is no tenant's
// id: the system log's name, or the owner of a model pack's blobs.
func rowTenant(t table, k, v []byte) string {
	switch t.ownership() {
	case ownedByPrefix:
		return firstPart(k)
	case ownedByLog:
		own, _, _ := strings.Cut(firstPart(k), "@") // without the cluster of an imported log
		log, _, _ := strings.Cut(own, "/e")         // without the epoch
		return log
	case ownedByValue:
		return firstPart(v)
	case ownedByDeadline:
		return splitKey(k[min(8, len(k)):], 3)[1]
	case ownedByErasure:
		return firstPart(k[min(8, len(k)):])
	case ownedByMetaKey:
		return metaKeyTenant(k)
	}
	return ""
}

func firstPart(k []byte) string {
	first, _, _ := bytes.Cut(k, []byte{0})
	return string(first)
}

// tenantMetaPrefixes returns the prefixes of the keys in meta that go on with a tenant. The markers of parked tasks are
// not among them: they lapse with the rows that they name.
func tenantMetaPrefixes() [][]byte {
	return [][]byte{key(metaDecided, ""), recomputationKey(""), removalsPrunedKey(""), fullRescreeningKey(""), trialKey(""), filingKey(""), recordingKey("")}
}

func metaKeyTenant(k []byte) string {
	all := tenantMetaPrefixes()
	if i := slices.IndexFunc(all, func(prefix []byte) bool { return bytes.HasPrefix(k, prefix) }); i >= 0 {
		return firstPart(k[len(all[i]):])
	}
	return ""
}

// scanTenantRows calls do, in key order and starting at from, for the part of a table in which a tenant's rows lie,
// until do returns false. That is the whole table unless its keys begin with the tenant. do is also called for other
// rows in that part, with own set to false, so that it can bound the work.
func scanTenantRows(r scanner, t table, tenant string, from []byte, do func(k, v []byte, own bool) bool) {
	var prefix []byte
	switch t.ownership() {
	case ownedByCluster, ownedByRequest:
		return
	case ownedByPrefix, ownedByLog:
		prefix = key(tenant)
	}
	r.scan(t, prefix, from, func(k, v []byte) bool { return do(k, v, rowTenant(t, k, v) == tenant) })
}
