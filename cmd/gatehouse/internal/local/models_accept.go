package local

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/appliance/workstation/acceptance"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/appliance/workstation/pilot"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/disk"
)

// acceptOptions holds the flags of the acceptance test of 'models verify'. It reads and judges customers as the pilot does.
type acceptOptions struct {
	pilot             pilotOptions
	report, customers string
	duration          time.Duration
}

func (o *acceptOptions) define(fs *flag.FlagSet) {
	fs.StringVar(&o.report, "report", "", "test the GPUs under load, and write the result to this HTML `FILE`")
	fs.StringVar(&o.customers, "customers", "", "test with the pictures of this `FILE|DIR`, as 'gatehouse pilot' reads it (default: invented customers)")
	fs.DurationVar(&o.duration, "duration", 5*time.Minute, "keep each device under load for this `TIME`")
	o.pilot.archive.Define(fs)
	o.pilot.definePolicy(fs)
}

// check refuses what would otherwise fail, or be found without effect, only after many minutes.
func (o *acceptOptions) check(c *cli.Call) error {
	if o.report == "" {
		for _, name := range []string{"report", "customers", "duration", "pictures", "mapping", "column", "encoding",
			"rules", "settings", cli.AcceptSpecimensFlag} {
			if c.IsSet(name) {
				return cli.Usagef("--%s is for the test under load, which needs --report FILE", name)
			}
		}
		return nil
	}
	if o.duration <= 0 {
		return cli.Usagef("--duration must be positive, such as 5m")
	}
	if o.pilot.archive.IsSet() && (o.customers == "" || archive.IsFolder(o.customers)) {
		return cli.Usagef("--column, --mapping and --pictures need --customers with a file of customers")
	}
	if _, err := os.Lstat(o.report); err == nil {
		return cli.Refusef(o.report, "it exists already; name a new file for the report")
	}
	probe, err := o.makeScratch()
	if err != nil {
		return err
	}
	return os.Remove(probe)
}

// makeScratch makes a folder beside the report, because a container may have no other place to write.
func (o *acceptOptions) makeScratch() (string, error) {
	dir, err := os.MkdirTemp(filepath.Dir(o.report), ".gatehouse-")
	if err != nil {
		return "", cli.Refusef(o.report, "cannot write into its folder; name a file in one that exists and is writable")
	}
	return dir, nil
}

// readCustomers returns the rows of a file or folder, and the folder of their pictures.
func (o *acceptOptions) readCustomers(ctx context.Context, name string) (in *pilot.Input, dir string, err error) {
	if archive.IsFolder(name) {
		if in, err = pilot.FromFolder(name); err != nil {
			return nil, "", &cli.InputError{File: name, Err: err}
		}
		return in, name, nil
	}
	in, file, err := o.pilot.readQuietly(ctx, archive.Request{Name: name})
	if err != nil {
		return nil, "", err
	}
	return in, file.Pictures, nil
}

// test runs the acceptance test and writes its page. If c has no customers, it draws some. dir is the folder of their pictures.
func (o *acceptOptions) test(ctx context.Context, call *cli.Call, c acceptance.Config, dir string) (_ *acceptance.Report, err error) {
	if c.IsExample = c.Pilot.Input == nil; c.IsExample {
		if dir, err = o.makeScratch(); err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		if err := writeExample(ctx, c.Pilot.Engine, dir); err != nil {
			return nil, err
		}
		if c.Pilot.Input, _, err = o.readCustomers(ctx, filepath.Join(dir, pilot.ExampleFile)); err != nil {
			return nil, err
		}
		c.Pilot.Verifier = c.Pilot.Verifier.WithSpecimenWaiver()
	}
	pictures, err := folder.Open(dir)
	if err != nil {
		return nil, &cli.InputError{File: dir, Err: err}
	}
	defer pictures.Close()

	c.Pilot.Read = pictures.Read
	c.Pilot.Version = call.Build.Version
	c.Pilot.Now = time.Now
	c.Duration = o.duration
	c.Progress = func(step string) { fmt.Fprintln(call.Err, step) }
	r, err := acceptance.Test(ctx, c)
	if err != nil {
		return nil, err
	}
	page, err := r.HTML()
	if err != nil {
		return nil, err
	}
	return r, disk.WriteFile(o.report, page, 0o644)
}

func (o *acceptOptions) describe(r *acceptance.Report) string {
	var w cli.Text
	writeTables(&w, r.Tables(), math.MaxInt)
	w.Printf("\n%s\n", strings.Join(r.Summary(), "\n"))
	for _, run := range r.Runs {
		if run.Changes != nil && len(run.Changes.Rows) > 0 {
			w.Printf("Rows whose decision or fields changed on %s: %s\n", run.Devices, strings.Trim(fmt.Sprint(run.Changes.Rows), "[]"))
		}
	}
	verdict := "passed"
	if len(r.Problems) > 0 {
		verdict = "FAILED"
	}
	w.Printf("The test has %s. %s is its report, without personal data.\n", verdict, o.report)
	return w.String()
}
