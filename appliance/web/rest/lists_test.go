package rest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

type screeningAnswer struct {
	Alerts  int
	Missing string
	Salt    []byte
	Lists   []struct{ List, Version string }
	Hits    []struct {
		List, Entry, Judgement string
		Score                  float64
		Listed                 struct{ Names, Births []string }
	}
}

type listAnswer struct {
	Name            string
	Active, Waiting *struct {
		ID, State      string
		Entries, Added int
		SecondPerson   bool `json:"second_person"`
	}
	Changes []struct{ Change, Entry, Name string }
}

// imported imports these rows as the bank's own list, without activating it.
func imported(t *testing.T, c *appliancetest.Client, rows ...string) (l listAnswer) {
	t.Helper()
	c.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", rows...)).Want(t, 201).JSON(t, &l)
	return l
}

func (l listAnswer) choice() *appliancetest.Body {
	return appliancetest.JSON(map[string]string{"version": l.Waiting.ID})
}

// A customer who matches a list goes to compliance, and is approved only after the hit is cleared. The
// judgement is remembered.
func TestListedPerson(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	verify := func() *appliancetest.Response {
		return op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)).Want(t, 200)
	}
	first := verify()
	if first.Text(t, "state") != "approved" || strings.Contains(string(first.Body), `"screening.`) {
		t.Errorf("without a list there is no screening signal: %s", first.Body)
	}
	read := officer.Do(t, "GET", "/v1/sessions/"+first.Text(t, "id")+"/result", nil, "Purpose: compliance").Want(t, 200)
	status := func() string {
		return home.Key(t, access.Auditor).Do(t, "GET", "/v1/status", nil).Want(t, 200).Text(t, "not_screened")
	}
	for _, why := range []string{first.Text(t, "decision.not_screened"), read.Text(t, "not_screened"), status()} {
		if why != "no screening list is active" {
			t.Errorf("without a list, not_screened is %q", why)
		}
	}
	name, birth := read.Text(t, "document.mrz.fields.given_names")+" "+read.Text(t, "document.mrz.fields.surname"),
		read.Text(t, "document.mrz.fields.birth.iso")
	row := fmt.Sprintf("w-1,person,%s,%s", name, birth)

	l := imported(t, officer, row, "w-2,organisation,Utopia Trading")
	if l.Name != "watch" || l.Active != nil || l.Waiting.Entries != 2 {
		t.Fatalf("%+v", l)
	}
	choice := l.choice()
	l = listAnswer{}
	officer.Do(t, "POST", "/v1/lists/watch/activate", choice).Want(t, 200).JSON(t, &l)
	if l.Waiting != nil || l.Active == nil || l.Active.State != "current" {
		t.Errorf("%+v", l)
	}

	officer.AwaitRescreening(t, "watch")
	second := officer.Do(t, "GET", "/v1/sessions/"+verify().Text(t, "id"), nil) // only staff learn which case decides it
	if second.Text(t, "state") != "review" {
		t.Fatalf("a listed person: %s", second.Body)
	}
	c := caseOf(t, officer.Do(t, "GET", "/v1/cases/"+second.Text(t, "case"), nil, "Purpose: compliance"))
	if c.Desk != "compliance" || c.Priority != 1 || !slices.Equal(c.Reasons, []string{"screening.hit"}) {
		t.Fatalf("%+v", c)
	}
	home.Key(t, access.Reviewer).Do(t, "POST", "/v1/cases/"+c.ID+"/claim", nil).Refused(t, "forbidden")
	other := map[string]string{"list": "watch", "entry": "w-1", "judgement": "other"}
	step(t, officer, c.ID, "hits", other).Refused(t, "case-not-claimed")
	step(t, officer, c.ID, "claim", nil).Want(t, 200)
	cleared := map[string]string{"outcome": "approved", "reason": "not_listed"}
	step(t, officer, c.ID, "decision", cleared).Refused(t, "case-closed")
	step(t, officer, c.ID, "hits", map[string]string{"list": "watch", "entry": "w-9", "judgement": "other"}).Refused(t, "not-found")
	var found screeningAnswer
	step(t, officer, c.ID, "hits", other).Want(t, 200).JSON(t, &found)
	if found.Alerts != 0 || len(found.Hits) != 1 || found.Hits[0].Judgement != "other" || found.Hits[0].Listed.Births[0] != birth {
		t.Errorf("%+v", found)
	}
	step(t, officer, c.ID, "decision", cleared).Want(t, 200)
	if got := verify(); got.Text(t, "state") != "approved" || got.Text(t, "decision.not_screened")+status() != "" {
		t.Errorf("cleared before: %s", got.Body)
	}
	said := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200)
	if surname := read.Text(t, "document.mrz.fields.surname"); strings.Contains(string(said.Body), surname) {
		t.Errorf("the audit log names %s", surname)
	}
}

