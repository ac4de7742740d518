package state

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// maxExports limits the exports in a tenant's row, which nearly every request decodes.
	maxExports = 64
	// MergedExports is the id of the record that stands for all exports beyond maxExports.
	MergedExports = "earlier"
	// MaxExportFailure limits the explanation of a failed download, in bytes.
	MaxExportFailure = 512
	// maxNamedLinks limits the linked subjects that an erasure's event names. Hardly anybody has more.
	maxNamedLinks = 32
)

// recordExport records a step in the download of a tenant's export.
func (a *applier) recordExport(p *command.RecordExport) error {
	t, err := a.loadLiveTenant(p.Tenant)
	if err != nil {
		return err
	}
	a.Answer.Id = p.Export
	x, e, action := FindExport(t, p.Export), a.Events[0], audit.TenantExport
	rule.AddFact(e, "request", p.Export)
	switch {
	case p.Start != nil:
		if err := a.startExport(t, p.Export, p.Start); err != nil {
			return err
		}
	case x == nil:
		return rule.Refuse(NoChange)
	case x.ReceivedNs != 0:
		a.Events = nil // no change, so no audit event
		return nil
	case p.Failure != "" && len(p.Failure) <= MaxExportFailure:
		x.Failure, e.Result = p.Failure, string(audit.Failed)
	case len(p.Received) == sha256.Size:
		x.Failure, x.ReceivedNs, x.Sha256, action = "", a.ProposedAtNs, p.Received, audit.TenantExportReceive
		rule.AddFact(e, "sha256", hex.EncodeToString(x.Sha256))
		t.Requests = slices.DeleteFunc(t.Requests, func(r *command.TenantRequest) bool { return r.Action == ActionExport && r.Id == x.Id })
	default:
		return rule.Refuse(Malformed)
	}
	if err := a.logTenantEvent(t.Id, action); err != nil {
		return err
	}
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// startExport checks the approval, and notes in t that the tenant's data as of this point may leave the cluster.
func (a *applier) startExport(t *command.Tenant, id string, at *command.ExportPoint) error {
	_, r, err := a.loadTenantRequest(t.Id, id)
	if err != nil {
		return err
	}
	if r.Action != ActionExport || r.ApprovedBy == nil {
		return rule.Refuse(NoChange)
	}
	if at.Index >= a.Index || at.Epoch == 0 || at.Epoch > db.MetaUint64(a, table.MetaEpoch) {
		return rule.Refuse(Malformed)
	}
	e := a.Events[0]
	describeTenantRequest(e, r)
	rule.AddFact(e, "requested_by", r.By.GetId())
	rule.AddFact(e, "approved_by", r.ApprovedBy.Id)
	rule.AddFact(e, "index", strconv.FormatUint(at.Index, 10))
	x := FindExport(t, id)
	if x == nil {
		x = &command.TenantExport{Id: id, First: at, Last: at}
		t.Exports = append(t.Exports, x)
	}
	x.Failure = ""
	widenExport(x, at)
	if len(t.Exports) > maxExports {
		merged := &command.TenantExport{Id: MergedExports, First: t.Exports[0].First, Last: t.Exports[0].Last}
		widenExport(merged, t.Exports[1].First)
		widenExport(merged, t.Exports[1].Last)
		t.Exports = slices.Replace(t.Exports, 0, 2, merged)
	}
	return nil
}

// widenExport makes an export's span include a point. Downloads from two nodes can be recorded in either order.
func widenExport(x *command.TenantExport, at *command.ExportPoint) {
	if at.GetIndex() < x.First.GetIndex() {
		x.First = at
	}
	if at.GetIndex() > x.Last.GetIndex() {
		x.Last = at
	}
}

// FindExport returns the record of a tenant's export, or nil if no download of it has started.
func FindExport(t *command.Tenant, id string) *command.TenantExport {
	if i := slices.IndexFunc(t.Exports, func(x *command.TenantExport) bool { return x.Id == id }); i >= 0 {
		return t.Exports[i]
	}
	return nil
}

// ExportsHolding returns the exports that may hold the data of an erased subject. A broken download counts, because the
// keys are at the start of the file.
func ExportsHolding(t *command.Tenant, u *command.Subject) (all []*command.TenantExport) {
	for _, x := range t.Exports {
		if u.CreatedNs <= x.Last.GetTimeNs() && u.ErasedIndex > x.First.GetIndex() {
			all = append(all, x)
		}
	}
	return all
}

// nameLinkedSubjects adds the person's other subjects to the event of an erasure. A copy of the tenant may lack the link,
// and once the tenant is deleted, only its log can say whom to erase there.
func (a *applier) nameLinkedSubjects(u *command.Subject, e *command.Event) {
	if rule.IsLegacy(a, rule.SinceTenantLife) {
		return
	}
	first := PersonID(u)
	all, _ := a.keySuffixes(table.Links, table.Key(u.Tenant, first, ""), "", maxNamedLinks)
	all = slices.DeleteFunc(slices.Insert(all, 0, first), func(id string) bool { return id == u.Id })
	rule.AddFact(e, "linked_subjects", strings.Join(all[:min(len(all), maxNamedLinks)], " "))
}
