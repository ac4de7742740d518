package jobs

import (
	"slices"
	"time"
)

// cpuMeter measures the CPU time that the process uses while verifications or their checks on arrival run. This includes other work,
// such as receiving pictures and writing the log, which on a busy node serves the verifications.
type cpuMeter struct {
	jobs uint64
	cpu  time.Duration
	mark time.Duration // CPU time accounted for so far
}

// begin is called when work begins after a pause.
func (c *cpuMeter) begin(used time.Duration) { c.mark = used }

// add records a finished verification.
func (c *cpuMeter) add(used time.Duration) {
	c.jobs++
	c.charge(used)
}

// charge adds the time since the last mark to the cost of the verifications.
func (c *cpuMeter) charge(used time.Duration) {
	c.cpu += used - c.mark
	c.mark = used
}

// minuteCounts counts the jobs finished in each of the last 1,440 minutes.
type minuteCounts struct {
	counts [24 * 60]int
	last   int64 // minute since 1970
}

func (d *minuteCounts) add(at time.Time) {
	d.advance(at)
	d.counts[d.last%int64(len(d.counts))]++
}

func (d *minuteCounts) peak(at time.Time) int {
	d.advance(at)
	return slices.Max(d.counts[:])
}

// advance clears the minutes older than a day. It ignores a clock that goes back.
func (d *minuteCounts) advance(at time.Time) {
	now, size := at.Unix()/60, int64(len(d.counts))
	for d.last = max(d.last, now-size); d.last < now; {
		d.last++
		d.counts[d.last%size] = 0
	}
}
