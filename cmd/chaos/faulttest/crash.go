package faulttest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/history"
	"gatehouse/cmd/internal/process"
)

const (
	// underLoad is the longest time from the start of the load to a kill: several state commits (one per 100
	// ms) and about one verification. One kill in three comes up to four times later, so that a busy machine
	// also has decisions to lose.
	underLoad   = 600 * time.Millisecond
	late        = 3
	timesAsLate = 4
	// One kill in five comes at startup, while the state is read, the log is replayed and the models are
	// loaded. One in ten comes while the node is sealed and unsealed.
	atStart     = 5
	sealing     = 10
	beforeServe = 1500 * time.Millisecond
	// stopEvery is the number of kills between graceful stops, at which everything is checked.
	stopEvery = 10
	// One in checkEvery killed nodes is checked offline before it is restarted.
	checkEvery = 3
	// A check of the small directory takes about this long.
	cutCheck = 100 * time.Millisecond
	// lastTime is how long the sessions that are open after the last kill may take, on a busy machine.
	lastTime = 5 * time.Minute
)

// CrashReport is the result of a run on a single node.
type CrashReport struct {
	Tally
	Kills                                   int
	Sessions, Evidence, Decisions, Erasures int // acknowledged
	Restarts                                []time.Duration
	Broken                                  Violations

	mu sync.Mutex
}

func (r *CrashReport) broken(kind ViolationKind, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Broken = append(r.Broken, Violation{kind, fmt.Sprintf("after kill %d: ", r.Kills) + fmt.Sprintf(format, args...)})
}

// Restart returns a quantile (0.5, 0.99) of the restart times.
func (r *CrashReport) Restart(share float64) time.Duration {
	if len(r.Restarts) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(r.Restarts))[int(share*float64(len(r.Restarts)-1)+0.5)]
}

// stop shuts a node down gracefully, after which 'data check' must find nothing. It returns the check's notes.
func (r *CrashReport) stop(ctx context.Context, p process.Program, n *process.Node, prefix string) (notes []string, err error) {
	if err := n.Stop(); err != nil {
		r.broken(Damage, "%s%v", prefix, err)
	}
	return checkData(ctx, p, prefix, r.broken)
}

// program returns the program of a single node with its data in dir, and its log in the run's directory.
func (c Config) program(dir string, flags ...string) process.Program {
	return process.Program{Binary: c.Binary, Data: filepath.Join(dir, "data"), LogFile: filepath.Join(c.Dir, "node.log"), Flags: flags}
}

// setUpBranch sets a new node up, and returns the keys of its administrator and of a branch.
func setUpBranch(ctx context.Context, n *process.Node) (adminKey, branchKey string, err error) {
	if adminKey, err = n.SetUp(ctx); err != nil {
		return "", "", err
	}
	admin, err := n.Client(adminKey)
	if err != nil {
		return "", "", err
	}
	made, err := process.CreateClient(ctx, admin, "branch", api.RoleOperator, api.RoleCompliance, api.RoleAuditor)
	if err != nil {
		return "", "", err
	}
	return adminKey, *made.Key, nil
}

// crashes is a run of Crashes in progress.
type crashes struct {
	*checker
	report              *CrashReport
	random              *rand.Rand
	workers             []*worker
	adminKey, branchKey string
	node                *process.Node // the latest process
	timeline            *slog.Logger
}

// Crashes kills a node c.Kills times, or until a guarantee is violated. c.Dir gets its data, its log, the history
// and a timeline. An error means that the run could not continue; violations are in the report.
func Crashes(ctx context.Context, c Config) (_ *CrashReport, err error) {
	if c.Kills < 1 || len(c.Document) < 2 || len(c.Selfie) < 2 {
		return nil, errors.New("a run needs kills and two pictures")
	}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	timeline, err := os.Create(filepath.Join(c.Dir, "timeline.jsonl"))
	if err != nil {
		return nil, err
	}
	defer timeline.Close()
	r := &crashes{report: &CrashReport{}, random: rand.New(rand.NewPCG(c.Seed, 0)), timeline: slog.New(slog.NewJSONHandler(timeline, nil))}
	if r.checker, err = newChecker(c, &r.report.Tally, r.report.broken, isBusy); err != nil {
		return nil, err
	}
	r.auditor, r.workers = &auditor{}, r.hire(4, 2) // with two open sessions, a verification never runs alone
	err = r.run(ctx)
	if r.node != nil {
		r.node.Kill()
	}
	r.sum()
	return r.report, errors.Join(err, r.ops.Close())
}

func (r *crashes) run(ctx context.Context) (err error) {
	if err := r.start(ctx); err != nil {
		return err
	}
	if r.adminKey, r.branchKey, err = setUpBranch(ctx, r.node); err != nil {
		return err
	}
	if err := r.connect(); err != nil {
		return err
	}
	if err := r.trustKeys(ctx); err != nil {
		return err
	}
	for r.report.Kills < r.Kills {
		if err := r.kill(ctx); err != nil {
			return err
		}
		if err := r.restart(ctx, r.report.Kills == r.Kills || r.report.Kills%stopEvery == 0); err != nil {
			return err
		}
		if r.Progress != nil {
			r.Progress(r.report)
		}
		if len(r.report.Broken) > 0 { // leave the directory unchanged for inspection
			return nil
		}
	}
	return r.finish(ctx)
}

