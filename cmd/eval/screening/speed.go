package screening

import (
	"context"
	"fmt"
	"runtime"

	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// speed measures a search on one core, in lists the size of sanctions lists and of PEP lists. Each time is
// the CPU time of the fastest try, because the machine is shared.
func speed(ctx context.Context, r *figure.Report, o rig.Options) error {
	sizes := []struct {
		name    string
		entries int
		ms      float64
	}{{"75k", 50_000, 50}, {"1m", 675_000, 200}}
	asked, tries := 1000, 3
	if o.Quick {
		sizes, asked, tries = sizes[:1], 100, 1
	}
	for _, s := range sizes {
		r.Declare(figure.Info("screening_ms_p50_"+s.name, "ms", 1), figure.Goal("screening_ms_p99_"+s.name, "ms", 1, "<", s.ms))
	}
	r.Declare(figure.Goal("screening_build_s_75k", "s", 1, "<", 5))
	t := figure.Table{Title: "Search time on one core", Head: []string{"names", "median ms", "p99 ms", "index s", "memory MB"}}
	for _, s := range sizes {
		w, err := newWriter(o.Seed)
		if err != nil {
			return err
		}
		lists := []match.List{{ID: "invented", Version: "1", Entries: entries(w.publish(s.entries))}}
		names := 0
		for _, e := range lists[0].Entries {
			names += len(e.Names)
		}
		var ix *match.Index
		var searches []float64
		var seconds, megabytes float64
		err = rig.Confine(1, func() error {
			before := heap()
			ms, err := rig.Cost(func() (err error) { ix, err = match.New(ctx, lists); return err })
			if err != nil {
				return err
			}
			seconds, megabytes = ms/1000, heap()-before
			for range asked {
				c, best := w.stranger(), 0.0
				for try := range tries {
					ms, err := rig.Cost(func() error { _, err := ix.Search(ctx, c.Query); return err })
					if err != nil {
						return err
					}
					if try == 0 || ms < best {
						best = ms
					}
				}
				searches = append(searches, best)
			}
			return nil
		})
		if err != nil {
			return err
		}
		p50, p99 := figure.Median(searches), figure.Percentile(searches, 99)
		r.Measure("screening_ms_p50_"+s.name, p50)
		r.Measure("screening_ms_p99_"+s.name, p99)
		if s.name == "75k" {
			r.Measure("screening_build_s_75k", seconds)
		}
		t.Add(fmt.Sprint(names), fmt.Sprintf("%.1f", p50), fmt.Sprintf("%.1f", p99), fmt.Sprintf("%.1f", seconds), fmt.Sprintf("%.0f", megabytes))
	}
	r.Table(t)
	return nil
}

// heap returns the heap in use, in MB.
func heap() float64 {
	runtime.GC()
	runtime.GC() // A pool keeps an earlier index alive through one collection.
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc) / 1e6
}
