package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"gatehouse/store/earlier"
)

// checkedTargets returns the targets of make that a release must pass. Those that find a fault soonest come first.
func checkedTargets() []string {
	return []string{"test", "gpu-check", "eval-clients", "interop", "field-release", "field-install", "field-peers", "field-container",
		"chaos-releases", "chaos-histories", "chaos-faults", "test-full", "chaos-races", "reproduce"}
}

// faultReport is the tracked file that chaos-faults rewrites. Its changes do not count as changes of the sources.
const faultReport = "cmd/chaos/README.md"

// check runs targets of make, and keeps the last result of each, so that an interruption loses only one.
type check struct {
	root    string // of the repository
	results string // the folder with TARGET.json and TARGET.log
	targets []string
	out     io.Writer
}

// result is how a target has last ended. It has no commit if the target has never ended.
type result struct {
	Commit string
	Passed bool
	Took   time.Duration
	Skips  []skip
}

// suffices reports whether the target has succeeded, with every check that can be asked of a build machine.
func (r result) suffices() bool {
	return r.Passed && !slices.ContainsFunc(r.Skips, skip.stopsRelease)
}

func runCheck(only []string) error {
	if os.Geteuid() != 0 {
		return errors.New("the check boots servers and injects faults, so run it as root")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	// Each release has its own folder, so that it cannot pass on the results of the one before.
	c := check{root: ".", results: "build/check-since-" + earlier.Previous, targets: checkedTargets(), out: os.Stdout}
	return c.run(ctx, only)
}

// run runs the targets that have not passed on this commit, or else those in only, and prints the table. It goes on after a failure,
// so that one run finds all faults.
func (c check) run(ctx context.Context, only []string) error {
	for _, target := range only {
		if !slices.Contains(c.targets, target) {
			return fmt.Errorf("the check has no target %q; choose from: %s", target, strings.Join(c.targets, " "))
		}
	}
	commit, err := c.cleanCommit()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(c.results, 0o755); err != nil {
		return err
	}
	for _, target := range c.targets {
		last, err := c.lastResult(target)
		if err != nil {
			return err
		}
		isDone := last.suffices() && last.Commit == commit
		if isDone || len(only) > 0 && !slices.Contains(only, target) {
			continue
		}
		if err := c.runTarget(ctx, target, commit); err != nil {
			return errors.Join(fmt.Errorf("%s: %w", target, err), c.printTable(commit, len(only) > 0))
		}
	}
	return c.printTable(commit, len(only) > 0)
}

// cleanCommit returns the current commit. It refuses a tree with changes, whose results would belong to no commit.
func (c check) cleanCommit() (string, error) {
	changes, err := output("git", "-C", c.root, "status", "--porcelain", "--", ":!"+faultReport)
	if err != nil {
		return "", err
	}
	if len(changes) > 0 {
		return "", fmt.Errorf("commit or remove these changes, and run the check again:\n%s", changes)
	}
	commit, err := output("git", "-C", c.root, "rev-parse", "--short=8", "HEAD")
	return strings.TrimSpace(string(commit)), err
}

func (c check) resultFile(target string) string { return filepath.Join(c.results, target+".json") }
func (c check) logFile(target string) string    { return filepath.Join(c.results, target+".log") }

func (c check) lastResult(target string) (r result, err error) {
	text, err := os.ReadFile(c.resultFile(target))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("%s is damaged, so delete it: %w", c.resultFile(target), err)
	}
	return r, nil
}

// runTarget runs a target, and records how it has ended. It records nothing if it is interrupted, or if the sources change meanwhile.
func (c check) runTarget(ctx context.Context, target, commit string) error {
	log, err := os.OpenFile(c.logFile(target), os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	// The target inherits the log, and so keeps the lock if the check is killed.
	if err := syscall.Flock(int(log.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return fmt.Errorf("another check has started this target; wait until it ends: %w", err)
	}
	defer syscall.Flock(int(log.Fd()), syscall.LOCK_UN)
	if err := errors.Join(log.Truncate(0), os.RemoveAll(c.resultFile(target))); err != nil {
		return err
	}
	began := time.Now()
	fmt.Fprintf(c.out, "%s  make %s >%s\n", began.Format("15:04"), target, log.Name())
	cmd := exec.CommandContext(ctx, "make", target)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.root, log, log
	cmd.Env = append(cmd.Environ(), "MAKEFLAGS=", "GNUMAKEFLAGS=", "TESTFLAGS=") // With -i, -n or -run, a target would pass unchecked.
	// The signal must reach the trials below make, which then stop their servers.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	failure := cmd.Run()
	if ctx.Err() != nil {
		return errors.New("interrupted; run the same command to continue")
	}
	switch now, err := c.cleanCommit(); {
	case err != nil:
		return err
	case now != commit:
		return errors.New("the commit has changed meanwhile; run the check again")
	}
	if failure != nil {
		fmt.Fprintf(c.out, "       FAILED: %v\n", failure)
	}

	printed, err := os.ReadFile(log.Name())
	if err != nil {
		return err
	}
	r := result{Commit: commit, Passed: failure == nil, Took: time.Since(began), Skips: findSkips(string(printed))}
	return replace(c.resultFile(target), func(f *os.File) error { return json.NewEncoder(f).Encode(r) })
}

// printTable prints the last result of every target. It returns an error unless all have passed on this commit or, after a
// late fix, on one that it contains.
func (c check) printTable(commit string, isLateFix bool) error {
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nTARGET\tCOMMIT\tMINUTES\tRESULT")
	var total time.Duration
	var notRun []string
	passed := 0
	for _, target := range c.targets {
		r, err := c.lastResult(target)
		if err != nil {
			return err
		}
		verdict := "passed"
		switch {
		case r.Commit == "":
			verdict = "NOT RUN"
		case !r.Passed:
			verdict = "FAILED, see " + c.logFile(target)
		case !r.suffices():
			verdict = "INCOMPLETE"
		case r.Commit == commit:
			passed++
		case isLateFix && exec.Command("git", "-C", c.root, "merge-base", "--is-ancestor", r.Commit, commit).Run() == nil:
			verdict = "passed, not repeated"
			passed++
		default:
			verdict = "NOT RUN on this commit"
		}
		if len(r.Skips) > 0 {
			verdict += fmt.Sprintf("; %d of its checks NOT RUN", len(r.Skips))
		}
		for _, s := range r.Skips {
			notRun = append(notRun, fmt.Sprintf("NOT RUN in %s: %s: %s", target, s.Check, s.Reason))
		}

		total += r.Took
		fmt.Fprintf(w, "%s\t%s\t%.1f\t%s\n", target, r.Commit, r.Took.Minutes(), verdict)
	}
	fmt.Fprintf(w, "all\t%s\t%.1f\t%d of %d passed\n", commit, total.Minutes(), passed, len(c.targets))
	for _, line := range notRun {
		fmt.Fprintln(w, line)
	}
	if err := w.Flush(); err != nil || passed == len(c.targets) {
		return err
	}
	return errors.New("not every target has passed")
}
