package service

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// oldDirectory is a data directory that 0.5.0 has written. It is the newest release whose data needs every migration.
const oldDirectory = "cmd/gatehouse/testdata/directory.0.5.0.tar.gz"

// upgradePatience is many times what 100,000 customers take.
const upgradePatience = 2 * time.Hour

// Upgrade measures the maintenance window in which the data of an old release is migrated. It does so again with a node that
// is killed in the middle of each migration, which must end with the same data.
func Upgrade(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	r.Declare(figure.Info("upgrade_window", "s", 0), figure.Info("upgrade_window_cpu", "s", 0))
	if o.LacksProgram(r) {
		return nil
	}
	customers := cmp.Or(o.Rows, usualCustomers)
	old := filepath.Join(figure.BuildDir, fmt.Sprint("bench-upgrade-", customers))
	if !o.Keep {
		defer func() { err = errors.Join(err, os.RemoveAll(old)) }()
	}
	if err := makeOldBank(ctx, r, old, customers); err != nil {
		return err
	}

	calm, err := measureWindow(ctx, r, o.Program, old)
	if err != nil {
		return err
	}
	killed, err := measureWindow(ctx, r, o.Program, old, "findings", "records")
	if err != nil {
		return err
	}
	if calm.migrated.records < customers || killed.migrated != calm.migrated {
		return fmt.Errorf("%d customers were migrated to %+v, and with kills to %+v", customers, calm.migrated, killed.migrated)
	}

	t := figure.Table{
		Title: fmt.Sprintf("From the start until a tenant of %d customers is served", customers),
		Head:  []string{"run", "s", "CPU s", "migrated sessions", "stored records"},
	}
	calm.addRow(&t, "undisturbed")
	killed.addRow(&t, "killed halfway through each of the two migrations")
	r.Table(t)
	r.Measure("upgrade_window", calm.elapsed.Seconds())
	r.Measure("upgrade_window_cpu", calm.cpu.Seconds())
	return nil
}

// makeOldBank unpacks the old directory into dir and adds the customers, unless an earlier run has left that.
func makeOldBank(ctx context.Context, r *figure.Report, dir string, customers int) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}

	partial, err := r.TempDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := process.Run(ctx, nil, "tar", "-xzf", oldDirectory, "-C", partial); err != nil {
		return err
	}
	if err := past.FillLikeFirst(ctx, r.Progress, filepath.Join(partial, "data"), customers); err != nil {
		return err
	}
	return os.Rename(partial, dir)
}

// window is one run of the maintenance window.
type window struct {
	dir     string
	program process.Program
	node    *process.Node
	admin   *client.Client
	staff   *client.Client

	elapsed  time.Duration
	cpu      time.Duration
	migrated migratedRows
}

// migratedRows counts what the migrations have written.
type migratedRows struct{ sessions, records int }

func (w *window) addRow(t *figure.Table, run string) {
	t.Add(run, fmt.Sprintf("%.0f", w.elapsed.Seconds()), fmt.Sprintf("%.0f", w.cpu.Seconds()), fmt.Sprint(w.migrated.sessions), fmt.Sprint(w.migrated.records))
}

// measureWindow upgrades a copy of the old bank. It kills the node when half of each named migration is done.
func measureWindow(ctx context.Context, r *figure.Report, program, old string, killIn ...string) (*window, error) {
	dir, err := r.TempDir()
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := cmp.Or(process.Run(ctx, nil, "cp", "-a", old+"/.", dir), rig.SettleDisk(dir)); err != nil {
		return nil, err
	}

	data := filepath.Join(dir, "data")
	w := &window{dir: dir, program: process.Program{Binary: program, Data: data, Flags: []string{"--seal-file", data + ".seal"}}}
	defer func() {
		if w.node != nil {
			w.node.Kill()
		}
	}()
	if err := w.run(ctx, r, killIn); err != nil {
		return nil, err
	}

	if err := w.node.StopWithin(rig.Patience); err != nil {
		return nil, err
	}
	w.migrated, err = countMigrated(data)
	return w, err
}

func (w *window) run(ctx context.Context, r *figure.Report, killIn []string) error {
	began := time.Now()
	await := func(what string, try func(context.Context) error) error {
		err := process.Await(ctx, what, upgradePatience, try)
		fmt.Fprintf(r.Progress, "%s: after %.0f s\n", what, time.Since(began).Seconds())
		return err
	}

	if err := w.start(ctx); err != nil {
		return err
	}
	if err := await("finalising", w.finalise); err != nil {
		return err
	}

	for _, migration := range killIn {
		if err := await("half of the "+migration, func(ctx context.Context) error { return w.isHalfway(ctx, migration) }); err != nil {
			return err
		}
		if err := w.addCPU(); err != nil {
			return err
		}
		w.node.Kill()
		if err := w.start(ctx); err != nil {
			return err
		}
	}

	if err := await("serving", w.serves); err != nil {
		return err
	}
	w.elapsed = time.Since(began)
	return w.addCPU()
}

func (w *window) start(ctx context.Context) (err error) {
	if w.node, err = w.program.Start(ctx); err != nil {
		return err
	}
	if w.admin, err = w.clientOf("admin.json"); err != nil {
		return err
	}
	w.staff, err = w.clientOf("staff.json")
	return err
}

func (w *window) clientOf(profile string) (*client.Client, error) {
	var recorded struct{ Key string }
	text, err := os.ReadFile(filepath.Join(w.dir, profile))
	if err := cmp.Or(err, json.Unmarshal(text, &recorded)); err != nil {
		return nil, err
	}
	return w.node.Client(recorded.Key)
}

func (w *window) addCPU() error {
	used, err := w.node.CPU()
	w.cpu += used
	return err
}

func (w *window) finalise(ctx context.Context) error {
	_, err := w.admin.Finalise(ctx)
	return err
}

func (w *window) serves(ctx context.Context) error {
	_, err := w.staff.Sessions(ctx, "", 1)
	return err
}

// isHalfway returns nil once half of a migration is done.
func (w *window) isHalfway(ctx context.Context, migration string) error {
	status, err := w.admin.Status(ctx)
	if err != nil {
		return err
	}
	isPastHalf := func(j api.BackgroundJob) bool {
		return j.Name != nil && *j.Name == migration && j.Total != nil && *j.Total > 0 && 2*j.Done >= *j.Total
	}
	if status.BackgroundJobs == nil || !slices.ContainsFunc(*status.BackgroundJobs, isPastHalf) {
		return errors.New("the migration is not that far")
	}
	return nil
}

// countMigrated reads the state of a stopped node.
func countMigrated(data string) (migratedRows, error) {
	s, err := state.Open(filepath.Join(data, "state.db"), false)
	if err != nil {
		return migratedRows{}, err
	}
	defer s.Close()

	return state.Read(s, func(v *state.View) (rows migratedRows, err error) {
		tenants, err := v.Tenants()
		for _, tenant := range tenants {
			err = cmp.Or(err, rows.addTenant(v, tenant.Id))
		}
		return rows, err
	})
}

func (rows *migratedRows) addTenant(v *state.View, tenant string) error {
	const pageSize = 1000
	for after := ""; ; {
		page, err := v.Sessions(tenant, after, pageSize)
		if err != nil || len(page) == 0 {
			return err
		}

		for _, session := range page {
			record, err := v.Record(tenant, session.Subject)
			if err != nil {
				return err
			}
			if session.Marks != nil {
				rows.sessions++
			}
			if slices.ContainsFunc(record.Entries, func(e *command.PersonEntry) bool { return len(e.Sealed) > 0 }) {
				rows.records++
			}
			after = session.Id
		}
	}
}
