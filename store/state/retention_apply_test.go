package state_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

const day = int64(24 * time.Hour)

func periods(pictures, templates, results uint32) *command.Periods {
	return &command.Periods{Pictures: pictures, Templates: templates, Results: results}
}

// keep returns one actor's step of a change to ten_a's retention periods.
func (w *world) keep(who string, p *command.SetRetention) *command.Command {
	c := w.command(command.Type_SET_RETENTION, "ten_a", p)
	c.Actor.Id = who
	return c
}

// kept sets retention periods with four-eyes approval, a day ago.
func (w *world) kept(p *command.Periods) {
	w.t.Helper()
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: p}))
	w.ok(w.keep("cli_2", &command.SetRetention{Periods: p, Approve: true}))
	w.days(2)
}

// days advances by n days of just under 24 hours, each with as many ticks as it needs.
func (w *world) days(n int) (blobs []string) {
	w.t.Helper()
	for range n {
		w.now += day - int64(time.Minute)
		for due := true; due; w.view(func(v *state.View) { due = v.HasDueWork(w.now) }) {
			blobs = append(blobs, w.ok(w.tick(w.now)).Blobs...)
		}
	}
	return blobs
}

func (w *world) hold(object string, until int64) *command.Command {
	c := w.command(command.Type_SET_HOLD, "ten_a", &command.SetHold{Hold: &command.Hold{Object: object, Reason: []byte("sealed"), UntilNs: until}})
	return c
}

func (w *world) lift(object string) *command.Command {
	return w.command(command.Type_CLEAR_HOLD, "ten_a", &command.ClearHold{Object: object})
}

func (w *world) relation(subject, is string, since int64) *command.Command {
	return w.command(command.Type_SET_RELATIONSHIP, "ten_a", &command.SetRelationship{Subject: subject, Relationship: is, SinceNs: since})
}

func (w *world) retention() (r *command.Retention) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		r, err = v.Retention("ten_a")
		must(w.t, err)
	})
	return r
}

func TestShorterPeriodsTakeTwoPeopleAndADay(t *testing.T) {
	w := foundedAt(t, 4)
	refused := func(who string, code state.Refusal, p *command.SetRetention) {
		t.Helper()
		refusedWith(t, w, w.keep(who, p), code, "ten_a")
	}
	for _, bad := range []*command.Periods{nil, periods(0, 60, 60), periods(60, 0, 60), periods(12, 12, 59), periods(12, 12, 121),
		periods(12000, 12000, 12000), periods(61, 60, 60), periods(60, 61, 60)} {
		refused("cli_1", state.Malformed, &command.SetRetention{Periods: bad})
	}
	first, other := periods(60, 60, 60), periods(12, 24, 60)
	refused("cli_1", state.NoProposal, &command.SetRetention{Withdraw: true})
	refused("cli_2", state.NoProposal, &command.SetRetention{Periods: first, Approve: true})
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: first}))
	refused("cli_2", state.ProposalPending, &command.SetRetention{Periods: other}) // two at once
	refused("cli_1", state.SamePerson, &command.SetRetention{Periods: first, Approve: true})
	refused("cli_2", state.NoProposal, &command.SetRetention{Periods: other, Approve: true}) // of others
	w.ok(w.keep("cli_2", &command.SetRetention{Periods: first, Approve: true}))
	refused("cli_2", state.ProposalPending, &command.SetRetention{Periods: first, Approve: true}) // once more
	w.clean()
	w.ok(w.tick(w.now + day - int64(time.Minute)))
	if r := w.retention(); r.Periods != nil || r.Next == nil {
		t.Errorf("before a day has passed: %v", r)
	}
	w.ok(w.keep("cli_3", &command.SetRetention{Withdraw: true}))
	w.days(2)
	if r := w.retention(); r.Periods != nil || r.Next != nil || r.FromNs != 0 {
		t.Errorf("withdrawn: %v", r)
	}
	w.kept(first)
	if r := w.retention(); r.Periods.GetPictures() != 60 || r.Next != nil {
		t.Errorf("committed: %v", r)
	}
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(60, 60, 120)})) // nothing expires sooner
	if r := w.retention(); r.Periods.GetResults() != 120 || r.Next != nil {
		t.Errorf("longer: %v", r)
	}
	before := w.size("ten_a")
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(60, 60, 120)}))
	if n := w.size("ten_a"); n != before {
		t.Errorf("the same again leaves %d events", n-before)
	}
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(60, 12, 120)}))
	if r := w.retention(); r.Periods.GetTemplates() != 60 || r.Next.GetTemplates() != 12 {
		t.Errorf("one of them shorter: %v", r)
	}
	w.clean()
}

