package pilot

import (
	"cmp"
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/workstation/evaluation"
)

const (
	// noOutcome stands for the bank's outcome of a row that names none.
	noOutcome = "none"
	notJudged = "not judged"
)

// Question says what Gatehouse would do with the rows that share an outcome of the bank's.
type Question struct {
	// BanksOutcome is approved, rejected, fraud, review or none. The rows of fraud are among the rejected ones too.
	BanksOutcome string `json:"bank_outcome"`
	Rows         int    `json:"rows"`
	NotJudged    int    `json:"not_judged"`
	// Outcomes divides the judged rows. It is empty if there are none.
	Outcomes []Share `json:"outcomes"`
}

// isFraud leaves out a customer whom the bank approved and has kept, and does not call the perpetrator: they may be the victim.
func (r *row) isFraud() bool {
	h := r.past
	isKept := h.HasAccount && h.Outcome == customerfile.Approved && !h.Perpetrator
	return h.Status == customerfile.StatusFraud && !isKept
}

// banksOutcome counts fraud as rejected even if the bank approved it at first, because that is whom Gatehouse should stop.
func (r *row) banksOutcome() string {
	if r.isFraud() {
		return customerfile.Rejected
	}
	return r.past.Outcome
}

func (r *row) isRejected() bool { return r.banksOutcome() == customerfile.Rejected }

// withOutcome returns the rows that a question is about.
func withOutcome(rows []*row, banks string) []*row {
	if banks == customerfile.StatusFraud {
		return filter(rows, (*row).isFraud)
	}
	return filter(rows, func(r *row) bool { return cmp.Or(r.banksOutcome(), noOutcome) == banks })
}

// ask returns a question for each outcome that the bank has given to any of the rows.
func ask(rows []*row) []Question {
	questions := []Question{}
	for _, banks := range []string{customerfile.Approved, customerfile.Rejected, customerfile.StatusFraud, customerfile.Review, noOutcome} {
		if own := withOutcome(rows, banks); len(own) > 0 {
			questions = append(questions, newQuestion(banks, own))
		}
	}
	return questions
}

func newQuestion(banks string, rows []*row) Question {
	return Question{BanksOutcome: banks, Rows: len(rows), NotJudged: len(rows) - len(judged(rows)), Outcomes: outcomeShares(rows)}
}

// Whom returns the question's people as a phrase.
func (q Question) Whom() string {
	phrases := map[string]string{
		customerfile.Approved:    "the %d whom you approved",
		customerfile.Rejected:    "the %d whom you rejected",
		customerfile.StatusFraud: "the %d among them whom you marked as fraud",
		customerfile.Review:      "the %d whom you had not decided",
		noOutcome:                "the %d without an outcome of yours",
		"":                       "all %d",
	}
	return fmt.Sprintf(phrases[q.BanksOutcome], q.Rows)
}

// Action returns what Gatehouse does to reach the outcome with an index in Outcomes.
func (Question) Action(i int) string { return []string{"approve", "ask again", "review", "reject"}[i] }

func (q Question) table(prefix string) evaluation.Table {
	t := newTable(prefix+"Of "+q.Whom()+":", "Gatehouse would", "rows", "share (95 % interval)")
	for i, s := range q.Outcomes {
		t.Rows = append(t.Rows, []string{q.Action(i), fmt.Sprintf("%d of %d", s.Count, s.Of), s.String()})
	}
	if q.NotJudged > 0 {
		t.Rows = append(t.Rows, []string{"(" + notJudged + ")", fmt.Sprint(q.NotJudged)})
	}
	return t
}

// LacksRejected reports whether no row that the bank rejected was judged, so that the pilot says nothing about missed fraud.
func (r *Report) LacksRejected() bool {
	return !slices.ContainsFunc(slices.Concat(r.Questions, r.DocumentChecks), func(q Question) bool {
		return q.BanksOutcome == customerfile.Rejected && len(q.Outcomes) > 0
	})
}
