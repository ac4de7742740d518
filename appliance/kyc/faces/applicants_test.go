package faces_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// rejected is a session whose face was compared with all, and that came with a
// document.
func (w *world) rejected(session, subject, document string, t face.Template) {
	w.t.Helper()
	w.with(state.Rejected, session, subject, document, t)
}

func (w *world) with(outcome, session, subject, document string, t face.Template) {
	w.t.Helper()
	w.submitted(home, session, subject)
	w.flush()
	w.decided(home, session, subject, t, w.newest[home])
	c := w.log[len(w.log)-1]
	p := &command.Complete{}
	if err := proto.Unmarshal(c.Payload, p); err != nil {
		w.t.Fatal(err)
	}
	if err := w.state.View(func(v *state.View) error { p.SearchedApplicants = v.NewestApplicant(home); return nil }); err != nil {
		w.t.Fatal(err)
	}
	p.Outcome, p.Template.Document = outcome, []byte(document)
	var err error
	if c.Payload, err = proto.Marshal(p); err != nil {
		w.t.Fatal(err)
	}
	w.flush()
	if outcome == state.Approved {
		w.newest[home] = uint64(len(w.log))
	}
}

// A returning customer is recognised by face and document together, and masks no other match. An erased
// subject is not recognised.
func TestRecognise(t *testing.T) {
	w := foundedAt(t, 4)
	w.with(state.Approved, "ses_a", "sub_a", "one", probe(500, 0))
	w.with(state.Approved, "ses_b", "sub_b", "two", probe(500, 2))
	w.with(state.Approved, "ses_c", "sub_c", "three", probe(501, 0))
	k := w.loaded()
	was, err := k.Identify(t.Context(), home, "sub_new", probe(500, 1))
	if err != nil || !slices.Equal(ids(&was.Subjects), []string{"ses_a one", "ses_b two"}) {
		t.Fatalf("%+v, %v", was, err)
	}
	for _, document := range []string{"", "three", "four"} { // another's, or nobody's
		if is, err := k.RecogniseReturning(t.Context(), home, "sub_new", probe(500, 1), was, []byte(document)); err != nil || is != was {
			t.Errorf("%q: %+v, %v", document, is, err)
		}
	}
	is, err := k.RecogniseReturning(t.Context(), home, "sub_new", probe(500, 1), was, []byte("one"))
	if err != nil || is.SameAs != "sub_a" || !slices.Equal(ids(&is.Subjects), []string{"ses_b two"}) {
		t.Fatalf("%+v, %v", is, err)
	}
	w.erase(home, "sub_a")
	if again, err := k.UpdateSearch(t.Context(), home, "sub_new", probe(500, 1), is); err != nil || again.SameAs != "" ||
		!slices.Equal(ids(&again.Subjects), []string{"ses_b two"}) {
		t.Errorf("%+v, %v", again, err)
	}
}

// pass advances time in one entry.
func (w *world) pass(d time.Duration) {
	w.t.Helper()
	w.add(command.Type_TICK, "", "", &command.Tick{})
	c := w.log[len(w.log)-1]
	c.Events, c.ProposedAtNs = nil, c.ProposedAtNs+int64(d)
	w.flush()
}

func ids(s *measurement.ListResult) (all []string) {
	for _, c := range s.Candidates {
		all = append(all, c.ID+" "+string(c.Document))
	}
	slices.Sort(all)
	return all
}

