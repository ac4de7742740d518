// Package imports brings a bank's existing customers in, with their faces, risk and review dates.
//
// The file never reaches a node as a whole. Two people approve the root of a Merkle tree of its rows, which name the digests of
// their pictures. Each row is then sent with its proof, to any node, and becomes one command. So no copy of the file outlives an
// erasure, a node's memory does not depend on the file's size, and there is no run that a leader's death could lose.
//
// An imported customer is a monitoring record with pictures, a template and one entry for each import. Anybody whom the bank has not
// accepted gets an application instead, which is never on file, and has the finding if the row is marked as fraud.
package imports

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Config holds the parts of a Service.
type Config struct {
	Standing   *standing.Service
	Batch      *batch.Service
	Verifier   *measurement.Verifier
	CheckQuota func(tenant string) error
}

// Service imports customers, and undoes that. It is safe for concurrent use.
type Service struct {
	Config
	store *records.Store
	pacer pacer
}

// New returns a service.
func New(c Config) *Service {
	return &Service{Config: c, store: c.Standing.Store, pacer: pacer{turn: make(chan struct{}, 1)}}
}

// LegalBases returns the grounds on which a bank may process its customers' pictures, after Article 6 of the GDPR.
func LegalBases() []string {
	return []string{"consent", "contract", "legal_obligation", "public_interest", "legitimate_interest"}
}

// States of an import in the API, besides those of package state.
const (
	Withdrawn    = "withdrawn"
	Closed       = "closed"
	UndoProposed = "undo_proposed"
)

// List returns a tenant's imports, the oldest first.
func (s *Service) List(ctx context.Context, c access.Caller) (*api.CustomerImports, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	all, err := state.Read(s.store.State, func(v *state.View) ([]*command.CustomerImport, error) { return v.CustomerImports(c.Tenant) })
	out := &api.CustomerImports{Imports: []api.CustomerImport{}}
	for _, m := range all {
		out.Imports = append(out.Imports, *s.describe(m))
	}
	return out, err
}

func (s *Service) describe(m *command.CustomerImport) *api.CustomerImport {
	out := &api.CustomerImport{Id: m.Id, State: m.State, LegalBasis: opt.Of(m.LegalBasis), Erased: int(m.Erased), Kept: int(m.Kept),
		ProposedBy: m.Proposal.GetBy().GetId(), ProposedAt: time.Unix(0, m.Proposal.GetAtNs()).UTC(), ApprovedBy: opt.Of(m.ApprovedBy.GetId()),
		ClosesAt: time.Unix(0, state.ImportClosesNs(m)).UTC(),
		Files: api.CustomerImportFiles{
			Digest:     hex.EncodeToString(m.Digest),
			FileSha256: hex.EncodeToString(m.FileSha256),
			Rows:       int(m.Rows),
			Pictures:   int(m.Pictures),
			Fraud:      int(m.Fraud),
		}}
	switch {
	case m.State != state.ImportApproved:
	case m.Undo != nil:
		out.State = UndoProposed
	case !state.AcceptsRows(m, s.store.Now().UnixNano()):
		out.State = Closed
	}
	return out
}

// checkSupported refuses a test tenant. It brings the node's state up to date.
func (s *Service) checkSupported(ctx context.Context, c access.Caller) error {
	if c.Test != "" {
		return problem.New(problem.Forbidden, "a test tenant holds no real customers, so none can be imported").WithAdvice("use an ordinary tenant")
	}
	return s.store.Cluster.Read(ctx)
}

func (s *Service) load(tenant, of string) (*command.CustomerImport, error) {
	m, err := state.Read(s.store.State, func(v *state.View) (*command.CustomerImport, error) { return v.CustomerImport(tenant, of) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, proposal.Refusal(state.NoCustomerImport)
	}
	return m, err
}

// Change takes one step in the life of an import, and returns the import.
func (s *Service) Change(ctx context.Context, c access.Caller, in api.CustomerImportChange, idem *proposal.Idempotency) (*api.CustomerImport, error) {
	p, err := parseChange(in)
	if err != nil {
		return nil, err
	}
	if err := s.checkSupported(ctx, c); err != nil {
		return nil, err
	}
	before := p.Of
	if p.Step == state.StepPropose {
		p.Of.Id = s.store.NewID(id.Import)
	} else if before, err = s.load(c.Tenant, p.Of.Id); err != nil {
		return nil, err
	}
	a, err := s.store.Propose(ctx, c, command.Type_CHANGE_CUSTOMER_IMPORT, p, idem, proposal.Event(c, audit.MonitoringImport, "import", p.Of.Id))
	if err != nil {
		return nil, err
	}
	if p.Step == state.StepWithdraw && before.State == state.ImportProposed {
		before.State = Withdrawn
		return s.describe(before), nil
	}
	m, err := s.load(c.Tenant, a.Id)
	if err != nil {
		return nil, err
	}
	out := s.describe(m)
	var kept []string
	for _, session := range a.Sessions {
		if x, err := s.store.Session(c.Tenant, session); err == nil && x.State != state.Erased {
			kept = append(kept, x.Subject)
		}
	}
	out.KeptSubjects = opt.Slice(kept)
	if err := s.cleanUp(c.Tenant, a); err != nil || p.Step != state.StepContinueUndo {
		return out, err
	}
	s.Standing.FollowUpAll(ctx, c.Tenant) // before the next step deletes the faces that this needs
	return out, nil
}

// cleanUp removes from this node the pictures and faces that a command has deleted.
func (s *Service) cleanUp(tenant string, a *command.Answer) error {
	if len(a.Blobs) == 0 {
		return s.Standing.Galleries.Sync(tenant)
	}
	_, err := s.store.RemoveBlobs(a.Blobs)
	return errors.Join(err, s.Standing.Galleries.SyncRemoval(tenant))
}

func parseChange(in api.CustomerImportChange) (*command.ChangeCustomerImport, error) {
	p := &command.ChangeCustomerImport{Step: in.Step, Of: &command.CustomerImport{Id: opt.Value(in.Import), LegalBasis: opt.Value(in.LegalBasis)}}
	switch in.Step {
	case state.StepWithdraw, state.StepProposeUndo, state.StepApproveUndo, state.StepContinueUndo:
		return p, nil
	case state.StepPropose, state.StepApprove:
	default:
		return nil, problem.New(problem.BadValue, "the step must be propose, approve, withdraw, undo, approve_undo or continue_undo").WithField("step")
	}
	f := opt.Value(in.Files)
	digest, err1 := hex.DecodeString(f.Digest)
	file, err2 := hex.DecodeString(f.FileSha256)
	hasDigests := errors.Join(err1, err2) == nil && len(digest) == sha256.Size && len(file) == sha256.Size
	if !hasDigests || f.Rows < 1 || f.Rows > customerfile.MaxCustomers || min(f.Pictures, f.Fraud) < 0 {
		return nil, problem.New(problem.BadValue, "files must have two digests in hexadecimal, and 1 to %d rows", customerfile.MaxCustomers).WithField("files")
	}
	p.Of.Digest, p.Of.FileSha256, p.Of.Rows, p.Of.Pictures = digest, file, uint64(f.Rows), uint64(f.Pictures)
	p.Of.Fraud = uint64(f.Fraud)
	if in.Step == state.StepPropose && (f.Pictures > 0 || p.Of.LegalBasis != "") && !slices.Contains(LegalBases(), p.Of.LegalBasis) {
		return nil, problem.New(problem.BadValue, "the legal basis must be one of %s", strings.Join(LegalBases(), ", ")).WithField("legal_basis")
	}
	return p, nil
}
