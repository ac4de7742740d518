package acceptance

import (
	"bytes"
	_ "embed"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"gatehouse/appliance/workstation/evaluation"
	"gatehouse/engine/onnx"
)

//go:embed page.html
var layout string

// Report is the result of a test. The server is accepted if it has no problems.
type Report struct {
	Day       string `json:"day"`
	Version   string `json:"version"`
	Pack      string `json:"pack"`
	Cores     int    `json:"cores"`
	IsExample bool   `json:"example"`
	// Customers is the number that the CPU has judged, and each GPU after it.
	Customers int     `json:"customers"`
	LeftOut   int     `json:"left_out"` // because the CPU could not judge them
	Shapes    []Shape `json:"shapes,omitempty"`
	// Runs begins with the CPU's.
	Runs     []Run    `json:"runs,omitempty"`
	Problems []string `json:"-"`

	placements []onnx.Placement
}

// Shape says how one shape of a model did on one GPU.
type Shape struct {
	Model  string  `json:"model"`
	Device string  `json:"device"`
	Shape  []int64 `json:"shape"`
	// Agreement is nil if the shape is not loaded there, so that the CPU or a smaller batch takes its work.
	Agreement *float64 `json:"agreement,omitempty"`
	// Wrong says what differs from the CPU, if that exceeds its tolerance.
	Wrong string `json:"wrong,omitempty"`
}

func newShape(c onnx.ShapeCheck) Shape {
	s := Shape{Model: c.Model, Device: c.Device, Shape: c.Shape}
	if c.Ran {
		s.Agreement = new(c.Worst.Agreement())
	}
	if c.IsWrong() {
		s.Wrong = c.Worst.String()
	}
	return s
}

// Summary says in sentences what was tested, and what the server does with all its devices.
func (r *Report) Summary() (all []string) {
	if len(r.Shapes) > 0 {
		ran, wrong := 0, 0
		for _, s := range r.Shapes {
			if s.Agreement != nil {
				ran++
			}
			if s.Wrong != "" {
				wrong++
			}
		}
		all = append(all, fmt.Sprintf("Shapes that ran on a GPU: %d of %d. Shapes that differ from the CPU: %d.", ran, len(r.Shapes), wrong))
	}
	if len(r.Runs) == 0 {
		return all
	}

	whose := "Customers of the bank"
	if r.IsExample {
		whose = "Invented customers, whose drawn documents take less time than real ones"
	}
	all = append(all, fmt.Sprintf("%s: %d.", whose, r.Customers))
	if r.LeftOut > 0 {
		all = append(all, fmt.Sprintf("Left out, because their pictures cannot be judged: %d. 'gatehouse pilot' says why.", r.LeftOut))
	}
	if len(r.Runs) == 1 || len(r.Problems) > 0 { // the rate of a GPU that has failed is the CPU's
		return all
	}

	last := r.Runs[len(r.Runs)-1]
	limit := map[Limit]string{
		Host:    "The host is the limit: more cores would raise the rate, and another GPU would not.",
		GPU:     "The GPU is the limit: a faster or another GPU would raise the rate.",
		Neither: "Neither host nor GPU was saturated: check whether other programs use the server.",
	}
	rate := fmt.Sprintf("With %s, the server verifies %.0f a minute, %.1f times the rate of its CPU.", last.Devices, last.PerMinute, r.gain(last))
	return append(all, rate, limit[last.Limit])
}

func (r *Report) gain(run Run) float64 { return run.PerMinute / r.Runs[0].PerMinute }

// Tables returns the results of the runs.
func (r *Report) Tables() []evaluation.Table {
	speed := evaluation.Table{
		Caption: "Under load",
		Class:   "number",
		Head:    []string{"devices", "verifications", "a minute", "gain", "host CPU ms each", "host load", "inferences on the CPU", "limit"},
	}
	work := evaluation.Table{
		Caption: "Work of each GPU",
		Class:   "number",
		Head:    []string{"devices", "GPU", "pictures", "batches", "fallbacks", "load", "highest °C"},
	}
	changed := evaluation.Table{
		Caption: "Customers whose result differs from the CPU's",
		Class:   "number",
		Head:    []string{"devices", "decision", "only reasons", "fields", "largest change of a similarity"},
	}
	for _, run := range r.Runs {
		speed.Rows = append(speed.Rows, []string{run.Devices, fmt.Sprint(run.Verifications), fmt.Sprintf("%.0f", run.PerMinute),
			fmt.Sprintf("%.1f", r.gain(run)), fmt.Sprintf("%.0f", run.HostMS), percent(&run.HostLoad), percent(&run.OnCPU), string(run.Limit)})
		for _, g := range run.GPUs {
			celsius := "unknown"
			if g.Celsius != nil {
				celsius = fmt.Sprint(*g.Celsius)
			}
			work.Rows = append(work.Rows, []string{run.Devices, g.Device, fmt.Sprint(g.Pictures), fmt.Sprint(g.Batches), fmt.Sprint(g.Fallbacks),
				percent(g.Load), celsius})
		}
		if c := run.Changes; c != nil {
			changed.Rows = append(changed.Rows, []string{run.Devices, fmt.Sprint(c.Decisions), fmt.Sprint(c.Reasons), c.describeFields(),
				fmt.Sprintf("%.4f", c.Similarity)})
		}
	}
	return []evaluation.Table{changed, speed, work}
}

func (c *Changes) describeFields() string {
	if len(c.Fields) == 0 {
		return "0"
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(c.Fields)) {
		all = append(all, fmt.Sprintf("%s: %d", name, c.Fields[name]))
	}
	return strings.Join(all, ", ")
}

func percent(share *float64) string {
	if share == nil {
		return "unknown"
	}
	return fmt.Sprintf("%.0f %%", 100**share)
}

// modelTables returns where the models run, and how their shapes did.
func (r *Report) modelTables() []evaluation.Table {
	placed := evaluation.Table{
		Caption: "Where the models run",
		Class:   "words",
		Head:    []string{"model", "device", "precision", "ms for one picture", "ms in a batch", "placed", "why"},
	}
	for _, p := range r.placements {
		var single, batched string
		if p.Batch > 0 {
			single, batched = fmt.Sprintf("%.2f", 1000*p.Single.Seconds()), fmt.Sprintf("%.2f", 1000*p.PerPicture.Seconds())
		}
		isPlaced := "no"
		if p.Placed {
			isPlaced = "yes"
		}
		placed.Rows = append(placed.Rows, []string{p.Model, p.Device, string(p.Precision), single, batched, isPlaced, p.Why})
	}

	shapes := evaluation.Table{
		Caption: "Agreement of each shape with the CPU, which must be at least 0.999",
		Class:   "words",
		Head:    []string{"model", "device", "shape", "agreement"},
	}
	for _, s := range r.Shapes {
		agreement := "not loaded"
		if s.Agreement != nil { // It is rounded down, so that it never seems to meet a limit that it missed.
			agreement = strings.TrimSpace(fmt.Sprintf("%.6f %s", math.Floor(*s.Agreement*1e6)/1e6, s.Wrong))
		}
		shapes.Rows = append(shapes.Rows, []string{s.Model, s.Device, fmt.Sprint(s.Shape), agreement})
	}
	return []evaluation.Table{placed, shapes}
}

// HTML returns the page: one file without scripts or links.
func (r *Report) HTML() ([]byte, error) {
	var page bytes.Buffer
	err := evaluation.Render(&page, layout, struct {
		*Report
		AllTables []evaluation.Table
	}{r, append(r.Tables(), r.modelTables()...)})
	return page.Bytes(), err
}
