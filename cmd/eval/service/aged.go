package service

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/eval/screening"
	"gatehouse/cmd/internal/process"
)

const (
	usualCustomers = 100_000
	// agedPEPs is the size of the aged bank's PEP list. 'eval peps' has the million.
	agedPEPs = 10_000
	// photographsDir has small real pictures of different people, below the evaluation data.
	photographsDir = "faces/fairface"
	// The seeds differ, so that a customer is on a list only by chance.
	bankSeed, otherSeed, pepSeed = 2, 3, 4
)

// cost is what a job took.
type cost struct {
	elapsed, cpu time.Duration
	memory       float64 // the node's most anonymous memory meanwhile, in bytes
}

// measureJob measures a node while job runs.
func measureJob(ctx context.Context, n *rig.Node, job func() error) (c cost, err error) {
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for again := true; again; again = process.Sleep(watching, lookEvery) {
			m, _ := n.Memory() // the job notices if the node has ended
			c.memory = max(c.memory, m.Anonymous)
		}
	})

	began := time.Now()
	ms, err := n.Cost(job)
	c.elapsed, c.cpu = time.Since(began), time.Duration(ms*float64(time.Millisecond))
	stop()
	watcher.Wait()
	return c, err
}

// agedRun measures the jobs of one program on a bank of one size.
type agedRun struct {
	*benchmark
	customers int
	costs     map[string]cost // by job
}

// The jobs, with their names in the figures.
const monitorJob, firstRunJob, sanctionsJob, dailyJob, searchJob, reportJob = "monitor", "first_run", "sanctions", "daily_peps", "search", "report"

func agedJobs() [][2]string {
	return [][2]string{
		{monitorJob, "screen and monitor a file of all customers"},
		{firstRunJob, fmt.Sprintf("the first run of a list of %d PEPs", agedPEPs)},
		{sanctionsJob, fmt.Sprint(newSanctions, " new sanctions")},
		{dailyJob, "the PEP list's next version"},
		{reportJob, "report faces"},
		{searchJob, "restart, until the customer search is complete"},
	}
}

// Aged measures the long jobs of a bank with a past, at two sizes, and live verifications beside them.
func Aged(ctx context.Context, r *figure.Report, o rig.Options) error {
	b, size := &benchmark{r, o}, cmp.Or(o.Rows, usualCustomers)
	if size < 10*photographedOneIn {
		return fmt.Errorf("%w: --rows %d; at least %d are needed", figure.ErrUsage, size, 10*photographedOneIn)
	}
	for _, job := range agedJobs() {
		r.Declare(figure.Goal("aged_"+job[0]+"_time", "ratio", 1, "<=", 12), figure.Goal("aged_"+job[0]+"_memory", "ratio", 1, "<=", 12))
	}
	r.Declare(figure.Goal("aged_sanctions_over_release", "ratio", 2, "<=", 0.5))
	r.Declare(liveFigures()...)
	if o.LacksProgram(r) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(o.Data, photographsDir)); err != nil {
		r.Skip("no-data")
		return nil
	}

	small, large := &agedRun{b, size / 10, map[string]cost{}}, &agedRun{b, size, map[string]cost{}}
	if err := small.run(ctx, nil); err != nil {
		return err
	}
	if err := large.run(ctx, b.live); err != nil {
		return err
	}
	b.reportGrowth(small, large)
	return b.compareSanctions(ctx, large)
}

// run ages a bank on a new node, and measures its jobs. It then calls after, unless that is nil.
func (a *agedRun) run(ctx context.Context, after func(context.Context, *agedTenant) error) error {
	return rig.WithNewNode(ctx, a.Report, a.Program, func(n *rig.Node) error {
		t, err := a.age(ctx, n, a.Program)
		if err != nil {
			return err
		}
		if err := a.measureLists(ctx, t); err != nil {
			return err
		}
		report := func() error { return process.Run(ctx, nil, a.Program, "report", "faces", "--profile", t.profiles[0]) }
		err = a.measureCheapest(ctx, n, reportJob, func() (func() error, error) { return report, nil })
		if err == nil {
			err = a.measureRestart(ctx, t)
		}
		if err != nil || after == nil {
			return err
		}
		return after(ctx, t)
	})
}

