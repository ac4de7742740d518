package faces_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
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
	require.NoError(t, err)
	require.Equal(t, []string{"ses_a one", "ses_b two"}, ids(&was.Subjects), "ids")
	for _, document := range []string{"", "three", "four"} { // another's, or nobody's
		is, err := k.RecogniseReturning(t.Context(), home, "sub_new", probe(500, 1), was, []byte(document))
		require.NoError(t, err, "%q", document)
		assert.Same(t, was, is, "%q: RecogniseReturning", document)
	}
	is, err := k.RecogniseReturning(t.Context(), home, "sub_new", probe(500, 1), was, []byte("one"))
	require.NoError(t, err)
	require.Equal(t, "sub_a", is.SameAs, "SameAs")
	require.Equal(t, []string{"ses_b two"}, ids(&is.Subjects), "ids")
	w.erase(home, "sub_a")
	again, err := k.UpdateSearch(t.Context(), home, "sub_new", probe(500, 1), is)
	require.NoError(t, err)
	assert.Empty(t, again.SameAs, "again.SameAs")
	assert.Equal(t, []string{"ses_b two"}, ids(&again.Subjects), "ids")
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
		require.NoError(t, err)
		require.Zero(t, len(f.Subjects.Candidates)+len(f.Blocklist.Candidates), "length of Subjects.Candidates + length of Blocklist.Candidates")
		require.Equal(t, 300, f.Subjects.Compared, "Subjects.Compared")
		require.Equal(t, 3, f.Applicants.Compared, "Applicants.Compared")
		assert.Equal(t, []string{"ses_a one", "ses_b two"}, ids(f.Applicants), "ids") // the person's own too
		again, err := k.UpdateSearch(t.Context(), home, "sub_a", probe(500, 1), f)
		require.NoError(t, err)
		assert.Equal(t, ids(f.Applicants), ids(again.Applicants), "ids")
		assert.Equal(t, f.SearchedApplicants, again.SearchedApplicants, "again.SearchedApplicants")
		s, err := k.Search(t.Context(), home, probe(500, 1), faces.Query{K: 5, Subject: "sub_a"})
		if err != nil || !slices.Equal(ids(s.Applicants), []string{"ses_b two"}) {
			t.Errorf("a search for others: %+v, %v", s.Applicants, err)
		}
		r, err := k.Verify(t.Context(), home)
		require.NoError(t, err)
		assert.True(t, r.OK(), "OK: %+v", r)
		assert.Equal(t, 303, r.Templates, "Templates")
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
	// the customers' snapshot is still valid
	left, err := os.ReadDir(w.dir)
	require.NoError(t, err)
	assert.Len(t, left, 2, "left")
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
	if f, err := old.Identify(t.Context(), home, "sub_x", probe(305, 1)); err != nil || f.Applicants.Compared != 0 ||
		!slices.Equal(ids(&f.Subjects), []string{session(305) + " "}) {
		t.Fatalf("before: %+v, %v", f, err)
	}
	w.add(command.Type_FINALISE, "", "cluster.finalise", &command.Finalise{Version: 4})
	w.pass(0)
	for i, k := range []*testManager{w.loaded(), old, w.loaded()} { // the first from the snapshot; the last has none
		f, err := k.Identify(t.Context(), home, "sub_x", probe(305, 1))
		require.NoError(t, err, "%d", i)
		assert.Empty(t, f.Subjects.Candidates, "%d: Subjects.Candidates", i)
		assert.Equal(t, 300, f.Subjects.Compared, "%d: Subjects.Compared", i)
		assert.Equal(t, 10, f.Applicants.Compared, "%d: Applicants.Compared", i)
		assert.Equal(t, []string{session(305) + " "}, ids(f.Applicants), "%d: ids", i)
		r, err := k.Verify(t.Context(), home)
		require.NoError(t, err, "%d", i)
		assert.True(t, r.OK(), "%d: OK: %+v", i, r)
		assert.Equal(t, 310, r.Templates, "%d: Templates", i)
	}
	w.add(command.Type_DECIDE_CASE, home, "review.decide", &command.DecideCase{Session: session(305), Outcome: state.Approved, Reason: "same_person"})
	// it was rejected
	refusal := w.try()
	assert.Equal(t, string(state.NoCase), refusal, "refusal")
	s, err := old.Stats(home)
	require.NoError(t, err)
	require.NotNil(t, s.Applicants, "Applicants")
	assert.Equal(t, 10, s.Applicants.Templates, "Applicants.Templates")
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
		require.NoError(t, err, "%d", person)
		assert.Equal(t, want, ids(&f.Subjects), "%d: ids", person)
	}
	s, err := k.Stats(home)
	require.NoError(t, err)
	assert.Equal(t, 2, s.Subjects.Templates, "Subjects.Templates")
}
