package state_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// imported returns the command that imports a list version with this many entries. what identifies their
// contents.
func (w *world) imported(list, version, against string, entries uint64, what string) *command.Command {
	return w.command(command.Type_IMPORT_LIST, "ten_a", w.importOf(list, version, against, entries, what))
}

func (w *world) importOf(list, version, against string, entries uint64, what string) *command.ImportList {
	return &command.ImportList{List: list, Against: against,
		Version: &command.ListVersion{Id: version, Format: "ofac", Entries: entries, Names: 2 * entries, Sum: hash(what), PublishedNs: w.now,
			Files: []*command.ListFile{{Name: "sdn.csv", Blob: fmt.Sprintf("blob_of_%s", version), Stored: 1, Size: 1}}},
		Subject: &command.Subject{Id: "sub_" + version, Tenant: "ten_a", Key: []byte("wrapped")}}
}

func (w *world) activated(list, version string) *command.Command {
	return w.command(command.Type_ACTIVATE_LIST, "ten_a", &command.ActivateList{List: list, Version: version})
}

func (w *world) undone(list, version string) *command.Command {
	return w.command(command.Type_UNDO_LIST, "ten_a", &command.UndoList{List: list, Version: version})
}

func (w *world) list(name string) (l *command.List) {
	w.view(func(v *state.View) { l, _ = v.List("ten_a", name) })
	return l
}

func (w *world) sound() {
	w.t.Helper()
	found, err := w.s.Check(context.Background(), nil, nil)
	require.NoError(w.t, err)
	assert.Empty(w.t, found, "found")
}

// A version applies once it is activated, and the previous one can be restored.
func TestListComesIntoForce(t *testing.T) {
	w := foundedAt(t, 4)
	a := w.ok(w.imported("ofac-sdn", "lst_1", "", 100, "monday"))
	l := w.list("ofac-sdn")
	assert.Nil(t, l.Active, "Active")
	assert.Equal(t, "lst_1", l.Waiting.Id, "Waiting.Id")
	assert.Equal(t, "lst_1", a.Id, "Id")
	assert.Equal(t, []string{"blob_of_lst_1"}, a.Named, "Named")
	w.ok(w.activated("ofac-sdn", "lst_1"))
	w.ok(w.activated("ofac-sdn", "lst_1")) // again: nothing happens
	w.refusedWith(w.activated("ofac-sdn", "lst_2"), state.ListChanged)

	// A version that was never activated is replaced.
	w.ok(w.imported("ofac-sdn", "lst_2", "lst_1", 95, "tuesday"))
	a = w.ok(w.imported("ofac-sdn", "lst_3", "lst_1", 96, "tuesday, later"))
	assert.Equal(t, []string{"blob_of_lst_2"}, a.Blobs, "Blobs")
	w.refusedWith(w.imported("ofac-sdn", "lst_4", "lst_3", 96, "compared with another one"), state.ListChanged)
	w.ok(w.activated("ofac-sdn", "lst_3"))
	w.sound()
	w.ok(w.undone("ofac-sdn", "lst_3"))
	l = w.list("ofac-sdn")
	assert.Equal(t, "lst_1", l.Active.Id, "Active.Id")
	assert.Equal(t, "lst_3", l.Before.Id, "Before.Id")
	w.refusedWith(w.undone("ofac-sdn", "lst_3"), state.ListChanged)
	w.sound()

	// Importing the same entries again confirms the active version as current.
	a = w.ok(w.imported("ofac-sdn", "lst_5", "lst_1", 100, "monday"))
	l = w.list("ofac-sdn")
	assert.Equal(t, "lst_1", a.Id, "Id")
	assert.Nil(t, l.Waiting, "Waiting")
	assert.Equal(t, w.now, l.Active.CheckedNs, "Active.CheckedNs")
	assert.Equal(t, []string{"blob_of_lst_5"}, a.Blobs, "Blobs")
	w.sound()
}

// A list that loses more than a tenth of its entries needs a second approver.
func TestShrunkenListNeedsTwo(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.imported("un", "lst_1", "", 100, "a"))
	w.ok(w.activated("un", "lst_1"))
	w.ok(w.imported("un", "lst_2", "lst_1", 89, "b"))
	w.refusedWith(w.activated("un", "lst_2"), state.SecondPerson)
	w.ok(by("cli_other", w.activated("un", "lst_2")))
	w.ok(w.undone("un", "lst_2")) // this activates more entries
	w.refusedWith(w.undone("un", "lst_1"), state.SecondPerson)
	w.ok(by("cli_other", w.undone("un", "lst_1")))
	w.sound()
}

