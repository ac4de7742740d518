package loadtest

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Result is the report of a load test.
type Result struct {
	Profile     Profile   `json:"profile"`
	Started     time.Time `json:"started_at"`
	Seconds     float64   `json:"seconds"`
	Interrupted bool      `json:"interrupted"`
	CutOff      int       `json:"cut_off"`         // in flight when interrupted; not counted elsewhere
	Rate        float64   `json:"rate_per_minute"` // base rate of the schedule
	Due         int       `json:"due"`
	Decided     int       `json:"decided"`
	Refused     int       `json:"refused"`
	Failed      int       `json:"failed"`
	PerMinute   float64   `json:"decided_per_minute"`
	// Most is the peak rate of decisions per minute, averaged over a sixth of the test. If the load exceeded
	// it, this is the cluster's capacity.
	Most     float64        `json:"most_per_minute"`
	Times    []StageLatency `json:"times"`
	Errors   []ErrorCount   `json:"errors"`
	Phases   []PhaseResult  `json:"phases"`
	Nodes    []NodeStats    `json:"nodes"`
	GPUs     []GPUStats     `json:"gpus,omitempty"`
	Findings []Finding      `json:"findings"`
	Slices   []Interval     `json:"slices"`
	// Recovery is how many seconds after an overload the last verification was refused or late. It is nil if
	// that was not measured.
	Recovery *float64 `json:"recovery_seconds,omitempty"`
}

// StageLatency holds the latency percentiles of a stage, in milliseconds.
type StageLatency struct {
	Stage string  `json:"stage"`
	P50   float64 `json:"p50_ms"`
	P95   float64 `json:"p95_ms"`
	P99   float64 `json:"p99_ms"`
}

// ErrorCount is the number of errors of one kind.
type ErrorCount struct {
	Kind  string `json:"kind"`
	Count int    `json:"count"`
}

// PhaseResult holds the results of the verifications due in one phase of the schedule.
type PhaseResult struct {
	Name      string  `json:"name"`
	Seconds   float64 `json:"seconds"`
	Due       float64 `json:"due_per_minute"`
	Decided   float64 `json:"decided_per_minute"`
	Refused   int     `json:"refused"`
	P50       float64 `json:"p50_ms"`
	P95       float64 `json:"p95_ms"`
	P99       float64 `json:"p99_ms"`
	from, end float64 // seconds
	overload  bool
}

// NodeStats summarises a node's metrics during the test.
type NodeStats struct {
	Node    string  `json:"node"`
	Waiting int     `json:"most_waiting"`
	First   float64 `json:"first_memory_bytes"`
	Most    float64 `json:"most_memory_bytes"`
	Last    float64 `json:"last_memory_bytes"`
	memory  []float64
}

// Interval is one time interval of the test, for the charts.
type Interval struct {
	Second  float64   `json:"second"` // start time
	Due     int       `json:"due"`
	Decided int       `json:"decided"` // decisions made in this interval, whenever they were due
	Refused int       `json:"refused"`
	Failed  int       `json:"failed"`
	P50     float64   `json:"p50_ms"` // median latency of the verifications due in this interval
	P99     float64   `json:"p99_ms"`
	Waiting int       `json:"waiting"`      // sum over all nodes
	Memory  []float64 `json:"memory_bytes"` // per node
}

// slicesShown is the number of bars per chart; more could not be told apart.
const slicesShown = 60

func (t *Test) buildResult(begin time.Time, took time.Duration, phases []phase, all *recorder, interrupted bool) *Result {
	r := &Result{Profile: t.Profile, Started: begin.UTC(), Seconds: took.Seconds(), Interrupted: interrupted, CutOff: all.cut, Rate: t.Rate,
		Due: len(all.records), Errors: []ErrorCount{}, Nodes: []NodeStats{}, Findings: []Finding{}}
	slices.SortFunc(all.records, func(a, b record) int { return cmp.Compare(a.due, b.due) })
	kinds := map[string]int{}
	for _, x := range all.records {
		switch kind := all.kinds[x.kind]; kind {
		case "":
			r.Decided++
			continue
		case Refused:
			r.Refused++
			fallthrough
		default:
			kinds[kind]++
		}
	}
	r.Failed = r.Due - r.Decided - r.Refused
	for _, k := range slices.Sorted(maps.Keys(kinds)) {
		r.Errors = append(r.Errors, ErrorCount{k, kinds[k]})
	}
	decided := all.filterDecided(all.records)
	r.PerMinute = perMinute(r.Decided, r.Seconds)
	r.Most = peakRate(decided, r.Seconds/6)
	for _, s := range []struct {
		name string
		of   func(record) float32
	}{
		{"whole", func(x record) float32 { return x.took }},
		{"document", func(x record) float32 { return x.document }},
		{"face", func(x record) float32 { return x.face }},
		{"engine", func(x record) float32 { return x.work }},
		{"upload, queue and commit", func(x record) float32 { return x.took - x.work }},
	} {
		q := quantiles(decided, s.of)
		r.Times = append(r.Times, StageLatency{s.name, q(50), q(95), q(99)})
	}
	r.addPhases(phases, all)
	r.addNodes(all.samples)
	r.addGPUs(all.samples)
	r.addSlices(all)
	r.evaluate(all)
	return r
}