// after returns the actions and objects in ten_a's log from a position on.
func (w *world) after(seq uint64, action string) (all []string) {
	w.t.Helper()
	for ; seq < w.size("ten_a"); seq++ {
		if leaf := string(w.leaf("ten_a", seq)); strings.Contains(leaf, `"`+action+`"`) {
			_, leaf, _ = strings.Cut(leaf, `"object":{"id":"`)
			id, _, _ := strings.Cut(leaf, `"`)
			all = append(all, id)
		}
	}
	return all
}

// Each class of data expires on time, counted from the end of the relationship, or from the last session if
// that is unknown.
func TestDataOutlives(t *testing.T) {
	w := foundedAt(t, 4)
	begun := w.now
	for _, id := range []string{"ses_1", "ses_2", "ses_3", "ses_4"} {
		w.decidedAs(id, state.Approved)
	}
	w.decidedAs("ses_5", state.Rejected)
	w.collected("ses_6") // expires
	w.ok(w.relation("sub_ses_2", state.RelationshipActive, w.now))
	w.ok(w.relation("sub_ses_3", state.RelationshipEnded, begun+600*day))
	refusedWith(t, w, w.relation("sub_none", state.RelationshipEnded, w.now), state.NoSubject, "ten_a")
	refusedWith(t, w, w.relation("sub_ses_1", "perhaps", w.now), state.Malformed, "ten_a")
	w.days(9) // before there are periods
	w.kept(periods(12, 24, 60))
	w.clean()
	left := func(when int, sessions ...string) {
		t.Helper()
		for w.now < begun+int64(when)*day {
			w.days(1)
		}
		w.clean()
		var got []string
		for _, id := range []string{"ses_1", "ses_2", "ses_3", "ses_5"} {
			s, what := w.session(id), ""
			w.view(func(v *state.View) {
				if _, err := v.Template("ten_a", id); err == nil {
					what = "+face"
				}
			})
			if len(s.Evidence) > 0 {
				what += "+pictures"
			}
			if s.State != state.Erased {
				got = append(got, id[4:]+what)
			}
		}
		if !slices.Equal(got, sessions) {
			t.Errorf("after %d days: %q, want %q", when, got, sessions)
		}
	}
	left(360, "1+face+pictures", "2+face+pictures", "3+face+pictures", "5+pictures")
	before := w.size("ten_a")
	left(370, "1+face", "2+face+pictures", "3+face+pictures", "5")
	if got := w.after(before, "retention.delete"); len(got) != 3 || !slices.Contains(got, "ses_1") || !slices.Contains(got, "ses_4") {
		t.Errorf("the log has %q", got)
	}
	w.decidedAs("ses_9", state.Approved) // a new subject, not yet due
	left(740, "1", "2+face+pictures", "3+face+pictures", "5")
	left(970, "1", "2+face+pictures", "3+face", "5")
	left(1825, "1", "2+face+pictures", "3", "5")
	w.ok(w.relation("sub_ses_2", state.RelationshipEnded, w.now-30*day)) // its last session was 60 months ago
	before = w.size("ten_a")
	left(1830, "2+face+pictures", "3")
	if got := w.after(before, "subject.erase.restrict"); len(got) != 4 || !slices.Contains(got, "sub_ses_6") {
		t.Errorf("the log has %q", got)
	}
	left(1825+340, "2+face", "3")
	left(2500, "2+face")
	left(2540, "2")
	left(1825 + 61*30)
}

