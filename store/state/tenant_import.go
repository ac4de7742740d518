package state

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// A tenant is imported in three steps. BEGIN_IMPORT reserves its id, IMPORT_ROWS writes its rows into the ordinary
// tables, and FINISH_IMPORT writes its own row. Until then it has no row and no key, so nothing lists it and nothing
// can decrypt its data. Code that reads a table across tenants skips it: see IsImporting.

// ImportPatience is how long an import may make no progress before it is abandoned. An IMPORT_ROWS without rows
// counts as progress, so a long upload of pictures can keep its import alive.
const ImportPatience = 7 * 24 * time.Hour

const (
	// MaxImportedRows limits the rows of one IMPORT_ROWS, which keeps the entry as short as a page of a listing.
	MaxImportedRows = 1024
	// MaxImportedLogs limits the audit logs that a tenant brings along, because its row lists them.
	MaxImportedLogs = 64
	// maxImports limits the unfinished imports, which every TICK reads.
	maxImports = 8
)

// LoadImports returns the unfinished imports of tenants.
func LoadImports(r db.Scanner) (all []*command.TenantImport, err error) {
	r.Scan(table.Meta, table.TenantPrefix(table.MetaImport), nil, func(k, _ []byte) bool {
		var one *command.TenantImport
		if one, err = db.Load[command.TenantImport](r, table.Meta, k); err == nil {
			all = append(all, one)
		}
		return err == nil
	})
	return all, err
}

func hasImports(r db.Scanner) (found bool) {
	r.Scan(table.Meta, table.TenantPrefix(table.MetaImport), nil, func(_, _ []byte) bool { found = true; return false })
	return found
}

// Imports returns the imports that are unfinished or are being undone.
func (v *View) Imports() ([]*command.TenantImport, error) { return LoadImports(v) }

// HasImports reports whether Imports would return any.
func (v *View) HasImports() bool { return hasImports(v) }

// Import returns a tenant's unfinished import. Error: ErrNotFound.
func (v *View) Import(tenant string) (*command.TenantImport, error) {
	return db.Load[command.TenantImport](v, table.Meta, rule.ImportKey(tenant))
}

// beginImport starts an import, or takes over an unfinished one. Its entry becomes the import's attempt, which shuts
// out the commands of an earlier upload that is still running.
func (a *applier) beginImport(p *command.BeginImport) error {
	if _, err := audit.Origin(p.Cluster, p.Tenant, 1); err != nil || p.Tenant == audit.System || p.Tenant == packOwner || p.Name == "" || len(p.File) == 0 {
		return rule.Refuse(Malformed)
	}
	if err := a.checkImportable(p.Tenant, p.Name); err != nil {
		return err
	}
	all, err := LoadImports(a)
	if err != nil {
		return err
	}
	is := &command.TenantImport{Tenant: p.Tenant, BegunNs: a.ProposedAtNs}
	switch i := slices.IndexFunc(all, func(o *command.TenantImport) bool { return o.Tenant == p.Tenant }); {
	case i < 0 && len(all) >= maxImports:
		return rule.Refuse(TooManyImports)
	case i < 0:
	case all[i].Table != "" || all[i].Rows > 0 && !bytes.Equal(all[i].File, p.File):
		return rule.Refuse(OtherImport)
	default:
		is = all[i]
	}
	if is.Pack = p.Pack; is.Pack != nil {
		if _, err := a.checkTakeover(is); err != nil {
			return err
		}
	}
	is.Name, is.Cluster, is.File, is.By = p.Name, p.Cluster, p.File, a.Actor
	is.Attempt = a.Index
	is.ProgressNs = a.ProposedAtNs
	is.Partial = nil
	a.Answer.Id = p.Tenant
	return a.Store(table.Meta, rule.ImportKey(p.Tenant), is)
}

// checkTakeover refuses the command unless the cluster can take over an import's pack, and returns the cluster's packs. Without
// faces there is nothing to migrate, so a new cluster can import what an earlier release has exported.
func (a *applier) checkTakeover(is *command.TenantImport) (*command.Models, error) {
	m, err1 := LoadModels(a)
	all, err2 := LoadImports(a)
	if err := errors.Join(err1, err2); err != nil || SamePack(is.Pack, m.Active) {
		return m, err
	}
	isInUse := len(m.Active.GetBlobs()) > 0 || slices.ContainsFunc(all, func(o *command.TenantImport) bool { return o.Tenant != is.Tenant })
	a.Scan(table.Templates, nil, nil, func(k, _ []byte) bool {
		isInUse = isInUse || !bytes.HasPrefix(k, table.TenantPrefix(is.Tenant))
		return !isInUse
	})
	switch {
	case !isValidPack(is.Pack) || len(is.Pack.Blobs) > 0:
		return nil, rule.Refuse(Malformed)
	case isInUse:
		return nil, rule.Refuse(PackConflict)
	}
	return m, nil
}

