package tenantmove

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/usertext"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/tenantfile"
)

// maxName is the API's limit for the name of an organisation, in bytes.
const maxName = 128

// ImporterConfig holds the dependencies of a Service.
type ImporterConfig struct {
	proposal.Backend
	Dir string // holds the scratch states, and nothing else
	// Distributor gives the tenant of an unfinished import its erasure keys on all nodes.
	Distributor interface {
		ImportTenant(ctx context.Context, tenant string, wrapped []byte) error
	}
	// Blobs stores a blob's ciphertext on enough nodes.
	Blobs interface {
		Import(ctx context.Context, name string, r io.Reader, size int64) error
	}
	// Admit, if set, returns why the cluster takes no real person yet.
	Admit func(context.Context) error
	// TemplateSpace returns the model of the active pack's templates.
	TemplateSpace func() (string, error)
	// Builtins returns the program's model packs.
	Builtins func() []*command.ModelPack
	// Tick advances the state's clock, which finishes the first scans of a new cluster.
	Tick func(context.Context) error
}

// Importer brings a tenant that another cluster has exported into this one. It is safe for concurrent use.
//
// An export is foreign input. Its rows are collected in a scratch state on the node that receives it, and enter the
// Raft log only after the whole file has been verified and the rows have passed the state's Check. The tenant's key
// enters it last, with the command that makes the tenant appear, so what an unfinished import leaves behind cannot be
// decrypted in this cluster or in its backups.
type Importer struct{ ImporterConfig }

// OpenImporter returns an Importer, after removing the scratch states that a crash has left.
func OpenImporter(c ImporterConfig) (*Importer, error) { return &Importer{c}, os.RemoveAll(c.Dir) }

// ImportResult describes a finished import.
type ImportResult struct {
	Tenant   *command.Tenant
	Manifest *tenantfile.Manifest
	Summary  tenantfile.Summary
}

// Import imports the tenant with this id from the decrypted stream of its export. An empty name keeps the tenant's.
// After an interruption the same file continues the import. A file that turns out to be invalid abandons it.
func (i *Importer) Import(ctx context.Context, c access.Caller, tenant, name string, plain io.Reader) (*ImportResult, error) {
	c.Tenant = "" // the commands are the cluster's
	file, err := tenantfile.NewReader(plain)
	if err != nil {
		return nil, explain(err)
	}
	defer file.Secrets.Clear()
	if name == "" {
		name = file.Manifest.Name
	}
	if err := i.checkManifest(ctx, &file.Manifest, tenant, name); err != nil {
		return nil, err
	}
	manifest, err := json.Marshal(file.Manifest)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(manifest)
	u := &upload{Importer: i, caller: c, file: file, request: &command.BeginImport{Tenant: tenant, Name: name, Cluster: file.Manifest.Cluster, File: sum[:]}}
	if u.request.Pack, err = i.choosePack(&file.Manifest); err != nil {
		return nil, err
	}
	row, err := u.run(ctx)
	if isInvalidFile(err) && u.attempt != nil && u.attempt.Rows == 0 {
		if err := i.abandon(context.WithoutCancel(ctx), c, tenant, u.attempt.Attempt, "invalid_file"); err != nil {
			i.Log.Warn("the import of an invalid export could not be abandoned", "tenant", tenant, "error", err)
		}
	}
	if err != nil {
		return nil, explain(err)
	}
	return &ImportResult{row, &file.Manifest, file.Summary}, nil
}

// checkManifest refuses a file before its upload if that is bound to fail. The state checks the id and the name.
func (i *Importer) checkManifest(ctx context.Context, m *tenantfile.Manifest, tenant, name string) error {
	switch {
	case m.Tenant != tenant:
		return problem.New(problem.BadValue, "the export holds the tenant %s", m.Tenant).WithField("tenant")
	case id.Check(id.Tenant, tenant) != nil: // no other route would accept it
		return problem.New(problem.NotAnExport, "the id of the export's tenant is malformed")
	case strings.TrimSpace(name) == "" || len(name) > maxName || !usertext.IsOneLine(name):
		return problem.New(problem.BadValue, "the tenant's name must be one line of at most %d bytes", maxName).WithField("name")
	case m.CommandVersion > command.Version:
		return explain(tenantfile.ErrVersion)
	case m.MigrationStage != "":
		return problem.New(problem.NotAnExport, "the tenant was exported during a model migration").
			WithAdvice("retire the other model pack in the source cluster, and export the tenant again")
	}
	if err := i.Cluster.Read(ctx); err != nil {
		return err
	}
	if err := i.State.View(func(v *state.View) error { return checkTarget(v, m) }); err != nil || i.Admit == nil {
		return err
	}
	return i.Admit(ctx)
}

// choosePack returns the built-in pack that the cluster must take over for a tenant's faces, or nil if the active one fits.
func (i *Importer) choosePack(m *tenantfile.Manifest) (*command.ModelPack, error) {
	if m.TemplateSpace == "" || m.Rows(templatesTable) == 0 { // each template is checked as it arrives
		return nil, nil
	}
	own, err := i.TemplateSpace()
	if err != nil || own == m.TemplateSpace {
		return nil, err
	}
	all := i.Builtins()
	find := func(model string) int {
		return slices.IndexFunc(all, func(p *command.ModelPack) bool { return p.Model == model })
	}
	if find(own) < 0 || find(m.TemplateSpace) < 0 { // a bank's own pack was chosen on purpose
		return nil, otherSpaceError(m.TemplateSpace, own)
	}
	return all[find(m.TemplateSpace)], nil
}

func checkTarget(v *state.View, m *tenantfile.Manifest) error {
	if m.CommandVersion > v.Version() { // a member may not understand its rows
		return cluster.ErrVersion
	}
	if m.Trial && !v.IsTrial() {
		return problem.New(problem.NotAnExport, "the tenant comes from a trial, and this cluster is live").WithAdvice("import the export into another trial")
	}
	if !m.Trial && v.IsTrial() {
		return problem.New(problem.NotAnExport, "the tenant may hold real people, and this cluster is a trial").
			WithAdvice("import the export into a live cluster")
	}
	switch t, err := v.TenantRecord(m.Tenant); {
	case errors.Is(err, state.ErrNotFound):
		return nil
	case err != nil:
		return err
	case t.Deletion != nil:
		return problem.New(problem.Exists, "this cluster has deleted the tenant, and keeps its id for the audit log").
			WithAdvice("import the export into another cluster")
	case t.Imported != nil:
		return problem.New(problem.Exists, "this cluster already has the tenant, and cannot import it a second time").
			WithAdvice("if a restore to a time before the import has emptied it, import the export into another cluster")
	}
	return problem.New(problem.Exists, "this cluster already has the tenant, which was created here").WithAdvice("import the export into another cluster")
}

// Imports returns the imports that are unfinished, or whose rows are still being deleted.
func (i *Importer) Imports(ctx context.Context) (all []*command.TenantImport, err error) {
	if err := i.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return state.Read(i.State, (*state.View).Imports)
}

// Abandon ends a tenant's unfinished import, and deletes what it has added.
func (i *Importer) Abandon(ctx context.Context, c access.Caller, tenant string) error {
	c.Tenant = ""
	return i.abandon(ctx, c, tenant, 0, "")
}

func (i *Importer) abandon(ctx context.Context, c access.Caller, tenant string, attempt uint64, reason string) error {
	e := proposal.Event(c, audit.TenantImportAbandon, "tenant", tenant)
	e.Reason = reason
	return i.propose(ctx, c, command.Type_ABANDON_IMPORT, &command.AbandonImport{Tenant: tenant, Attempt: attempt}, e)
}
