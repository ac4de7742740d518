package screening_test

import (
	"fmt"
	"strings"
	"testing"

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

// Lists that were imported before the upgrade are identified once it is finalised, by every node.
func TestContentHashesOfEarlierLists(t *testing.T) {
	w := foundedAt(t, 4)
	un, own := file(t, "un.xml"), []byte("id,type,name\nw-1,person,Erika Mustermann\n")
	w.activated(bank, "un", map[string][]byte{"un.xml": un})
	watch := w.activated(bank, "watch", map[string][]byte{"watch.csv": own})
	if facts := w.screeningFacts(w.lists, bank); facts["list_un"] == "" || strings.Contains(fmt.Sprint(facts), "content") {
		t.Errorf("before the upgrade is finalised: %v", facts)
	}
	w.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.Version})
	salt, err := w.lists.Salt(watch)
	must(t, err)
	for _, node := range []*screening.Service{w.lists, w.service()} {
		facts := w.screeningFacts(node, bank)
		if facts["content_un"] != fmt.Sprintf("sha256:%x", sum(string(un))) ||
			facts["content_watch"] != fmt.Sprintf("salted-sha256:%x", sum(fmt.Sprintf("%s\n%x\n", salt, sum(string(own))))) {
			t.Errorf("%v", facts)
		}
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
	if e.Facts["list_un"] != l.Active.Id || e.Facts["content_un"] != "" {
		t.Errorf("%q, %q", e.Facts["list_un"], e.Facts["content_un"])
	}
}
