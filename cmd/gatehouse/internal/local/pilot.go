package local

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/appliance/workstation/pilot"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// PilotCommand returns the command that measures Gatehouse on a bank's own files.
func PilotCommand() cli.Command {
	var o pilotOptions
	return cli.Command{
		Name: "pilot", Args: "FILE", Summary: "judge past onboardings, and compare with their outcomes",
		Manual: `
Judges each row of a file of customers (CSV or xlsx) as a node would have on the day of
its onboarding. It needs no node and no network, and writes only into the --out folder:

  report.html  outcomes, agreement, reasons, groups, face matching and duplicates,
               without names, references, pictures or groups of fewer than ten
  rows.csv     each row's reference, outcome and reasons, or why it was not judged

The file needs the columns name, document_front and selfie. It may have reference,
birth_date, document_back, onboarded and outcome. Paths start at the file's folder, or
at --pictures, and cannot leave it. A row without a date is judged as of today.

FILE may also be a folder with one subfolder per person, which holds pictures named like
document.jpg, back.jpg and selfie.jpg.

After an interruption, the same command continues. It judges a row again if its data or
pictures have changed, and all rows if the rules or models have. Until the end, the
private file pilot.work holds names and face templates; delete it if you give up.

Examples:
  gatehouse pilot --example bank
  gatehouse pilot bank/customers.csv --by branch --accept-specimens`,
		Flags: func(fs *flag.FlagSet) {
			cli.DefineAcceptSpecimens(fs)
			fs.StringVar(&o.out, "out", "pilot", "write the results into this `DIR`")
			fs.StringVar(&o.rules, "rules", "", "decide by the rule set in this `FILE` (default: the built-in rules)")
			o.pilotInput.define(fs)
			fs.BoolVar(&o.example, "example", false, "draw invented customers into the new folder FILE, and judge nothing")
		},
		Run: o.run,
	}
}

type pilotOptions struct {
	pilotInput
	out, rules string
	example    bool
	isStarter  bool // the pack that has judged
}

func (o *pilotOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if o.example {
		return drawExample(ctx, c, args[0])
	}
	if err := pilot.CheckOutput(o.out); err != nil {
		return &cli.InputError{File: o.out, Err: err}
	}
	in, dir, err := o.readInput(ctx, c, args[0])
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	pictures, err := folder.Open(dir)
	if err != nil {
		return &cli.InputError{File: dir, Err: err}
	}
	defer pictures.Close()
	c.CUDA.Dir = filepath.Join(o.out, "pilot.cuda") // instead of the user's cache
	r, err := o.judge(ctx, c, pilot.Config{Input: in, Read: pictures.Read, Version: c.Build.Version, Out: o.out, Now: time.Now, Progress: showProgress(c)})
	if err != nil {
		if ctx.Err() != nil {
			c.Warn("run the same command to continue, or delete the face templates in " + filepath.Join(o.out, pilot.WorkFile))
		}
		return err
	}
	cli.Show(c, r, o.describe)
	return os.RemoveAll(c.CUDA.Dir)
}

func (o *pilotOptions) judge(ctx context.Context, c *cli.Call, config pilot.Config) (*pilot.Report, error) {
	acceptSpecimens, err := c.AcceptsSpecimens()
	if err != nil {
		return nil, err
	}
	var rules []byte
	if o.rules != "" {
		rules, err = cli.ReadText(o.rules, ruleset.MaxDocument)
		if err != nil {
			return nil, err
		}
	}
	if config.Engine, err = c.OpenEngine(); err != nil {
		return nil, err
	}
	defer config.Engine.Close()
	o.isStarter = config.Engine.Pack().IsStarter()
	warnOfStarter(c, config.Engine.Pack())
	if config.Rules, err = pilot.ReadRules(ctx, rules, &config.Engine.Pack().Calibration); err != nil {
		return nil, &cli.InputError{File: o.rules, Err: err}
	}
	config.Verifier = measurement.New(config.Engine, nil, time.Now)
	if acceptSpecimens {
		config.Verifier = config.Verifier.WithSpecimenWaiver()
	}
	return pilot.Run(ctx, config)
}

// showProgress prints less often than Call.Progress, because a pilot may run for days.
func showProgress(c *cli.Call) func(stage string, done, total int, left time.Duration) {
	const every = 10 * time.Second
	shown := time.Now()
	return func(stage string, done, total int, left time.Duration) {
		if time.Since(shown) < every {
			return
		}
		shown = time.Now()
		line := fmt.Sprintf("%s: %d/%d", stage, done, total)
		if left >= time.Second {
			line += fmt.Sprintf(", about %s left", left.Round(time.Second))
		}
		fmt.Fprintln(c.Err, line)
	}
}

func (o *pilotOptions) describe(r *pilot.Report) string {
	var w cli.Text
	w.Printf("Judged %d of %s", r.Judged, cli.Plural(r.Rows, "row"))
	if r.Resumed > 0 {
		w.Printf(", %d before the interruption", r.Resumed)
	}
	if r.Undated > 0 {
		w.Printf(", %d as of today for lack of a date", r.Undated)
	}
	if o.isStarter {
		w.Printf(", with the model pack starter")
	}
	w.Printf(".\n")
	writeTables(&w, r.Tables(), math.MaxInt)
	d := r.Duplicates
	w.Printf("\nFaces under several identities: %d, in %s of rows; expect %.1f false pairs.\n", d.Faces, cli.Plural(d.Pairs, "pair"), d.ExpectedFalse)
	w.Printf("%s: the report, without names\n", filepath.Join(o.out, pilot.PageFile))
	w.Printf("%s: each row, with its reference\n", filepath.Join(o.out, pilot.RowsFile))
	return w.String()
}
