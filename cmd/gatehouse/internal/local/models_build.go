package local

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/workstation/recipe"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/pack"
)

func modelsBuildCommand() cli.Command {
	var o modelsBuildOptions
	return cli.Command{
		Name: "models build", Args: "RECIPE", Summary: "build a model pack from ONNX models of your choice",
		Manual: `
Builds a pack file from a YAML recipe. Its models come from files, from a model hub
(HF_ENDPOINT, HF_TOKEN) or from the built-in pack, which also supplies every task that
the recipe does not name. Each new model is run once as a check. A pack with other
recognisers must be calibrated with 'gatehouse models eval' before it can be used.

Example of a recipe; docs/reference/model-recipes.md describes all members:
  id: examplebank
  version: 1
  models:
    - name: recogniser
      file: recogniser.onnx
      licence: {spdx: Apache-2.0, file: LICENSE}
      provenance: {upstream: Example Ltd, training_data: unknown}
      input: {colour: rgb, mean: 127.5, std: 127.5}`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the pack to this `FILE` (default: ID-VERSION.pack)")
			fs.BoolVar(&o.force, "force", false, "overwrite an existing file")
		},
		Run: o.run,
	}
}

type modelsBuildOptions struct {
	out   string
	force bool
}

func (o *modelsBuildOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	name := args[0]
	text, err := cli.ReadSmall(name, recipe.MaxSize)
	if err != nil {
		return err
	}
	config, err := c.EngineConfig()
	if err != nil {
		return err
	}
	r, err := recipe.Parse(text, config.Pack)
	if err != nil {
		if mistakes := (strictyaml.Mistakes)(nil); errors.As(err, &mistakes) && len(mistakes) > 1 {
			for _, m := range mistakes {
				fmt.Fprintln(c.Err, cli.OneLine(name+": "+m.String()))
			}
		}
		return &cli.InputError{File: name, Err: err}
	}
	o.out = cmp.Or(o.out, r.ID+"-"+r.Version+".pack")
	file, err := cli.NewPrivateFile(o.out, o.force)
	if err != nil {
		return err
	}
	defer file.Discard()
	download := &downloader{call: c}
	p, err := (&recipe.Builder{Engine: config, Dir: filepath.Dir(name), Download: download.get}).Build(ctx, r)
	if err != nil {
		if download.hasFailed || ctx.Err() != nil {
			return err
		}
		return &cli.InputError{File: name, Err: err}
	}
	written, err := writePack(ctx, p, file, o.out)
	if err != nil {
		return err
	}
	if config.Pack.IsStarter() && r.Liveness == nil {
		c.Warn("the pack has the liveness model of the starter pack, which rejects many live faces")
	}
	for _, m := range r.Models {
		if m.Task.IsObsolete() {
			c.Warn(fmt.Sprintf("the model %s was left out, because the face mesh does the task %s", m.Name, m.Task))
		}
	}
	printBuiltPack(c, p, written)
	return nil
}

// writtenPack describes a pack file that a command wrote.
type writtenPack struct {
	pack.File
	Pack        string `json:"pack"`
	Calibrated  bool   `json:"calibrated"`
	EmbeddingID string `json:"embedding_id,omitempty"`
	Dimensions  int    `json:"dimensions"`
}

// downloader reads the hub's settings only if a recipe needs them.
type downloader struct {
	call      *cli.Call
	hasFailed bool
}

func (d *downloader) get(ctx context.Context, f recipe.HubFile, limit int64) (data []byte, err error) {
	defer func() { d.hasFailed = err != nil }()
	client, err := recipe.NewHub(os.Getenv)
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(d.call.Err, cli.OneLine("downloading "+f.String()))
	progress := d.call.Progress("MiB")
	client.Progress = func(done, total int64) { progress(int(done>>20), int(max(done, total)>>20)) }
	return client.Download(ctx, f, limit)
}

func writePack(ctx context.Context, p *pack.Pack, file *cli.PrivateFile, name string) (*writtenPack, error) {
	data, err := p.Marshal()
	// A pack is no secret, and a node that runs as another user may have to read it.
	if err = cmp.Or(err, ctx.Err(), file.Temp.Chmod(0o644)); err != nil {
		return nil, err
	}
	return &writtenPack{pack.NewFile(name, data), p.Name(), !p.IsDraft(), p.Calibration.Match.EmbeddingID, p.Dimension()}, file.Commit(data)
}

func (w *writtenPack) print(c *cli.Call) {
	name := cli.OneLine(w.Name)
	fmt.Fprintf(c.Out, "%s: pack %s, %.1f MB, sha256 %s\n", name, cli.OneLine(w.Pack), float64(w.Bytes)/1e6, w.SHA256)
	if w.Calibrated {
		fmt.Fprintf(c.Out, "It is calibrated. Next: gatehouse models import %s\n", name)
	} else {
		fmt.Fprintf(c.Out, "It is not calibrated yet. Next: gatehouse models eval DIR --models %s --out CALIBRATED.pack --report report.html\n", name)
	}
}

func printBuiltPack(c *cli.Call, p *pack.Pack, written *writtenPack) {
	if c.JSON || c.JSONL {
		c.Print(written)
		return
	}
	for _, m := range p.Find(pack.FaceEmbed) {
		fmt.Fprintf(c.Out, "recogniser %s: %d dimensions, weight %g, %s\n", cli.OneLine(m.Name), m.Dimensions, m.EffectiveWeight(), cli.OneLine(m.Licence.SPDX))
	}
	written.print(c)
}
