package rest_test

import (
	"fmt"
	"slices"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// A customer who verifies twice while listed as a PEP has one case, whose approval covers both sessions.
func TestCustomerHasOneCase(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	verify := func() string {
		form := appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)
		return op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).Text(t, "id")
	}
	get := func(path string) *appliancetest.Response {
		return officer.Do(t, "GET", path, nil, "Purpose: compliance").Want(t, 200)
	}
	read := get("/v1/sessions/" + verify() + "/result")
	name := read.Text(t, "document.mrz.fields.given_names") + " " + read.Text(t, "document.mrz.fields.surname")
	file := fmt.Appendf(nil, "id,type,name,birth_date,category\nw-1,person,%s,%s,PEP\n", name, read.Text(t, "document.mrz.fields.birth.iso"))
	form := appliancetest.Form(t, appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: file}, appliancetest.Part{Name: "list", Bytes: []byte("watch")})
	var l listAnswer
	officer.Do(t, "POST", "/v1/lists", form).Want(t, 201).JSON(t, &l)
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.choice()).Want(t, 200)
	officer.AwaitRescreening(t, "watch")

	first, second := verify(), verify()
	of := get("/v1/sessions/"+second).Text(t, "case")
	if other := get("/v1/sessions/"+first).Text(t, "case"); other != of {
		t.Fatalf("two cases: %s and %s", other, of)
	}
	if c := caseOf(t, get("/v1/cases/"+of)); c.Desk != "compliance" || c.Priority != 3 || !slices.Equal(c.Reasons, []string{"screening.pep", "screening.hit"}) {
		t.Fatalf("%+v", c)
	}
	step(t, officer, "cas_"+second[len("ses_"):], "claim", nil).Refused(t, "case-closed")
	step(t, officer, of, "claim", nil).Want(t, 200)
	var found struct {
		Hits []struct{ Category, Group string }
	}
	step(t, officer, of, "hits", map[string]string{"list": "watch", "entry": "w-1", "judgement": "other"}).Want(t, 200).JSON(t, &found)
	if len(found.Hits) != 1 || found.Hits[0].Category != "pep" || found.Hits[0].Group == "" {
		t.Errorf("%+v", found)
	}
	step(t, officer, of, "decision", map[string]string{"outcome": "approved", "reason": "not_listed"}).Want(t, 200)
	for _, id := range []string{first, second} {
		if s := get("/v1/sessions/" + id); s.Text(t, "state") != "approved" || s.Text(t, "review.reason") != "not_listed" {
			t.Errorf("%s", s.Body)
		}
	}
}
