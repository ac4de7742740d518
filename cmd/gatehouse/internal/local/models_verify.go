package local

import (
	"cmp"
	"context"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/appliance/workstation/acceptance"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
)

func modelsVerifyCommand() cli.Command {
	var o acceptOptions
	return cli.Command{
		Name:    "models verify",
		Summary: "verify the models' checksums and load them; accept a GPU server",
		Manual: `
Checks the SHA-256 of every file in the pack and of the runtime, then loads each
model. If anything differs from the original build, it exits with 1 and prints the
file's name.

With --device, it also times each model on the CPU and on each GPU, compares the
results, and prints where a node would run it, in which precision, and why. It
exits with 1 if a GPU fails, computes wrongly, or gets no model.

With --report, it is the acceptance test of a GPU server. It compares every shape of
every model with the CPU. It then verifies the same customers under load: on the CPU,
on each GPU, and on all devices together. It prints changed decisions and fields, the
verifications a minute, the host's CPU time, fallbacks, and whether host or GPU is the
limit. It also exits with 1 if nothing ran on a GPU, or if the decision or a field
changed for more than 1 % of the customers. The report has no personal data.

Examples:
  gatehouse models verify --device cuda:0 --runtime gatehouse-cuda.pack --report gpu.html
  gatehouse models verify --device cuda:0,cuda:1 --runtime gatehouse-cuda.pack \
      --report gpu.html --customers bank/customers.csv`,
		WrongArgs: "expected no arguments; use --models to select another pack",
		Flags:     o.define,
		Run:       o.run,
	}
}

func (o *acceptOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if err := o.check(c); err != nil {
		return err
	}
	if o.report != "" {
		gpus, usesCPU, err := cli.ParseDevices(c.Device)
		if err != nil {
			return err
		}
		return o.accept(ctx, c, acceptance.Config{GPUs: gpus, UsesCPU: usesCPU}, c.OpenEngine)
	}
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	r, err := verifyModels(ctx, c, e, c.IsSet("device"))
	if err == nil {
		r.conclude(c)
	}
	return err
}

// accept verifies the models, and then runs the acceptance test on the devices in config.
func (o *acceptOptions) accept(ctx context.Context, c *cli.Call, config acceptance.Config, open func(context.Context) (*engine.Engine, error)) (err error) {
	var dir string
	if o.customers != "" {
		if config.Pilot.Input, dir, err = o.readCustomers(ctx, o.customers); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
	}
	if err := o.pilot.prepare(ctx, c, &config.Pilot, open); err != nil {
		return err
	}
	defer config.Pilot.Engine.Close()

	r, err := verifyModels(ctx, c, config.Pilot.Engine, true)
	if err != nil {
		return err
	}
	if r.Acceptance, err = o.test(ctx, c, config, dir); err != nil {
		return err
	}
	r.Problems = r.Acceptance.Problems
	if !c.JSON && !c.JSONL {
		fmt.Fprint(c.Out, o.describe(r.Acceptance))
	}
	r.conclude(c)
	return nil
}

type modelsVerifyResult struct {
	Pack       string               `json:"pack"`
	Version    string               `json:"version"`
	Models     []string             `json:"models"`
	OK         bool                 `json:"ok"`
	Placements []api.ModelPlacement `json:"placements,omitempty"`
	Problems   []string             `json:"problems,omitempty"`
	Acceptance *acceptance.Report   `json:"acceptance,omitempty"`
}

// verifyModels loads the models and describes them to a person, with the table of placements if measure is set.
func verifyModels(ctx context.Context, c *cli.Call, e *engine.Engine, measure bool) (*modelsVerifyResult, error) {
	if err := e.Warm(); err != nil {
		return nil, err
	}
	r := &modelsVerifyResult{Pack: e.Pack().ID, Version: e.Pack().Version}
	for _, n := range e.Networks() {
		r.Models = append(r.Models, n.Model.Name)
		if measure {
			if err := n.TimeOnCPU(ctx); err != nil {
				return nil, err
			}
		}
	}
	if measure {
		for _, p := range e.Placements() {
			r.Placements = append(r.Placements, placementResult(p))
		}
	}
	r.Problems = acceptance.Faults(e.Devices())
	if c.JSON || c.JSONL {
		return r, nil
	}
	fmt.Fprintf(c.Out, "pack %s, version %s: %s, every byte as recorded, all load on ONNX Runtime %s\n", r.Pack, r.Version,
		cli.Plural(len(r.Models), "model"), e.RuntimeVersion())
	if measure {
		cli.WritePlacements(c.Out, r.Placements)
	}
	return r, nil
}

// conclude prints the result for a program, and the problems, and sets the exit code.
func (r *modelsVerifyResult) conclude(c *cli.Call) {
	r.OK = len(r.Problems) == 0
	if c.JSON || c.JSONL {
		c.Print(r)
	}
	for _, problem := range r.Problems {
		fmt.Fprintf(c.Err, "gatehouse: %s\n", cli.OneLine(problem))
		c.Exit = cli.ExitFailure
	}
	if !r.OK && c.Device != onnx.CPU {
		fmt.Fprintln(c.Err, "gatehouse: check the GPU and its driver with 'nvidia-smi -q'; until this passes, run the node with --device cpu")
	}
}

func placementResult(p onnx.Placement) api.ModelPlacement {
	row := api.ModelPlacement{Model: p.Model, Device: p.Device, Precision: string(p.Precision), Placed: p.Placed, Wrong: p.Wrong, Why: p.Why}
	if p.Batch > 0 {
		row.Measured = &api.ModelMeasurement{SingleMs: p.Single.Seconds() * 1000, PerPictureMs: p.PerPicture.Seconds() * 1000,
			Batch: p.Batch, Agreement: p.Agreement}
	}
	return row
}
