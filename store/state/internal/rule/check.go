package rule

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// maxFindings is the number of findings at which a check stops.
const maxFindings = 1000

// ErrTooManyFindings ends a check.
var ErrTooManyFindings = errors.New("too many findings")

// Finding describes one inconsistency in the state.
type Finding struct {
	// Kind is one of file, row, tenant, log, anchor, client, subject, session, evidence, enrolment,
	// blocklist, replay, member, invitation, webhook, case, user, provider, policy and list.
	Kind  string `json:"kind"`
	Where string `json:"where"`
	What  string `json:"what"`
}

func (f Finding) String() string { return f.Kind + " " + f.Where + ": " + f.What }

// Checker collects the findings of a consistency check, and reports its progress.
type Checker struct {
	*db.Tables
	Ctx         context.Context
	Progress    func(done, total int)
	done, total int
	Findings    []Finding
	Importing   map[string]bool                    // the tenants of unfinished imports
	Deleted     map[string]*command.TenantDeletion // by tenant
}

// Start sets the tables to check.
func (c *Checker) Start(r *db.Tables) { c.Tables, c.total = r, r.CountRows() }

// Finish reports that no row is left.
func (c *Checker) Finish() { c.advanceProgress(c.total - c.done) }

// AddFinding records a finding. Error: ErrTooManyFindings.
func (c *Checker) AddFinding(kind, where, what string, args ...any) error {
	if len(c.Findings) == maxFindings {
		return ErrTooManyFindings
	}
	c.Findings = append(c.Findings, Finding{kind, where, fmt.Sprintf(what, args...)})
	return nil
}

// Expect records a finding unless ok is true.
func (c *Checker) Expect(ok bool, kind, where, what string, args ...any) error {
	if ok {
		return nil
	}
	return c.AddFinding(kind, where, what, args...)
}

// EachRow calls do for every row of a table under a prefix.
func (c *Checker) EachRow(t table.Table, prefix []byte, do func(k, v []byte) error) (err error) {
	c.Scan(t, prefix, nil, func(k, v []byte) bool {
		if err = c.Ctx.Err(); err == nil && !c.isLeftOver(t, k, v) && !c.IsBeingImported(t, k, v) {
			err = do(k, v)
		}
		c.advanceProgress(1)
		return err == nil
	})
	return err
}

// progressInterval is the number of rows between progress reports.
const progressInterval = 1024

func (c *Checker) advanceProgress(n int) {
	before := c.done
	c.done += n
	if c.Progress != nil && (c.done/progressInterval > before/progressInterval || c.done == c.total) {
		c.Progress(c.done, c.total)
	}
}

// Decode unmarshals a row into m. If that fails, it records a finding and returns false.
func (c *Checker) Decode(t table.Table, k, v []byte, m proto.Message) (bool, error) {
	if err := proto.Unmarshal(v, m); err != nil {
		return false, c.AddFinding("row", table.DescribeRow(t, k), "the row cannot be read: %v", err)
	}
	return true, nil
}

// LoadOrNil returns a row that another row refers to, or nil if it is missing or damaged. Damage is reported
// by the check of the row's own table.
func LoadOrNil[T any, P interface {
	*T
	proto.Message
}](c db.Reader, t table.Table, parts ...string) P {
	m, err := db.Load[T, P](c, t, table.Key(parts...))
	if err != nil {
		return nil
	}
	return m
}

// isLeftOver reports whether a row belongs to a deleted tenant and is to be purged. Such rows need not agree with others.
func (c *Checker) isLeftOver(t table.Table, k, v []byte) bool {
	return len(c.Deleted) > 0 && t != table.Tenants && t.Ownership() != table.OwnedByLog && c.Deleted[table.RowTenant(t, k, v)] != nil
}

// IsBeingImported reports whether a row belongs to an unfinished import. Such rows need not agree with others yet.
func (c *Checker) IsBeingImported(t table.Table, k, v []byte) bool {
	return len(c.Importing) > 0 && c.Importing[table.RowTenant(t, k, v)]
}

// ExpectComplete records a finding if the row of table.Meta with key k exists, and could not be loaded or is not complete.
func (c *Checker) ExpectComplete(k []byte, loadErr error, complete bool) error {
	switch {
	case errors.Is(loadErr, db.ErrNotFound):
		return nil
	case loadErr != nil:
		return c.AddFinding("row", table.DescribeRow(table.Meta, k), "the row cannot be read: %v", loadErr)
	}
	return c.Expect(complete, "row", table.DescribeRow(table.Meta, k), "the row is incomplete")
}
