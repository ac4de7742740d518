package rest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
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

// importList imports these rows as the bank's own list, without activating it.
func importList(t *testing.T, c *appliancetest.Client, rows ...string) (l listAnswer) {
	t.Helper()
	c.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", rows...)).Want(t, 201).JSON(t, &l)
	return l
}

func (l listAnswer) versionBody() *appliancetest.Body {
	return appliancetest.JSON(map[string]string{"version": l.Waiting.ID})
}

// Responses say why nobody is screened until a list is active, and then show the hits.
func TestScreeningInResponses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	verify := func() *appliancetest.Response {
		return op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)).Want(t, 200)
	}
	first := verify()
	assert.Equal(t, "approved", first.Text(t, "state"), "without a list there is no screening signal: state")
	assert.NotContains(t, string(first.Body), `"screening.`, "without a list there is no screening signal")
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

	l := importList(t, officer, row, "w-2,organisation,Utopia Trading")
	require.Equal(t, "watch", l.Name, "Name")
	require.Nil(t, l.Active, "Active")
	require.Equal(t, 2, l.Waiting.Entries, "Waiting.Entries")
	choice := l.versionBody()
	l = listAnswer{}
	officer.Do(t, "POST", "/v1/lists/watch/activate", choice).Want(t, 200).JSON(t, &l)
	assert.Nil(t, l.Waiting, "Waiting")
	require.NotNil(t, l.Active, "Active")
	assert.Equal(t, "current", l.Active.State, "Active.State")

	officer.AwaitRescreening(t, "watch")
	second := officer.Do(t, "GET", "/v1/sessions/"+verify().Text(t, "id"), nil) // only staff learn which case decides it
	assert.Empty(t, second.Text(t, "decision.not_screened"), "not_screened of a decision with a list")
	assert.Empty(t, status(), "not_screened of the status with a list")
	var found screeningAnswer
	postToCase(t, officer, second.Text(t, "case"), "claim", nil).Want(t, 200)
	judgement := map[string]string{"list": "watch", "entry": "w-1", "judgement": "other", "rationale": "another person"}
	postToCase(t, officer, second.Text(t, "case"), "hits", judgement).Want(t, 200).JSON(t, &found)
	require.Len(t, found.Hits, 1, "hits")
	assert.Equal(t, []string{birth}, found.Hits[0].Listed.Births, "listed dates of birth")
	var result struct{ Screening screeningAnswer }
	officer.Do(t, "GET", "/v1/sessions/"+second.Text(t, "id")+"/result", nil, purpose).Want(t, 200).JSON(t, &result)
	require.Len(t, result.Screening.Hits, 1, "hits of the result")
	assert.Equal(t, "other", result.Screening.Hits[0].Judgement, "judgement in the result")
}

// A name is screened without a session.
func TestScreenName(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	reviewer, officer := home.Key(t, access.Reviewer), home.Key(t, access.Compliance)
	ask := func(in map[string]any) *appliancetest.Response {
		return reviewer.Do(t, "POST", "/v1/screenings", appliancetest.JSON(in))
	}
	var none, found screeningAnswer
	ask(map[string]any{"name": "Utopia Trading"}).Want(t, 200).JSON(t, &none)
	assert.Empty(t, none.Lists, "without a list: none.Lists")
	assert.Empty(t, none.Hits, "without a list: none.Hits")
	assert.Equal(t, "no screening list is active", none.Missing, "without a list: none.Missing")
	l := importList(t, officer, "w-1,organisation,Utopia Trading", "w-2,vessel,Utopia Star")
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.versionBody()).Want(t, 200)
	ask(map[string]any{"name": "UTOPIA TRADING", "kind": "organisation"}).Want(t, 200).JSON(t, &found)
	assert.Equal(t, 1, found.Alerts, "found.Alerts")
	assert.Equal(t, "w-1", found.Hits[0].Entry, "found.Hits[0].Entry")
	assert.Equal(t, l.Waiting.ID, found.Lists[0].Version, "found.Lists[0].Version")
	assert.Len(t, found.Salt, 32, "found.Salt")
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
	a := officer.Do(t, "POST", "/v1/lists", appliancetest.Form(t,
		appliancetest.Part{Name: "file", Bytes: []byte("id,type,name\nw-1,pet,Rex")}))
	assert.Contains(t, string(a.Refused(t, "not-a-list").Body), "line 2")
}
