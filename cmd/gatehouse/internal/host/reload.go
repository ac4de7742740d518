package host

import (
	"cmp"
	"context"
	"flag"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"

	"gatehouse/appliance"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// reloader applies changes of the workers and devices in a configuration file to a running node. It applies only what
// has changed in the file, so that the SIGHUP of a log rotation does not undo a 'cluster resize'.
type reloader struct {
	file    string
	given   map[string]bool // flags of the command line, which override the file
	workers int             // as last applied
	device  string
}

// newReloader must be called before the file's settings are added to flags.
func newReloader(file string, flags *flag.FlagSet) *reloader {
	r := &reloader{file: file, given: map[string]bool{}}
	flags.Visit(func(f *flag.Flag) { r.given[f.Name] = true })
	return r
}

// run reloads the file at each signal until ctx is done.
func (r *reloader) run(ctx context.Context, signals <-chan os.Signal, n *appliance.Node, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-signals:
		}
		change, err := r.readChange()
		if err == nil && change.Workers == 0 && change.Devices == nil {
			log.Info("SIGHUP is ignored: 'workers' and 'device' have not changed in a configuration file, or a flag overrides them. Changed " +
				"certificates and moved log files are noticed without it; other settings need a restart")
			continue
		}
		if err == nil {
			err = n.Reconfigure(ctx, change)
		}
		if err != nil {
			log.Error("the configuration was not reloaded; the node runs as before", "error", err)
			continue
		}
		r.workers, r.device = cmp.Or(change.Workers, r.workers), cmp.Or(strings.Join(change.Devices, ","), r.device)
	}
}

// readChange returns the settings that differ from those last applied.
func (r *reloader) readChange() (change membership.Capacity, err error) {
	if r.file == "" {
		return change, nil
	}
	now := &cli.Call{}
	flags := (&cli.Command{Name: "run"}).FlagSet(now)
	(&runFlags{call: now}).define(flags)
	if _, bad := readSettings(r.file, flags); slices.ContainsFunc(bad.mistakes, func(m mistake) bool { return !m.suspect }) {
		return change, bad.sortedOrNil()
	}
	if workers := cmp.Or(now.Workers, runtime.NumCPU()); workers != r.workers && !r.given["workers"] {
		change.Workers = workers
	}
	if now.Device != r.device && !r.given["device"] {
		change.Devices = strings.Split(now.Device, ",")
	}
	return change, nil
}
