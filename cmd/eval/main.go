// Command eval measures the engine's accuracy on the evaluation data, its speed and size on this machine,
// alone and in a serving node, and how other programs compare. make eval and make bench run it. Every figure
// is measured in the run that prints it. It must never hide a missed goal, nor print a figure that was not
// measured.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"gatehouse/cmd/eval/accuracy"
	"gatehouse/cmd/eval/audit"
	"gatehouse/cmd/eval/barcodes"
	"gatehouse/cmd/eval/challenge"
	"gatehouse/cmd/eval/clients"
	"gatehouse/cmd/eval/cluster"
	"gatehouse/cmd/eval/console"
	"gatehouse/cmd/eval/decisions"
	"gatehouse/cmd/eval/faces"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/gallery"
	"gatehouse/cmd/eval/gpu"
	"gatehouse/cmd/eval/growth"
	"gatehouse/cmd/eval/halfprecision"
	"gatehouse/cmd/eval/load"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/recovery"
	"gatehouse/cmd/eval/rotation"
	"gatehouse/cmd/eval/scale"
	"gatehouse/cmd/eval/screening"
	"gatehouse/cmd/eval/service"
	"gatehouse/cmd/eval/speed"
	"gatehouse/cmd/eval/statistics"
	"gatehouse/cmd/eval/summary"
	"gatehouse/cmd/eval/tiers"
)

const usage = `Usage: go run ./cmd/eval COMMAND [flags]

  accuracy   measure on the evaluation data; skipped where that is absent
  calibrate  fit the newest built-in pack's calibration anew, and write it into cmd/assets
  camera     verify real phone pictures of specimens and of their photocopies
  challenge  count the real people and the attacks that pass the liveness challenge
  chips      verify genuine, altered and foreign chips, and count those that get chip assurance
  decisions  verify honest customers, forgeries and attacks, and count the outcomes
  selfies    count the people, animals and covered faces that the selfie checks accept
  fp16       compare the results of half precision, emulated on the CPU, with the usual ones
  zones      read partly occluded and intact MRZs; half an hour
  barcodes   read PDF417 and QR symbols, beside zxing-cpp
  speed      measure time and memory, on pictures that it makes itself
  service    measure the built program as a node, on a disk
  gpu        count the CUDA provider's plans and memory over a stand-in; fails on a missed goal
  gallery    search for faces beside other programs; takes 7 GB of disk
  graph      the same with HNSW indexes, beside hnswlib, FAISS, usearch and coder/hnsw
  audit      fill an audit log, search, export, verify and forward it
  cluster    commit writes, beside etcd and rqlite; takes 1 GB of disk
  scale      start a node with a million sessions, join another to it, restore it; 60 GB
  spike      send a node ten times its normal load; five minutes
  soak       keep a node at its rated load, and watch its memory; two hours
  growth     compare time and memory at ten times the sessions, cases and list entries
  keys       replace the keys of 200,000 people
  tiers      simulate a year with a storage tier: how many bytes leave the nodes
  backup     kill a node and restore it: what is lost (RPO), how long it takes (RTO)
  console    decide cases in a browser, by keys alone; a queue of 100,000
  statistics load the report of a year with a million sessions in 200 branches
  clients    verify with generated clients of other languages; try the API's schema
  screening  look for invented persons on sanctions lists, however they are written
  peers      read the same passports with other programs

Run it at the root of the repository, after make assets. Tables come first, then
every figure on a line, also kept as build/figures/NAME:

  figure NAME VALUE UNIT goal OP VALUE met|missed|info|skipped:WHY

Exit codes: 0 done, even if goals are missed; 1 an error, or a test vector
that fails; 2 wrong usage.

Flags:
`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, args []string, out, errOut io.Writer) int {
	var f flags
	fs := f.set()
	help := func(to io.Writer) {
		fmt.Fprint(to, usage)
		fs.SetOutput(to)
		fs.PrintDefaults()
	}
	verbs := f.verbs()
	if len(args) > 0 && strings.Trim(args[0], "-") == "help" {
		help(out)
		return 0
	}
	if len(args) == 0 || verbs[args[0]] == nil {
		help(errOut)
		return 2
	}
	switch err := fs.Parse(args[1:]); {
	case errors.Is(err, flag.ErrHelp):
		help(out)
		return 0
	case err == nil && fs.NArg() > 0:
		err = fmt.Errorf("unexpected %q", fs.Arg(0))
		fallthrough
	case err != nil:
		fmt.Fprintf(errOut, "eval %s: %v; see 'eval help'\n", args[0], err)
		return 2
	}
	if f.doc != "" {
		if err := figure.CheckPage(f.doc, args[0]); err != nil {
			fmt.Fprintf(errOut, "eval %s: --doc: %v; see 'eval help'\n", args[0], err)
			return 2
		}
	}
	r := &figure.Report{Out: out, Progress: errOut, Dir: filepath.Join(figure.BuildDir, "figures")}
	err := verbs[args[0]](ctx, r)
	if e := r.Close(err == nil); err == nil {
		err = e
	}
	if err == nil && f.doc != "" && r.HasMeasurements() {
		err = updateDocs(r, f.doc, args[0])
	}
	switch {
	case errors.Is(err, figure.ErrUsage):
		fmt.Fprintf(errOut, "eval %s: %v; see 'eval help'\n", args[0], err)
		return 2
	case err != nil:
		fmt.Fprintf(errOut, "eval %s: %v\n", args[0], err)
		return 1
	}
	return 0
}

