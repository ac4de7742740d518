package acceptance

import (
	"maps"
	"math"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
)

// finding is what is compared of a verification. It has personal data, and stays in memory.
type finding struct {
	outcome    string
	reasons    []string // their codes, sorted
	fields     map[string]string
	similarity *float64 // of portrait and selfie
}

// isJudged is false for the zero finding, which is that of a row whose pictures cannot be used.
func (f finding) isJudged() bool { return f.outcome != "" }

func newFinding(outcome string, r *measurement.Result) finding {
	f := finding{outcome: outcome, fields: map[string]string{}}
	for _, reason := range r.Reasons {
		f.reasons = append(f.reasons, reason.Code)
	}
	slices.Sort(f.reasons)
	if r.Document != nil {
		for name, field := range r.Document.Fields {
			f.fields[name] = field.Value
		}
	}
	for _, s := range r.Signals {
		if s.Name == ruleset.Match {
			f.similarity = s.Value
		}
	}
	return f
}

// Changes counts the customers for whom any verification of a run differed from the CPU's.
type Changes struct {
	Decisions int `json:"decisions"`
	// Reasons counts those with the same decision for other reasons.
	Reasons int `json:"reasons"`
	// Fields counts them by the field's name.
	Fields map[string]int `json:"fields"`
	// Similarity is the largest difference in the similarity of portrait and selfie.
	Similarity float64 `json:"similarity"`
	// Rows holds the numbers of the rows with another decision or field. They are not on the page.
	Rows []int `json:"rows"`
}

// changes collects Changes. It holds sets of rows, because a run judges a customer many times.
type changes struct {
	decisions, reasons, rows map[int]bool
	fields                   map[string]map[int]bool
	similarity               float64
}

func newChanges() *changes {
	return &changes{decisions: map[int]bool{}, reasons: map[int]bool{}, rows: map[int]bool{}, fields: map[string]map[int]bool{}}
}

func (c *changes) add(row int, cpu, gpu finding) {
	switch {
	case cpu.outcome != gpu.outcome:
		c.decisions[row], c.rows[row] = true, true
	case !slices.Equal(cpu.reasons, gpu.reasons):
		c.reasons[row] = true
	}

	for _, fields := range []map[string]string{cpu.fields, gpu.fields} {
		for name := range fields {
			if cpu.fields[name] == gpu.fields[name] {
				continue
			}
			if c.fields[name] == nil {
				c.fields[name] = map[int]bool{}
			}
			c.fields[name][row], c.rows[row] = true, true
		}
	}

	if cpu.similarity != nil && gpu.similarity != nil {
		c.similarity = max(c.similarity, math.Abs(*cpu.similarity-*gpu.similarity))
	}
}

func (c *changes) summary() *Changes {
	s := &Changes{
		Decisions:  len(c.decisions),
		Reasons:    len(c.reasons),
		Fields:     map[string]int{},
		Similarity: c.similarity,
		Rows:       slices.AppendSeq([]int{}, maps.Keys(c.rows)),
	}
	slices.Sort(s.Rows)
	for name, rows := range c.fields {
		s.Fields[name] = len(rows)
	}
	return s
}
