// Package accuracy measures the stages of a verification on the evaluation data: comparing and searching faces, the
// checks of a selfie, and reading MRZs, print and barcodes. It calibrates the built-in model packs on one half of the
// people, and measures them on the other.
package accuracy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// noData is the reason for skipping a figure whose pictures are absent.
const noData = "no-data"

// evaluation is one run over the data.
type evaluation struct {
	*figure.Report
	engine  *engine.Engine
	data    string
	packs   []*pack.Pack // built in, newest first
	corpus  *corpus
	verbose bool
	crops   *templateSet // LFW templates, once computed
}

// part measures one thing on one folder of the data.
type part struct {
	kind    string // faces, mrz, print, liveness or trust
	needs   string // subfolder of the data
	figures []figure.Figure
	run     func(*evaluation, context.Context) error
}

func parts() []part {
	return []part{
		{"faces", lfwDir, nil, (*evaluation).templateVectors},
		{"faces", framesDir, nil, (*evaluation).frameVectors},
		{"faces", fairFaceDir, heldOutFigures(), (*evaluation).heldOutRates},
		{"faces", lfwDir, lfwFigures(), (*evaluation).lfw},
		{"faces", lfwDir, openSetFigures(), (*evaluation).openSet},
		{"faces", framesDir, frameFigures(), (*evaluation).frames},
		{"mrz", linesDir, nil, (*evaluation).lineVectors},
		{"mrz", photographsDir, nil, (*evaluation).photographVectors},
		{"mrz", photographsDir, photographFigures(), (*evaluation).photographs},
		{"mrz", mrzSpecimensDir, mrzSpecimenFigures(), (*evaluation).mrzSpecimens},
		{"mrz", linesDir, lineFigures(), (*evaluation).lines},
		{"mrz", photographsDir, stressFigures(), (*evaluation).stress},
		{"print", mrzSpecimensDir, printFigures(), (*evaluation).printSpecimens},
		{"liveness", livenessDir, nil, (*evaluation).liveness},
		{"trust", masterListsDir, masterListFigures(), (*evaluation).masterLists},
	}
}

// Run measures the engine's accuracy.
func Run(ctx context.Context, r *figure.Report, o rig.Options) error {
	todo := slices.DeleteFunc(parts(), func(p part) bool { return o.Only != "" && p.kind != o.Only })
	if len(todo) == 0 {
		return fmt.Errorf("%w: --only takes faces, mrz, print, liveness or trust", figure.ErrUsage)
	}
	e := &evaluation{Report: r, data: o.Data, verbose: o.Verbose}
	if !e.has("") {
		for _, p := range todo {
			r.Declare(p.figures...)
		}
		r.Skip(noData)
		fmt.Fprintf(r.Out, "There is no evaluation data at %s, so nothing was measured; name its folder with --data.\n\n", o.Data)
		return nil
	}
	var err error
	if e.engine, err = rig.OpenEngine(0); err != nil {
		return err
	}
	defer e.engine.Close()
	if e.packs, err = rig.Packs(); err != nil {
		return err
	}
	r.Setup = fmt.Sprintf("model pack %s on ONNX Runtime %s", e.engine.Pack().Name(), e.engine.RuntimeVersion())
	e.corpus = &corpus{Engine: e.engine, Data: o.Data, Fresh: o.Fresh, Progress: r.Progress}
	for _, p := range todo {
		r.Declare(p.figures...)
		if !e.has(p.needs) {
			fmt.Fprintf(r.Out, "%s is not in %s: skipped.\n\n", p.needs, o.Data)
			r.Skip(noData)
			continue
		}
		if err := p.run(e, ctx); err != nil {
			return fmt.Errorf("%s: %w", p.needs, err)
		}
	}
	return nil
}

func (e *evaluation) path(name string) string { return filepath.Join(e.data, filepath.FromSlash(name)) }

func (e *evaluation) has(name string) bool {
	_, err := os.Stat(e.path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// open decodes a picture of the data as the engine does.
func (e *evaluation) open(ctx context.Context, name string) (*picture.Picture, error) {
	b, err := os.ReadFile(e.path(name))
	if err != nil {
		return nil, err
	}
	p, err := engine.Decode(ctx, b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return p, nil
}

// problem joins the findings. It returns "" if there are none.
func problem(found []string) string { return strings.Join(found, "; ") }