func (r *crashes) start(ctx context.Context) (err error) {
	if r.node, err = r.program(r.Dir).Start(ctx); err == nil {
		r.timeline.Info("started", "took", r.node.Took.String())
	}
	return err
}

// connect gives everybody a client of the node's present port.
func (r *crashes) connect() error {
	branch, err1 := r.node.Client(r.branchKey)
	admin, err2 := r.node.Client(r.adminKey)
	r.targets = []target{{"the node", branch, admin}}
	err := errors.Join(err1, err2)
	for _, w := range r.workers {
		own, failed := r.node.Client(r.branchKey)
		w.clients, err = []*client.Client{own}, errors.Join(err, failed)
	}
	return err
}

// kill kills the node once, and now and then checks its directory before it has run again.
func (r *crashes) kill(ctx context.Context) (err error) {
	// On a busy machine, the load may get no response before the kill. With this session, there is always something to lose.
	key := fmt.Sprintf("before-kill-%d", r.report.Kills+1)
	if err := process.Await(ctx, "the session "+key, recoveryTime, func(ctx context.Context) error {
		_, err := r.create(ctx, r.targets[0].branch, checkerClient, key)
		return err
	}); err != nil {
		return err
	}

	p := r.program(r.Dir)
	where, window := "load", underLoad
	loading, cancel := context.WithCancel(ctx)
	defer cancel()
	var load sync.WaitGroup
	if r.report.Kills%atStart == atStart-1 {
		where, window = "start", beforeServe
		r.node.Kill() // the node is idle, so this kill is not counted
		if r.node, err = p.Begin(); err != nil {
			return err
		}
	} else {
		for _, w := range r.workers {
			load.Go(func() { w.run(loading, func() bool { return false }) })
		}
		if r.report.Kills%sealing == 1 {
			where = "sealing"
			load.Go(func() { r.sealAndUnseal(loading) })
		}
		if r.random.IntN(late) == 0 {
			window *= timesAsLate
		}
	}
	after := time.Duration(r.random.Int64N(int64(window)))
	process.Sleep(ctx, after)
	r.node.Kill()
	cancel()
	load.Wait()
	r.report.Kills++
	r.timeline.Info("killed", "kill", r.report.Kills, "where", where, "after", after.String())
	if ctx.Err() != nil || r.report.Kills%checkEvery != 0 {
		return ctx.Err()
	}
	cut, cancel := context.WithTimeout(ctx, time.Duration(r.random.Int64N(int64(cutCheck))))
	defer cancel()
	_, _ = p.Check(cut) // a killed check must leave nothing behind either
	// Right after a kill the newest entries may be only in the Raft log, which yields a note.
	notes, err := checkData(ctx, p, "", r.found)
	r.timeline.Info("data check", "notes", len(notes))
	return err
}

// sealAndUnseal repeatedly seals the node and unseals it with the key file.
func (r *crashes) sealAndUnseal(ctx context.Context) {
	admin := r.targets[0].admin
	for err := error(nil); err == nil && process.Sleep(ctx, 50*time.Millisecond); {
		if _, err = admin.Seal(ctx); err == nil {
			_, err = admin.Unseal(ctx, api.UnsealRequest{File: new(true)})
		}
		if Status(err) != 0 {
			r.found(Refused, "sealing was refused with %d: %v", Status(err), err)
		}
	}
}

// restart starts the node again and checks it. If whole is set, it also stops the node gracefully in between.
func (r *crashes) restart(ctx context.Context, whole bool) error {
	if err := r.start(ctx); err != nil {
		return err
	}
	r.report.Restarts = append(r.report.Restarts, r.node.Took)
	if whole {
		if err := r.stop(ctx); err != nil {
			return err
		}
		if err := r.start(ctx); err != nil {
			return err
		}
	}
	if err := r.connect(); err != nil {
		return err
	}
	if err := r.check(ctx, whole); err != nil {
		return fmt.Errorf("checking after kill %d: %w", r.report.Kills, err)
	}
	r.timeline.Info("checked", "broken", len(r.report.Broken))
	return nil
}

// stop shuts the node down gracefully, after which 'data check' must not even have a note.
func (r *crashes) stop(ctx context.Context) error {
	notes, err := r.report.stop(ctx, r.program(r.Dir), r.node, "")
	for _, note := range notes {
		r.found(Damage, "data check of a stopped node notes: %s", note)
	}
	return err
}

// finish completes every session, so that each key's outcome is known, and checks everything once more.
func (r *crashes) finish(ctx context.Context) error {
	for _, w := range r.workers {
		limit, cancel := context.WithTimeout(ctx, lastTime)
		w.run(limit, func() bool { return true })
		cancel()
		if open := w.unfinished(); len(open) > 0 {
			return fmt.Errorf("session %s cannot be finished: it is %s", open[0].key, open[0].state)
		}
	}
	if err := r.check(ctx, true); err != nil {
		return fmt.Errorf("the last check: %w", err)
	}
	return r.stop(ctx)
}

// sum counts what was acknowledged.
func (r *crashes) sum() {
	for _, g := range history.Acknowledged(r.ops.Ops()) {
		r.report.Sessions++
		r.report.Evidence += len(g.Evidence)
		if g.Decision != "" {
			r.report.Decisions++
		}
		if g.Erased {
			r.report.Erasures++
		}
	}
}
