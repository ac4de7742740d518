package figure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// ErrUsage means that the requested measurement is not possible.
var ErrUsage = errors.New("wrong usage")

// BuildDir is the directory for everything that a run writes.
const BuildDir = "build"

// shareUnit begins the unit of a percentage of counted cases, such as "%_of_50".
const shareUnit = "%_of_"

// errVectors means that the engine's results differ from the test vectors.
var errVectors = errors.New("test vectors failed")

// Report collects a run's results. It prints tables and vectors as they come, and the figures at the end.
type Report struct {
	Out, Progress io.Writer
	Dir           string // gets one file per figure
	Setup         string // what was measured, if the page must name it beside the machine

	figures []*Figure
	tables  []Table
	vectors []vector
	folders []string // removed by Close
}

type vector struct{ name, problem string }

// Declare announces figures; each must then be measured or skipped.
func (r *Report) Declare(figures ...Figure) {
	for _, f := range figures {
		r.figures = append(r.figures, &f)
	}
}

func (r *Report) find(name string) *Figure {
	for _, f := range r.figures {
		if f.name == name {
			return f
		}
	}
	panic("eval: figure " + name + " was not declared")
}

// Measure records a figure's value.
func (r *Report) Measure(name string, value float64) {
	f := r.find(name)
	f.value, f.status = value, measured
}

// MeasureOf is like Measure, for a figure whose unit includes a number that is only known now.
func (r *Report) MeasureOf(name string, value float64, unit string) {
	r.find(name).unit = unit
	r.Measure(name, value)
}

// MeasureShare records part as a percentage of whole. The unit keeps whole, so that a page can show the counts.
func (r *Report) MeasureShare(name string, part, whole int) {
	r.MeasureOf(name, 100*float64(part)/float64(whole), shareUnit+strconv.Itoa(whole))
}

// Value returns the value of a measured figure.
func (r *Report) Value(name string) (v float64, ok bool) {
	f := r.find(name)
	return f.value, f.status == measured
}

// Missed returns the names of the measured figures that miss their goals.
func (r *Report) Missed() (names []string) {
	for _, f := range r.figures {
		if f.status == measured && !f.met() {
			names = append(names, f.name)
		}
	}
	return names
}

// SkipFigure marks one figure as not measurable.
func (r *Report) SkipFigure(name, because string) {
	f := r.find(name)
	f.status, f.because = skipped, because
}

// Skip marks every figure without a value as skipped, and those of parts that will not run.
func (r *Report) Skip(because string, parts ...Part) {
	for _, p := range parts {
		r.Declare(p.Figures...)
	}
	for _, f := range r.figures {
		if f.status == pending {
			f.status, f.because = skipped, because
		}
	}
}

// Table prints a table and keeps it for the page.
func (r *Report) Table(t Table) {
	r.tables = append(r.tables, t)
	fmt.Fprintf(r.Out, "%s\n", t.text())
}

// Vector reports one test vector. problem is empty if it passed.
func (r *Report) Vector(name, problem string) {
	v := vector{name, problem}
	r.vectors = append(r.vectors, v)
	fmt.Fprintln(r.Out, v)
}

func (v vector) String() string {
	if v.problem == "" {
		return "vector " + v.name + " ok"
	}
	return "vector " + v.name + " FAILED (" + v.problem + ")"
}

// TempDir returns the absolute path of a new folder, which Close removes. It is in BuildDir, because the system's
// temporary files may be in memory, where nothing waits for a disk.
func (r *Report) TempDir() (string, error) {
	if err := os.MkdirAll(BuildDir, 0o755); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(BuildDir, "eval-")
	if err != nil {
		return "", err
	}
	r.folders = append(r.folders, dir)
	return filepath.Abs(dir)
}

// Close prints and saves the measured and skipped figures. If whole is set, the run has finished, and any
// other figure is an error.
func (r *Report) Close(whole bool) (err error) {
	for _, dir := range r.folders {
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	}
	if len(r.figures) > 0 {
		if err := os.MkdirAll(r.Dir, 0o755); err != nil {
			return fmt.Errorf("figures: %w", err)
		}
	}
	for _, f := range r.figures {
		if f.status == pending {
			if whole {
				return fmt.Errorf("figure %s was declared and not measured", f.name)
			}
			continue
		}
		fmt.Fprintln(r.Out, f)
		if err := os.WriteFile(filepath.Join(r.Dir, f.name), []byte(f.String()+"\n"), 0o644); err != nil {
			return fmt.Errorf("figure %s: %w", f.name, err)
		}
	}
	var failed []string
	for _, v := range r.vectors {
		if v.problem != "" {
			failed = append(failed, v.name)
		}
	}
	if len(failed) > 0 {
		return fmt.Errorf("%w: %s", errVectors, strings.Join(failed, ", "))
	}
	return nil
}

// Part is a part of a command that --only can choose.
type Part struct {
	Name    string
	Figures []Figure
	Run     func(context.Context) error
}

// Choose returns the part with the name only, or all of them if that is empty.
func Choose(parts []Part, only string) ([]Part, error) {
	if only == "" {
		return parts, nil
	}
	var names []string
	for _, p := range parts {
		if p.Name == only {
			return []Part{p}, nil
		}
		names = append(names, p.Name)
	}
	return nil, fmt.Errorf("%w: --only %q; use one of %s", ErrUsage, only, strings.Join(names, ", "))
}

// Run runs the parts in order. It declares each one's figures just before, so that Skip affects no later part.
func (r *Report) Run(ctx context.Context, parts []Part) error {
	for _, p := range parts {
		r.Declare(p.Figures...)
		fmt.Fprintf(r.Progress, "measuring: %s\n", p.Name)
		if err := p.Run(ctx); err != nil {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return nil
}
