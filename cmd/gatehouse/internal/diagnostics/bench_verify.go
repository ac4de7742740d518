package diagnostics

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/cgroup"
	"gatehouse/installer"
)

func benchVerifyCommand() cli.Command {
	var o verifyBench
	return cli.Command{
		Name: "bench verify", Summary: "measure how many verifications a minute this machine can do",
		Manual: `
Runs whole verifications on this machine with all workers busy, and prints their rate,
their latency and the hardware. It needs no node, no data and no network, and stores
nothing. Stop a node that runs here first: the two would share the CPU and the GPUs.

Each verification decodes a photographed passport and a selfie of 12 megapixels each,
reads the MRZ and the printed text, runs every check of the document, of face quality
and of passive liveness, compares the faces, and applies the default rules. The passport
is a specimen, and the face is built into the program. To measure your own documents,
use --pictures with a directory that contains NAME-document.jpg and NAME-selfie.jpg for
each person.

A node also searches its gallery, screens the name, and stores and replicates the
result. 'gatehouse loadtest' measures all of that on a running cluster.

Exit codes: 0 measured; 1 failure, or a GPU failed during the run; 2 wrong usage; 3 the
pictures were refused.

Examples:
  gatehouse bench verify
  gatehouse bench verify --device cuda:0 --runtime gatehouse-cuda.pack --json`,
		Flags: func(fs *flag.FlagSet) {
			fs.DurationVar(&o.duration, "duration", time.Minute, "start verifications for this `TIME`, at most 24h")
			fs.StringVar(&o.pictures, "pictures", "", "verify the pictures in this `DIR`")
		},
		Run: o.run,
	}
}

// verifyBench holds the flags of 'bench verify'.
type verifyBench struct {
	duration time.Duration
	pictures string
}

// verifyReport is the output of 'bench verify'.
type verifyReport struct {
	PerMinute     float64            `json:"verifications_per_minute"`
	Verifications int                `json:"verifications"`
	Pairs         int                `json:"pairs,omitempty"`      // in --pictures
	PairsUsed     int                `json:"pairs_used,omitempty"` // fewer if the time ran out first
	Seconds       float64            `json:"seconds"`
	Concurrent    int                `json:"concurrent"`
	Latency       latencyPercentiles `json:"latency"`
	CPU           float64            `json:"cpu_ms_per_verification"`
	Decisions     map[string]int     `json:"decisions"`
	Version       string             `json:"version"`
	Models        string             `json:"models"`
	Device        string             `json:"device"`
	Workers       int                `json:"workers"`
	Devices       []deviceWork       `json:"devices"`
	Machine       machine            `json:"machine"`
}

type latencyPercentiles struct {
	P50 float64 `json:"p50_ms"`
	P95 float64 `json:"p95_ms"`
	P99 float64 `json:"p99_ms"`
	Max float64 `json:"max_ms"`
}

// deviceWork shows whether a GPU did the work, or the CPU in its place.
type deviceWork struct {
	Name     string `json:"name"`
	Pictures int64  `json:"pictures"`
	Failures int64  `json:"failures"`
	Problem  string `json:"problem,omitempty"`
}

func (b *verifyBench) run(ctx context.Context, c *cli.Call, _ []string) (err error) {
	if b.duration < time.Second || b.duration > 24*time.Hour {
		return cli.Usagef("--duration must be 1s to 24h, not %s", b.duration)
	}
	var people []testPerson
	if b.pictures != "" {
		if people, err = readPeople(ctx, c, b.pictures); err != nil {
			return err
		}
	}
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer func() {
		if ctx.Err() == nil { // otherwise Close would wait for the preparation, and the process ends anyway
			err = errors.Join(err, e.Close())
		}
	}()
	v := measurement.New(e, rules, time.Now).WithSpecimenWaiver()
	used := make([]atomic.Bool, max(1, len(people)))
	verify := func(ctx context.Context, n int) (string, error) {
		used[n%len(people)].Store(true)
		return verifyWhole(ctx, v, people[n%len(people)])
	}
	err = runUntilDone(ctx, func() error {
		if people == nil {
			p, err := drawSpecimenPerson(ctx, e)
			if err != nil {
				return err
			}
			people = append(people, p)
		}
		_, err := verify(ctx, 0) // loads the models, which is not measured
		return err
	})
	if err != nil {
		return err
	}
	if !c.JSON && !c.JSONL {
		fmt.Fprintf(c.Err, "verifying for %s\n", b.duration)
	}
	r, err := measureVerifications(ctx, e.Workers()+1, b.duration, verify) // as many at a time as a node runs
	if err != nil {
		return err
	}
	if b.pictures != "" {
		r.Pairs = len(people)
		for i := range used {
			if used[i].Load() {
				r.PairsUsed++
			}
		}
	}
	r.describeSetup(ctx, c, e)
	cli.Show(c, r, (*verifyReport).text)
	if slices.ContainsFunc(r.Devices, func(d deviceWork) bool { return d.Failures > 0 }) {
		c.Exit = cli.ExitFailure
	}
	return nil
}

