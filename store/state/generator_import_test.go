package state_test

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/transfer"
)

// exported is what an export holds of ten_a.
type exported struct {
	cluster  string
	rows     []*command.ImportedRow
	logs     []*command.ImportedLog
	logNames []string
	leaves   [][][]byte
	deleted  []string // blobs
}

func (w *world) export() *exported {
	x := &exported{}
	w.view(func(v *state.View) {
		found, err := v.BootstrapRecord()
		must(w.t, err)
		x.cluster = found.Cluster
		for _, table := range state.Tables() {
			rows := v.Rows(table)
			for _, k := range slices.Sorted(maps.Keys(rows)) {
				if state.RowTenant(table, k, rows[k]) == "ten_a" {
					x.rows = append(x.rows, &command.ImportedRow{Table: table, Key: []byte(k), Value: []byte(rows[k])})
				}
			}
		}
		imported, err := v.ImportedLogs("ten_a")
		must(w.t, err)
		names := []string{}
		for _, l := range imported {
			names = append(names, eventlog.ImportedLogName(l.Origin))
		}
		names = append(names, "ten_a")
		for epoch := uint64(2); epoch <= v.Epoch(); epoch++ {
			names = append(names, eventlog.EpochLogName("ten_a", epoch))
		}
		x.logNames = slices.DeleteFunc(names, func(name string) bool { return v.Rows("heads")[name] == "" })
	})
	for _, name := range x.logNames {
		if name == "ten_a" {
			name = eventlog.EpochLogName(name, 1)
		}
		h, err := w.s.Log(name).Head()
		must(w.t, err)
		var leaves [][]byte
		must(w.t, w.s.Log(name).Scan(context.Background(), 0, h.Size, func(_ int64, leaf []byte) error {
			leaves = append(leaves, slices.Clone(leaf))
			return nil
		}))
		x.logs, x.leaves = append(x.logs, &command.ImportedLog{Origin: h.Origin}), append(x.leaves, leaves)
	}
	return x
}

// stage reads the export into a scratch state, as the node that receives it does.
func (x *exported) stage(t testing.TB, cluster string) (*transfer.Staging, error) {
	g, err := transfer.NewStaging(filepath.Join(t.TempDir(), "state.db"),
		transfer.StagingConfig{Tenant: "ten_a", Cluster: cluster, Node: "nod_a", Logs: x.logs, LogNames: x.logNames})
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { g.Close() })
	for _, row := range x.rows {
		if err := g.AddRow(row.Table, row.Key, row.Value, func(string) ([]byte, error) { return wrapped(1), nil }); err != nil {
			return nil, err
		}
	}
	for _, name := range x.deleted {
		if err := g.DropBlob(name); err != nil {
			return nil, err
		}
	}
	for n, leaves := range x.leaves {
		for _, leaf := range leaves {
			if err := g.AddLeaf(n, leaf); err != nil {
				return nil, err
			}
		}
	}
	return g, g.Check(context.Background())
}

func (w *world) beginImport(file string) *command.Command {
	return w.command(command.Type_BEGIN_IMPORT, "", &command.BeginImport{Tenant: "ten_a", Name: "Imported", Cluster: "clu_a", File: hash(file)})
}

func (w *world) abandonImport() *command.Command {
	return w.command(command.Type_ABANDON_IMPORT, "", &command.AbandonImport{Tenant: "ten_a"})
}

// unfinished returns the import of ten_a, or nil.
func (w *world) unfinished() (is *command.TenantImport) {
	w.view(func(v *state.View) { is, _ = v.Import("ten_a") })
	return is
}

// rowsOfA returns the rows of ten_a by table.
func (w *world) rowsOfA() map[string]map[string]string {
	all := map[string]map[string]string{}
	w.view(func(v *state.View) {
		for _, table := range state.Tables() {
			rows := v.Rows(table)
			if maps.DeleteFunc(rows, func(k, row string) bool { return state.RowTenant(table, k, row) != "ten_a" }); len(rows) > 0 {
				all[table] = rows
			}
		}
	})
	return all
}

