package local

import (
	"bytes"
	"cmp"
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
	var o specimenTestOptions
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
		Flags:   func(fs *flag.FlagSet) { fs.StringVar(&o.out, "out", "", "write the pictures to this `DIR`") },
		OwnArgs: true, Run: o.run,
	}
}

type specimenTestOptions struct{ out string }

func (o *specimenTestOptions) run(_ context.Context, c *cli.Call, args []string) error {
	all := specimen.Outcomes()
	for _, name := range args {
		if !slices.ContainsFunc(all, func(outcome specimen.Outcome) bool { return outcome.Name == name }) {
			return cli.Usagef("there is no outcome %q; 'gatehouse specimen test' lists them", name)
		}
	}
	if len(args) > 0 {
		all = slices.DeleteFunc(all, func(outcome specimen.Outcome) bool { return !slices.Contains(args, outcome.Name) })
	}
	var made []testOutcome
	for _, outcome := range all {
		one := testOutcome{Name: outcome.Name, For: string(outcome.Shown), Means: outcome.Means}
		if o.out != "" {
			one.File = filepath.Join(o.out, outcome.Name+".jpg")
			if err := drawOutcome(outcome, one.File); err != nil {
				return err
			}
		}
		made = append(made, one)
	}
	c.Showf(map[string][]testOutcome{"outcomes": made}, "%s", cli.DescribeEach(made, func(t *testOutcome) string {
		return fmt.Sprintf("%-24s  %-12s  %s\n", cmp.Or(t.File, t.Name), t.For, t.Means)
	}))
	return nil
}

type testOutcome struct {
	Name  string `json:"name"`
	For   string `json:"for"`
	Means string `json:"means"`
	File  string `json:"file,omitempty"`
}

func drawOutcome(outcome specimen.Outcome, file string) error {
	font, err := assets.OCRB.Open()
	if err != nil {
		return err
	}
	p, err := outcome.Draw(font)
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
