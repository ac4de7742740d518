package state_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

const month = 30 * 24 * time.Hour

// decidedAs adds a session that the rules have decided.
func (w *world) decidedAs(session, outcome string) uint64 {
	w.t.Helper()
	w.collected(session)
	w.ok(w.submit(session))
	return w.ok(w.complete(session, 1, outcome)).Index
}

// lists returns the sessions in each of ten_a's face lists.
func (w *world) lists() map[string]string {
	all := map[string]string{}
	for _, e := range w.listed(3) {
		all[e.List] += e.Id + " "
	}
	return all
}

func (w *world) expect(what, subjects, applicants string) {
	w.t.Helper()
	if got := w.lists(); strings.TrimSpace(got["subjects"]) != subjects || strings.TrimSpace(got["applicants"]) != applicants {
		w.t.Errorf("%s: %q, want subjects %q and applicants %q", what, got, subjects, applicants)
	}
	w.clean()
}

// A person who was not approved is not a customer, and expires after a time.
func TestOnlyTheApprovedAreCustomers(t *testing.T) {
	w := foundedAt(t, 4)
	for session, outcome := range map[string]string{"ses_1": state.Approved, "ses_2": state.Rejected, "ses_3": state.InReview} {
		w.decidedAs(session, outcome)
	}
	got := w.lists()
	assert.Equal(t, "ses_1 ", got["subjects"], "lists[subjects]")
	assert.Len(t, got["applicants"], len("ses_2 ses_3 "), "lists[applicants]")
	w.clean()
	w.ok(w.tick(w.now + int64(month-time.Minute)))
	w.clean()
	if got := w.lists(); len(got["applicants"]) != len("ses_2 ses_3 ") {
		t.Errorf("before their time: %v", got)
	}
	before := w.size("ten_a")
	w.ok(w.tick(w.now + int64(2*time.Minute)))
	w.expect("a month later", "ses_1", "")
	for _, seq := range []uint64{before, before + 1} {
		leaf := string(w.leaf("ten_a", seq))
		assert.Contains(t, leaf, `"retention.delete"`)
		assert.Contains(t, leaf, `"applicant"`)
	}
	assert.Equal(t, state.Rejected, w.session("ses_2").State, "State") // all else stays
}

func TestAnApplicantsTimeIsTheProposers(t *testing.T) {
	w := foundedAt(t, 4)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	c := w.complete("ses_1", 1, state.Rejected)
	p := &command.Complete{}
	must(t, proto.Unmarshal(c.Payload, p))
	p.KeepNs = -1
	a := w.do(w.with(c, p, "ses_1", "sub_ses_1"))
	assert.Equal(t, string(state.Malformed), a.Refusal, "Refusal")
	p.KeepNs = int64(time.Hour)
	w.ok(w.with(w.command(command.Type_COMPLETE, "ten_a", nil), p, "ses_1", "sub_ses_1"))
	w.ok(w.tick(w.now + int64(time.Hour) - int64(time.Second)))
	w.expect("before its time", "", "ses_1")
	w.ok(w.tick(w.now + int64(time.Second)))
	w.expect("after it", "", "")
}

// A reviewer's approval creates a customer, and sessions in progress must search again.
func TestSettle(t *testing.T) {
	w := foundedAt(t, 4)
	w.decidedAs("ses_1", state.InReview)
	w.decidedAs("ses_2", state.InReview)
	w.decidedAs("ses_3", state.Approved)
	w.collected("ses_4")
	w.ok(w.submit("ses_4"))
	late := w.complete("ses_4", 1, state.Approved)
	w.ok(w.settle("ses_1", state.Approved))
	w.expect("approved", "ses_3 ses_1", "ses_2")
	refusedWith(t, w, late, state.SearchAgain, "ten_a")
	w.ok(w.settle("ses_2", state.Rejected))
	w.expect("rejected", "ses_3 ses_1", "ses_2")
	a, b := w.session("ses_1"), w.session("ses_2")
	assert.Equal(t, state.Approved, a.State, "State")
	assert.Equal(t, state.Rejected, b.State, "State")
	for _, c := range []*command.Command{w.settle("ses_1", state.Rejected), w.settle("ses_2", state.Approved)} {
		refusedWith(t, w, c, state.CaseClosed, "ten_a")
	}
	refusedWith(t, w, w.settle("ses_4", state.Approved), state.NoCase, "ten_a")
	w.decidedAs("ses_5", state.InReview)
	refusedWith(t, w, w.settle("ses_5", state.InReview), state.Malformed, "ten_a")
	refusedWith(t, w, w.settle("ses_9", state.Approved), state.NoCase, "ten_a")
	w.ok(w.tick(w.now + int64(month)))
	w.expect("a month later", "ses_3 ses_1", "")
	w.ok(w.settle("ses_5", state.Approved)) // its face is gone
	w.expect("too late for its face", "ses_3 ses_1", "")
}

// Two sessions of one new face are decided at once, and neither is approved.
func TestTheSecondApplicantMustSearchAgain(t *testing.T) {
	w := foundedAt(t, 4)
	for _, id := range []string{"ses_1", "ses_2"} {
		w.collected(id)
		w.ok(w.submit(id))
	}
	second := w.complete("ses_2", 1, state.Rejected)
	w.ok(w.complete("ses_1", 1, state.Rejected))
	refusedWith(t, w, second, state.SearchAgain, "ten_a")
	w.ok(w.complete("ses_2", 1, state.Rejected))
	w.expect("both", "", "ses_1 ses_2")
	w.ok(w.erase("sub_ses_1"))
	w.expect("one is erased", "", "ses_2")
}