// Data on legal hold cannot be deleted by anybody until the hold ends.
func TestHoldsKeepWhatThereIs(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.create("ses_1", "sub_1", "customer 7"))
	for _, slot := range []string{"document_front", "selfie"} {
		w.ok(w.evidence("ses_1", slot, 1))
	}
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Rejected))
	w.ok(w.create("ses_2", "sub_x", "customer 7"))
	w.ok(w.evidence("ses_2", "selfie", 1)) // and is abandoned
	w.decidedAs("ses_3", state.Approved)
	w.ok(w.hold("sub_1", 0))
	w.ok(w.hold("ses_3", w.now+800*day))
	refusedWith(t, w, w.hold("sub_none", 0), state.NoSubject, "ten_a")
	refusedWith(t, w, w.hold("sub_1", w.now), state.Malformed, "ten_a")
	refusedWith(t, w, w.lift("ses_1"), state.NoHold, "ten_a")
	refusedWith(t, w, w.erase("sub_1"), state.OnHold, "ten_a")
	refusedWith(t, w, w.erase("sub_ses_3"), state.OnHold, "ten_a")
	w.kept(periods(1, 1, 60))
	w.days(50)
	w.clean()
	for id, want := range map[string]int{"ses_1": 2, "ses_2": 1, "ses_3": 2} {
		if s := w.session(id); len(s.Evidence) != want {
			t.Errorf("%s has %d pictures, want %d", id, len(s.Evidence), want)
		}
	}
	w.view(func(v *state.View) {
		h, err := v.Hold("ten_a", "ses_2")
		require.NoError(t, err)
		assert.Equal(t, "sub_1", h.Object, "Object")
		assert.Equal(t, "cli_admin", h.By.GetId(), "GetId")
		if all, err := v.Holds("ten_a", "", 1); err != nil || len(all) != 1 {
			t.Errorf("first page %v, %v; want one hold", all, err)
		} else if more, err := v.Holds("ten_a", all[0].Object, 5); err != nil || len(more) != 1 || more[0].Object == all[0].Object {
			t.Errorf("second page %v, %v; want the other hold", more, err)
		}
	})
	w.ok(w.lift("sub_1"))
	w.clean()
	if blobs := w.days(1); len(blobs) != 3 {
		t.Errorf("%d pictures go after the hold", len(blobs))
	}
	w.clean()
	w.ok(w.erase("sub_1"))
	before := w.size("ten_a")
	if blobs := w.days(760); len(blobs) != 2 { // the other hold has ended by itself
		t.Errorf("%d pictures go", len(blobs))
	}
	if got := w.after(before, "retention.hold.clear"); !slices.Equal(got, []string{"ses_3"}) {
		t.Errorf("the log has %q", got)
	}
	refusedWith(t, w, w.hold("sub_1", 0), state.SubjectErased, "ten_a")
	w.clean()
	for i := range state.MaxHolds + 1 {
		w.ok(w.create(fmt.Sprintf("ses_h%d", i), "sub_h", "customer 8"))
		if c := w.hold(fmt.Sprintf("ses_h%d", i), 0); i < state.MaxHolds {
			w.ok(c)
		} else {
			refusedWith(t, w, c, state.TooManyHolds, "ten_a")
		}
	}
}

// One entry deletes a bounded part of a subject's data, but all of it is unreadable from the first entry on.
func TestErasureInParts(t *testing.T) {
	w := foundedAt(t, 4)
	const many = 700
	for i := range many {
		id := fmt.Sprintf("ses_%04d", i)
		w.ok(w.create(id, "sub_0", "customer 7"))
		w.ok(w.evidence(id, "selfie", 1))
	}
	a := w.ok(w.erase("sub_0"))
	if len(a.Blobs) == 0 || len(a.Blobs) > 256 {
		t.Errorf("one entry has deleted %d pictures", len(a.Blobs))
	}
	w.clean()
	refusedWith(t, w, w.erase("sub_0"), state.SubjectErased, "ten_a")
	if all, _ := w.owed(); all != "" {
		t.Errorf("the erasure key ends while rows are still deleted: %s", all)
	}
	n, ticks := len(a.Blobs), 0
	for due := true; due; w.view(func(v *state.View) { due = v.HasDueWork(w.now) }) {
		a := w.ok(w.tick(w.now))
		if len(a.Blobs) > 256 {
			t.Errorf("one entry has deleted %d pictures", len(a.Blobs))
		}
		n, ticks = n+len(a.Blobs), ticks+1
		w.clean()
	}
	if n != many || ticks > 4 {
		t.Errorf("%d pictures have gone, by %d ticks", n, ticks)
	}
	if all, _ := w.owed(); all == "" {
		t.Error("the erasure key stays")
	}
}

// If the clock jumps by years, nothing is deleted for a day, so that it can be noticed.
func TestAWrongClockDeletesNothing(t *testing.T) {
	w := foundedAt(t, 4)
	w.decidedAs("ses_1", state.Approved)
	w.kept(periods(60, 60, 60))
	right := w.now
	w.now += 3000 * day
	for range 20 {
		w.ok(w.tick(w.now + int64(time.Hour)))
	}
	require.Len(t, w.session("ses_1").Evidence, 2, "Evidence")
	w.now = right
	w.days(5)
	assert.Len(t, w.session("ses_1").Evidence, 2, "Evidence")
	w.now += 3000 * day
	w.days(3)
	assert.Equal(t, state.Erased, w.session("ses_1").State, "State")
	w.clean()
}

