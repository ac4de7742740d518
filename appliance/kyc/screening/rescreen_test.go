package screening_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// states returns the states of the customers' sessions, in order.
func (w *world) states(ids ...string) (all string) {
	w.t.Helper()
	must(w.t, w.Store.State.View(func(v *state.View) error {
		for _, id := range ids {
			s, err := v.Session(bank, "ses_"+id)
			if err != nil {
				return err
			}
			all += s.State + " "
		}
		return nil
	}))
	return all
}

func (w *world) repeat(name string) *command.Repeat {
	w.t.Helper()
	l, err := w.lists.List(w.t.Context(), officer(bank, "a"), name)
	must(w.t, err)
	return l.Repeat
}

// A customer whom a new list version matches gets a case with the hit. The case closes when the match is
// gone.
func TestCustomersAreScreenedAgain(t *testing.T) {
	w := founded(t)
	q := anna()
	w.customer("anna", &q)
	w.customer("early", nil) // the same name, from a result of an earlier release
	for i := range 30 {
		w.customer(fmt.Sprint("other", i), &match.Query{Names: []string{"Otto Specimen"}})
	}
	own := file(t, "own.csv")
	w.activated(bank, "own", map[string][]byte{"own.csv": own})
	must(t, w.lists.Rescreen(t.Context()))
	assert.Equal(t, "review review approved ", w.states("anna", "early", "other1"), "states")
	if c := w.caseOf("anna"); time.Duration(c.DueNs-c.OpenedNs) != screening.DefaultDeadline {
		t.Errorf("the alert is due after %v", time.Duration(c.DueNs-c.OpenedNs))
	}
	got := w.repeat("own")
	assert.EqualValues(t, 32, got.Compared, "Compared")
	assert.EqualValues(t, 2, got.Raised, "Raised")
	assert.NotZero(t, got.FinishedNs, "FinishedNs")
	must(t, w.lists.Rescreen(t.Context())) // there is nothing to do
	var tenant *command.Tenant
	var subject *command.Subject
	must(t, w.Store.State.View(func(v *state.View) (err error) {
		if tenant, err = v.Tenant(bank); err == nil {
			subject, err = v.Subject(bank, "sub_anna")
		}
		return err
	}))
	k, err := w.Store.Keys.Tenant(bank, tenant.Key)
	must(t, err)
	u, err := k.Subject("sub_anna", subject.Key)
	must(t, err)
	r, err := w.lists.AddRescreeningHits(bank, "ses_anna", u, nil)
	require.NoError(t, err)
	require.Len(t, r.Hits, 1, "Hits")
	require.Equal(t, "p-1", r.Hits[0].Entry, "Hits[0].Entry")
	require.True(t, r.Hits[0].Alert, "Hits[0].Alert")

	// After a reviewer clears the hit, the next version does not raise it again.
	must(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_anna", &r.Hits[0], screening.Other, nil))
	more := append(bytes.Clone(own), "p-3,person,Otto Specimen,,,,,,,,\n"...)
	w.activated(bank, "own", map[string][]byte{"own.csv": more})
	must(t, w.lists.Rescreen(t.Context()))
	got = w.repeat("own")
	assert.EqualValues(t, 32, got.Compared, "Compared")
	assert.EqualValues(t, 30, got.Raised, "Raised")
	assert.Zero(t, got.Withdrawn, "Withdrawn")

	// Without the entry, the hits are closed.
	lines := bytes.SplitAfter(more, []byte("\n"))
	for i, l := range lines {
		if bytes.HasPrefix(l, []byte("p-1,")) {
			lines[i] = nil
		}
	}
	w.activated(bank, "own", map[string][]byte{"own.csv": bytes.Join(lines, nil)})
	must(t, w.lists.Rescreen(t.Context()))
	result, found := w.states("anna", "early", "other1"), w.repeat("own")
	assert.Equal(t, "approved approved review ", result, "states")
	assert.EqualValues(t, 2, found.Withdrawn, "Withdrawn")
}

// A true match that was approved while its entry was gone returns to review with the entry, even if its hit was
// never withdrawn, or its name does not match.
func TestRestoredEntryRevokesApproval(t *testing.T) {
	w := founded(t)
	without := "id,type,name\n"
	for i := range 20 {
		without += fmt.Sprintf("p-%d,person,Kunigunde Wolpertinger\n", i)
	}
	w.customer("a", called("Ottokar Zwiebelfisch"))
	w.customer("b", called("Maria Mustermann"))
	w.activated(bank, "own", map[string][]byte{"own.csv": []byte(without + "x2,person,Ottokar Zwiebelfisch\n")})
	must(t, w.lists.Rescreen(t.Context()))
	hit, c := w.search(w.lists, bank, "", *called("Ottokar Zwiebelfisch")).Hits[0], officer(bank, "a")
	must(t, w.lists.Judge(t.Context(), c, "sub_a", &hit, screening.Same, nil))
	must(t, w.lists.Judge(t.Context(), c, "sub_b", &hit, screening.Same, nil))

	l := w.activated(bank, "own", map[string][]byte{"own.csv": []byte(without)})
	w.customer("c", called("Ottokar Zwiebelfisch"))
	propose := func(c access.Caller, kind command.Type, p proto.Message) {
		_, err := w.lists.Propose(t.Context(), c, kind, p, nil, proposal.Event(c, audit.ReviewOpen, "case", "ses_a"))
		must(t, err)
	}
	delisted, err := w.lists.Delisted(t.Context(), bank, "sub_a")
	must(t, err)
	for _, by := range []access.Caller{c, officer(bank, "b")} {
		propose(by, command.Type_CLAIM_CASE, &command.ClaimCase{Session: "ses_a", Desks: []string{state.QueueCompliance}})
		propose(by, command.Type_DECIDE_CASE, &command.DecideCase{
			Session:  "ses_a",
			Outcome:  state.Approved,
			Reason:   "not_listed",
			Screened: &command.Screened{Versions: []string{l.Active.Id}},
			Delisted: delisted,
		})
	}
	require.Equal(t, "approved approved approved ", w.states("a", "b", "c"), "states")
	_, err = w.lists.Undo(t.Context(), c, "own", l.Active.Id, nil)
	must(t, err)
	must(t, w.lists.Rescreen(t.Context()))
	assert.Equal(t, "review review review ", w.states("a", "b", "c"), "states")
}

func TestRemovedListLeavesNoHits(t *testing.T) {
	w := founded(t)
	w.customer("a", called("Ottokar Zwiebelfisch"))
	l := w.activated(bank, "own", map[string][]byte{"own.csv": []byte(missedList)})
	must(t, w.lists.Rescreen(t.Context()))
	_, err := w.lists.Undo(t.Context(), officer(bank, "a"), "own", l.Active.Id, nil)
	kyctest.WantProblem(t, err, problem.SecondPerson)
	_, err = w.lists.Undo(t.Context(), officer(bank, "b"), "own", l.Active.Id, nil)
	must(t, err)
	_, err = w.lists.Remove(t.Context(), officer(bank, "a"), "own")
	must(t, err)
	history, err := w.lists.History(bank, "sub_a")
	got := w.states("a")
	require.NoError(t, err, "%s", got)
	assert.Equal(t, "approved ", got, "states")
	require.Len(t, history, 2, "history")
	assert.Equal(t, state.RecordWithdrawn, history[1].Kind, "history[1].Kind")
}

func TestOriginNamesMostSeriousAlert(t *testing.T) {
	at := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	r := &screening.Result{Hits: []screening.Hit{
		{List: "peps", Alert: true, Score: 40, MonitoredAt: at, EntrySummary: screening.EntrySummary{Category: screening.PEP}},
		{List: "un", Alert: true, Score: 30, EntrySummary: screening.EntrySummary{Category: screening.Sanctions}}}}
	got := r.DescribeMonitoring("Customer", at)
	assert.Regexp(t, `^Possible sanctions match on list un\. Possible PEP match on list peps, found by .* on 2026-12-01\.`, got)
}

func TestEveryJudgementFollowsAnAlert(t *testing.T) {
	var got string
	for _, e := range screening.AddMissingAlerts([]screening.Event{{Kind: state.RecordAlert, Entry: "1"}, {Kind: state.RecordTrueMatch, Entry: "1"},
		{Kind: state.RecordFalsePositive, Entry: "2"}, {Kind: state.RecordTrueMatch, Entry: "2"}}) {
		got += e.Kind + e.Entry + " "
	}
	assert.Equal(t, "alert1 true_match1 alert2 false_positive2 true_match2 ", got, "result")
}