// A list of the same size can still have lost entries.
func TestHollowListNeedsTwo(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.imported("un", "lst_1", "", 100, "a"))
	w.ok(w.activated("un", "lst_1"))
	for id, change := range map[string]func(*command.ListVersion){
		"lst_no_aliases": func(v *command.ListVersion) { v.Names = v.Entries },
		"lst_others":     func(v *command.ListVersion) { v.Added, v.Removed = 11, 11 },
		"lst_own":        func(v *command.ListVersion) { v.Format = "own" },
	} {
		p := w.importOf("un", id, "lst_1", 100, id)
		change(p.Version)
		w.ok(w.command(command.Type_IMPORT_LIST, "ten_a", p))
		w.refusedWith(w.activated("un", id), state.SecondPerson)
	}
}

func TestDiscardList(t *testing.T) {
	w := foundedAt(t, command.Version)
	discard := func(version string) *command.Command {
		return w.command(command.Type_DISCARD_LIST, "ten_a", &command.ActivateList{List: "own", Version: version})
	}
	w.ok(w.imported("own", "lst_1", "", 10, "a"))
	assert.Equal(t, []string{"blob_of_lst_1"}, w.ok(discard("lst_1")).Blobs, "deleted files of a first version")
	w.refusedWith(discard("lst_1"), state.NoList)

	w.ok(w.imported("own", "lst_2", "", 10, "a"))
	w.ok(w.activated("own", "lst_2"))
	w.ok(w.imported("own", "lst_3", "lst_2", 1, "b"))
	w.refusedWith(discard("lst_2"), state.ListChanged)
	assert.Equal(t, []string{"blob_of_lst_3"}, w.ok(discard("lst_3")).Blobs, "deleted files of a later version")
	w.refusedWith(w.activated("own", "lst_3"), state.ListChanged)
	w.sound()
}

func TestRemoveList(t *testing.T) {
	w := foundedAt(t, 4)
	remove := func() *command.Command {
		return w.command(command.Type_REMOVE_LIST, "ten_a", &command.RemoveList{List: "own"})
	}
	w.refusedWith(remove(), state.NoList)
	w.ok(w.imported("own", "lst_1", "", 10, "a"))
	w.ok(w.activated("own", "lst_1"))
	w.refusedWith(remove(), state.ListInForce)
	w.refusedWith(w.undone("own", "lst_1"), state.SecondPerson) // no version would be active
	w.ok(by("cli_other", w.undone("own", "lst_1")))
	assert.Equal(t, []string{"blob_of_lst_1"}, w.ok(remove()).Blobs, "Blobs")
	w.sound()
	w.view(func(v *state.View) {
		if u, err := v.Subject("ten_a", "sub_lst_1"); !errors.Is(err, state.ErrNotFound) {
			t.Errorf("its key is left: %v, %v", u, err)
		}
	})
	// The version's own subject is not a person.
	w.ok(w.imported("un", "lst_2", "", 10, "a"))
	w.refusedWith(w.erase("sub_lst_2"), state.NoSubject)
	w.refusedWith(w.create("ses_1", "sub_lst_2", ""), state.NoSubject)
}

// A judgement of a hit is kept until the subject is erased.
func TestJudgement(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.create("ses_1", "sub_1", ""))
	judge := func(subject string, sum []byte) *command.Command {
		return w.command(command.Type_JUDGE_HIT, "ten_a", &command.JudgeHit{Subject: subject, List: "un", Entry: "UTi.001",
			Judgement: &command.Judgement{Sum: sum}})
	}
	w.refusedWith(judge("sub_2", hash("a")), state.NoSubject)
	w.refusedWith(judge("sub_1", nil), state.Malformed)
	w.ok(judge("sub_1", hash("a")))
	judged := func() (j *command.Judgement, err error) {
		w.view(func(v *state.View) { j, err = v.Judgement("ten_a", "sub_1", "un", "UTi.001") })
		return j, err
	}
	j, err := judged()
	require.NoError(t, err)
	assert.Equal(t, "cli_admin", j.By.GetId(), "GetId")
	assert.False(t, j.Same, "Same")
	w.sound()
	w.ok(w.erase("sub_1"))
	if _, err := judged(); !errors.Is(err, state.ErrNotFound) {
		t.Errorf("it is left: %v", err)
	}
	w.sound()
}

func TestBadLists(t *testing.T) {
	w := foundedAt(t, 4)
	for name, change := range map[string]func(*command.ImportList){
		"a bad name": func(p *command.ImportList) { p.List = "OFAC SDN" }, "no version": func(p *command.ImportList) { p.Version = nil },
		"no entries": func(p *command.ImportList) { p.Version.Entries = 0 }, "no file": func(p *command.ImportList) { p.Version.Files = nil },
		"no key": func(p *command.ImportList) { p.Subject.Key = nil }, "no blob": func(p *command.ImportList) { p.Version.Files[0].Blob = "" },
	} {
		_, payload, err := command.Decode(w.entry(w.imported("un", "lst_1", "", 10, "a")).Data)
		must(t, err)
		w.log = w.log[:len(w.log)-1]
		p := payload.(*command.ImportList)
		change(p)
		a := w.do(w.command(command.Type_IMPORT_LIST, "ten_a", p))
		assert.Equal(t, string(state.Malformed), a.Refusal, "%s: Refusal", name)
	}
	for i := range state.MaxLists {
		w.ok(w.imported(fmt.Sprintf("list-%d", i), fmt.Sprintf("lst_%d", i), "", 10, "a"))
	}
	w.refusedWith(w.imported("one-more", "lst_more", "", 10, "a"), state.TooManyLists)
	w.sound()
}