// Over seven years, storage stops growing once retention takes effect. Replaying the log gives the same
// state.
func TestStoredBytesStayFlat(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	r := rand.New(rand.NewPCG(5, 5))
	w := foundedAt(t, 4)
	w.kept(periods(24, 36, 60))
	stored, size := map[string]int64{}, int64(0)
	var years []int64
	var customers []string
	gone := func(blobs []string) {
		for _, blob := range blobs {
			size -= stored[blob]
			delete(stored, blob)
		}
	}
	n := 0
	for d := 1; d <= 8*365; d++ {
		gone(w.days(1))
		if d%365 == 0 {
			must(t, w.s.Commit())
			file, free := w.s.Size()
			years = append(years, size+file-free)
		}
		if d%3 != 0 {
			continue
		}
		n++
		id := fmt.Sprintf("ses_%05d", n)
		w.ok(w.create(id, "sub_"+id, []string{"", fmt.Sprint("customer ", n-r.IntN(60))}[r.IntN(2)]))
		for _, slot := range []string{"document_front", "selfie"} {
			c := w.evidence(id, slot, 1)
			p := decoded[command.AddEvidence](t, c)
			p.Evidence.Stored = 2_500_000 // as phones save it
			w.ok(w.with(c, p, id, "sub_"+id))
			stored[p.Evidence.Blob] = p.Evidence.Stored
			size += p.Evidence.Stored
		}
		w.ok(w.submit(id))
		w.ok(w.complete(id, 1, []string{state.Approved, state.Rejected}[r.IntN(2)]))
		subject := w.session(id).Subject
		switch n % 20 {
		case 0:
			w.ok(w.relation(subject, state.RelationshipActive, w.now))
			customers = append(customers, subject)
		case 5:
			w.ok(w.hold([]string{id, subject}[r.IntN(2)], w.now+900*day))
		case 10:
			gone(w.do(w.erase(subject)).Blobs)
		}
		if len(customers) > 6 { // they leave after a year
			w.do(w.relation(customers[0], state.RelationshipEnded, w.now))
			customers = customers[1:]
		}
	}
	t.Logf("bytes at the end of each year: %d", years)
	for _, now := range years[4:] {
		if flat := years[3]; now > flat*105/100 || now < flat*95/100 {
			t.Errorf("%d bytes, %d in the fourth year", now, flat)
		}
	}
	w.clean()
	again := empty(t)
	_, err := again.s.Apply(w.log)
	must(t, err)
	if got, want := markOf(t, again.s), markOf(t, w.s); got != want {
		t.Errorf("state %x, want %x", got.hash, want.hash)
	}
}

// Retention deletes the judgements of a subject's hits, and leaves the lists alone.
func TestRetentionAndLists(t *testing.T) {
	w := foundedAt(t, 4)
	w.decidedAs("ses_1", state.Rejected)
	w.ok(w.command(command.Type_JUDGE_HIT, "ten_a", &command.JudgeHit{Subject: "sub_ses_1", List: "own", Entry: "7",
		Judgement: &command.Judgement{Sum: hash("a")}}))
	p := w.importOf("own", "lst_1", "", 10, "a")
	p.Subject.CreatedNs = w.now
	w.ok(w.command(command.Type_IMPORT_LIST, "ten_a", p))
	w.ok(w.activated("own", "lst_1"))
	w.kept(periods(1, 1, 60))
	w.days(5*366 + 40)
	person, list := w.subject("sub_ses_1"), w.subject("sub_lst_1")
	assert.NotZero(t, person.ErasedNs, "person.ErasedNs")
	assert.Zero(t, list.ErasedNs, "list.ErasedNs")
	w.view(func(v *state.View) {
		if j, err := v.Judgement("ten_a", "sub_ses_1", "own", "7"); err == nil {
			t.Errorf("%v is left", j)
		}
	})
}

// A subject that is linked to one on file keeps the longer hold, and stays a customer.
func TestLinkKeepsHoldAndRelationship(t *testing.T) {
	w := foundedAt(t, 4)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.hold("sub_ses_1", w.now+day))
	w.ok(w.relation("sub_ses_1", state.RelationshipEnded, w.now-day))
	w.collected("ses_2")
	w.ok(w.hold("sub_ses_2", 0))
	w.ok(w.relation("sub_ses_2", state.RelationshipActive, w.now))
	w.ok(w.submit("ses_2"))
	c := w.complete("ses_2", 1, state.Approved)
	p := decoded[command.Complete](t, c)
	p.SameAs = "sub_ses_1"
	w.ok(w.with(c, p, "ses_2", "sub_ses_2"))
	w.days(3)
	refusedWith(t, w, w.erase("sub_ses_1"), state.OnHold, "ten_a")
	u := w.subject("sub_ses_1")
	assert.Equal(t, state.RelationshipActive, u.Relationship, "Relationship")
	w.clean()
}