// updateDocs writes the tables of a run into page, and its figures into the data file beside it. The summaries and
// plots then follow from that file.
func updateDocs(r *figure.Report, page, command string) error {
	hardware, now := fmt.Sprintf("%d cores of %s", runtime.NumCPU(), machine.CPUModel()), time.Now()
	if err := r.UpdatePage(page, command, hardware, now); err != nil {
		return err
	}
	if err := r.UpdateData(filepath.Dir(page), command, hardware, now); err != nil {
		return err
	}
	return summary.Write(filepath.Dir(page))
}

// flags holds the flags of all commands.
type flags struct {
	data     string
	only     string
	doc      string
	fresh    bool
	verbose  bool
	binary   string
	quick    bool
	rows     int
	seed     uint64
	long     bool
	native   bool
	release  string
	failures string
	cluster  cluster.Options
	scale    scale.Options
	load     load.Options
}

func (f *flags) verbs() map[string]func(context.Context, *figure.Report) error {
	return map[string]func(context.Context, *figure.Report) error{
		"accuracy": func(ctx context.Context, r *figure.Report) error {
			return accuracy.Run(ctx, r, accuracy.Options{Data: f.data, Only: f.only, Doc: f.doc, Fresh: f.fresh, Verbose: f.verbose})
		},
		"calibrate": func(ctx context.Context, r *figure.Report) error {
			return faces.Calibrate(ctx, r, &faces.Corpus{Data: f.data, Fresh: f.fresh, Progress: r.Progress}, filepath.Join("cmd", "assets"))
		},
		"selfies": func(ctx context.Context, r *figure.Report) error {
			return faces.MeasureSelfies(ctx, r, f.data, f.verbose)
		},
		"camera": func(ctx context.Context, r *figure.Report) error {
			return decisions.RunCamera(ctx, r, decisions.Options{Data: f.data, Cases: f.rows, Failures: f.failures}, f.only == "tuning")
		},
		"challenge": func(ctx context.Context, r *figure.Report) error {
			return challenge.Run(ctx, r, challenge.Options{Data: f.data, Only: f.only, People: f.rows, Seed: f.seed, Verbose: f.verbose})
		},
		"chips": func(ctx context.Context, r *figure.Report) error {
			return decisions.RunChips(ctx, r, decisions.Options{Data: f.data, Cases: f.rows, Seed: f.seed, Failures: f.failures})
		},
		"decisions": func(ctx context.Context, r *figure.Report) error {
			return decisions.Run(ctx, r, decisions.Options{Data: f.data, Cases: f.rows, Seed: f.seed, Failures: f.failures,
				Only: f.only, Program: f.binary, Release: f.release})
		},
		"fp16": func(ctx context.Context, r *figure.Report) error { return halfprecision.Run(ctx, r, f.data, f.rows) },
		"zones": func(ctx context.Context, r *figure.Report) error {
			return accuracy.MRZs(ctx, r, accuracy.MRZOptions{Count: f.rows, Seed: int(f.seed), Quick: f.quick, Verbose: f.verbose})
		},
		"barcodes": func(ctx context.Context, r *figure.Report) error { return barcodes.Run(ctx, r, f.data) },
		"speed":    func(ctx context.Context, r *figure.Report) error { return speed.Run(ctx, r, f.binary, f.only) },
		"service": func(ctx context.Context, r *figure.Report) error {
			return service.Run(ctx, r, service.Options{Program: f.binary, Only: f.only, Quick: f.quick})
		},
		"gpu": func(ctx context.Context, r *figure.Report) error { return gpu.Run(ctx, r, f.rows) },
		"gallery": func(ctx context.Context, r *figure.Report) error {
			return gallery.Run(ctx, r, gallery.Options{Only: f.only, Rows: f.rows, Long: f.long, Quick: f.quick, Native: f.native})
		},
		"graph": func(ctx context.Context, r *figure.Report) error {
			return gallery.Graphs(ctx, r, gallery.Options{Rows: f.rows, Long: f.long, Quick: f.quick})
		},
		"audit": func(ctx context.Context, r *figure.Report) error {
			return audit.Run(ctx, r, audit.Options{Program: f.binary, Only: f.only, Events: f.rows, Long: f.long, Quick: f.quick})
		},
		"cluster": func(ctx context.Context, r *figure.Report) error {
			f.cluster.Quick = f.quick
			return cluster.Run(ctx, r, f.cluster)
		},
		"cluster-node": func(ctx context.Context, r *figure.Report) error { return cluster.ServeNode(ctx, os.Stdin, r.Out) },
		"scale": func(ctx context.Context, r *figure.Report) error {
			f.scale.Program, f.scale.Only = f.binary, f.only
			return scale.Run(ctx, r, f.scale)
		},
		"spike": func(ctx context.Context, r *figure.Report) error {
			f.load.Program = f.binary
			return load.Spike(ctx, r, f.load)
		},
		"soak": func(ctx context.Context, r *figure.Report) error {
			f.load.Program = f.binary
			return load.Soak(ctx, r, f.load)
		},
		"statistics": func(ctx context.Context, r *figure.Report) error { return statistics.Run(ctx, r, f.scale.Sessions) },
		"growth": func(ctx context.Context, r *figure.Report) error {
			return growth.Run(ctx, r, growth.Sessions, growth.Entries)
		},
		"tiers": func(ctx context.Context, r *figure.Report) error { return tiers.Run(ctx, r, f.rows) },
		"keys": func(ctx context.Context, r *figure.Report) error {
			return rotation.Run(ctx, r, rotation.Options{People: f.rows})
		},
		"backup": func(ctx context.Context, r *figure.Report) error {
			return recovery.Run(ctx, r, recovery.Options{Program: f.binary, Quick: f.quick})
		},
		"clients": func(ctx context.Context, r *figure.Report) error {
			return clients.Run(ctx, r, clients.Options{Program: f.binary, Only: f.only, Cases: f.rows})
		},
		"console": func(ctx context.Context, r *figure.Report) error {
			return console.Run(ctx, r, console.Options{Program: f.binary, Cases: f.rows, Quick: f.quick})
		},
		"screening": func(ctx context.Context, r *figure.Report) error {
			return screening.Run(ctx, r, screening.Options{Only: f.only, Data: f.data, Seed: f.seed, Quick: f.quick, Program: f.binary})
		},
		"peers": func(ctx context.Context, r *figure.Report) error { return accuracy.Peers(ctx, r, f.data) },
	}
}

