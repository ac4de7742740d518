package ruleset

import (
	"fmt"
	"slices"
)

// Description is a rule or a score band, as the manual lists it.
type Description struct {
	Reason
	Signals []string // all signals in the condition
}

// Describe returns the set's rules, then its score bands that give a reason.
func (r *Rules) Describe() []Description {
	all, below := r.describe(r.rules), float64(maxScore)
	for _, b := range r.otherwise {
		if b.Outcome != Accepted {
			b.Text += fmt.Sprintf(" (a score from %g to under %g)", b.From, below)
			all = append(all, Description{Reason: r.newReason(b.explanation, otherwise, "", b.Outcome)})
		}
		below = b.From
	}
	return all
}

// DescribeMandatory returns the rules that every set must enforce itself, and those that are applied on its behalf.
func (r *Rules) DescribeMandatory() (required, supplied []Description) {
	return r.describe(r.mandatory), r.describe(r.supplied)
}

// DescribeImplicit returns the reasons that a decision can have although no rule names them.
func (r *Rules) DescribeImplicit() (all []Description) {
	for _, e := range slices.Concat(implicitReasons(), []explanation{unjudgedReason(), noScoreReason()}) {
		all = append(all, Description{Reason: r.newReason(e, "", "", Review)})
	}
	return all
}

func (r *Rules) describe(rules []compiledRule) (all []Description) {
	for _, c := range rules {
		all = append(all, Description{r.newReason(c.explanation, c.ID, c.signal, c.Outcome), c.signals})
	}
	return all
}
