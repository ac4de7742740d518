package transfer

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// ErrNotImportable means that the content of an export is not a valid tenant.
var ErrNotImportable = errors.New("the export cannot be imported")

func notImportable(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNotImportable, fmt.Sprintf(format, args...))
}

// stagingCommitRows is the number of rows per commit. bbolt splits pages only on commit, so longer transactions get slower.
const stagingCommitRows = 4096

// StagingConfig says which tenant a Staging holds, and for which cluster.
type StagingConfig struct {
	Tenant  string
	Cluster string // that imports
	Node    string // takes the tenant's unfinished jobs
	// Logs lists the tenant's audit logs, the oldest first, and LogNames what the source's rows call each of them.
	Logs     []*command.ImportedLog
	LogNames []string
}

// Staging is a scratch state on one node that holds an exported tenant and nothing else. It adapts the rows to the
// cluster that imports them, and lets Check run on them before any enters the Raft log. It is not safe for concurrent use.
type Staging struct {
	StagingConfig
	state  *state.State
	tenant *command.Tenant
	usage  *command.Usage
	stored int64     // bytes of evidence
	digest hash.Hash // of all input
	rows   uint64
}

// NewStaging creates a scratch state at path. The caller removes the file after Close.
func NewStaging(path string, c StagingConfig) (*Staging, error) {
	if len(c.Logs) > state.MaxImportedLogs {
		return nil, notImportable("it has more than %d audit logs", state.MaxImportedLogs)
	}
	if slices.ContainsFunc(c.Logs, func(l *command.ImportedLog) bool {
		return eventlog.ImportedLogCluster(eventlog.ImportedLogName(l.Origin)) == c.Cluster
	}) {
		return nil, notImportable("the tenant has been in this cluster before")
	}
	s, err := state.Open(path, true)
	if err != nil {
		return nil, err
	}
	s.DisableSync()
	g := &Staging{StagingConfig: c, state: s, usage: &command.Usage{}, digest: sha256.New()}
	err = g.write(func(a state.Edit) error {
		for _, mark := range [][]byte{table.MetaFacesMigrated, table.MetaCasesMigrated, table.MetaUsage, table.MetaRepaired} { // they will not visit these rows
			a.Put(table.Meta, mark, nil)
		}
		return a.BootstrapCluster(&command.Found{Cluster: c.Cluster, Version: command.Version})
	})
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return g, nil
}

// Close closes the scratch state.
func (s *Staging) Close() error { return s.state.Close() }

// write stores what do writes, unless it fails.
func (s *Staging) write(do func(state.Edit) error) error {
	return s.state.Update(func(w db.Writer) error {
		if err := w.Begin(); err != nil {
			return err
		}
		a := s.state.NewEdit(w, &command.Command{Tenant: s.Tenant})
		if err := do(a); err != nil {
			return err
		}
		if err := w.Flush(&a.Tx); err != nil {
			return err
		}
		if w.AddPending(a.WriteCount()) < stagingCommitRows {
			return nil
		}
		return w.Commit()
	})
}

func (s *Staging) addToDigest(parts ...[]byte) {
	for _, p := range parts {
		s.digest.Write([]byte(table.Uint64Key(uint64(len(p)))))
		s.digest.Write(p)
	}
}

// AddRow adds a row of the source's state. For a subject that is not erased it calls wrapKey, which must return the
// subject's key wrapped for this cluster. Error: ErrNotImportable.
func (s *Staging) AddRow(name string, k, v []byte, wrapKey func(subject string) ([]byte, error)) error {
	s.addToDigest([]byte(name), k, v)
	t, ok := table.ByName(name)
	switch {
	case !ok:
		return notImportable("it has the table %.64q of a newer release", name)
	case t == table.Tenants:
		return s.setTenant(k, v)
	case state.StaysBehind(t, k) || t == table.Heads || t == table.Leaves || t == table.Hashes: // AddLeaf rebuilds the logs
		return nil
	}
	k = s.adaptKey(t, k)
	m, err := state.DecodeImportedRow(s.Tenant, t, k, v)
	if err == nil && m != nil {
		if err := s.adapt(m, wrapKey); err != nil {
			return err
		}
		v, err = proto.MarshalOptions{Deterministic: true}.Marshal(m)
	}
	if err == nil {
		_, err = state.CheckImportedRow(s.Tenant, t, k, v)
	}
	if err != nil {
		return notImportable("row %.200s is refused because %v", table.DescribeRow(t, k), err)
	}
	return s.write(func(a state.Edit) error { a.Put(t, bytes.Clone(k), bytes.Clone(v)); return nil })
}

