package local

import (
	"context"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
)

func modelsVerifyCommand() cli.Command {
	return cli.Command{
		Name: "models verify", Summary: "verify the models' checksums and load them",
		Manual: `
Checks the SHA-256 of every file in the pack and of the runtime, then loads each
model. If anything differs from the original build, it exits with 1 and prints the
file's name.

With --device, it also times each model on the CPU and on each GPU, compares the
results, and prints where a node would run it, in which precision, and why. It
exits with 1 if a GPU fails or computes wrongly.`,
		WrongArgs: "expected no arguments; use --models to select another pack", Run: runModelsVerify,
	}
}

func runModelsVerify(ctx context.Context, c *cli.Call, _ []string) error {
	e, err := c.OpenEngine()
	if err != nil {
		return err
	}
	defer e.Close()
	return verifyModels(ctx, c, e, c.IsSet("device"))
}

type modelsVerifyResult struct {
	Pack       string               `json:"pack"`
	Version    string               `json:"version"`
	Models     []string             `json:"models"`
	OK         bool                 `json:"ok"`
	Placements []api.ModelPlacement `json:"placements,omitempty"`
	Problems   []string             `json:"problems,omitempty"`
}

// verifyModels loads the models and prints the result, with the table of placements if measure is set.
func verifyModels(ctx context.Context, c *cli.Call, e *engine.Engine, measure bool) error {
	if err := e.Warm(); err != nil {
		return err
	}
	r := modelsVerifyResult{Pack: e.Pack().ID, Version: e.Pack().Version}
	for _, n := range e.Networks() {
		r.Models = append(r.Models, n.Model.Name)
		if measure {
			if err := n.TimeOnCPU(ctx); err != nil {
				return err
			}
		}
	}
	if measure {
		for _, p := range e.Placements() {
			r.Placements = append(r.Placements, placementResult(p))
		}
	}
	for _, d := range e.Devices() {
		if d.Fault() != "" {
			r.Problems = append(r.Problems, d.Name+": "+d.Fault())
		}
	}
	r.OK = len(r.Problems) == 0
	if c.JSON || c.JSONL {
		c.Print(r)
	} else {
		fmt.Fprintf(c.Out, "pack %s, version %s: %s, every byte as recorded, all load on ONNX Runtime %s\n", r.Pack, r.Version,
			cli.Plural(len(r.Models), "model"), e.RuntimeVersion())
		if measure {
			cli.WritePlacements(c.Out, r.Placements)
		}
	}
	for _, problem := range r.Problems {
		fmt.Fprintf(c.Err, "gatehouse: %s; a node would use the CPU instead: check the GPU and its driver with 'nvidia-smi -q'\n", cli.OneLine(problem))
		c.Exit = cli.ExitFailure
	}
	return nil
}

func placementResult(p onnx.Placement) api.ModelPlacement {
	row := api.ModelPlacement{Model: p.Model, Device: p.Device, Precision: string(p.Precision), Placed: p.Placed, Wrong: p.Wrong, Why: p.Why}
	if p.Batch > 0 {
		row.Measured = &api.ModelMeasurement{SingleMs: p.Single.Seconds() * 1000, PerPictureMs: p.PerPicture.Seconds() * 1000,
			Batch: p.Batch, Agreement: p.Agreement}
	}
	return row
}
