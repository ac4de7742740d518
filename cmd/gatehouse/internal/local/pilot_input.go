package local

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/pilot"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// pilotInput holds the flags that say how the pilot's file is read.
type pilotInput struct {
	archive archive.Flags
	groupBy []string
}

func (o *pilotInput) define(fs *flag.FlagSet) {
	o.archive.Define(fs)
	cli.ListVar(fs, &o.groupBy, "by", "also show the rates by the column with this `HEADER`; may be repeated")
}

// readInput also returns the folder of the pictures.
func (o *pilotOptions) readInput(ctx context.Context, c *cli.Call, name string) (in *pilot.Input, dir string, err error) {
	if archive.IsFolder(name) {
		if err := o.checkUnset(name); err != nil {
			return nil, "", err
		}
		if in, err = pilot.FromFolder(name); err != nil {
			return nil, "", &cli.InputError{File: name, Err: err}
		}
		return in, name, nil
	}
	in, file, err := o.readFile(ctx, c, archive.Request{Name: name, Out: o.out, Draft: archive.IfNeeded})
	if err != nil {
		return nil, "", err
	}
	if !slices.ContainsFunc(file.Columns, func(column table.Column) bool { return column.Field == "onboarded" }) {
		c.Warn("there is no column onboarded, so documents that have expired since are rejected")
	}
	return in, file.Pictures, nil
}

// checkUnset refuses the flags for a folder.
func (o *pilotInput) checkUnset(dir string) error {
	if o.archive.IsSet() || len(o.groupBy) > 0 {
		return cli.Usagef("--by, --column, --mapping and --pictures need a file of customers, and %s is a folder", dir)
	}
	return nil
}

func (o *pilotInput) readFile(ctx context.Context, c *cli.Call, r archive.Request) (*pilot.Input, *archive.File, error) {
	in, file, err := o.readQuietly(ctx, r)
	if err == nil {
		warnOfFile(c, file)
	}
	return in, file, err
}

func (o *pilotInput) readQuietly(ctx context.Context, r archive.Request) (in *pilot.Input, file *archive.File, err error) {
	r.Pilot, r.GroupBy = true, o.groupBy
	r.Check = func(f *customerfile.File) (err error) {
		in, err = pilot.FromFile(f, time.Now())
		return err
	}
	if file, err = o.archive.Read(ctx, r); err != nil {
		return nil, nil, err
	}
	return in, file, nil
}

// warnOfFile says what would spoil the figures, before the models run for hours.
func warnOfFile(c *cli.Call, file *archive.File) {
	var ignored []string
	for _, column := range file.Columns {
		if column.Field == "" && column.Header != "" && column.Header != customerfile.ProblemColumn && !slices.Contains(file.Groups, column) {
			ignored = append(ignored, column.Header)
		}
	}
	if len(ignored) > 0 {
		c.Warn("ignored columns: " + cli.JoinCommas(ignored) + "; --column HEADER=FIELD reads one")
	}
	if len(file.Bad) > 0 {
		c.Warn(fmt.Sprintf("%s cannot be read, the first in line %d: %s", cli.Plural(len(file.Bad), "row"), file.Bad[0].Line, file.Bad[0].Problem))
	}
	c.Warn(file.Warnings...)
	if file.Mapping != "" {
		c.Warn(fmt.Sprintf("to settle that, edit %s, and repeat the command with --mapping %[1]s", file.Mapping))
	}
}