// Nobody compares a rejected person with a new list. If the case is reopened, it has the hit.
func TestListedWhileRejected(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	var id string
	for _, name := range []string{"customer 1", "customer 2"} { // the second is a duplicate
		id = op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, name, p.Document, p.Selfie)).Want(t, 200).Text(t, "id")
	}
	of := "cas_" + strings.TrimPrefix(id, "ses_")
	result := func() *appliancetest.Response {
		return officer.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, "Purpose: compliance").Want(t, 200)
	}
	step(t, officer, of, "claim", nil).Want(t, 200)
	step(t, officer, of, "decision", map[string]string{"outcome": "rejected", "reason": "listed"}).Want(t, 200)
	read := result()
	l := imported(t, officer, "w-1,person,"+read.Text(t, "document.mrz.fields.given_names")+" "+read.Text(t, "document.mrz.fields.surname"))
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.choice()).Want(t, 200)
	officer.AwaitRescreening(t, "watch")

	step(t, officer, of, "reopen", map[string]string{"note": "a mistake"}).Want(t, 200)
	step(t, officer, of, "claim", nil).Want(t, 200)
	step(t, officer, of, "decision", map[string]string{"outcome": "approved", "reason": "not_listed"}).Refused(t, "case-closed")
	var shown struct{ Screening screeningAnswer }
	if result().JSON(t, &shown); shown.Screening.Alerts != 1 {
		t.Errorf("%+v", shown)
	}
}

// A name is screened without a session.
func TestScreenName(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	ask := func(in map[string]any) *appliancetest.Response {
		return op.Do(t, "POST", "/v1/screenings", appliancetest.JSON(in))
	}
	var none, found screeningAnswer
	ask(map[string]any{"name": "Utopia Trading"}).Want(t, 200).JSON(t, &none)
	if len(none.Lists) != 0 || len(none.Hits) != 0 || none.Missing != "no screening list is active" {
		t.Errorf("without a list: %+v", none)
	}
	l := imported(t, officer, "w-1,organisation,Utopia Trading", "w-2,vessel,Utopia Star")
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.choice()).Want(t, 200)
	ask(map[string]any{"name": "UTOPIA TRADING", "kind": "organisation"}).Want(t, 200).JSON(t, &found)
	if found.Alerts != 1 || found.Hits[0].Entry != "w-1" || found.Lists[0].Version != l.Waiting.ID || len(found.Salt) != 32 {
		t.Errorf("%+v", found)
	}
	ask(map[string]any{"name": "UTOPIA TRADING", "kind": "vessel"}).Want(t, 200).JSON(t, &none)
	if none.Alerts != 0 {
		t.Errorf("another kind: %+v", none)
	}
	for _, bad := range []map[string]any{{}, {"name": " "}, {"name": strings.Repeat("a", 401)}, {"name": "a", "kind": "pet"},
		{"name": "a", "birth_date": "12.08.1974"}} {
		ask(bad).Want(t, 400)
	}
	officer.Do(t, "GET", "/v1/lists/watch/entries/w-2", nil).Want(t, 200)
	officer.Do(t, "GET", "/v1/lists/watch/entries/w-9", nil).Refused(t, "not-found")
	officer.Do(t, "DELETE", "/v1/lists/watch", nil).Refused(t, "busy")
	if a := officer.Do(t, "POST", "/v1/lists", appliancetest.Form(t,
		appliancetest.Part{Name: "file", Bytes: []byte("id,type,name\nw-1,pet,Rex")})); !strings.Contains(string(a.Refused(t, "not-a-list").Body), "line 2") {
		t.Errorf("%s", a.Body)
	}
}