// takeOverPack makes the pack of an import the active one, if it has any.
func (a *applier) takeOverPack(is *command.TenantImport) error {
	if is.Pack == nil {
		return nil
	}
	m, err := a.checkTakeover(is)
	if err != nil {
		return err
	}
	rule.AddFact(a.Events[0], "pack", is.Pack.Name)
	m.Active = is.Pack
	return a.saveModels(m)
}

// checkImportable refuses the command unless the id and the name are free, and no pass over all tenants is under way
// that would miss the new rows.
func (a *applier) checkImportable(tenant, name string) error {
	if a.Get(table.Tenants, table.Key(tenant)) != nil {
		return rule.Refuse(Exists)
	}
	taken := false
	err := db.EachRow(a.Tables, table.Tenants, func(_ []byte, t *command.Tenant) error {
		taken = taken || t.Name == name && t.Deletion == nil
		return nil
	})
	models, err1 := LoadModels(a)
	migration, err2 := loadMigration(a)
	switch err := errors.Join(err, err1, err2); {
	case err != nil:
		return err
	case taken:
		return rule.Refuse(NameTaken)
	case models.Other != nil || migration.Sweeping:
		return rule.Refuse(OtherPackInUse)
	case !isBackfillDone(a, table.MetaUsage):
		return rule.Refuse(StillUpgrading)
	}
	return nil
}

// loadAttempt returns the import that a command continues, if that has as many rows as the proposer has sent.
func (a *applier) loadAttempt(tenant string, attempt, rows uint64) (*command.TenantImport, error) {
	is, err := db.Load[command.TenantImport](a, table.Meta, rule.ImportKey(tenant))
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && is.Table != "":
		return nil, rule.Refuse(NoImport)
	case err == nil && (is.Attempt != attempt || is.Rows != rows):
		return nil, rule.Refuse(OtherImport)
	}
	a.Answer.Id = tenant
	return is, err
}

// importRows adds rows to an import. It never replaces a row, so it cannot take a credential or a blob from another
// tenant.
func (a *applier) importRows(p *command.ImportRows) error {
	is, err := a.loadAttempt(p.Tenant, p.Attempt, p.From)
	switch {
	case err != nil:
		return err
	case len(p.Rows) > MaxImportedRows || len(is.Partial)+len(p.Part) > table.MaxValue:
		return rule.Refuse(Malformed)
	case is.Rows > 0 && !bytes.Equal(is.Digest, p.Digest): // rows of two files were never checked together
		return rule.Refuse(OtherImport)
	}
	for _, row := range p.Rows {
		t, ok := table.ByName(row.Table)
		if !ok {
			return rule.Refuse(Malformed)
		}
		value := append(is.Partial, row.Value...)
		is.Partial = nil
		serial, err := CheckImportedRow(p.Tenant, t, row.Key, value)
		if err != nil {
			return rule.Refuse(Malformed)
		}
		if err := a.putImportedRow(t, row.Key, value); err != nil {
			return err
		}
		is.Rows, is.Serial = is.Rows+1, max(is.Serial, serial)
	}
	is.Partial, is.Digest, is.ProgressNs = append(is.Partial, p.Part...), p.Digest, a.ProposedAtNs
	return a.Store(table.Meta, rule.ImportKey(p.Tenant), is)
}

func (a *applier) putImportedRow(t table.Table, k, v []byte) error {
	switch {
	case t == table.Credentials && a.Get(t, k) != nil, a.isIDTaken(t, k):
		return rule.Refuse(CredentialTaken)
	case a.Get(t, k) != nil:
		return rule.Refuse(Exists)
	case t == table.Blobs:
		a.Answer.Named = append(a.Answer.Named, string(k))
	}
	a.Put(t, k, v)
	if t == table.Quotas {
		return a.fitReservation(k)
	}
	return nil
}

// isIDTaken reports whether a row has an id that must be unique in the cluster, and is in use. Idempotency records are
// keyed by the id of a client or user alone, and the leader's delivery queues by that of a webhook, so a namesake could
// read the other's responses or stop its events.
func (a *applier) isIDTaken(t table.Table, k []byte) bool {
	switch id := table.SplitKey(k, 2)[1]; t {
	case table.Clients, table.Users:
		return a.anyTenantHas(table.Clients, id) || a.anyTenantHas(table.Users, id)
	case table.Webhooks:
		return a.anyTenantHas(table.Webhooks, id)
	}
	return false
}

