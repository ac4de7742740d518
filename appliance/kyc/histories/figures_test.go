package histories

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// recount counts the figures of the reports from the audit log, as an auditor would by docs/compliance/reports.md.
type recount struct {
	figures map[string]uint64
	// These are by session.
	reasons    map[string][]string // of the rules' latest decision
	isVerified map[string]bool
	isInReview map[string]bool // it waits for its first decision by people
	isAskedFor map[string]bool // and slot: its picture has counted as a retake
}

func fact(e *audit.Leaf, name string) string {
	value, _ := e.Data[name].(string)
	return value
}

func (r *recount) add(e *audit.Leaf) {
	session := e.Object.ID
	if of := fact(e, "session"); of != "" {
		session = of
	}
	switch e.Action {
	case audit.SessionCreate:
		r.figures["started"]++
	case audit.SessionExpire:
		r.figures["expired"]++
	case audit.SessionCancel:
		r.figures["expired"]++
		r.figures["cancelled"]++
	case audit.SessionFail:
		if r.reasons[session] == nil { // otherwise its case goes on
			r.figures["failed"]++
		}
	case audit.SessionEvidenceAdd:
		delete(r.isAskedFor, session+fact(e, "slot"))
		if why := fact(e, "retake"); why != "" {
			r.askAgain(session+fact(e, "retake_slot"), why)
		}
	case audit.SessionReturn:
		if picture := session + fact(e, "slot"); !r.isAskedFor[picture] || fact(e, "case") != "" {
			r.askAgain(picture, e.Reason)
		}
	case audit.DecisionMake:
		r.reasons[session] = []string{}
		for i := 1; fact(e, fmt.Sprint("reason_", i)) != ""; i++ {
			r.reasons[session] = append(r.reasons[session], fact(e, fmt.Sprint("reason_", i)))
		}
		if outcome := fact(e, "outcome"); outcome != state.InReview { // one that waits for a list has no case yet
			r.verify(session, outcome)
		}
	case audit.ReviewOpen:
		if r.reasons[session] != nil && fact(e, "desk") != state.QueueLists {
			r.verify(session, state.InReview)
		}
	case audit.ReviewDecide, audit.ReviewSettle:
		if outcome := fact(e, "outcome"); outcome != "" && r.isInReview[session] {
			r.figures["reviewers have "+outcome]++
			delete(r.isInReview, session)
		}
	}
}

func (r *recount) askAgain(picture, why string) {
	code, _, _ := strings.Cut(why, ":")
	r.figures["retake for "+code]++
	r.isAskedFor[picture] = true
}

// verify counts the first decision of the rules on a session.
func (r *recount) verify(session, outcome string) {
	if r.isVerified[session] {
		return
	}
	r.isVerified[session] = true
	r.isInReview[session] = outcome == state.InReview
	r.figures[outcome]++
	for _, code := range r.reasons[session] {
		if outcome != state.Approved {
			r.figures[outcome+" for "+code]++
		}
	}
}

// checkFigures compares the reports with the audit log.
func (w *world) checkFigures() {
	if w.wasRestored { // the log keeps what the figures have lost
		return
	}
	logged := &recount{
		figures:    map[string]uint64{},
		reasons:    map[string][]string{},
		isVerified: map[string]bool{},
		isInReview: map[string]bool{},
		isAskedFor: map[string]bool{},
	}
	for _, e := range w.bank.Events(audit.SessionCreate, audit.SessionExpire, audit.SessionCancel, audit.SessionFail, audit.SessionReturn,
		audit.SessionEvidenceAdd, audit.DecisionMake, audit.ReviewOpen, audit.ReviewDecide, audit.ReviewSettle) {
		logged.add(e)
	}

	from := w.bank.Cluster.Now().AddDate(-19, 0, 0).Format(time.DateOnly)
	report, err := w.bank.Statistics.Report(w.ctx, w.bank.Officer, statistics.Query{From: from, Zone: "Pacific/Chatham"})
	require.NoError(w.t, err, "reading the figures")
	p := report.Current
	shown := map[string]uint64{
		"started":                 p.Started,
		"expired":                 p.Expired,
		"cancelled":               p.Cancelled,
		"failed":                  p.Failed,
		state.Approved:            p.Approved,
		state.InReview:            p.Review,
		state.Rejected:            p.Rejected,
		"reviewers have approved": p.ReviewApproved,
		"reviewers have rejected": p.ReviewRejected,
	}
	for name, counts := range map[string][]statistics.Count{state.InReview: p.ReviewReasons, state.Rejected: p.RejectionReasons, "retake": p.RetakeReasons} {
		for _, c := range counts {
			shown[name+" for "+c.Code] = c.Count
		}
	}

	for _, name := range slices.Concat(slices.Sorted(maps.Keys(shown)), slices.Sorted(maps.Keys(logged.figures))) {
		kind, _, _ := strings.Cut(name, " for ")
		if kind == "retake" && strings.Contains(w.story[0], "upgrading") { // the release before does not log a refusal on arrival
			continue
		}
		w.expect("figures: the log agrees on "+kind, shown[name] == logged.figures[name], "%s: %d shown, %d logged", name, shown[name], logged.figures[name])
	}
	var inSeries uint64
	for _, one := range report.Series {
		inSeries += one.Verifications
	}
	w.expect("figures: the chart adds up", inSeries == p.Verifications, "%d in the chart, %d in all", inSeries, p.Verifications)
}
