package kyc

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/pack"
)

func GalleryCommands() []cli.Command {
	var o galleryOptions
	var search searchOptions
	return []cli.Command{{
		Name: "gallery search", Args: "FILE|--session SESSION --purpose WHY", Online: true, Summary: "search for a face among all enrolled faces",
		Manual:     searchManual,
		Flags:      search.define,
		Idempotent: true, OwnArgs: true, Run: search.run,
	}, {
		Name: "gallery stats", Online: true, Summary: "show the size, threshold and load of the face galleries",
		Manual: `
For each gallery, prints the number of faces, the threshold for a target false
positive identification rate (FPIR) of 0.01, the memory used, and the HNSW index with
its measured recall. Also prints the newest snapshot, and the current or most recent
background task.

Faces "of other models" were enrolled with a different model pack. They cannot be
compared, so verifications go to review as long as the gallery contains such faces.

Example:
  gatehouse gallery stats --json`,
		Run: cli.Method((*client.Client).Gallery, describeGallery),
	}, {
		Name: "gallery rebuild", Online: true, Summary: "rebuild the galleries, or the subjects' HNSW index",
		Manual: `
Rebuilds the galleries from the stored templates. The current galleries stay in use
until the new ones are ready. Use it if 'gallery verify' found a difference.

With --graph it builds the subjects' HNSW index instead, for 'gallery search --engine
graph', and enables it. Every node then keeps an index in memory, and builds it again
when needed, such as after a restart. --no-graph disables the index.

The node works in the background. The command waits for it and prints the progress
on stderr. With --no-wait or after Ctrl-C the node continues, and 'gallery stats'
shows the progress.

Example:
  gatehouse gallery rebuild --graph`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.graph, "graph", false, "build the subjects' HNSW index, and enable it on all nodes")
			fs.BoolVar(&o.noGraph, "no-graph", false, "also disable the HNSW index on all nodes")
			fs.BoolVar(&o.noWait, "no-wait", false, "do not wait for the task to finish")
		},
		Idempotent: true, Run: cli.Online(o.runRebuild, describeGallery),
	}, {
		Name: "gallery verify", Online: true, Summary: "check the galleries against the stored templates",
		Manual: `
Decrypts every stored template and compares it with the galleries in memory. This takes
tens of seconds for a million templates. The check and its result are logged in
the audit log. During a model migration, the galleries of both packs are checked.

Exit codes: 0 the galleries match the templates; 12 they differ: run 'gallery rebuild',
and keep the output for the investigation; other codes as for every command.

Example:
  gatehouse gallery verify --json`,
		Idempotent: true, Run: cli.Online(runGalleryVerify, describeGalleryReport),
	}}
}

type galleryOptions struct{ graph, noGraph, noWait bool }

func (o *galleryOptions) runRebuild(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Gallery, error) {
	if o.graph && o.noGraph {
		return nil, cli.Usagef("use either --graph or --no-graph")
	}
	rebuild := func(ctx context.Context) (*api.Gallery, error) {
		if o.noGraph {
			return n.RebuildGalleryWithoutGraph(ctx, c.Key)
		}
		return n.RebuildGallery(ctx, c.Key, o.graph)
	}
	if o.noWait {
		return rebuild(ctx)
	}
	return waitForRebuild(ctx, c, n, rebuild)
}

func runGalleryVerify(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.GalleryReport, error) {
	r, err := n.VerifyGallery(ctx, c.Key)
	if err == nil && !r.Ok {
		c.Exit = exitcode.History
	}
	return r, err
}

// The poll interval doubles from minPollInterval up to maxPollInterval: a rebuild takes under a second for
// few faces, and minutes for many.
const (
	minPollInterval = 50 * time.Millisecond
	maxPollInterval = 2 * time.Second
)

// waitForRebuild starts the gallery's background task, and polls until it has finished.
func waitForRebuild(ctx context.Context, c *cli.Call, n *client.Client, rebuild func(context.Context) (*api.Gallery, error)) (*api.Gallery, error) {
	start, shown, pause := time.Now(), -1, minPollInterval/2
	g, err := cli.Wait(ctx, rebuild, n.Gallery, func(g *api.Gallery) (time.Duration, bool) {
		t := g.Task
		busy := t != nil && t.Busy
		if busy && !c.JSON && t.Of > 0 && 10*t.Done/t.Of > shown {
			shown = 10 * t.Done / t.Of
			fmt.Fprintf(c.Err, "%s: %d of %d, %.0f/s\n", t.Name, t.Done, t.Of, float64(t.Done)/time.Since(start).Seconds())
		}
		pause = min(2*pause, maxPollInterval)
		return pause, busy
	})
	switch {
	case err != nil:
		return nil, err
	case g.Task == nil:
		return nil, errors.New("the node was restarted before the task finished; run the command again")
	case g.Task.Error != nil:
		return nil, fmt.Errorf("the %s failed: %s; the galleries are unchanged, see the node's log", g.Task.Name, *g.Task.Error)
	}
	return g, nil
}

