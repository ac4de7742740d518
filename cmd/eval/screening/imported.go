package screening

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

//go:embed counts.py
var countsScript string

// counts holds a list's totals. Each name and date is counted once per entry.
type counts struct{ Entries, Persons, Names, Births int }

// checkImport compares the importer's counts for the published lists with those of an independent program.
func checkImport(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Goal("screening_import_differences", "counts", 0, "<=", 0), figure.Info("screening_import_entries", "entries", 0))
	program, err := exec.LookPath("python3")
	if err != nil {
		r.Skip("no-python3")
		return nil
	}
	t := figure.Table{TerminalOnly: true,
		Title: "Import, checked against an independent count", Head: []string{"list", "entries", "persons", "names", "dates of birth", "counted"}}
	differ, entries := 0, 0
	for _, name := range []string{"ofac", "ofac-consolidated", "un"} {
		dir := filepath.Join(o.Data, "lists", name)
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			r.Skip("no-data")
			return nil
		}
		l, err := read(ctx, filepath.Dir(dir), name)
		if err != nil {
			return err
		}
		ours := counts{Entries: len(l.Entries)}
		for _, e := range l.Entries {
			if e.Kind == list.Person {
				ours.Persons++
			}
			ours.Names += len(e.Names)
			ours.Births += len(e.Births)
		}
		args := []string{"-c", countsScript, "ofac"}
		if name == "un" {
			args[2] = "un"
		}
		for _, f := range published()[name] {
			args = append(args, filepath.Join(dir, f))
		}
		out, err := rig.Output(ctx, program, args...)
		if err != nil {
			return fmt.Errorf("counting %s: %w", name, err)
		}
		var theirs counts
		if err := json.Unmarshal(out, &theirs); err != nil {
			return fmt.Errorf("counting %s: %w", name, err)
		}
		said := "the same"
		for _, pair := range [][2]int{{ours.Entries, theirs.Entries}, {ours.Persons, theirs.Persons}, {ours.Names, theirs.Names},
			{ours.Births, theirs.Births}} {
			if pair[0] != pair[1] {
				differ++
				said = fmt.Sprint(theirs)
			}
		}
		entries += ours.Entries
		t.Add(name, fmt.Sprint(ours.Entries), fmt.Sprint(ours.Persons), fmt.Sprint(ours.Names), fmt.Sprint(ours.Births), said)
	}
	r.Table(t)
	r.Measure("screening_import_differences", float64(differ))
	r.Measure("screening_import_entries", float64(entries))
	return nil
}
