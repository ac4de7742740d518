package tenantfile

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

// Format is the version of the format that this release writes and reads.
const Format = 1

// The tables that have a meaning in the format itself.
const (
	TenantsTable  = "tenants"  // comes first and has one row
	SubjectsTable = "subjects" // its rows carry the subjects' keys
	BlobsTable    = "blobs"    // its keys name the blobs that follow
)

// Manifest describes an export. It comes first, so that a reader can refuse a file early.
type Manifest struct {
	Format  int       `json:"format"`
	ID      string    `json:"id"` // of the approved request; a repeated download has the same id and a higher index
	Created time.Time `json:"created"`
	Release string    `json:"release"` // of the program that wrote it
	Cluster string    `json:"cluster"`
	Tenant  string    `json:"tenant"`
	Name    string    `json:"name"`            // of the tenant
	Trial   bool      `json:"trial,omitempty"` // the cluster is one

	Index          uint64 `json:"index"`           // the last Raft entry that the rows include
	TimeNs         int64  `json:"time_ns"`         // the state's clock at that entry
	CommandVersion uint64 `json:"command_version"` // active at that entry

	Pack           string `json:"pack"`                // the active model pack; empty if the state names none
	TemplateSpace  string `json:"template_space"`      // of that pack
	MigrationStage string `json:"migration,omitempty"` // set if a model migration was running

	// Origin names the tenant's current audit log, whose Keys sign the trailer.
	Origin string   `json:"origin"`
	Keys   []string `json:"keys"`

	Tables []Table `json:"tables"` // in the order of the file
	Logs   []Log   `json:"logs"`   // in the order of the file, the oldest first
}

// Table counts the rows of one table of the state. Empty tables are not listed.
type Table struct {
	Name string `json:"name"`
	Rows int64  `json:"rows"`
}

// Log describes one epoch of the tenant's audit log. Empty logs are not listed.
type Log struct {
	Name       string   `json:"name"` // as in the keys of the source's rows, such as those of openings
	Origin     string   `json:"origin"`
	Size       int64    `json:"size"`
	Checkpoint string   `json:"checkpoint"` // signed note for Size, with any cosignatures
	Keys       []string `json:"keys"`       // the public keys that verify it
}

// Rows returns the number of rows of a table.
func (m *Manifest) Rows(table string) int64 {
	for _, t := range m.Tables {
		if t.Name == table {
			return t.Rows
		}
	}
	return 0
}

// Root verifies the log's checkpoint with its keys and returns the root hash.
func (l *Log) Root() (tlog.Hash, error) {
	known, err := verifiers(l.Keys)
	if err != nil {
		return tlog.Hash{}, err
	}
	c, err := audit.VerifyCheckpoint([]byte(l.Checkpoint), l.Origin, known)
	if err != nil {
		return tlog.Hash{}, err
	}
	if c.Size != l.Size {
		return tlog.Hash{}, fmt.Errorf("the checkpoint is for %d events, not %d", c.Size, l.Size)
	}
	return c.Root, nil
}

// maxKeys limits the public keys of a log. A cluster has two at a time.
const maxKeys = 16

func verifiers(vkeys []string) (note.Verifiers, error) {
	if len(vkeys) == 0 || len(vkeys) > maxKeys {
		return nil, fmt.Errorf("expected 1 to %d public keys", maxKeys)
	}
	var all []note.Verifier
	for _, vkey := range vkeys {
		v, err := note.NewVerifier(vkey)
		if err != nil {
			return nil, fmt.Errorf("public key %.80q: %w", vkey, err)
		}
		all = append(all, v)
	}
	return note.VerifierList(all...), nil
}

// Limits of a manifest: the state has about 60 tables, and a log gets an epoch at each restore or transfer.
const (
	maxTables = 256
	maxLogs   = 1024
	maxName   = 64
)

// validate checks a manifest on its own.
func (m *Manifest) validate() error {
	cluster, tenant, _, err := audit.ParseOrigin(m.Origin)
	if err != nil || cluster != m.Cluster || tenant != m.Tenant || tenant == audit.System {
		return damaged("origin %.200q does not name its cluster and tenant", m.Origin)
	}
	if !isName(m.ID) {
		return damaged("its id is malformed")
	}
	if _, err := verifiers(m.Keys); err != nil {
		return damaged("%v", err)
	}
	if len(m.Tables) == 0 || len(m.Tables) > maxTables || m.Tables[0] != (Table{TenantsTable, 1}) || len(m.Logs) > maxLogs {
		return damaged("it must list one tenant first, and at most %d tables and %d logs", maxTables, maxLogs)
	}
	for i, t := range m.Tables {
		if !isName(t.Name) || t.Rows <= 0 || slices.ContainsFunc(m.Tables[:i], func(o Table) bool { return o.Name == t.Name }) {
			return damaged("table %.64q is misnamed, empty or listed twice", t.Name)
		}
	}
	for i, l := range m.Logs {
		_, tenant, _, err := audit.ParseOrigin(l.Origin)
		repeated := slices.ContainsFunc(m.Logs[:i], func(o Log) bool { return o.Origin == l.Origin || o.Name == l.Name })
		if err != nil || tenant != m.Tenant || l.Size <= 0 || repeated {
			return damaged("audit log %.200q is another tenant's, empty or listed twice", l.Origin)
		}
		if _, err := l.Root(); err != nil {
			return damaged("audit log %s: %v", l.Origin, err)
		}
	}
	return nil
}

// isName reports whether s can be a part of a member's name and a line of the trailer.
func isName(s string) bool {
	return s != "" && len(s) <= maxName && !strings.ContainsFunc(s, func(r rune) bool {
		return r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	})
}

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}