func describeGallery(g *api.Gallery) string {
	var w cli.Text
	w.Printf("Galleries of %s\n", cli.OneLine(g.Model))
	for _, l := range []struct {
		name string
		of   *api.GalleryList
	}{{"subjects", &g.Subjects}, {"blocklist", &g.Blocklist}, {"applicants", g.Applicants}} {
		if l.of == nil {
			continue
		}
		locked := "may be swapped"
		if l.of.Locked {
			locked = "locked"
		}
		w.Fieldf(l.name, "%s, threshold %.4f (target FPIR 0.01), %s %s, %s", cli.Plural(l.of.Templates, "face"),
			l.of.Threshold, formatMiB(l.of.Bytes), locked, l.of.Kernel)
		fallback := cli.ValueOr(l.of.ComparedByOtherModel, 0)
		w.FieldIf(fallback > 0, "", "%s more: searched with the other pack of the migration", cli.Plural(fallback, "face"))
		if n := l.of.OtherModels - fallback; n > 0 {
			w.Fieldf("", "%s of other models: not compared", cli.Plural(n, "face"))
		}
		w.FieldIf(l.of.Removed > 0, "", "%s of removed faces, wiped but not yet compacted", cli.Plural(l.of.Removed, "place"))
		if r := l.of.Graph; r != nil {
			w.Fieldf("graph", "%s, recall %.4f, %s", cli.Plural(r.Templates, "face"), r.Recall, formatMiB(r.Bytes))
		}
	}
	if g.SnapshotIndex != nil {
		w.Fieldf("snapshot", "up to entry %d", *g.SnapshotIndex)
	}
	if t := g.GraphUpkeep; t != nil {
		w.Fieldf("index", "enabled on all nodes; upkeep on this node: %s", describeTask(t, "idle"))
	}
	if t := g.Task; t != nil {
		w.Fieldf("task", "%s: %s", t.Name, describeTask(t, "done"))
	}
	return w.String()
}

func describeTask(t *api.GalleryTask, finished string) string {
	if t.Busy {
		return fmt.Sprintf("%d of %d", t.Done, t.Of)
	}
	return cli.ValueOr(t.Error, finished)
}

func describeGalleryReport(r *api.GalleryReport) string {
	var w cli.Text
	w.Printf("templates  %d\n", r.Templates)
	if r.MigrationModel != nil {
		w.Printf("migration  the galleries of both packs were checked: %d in the active pack's, %d in the other's (%s)\n",
			r.Templates-r.OtherModels, cli.ValueOr(r.MigrationTemplates, 0), cli.OneLine(*r.MigrationModel))
	}
	fallback := cli.ValueOr(r.ComparedByOtherModel, 0)
	if fallback > 0 {
		w.Printf("           %s only in the other pack's, and searched with that pack\n", cli.Plural(fallback, "face"))
	}
	if n := r.OtherModels - fallback; n > 0 {
		w.Printf("others     %d belong to other models and are in no gallery\n", n)
	}
	if r.Ok {
		w.WriteString("the galleries match the templates exactly\n")
		return w.String()
	}
	w.Printf("FOUND      %d cannot be opened, %d are missing, %d are different, %d should not be there\n", r.Damaged, r.Missing, r.Different, r.Extra)
	w.PrintOptional("first      %s\n", r.First)
	if r.Damaged > 0 {
		w.WriteString("the state is damaged: stop the node and run 'gatehouse data check'\n")
	}
	if r.Missing+r.Different+r.Extra > 0 {
		w.WriteString("rebuild the galleries: gatehouse gallery rebuild\n")
	}
	return w.String()
}

func formatMiB(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }

const searchManual = `
Searches for a face among the tenant's subjects (approved customers) and on its
blocklist. With --list applicants, it searches recent applicants who were rejected or are in
review.

The command searches for the largest face in FILE. With --session, it searches for the
face of a decided session, and omits that session's own subject from the results. Only
faces at or above the similarity threshold are reported. The search and its purpose are
logged before the node answers.

FMR, the false match rate, is how often two different people are at least this similar.
FPIR, the false positive identification rate, is how often a search returns somebody
although the person is not enrolled. Every face in the list adds a chance of error:
among N faces, FPIR = 1 - (1 - FMR)^N. To keep the FPIR at the value of --fpir, the
threshold rises with the size of the list: an FPIR of 0.01 needs an FMR of about 1e-5
among a thousand faces, and 1e-8 among a million. A lower --fpir returns fewer wrong
people and misses more of the right ones. If the threshold is above the models'
calibrated range, the rates are extrapolated, and the output says so.

A search's FMR is between any two people, so it is lower than that of a 1:1 comparison,
which is between people of the same group and sex. gatehouse-default-1 keeps the
thresholds of earlier releases, so its estimated FPIR can differ from the target.

--engine exact compares every face and misses none. --engine graph compares only some of
the subjects, and is meant for very large galleries. Its output includes the recall: the
share of test searches in which the index found the most similar face. 'gallery rebuild
--graph' enables the HNSW index. A node that is still building it searches exactly, and
says so. Blocklist searches and verifications always use the exact engine.

A face that is erased or taken off the blocklist no longer appears in any search: it
is wiped from memory and from the snapshots on disk before the removal is confirmed.

Exits with 0 whether or not somebody was found.

Example:
  gatehouse gallery search selfie.jpg --purpose compliance
  gatehouse gallery search --session ses_06c2t0e6o1qk5f3b2a1s9d8f7g --list subjects --k 20 --purpose review --json`