// Faces from an earlier release are sorted into lists once the version is active, some with each entry, while
// erasures, decisions and enrolments continue.
func TestFacesOfEarlierReleasesAreSorted(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	w := founded(t)
	outcomes := []string{state.Approved, state.Rejected, state.InReview}
	want := map[string][]string{}
	const many = 900
	for i := range many {
		id := fmt.Sprintf("ses_%04d", i)
		w.ok(w.create(id, "sub_"+id, ""))
		w.ok(w.evidence(id, "document_front", 1))
		w.ok(w.evidence(id, "selfie", 1))
		w.ok(w.submit(id))
		w.ok(w.complete(id, 1, outcomes[i%3]))
	}
	w.ok(w.block("blk_1", "ses_0001"))
	w.clean()
	w.ok(w.tick(w.now))
	if got := w.lists(); len(got["applicants"]) > 0 || strings.Count(got["subjects"], "ses") != many {
		t.Errorf("before the version is active: %v", got)
	}
	w.ok(w.finalise(4))
	w.clean()
	w.ok(w.tick(w.now))
	if n := strings.Count(w.lists()["applicants"], "ses"); n != 256 {
		t.Errorf("one entry has moved %d", n)
	}
	w.clean()
	w.ok(w.settle("ses_0002", state.Approved))
	w.ok(w.settle("ses_0005", state.Rejected))
	w.ok(w.erase("sub_ses_0001"))              // moved
	w.ok(w.erase("sub_ses_0898"))              // not yet
	w.ok(w.settle("ses_0701", state.Approved)) // nor this one
	w.decidedAs("ses_new", state.Rejected)
	ticks := 1
	for due := true; due; ticks++ {
		w.ok(w.tick(w.now))
		w.clean()
		w.view(func(v *state.View) { due = v.HasDueWork(w.now) })
	}
	if ticks != 3 {
		t.Errorf("%d entries", ticks)
	}
	for i := range many {
		id := fmt.Sprintf("ses_%04d", i)
		switch {
		case i == 1 || i == 898: // erased
		case i%3 == 0 || i == 2 || i == 701:
			want["subjects"] = append(want["subjects"], id)
		default:
			want["applicants"] = append(want["applicants"], id)
		}
	}
	want["applicants"] = append(want["applicants"], "ses_new")
	want["blocklist"] = []string{"blk_1"}
	for list, ids := range w.lists() {
		if got := strings.Fields(ids); !slices.Equal(slices.Sorted(slices.Values(got)), want[list]) {
			t.Errorf("%s: %d, want %d", list, len(got), len(want[list]))
		}
	}
	w.ok(w.tick(w.now + int64(month)))
	for due := true; due; {
		w.ok(w.tick(w.now))
		w.view(func(v *state.View) { due = v.HasDueWork(w.now) })
	}
	if got := w.lists()["applicants"]; got != "" {
		t.Errorf("a month later: %s", got)
	}
	w.clean()
}

// This replays a history of a cluster that has had applicants and cases from the start.
func TestApplicantsInAStory(t *testing.T) {
	testtier.Sequential(t)
	st, w := tellAt(t, 21, 4, 4000)
	t.Logf("done %v, refused %v", st.types, st.refusals)
	for typ := range command.Type_name {
		if typ := command.Type(typ); strings.HasSuffix(typ.String(), "_CASE") && command.MinVersion(typ) <= 4 && st.types[typ] == 0 {
			t.Errorf("the story has no %v", typ)
		}
	}
	if !slices.ContainsFunc(w.gone(100), func(r state.Removal) bool { return r.List == "applicants" }) {
		t.Errorf("done %v", st.types)
	}
	w.clean()
	again := empty(t)
	if _, err := again.s.Apply(st.entries); err != nil {
		t.Fatal(err)
	}
	st.end(t, again.s)
}

// A customer who returned under another subject is linked, and both are erased together.
func TestLinkedSubjectsAreErasedTogether(t *testing.T) {
	w := foundedAt(t, 4)
	complete := func(session, outcome, sameAs string) *command.Command {
		t.Helper()
		w.collected(session)
		w.ok(w.submit(session))
		c := w.complete(session, 1, outcome)
		p := decoded[command.Complete](t, c)
		p.SameAs = sameAs
		return w.with(c, p, session, "sub_"+session)
	}
	w.ok(complete("ses_1", state.Approved, ""))
	w.ok(complete("ses_2", state.Approved, "sub_ses_1"))
	w.ok(complete("ses_3", state.Approved, "sub_ses_2"))
	w.ok(complete("ses_4", state.Approved, ""))
	w.clean()
	refusedWith(t, w, complete("ses_5", state.Rejected, "sub_ses_1"), state.Malformed, "ten_a")
	refusedWith(t, w, complete("ses_6", state.Approved, "sub_ses_6"), state.Malformed, "ten_a")
	refusedWith(t, w, complete("ses_7", state.Approved, "sub_gone"), state.SearchAgain, "ten_a")
	before := w.size("ten_a")
	w.ok(w.erase("sub_ses_2"))
	assert.Contains(t, string(w.leaf("ten_a", before)), `"linked":"2"`)
	for i, want := range []string{state.Erased, state.Erased, state.Erased, state.Approved} {
		if s := w.session(fmt.Sprintf("ses_%d", i+1)); s.State != want {
			t.Errorf("%s is %s, want %s", s.Id, s.State, want)
		}
	}
	w.expect("erased", "ses_4", "")
	refusedWith(t, w, complete("ses_8", state.Approved, "sub_ses_3"), state.SearchAgain, "ten_a")
	w.view(func(v *state.View) {
		assert.Equal(t, []string{"sub_ses_2", "sub_ses_3"}, v.LinkedSubjects("ten_a", "sub_ses_1"), "LinkedSubjects")
	})
}