func (a *agedRun) measure(ctx context.Context, n *rig.Node, name string, job func() error) (err error) {
	fmt.Fprintf(a.Progress, "measuring: %s with %d customers\n", name, a.customers)
	if a.costs[name], err = measureJob(ctx, n, job); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// age gives a node two tenants with a past, and returns the larger. The other has a tenth of its customers.
func (a *agedRun) age(ctx context.Context, n *rig.Node, program string) (*agedTenant, error) {
	made, err := n.Admin.CreateTenant(ctx, "", api.TenantRequest{Organisation: "Second bank", Name: "administrator"})
	if err != nil {
		return nil, err
	}
	admin, err := n.Client(*made.Key)
	if err != nil {
		return nil, err
	}
	other, err := newAgedTenant(ctx, n, program, admin, otherSeed)
	if err != nil {
		return nil, err
	}
	if err := other.monitor(ctx, a.customers/10); err != nil {
		return nil, err
	}

	t, err := newAgedTenant(ctx, n, program, n.Admin, bankSeed)
	if err != nil {
		return nil, err
	}
	if err := a.measure(ctx, n, monitorJob, func() error { return t.monitor(ctx, a.customers) }); err != nil {
		return nil, err
	}
	return t, a.addFaces(ctx, t)
}

func (a *agedRun) addFaces(ctx context.Context, t *agedTenant) error {
	dir := filepath.Join(a.Data, photographsDir)
	pictures, err := fs.Glob(os.DirFS(dir), "*/*.jpg")
	if err != nil {
		return err
	}
	if err := t.importPhotographs(ctx, dir, pictures[:min(len(pictures), a.customers/photographedOneIn)]); err != nil {
		return err
	}

	in, err := drawEvidence(ctx)
	if err != nil {
		return err
	}
	return verifyTwice(ctx, t.node, max(1, a.customers/verifiedOneIn), in)
}

func drawEvidence(ctx context.Context) (measurement.Evidence, error) {
	e, err := rig.OpenEngine(1)
	if err != nil {
		return measurement.Evidence{}, err
	}
	defer e.Close()
	in, err := rig.MakeInputs(ctx, e)
	if err != nil {
		return measurement.Evidence{}, err
	}
	return in.Evidence, nil
}

func writePEPs(n *rig.Node, size int, seed uint64) ([2]string, error) {
	days := [2]string{filepath.Join(n.Dir(), "first.ftm.json"), filepath.Join(n.Dir(), "second.ftm.json")}
	return days, screening.WritePEPs(days, size, seed)
}

// measureLists measures a day's sanctions, and the PEP list's first two days.
func (a *agedRun) measureLists(ctx context.Context, t *agedTenant) error {
	if err := a.measureSanctions(ctx, t); err != nil {
		return err
	}
	days, err := writePEPs(t.node, agedPEPs, pepSeed)
	if err != nil {
		return err
	}

	for day, name := range []string{firstRunJob, dailyJob} {
		activate, err := t.stagePath(ctx, pepList, days[day])
		if err != nil {
			return err
		}
		err = a.measure(ctx, t.node, name, func() error {
			if err := activate(); err != nil {
				return err
			}
			_, err := t.awaitRun(ctx, pepList, isFinished)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *agedRun) measureSanctions(ctx context.Context, t *agedTenant) error {
	return a.measureCheapest(ctx, t.node, sanctionsJob, func() (func() error, error) { return t.stageSanctions(ctx) })
}

// measureCheapest keeps the cheapest of three runs of a short job, because other work of the node may fall into one.
func (a *agedRun) measureCheapest(ctx context.Context, n *rig.Node, name string, prepare func() (job func() error, err error)) error {
	var least cost
	for range 3 {
		job, err := prepare()
		if err == nil {
			err = a.measure(ctx, n, name, job)
		}
		if err != nil {
			return err
		}
		if c := a.costs[name]; least.cpu == 0 || c.cpu < least.cpu {
			least = c
		}
	}
	a.costs[name] = least
	return nil
}

func (a *agedRun) measureRestart(ctx context.Context, t *agedTenant) error {
	if err := t.node.Restart(ctx); err != nil {
		return err
	}
	err := a.measure(ctx, t.node, searchJob, func() error {
		return await(ctx, t.node.Node, "the customer search", func() (bool, error) {
			page, err := t.officer.Customers(ctx, api.PurposeCompliance, "", "", false, false, "", "", 1)
			return err == nil && !page.Building, err
		})
	})
	if err != nil {
		return err
	}

	c := a.costs[searchJob]
	c.elapsed = time.Since(t.node.Began)
	c.cpu, err = t.node.CPU()
	a.costs[searchJob] = c
	return err
}

func (b *benchmark) reportGrowth(small, large *agedRun) {
	t := figure.Table{
		Title: fmt.Sprintf("Jobs with %d and %d customers", small.customers, large.customers),
		Head:  []string{"job", "s", "CPU s", "growth of the CPU time", "MB"},
		Note:  "The memory is the most that the node had meanwhile, without mapped files. The sanctions and the report are the cheapest of three runs.",
	}
	for _, job := range agedJobs() {
		s, l := small.costs[job[0]], large.costs[job[0]]
		growth := l.cpu.Seconds() / s.cpu.Seconds()
		t.Add(job[1], fmt.Sprintf("%.1f; %.1f", s.elapsed.Seconds(), l.elapsed.Seconds()), fmt.Sprintf("%.1f; %.1f", s.cpu.Seconds(), l.cpu.Seconds()),
			fmt.Sprintf("%.1f", growth), fmt.Sprintf("%.0f; %.0f", s.memory/1e6, l.memory/1e6))
		b.Measure("aged_"+job[0]+"_time", growth)
		b.Measure("aged_"+job[0]+"_memory", l.memory/s.memory)
	}
	b.Table(t)
}

// compareSanctions gives the same bank and the same sanctions to an earlier release.
func (b *benchmark) compareSanctions(ctx context.Context, ours *agedRun) error {
	if b.Release == "" {
		b.SkipFigure("aged_sanctions_over_release", "no-release")
		return nil
	}
	theirs := &agedRun{b, ours.customers, map[string]cost{}}
	err := rig.WithNewNode(ctx, b.Report, b.Release, func(n *rig.Node) error {
		t, err := theirs.age(ctx, n, b.Release)
		if err != nil {
			return err
		}
		return theirs.measureSanctions(ctx, t)
	})
	if err != nil {
		return err
	}

	is, was := ours.costs[sanctionsJob], theirs.costs[sanctionsJob]
	t := figure.Table{Title: fmt.Sprintf("%d new sanctions reach %d customers", newSanctions, ours.customers), Head: []string{"program", "s", "CPU s"}}
	t.Add("this release", fmt.Sprintf("%.1f", is.elapsed.Seconds()), fmt.Sprintf("%.1f", is.cpu.Seconds()))
	t.Add("the earlier release", fmt.Sprintf("%.1f", was.elapsed.Seconds()), fmt.Sprintf("%.1f", was.cpu.Seconds()))
	b.Table(t)
	b.Measure("aged_sanctions_over_release", is.cpu.Seconds()/was.cpu.Seconds())
	return nil
}