func (t *recorder) filterDecided(of []record) (all []record) {
	for _, x := range of {
		if x.kind == 0 {
			all = append(all, x)
		}
	}
	return all
}

// recordsBetween returns the records that were due in [from, end).
func (t *recorder) recordsBetween(from, end float64) []record {
	at := func(s float64) int {
		i, _ := slices.BinarySearchFunc(t.records, s, func(x record, s float64) int { return cmp.Compare(float64(x.due), s) })
		return i
	}
	return t.records[at(from):at(end)]
}

func perMinute(n int, seconds float64) float64 { return 60 * float64(n) / max(seconds, 1e-3) }

// quantiles returns a function that gives the p-th percentile (nearest rank) of a record field in
// milliseconds, or 0 if there are no records.
func quantiles(records []record, of func(record) float32) func(p int) float64 {
	all := make([]float32, len(records))
	for i, x := range records {
		all[i] = of(x)
	}
	slices.Sort(all)
	return func(p int) float64 {
		if len(all) == 0 {
			return 0
		}
		return 1000 * float64(all[(len(all)*p+99)/100-1])
	}
}

func totalLatency(x record) float32 { return x.took }

// peakRate returns the highest completion rate per minute in any window of the given seconds.
func peakRate(decided []record, window float64) float64 {
	ends := make([]float64, len(decided))
	for i, x := range decided {
		ends[i] = float64(x.due) + float64(x.took)
	}
	slices.Sort(ends)
	best, from := 0, 0
	for i, end := range ends {
		for end-ends[from] > window {
			from++
		}
		best = max(best, i-from+1)
	}
	return perMinute(best, window)
}

func (r *Result) addPhases(phases []phase, all *recorder) {
	start := 0.0
	for _, p := range phases {
		end := min(start+p.length.Seconds(), r.Seconds)
		if end <= start {
			return
		}
		due := all.recordsBetween(start, end)
		decided := all.filterDecided(due)
		q := quantiles(decided, totalLatency)
		one := PhaseResult{Name: p.name, Seconds: end - start, Due: perMinute(len(due), end-start), Decided: perMinute(len(decided), end-start),
			P50: q(50), P95: q(95), P99: q(99), from: start, end: end, overload: p.overload}
		for _, x := range due {
			if all.kinds[x.kind] == Refused {
				one.Refused++
			}
		}
		r.Phases = append(r.Phases, one)
		start = end
	}
}

func (r *Result) addNodes(looks []nodeSample) {
	at := map[string]int{}
	for _, l := range looks {
		for _, n := range l.nodes {
			i, known := at[n.Name]
			if !known {
				i = len(r.Nodes)
				at[n.Name] = i
				r.Nodes = append(r.Nodes, NodeStats{Node: n.Name, First: n.Memory})
			}
			w := &r.Nodes[i]
			w.Waiting, w.Most, w.Last = max(w.Waiting, n.Waiting), max(w.Most, n.Memory), n.Memory
			w.memory = append(w.memory, n.Memory)
		}
	}
}

func (r *Result) addSlices(all *recorder) {
	wide := r.Seconds / slicesShown
	if wide <= 0 {
		return
	}
	r.Slices = make([]Interval, slicesShown)
	at := func(second float64) *Interval { return &r.Slices[max(0, min(int(second/wide), slicesShown-1))] }
	for i := range r.Slices {
		from := float64(i) * wide
		due := all.recordsBetween(from, from+wide)
		q := quantiles(all.filterDecided(due), totalLatency)
		r.Slices[i] = Interval{Second: from, Due: len(due), P50: q(50), P99: q(99), Memory: make([]float64, len(r.Nodes))}
	}
	for _, x := range all.records {
		s := at(float64(x.due) + float64(x.took))
		switch all.kinds[x.kind] {
		case "":
			s.Decided++
		case Refused:
			s.Refused++
		default:
			s.Failed++
		}
	}
	for _, l := range all.samples {
		s, waiting := at(l.at), 0
		for _, n := range l.nodes {
			waiting += n.Waiting
			i := slices.IndexFunc(r.Nodes, func(w NodeStats) bool { return w.Node == n.Name })
			s.Memory[i] = max(s.Memory[i], n.Memory)
		}
		s.Waiting = max(s.Waiting, waiting)
	}
}
