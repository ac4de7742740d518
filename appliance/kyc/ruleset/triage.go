package ruleset

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// triageData holds the urgency of review reasons, by code or by the prefix before the first dot. Unlisted
// reasons have the lowest priority.
//
//go:embed triage.json
var triageData []byte

// Triage defines how soon a case must be decided, and by whom.
type Triage struct {
	Priority int           // 1, the most urgent, to 4
	Within   time.Duration // deadline for the decision
	Second   bool          // needs four-eyes approval
	Escalate bool          // compliance decides
}

// Priorities is the number of case priorities. 1 is the most urgent.
const Priorities = 4

// ReasonTriage holds the triage settings of one reason.
type ReasonTriage struct {
	Priority int
	Second   bool // needs four-eyes approval
}

// Urgency holds a tenant's triage settings.
type Urgency struct {
	Within  []time.Duration // deadline per priority; empty means the defaults
	Reasons map[string]ReasonTriage
}

func (u ReasonTriage) merge(was ReasonTriage) ReasonTriage {
	return ReasonTriage{cmp.Or(u.Priority, was.Priority, Priorities), u.Second || was.Second}
}

type triageTable struct {
	Minutes []int // deadline per priority
	Reasons map[string]ReasonTriage
}

// WithUrgency returns a copy of r with a tenant's triage settings. They can add four-eyes approval, but not
// remove it.
func (r *Rules) WithUrgency(u Urgency) *Rules {
	own, t := *r, &triageTable{r.triage.Minutes, maps.Clone(r.triage.Reasons)}
	own.triage = t
	if len(u.Within) > 0 {
		t.Minutes = nil
		for _, within := range u.Within {
			t.Minutes = append(t.Minutes, int(within.Minutes()))
		}
	}
	for code, is := range u.Reasons {
		was, _ := r.triage.lookup(code)
		t.Reasons[code] = is.merge(was)
		for one, was := range r.triage.Reasons { // a prefix applies to all its codes
			if _, set := u.Reasons[one]; !set && strings.HasPrefix(one, code+".") {
				t.Reasons[one] = is.merge(was)
			}
		}
	}
	if hit, set := u.Reasons[HitReason]; set { // it covered all alerts before there were categories
		for _, code := range []string{AdverseMediaReason, PEPReason} {
			t.Reasons[code] = u.Reasons[code].merge(hit.merge(t.Reasons[code]))
		}
	}
	return &own
}

func readTriage() (*triageTable, error) {
	t := &triageTable{}
	if err := json.Unmarshal(triageData, t); err != nil {
		return nil, fmt.Errorf("invalid built-in triage table: %w", err)
	}
	return t, nil
}

// lookup returns the triage of a reason, by its code or else its prefix.
func (t *triageTable) lookup(code string) (ReasonTriage, bool) {
	one, known := t.Reasons[code]
	if !known {
		family, _, _ := strings.Cut(code, ".")
		one, known = t.Reasons[family]
	}
	return one, known
}

// DeadlineMinutes returns the time to decide a case for each priority, the most urgent first.
func (r *Rules) DeadlineMinutes() []int { return slices.Clone(r.triage.Minutes) }

// Triage returns the triage of a review with these reasons.
func (r *Rules) Triage(reasons ...Reason) Triage { return r.triage.forReasons(reasons) }

// forReasons returns the strictest triage of the given reasons.
func (t *triageTable) forReasons(reasons []Reason) Triage {
	all := Triage{Priority: len(t.Minutes)}
	for _, r := range reasons {
		one, known := t.lookup(r.Code)
		if known {
			all.Priority = min(all.Priority, one.Priority)
		}
		all.Second = all.Second || one.Second
		all.Escalate = all.Escalate || r.Escalate
	}
	all.Within = time.Duration(t.Minutes[all.Priority-1]) * time.Minute
	return all
}
