// Command chaos repeatedly kills the real binary at random moments and at named points, injects faults into
// the machines of a three-node cluster, and prints what was lost. 'make chaos' runs it. It must never count a
// kill or a round whose outcome was not checked.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gatehouse/cmd/internal/process"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
		os.Exit(1)
	}
}

// settings holds a run's options and the state that its scenarios share.
type settings struct {
	binary, samples, dir, figures string
	kills, rounds, minutes        int
	sessions, visits              int
	nemesis, doc, releases        string
	brief                         bool
	seed                          uint64
	document, selfie, specimen    []byte
}

func run(ctx context.Context) error {
	var s settings
	flag.StringVar(&s.binary, "binary", "./gatehouse", "the `FILE` that 'make' builds; three builds its own")
	flag.StringVar(&s.samples, "samples", "build/assets/samples", "portraits in this `DIR`")
	flag.StringVar(&s.dir, "keep", "build/chaos", "run in a new directory in this `DIR`, on a real disk; one of a failed run is kept")
	flag.StringVar(&s.figures, "figures", "build/figures", "keep the figures in this `DIR`")
	flag.IntVar(&s.kills, "kills", 200, "kill `N` times under load")
	flag.Uint64Var(&s.seed, "seed", uint64(time.Now().UnixNano()), "`N` chooses the moments and the load")
	flag.IntVar(&s.rounds, "rounds", 0, "three: at most `N` rounds (default 0: as many as there is time for)")
	flag.IntVar(&s.minutes, "minutes", 20, "three: repeat no fault after `N` minutes")
	flag.StringVar(&s.nemesis, "nemesis", "", "three: only these `NAMES`, with commas")
	flag.BoolVar(&s.brief, "brief", false, "three: shorter faults under less load, for many rounds or a busy machine")
	flag.IntVar(&s.sessions, "sessions", 100_000, "standby: the cluster holds `N` sessions")
	flag.IntVar(&s.visits, "visits", 1, "standby: each customer has `N` of the sessions, and only the first keeps pictures, which are slow to copy")
	flag.StringVar(&s.doc, "doc", "", "three, standby: write what was found into this `FILE`")
	flag.StringVar(&s.releases, "releases", "build/field",
		"field, peers, release, container: the packages are in `DIR`/before, DIR/now and DIR/next; the servers' systems are made there too")
	flag.Parse()
	what := flag.Arg(0)
	if what != "" { // flags may also follow the subcommand
		if err := flag.CommandLine.Parse(flag.Args()[1:]); err != nil {
			return err
		}
	}
	measure := map[string]func(context.Context, *figures) error{
		"":          s.scenarios,
		"cluster":   s.cluster,
		"failover":  s.failover,
		"three":     s.three,
		"standby":   s.standby,
		"field":     s.onServers((*trial).tryInstall),
		"peers":     s.onServers((*trial).tryPeers),
		"release":   s.onServers((*trial).tryRelease),
		"container": s.inContainers,
	}[what]
	if measure == nil || flag.NArg() > 0 || s.kills < 1 || s.rounds < 0 || s.minutes < 1 || s.sessions < 1 || s.visits < 1 || s.sessions%s.visits != 0 {
		return errors.New("usage: go run ./cmd/chaos [--kills N] [--seed N] [--keep DIR] [cluster|failover|field|peers|release|container [--releases DIR]|" +
			"three [--rounds N] [--minutes N] [--nemesis NAMES] [--brief] [--doc FILE]|standby [--sessions N] [--visits N] [--doc FILE]]")
	}
	for _, path := range []*string{&s.binary, &s.dir} {
		var err error
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(s.dir, "run-")
	if err != nil {
		return err
	}
	s.dir = dir
	if what == "three" {
		s.binary = filepath.Join(dir, "gatehouse")
		if err := buildWithKillpoints(ctx, s.binary); err != nil {
			return err
		}
	}
	if err := s.pictures(ctx); err != nil {
		return err
	}
	again := "" // how the run is repeated
	if what == "" || what == "three" {
		fmt.Printf("chaos: seed %d, in %s\n", s.seed, s.dir)
		again = "; " + strings.TrimSpace(fmt.Sprint(what, " --seed ", s.seed, " runs it again"))
	}
	f := &figures{dir: s.figures}
	switch err := errors.Join(measure(ctx, f), f.err); {
	case err == nil:
		return os.RemoveAll(s.dir)
	case ctx.Err() != nil && again == "": // interrupted: nothing to inspect
		return errors.Join(ctx.Err(), os.RemoveAll(s.dir))
	default:
		return fmt.Errorf("%w\nkept in %s%s", err, s.dir, again)
	}
}

// stopwatch returns a function that prints progress after the seconds since now, in a column of the given width.
func stopwatch(width int) func(format string, args ...any) {
	began := time.Now()
	return func(format string, args ...any) {
		fmt.Printf("%*.1f s  %s\n", width, time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
}

// prefixed returns a function that prints progress after the name of a scenario.
func prefixed(name string) func(format string, args ...any) {
	return func(format string, args ...any) { fmt.Printf(name+": "+format+"\n", args...) }
}

// pictures creates a specimen document and a selfie from two pictures of one person, and the specimen that a
// test tenant approves.
func (s *settings) pictures(ctx context.Context) error {
	file := filepath.Join(s.dir, "passport.jpg")
	if err := process.Run(ctx, nil, s.binary, "specimen", "--portrait", filepath.Join(s.samples, "obama.jpg"), "--seed", "1", "--out", file); err != nil {
		return fmt.Errorf("%w; build it with make, or name it with --binary", err)
	}
	if err := process.Run(ctx, nil, s.binary, "specimen", "test", "approved", "--out", s.dir); err != nil {
		return err
	}
	var errs [3]error
	s.document, errs[0] = os.ReadFile(file)
	s.specimen, errs[1] = os.ReadFile(filepath.Join(s.dir, "approved.jpg"))
	s.selfie, errs[2] = os.ReadFile(filepath.Join(s.samples, "obama2.jpg"))
	return errors.Join(errs[:]...)
}
