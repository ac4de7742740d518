package screening_test

import (
	"slices"
	"testing"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// listAnna activates an own list whose entries have Anna's name. Each row is "id,category".
func (w *world) listAnna(rows ...string) {
	w.t.Helper()
	text := "id,category,type,name\n"
	for _, row := range rows {
		text += row + ",person," + anna().Names[0] + "\n"
	}
	w.activated(bank, "watch", map[string][]byte{"watch.csv": []byte(text)})
}

// alertedCase returns a verdict, without a judgement, on the hits of a new session in review.
func (w *world) alertedCase() screening.Verdict {
	row := w.NewDecidedSession(state.InReview, &command.Triage{Priority: 1, WithinNs: int64(time.Hour), Desk: state.QueueCompliance})
	return screening.Verdict{Subject: row.Subject, Session: row.Id, Hits: w.search(w.lists, bank, row.Subject, anna()).Hits}
}

func TestRequiredRationale(t *testing.T) {
	w := founded(t)
	w.listAnna("s1,sanctions")
	v := w.alertedCase()
	v.Judgement, w.settings.RequireRationale = screening.Other, true
	w.claim(v.Session)
	for _, v.Rationale = range []string{"", " \n"} {
		kyctest.WantProblem(t, w.lists.Record(t.Context(), officer(bank, "a"), v, nil), problem.BadValue)
	}
	v.Rationale = " born elsewhere\n"
	must(t, w.lists.Record(t.Context(), officer(bank, "a"), v, nil))
	history, err := w.lists.History(bank, v.Subject)
	if err != nil || len(history) != 1 || history[0].Note != "born elsewhere" {
		t.Errorf("history %+v, %v", history, err)
	}
}

func (w *world) claim(session string) {
	w.t.Helper()
	_, err := w.lists.Propose(w.t.Context(), officer(bank, "a"), command.Type_CLAIM_CASE,
		&command.ClaimCase{Session: session, Desks: []string{state.QueueCompliance}}, nil,
		proposal.Event(officer(bank, "a"), audit.ReviewClaim, "case", state.CaseID(session)))
	must(w.t, err)
}

func TestEditedListStillShowsTheTrueMatch(t *testing.T) {
	w := founded(t)
	w.listAnna("s1,sanctions")
	v := w.alertedCase()
	judgeTrue := func() {
		w.claim(v.Session)
		v.Judgement, v.Hits = screening.Same, w.search(w.lists, bank, v.Subject, anna()).Hits
		must(t, w.lists.Record(t.Context(), officer(bank, "a"), v, nil))
	}
	want := func(want ...string) {
		t.Helper()
		all, err := w.lists.EarlierMatches(t.Context(), bank, v.Subject)
		must(t, err)
		var got []string
		for _, m := range all {
			got = append(got, m.Why+" "+string(m.Category))
		}
		if !slices.Equal(got, want) {
			t.Errorf("earlier matches %q, want %q", got, want)
		}
	}
	judgeTrue()
	want()
	w.listAnna("s1,pep")
	want("entry_changed sanctions")
	judgeTrue()
	want("entry_changed sanctions")
	w.listAnna("s1b,pep")
	want("entry_removed pep", "entry_removed sanctions")
}