// canTransfer reports whether no model migration is under way.
func (g *generator) canTransfer() (ok bool) {
	g.advance(0)
	g.view(func(v *state.View) { m, _ := v.Models(); ok = m.Other == nil })
	return ok
}

// transfer exports ten_a, imports it into a new cluster, and goes on there. The first attempt is abandoned. The second may
// expire or be undone by a restore, and the cluster's own work goes on between the commands.
func (g *generator) transfer() {
	x, before := g.export(), g.rowsOfA()
	cluster, now, sessions := g.name("clu"), g.now, g.sessions
	g.world, g.members, g.backup, g.faces, g.sessions = empty(g.t), cast{}, "", nil, nil
	g.adopt(g.s)
	g.now = now
	g.ok(g.command(command.Type_FOUND, "", &command.Found{Cluster: cluster, Node: "nod_a", SetupCode: hash("code"), Version: command.Version}))
	g.step(g.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_b"), Admin: admin("ten_b", "cli_platform")}))
	g.advance(0)
	staged, err := x.stage(g.t, cluster)
	if err != nil {
		g.violated("the export is refused: %v", err)
	}
	abandon := func() { g.insist(g.abandonImport()); g.advance(0) }
	expire := func() { g.advance(state.ImportPatience.Nanoseconds()) }
	for _, interrupt := range []func(){abandon, oneOf(g, expire, func() { g.restore(); g.restore() }, func() {})} {
		g.sendRows(staged)
		interrupt()
		if left := g.rowsOfA(); g.unfinished() == nil && len(left) > 0 {
			g.violated("an import that ended has left rows in %v", slices.Sorted(maps.Keys(left)))
		}
	}
	g.sendRows(staged)
	g.insist(g.command(command.Type_FINISH_IMPORT, "", staged.Finish(g.unfinished(), []byte("wrapped"))))
	g.compareImported(before)
	g.sessions = sessions
	g.insist(g.suspend("ten_a", true))
}

func (g *generator) insist(c *command.Command) {
	if a := g.step(c); a.Refusal != "" {
		g.violated("%v was refused: %s", c.Type, a.Refusal)
	}
}

// sendRows begins or continues the import, in smaller commands than a node would send.
func (g *generator) sendRows(staged *transfer.Staging) {
	g.insist(g.beginImport("file"))
	must(g.t, staged.Commands(g.unfinished(), func(p *command.ImportRows) error {
		from := p.From
		for rows := range slices.Chunk(p.Rows, 300) {
			some := &command.ImportRows{Tenant: p.Tenant, Attempt: p.Attempt, From: from, Digest: p.Digest, Rows: rows}
			g.insist(g.command(command.Type_IMPORT_ROWS, "", some))
			from += uint64(len(rows))
		}
		return nil
	}))
	before := fmt.Sprint(g.rowsOfA())
	g.step(g.command(command.Type_RECORD, "ten_a", nil))
	if g.oneIn(2) {
		g.newEpoch()
	}
	if g.advance(2 * day); fmt.Sprint(g.rowsOfA()) != before {
		g.violated("the rows of an unfinished import have changed")
	}
}

// compareImported checks that every row has arrived, and unchanged unless its table names the cluster.
func (g *generator) compareImported(before map[string]map[string]string) {
	after := g.rowsOfA()
	for table, rows := range before {
		maps.DeleteFunc(rows, func(k, _ string) bool { return state.IsLeftBehind(table, k) })
		switch table {
		case "heads", "leaves", "hashes", "usages": // Check has recomputed them
		case "tenants", "subjects", "sessions", "cases", "templates", "openings", "cosignatures":
			if len(rows) != len(after[table]) {
				g.violated("%s had %d rows and has %d", table, len(rows), len(after[table]))
			}
		default:
			if !maps.Equal(rows, after[table]) {
				g.violated("%s had %q and has %q", table, rows, after[table])
			}
		}
	}
}
