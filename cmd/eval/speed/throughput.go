package speed

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
)

func throughputFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("verifications_per_s_1core", "per_s", 3), figure.Info("verifications_per_s_2cores", "per_s", 3),
		figure.Info("scaling_2cores_models_alone", "ratio", 3), figure.Goal("scaling_2cores", "ratio", 3, ">=", 1.9),
	}
}

const (
	throughputTime   = 10 * time.Second
	throughputRounds = 2
	// quiet is the share of a core that other programs may use. Above it, their load determines the ratio.
	quiet = 0.1
)

// rate is the result of a load run.
type rate struct {
	perSecond float64
	busy      float64 // cores used by us
	others    float64 // cores used by other programs
	cpu       float64 // milliseconds per verification
}

// throughput runs whole verifications on one core, then on two. It uses one more client than cores, so that
// no core waits for the next caller.
func (s *benchmark) throughput(ctx context.Context) error {
	if runtime.NumCPU() < 2 {
		s.Skip("one-core")
		return nil
	}
	two, err := perception.Open(2)
	if err != nil {
		return err
	}
	defer two.Close()
	t := figure.Table{Title: "Verifications, document and selfie of 12 megapixels",
		Head: []string{"cores", "round", "per second", "cores busy", "used by other programs", "CPU ms each"},
		Note: fmt.Sprintf("%d s each, in turn, with the process pinned to its cores; the better round of each is reported.\nIf other programs use "+
			"the cores, the rates are too low and their ratio is meaningless.", int(throughputTime.Seconds()))}
	best := map[int]rate{}
	for round := range throughputRounds {
		for i, e := range []*engine.Engine{s.one, two} {
			cores := i + 1
			fmt.Fprintf(s.Progress, "verifications on %d core(s), round %d/%d\n", cores, round+1, throughputRounds)
			var r rate
			err := machine.Confine(cores, func() (err error) {
				r, err = s.load(ctx, e, cores+1)
				return err
			})
			if err != nil {
				return err
			}
			if r.perSecond > best[cores].perSecond {
				best[cores] = r
			}
			t.Add(fmt.Sprint(cores), fmt.Sprint(round+1), fmt.Sprintf("%.3f", r.perSecond), fmt.Sprintf("%.2f", r.busy),
				fmt.Sprintf("%.2f", r.others), fmt.Sprintf("%.0f", r.cpu))
		}
	}
	s.Table(t)
	s.Measure("verifications_per_s_1core", best[1].perSecond)
	s.Measure("verifications_per_s_2cores", best[2].perSecond)
	if max(best[1].others, best[2].others) > quiet {
		s.Skip("busy-machine")
		return nil
	}
	alone, err := s.modelsAlone(ctx, s.one, two)
	if err != nil {
		return err
	}
	s.Measure("scaling_2cores_models_alone", alone)
	s.Measure("scaling_2cores", best[2].perSecond/best[1].perSecond)
	return nil
}

// load keeps the given number of verifications in progress.
func (s *benchmark) load(ctx context.Context, e *engine.Engine, clients int) (r rate, err error) {
	rules, err := ruleset.Default()
	if err != nil {
		return r, err
	}
	v := measurement.New(e, rules, time.Now).WithSpecimenWaiver()
	if _, err := v.Verify(ctx, s.in.Evidence); err != nil {
		return r, err
	}
	before, err := machine.CPUTime()
	if err != nil {
		return r, err
	}
	allBefore, err := machine.BusyTime()
	if err != nil {
		return r, err
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	var errs []error
	count := 0
	start := time.Now()
	for range clients {
		wg.Go(func() {
			n := 0
			begin := time.Now()
			for time.Since(begin) < throughputTime {
				if _, err := v.Verify(ctx, s.in.Evidence); err != nil {
					mu.Lock()
					defer mu.Unlock()
					errs = append(errs, err)
					return
				}
				n++
			}
			mu.Lock()
			defer mu.Unlock()
			count += n
			r.perSecond += float64(n) / time.Since(begin).Seconds()
		})
	}
	wg.Wait()
	wall := time.Since(start)
	after, err := machine.CPUTime()
	allAfter, allErr := machine.BusyTime()
	r.busy = (after - before).Seconds() / wall.Seconds()
	r.others = max(0, (allAfter-allBefore).Seconds()/wall.Seconds()-r.busy)
	r.cpu = machine.Milliseconds(after-before) / float64(max(count, 1))
	return r, errors.Join(append(errs, err, allErr)...)
}
