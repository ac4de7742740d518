package faces

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"strconv"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
	"gatehouse/engine/specimen"
)

// CostFigures returns the figures that MeasureCost measures.
func CostFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("search_1m_time_over_earlier", "ratio", 2, "<=", 0.55),
		figure.Goal("search_1m_memory_over_earlier", "ratio", 2, "<=", 0.55),
	}
}

// MeasureCost measures the memory and the search time of a million templates of each pack, newest first.
func MeasureCost(ctx context.Context, r *figure.Report, packs []*pack.Pack) error {
	t := figure.Table{TerminalOnly: true, Title: "Cost of a million faces", Head: []string{"pack", "dimensions", "memory, MB", "search, CPU ms"},
		Note: "A gallery of a million synthetic templates, held in memory. Memory is the growth of the process; time is the median of exact " +
			"searches for a stranger on one core, at the default threshold."}
	var memory, time []float64
	for _, p := range packs {
		mb, ms, err := galleryCost(ctx, p)
		if err != nil {
			return err
		}
		memory, time = append(memory, mb), append(time, ms)
		t.Add(p.Name(), strconv.Itoa(p.Dimension()), fmt.Sprintf("%.0f", mb), fmt.Sprintf("%.1f", ms))
	}
	r.Measure("search_1m_time_over_earlier", time[0]/time[1])
	r.Measure("search_1m_memory_over_earlier", memory[0]/memory[1])
	r.Table(t)
	return nil
}

func galleryCost(ctx context.Context, p *pack.Pack) (mb, ms float64, err error) {
	memory := func() (float64, error) {
		debug.FreeOSMemory()
		return machine.Anonymous()
	}
	before, err := memory()
	if err != nil {
		return 0, 0, err
	}
	m, people := &p.Calibration.Match, specimen.NewTemplateGenerator(1, p.Dimension())
	g, err := gallery.New(gallery.Config{Model: m.EmbeddingID, Dimension: p.Dimension(), Workers: 1})
	if err != nil {
		return 0, 0, err
	}
	defer g.Close()
	var person uint64
	next := func() gallery.Template {
		person++
		return gallery.Template{Model: m.EmbeddingID, Vector: people.Template(person, 0)}
	}
	for number := range uint64(million) {
		if err := cmp.Or(ctx.Err(), g.Enrol(number+1, next())); err != nil {
			return 0, 0, err
		}
	}
	after, err := memory()
	if err != nil {
		return 0, 0, err
	}
	threshold, _ := m.SearchThreshold(pack.DefaultFPIR, million)
	ms, err = machine.MedianCost(func() error {
		_, err := g.Search(ctx, next(), gallery.Query{K: 10, Min: threshold, Engine: gallery.Exact})
		return err
	})
	return (after - before) / 1e6, ms, err
}