func (f *flags) set() *flag.FlagSet {
	fs := flag.NewFlagSet("eval", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.StringVar(&f.data, "data", "../shared/data",
		"`DIR` with the evaluation data (accuracy, calibrate, camera, challenge, chips, decisions, fp16, peers, screening, selfies)")
	fs.StringVar(&f.only,
		"only", "", "this `PART` alone: of accuracy faces, mrz, print, liveness or trust; of service api, writes, uploads, start, webhooks, capacity, "+
			"saturation or neighbours; of gallery exact or ready; of audit append, search, bundle, proofs or forward; of clients python, "+
			"typescript, java, released or schema; of scale make, restart, join or restore; of screening import, recall, published, rates, speed, "+
			"again or million; of speed stages, peer, throughput, overhead, decoding or program; of challenge tuning, "+
			"the people on whom it may be tuned; of camera tuning, the designs that are otherwise left out; of decisions honest, untouched, "+
			"forgeries, attacks, scenes, liveness, specimens or cpu")
	fs.StringVar(&f.doc, "doc", "",
		"also write the tables into the command's section of this Markdown `FILE`, the figures into figures.txt beside it, and the summaries and plots")
	fs.BoolVar(&f.fresh, "fresh", false, "make all templates anew instead of using the kept ones")
	fs.BoolVar(&f.verbose, "verbose", false, "print every misread line beside its truth (accuracy, zones), or every step (challenge)")
	fs.StringVar(&f.binary, "binary", "./gatehouse",
		"the built `FILE` that is measured (decisions, speed, service, audit, scale, backup, clients, console, screening)")
	fs.BoolVar(&f.quick, "quick", false,
		"a shorter run, whose figures vary more (service, gallery, graph, cluster, zones, backup, console, screening), or a log of 100,000 events (audit)")
	fs.IntVar(&f.rows, "rows", 0,
		"search `N` rows instead of 100,000 and then 1,000,000 (gallery, graph), or fill a log of N events instead of 1,000,000 (audit), or hide "+
			"a part of N MRZs instead of 3,000 (zones), or try N cases of each operation as each role instead of 110 (clients), or fill the queue "+
			"with N cases instead of 100,000 (console), or have N people instead of 200,000 (keys), or verify N cases of each kind instead of 50 "+
			"drawn ones and all people and specimens (decisions) or 24 (chips), or take N people instead of all (challenge), or "+
			"compare N pictures of each data set instead of 100 (fp16), or make N verifications instead of 1,000 (gpu)")
	fs.Uint64Var(&f.seed, "seed", 0,
		"invent other persons, by `N` (screening), or begin with case N (chips, decisions, zones), or vary the simulation (challenge)")
	fs.StringVar(&f.release, "release", "", "an earlier release's program, a `FILE`, to compare CPU time with (decisions)")
	fs.StringVar(&f.failures, "failures", "", "save the pictures and results of wrong decisions in `DIR` (chips, decisions), or of all pictures (camera)")
	fs.BoolVar(&f.native, "native", false, "let both engines use all of the CPU's instructions instead of AVX2 alone (gallery)")
	fs.BoolVar(&f.long, "long", false, "all at 1,000,000 rows too: hours (gallery, graph); 10,000,000 events (audit)")
	fs.StringVar(&f.cluster.Dir, "dir", filepath.Join(figure.BuildDir, "bench-cluster"),
		"`DIR` for all data directories, on the disk that is to be measured (cluster)")
	fs.StringVar(&f.cluster.Etcd, "etcd", filepath.Join(figure.BuildDir, "bench", "etcdpeer"), "the built `FILE` of cmd/eval/peers (cluster)")
	fs.StringVar(&f.cluster.Rqlited, "rqlited", "", "rqlite's server, a `FILE`; else the one on PATH (cluster)")
	fs.IntVar(&f.cluster.Nodes, "nodes", cluster.Nodes, "`N` nodes of each, 3 or 1; goals are for 3 (cluster)")
	fs.IntVar(&f.scale.Sessions, "sessions", scale.Usual, "decide `N` sessions, each with a template (scale), or count them (statistics)")
	fs.DurationVar(&f.load.Duration, "duration", 0, "send the load for this `TIME` instead of five minutes (spike) or two hours (soak)")
	fs.Float64Var(&f.load.Rate, "rate", 0, "a normal load of `N` verifications a minute instead of one derived from the node's capacity (spike, soak)")
	fs.BoolVar(&f.scale.Keep, "keep", false, "leave the data directories for the next run, which adds what they lack (scale)")
	return fs
}
