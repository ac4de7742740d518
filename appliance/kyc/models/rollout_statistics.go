package models

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Statistics holds the cluster's figures about the next pack. They stay after a rollback and after the promotion.
type Statistics struct {
	// Shadow covers all shadow runs of this migration, and Canary its last canary.
	Shadow, Canary Figures
}

// Figures compares the active and the next pack on the same sessions. It holds no personal data.
type Figures struct {
	// Decided counts the sessions given to a canary, and OverBudget those that took longer than the budget.
	Decided, OverBudget int64
	// Errors counts the sessions on which the next pack failed and the active one did not.
	Errors int64
	// Compared counts the sessions that both packs have verified, and Skipped those that were not repeated because
	// the node was busy or the person was erased.
	Compared, Skipped int64
	// Different counts the compared sessions with different outcomes. Outcomes lists all pairs, the most frequent first.
	Different int64
	Outcomes  []OutcomePair
	// These count the sessions in which only one pack matched portrait and selfie, and those in which only one
	// found the face under another name or on the blocklist.
	MatchOnlyActive, MatchOnlyNext, DuplicateOnlyActive, DuplicateOnlyNext int64
	// ScoreShift is the mean change of the match score, in powers of ten of the FMR. It is positive if the next pack
	// is more certain that portrait and selfie show one person.
	ScoreShift float64
	// ActiveTime and NextTime are the mean times that the packs took to detect, embed and assess the faces. The
	// pack that repeats a session in a shadow yields to other work.
	ActiveTime, NextTime time.Duration
}

// OutcomePair counts the sessions with one outcome by the active pack and one by the next.
type OutcomePair struct {
	Active, Next string // approved, review, rejected or retake
	Sessions     int64
}

// These are the names of the stored counts.
const (
	countDecided             = "decided"
	countOverBudget          = "over_budget"
	countErrors              = "errors"
	countCompared            = "compared"
	countSkipped             = "skipped"
	countMatchOnlyActive     = "match_only_active"
	countMatchOnlyNext       = "match_only_next"
	countDuplicateOnlyActive = "duplicate_only_active"
	countDuplicateOnlyNext   = "duplicate_only_next"
	countScored              = "scored"
	countShift               = "shift_thousandths"
	countActiveTime          = "active_us"
	countNextTime            = "next_us"
	outcomePrefix            = "outcome." // followed by both outcomes, with a dot between them
)

// Statistics returns the figures that all nodes have recorded so far.
func (m *Monitor) Statistics() (*Statistics, error) {
	t, err := m.loadTrial("")
	if err != nil {
		return nil, err
	}
	return &Statistics{Shadow: newFigures(t.Shadow), Canary: newFigures(t.Canary)}, nil
}

func (m *Monitor) loadTrial(tenant string) (*command.Trial, error) {
	return state.Read(m.Store.State, func(v *state.View) (*command.Trial, error) { return v.Trial(tenant) })
}

// newFigures sums stored counts.
func newFigures(counts []*command.TrialCount) Figures {
	n := map[string]int64{}
	for _, c := range counts {
		n[c.Name] += c.Value
	}
	f := Figures{Decided: n[countDecided], OverBudget: n[countOverBudget], Errors: n[countErrors], Compared: n[countCompared], Skipped: n[countSkipped],
		MatchOnlyActive: n[countMatchOnlyActive], MatchOnlyNext: n[countMatchOnlyNext],
		DuplicateOnlyActive: n[countDuplicateOnlyActive], DuplicateOnlyNext: n[countDuplicateOnlyNext]}
	f.ScoreShift = float64(n[countShift]) / 1000 / float64(max(1, n[countScored]))
	f.ActiveTime = time.Duration(n[countActiveTime]/max(1, f.Compared)) * time.Microsecond
	f.NextTime = time.Duration(n[countNextTime]/max(1, f.Compared)) * time.Microsecond
	for name, sessions := range n {
		if pair, ok := strings.CutPrefix(name, outcomePrefix); ok {
			active, next, _ := strings.Cut(pair, ".")
			if f.Outcomes = append(f.Outcomes, OutcomePair{active, next, sessions}); active != next {
				f.Different += sessions
			}
		}
	}
	slices.SortFunc(f.Outcomes, func(a, b OutcomePair) int {
		return cmp.Or(cmp.Compare(b.Sessions, a.Sessions), cmp.Compare(a.Active, b.Active), cmp.Compare(a.Next, b.Next))
	})
	return f
}