// Limits of a search, as set by the API.
const (
	maxCandidates = 100
	maxFPIR       = 0.5
)

type searchOptions struct {
	query        client.FaceQuery
	list, engine string
	purpose      api.Purpose
}

func (s *searchOptions) define(fs *flag.FlagSet) {
	fs.StringVar(&s.query.Session, "session", "", "search for the face of this decided `SESSION`")
	fs.IntVar(&s.query.K, "k", 5, "return at most `N` candidates per list, 1 to 100")
	fs.Float64Var(&s.query.FPIR, "fpir", 0.01,
		"accepted false positive `RATE`: the share of searches for unenrolled people that may return a match, up to 0.5")
	fs.StringVar(&s.list, "list", "both", "search this `LIST`: subjects, blocklist, both or applicants")
	fs.StringVar(&s.engine, "engine", "exact", "search with this `ENGINE`: exact or graph")
	cli.DefinePurpose(fs, &s.purpose)
}

func (s *searchOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	q := s.query
	q.List, q.Engine = api.SearchList(s.list), api.SearchEngine(s.engine)
	switch {
	case q.K < 1 || q.K > maxCandidates:
		return cli.Usagef("--k must be 1 to %d, not %d", maxCandidates, q.K)
	case !(q.FPIR > 0 && q.FPIR <= maxFPIR):
		return cli.Usagef("--fpir must be above 0 and at most %g, not %g", maxFPIR, q.FPIR)
	case !q.List.Valid():
		return cli.Usagef("--list must be subjects, blocklist, both or applicants, not %q", s.list)
	case !q.Engine.Valid():
		return cli.Usagef("--engine must be exact or graph, not %q", s.engine)
	}
	if err := cmp.Or(checkProbeArgs(args, q.Session), cli.CheckPurpose(s.purpose)); err != nil {
		return err
	}
	done, err := openProbe(ctx, args, &q.Probe)
	if err != nil {
		return err
	}
	defer done()
	return cli.CallAndPrint(c, func(n *client.Client) (*api.FaceSearch, error) {
		return n.SearchFaces(ctx, c.Key, s.purpose, q)
	}, describeSearch)
}

// checkProbeArgs checks that exactly one face is given: a file or a session.
func checkProbeArgs(args []string, session string) error {
	if len(args) > 1 || (len(args) == 1) == (session != "") {
		return cli.Usagef("requires either FILE or --session SESSION")
	}
	return nil
}

// openProbe opens the picture file, if one is given.
func openProbe(ctx context.Context, args []string, p *client.Probe) (done func(), err error) {
	if len(args) == 0 {
		return func() {}, nil
	}
	p.Picture, done, err = openPicture(ctx, args[0])
	return done, err
}

func describeSearch(f *api.FaceSearch) string {
	var w cli.Text
	describeMatches(&w, "Subjects", f.Subjects)
	describeMatches(&w, "Blocklist", f.Blocklist)
	describeMatches(&w, "Applicants", f.Applicants)
	w.PrintOptional("Model: %s\n", f.Model)
	return w.String()
}

// describeMatches prints the search result for one list, or nothing if it was not searched.
func describeMatches(w *cli.Text, list string, m *api.FaceMatches) {
	if m == nil {
		return
	}
	among := cli.Plural(m.Compared, "face")
	if m.OtherModels > 0 {
		among += fmt.Sprintf("; %d of other models were not compared", m.OtherModels)
	}
	w.Printf("%s: %s, among %s\n", list, map[bool]string{true: "FOUND", false: "unknown"}[m.Outcome == api.SearchOutcomeFound], among)
	text := fmt.Sprintf("%.4f (FMR %.1e, %s)", m.Threshold, m.ThresholdFmr, pack.DescribeFPIR(m.ThresholdFmr, m.Compared, m.Fpir))
	if m.BeyondCalibration {
		text += ", beyond the calibrated range"
	}
	w.Field("threshold", text)
	engine := string(m.Engine)
	if m.Recall != nil {
		engine += fmt.Sprintf(", recall %.4f", *m.Recall)
	}
	if m.Engine == api.SearchEngineGraph {
		engine += " (approximate: it may miss a face)"
	}
	w.Field("engine", engine)
	for _, c := range m.Candidates {
		w.Printf("  %s  %s  similarity %.4f  FMR ≤ %.1e  FPIR ≤ %.1e\n", cli.OneLine(cli.ValueOr(c.Session, cli.ValueOr(c.Entry, ""))),
			cli.OneLine(c.Subject), c.Similarity, c.Fmr, c.Fpir)
		if c.Basis != nil {
			w.Printf("    found by %s, threshold %.4f\n", cli.OneLine(string(*c.Basis)), cli.ValueOr(c.Threshold, 0))
		}
	}
}
