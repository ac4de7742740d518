package rule

import (
	"errors"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// SinceTenantLife is the version from which tenants can be suspended and deleted.
const SinceTenantLife = 5

// LoadTenant returns the command's tenant, and refuses the command if there is none.
func (a *Context) LoadTenant() (*command.Tenant, error) {
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(a.Tenant))
	if errors.Is(err, db.ErrNotFound) {
		return nil, Refuse(NoTenant)
	}
	return t, err
}

// IsTenantDeleted reports whether a tenant's row is a tombstone. The next use of a damaged row reports the damage.
func IsTenantDeleted(r db.Reader, tenant string) bool {
	if IsLegacy(r, SinceTenantLife) {
		return false
	}
	t, _ := db.LoadShared[command.Tenant](r, table.Tenants, table.Key(tenant))
	return t.GetDeletion() != nil
}

// ImportKey returns the key in table.Meta of a tenant's unfinished import.
func ImportKey(tenant string) []byte { return table.Key(table.MetaImport, tenant) }

// IsImporting reports whether a tenant's rows belong to an import that is unfinished, or is being undone.
func IsImporting(r db.Reader, tenant string) bool { return r.Get(table.Meta, ImportKey(tenant)) != nil }

// IsTenantDormant reports whether a tenant's rows must be left alone, because they are not or no longer complete.
func IsTenantDormant(r db.Reader, tenant string) bool {
	return IsImporting(r, tenant) || IsTenantDeleted(r, tenant)
}

// IsLiveSubject reports whether a subject exists in the command's tenant and is not erased.
func (a *Context) IsLiveSubject(subject string) (bool, error) {
	if subject == "" {
		return false, nil
	}
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, subject))
	if errors.Is(err, db.ErrNotFound) {
		return false, nil
	}
	return err == nil && u.ErasedNs == 0, err
}

// IsTestLog reports whether an audit log belongs to a test tenant.
func (a *Context) IsTestLog(log string) (bool, error) {
	if log == audit.System {
		return false, nil
	}
	t, err := db.LoadShared[command.Tenant](a, table.Tenants, table.Key(log))
	if errors.Is(err, db.ErrNotFound) {
		return false, nil
	}
	return t.GetTest() != "", err
}

// SinceSafeDefaults is the version from which a cluster is a trial or live.
const SinceSafeDefaults = 9

// IsTrial reports whether the cluster never serves real people. Before SinceSafeDefaults it has no mode. A row that
// cannot be read counts as live, the stricter mode.
func IsTrial(r db.Reader) bool {
	if db.MetaUint64(r, table.MetaVersion) < SinceSafeDefaults {
		return false
	}
	found, err := db.LoadShared[command.Found](r, table.Meta, table.MetaFound)
	return err == nil && (found.Trial || found.Demo)
}