// setTenant keeps of the tenant's row what belongs to the tenant. Its status and its keys are the source's.
func (s *Staging) setTenant(k, v []byte) error {
	t := &command.Tenant{}
	if proto.Unmarshal(v, t) != nil || t.Id != s.Tenant || string(k) != s.Tenant || t.Deletion != nil || !state.IsValidTestKind(t.Test) {
		return notImportable("the tenant's row is malformed")
	}
	for _, l := range s.Logs { // after an earlier transfer, the cluster that wrote a log is not the one that signs it now
		for _, earlier := range t.Imported.GetLogs() {
			if earlier.Origin == l.Origin {
				// Each cluster on the way has signed bundles of this log, so the keys of all of them stay.
				l.Checkpoint, l.Keys = earlier.Checkpoint, slices.Compact(slices.Sorted(slices.Values(slices.Concat(earlier.Keys, l.Keys))))
			}
		}
		if eventlog.HasKeyOfOtherLog(l) {
			return notImportable("audit log %s lists a public key that is not its own", l.Origin)
		}
	}
	t.Key, t.SuspendedNs, t.Requests, t.Exports, t.Imported = nil, 0, nil, nil, &command.TenantOrigin{Logs: s.Logs}
	t.HsmKey = nil // the exported keys need no HSM
	if err := state.CheckImportedMessage(s.Tenant, t.ProtoReflect()); err != nil {
		return notImportable("the tenant's row is refused because %v", err)
	}
	if proto.Size(t) > maxImportBatch { // FINISH_IMPORT carries it, and would fail only after the whole upload
		return notImportable("the tenant's row is refused because it is too long")
	}
	s.tenant = t
	return nil
}

// logName returns this cluster's name for a log of the source, or "" if the export does not have it.
func (s *Staging) logName(inSource string) string {
	if i := slices.Index(s.LogNames, inSource); i >= 0 {
		return eventlog.ImportedLogName(s.Logs[i].Origin)
	}
	return ""
}

func (s *Staging) adaptKey(t table.Table, k []byte) []byte {
	switch t {
	case table.Openings:
		parts := table.SplitKey(k, 4)
		return table.Key(parts[0], parts[1], s.logName(parts[2]), parts[3])
	case table.Cosignatures:
		parts := table.SplitKey(k, 2)
		return table.Key(s.logName(parts[0]), parts[1])
	}
	return k
}

// adapt replaces what a row says about the source cluster.
func (s *Staging) adapt(m proto.Message, wrapKey func(subject string) ([]byte, error)) (err error) {
	isPlatformRole := func(role string) bool { return role == state.PlatformAdmin }
	switch m := m.(type) {
	case *command.Client:
		m.Roles = slices.DeleteFunc(m.Roles, isPlatformRole)
	case *command.User:
		m.Roles = slices.DeleteFunc(m.Roles, isPlatformRole)
	case *command.Subject:
		if m.ErasedIndex = 0; m.ErasedNs == 0 {
			m.Key, err = wrapKey(m.Id)
		}
	case *command.Session:
		s.stored += state.StoredBytes(m.Evidence)
		if m.State == state.Submitted {
			m.Node = s.Node
		}
	case *command.Case:
		s.stored += state.StoredBytes(m.Earlier)
		for _, step := range m.Steps {
			if !step.Secret {
				continue
			}
			if step.Log = s.logName(step.Log); step.Log == "" {
				return notImportable("a vote on session %.64q is in an audit log that it does not have", m.Session)
			}
		}
	case *command.Blocked:
		s.stored += m.Picture.GetStored()
	case *command.Template:
		m.NoPicture = 0
	case *command.Usage:
		s.usage = m
	}
	return err
}

// DropBlob removes the evidence whose blob the source deleted while it wrote the export. Error: ErrNotImportable.
func (s *Staging) DropBlob(name string) error {
	s.addToDigest([]byte(name))
	return s.write(func(a state.Edit) error {
		owner := bytes.Clone(a.Get(table.Blobs, table.Key(name)))
		if b, err := db.Load[command.Blocked](a, table.Blocked, owner); err == nil {
			s.stored, b.Picture = s.stored-b.Picture.GetStored(), nil
			a.Del(table.Blobs, table.Key(name))
			return a.Store(table.Blocked, owner, b)
		}
		session, err := db.Load[command.Session](a, table.Sessions, owner)
		if err != nil {
			return notImportable("a screening list or the trust store changed while it was written: export the tenant again")
		}
		isGone := func(e *command.Evidence) bool {
			if e.Blob == name {
				s.stored -= e.Stored
			}
			return e.Blob == name
		}
		a.Del(table.Blobs, table.Key(name))
		if c, err := db.Load[command.Case](a, table.Cases, owner); err == nil {
			c.Earlier = slices.DeleteFunc(c.Earlier, isGone)
			if err := a.Store(table.Cases, owner, c); err != nil {
				return err
			}
		}
		session.Evidence = slices.DeleteFunc(session.Evidence, isGone)
		return a.Store(table.Sessions, owner, session)
	})
}

