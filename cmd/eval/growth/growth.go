// Package growth measures whether time and memory grow faster than the work, at ten times the usual number of
// sessions, cases and list entries.
package growth

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
)

// The usual sizes. OFAC's list has nearly as many entries.
const (
	Sessions = 5000
	Entries  = 20_000
)

const (
	factor = 10
	// maxRatio allows for one more level in each tree, and for cache misses. A cost that grows by the factor as
	// well would give 10.
	maxRatio = 1.5
)

// Run compares the given numbers of sessions and list entries with ten times as many.
func Run(ctx context.Context, r *figure.Report, sessions, entries int) error {
	fmt.Fprintf(r.Out, "%s, %d cores.\n\n", machine.CPUModel(), runtime.NumCPU())
	if err := compareStates(ctx, r, sessions); err != nil {
		return err
	}
	return compareLists(ctx, r, entries)
}

// comparison is a table whose rows are figures: a cost at the usual size, at the larger one, and their ratio.
type comparison struct {
	report *figure.Report
	table  figure.Table
}

func newComparison(r *figure.Report, title string, usual int, note string) *comparison {
	head := []string{"what", "unit", figure.Size(usual), figure.Size(factor * usual), "ratio"}
	return &comparison{r, figure.Table{Title: title, Head: head, Note: note, TerminalOnly: true}}
}

func (c *comparison) add(name, text, unit string, small, large float64) {
	c.report.Declare(figure.Goal("growth_"+name, "ratio", 2, "<=", maxRatio))
	c.report.Measure("growth_"+name, large/small)
	c.table.Add(text, unit, fmt.Sprintf("%.1f", small), fmt.Sprintf("%.1f", large), fmt.Sprintf("%.2f", large/small))
}

// addCosts adds the medians of each size's rounds.
func (c *comparison) addCosts(name, text string, rounds [2][]cost) {
	var micros, kilobytes [2][]float64
	for size, costs := range rounds {
		for _, one := range costs {
			micros[size], kilobytes[size] = append(micros[size], one.micros), append(kilobytes[size], one.kilobytes)
		}
	}
	c.add(name, text, "µs", figure.Median(micros[0]), figure.Median(micros[1]))
	c.add(name+"_memory", "… allocated", "kB", figure.Median(kilobytes[0]), figure.Median(kilobytes[1]))
}

// cost is the CPU time and the allocated memory of one unit of work.
type cost struct{ micros, kilobytes float64 }

// measure runs work, which does the given number of units.
func measure(units float64, work func() error) (cost, error) {
	before := memory() // also keeps earlier garbage from being counted
	begin, beginErr := machine.CPUTime()
	err := work()
	end, endErr := machine.CPUTime()
	var after runtime.MemStats
	runtime.ReadMemStats(&after)
	return cost{(end - begin).Seconds() * 1e6 / units, float64(after.TotalAlloc-before.TotalAlloc) / 1e3 / units}, errors.Join(beginErr, err, endErr)
}

// liveHeap returns the bytes of all reachable objects.
func liveHeap() float64 {
	runtime.GC() // a sync.Pool survives one collection
	return float64(memory().HeapAlloc)
}

// memory returns the statistics after a collection.
func memory() (m runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m
}
