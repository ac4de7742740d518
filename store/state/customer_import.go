package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strconv"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// States of an import of customers.
const (
	ImportProposed = "proposed"
	ImportApproved = "approved"
	ImportUndoing  = "undoing"
	ImportUndone   = "undone"
)

// Steps of an import of customers, besides StepPropose, StepApprove and StepWithdraw.
const (
	StepProposeUndo  = "undo"
	StepApproveUndo  = "approve_undo"
	StepContinueUndo = "continue_undo"
)

const (
	// ImportDays is how long an import accepts rows, and so how long an erased reference is remembered. The largest file takes a few days.
	ImportDays = 30
	// IndexedImport is the number of pictures from which an import enables the tenant's HNSW index, before sinceExactImports.
	IndexedImport = 5000
	// sinceExactImports is the version from which no node searches that index for an import.
	sinceExactImports = 8
)

// ImportClosesNs returns when an import stops accepting rows.
func ImportClosesNs(m *command.CustomerImport) int64 {
	return m.Proposal.GetAtNs() + ImportDays*nsPerDay
}

// AcceptsRows reports whether an import may add customers at time ns. A proposed undo pauses it.
func AcceptsRows(m *command.CustomerImport, ns int64) bool {
	return m.State == ImportApproved && m.Undo == nil && ns < ImportClosesNs(m)
}

// awaitedKind returns the kind of proposal that an import can have in its state.
func awaitedKind(m *command.CustomerImport) ProposalKind {
	if m.State == ImportProposed {
		return ProposedImport
	}
	return ProposedImportUndo
}

// CustomerImport returns an import, or ErrNotFound.
func (v *View) CustomerImport(tenant, id string) (*command.CustomerImport, error) {
	m, err := db.Load[command.CustomerImport](v, table.CustomerImports, table.Key(tenant, id))
	if err != nil {
		return nil, err
	}
	return m, showProposals(v, m, tenant, id, ProposedImportUndo)
}

// CustomerImports returns a tenant's imports, the oldest first.
func (v *View) CustomerImports(tenant string) ([]*command.CustomerImport, error) {
	all, err := LoadCustomerImports(v, tenant)
	for _, m := range all {
		err = cmp.Or(err, showProposals(v, m, tenant, m.Id, ProposedImportUndo))
	}
	return all, err
}

// LoadCustomerImports returns a tenant's imports of customers.
func LoadCustomerImports(r db.Scanner, tenant string) (all []*command.CustomerImport, err error) {
	r.Scan(table.CustomerImports, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var m *command.CustomerImport
		if m, err = db.Load[command.CustomerImport](r, table.CustomerImports, k); err == nil {
			all = append(all, m)
		}
		return err == nil
	})
	return all, err
}

func (a *applier) loadCustomerImport(id string) (*command.CustomerImport, error) {
	m, err := db.LoadOptional[command.CustomerImport](a, table.CustomerImports, table.Key(a.Tenant, id))
	if m == nil {
		return nil, cmp.Or(err, rule.Refuse(NoCustomerImport))
	}
	return m, nil
}

func haveSameFiles(m, other *command.CustomerImport) bool {
	return bytes.Equal(m.Digest, other.Digest) && bytes.Equal(m.FileSha256, other.FileSha256) && m.Rows == other.Rows && m.Pictures == other.Pictures &&
		m.Fraud == other.Fraud
}

// changeCustomerImport takes one step in the life of an import.
func (a *applier) changeCustomerImport(p *command.ChangeCustomerImport) error {
	a.Answer.Id, a.Events[0].Reason = p.Of.GetId(), p.Step
	if p.Step == StepPropose {
		return a.proposeCustomerImport(p.Of)
	}
	m, err := a.loadCustomerImport(p.Of.GetId())
	if err != nil {
		return err
	}
	awaited, err := a.findProposal(m, awaitedKind(m), m.Id)
	if err != nil {
		return err
	}
	if awaited != nil {
		rule.AddFact(a.Events[0], "proposed_by", awaited.By.GetId())
	}
	switch {
	case p.Step == StepWithdraw && awaited != nil:
		return a.discardProposal(awaited)
	case p.Step == StepApprove && m.State == ImportProposed && haveSameFiles(m, p.Of):
		err = a.approveCustomerImport(m)
	case p.Step == StepProposeUndo && m.State == ImportApproved && awaited == nil:
		undo := a.newProposal(ProposedImportUndo, a.Tenant, m.Id)
		if isFree(a, a.Tenant) {
			err = a.approveImportUndo(m, undo)
		} else {
			err = a.propose(m, undo)
		}
	case p.Step == StepApproveUndo && m.State == ImportApproved && awaited != nil:
		err = a.approveImportUndo(m, awaited)
	case isFree(a, a.Tenant) && hasTakenEffect(m, p.Step):
		a.Events = nil // no change, so no audit event
	case p.Step == StepContinueUndo && m.State == ImportUndoing:
		err = a.continueUndo(m)
	default:
		return rule.Refuse(CustomerImportState)
	}
	if err != nil {
		return err
	}
	return a.Store(table.CustomerImports, table.Key(a.Tenant, m.Id), m)
}