// AddLeaf appends an event to the n-th of the tenant's logs. Error: ErrNotImportable.
func (s *Staging) AddLeaf(n int, leaf []byte) error {
	s.addToDigest(leaf)
	log := eventlog.ImportedLogName(s.Logs[n].Origin)
	decoded, err := audit.DecodeLeaf(leaf)
	if err != nil {
		return notImportable("an event of audit log %s cannot be read: %v", s.Logs[n].Origin, err)
	}
	return s.write(func(a state.Edit) error { return eventlog.AppendImported(&a.Tx, log, leaf, decoded) })
}

// Check checks that the rows are a consistent tenant. It ends the input. Error: ErrNotImportable.
func (s *Staging) Check(ctx context.Context) error {
	if s.tenant == nil {
		return notImportable("it has no tenant")
	}
	err := s.write(func(a state.Edit) error {
		s.usage.Bytes = uint64(max(0, s.stored))
		if s.stored > 0 || a.Get(table.Usages, table.Key(s.Tenant)) != nil {
			if err := a.Store(table.Usages, table.Key(s.Tenant), s.usage); err != nil {
				return err
			}
		}
		return a.Store(table.Tenants, table.Key(s.Tenant), s.tenant)
	})
	if err != nil {
		return err
	}
	findings, err := s.state.Check(ctx, nil, nil)
	if err == nil && len(findings) > 0 {
		return notImportable("its rows contradict each other (%.400s): run 'gatehouse data check' on the source", findings[0])
	}
	if err != nil {
		return err
	}
	return s.eachRow(func(table.Table, []byte, []byte) error { s.rows++; return ctx.Err() })
}

// Rows returns the number of rows to import. It is known after Check.
func (s *Staging) Rows() uint64 { return s.rows }

// eachRow calls do for the rows to import, in an order that depends only on the input. Deadlines come last, because
// every TICK has to pass over those that are due until the import is finished.
func (s *Staging) eachRow(do func(t table.Table, k, v []byte) error) error {
	order := slices.DeleteFunc(table.OfTenants(), func(t table.Table) bool { return t == table.Tenants || t == table.Deadlines })
	return s.state.View(func(v *state.View) (err error) {
		for _, t := range append(order, table.Deadlines) {
			db.ScanTenantRows(v, t, s.Tenant, nil, func(k, row []byte, own bool) bool {
				if own {
					err = do(t, k, row)
				}
				return err == nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// maxImportBatch limits the bytes of the rows in one command, and leaves room for its envelope.
const maxImportBatch = command.MaxSize - 32<<10

// Commands calls propose with the payloads of the IMPORT_ROWS commands that an unfinished import still needs.
func (s *Staging) Commands(is *command.TenantImport, propose func(*command.ImportRows) error) error {
	next, size := uint64(0), 0
	newBatch := func() *command.ImportRows {
		return &command.ImportRows{Tenant: s.Tenant, Attempt: is.Attempt, From: max(next, is.Rows), Digest: s.digest.Sum(nil)}
	}
	batch := newBatch()
	flush := func() error {
		err := propose(batch)
		batch, size = newBatch(), 0
		return err
	}
	return s.eachRow(func(t table.Table, k, v []byte) error {
		if next < is.Rows {
			next++
			return nil
		}
		if len(batch.Rows) == state.MaxImportedRows || (size > 0 && size+len(k)+len(v) > maxImportBatch) {
			if err := flush(); err != nil {
				return err
			}
		}
		for ; len(v) > maxImportBatch; v = v[maxImportBatch:] {
			batch.Part = v[:maxImportBatch]
			if err := flush(); err != nil {
				return err
			}
		}
		row := &command.ImportedRow{Table: t.Name(), Key: k, Value: v}
		batch.Rows, size, next = append(batch.Rows, row), size+proto.Size(row)+4, next+1
		if next == s.rows { // while the rows are still mapped
			return flush()
		}
		return nil
	})
}

// Finish returns the payload of the FINISH_IMPORT that follows Commands. wrapped is the tenant's key, wrapped for this cluster.
func (s *Staging) Finish(is *command.TenantImport, wrapped []byte) *command.FinishImport {
	t := proto.CloneOf(s.tenant)
	t.Name, t.Key = is.Name, wrapped
	return &command.FinishImport{Tenant: t, Attempt: is.Attempt, Rows: s.rows, Digest: s.digest.Sum(nil)}
}
