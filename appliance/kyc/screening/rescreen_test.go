package screening_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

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
	if got := w.states("anna", "early", "other1"); got != "review review approved " {
		t.Errorf("%s", got)
	}
	if c := w.caseOf("anna"); time.Duration(c.DueNs-c.OpenedNs) != screening.DefaultDeadline {
		t.Errorf("the alert is due after %v", time.Duration(c.DueNs-c.OpenedNs))
	}
	if r := w.repeat("own"); r.Compared != 32 || r.Raised != 2 || r.FinishedNs == 0 {
		t.Errorf("%v", r)
	}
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
	if err != nil || len(r.Hits) != 1 || r.Hits[0].Entry != "p-1" || !r.Hits[0].Alert {
		t.Fatalf("%+v, %v", r, err)
	}

	// After a reviewer clears the hit, the next version does not raise it again.
	must(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_anna", &r.Hits[0], screening.Other, nil))
	more := append(bytes.Clone(own), "p-3,person,Otto Specimen,,,,,,,,\n"...)
	w.activated(bank, "own", map[string][]byte{"own.csv": more})
	must(t, w.lists.Rescreen(t.Context()))
	if r := w.repeat("own"); r.Compared != 32 || r.Raised != 30 || r.Withdrawn != 0 {
		t.Errorf("%v", r)
	}

	// Without the entry, the hits are closed.
	lines := bytes.SplitAfter(more, []byte("\n"))
	for i, l := range lines {
		if bytes.HasPrefix(l, []byte("p-1,")) {
			lines[i] = nil
		}
	}
	w.activated(bank, "own", map[string][]byte{"own.csv": bytes.Join(lines, nil)})
	must(t, w.lists.Rescreen(t.Context()))
	if got, r := w.states("anna", "early", "other1"), w.repeat("own"); got != "approved approved review " || r.Withdrawn != 2 {
		t.Errorf("%s, %v", got, r)
	}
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
	for _, by := range []access.Caller{c, officer(bank, "b")} {
		propose(by, command.Type_CLAIM_CASE, &command.ClaimCase{Session: "ses_a", Desks: []string{state.QueueCompliance}})
		propose(by, command.Type_DECIDE_CASE, &command.DecideCase{Session: "ses_a", Outcome: state.Approved, Reason: "not_listed",
			Screened: &command.Screened{Versions: []string{l.Active.Id}}, Delisted: []*command.EntryRef{{List: "own", Entry: "x2"}}})
	}
	if got := w.states("a", "b", "c"); got != "approved approved approved " {
		t.Fatal(got)
	}
	_, err := w.lists.Undo(t.Context(), c, "own", l.Active.Id, nil)
	must(t, err)
	must(t, w.lists.Rescreen(t.Context()))
	if got := w.states("a", "b", "c"); got != "review review review " {
		t.Error(got)
	}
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
	if got := w.states("a"); err != nil || got != "approved " || len(history) != 2 || history[1].Kind != state.RecordWithdrawn {
		t.Errorf("%s, %+v, %v", got, history, err)
	}
}

func TestOriginNamesMostSeriousAlert(t *testing.T) {
	at := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	r := &screening.Result{Hits: []screening.Hit{
		{List: "peps", Alert: true, Score: 40, MonitoredAt: at, EntrySummary: screening.EntrySummary{Category: screening.PEP}},
		{List: "un", Alert: true, Score: 30, EntrySummary: screening.EntrySummary{Category: screening.Sanctions}}}}
	if got := r.DescribeMonitoring("Customer", at); !strings.HasPrefix(got, "Possible sanctions match on list un. Possible PEP match on list peps, found by") {
		t.Error(got)
	}
}

func TestEveryJudgementFollowsAnAlert(t *testing.T) {
	var got string
	for _, e := range screening.AddMissingAlerts([]screening.Event{{Kind: state.RecordAlert, Entry: "1"}, {Kind: state.RecordTrueMatch, Entry: "1"},
		{Kind: state.RecordFalsePositive, Entry: "2"}, {Kind: state.RecordTrueMatch, Entry: "2"}}) {
		got += e.Kind + e.Entry + " "
	}
	if got != "alert1 true_match1 alert2 false_positive2 true_match2 " {
		t.Error(got)
	}
}
