package host

import (
	"cmp"
	"context"
	"flag"
	"log/slog"
	"os"
	"strings"

	"gatehouse/appliance"
	"gatehouse/appliance/ops/membership"
	"gatehouse/engine/cgroup"
)

// reloader applies changes of the workers and devices in a configuration file to a running node. It applies only what
// has changed in the file, so that the SIGHUP of a log rotation does not undo a 'cluster resize'.
type reloader struct {
	file    string
	given   map[string][]string // flags of the command line, which override the file
	workers int                 // as last applied
	device  string
}

// newReloader must be called before the file's settings are added to flags.
func newReloader(file string, flags *flag.FlagSet) *reloader {
	r := &reloader{file: file, given: map[string][]string{}}
	flags.Visit(func(f *flag.Flag) {
		if r.given[f.Name] = flagValues(f); r.given[f.Name] == nil {
			r.given[f.Name] = []string{""}
		}
	})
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

// readChange returns the settings that differ from those last applied. It refuses a file in which 'config check'
// would find a mistake without looking at the server.
func (r *reloader) readChange() (change membership.Capacity, err error) {
	if r.file == "" {
		return change, nil
	}
	now := newRunFlags()
	for name, values := range r.given {
		for _, v := range values {
			if err := now.flags.Set(name, v); err != nil {
				return change, err
			}
		}
	}
	now.file, now.strict = r.file, true
	if _, err := now.loadSettings(); err != nil {
		return change, err
	}
	if workers := cmp.Or(now.call.Workers, cgroup.Cores()); workers != r.workers {
		change.Workers = workers
	}
	if now.call.Device != r.device {
		change.Devices = strings.Split(now.call.Device, ",")
	}
	return change, nil
}
