package local

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"gatehouse/appliance/workstation/evaluation"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

type modelsEval struct {
	pilotInput
	out, report, labels, compare string
	force                        bool
}

func modelsEvalCommand() cli.Command {
	var o modelsEval
	return cli.Command{
		Name:    "models eval",
		Args:    "FILE",
		Summary: "measure or calibrate a model pack on your own pictures",
		Manual: `
Measures false matches and misses by group, and compares them with the rates that the
pack publishes. With --out, it first calibrates the pack on two thirds of the people,
and measures it on the others. The pictures do not leave this machine.

FILE is a file of customers as for 'pilot', with the same --mapping. Each document and
selfie is used, except of those whom you rejected. --by names the groups and the sex.

FILE may also be a folder of photographs, documents or aligned faces of 112×112 pixels,
either as [GROUP/][SEX/]PERSON/FILE, or with a labels.csv that has the columns file,
person, group and sex.

With two pictures each, measuring takes about 100 people, and calibrating a new
recogniser about 2,800. See docs/reference/model-recipes.md for fewer, and for groups.

Examples:
  gatehouse models eval customers.csv --by sex --report report.html
  gatehouse models eval pictures --models new.pack --out calibrated.pack --report report.html`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "calibrate the pack, and write it to this `FILE`")
			fs.StringVar(&o.report, "report", "", "write an HTML report to this `FILE`")
			fs.StringVar(&o.labels, "labels", "", "read a folder's labels from this CSV `FILE` (default: its labels.csv, or else the folders' names)")
			fs.StringVar(&o.compare, "compare", "", "also measure this `PACK` on the same people; \"builtin\" is the built-in one")
			fs.BoolVar(&o.force, "force", false, "overwrite existing files")
			o.pilotInput.define(fs)
		},
		Run: o.run,
	}
}

func (m *modelsEval) run(ctx context.Context, c *cli.Call, args []string) (err error) {
	if m.out != "" && filepath.Clean(m.out) == filepath.Clean(m.report) {
		return cli.Usagef("--out and --report must name different files")
	}
	files := map[string]*cli.PrivateFile{}
	for _, name := range []string{m.out, m.report} {
		if name == "" {
			continue
		}
		if files[name], err = cli.NewPrivateFile(name, m.force); err != nil {
			return err
		}
		defer files[name].Discard()
	}
	r, err := m.evaluate(ctx, c, args[0])
	if err != nil {
		return err
	}
	var written *writtenPack
	if m.out != "" {
		if written, err = writePack(ctx, r.Calibrated, files[m.out], m.out); err != nil {
			return err
		}
	}
	if m.report != "" {
		page, err := r.HTML()
		if err == nil {
			err = files[m.report].Commit(page)
		}
		if err != nil {
			return err
		}
	}
	m.print(c, r, written)
	return nil
}

// evaluate takes a folder of pictures, or the pilot's file.
func (m *modelsEval) evaluate(ctx context.Context, c *cli.Call, name string) (*evaluation.Result, error) {
	if archive.IsFolder(name) {
		if err := m.checkUnset(name); err != nil {
			return nil, err
		}
		set, err := evaluation.ReadDataset(ctx, name, m.labels, m.archive.Encoding)
		if err != nil {
			return nil, cmp.Or(ctx.Err(), error(&cli.InputError{File: name, Err: err}))
		}
		return m.evaluateSet(ctx, c, name, set)
	}

	in, file, err := m.readFile(ctx, c, archive.Request{Name: name})
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	if m.labels != "" {
		return nil, cli.Usagef("--labels needs a folder, and %s is a file of customers; name its groups with --by", name)
	}
	pictures, err := folder.Open(file.Pictures)
	if err != nil {
		return nil, &cli.InputError{File: file.Pictures, Err: err}
	}
	defer pictures.Close()
	set, err := in.Dataset(pictures.Read)
	if err != nil {
		return nil, &cli.InputError{File: name, Err: err}
	}
	return m.evaluateSet(ctx, c, name, set)
}

func (m *modelsEval) evaluateSet(ctx context.Context, c *cli.Call, name string, set *evaluation.Dataset) (_ *evaluation.Result, err error) {
	config := evaluation.Config{Set: set, Calibrate: m.out != "", Progress: c.Progress("pictures"), Warn: func(text string) { c.Warn(text) }}
	if config.Engine, err = m.openEngine(ctx, c); err != nil {
		return nil, err
	}
	defer config.Engine.Close()
	if m.compare != "" {
		p, err := withModels(c, m.compare).OpenPack()
		if err == nil {
			config.Compare, err = config.Engine.WithPack(p)
		}
		if err != nil {
			return nil, fmt.Errorf("--compare: %w", err)
		}
		defer config.Compare.Close()
	}
	r, err := evaluation.Run(ctx, config)
	if errors.Is(err, calibrate.ErrData) {
		if r != nil {
			writeTables(c.Err, r.FileTables(), maxFileRows)
		}
		return nil, &cli.InputError{File: name, Err: err}
	}
	return r, err
}

// withModels returns the call as if it had another --models.
func withModels(c *cli.Call, models string) *cli.Call {
	other := *c
	if other.Models = models; models == "builtin" {
		other.Models = ""
	}
	return &other
}

// openEngine also opens a draft, if it is to be calibrated.
func (m *modelsEval) openEngine(ctx context.Context, c *cli.Call) (*engine.Engine, error) {
	e, err := c.OpenEngine(ctx)
	var draft *pack.DraftError
	if m.out == "" || !errors.As(err, &draft) {
		return e, err
	}
	builtin, err := withModels(c, "").OpenEngine(ctx)
	if err != nil {
		return nil, err
	}
	defer builtin.Close()
	return builtin.WithPack(draft.Draft)
}

// maxFileRows is the number of files that a table names in a terminal.
const maxFileRows = 10

func (m *modelsEval) print(c *cli.Call, r *evaluation.Result, written *writtenPack) {
	defer c.Warn(r.Warnings...)
	if c.JSON || c.JSONL {
		c.Print(struct {
			*evaluation.Result
			Out    *writtenPack `json:"out,omitempty"`
			Report string       `json:"report,omitempty"`
		}{r, written, m.report})
		return
	}
	fmt.Fprintln(c.Out, r.Summary())
	writeTables(c.Out, r.FileTables(), maxFileRows)
	for _, p := range r.Packs {
		fmt.Fprintf(c.Out, "\nPack %s\n", cli.OneLine(p.Pack))
		writeTables(c.Out, p.Tables(), math.MaxInt)
	}
	writeTables(c.Out, []evaluation.Table{r.Comparison()}, math.MaxInt)
	fmt.Fprintln(c.Out)
	if m.report != "" {
		fmt.Fprintf(c.Out, "%s: the report\n", cli.OneLine(m.report))
	}
	if written != nil {
		written.print(c)
	}
}

func writeTables(out io.Writer, tables []evaluation.Table, maxRows int) {
	for _, t := range tables {
		if len(t.Rows) == 0 {
			continue
		}
		fmt.Fprintf(out, "\n%s\n", t.Caption)
		w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		for _, row := range append([][]string{t.Head}, t.Rows[:min(len(t.Rows), maxRows)]...) {
			var cells []string
			for _, cell := range row {
				cells = append(cells, cli.OneLine(cell))
			}
			fmt.Fprintf(w, "  %s\n", strings.Join(cells, "\t"))
		}
		w.Flush()
		if more := len(t.Rows) - maxRows; more > 0 {
			fmt.Fprintf(out, "  and %d more, which --report and --json list\n", more)
		}
	}
}
