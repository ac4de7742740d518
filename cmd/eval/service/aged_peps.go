package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// pepsRun is what the first run of a long PEP list costs one program.
type pepsRun struct {
	perCustomer float64 // CPU milliseconds
	hits        int
	// before, during and after are a day's sanctions without the PEP list, during its first run, and after that.
	before, during, after cost
}

// PEPs measures the first run of a million PEPs over few customers, and whether new sanctions wait for it.
func PEPs(ctx context.Context, r *figure.Report, o rig.Options) error {
	b, size := &benchmark{r, o}, o.IfQuick(100_000, 1_000_000)
	customers := cmp.Or(o.Rows, 2000)
	r.Declare(figure.Info("peps_cpu_per_customer", "ms", 1), figure.Goal("peps_sanctions_during_first_run", "ratio", 2, "<=", 2),
		figure.Goal("peps_cpu_over_release", "ratio", 2, "<=", 0.5), figure.Goal("peps_hits_other_than_release", "hits", 0, "<=", 0))
	if o.LacksProgram(r) {
		return nil
	}

	ours, err := b.firstRun(ctx, o.Program, size, customers, true)
	if err != nil {
		return err
	}
	r.Measure("peps_cpu_per_customer", ours.perCustomer)
	r.Measure("peps_sanctions_during_first_run", ours.during.elapsed.Seconds()/ours.after.elapsed.Seconds())
	t := figure.Table{
		Title: fmt.Sprintf("%d new sanctions reach %d customers", newSanctions, customers),
		Head:  []string{"the PEP list", "s"},
		Note:  "From the activation, without a preview. Most of the time goes into the tenant's index, which has all its lists.",
	}
	t.Add("is not there", fmt.Sprintf("%.1f", ours.before.elapsed.Seconds()))
	t.Add("is in its first run", fmt.Sprintf("%.1f", ours.during.elapsed.Seconds()))
	t.Add("has reached everybody", fmt.Sprintf("%.1f", ours.after.elapsed.Seconds()))
	r.Table(t)

	t = figure.Table{Title: fmt.Sprintf("The first run of %d PEPs", size), Head: []string{"program", "CPU ms for a customer", "hits"}}
	t.Add("this release", fmt.Sprintf("%.1f", ours.perCustomer), fmt.Sprint(ours.hits))
	defer func() { r.Table(t) }()
	if o.Release == "" {
		r.Skip("no-release")
		return nil
	}

	theirs, err := b.firstRun(ctx, o.Release, size, customers, false)
	if err != nil {
		return err
	}
	t.Add("the earlier release", fmt.Sprintf("%.1f", theirs.perCustomer), fmt.Sprint(theirs.hits))
	r.Measure("peps_cpu_over_release", ours.perCustomer/theirs.perCustomer)
	r.Measure("peps_hits_other_than_release", float64(max(ours.hits-theirs.hits, theirs.hits-ours.hits)))
	return nil
}

// firstRun measures a program. Without sanctions, it leaves out the days' new ones, which 0.6.0 does only after the PEP list.
func (b *benchmark) firstRun(ctx context.Context, program string, size, customers int, sanctions bool) (out pepsRun, err error) {
	err = rig.WithNewNode(ctx, b.Report, program, func(n *rig.Node) error {
		t, err := newAgedTenant(ctx, n, program, n.Admin, bankSeed)
		if err != nil {
			return err
		}
		if err := t.monitor(ctx, customers); err != nil {
			return err
		}
		day := func(c *cost) error {
			if !sanctions {
				return nil
			}
			job, err := t.stageSanctions(ctx)
			if err == nil {
				*c, err = measureJob(ctx, n, job)
			}
			return err
		}

		if err := day(&out.before); err != nil {
			return err
		}
		if err := t.beginPEPs(ctx, size); err != nil {
			return err
		}
		if err := day(&out.during); err != nil {
			return err
		}
		if out.perCustomer, out.hits, err = t.measureRest(ctx); err != nil {
			return err
		}
		return day(&out.after)
	})
	return out, err
}

// beginPEPs activates a PEP list, and waits until its first run has begun.
func (t *agedTenant) beginPEPs(ctx context.Context, size int) error {
	days, err := writePEPs(t.node, size, pepSeed)
	if err != nil {
		return err
	}
	activate, err := t.stagePath(ctx, pepList, days[0])
	if err == nil {
		err = activate()
	}
	if err == nil {
		_, err = t.awaitRun(ctx, pepList, hasBegun)
	}
	return err
}

// measureRest returns the CPU milliseconds for each customer whom the PEP list's run passes after its next step, and all its hits.
func (t *agedTenant) measureRest(ctx context.Context) (perCustomer float64, hits int, err error) {
	now, err := t.awaitRun(ctx, pepList, hasBegun)
	if err != nil {
		return 0, 0, err
	}
	from, err := t.awaitRun(ctx, pepList, func(r *api.ScreeningRepeat) bool { return r.Compared > now.Compared || isFinished(r) })
	if err != nil {
		return 0, 0, err
	}

	var to *api.ScreeningRepeat
	ms, err := t.node.Cost(func() (err error) {
		to, err = t.awaitRun(ctx, pepList, isFinished)
		return err
	})
	if err != nil {
		return 0, 0, err
	}
	if to.Compared == from.Compared {
		return 0, 0, errors.New("the first run has ended before the measurement: use more --rows")
	}
	return ms / float64(to.Compared-from.Compared), to.Hits, nil
}