// runUntilDone returns the result of work, or returns as soon as ctx is done and leaves work running. Neither
// drawing a specimen nor loading a model can be interrupted.
func runUntilDone(ctx context.Context, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// verifyWhole verifies a person and returns the decision. Pictures whose faces cannot be compared are refused,
// because they skip most of the work and would flatter the rate.
func verifyWhole(ctx context.Context, v *measurement.Verifier, p testPerson) (string, error) {
	r, err := v.Verify(ctx, measurement.Evidence{Document: p.document, Selfie: p.selfie})
	if err == nil && r.Face.Comparison != nil {
		return string(r.Decision), nil
	}
	if err == nil {
		err = errors.New("the portrait and the selfie could not be compared, so the time would mean nothing; 'gatehouse verify' shows why")
	} else if !errors.As(err, new(*measurement.InputError)) {
		return "", err
	}
	return "", &cli.InputError{File: p.name, Err: err}
}

// measureVerifications keeps the given number of verifications running. Each caller finishes its last one, so
// no partial work is counted.
func measureVerifications(ctx context.Context, callers int, duration time.Duration, verify func(context.Context, int) (string, error)) (*verifyReport, error) {
	r := &verifyReport{Concurrent: callers, Decisions: map[string]int{}}
	var (
		mu   sync.Mutex
		took []time.Duration
	)
	group, ctx := errgroup.WithContext(ctx)
	begin, cpu := time.Now(), processCPU()
	for caller := range callers {
		group.Go(func() error {
			for n := caller; ; n += callers {
				start := time.Now()
				decision, err := verify(ctx, n)
				if err != nil {
					return err
				}
				latency := time.Since(start)
				mu.Lock()
				took = append(took, latency)
				r.Decisions[decision]++
				mu.Unlock()
				if time.Since(begin) >= duration {
					return nil
				}
			}
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	r.Verifications, r.Seconds = len(took), time.Since(begin).Seconds()
	r.PerMinute = 60 * float64(len(took)) / r.Seconds
	r.CPU = 1000 * (processCPU() - cpu).Seconds() / float64(len(took))
	slices.Sort(took)
	rank := func(percent int) float64 { return 1000 * took[(len(took)*percent+99)/100-1].Seconds() }
	r.Latency = latencyPercentiles{rank(50), rank(95), rank(99), rank(100)}
	return r, nil
}

func processCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func (r *verifyReport) describeSetup(ctx context.Context, c *cli.Call, e *engine.Engine) {
	r.Version, r.Models, r.Device, r.Workers, r.Devices = c.Build.Version, e.Pack().Name(), c.Device, e.Workers(), []deviceWork{}
	for _, d := range e.Devices() {
		r.Devices = append(r.Devices, deviceWork{d.Name, d.Pictures, d.Failures, d.Fault()})
	}
	r.Machine = describeMachine(ctx, len(r.Devices) > 0)
}

func (r *verifyReport) text() string {
	var w cli.Text
	row := func(name, format string, a ...any) {
		w.Printf("%-10s %s\n", name, cli.OneLine(fmt.Sprintf(format, a...)))
	}
	var decisions []string
	for _, d := range slices.Sorted(maps.Keys(r.Decisions)) {
		decisions = append(decisions, fmt.Sprintf("%d %s", r.Decisions[d], d))
	}
	w.Printf("%.1f verifications a minute\n\n", r.PerMinute)
	row("measured", "%d in %.1f s, %d at a time: %s", r.Verifications, r.Seconds, r.Concurrent, strings.Join(decisions, ", "))
	if r.Pairs > 0 {
		row("pictures", "%d of %s used", r.PairsUsed, cli.Plural(r.Pairs, "pair"))
	}
	row("latency", "p50 %.0f ms, p95 %.0f ms, p99 %.0f ms, max %.0f ms", r.Latency.P50, r.Latency.P95, r.Latency.P99, r.Latency.Max)
	row("CPU time", "%.0f ms for each verification", r.CPU)
	row("program", "gatehouse %s, models %s, device %s, %s", r.Version, r.Models, r.Device, cli.Plural(r.Workers, "worker"))
	row("machine", "%s, %s, %.1f GiB", r.Machine.CPU, cli.Plural(r.Machine.Cores, "core"), float64(r.Machine.Memory)/(1<<30))
	for _, g := range r.Machine.GPUs {
		row(fmt.Sprintf("GPU %d", g.Index), "%s, %.1f GiB, driver %s", g.Name, float64(g.Memory)/(1<<30), g.Driver)
	}
	for _, d := range r.Devices {
		if d.Failures > 0 {
			row(d.Name, "FAILED %s, and the CPU took over its work. %s", cli.Plural(int(d.Failures), "time"), d.Problem)
		} else {
			row(d.Name, "%d pictures", d.Pictures)
		}
	}
	return w.String()
}

// machine describes the hardware that a benchmark ran on.
type machine struct {
	CPU    string          `json:"cpu"`
	Cores  int             `json:"cores"`
	Memory uint64          `json:"memory_bytes"`
	GPUs   []installer.GPU `json:"gpus,omitempty"`
}

// describeMachine returns what can be found out. A missing detail is no reason to discard a measurement.
func describeMachine(ctx context.Context, withGPUs bool) machine {
	m := machine{CPU: "unknown CPU", Cores: cgroup.Cores()}
	cpuinfo, _ := os.ReadFile("/proc/cpuinfo")
	for line := range strings.Lines(string(cpuinfo)) {
		if key, name, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == "model name" {
			m.CPU = strings.TrimSpace(name)
			break
		}
	}
	var info syscall.Sysinfo_t
	if syscall.Sysinfo(&info) == nil {
		m.Memory = info.Totalram * uint64(info.Unit)
	}
	if withGPUs {
		m.GPUs, _ = installer.ListGPUs(ctx)
	}
	return m
}