// anyTenantHas looks at one row for each tenant that has rows in the table.
func (a *applier) anyTenantHas(t table.Table, id string) (taken bool) {
	for from, more := []byte(nil), true; more && !taken; {
		more = false
		a.Tables.Scan(t, nil, from, func(k, _ []byte) bool {
			owner := table.FirstPart(k)
			from = append(table.Key(owner), 1)
			more = true
			taken = a.Get(t, table.Key(owner, id)) != nil
			return false
		})
	}
	return taken
}

// fitReservation drops an imported tenant's share of the workers if this cluster does not have it left.
func (a *applier) fitReservation(k []byte) error {
	q, err1 := db.Load[command.Quota](a, table.Quotas, k)
	others, err2 := reservedPercent(a, string(k))
	if err := errors.Join(err1, err2); err != nil || q.Reserved <= MaxReserved-min(others, MaxReserved) {
		return err
	}
	if q.Reserved = 0; q.PerMinute == 0 && q.Bytes == 0 && q.Faces == 0 {
		a.Del(table.Quotas, k)
		return nil
	}
	return a.Store(table.Quotas, k, q)
}

// finishImport makes an imported tenant appear, suspended.
func (a *applier) finishImport(p *command.FinishImport) error {
	t := p.Tenant
	is, err := a.loadAttempt(t.GetId(), p.Attempt, p.Rows)
	if err != nil {
		return err
	}
	from := t.Imported
	if len(t.Key) == 0 || !IsValidTestKind(t.Test) || t.Name != is.Name || t.Deletion != nil || len(t.Requests)+len(t.Exports) > 0 ||
		t.HsmKey != nil || from == nil || len(from.Logs) > MaxImportedLogs || slices.ContainsFunc(from.Logs, eventlog.HasKeyOfOtherLog) ||
		!bytes.Equal(is.Digest, p.Digest) {
		return rule.Refuse(Malformed)
	}
	if err := a.checkImportable(t.Id, t.Name); err != nil {
		return err
	}
	if t.TokenIssuer != nil {
		if err := a.checkTokenIssuer(t.TokenIssuer); err == rule.Refuse(Exists) { // its tokens would be another tenant's too
			return rule.Refuse(CredentialTaken)
		} else if err != nil {
			return err
		}
	}
	if err := a.takeOverPack(is); err != nil {
		return err
	}
	from.Cluster = is.Cluster
	from.AtNs = a.ProposedAtNs
	from.SerialOffset = is.Serial - min(is.Serial, a.Index)
	t.SuspendedNs = a.ProposedAtNs
	a.Del(table.Meta, rule.ImportKey(t.Id))
	if err := a.Store(table.Tenants, table.Key(t.Id), t); err != nil {
		return err
	}
	a.indexWaiting()
	if err := a.moveLegacyProposalsOf(t.Id); err != nil {
		return err
	}
	if err := eventlog.ContinueImportedLogs(&a.Context, t, maxPerTick); err != nil {
		return err
	}
	// The people who were erased in the source get a record of what this cluster holds of them, for their certificates.
	if start := table.Key(t.Id); isBackfillDone(a, table.MetaErasureBackfill) || bytes.Compare(a.Get(table.Meta, table.MetaErasureBackfill), start) > 0 {
		a.Put(table.Meta, table.MetaErasureBackfill, start)
	}
	rule.AddFact(a.Events[0], "cluster", is.Cluster)
	rule.AddFact(a.Events[0], "rows", strconv.FormatUint(is.Rows, 10))
	return a.logTenantEvent(t.Id, audit.TenantImport)
}

// serial returns the number by which a tenant's rows refer to this entry, and which orders its enrolments, judgements
// and revisions. It is the entry's index, except that an imported tenant continues above the numbers that it has
// brought from its source.
func (a *applier) serial(tenant string) uint64 {
	t, _ := db.LoadShared[command.Tenant](a, table.Tenants, table.Key(tenant)) // the next use of a damaged row reports the damage
	return a.Index + t.GetImported().GetSerialOffset()
}

// Serial is like Index, in the numbers that a tenant's enrolments and removals have.
func (v *View) Serial(tenant string) (uint64, error) {
	t, err := db.LoadOptional[command.Tenant](v, table.Tenants, table.Key(tenant))
	return v.index + t.GetImported().GetSerialOffset(), err
}
