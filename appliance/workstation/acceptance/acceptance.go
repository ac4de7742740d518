// Package acceptance tests a server's GPUs before the server takes customers. It runs every shape of every model, and then the
// same verifications on the CPU and on each GPU, under load.
//
// Its page is passed on, so a Report must hold nothing of a person: no name, number, file name or picture.
package acceptance

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"gatehouse/appliance/workstation/pilot"
	"gatehouse/engine/onnx"
)

// maxChangedShare is the share of customers whose decision or fields a GPU may change, chosen by us. It is not 0,
// because rounding can tip a value that lies on a threshold.
const maxChangedShare = 0.01

// Config describes a test.
type Config struct {
	// Pilot has the customers, the rules, and a warm engine that uses GPUs.
	Pilot pilot.Config
	// GPUs and UsesCPU are the devices that a node would have.
	GPUs    []onnx.Device
	UsesCPU bool
	// Duration is how long each run begins new verifications.
	Duration time.Duration
	// IsExample means that the customers are invented.
	IsExample bool
	// Progress is called before each step.
	Progress func(step string)
}

// Test tests the GPUs, and leaves the engine with any of them. It stops at the first fault, which is in the report and no error.
func Test(ctx context.Context, c Config) (*Report, error) {
	e := c.Pilot.Engine
	r := &Report{
		Day:       c.Pilot.Now().UTC().Format(time.DateOnly),
		Version:   c.Pilot.Version,
		Pack:      e.Pack().Name(),
		Cores:     e.Cores(),
		IsExample: c.IsExample,
	}
	if err := c.checkShapes(ctx, r); err != nil {
		return nil, err
	}
	if len(r.Problems) > 0 {
		return r, nil
	}

	reference, err := c.runOnCPU(ctx, r)
	if err != nil {
		return nil, err
	}
	if len(c.GPUs) == 0 {
		r.Problems = append(r.Problems, "nothing ran on a GPU; name one with --device")
	}
	for _, d := range c.deviceSets() {
		if len(r.Problems) > 0 {
			break
		}
		if err := c.runOnGPUs(ctx, r, d, reference); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// checkShapes adds each model's shapes to the report, and the GPUs' faults so far.
func (c *Config) checkShapes(ctx context.Context, r *Report) error {
	e := c.Pilot.Engine
	if len(c.GPUs) > 0 {
		c.Progress("comparing every shape with the CPU")
	}
	for _, n := range e.Networks() {
		checks, err := n.CheckShapes(ctx)
		if err != nil {
			return err
		}
		for _, check := range checks {
			r.Shapes = append(r.Shapes, newShape(check))
		}
	}
	r.placements = e.Placements()
	r.Problems = Faults(e.Devices())
	return nil
}

// Faults says why GPUs whose models are loaded do less than they should.
func Faults(gpus []onnx.DeviceStatus) (all []string) {
	for _, d := range gpus {
		switch {
		case d.Fault() != "":
			all = append(all, d.Name+": "+d.Fault())
		case d.Networks == 0:
			all = append(all, d.Name+": no model is placed on it, because none is faster there or fits its memory")
		}
	}
	return all
}

// deviceSet holds the devices of one run.
type deviceSet struct {
	gpus    []onnx.Device
	withCPU bool
}

// deviceSets returns each GPU alone, and then all devices together if there are several.
func (c *Config) deviceSets() (all []deviceSet) {
	for _, gpu := range c.GPUs {
		all = append(all, deviceSet{gpus: []onnx.Device{gpu}})
	}
	if len(c.GPUs) > 1 || c.UsesCPU {
		all = append(all, deviceSet{c.GPUs, c.UsesCPU})
	}
	return all
}

// runOnCPU judges as many customers as its time allows. It returns what the GPUs must find too, by row.
func (c *Config) runOnCPU(ctx context.Context, r *Report) (map[int]finding, error) {
	c.Progress(fmt.Sprintf("verifying on the CPU for %s", c.Duration))
	if err := c.Pilot.Engine.SetDevices(nil, true); err != nil {
		return nil, err
	}
	reference, unjudged := map[int]finding{}, map[int]bool{}
	run, err := c.load(ctx, spread(c.Pilot.Input.Len()), false, func(row int, f finding) {
		if f.isJudged() {
			reference[row] = f
		} else {
			unjudged[row] = true
		}
	})
	if err != nil {
		return nil, err
	}
	if len(reference) == 0 {
		return nil, errors.New("no customer can be judged; 'gatehouse pilot' says why for each row")
	}
	r.Customers, r.LeftOut = len(reference), len(unjudged)
	r.Runs = append(r.Runs, run)
	return reference, nil
}

// runOnGPUs judges each customer of the reference at least once.
func (c *Config) runOnGPUs(ctx context.Context, r *Report, d deviceSet, reference map[int]finding) error {
	e := c.Pilot.Engine
	if err := e.SetDevices(d.gpus, d.withCPU); err != nil {
		r.Problems = append(r.Problems, err.Error())
		return nil
	}
	c.Progress(fmt.Sprintf("verifying on %s for %s", c.deviceNames(), c.Duration))
	rows := slices.DeleteFunc(spread(c.Pilot.Input.Len()), func(row int) bool { return !reference[row].isJudged() })
	changes := newChanges()
	run, err := c.load(ctx, rows, true, func(row int, f finding) { changes.add(c.Pilot.Input.Line(row), reference[row], f) })
	if err != nil {
		return err
	}
	run.Changes = changes.summary()
	r.Runs = append(r.Runs, run)

	r.Problems = Faults(e.Devices())
	if len(r.Problems) == 0 {
		r.Problems = run.problems(len(rows))
	}
	return nil
}

// spread returns the numbers below n in an order in which any beginning samples the whole file, which may be sorted by age or branch.
func spread(n int) []int {
	return rand.New(rand.NewPCG(1, 1)).Perm(n)
}
