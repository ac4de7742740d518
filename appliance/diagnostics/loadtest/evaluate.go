package loadtest

import (
	"fmt"
	"slices"
)

// Verdict is the outcome of one check of a cluster under load.
type Verdict string

// Verdicts.
const (
	CheckPassed Verdict = "kept"
	CheckFailed Verdict = "BROKEN"
	Unknown     Verdict = "not judged"
)

// Finding is a verdict with the reason in words.
type Finding struct {
	What    string  `json:"what"`
	Verdict Verdict `json:"verdict"`
	Why     string  `json:"why"`
}

const (
	// recoverySeconds is the promised time for a cluster to recover from overload.
	recoverySeconds = 5.0
	// latencyBudget is the promised time to a decision in seconds, even under overload.
	latencyBudget = 3.0
	// minSamples is the smallest sample that gives a usable p99; with fifty samples, p99 is just the slowest.
	minSamples = 50
	// slowdownFactor exceeds the normal variation between two equal parts of a test.
	slowdownFactor = 1.5
	// Memory growth below these thresholds is noise: the number of verifications in progress varies by three,
	// each with two decoded 12-megapixel pictures. An hour at the capacity of two cores reveals a leak of 30
	// kB per verification.
	grownShare, grownBytes = 1.1, 200 << 20
)

func (r *Result) addFinding(what string, v Verdict, format string, a ...any) {
	r.Findings = append(r.Findings, Finding{what, v, fmt.Sprintf(format, a...)})
}

// Passed reports whether no check failed and the test ran to its end.
func (r *Result) Passed() bool {
	return !r.Interrupted && !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Verdict == CheckFailed })
}

func (r *Result) evaluate(all *recorder) {
	what := "only success and 429"
	switch {
	case r.Due == 0:
		r.addFinding(what, Unknown, "nothing was due.")
	case r.Failed > 0:
		r.addFinding(what, CheckFailed, "%d of %d verifications ended otherwise; see the errors.", r.Failed, r.Due)
	default:
		r.addFinding(what, CheckPassed, "%d were decided, %d refused because the cluster had no room.", r.Decided, r.Refused)
	}
	over := slices.IndexFunc(r.Phases, func(p PhaseResult) bool { return p.overload })
	if over < 0 && r.Profile != Ramp {
		if r.Refused > 0 {
			r.addFinding("the load is carried", CheckFailed, "%d of %d were refused: this is more than the cluster can do.", r.Refused, r.Due)
		} else if r.Due > 0 {
			r.addFinding("the load is carried", CheckPassed, "nothing was refused.")
		}
	}
	r.evaluateLatency(all, over)
	r.evaluateMemory(all)
	if over >= 0 {
		r.evaluateRecovery(all, over)
	}
}

// evaluateLatency compares latency in two periods of equal load. Under overload it skips the time in which
// the queue fills. The queue is bounded, so latency must then stay flat, with 95 % of decisions within
// latencyBudget.
func (r *Result) evaluateLatency(all *recorder, over int) {
	const what = "accepted work keeps its time"
	if r.Profile == Ramp || len(r.Phases) == 0 {
		return // a ramp's load is never constant
	}
	p, skip := r.Phases[0], 0.0
	if over >= 0 {
		p, skip = r.Phases[over], 1.0/3
	}
	begin := p.from + skip*(p.end-p.from)
	middle := (begin + p.end) / 2
	one, two := all.filterDecided(all.recordsBetween(begin, middle)), all.filterDecided(all.recordsBetween(middle, p.end))
	if len(one) < minSamples || len(two) < minSamples {
		r.addFinding(what, Unknown, "%d and %d verifications are too few to compare; let the test run longer.", len(one), len(two))
		return
	}
	before, after := quantiles(one, totalLatency)(99), quantiles(two, totalLatency)(99)
	v := CheckPassed
	if after > slowdownFactor*before {
		v = CheckFailed
	}
	p95 := quantiles(all.filterDecided(all.recordsBetween(p.from, p.end)), totalLatency)(95) / 1000
	promised := "" // only a node under overload limits the waiting time
	if over >= 0 {
		if promised = fmt.Sprintf(" (promised: %.0f s)", latencyBudget); p95 > latencyBudget {
			v = CheckFailed
		}
	}
	r.addFinding(what, v, "p95 was %.1f s%s; p99 was %.1f s, and later, under the same load, %.1f s.", p95, promised, before/1000, after/1000)
}

// evaluateMemory compares the last quarter of the test with the second, by which time every worker has seen
// its largest pictures.
func (r *Result) evaluateMemory(all *recorder) {
	const what = "memory is flat"
	if len(r.Nodes) == 0 {
		r.addFinding(what, Unknown, "the nodes' metrics were not read; use --monitor to name a profile that may read them.")
		return
	}
	if warm := len(all.filterDecided(all.recordsBetween(0, r.Seconds/4))) / len(r.Nodes); warm < minSamples/2 {
		r.addFinding(what, Unknown, "the first quarter of the test had too few verifications (%d a node); let it run longer.", warm)
		return
	}
	for _, n := range r.Nodes {
		quarter := len(n.memory) / 4
		if quarter < 3 {
			r.addFinding(what, Unknown, "%s was sampled only %d times.", n.Node, len(n.memory))
			continue
		}
		before, after := median(n.memory[quarter:2*quarter]), median(n.memory[3*quarter:])
		v := CheckPassed
		if after > max(before*grownShare, before+grownBytes) {
			v = CheckFailed
		}
		r.addFinding(what, v, "%s used %.0f MB in the second quarter, %.0f MB in the last.", n.Node, before/1e6, after/1e6)
	}
}

func median(v []float64) float64 {
	v = slices.Sorted(slices.Values(v))
	return v[len(v)/2]
}

// evaluateRecovery finds the last verification after the overload that was refused or late.
func (r *Result) evaluateRecovery(all *recorder, over int) {
	const what = "normal again within 5 s"
	if over+1 >= len(r.Phases) || r.Phases[over+1].end-r.Phases[over+1].from <= recoverySeconds {
		r.addFinding(what, Unknown, "the test ended before recovery could be measured.")
		return
	}
	p, last := r.Phases[over+1], 0.0
	late := max(latencyBudget, slowdownFactor*r.Phases[0].P99/1000) // a slow cluster is compared with its own baseline
	for _, x := range all.recordsBetween(p.from, p.end) {
		if x.kind != 0 || float64(x.took) > late {
			last = float64(x.due) - p.from
		}
	}
	r.Recovery = &last
	switch {
	case last == 0:
		r.addFinding(what, CheckPassed, "after the overload everything was accepted, and decided within %.0f s.", late)
	case last <= recoverySeconds:
		r.addFinding(what, CheckPassed, "none was refused or took over %.0f s later than %.1f s after the overload.", late, last)
	default:
		r.addFinding(what, CheckFailed, "one was refused or took over %.0f s as late as %.1f s after the overload.", late, last)
	}
}