func (a *applier) approveImportUndo(m *command.CustomerImport, undo *command.OpenProposal) error {
	a.endProposal(m, ProposedImportUndo, m.Id)
	m.Undo = proposalOf(undo)
	m.State = ImportUndoing
	if m.Fraud > 0 {
		m.UndoApprovedBy = a.Actor
	}
	return a.requireFourEyes(ProposedImportUndo, m.Undo)
}

// hasTakenEffect reports whether step approves what is approved.
func hasTakenEffect(m *command.CustomerImport, step string) bool {
	if step == StepApprove {
		return m.State == ImportApproved
	}
	return step == StepApproveUndo && (m.State == ImportUndoing || m.State == ImportUndone)
}

// proposeCustomerImport stores a new import. Only pictures can plant a face, and only fraud accuses anybody, so one without
// either needs no second person.
func (a *applier) proposeCustomerImport(of *command.CustomerImport) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if !rule.IsValidName(of.GetId()) || len(of.Digest) != sha256.Size || len(of.FileSha256) != sha256.Size || of.Rows == 0 ||
		of.Pictures > 0 && of.LegalBasis == "" || t.Test != "" {
		return rule.Refuse(Malformed)
	}
	earlier, err := LoadCustomerImports(a, a.Tenant)
	if err != nil {
		return err
	}
	for _, m := range earlier {
		if m.Id == of.Id || haveSameFiles(m, of) && m.State != ImportUndone {
			return rule.Refuse(Exists)
		}
	}
	m := &command.CustomerImport{
		Id:         of.Id,
		Digest:     of.Digest,
		FileSha256: of.FileSha256,
		Rows:       of.Rows,
		Pictures:   of.Pictures,
		Fraud:      of.Fraud,
		LegalBasis: of.LegalBasis,
		State:      ImportProposed,
		Proposal:   &command.Proposal{By: a.Actor, AtNs: a.MonotonicTime()},
	}
	switch {
	case m.Pictures == 0 && m.Fraud == 0:
		m.State = ImportApproved
	case isFree(a, a.Tenant):
		m.State, m.ApprovedBy = ImportApproved, a.Actor
	default:
		if err := a.propose(m, a.newProposal(ProposedImport, a.Tenant, m.Id)); err != nil {
			return err
		}
	}
	describeImport(a.Events[0], m)
	t.ImportingUntilNs = ImportClosesNs(m)
	return cmp.Or(a.Store(table.Tenants, table.Key(a.Tenant), t), a.Store(table.CustomerImports, table.Key(a.Tenant, m.Id), m))
}

func (a *applier) approveCustomerImport(m *command.CustomerImport) error {
	a.endProposal(m, ProposedImport, m.Id)
	m.State, m.ApprovedBy = ImportApproved, a.Actor
	describeImport(a.Events[0], m)
	if err := a.requireFourEyes(ProposedImport, m.Proposal); err != nil || m.Pictures < IndexedImport || !rule.IsLegacy(a, sinceExactImports) {
		return err
	}
	return a.setFaceIndex(&command.SetFaceIndex{Enabled: true})
}

func describeImport(e *command.Event, m *command.CustomerImport) {
	e.ObjectSha256 = m.Digest
	rule.AddFact(e, "file_sha256", hex.EncodeToString(m.FileSha256))
	rule.AddFact(e, "rows", strconv.FormatUint(m.Rows, 10))
	rule.AddFact(e, "pictures", strconv.FormatUint(m.Pictures, 10))
	if m.Fraud > 0 {
		rule.AddFact(e, "fraud", strconv.FormatUint(m.Fraud, 10))
	}
	if m.LegalBasis != "" {
		rule.AddFact(e, "legal_basis", m.LegalBasis)
	}
}

// HasJobs reports whether one of a tenant's sessions awaits its decision on any node.
func (v *View) HasJobs(tenant string) bool { return v.LastKey(table.Jobs, tenant) != nil }
