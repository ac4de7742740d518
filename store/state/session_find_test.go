package state_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// described creates a session with metadata, as blind indexes of its pairs.
func (w *world) described(session, subject, reference string, pairs ...string) *command.Command {
	w.t.Helper()
	c := w.create(session, subject, reference)
	p := decoded[command.CreateSession](w.t, c)
	p.Session.Metadata = []byte("sealed")
	for _, one := range pairs {
		p.Session.Pairs = append(p.Session.Pairs, hash(one))
	}
	return w.with(c, p, session, subject)
}

func decoded[T any, P interface {
	*T
	proto.Message
}](t testing.TB, c *command.Command) P {
	t.Helper()
	p := P(new(T))
	must(t, proto.Unmarshal(c.Payload, p))
	return p
}

func idsOf(all []*command.Session) string {
	var ids []string
	for _, s := range all {
		ids = append(ids, strings.TrimPrefix(s.Id, "ses_"))
	}
	return strings.Join(ids, " ")
}

// Sessions are listed from either end, and by their metadata, page by page.
func TestSessionsAreFound(t *testing.T) {
	w := foundedAt(t, 4)
	for i := range 9 {
		id := fmt.Sprintf("ses_%d", i)
		w.ok(w.described(id, "sub_"+id, "", "all", fmt.Sprint("third ", i%3)))
	}
	other := w.create("ses_x", "sub_x", "")
	p := decoded[command.CreateSession](t, other)
	other.Tenant, p.Session.Tenant, p.Subject.Tenant = "ten_b", "ten_b", "ten_b"
	w.ok(w.with(other, p, "ses_x", "sub_x"))
	pages := func(r state.SessionRange, read func(*state.View, state.SessionRange) ([]*command.Session, error)) string {
		t.Helper()
		var all []*command.Session
		for {
			var page []*command.Session
			w.view(func(v *state.View) {
				var err error
				if page, err = read(v, r); err != nil {
					t.Fatal(err)
				}
			})
			if len(page) == 0 {
				return idsOf(all)
			}
			all = append(all, page...)
			r.Advance(page[len(page)-1].Id)
		}
	}
	every := func(v *state.View, r state.SessionRange) ([]*command.Session, error) {
		return v.SessionsInRange("ten_a", r, 2)
	}
	with := func(pair string) func(*state.View, state.SessionRange) ([]*command.Session, error) {
		return func(v *state.View, r state.SessionRange) ([]*command.Session, error) {
			return v.SessionsByMetadata("ten_a", hash(pair), r, 2)
		}
	}
	look := func(when, gone string) {
		t.Helper()
		for _, c := range []struct {
			r    state.SessionRange
			read func(*state.View, state.SessionRange) ([]*command.Session, error)
			want string
		}{
			{state.SessionRange{}, every, "0 1 2 3 4 5 6 7 8"},
			{state.SessionRange{Newest: true}, every, "8 7 6 5 4 3 2 1 0"},
			{state.SessionRange{From: "ses_3", To: "ses_7"}, every, "3 4 5 6"},
			{state.SessionRange{From: "ses_3", To: "ses_7", Newest: true}, every, "6 5 4 3"},
			{state.SessionRange{From: "ses_9"}, every, ""},
			{state.SessionRange{To: "ses_0", Newest: true}, every, ""},
			{state.SessionRange{}, with("third 1"), "1 4 7"},
			{state.SessionRange{Newest: true}, with("third 1"), "7 4 1"},
			{state.SessionRange{From: "ses_2", Newest: true}, with("third 1"), "7 4"},
			{state.SessionRange{}, with("nobody's"), ""},
			{state.SessionRange{Newest: true}, with("nobody's"), ""},
		} {
			want := slices.DeleteFunc(strings.Fields(c.want), func(id string) bool { return id == gone })
			if got := pages(c.r, c.read); got != strings.Join(want, " ") && got != c.want {
				t.Errorf("%s, %+v: %q, want %q", when, c.r, got, c.want)
			}
		}
	}
	look("at first", "")
	if err := w.s.Commit(); err != nil {
		t.Fatal(err)
	}
	w.ok(w.erase("sub_ses_7")) // its metadata is gone, the session stays
	look("after an erasure", "7")
	s := w.session("ses_7")
	assert.Zero(t, len(s.Metadata)+len(s.Pairs), "length of Metadata + length of Pairs")
	if got := pages(state.SessionRange{}, with("third 1")); got != "1 4" {
		t.Errorf("the erased is found: %s", got)
	}
	w.clean()
}

func TestMetadataThatCannotBeFoundIsRefused(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.described("ses_1", "sub_1", "customer", "a"))
	// It was sealed for a subject that another request created first.
	refusedWith(t, w, w.described("ses_2", "sub_2", "customer", "a"), state.SearchAgain, "ten_a")
	w.ok(w.described("ses_3", "sub_1", "customer", "a"))
	refusedWith(t, w, w.described("ses_4", "sub_4", ""), state.Malformed, "ten_a")
	many := make([]string, state.MaxMetadata+1)
	for i := range many {
		many[i] = fmt.Sprint(i)
	}
	refusedWith(t, w, w.described("ses_5", "sub_5", "", many...), state.Malformed, "ten_a")
	w.clean()
}
