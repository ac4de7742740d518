package local

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/appliance/workstation/pilot"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/pack"
)

// PilotCommand returns the command that measures Gatehouse on a bank's own files.
func PilotCommand() cli.Command {
	var o pilotOptions
	return cli.Command{
		Name: "pilot", Args: "FILE", Summary: "judge past onboardings, and compare with their outcomes",
		Manual: `
Judges each row of a file of customers (CSV or xlsx) as a node would have on the day of
its onboarding. It needs no node and no network, and writes only into the --out folder:

  private-report.html  what Gatehouse would do with those whom you approved, and with
                       those whom you rejected; reasons, groups, matching, duplicates
  report.html          the same to pass on: no names, and no group of fewer than ten
  rows.csv             each row's reference, outcome and reasons, or why it was not judged

The file needs the columns name and document_front. It may have selfie, reference,
birth_date, document_back, onboarded and outcome. Paths start at the file's folder, or
at --pictures, and cannot leave it. A row without a date is judged as of today. A row
without a selfie is judged as a document check, and counted apart. A PDF or TIFF of up
to 20 pages is searched for its identity document.

FILE may also be a folder with one subfolder per person, which holds pictures named like
document.jpg, back.jpg and selfie.jpg.

--settings takes what 'gatehouse settings show' prints. Thresholds, documents, layouts
and the minimum age apply. So do proofs: a registry is taken to confirm every card, and a
signed code needs --trust. The report names the settings that need more than pictures.

After an interruption, the same command continues. It judges a row again if its data or
pictures have changed, and all rows if the rules, settings or models have. Until the end,
the private file pilot.work holds names and face templates; delete it if you give up.

Examples:
  gatehouse pilot --example bank
  gatehouse pilot bank/customers.csv --by branch --accept-specimens`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "pilot", "write the results into this `DIR`")
			o.definePolicy(fs)
			o.pilotInput.define(fs)
			o.trusted.define(fs)
			fs.BoolVar(&o.example, "example", false, "draw invented customers into the new folder FILE, and judge nothing")
		},
		Run: o.run,
	}
}

type pilotOptions struct {
	pilotInput
	trusted              trustFlags
	out, rules, settings string
	example              bool
}

// definePolicy defines the flags that say how a customer is judged.
func (o *pilotOptions) definePolicy(fs *flag.FlagSet) {
	cli.DefineAcceptSpecimens(fs)
	fs.StringVar(&o.rules, "rules", "", "decide by the rule set in this `FILE` (default: the built-in rules)")
	fs.StringVar(&o.settings, "settings", "", "decide by the tenant's settings in this `FILE` (default: the built-in ones)")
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
	if err := o.prepare(ctx, c, &config, c.OpenEngine); err != nil {
		return nil, err
	}
	defer config.Engine.Close()
	return pilot.Run(ctx, config)
}

// prepare gives config its engine, which the caller must close, and its rules and verifier. It reads the files first, because
// opening an engine with a GPU takes long.
func (o *pilotOptions) prepare(ctx context.Context, c *cli.Call, config *pilot.Config, open func(context.Context) (*engine.Engine, error)) (err error) {
	acceptSpecimens, err := c.AcceptsSpecimens()
	if err != nil {
		return err
	}
	rules, err := readPolicyFile(o.rules)
	if err != nil {
		return err
	}
	settingsText, err := readPolicyFile(o.settings)
	if err != nil {
		return err
	}
	trusted, err := o.trusted.load(ctx)
	if err != nil {
		return err
	}

	if config.Engine, err = open(ctx); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = config.Engine.Close() // The first error says more.
		}
	}()
	warnOfStarter(c, config.Engine.Pack())
	calibration := &config.Engine.Pack().Calibration
	settings, err := pilot.ReadSettings(settingsText, calibration)
	if err != nil {
		return &cli.InputError{File: o.settings, Err: err}
	}
	if config.Rules, err = pilot.ReadRules(ctx, rules, settings.WithTrust(trusted), calibration); err != nil {
		return &cli.InputError{File: o.rules, Err: err}
	}
	config.Verifier = measurement.New(config.Engine, nil, time.Now)
	if acceptSpecimens {
		config.Verifier = config.Verifier.WithSpecimenWaiver()
	}
	return nil
}

// readPolicyFile returns nil only if no file is named, so that an empty one is refused.
func readPolicyFile(name string) ([]byte, error) {
	if name == "" {
		return nil, nil
	}
	text, err := cli.ReadText(name, ruleset.MaxDocument)
	return append([]byte{}, text...), err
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
	w.Printf(", with the model pack %s.\n", r.Pack)
	w.Printf("The pilot assumes that somebody vouches for every selfie.\n")
	if r.Pack == pack.StarterID {
		w.Printf("The pack's liveness check fails about a third of honest selfies, so repeat the pilot with a release.\n")
	}
	if s := r.Settings; s.SHA256 != "" {
		w.Printf("Settings that applied: %s.\n", cmp.Or(strings.Join(s.Applied, ", "), "none"))
		if len(s.NotApplicable) > 0 {
			w.Printf("Settings that cannot apply to old pictures: %s.\n", strings.Join(s.NotApplicable, ", "))
		}
		if len(s.AssumedRegistries) > 0 {
			w.Printf("No registry was asked. The pilot assumes that %s confirms every card, so its approvals are an upper bound.\n",
				strings.Join(s.AssumedRegistries, " or "))
		}
	}
	if r.LacksRejected() {
		w.Printf("Nobody whom you rejected was judged, so this does not show what Gatehouse would miss.\n")
	}
	writeTables(&w, r.Tables(), math.MaxInt)
	w.Printf("\n")
	if d := r.Duplicates; d.Searched > 0 {
		w.Printf("Faces under several identities: %d, in %s of rows; expect %.1f false pairs.\n", d.Faces, cli.Plural(d.Pairs, "pair"), d.ExpectedFalse)
	}
	w.Printf("%s: the complete report; keep it in the bank\n", filepath.Join(o.out, pilot.PrivatePageFile))
	w.Printf("%s: the report to pass on, without names or small groups\n", filepath.Join(o.out, pilot.PageFile))
	w.Printf("%s: each row, with its reference\n", filepath.Join(o.out, pilot.RowsFile))
	return w.String()
}
