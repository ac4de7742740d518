package screening_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// screeningFacts screens a name on a node, and returns the facts of its audit event.
func (w *world) screeningFacts(node *screening.Service, tenant string) map[string]string {
	w.t.Helper()
	e := &command.Event{Facts: map[string]string{}}
	node.AddToEvent(e, w.search(node, tenant, "", anna()))
	return e.Facts
}

func TestEveryNodeComputesTheContentHashes(t *testing.T) {
	w := founded(t)
	un, own := file(t, "un.xml"), []byte("id,type,name\nw-1,person,Erika Mustermann\n")
	w.activated(bank, "un", map[string][]byte{"un.xml": un})
	watch := w.activated(bank, "watch", map[string][]byte{"watch.csv": own})
	salt, err := w.lists.Salt(watch)
	must(t, err)
	for _, node := range []*screening.Service{w.lists, w.service()} {
		facts := w.screeningFacts(node, bank)
		assert.Equal(t, fmt.Sprintf("sha256:%x", sum(string(un))), facts["content_un"], "facts[content_un]")
		assert.Equal(t, fmt.Sprintf("salted-sha256:%x", sum(fmt.Sprintf("%s\n%x\n", salt, sum(string(own))))), facts["content_watch"], "facts[content_watch]")
	}
	if theirs, err := w.lists.Salt(w.activated(other, "watch", map[string][]byte{"watch.csv": own})); err != nil || len(theirs) != 64 || theirs == salt {
		t.Errorf("another tenant's salt is %q, %v", theirs, err)
	}
}

// A leaf that is too long would be refused, and its decision with it.
func TestContentHashesFitIntoALeaf(t *testing.T) {
	w := founded(t)
	l := w.activated(bank, "un", map[string][]byte{"un.xml": file(t, "un.xml")})
	e := &command.Event{Facts: map[string]string{"hit_1": strings.Repeat("x", audit.MaxLeaf-2100)}}
	w.lists.IdentifyLists(e, []screening.Source{{List: l.Name, Version: l.Active.Id}})
	assert.Equal(t, l.Active.Id, e.Facts["list_un"], "Facts[list_un]")
	assert.Empty(t, e.Facts["content_un"], "Facts[content_un]")
}

// lastEvent returns the data of the newest event in the bank's log.
func (w *world) lastEvent() map[string]any {
	w.t.Helper()
	log := w.Store.State.Log(bank)
	head, err := log.Head()
	must(w.t, err)
	b, err := log.Leaf(head.Size - 1)
	must(w.t, err)
	l, err := audit.DecodeLeaf(b)
	must(w.t, err)
	return l.Data
}

func TestUndoIdentifiesTheVersionInForce(t *testing.T) {
	w := founded(t)
	first := w.activated(bank, "watch", map[string][]byte{"watch.csv": []byte("id,type,name\nw-1,person,Erika Mustermann\n")})
	activation := w.lastEvent()
	second := w.activated(bank, "watch", map[string][]byte{"watch.csv": []byte("id,type,name\nw-1,person,Erika Musterfrau\n")})
	node := w.service() // has read neither version
	_, err := node.Undo(t.Context(), officer(bank, "c"), "watch", second.Active.Id, nil)
	if errors.Is(err, screening.ErrUndoProposed) {
		_, err = node.Undo(t.Context(), officer(bank, "a"), "watch", second.Active.Id, nil)
	}
	must(t, err)

	undo, content := w.lastEvent(), w.screeningFacts(w.lists, bank)["content_watch"]
	assert.Equal(t, second.Active.Id, undo["version"], "the version that is undone")
	assert.Equal(t, first.Active.Id, undo["restored_version"], "the version in force")
	assert.Equal(t, content, undo["restored_content"], "its content")
	assert.Equal(t, content, activation["content"], "its content at its activation")
}