// A person who was not approved is found only among the applicants, with their documents, until the entry
// expires.
func TestApplicants(t *testing.T) {
	w := foundedAt(t, 4)
	w.many(home, 0, 300)
	w.saved()
	k := w.loaded()
	w.rejected("ses_a", "sub_a", "one", probe(500, 0))
	w.rejected("ses_b", "sub_b", "two", probe(500, 2))
	w.rejected("ses_c", "sub_c", "one", probe(501, 0))
	look := func(k *testManager) {
		t.Helper()
		f, err := k.Identify(t.Context(), home, "sub_a", probe(500, 1))
		if err != nil || len(f.Subjects.Candidates)+len(f.Blocklist.Candidates) != 0 || f.Subjects.Compared != 300 || f.Applicants.Compared != 3 {
			t.Fatalf("%+v, %v", f, err)
		}
		if got := ids(f.Applicants); !slices.Equal(got, []string{"ses_a one", "ses_b two"}) { // the person's own too
			t.Errorf("%q", got)
		}
		again, err := k.UpdateSearch(t.Context(), home, "sub_a", probe(500, 1), f)
		if err != nil || !slices.Equal(ids(again.Applicants), ids(f.Applicants)) || again.SearchedApplicants != f.SearchedApplicants {
			t.Errorf("%+v, %v", again, err)
		}
		s, err := k.Search(t.Context(), home, probe(500, 1), faces.Query{K: 5, Subject: "sub_a"})
		if err != nil || !slices.Equal(ids(s.Applicants), []string{"ses_b two"}) {
			t.Errorf("a search for others: %+v, %v", s.Applicants, err)
		}
		if r, err := k.Verify(t.Context(), home); err != nil || !r.OK() || r.Templates != 303 {
			t.Errorf("%+v, %v", r, err)
		}
	}
	look(k)
	look(w.loaded()) // from the snapshot, and those since
	w.erase(home, "sub_b")
	if err := k.Sync(home); err != nil {
		t.Fatal(err)
	}
	w.pass(state.ApplicantRetention + time.Hour)
	f, err := k.Identify(t.Context(), home, "sub_x", probe(500, 1))
	if err != nil || f.Applicants.Compared != 0 || len(f.Applicants.Candidates) != 0 {
		t.Errorf("a month later: %+v, %v", f.Applicants, err)
	}
	if left, err := os.ReadDir(w.dir); err != nil || len(left) != 2 { // the customers' snapshot is still valid
		t.Errorf("%v, %v", left, err)
	}
	k.whole(t, home, 300, 0)
}

// A gallery that was read from a snapshot of an earlier release follows when its faces
// are sorted, and so does one that is in memory.
func TestGalleriesFollowTheSorting(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	for p := uint64(300); p < 310; p++ {
		w.rejected(session(p), subject(p), "", probe(p, 0))
		w.newest[home] = uint64(len(w.log))
	}
	w.saved()
	old := w.loaded()
	if f, err := old.Identify(t.Context(), home, "sub_x", probe(305, 1)); err != nil || f.Applicants != nil ||
		!slices.Equal(ids(&f.Subjects), []string{session(305) + " "}) {
		t.Fatalf("before: %+v, %v", f, err)
	}
	w.add(command.Type_FINALISE, "", "cluster.finalise", &command.Finalise{Version: 4})
	w.pass(0)
	for i, k := range []*testManager{w.loaded(), old, w.loaded()} { // the first from the snapshot; the last has none
		f, err := k.Identify(t.Context(), home, "sub_x", probe(305, 1))
		if err != nil || len(f.Subjects.Candidates) != 0 || f.Subjects.Compared != 300 || f.Applicants.Compared != 10 ||
			!slices.Equal(ids(f.Applicants), []string{session(305) + " "}) {
			t.Errorf("%d: %+v, %v", i, f, err)
		}
		if r, err := k.Verify(t.Context(), home); err != nil || !r.OK() || r.Templates != 310 {
			t.Errorf("%d: %+v, %v", i, r, err)
		}
	}
	w.add(command.Type_DECIDE_CASE, home, "review.decide", &command.DecideCase{Session: session(305), Outcome: state.Approved, Reason: "same_person"})
	if refusal := w.try(); refusal != string(state.NoCase) { // it was rejected
		t.Error(refusal)
	}
	if s, err := old.Stats(home); err != nil || s.Applicants == nil || s.Applicants.Templates != 10 {
		t.Errorf("%+v, %v", s, err)
	}
}

// A gallery that is weeks behind is rebuilt, since the removal records have expired.
func TestAwayForWeeks(t *testing.T) {
	w := foundedAt(t, 4)
	for i, id := range []string{"ses_a", "ses_b", "ses_c"} {
		w.with(state.Approved, id, "sub"+id[3:], id, probe(uint64(500+i), 0))
	}
	k := w.loaded()
	w.erase(home, "sub_a")
	for range 2 {
		w.pass(8 * 24 * time.Hour)
	}
	if err := w.state.View(func(v *state.View) error {
		all, err := v.Removals(home, 0, 10)
		if len(all) > 0 || v.RemovalsPrunedUpTo(home) == 0 {
			t.Errorf("%v are still known", all)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	for person, want := range map[uint64][]string{500: nil, 501: {"ses_b ses_b"}} {
		f, err := k.Identify(t.Context(), home, "sub_new", probe(person, 1))
		if err != nil || !slices.Equal(ids(&f.Subjects), want) {
			t.Errorf("%d: %+v, %v", person, f, err)
		}
	}
	if s, err := k.Stats(home); err != nil || s.Subjects.Templates != 2 {
		t.Errorf("%+v, %v", s, err)
	}
}
