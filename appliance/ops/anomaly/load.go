package anomaly

import (
	"fmt"
	"time"
)

const (
	// loadLimit leaves room for a peak, and nearly for the loss of one of three nodes. The alarm stays down to loadNormal.
	loadLimit, loadNormal = 0.7, 0.6
	// minLoadCount keeps a few verifications that hung from being taken for load.
	minLoadCount = 100
)

// judgeLoad compares the time that all tenants' verifications took with the time that the workers had.
func judgeLoad(tenants []window, workers int) (load float64, f finding) {
	if len(tenants) == 0 || workers == 0 {
		return 0, f
	}
	var busy time.Duration
	var count float64
	for _, w := range tenants {
		busy, count = busy+w.ComputeTime, count+volume(w.Totals)
	}
	load = busy.Seconds() / (float64(workers) * tenants[0].length.Seconds())
	return load, finding{over: load > loadNormal, certain: load > loadLimit && count >= minLoadCount,
		detail: fmt.Sprintf("the %d workers were busy for %.0f %% of the time %v (the limit is %.0f %%)", workers, 100*load, tenants[0], 100*loadLimit)}
}