// Settings can exclude only a bank's own lists. Including one again rescreens everybody against all of it.
func TestSettingsLeaveListsOut(t *testing.T) {
	w := foundedAt(t, 4)
	without := func(names ...string) *command.Command {
		return w.changePolicy(state.Settings,
			&command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a", Sealed: []byte("x"), Sum: hash("x"), Without: names}})
	}
	version := func(id, against, format string) {
		p := w.importOf("debtors", id, against, 10, id)
		p.Version.Format = format
		w.ok(w.command(command.Type_IMPORT_LIST, "ten_a", p))
		w.ok(w.activated("debtors", id))
	}
	is := func(when string, applies bool, version, against string) {
		t.Helper()
		l := w.list("debtors")
		assert.Equal(t, applies, state.ListApplies(l), "%s: ListApplies: %v", when, l)
		assert.Equal(t, version, l.Repeat.Version, "%s: Repeat.Version", when)
		assert.Equal(t, against, l.Repeat.Against, "%s: Repeat.Against", when)
	}
	compared := func() {
		w.ok(w.command(command.Type_REPEAT_SCREENING,
			"ten_a", &command.RepeatScreening{List: "debtors", Version: w.list("debtors").Repeat.Version, Finished: true}))
	}
	w.ok(without("debtors")) // before it is imported
	version("lst_1", "", "own")
	is("imported", false, "", "")
	compared()
	w.ok(w.changePolicy(state.Settings, &command.ChangePolicy{Undo: true}))
	is("back", true, "lst_1", "")
	compared()
	w.refusedWith(without("debtors"), state.SecondPerson) // by the actor who activated it
	w.ok(by("cli_other", without("debtors")))
	is("left out", false, "", "lst_1")
	compared()
	version("lst_2", "lst_1", "un") // now it is a sanctions list
	is("published", true, "lst_2", "")
	w.ok(without())
	is("named no more", true, "lst_2", "")
	w.clean()
}

// Content that was active before needs a second approver, and keeps its age.
func TestEarlierContentNeedsTwo(t *testing.T) {
	for version, want := range map[uint32]bool{4: false, 5: true} {
		w := foundedAt(t, version)
		load := func(id, what string) *command.ListVersion {
			p := w.importOf("ofac-sdn", id, w.list("ofac-sdn").GetActive().GetId(), 100, what)
			p.Version.PublishedNs = 0
			w.ok(w.command(command.Type_IMPORT_LIST, "ten_a", p))
			return w.list("ofac-sdn").Waiting
		}
		first := map[string]int64{}
		for _, what := range []string{"monday", "tuesday", "wednesday", "thursday"} {
			first[what] = load("lst_"+what, what).ImportedNs
			w.ok(w.activated("ofac-sdn", "lst_"+what))
		}
		for _, what := range []string{"monday", "wednesday"} {
			if v := load("lst_again_"+what, what); v.Second != want || v.Older != want || (state.ContentTime(v) == first[what]) != want {
				t.Errorf("version %d, %s again: %v", version, what, v)
			}
		}
		w.ok(by("cli_other", w.activated("ofac-sdn", "lst_again_wednesday")))
		if v := load("lst_forward", "thursday"); v.Second {
			t.Errorf("version %d, forward again: %v", version, v)
		}
		w.sound()
	}
}

// A clock that was ahead must neither make the next content look older, nor hide a return to the content that it dated.
func TestContentKeepsItsOrderAfterAWrongClock(t *testing.T) {
	for version, isOrdered := range map[uint32]bool{5: false, 6: true} {
		w := foundedAt(t, version)
		load := func(id, what string, ahead time.Duration) *command.ListVersion {
			p := w.importOf("ofac-sdn", id, w.list("ofac-sdn").GetActive().GetId(), 100, what)
			p.Version.PublishedNs = 0
			c := w.command(command.Type_IMPORT_LIST, "ten_a", p)
			c.ProposedAtNs += int64(ahead)
			w.ok(c)
			return w.list("ofac-sdn").Waiting
		}
		load("lst_1", "monday", time.Hour)
		w.ok(w.activated("ofac-sdn", "lst_1"))
		if v := load("lst_2", "tuesday", 0); v.Second == isOrdered {
			t.Errorf("version %d, new content: %v", version, v)
		}
		w.ok(by("cli_other", w.activated("ofac-sdn", "lst_2")))
		if v := load("lst_3", "monday", 0); v.Second != isOrdered {
			t.Errorf("version %d, earlier content: %v", version, v)
		}
		w.sound()
	}
}
