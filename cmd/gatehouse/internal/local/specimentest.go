package local

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/specimen"
)

func SpecimenTestCommand() cli.Command {
	return cli.Command{
		Name: "specimen test", Args: "[--out DIR] [OUTCOME…]", Plain: true, Summary: "generate pictures that trigger a test tenant's outcomes",
		Manual: `
Generates the test pictures for a tenant that was created with 'tenant create --test'.
Such a tenant accepts no other pictures. Each picture encodes an outcome, as text and as
bars that survive rotation, scaling and format conversion. A verification needs a
document and a selfie. Send the picture for the outcome that you want as one of them,
and approved.jpg as the other.

Without --out, the command lists the outcomes. With --out, it writes one JPEG per
outcome to that directory. To write only some outcomes, name them as arguments.

Example:
  gatehouse specimen test --out specimens`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			out := fs.String("out", "", "write the pictures to this `DIR`")
			return func(_ context.Context, c *cli.Call, names []string) error { return runSpecimenTest(c, *out, names) }
		},
	}
}

type testOutcome struct {
	Name  string `json:"name"`
	For   string `json:"for"`
	Means string `json:"means"`
	File  string `json:"file,omitempty"`
}

func runSpecimenTest(c *cli.Call, dir string, names []string) error {
	all := specimen.Outcomes()
	for _, name := range names {
		if !slices.ContainsFunc(all, func(o specimen.Outcome) bool { return o.Name == name }) {
			return fmt.Errorf("%w: there is no outcome %q; 'gatehouse specimen test' lists them", cli.ErrUsage, name)
		}
	}
	if len(names) > 0 {
		all = slices.DeleteFunc(all, func(o specimen.Outcome) bool { return !slices.Contains(names, o.Name) })
	}
	var made []testOutcome
	for _, o := range all {
		one := testOutcome{Name: o.Name, For: string(o.Shown), Means: o.Means}
		if dir != "" {
			one.File = filepath.Join(dir, o.Name+".jpg")
			if err := drawOutcome(o, one.File); err != nil {
				return err
			}
		}
		made = append(made, one)
	}
	if c.JSON {
		c.Print(map[string][]testOutcome{"outcomes": made})
		return nil
	}
	for _, o := range made {
		name := o.Name
		if o.File != "" {
			name = o.File
		}
		fmt.Fprintf(c.Out, "%-24s  %-12s  %s\n", name, o.For, o.Means)
	}
	return nil
}

func drawOutcome(o specimen.Outcome, file string) error {
	font, err := assets.OCRB.Open()
	if err != nil {
		return err
	}
	p, err := o.Draw(font)
	if err != nil {
		return err
	}
	const quality = 90
	var b bytes.Buffer
	if err := specimen.WriteJPEG(&b, p, quality); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return cli.WriteFileAtomic(file, b.Bytes())
}
