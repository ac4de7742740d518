package rest_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

type redactedSession struct {
	State    string
	Decision struct {
		Outcome string
		Score   *float64
		Reasons []struct{ Rule, Customer string }
	}
}

func sessionAs(t *testing.T, c *appliancetest.Client, id string) (s redactedSession) {
	t.Helper()
	c.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).JSON(t, &s)
	return s
}

// An operator sees one withheld reason and no score, also after a reviewer has approved.
func TestOperatorCannotInferTheSuspicion(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op, reviewer := home.Key(t, access.Operator), home.Key(t, access.Reviewer)
	p := appliancetest.Evidence(t)
	duplicate := createDuplicates(t, home, 1)[0]
	stranger := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Stranger)).Want(t, 200).Text(t, "id")
	for _, id := range []string{duplicate, stranger} {
		if d := sessionAs(t, op, id).Decision; d.Score != nil || len(d.Reasons) != 1 || d.Reasons[0].Rule != "withheld" || d.Reasons[0].Customer == "" {
			t.Errorf("an operator sees %+v", d)
		}
		for _, c := range []*appliancetest.Client{reviewer, firstVersion(op)} {
			if d := sessionAs(t, c, id).Decision; d.Score == nil || d.Reasons[0].Rule == "withheld" {
				t.Errorf("staff, or a client of version 1, sees %+v", d)
			}
		}
	}
	of := "cas_" + strings.TrimPrefix(duplicate, "ses_")
	postToCase(t, reviewer, of, "claim", nil).Want(t, 200)
	postToCase(t, reviewer, of, "decision", map[string]string{"outcome": "approved", "reason": "not_listed"}).Want(t, 200)
	for _, path := range []string{"", "/result"} {
		body := string(op.Do(t, "GET", "/v1/sessions/"+duplicate+path, nil, purpose).Want(t, 200).Body)
		if strings.Contains(body, `"reason":"not_listed"`) || strings.Contains(body, `"comparison"`) {
			t.Errorf("after the approval: %s", body)
		}
	}
}

// An approved session that a new list sends to review has a reason and a text for the customer.
func TestLaterHitHasAReason(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	id := verifySpecimen(t, home, "", "approved").Text(t, "id")
	if s := sessionAs(t, op, id); s.State != "approved" || s.Decision.Score == nil {
		t.Fatalf("%+v", s)
	}
	read := officer.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 200)
	field := func(name string) string { return read.Text(t, "document.mrz.fields."+name) }
	l := importList(t, officer, "w-1,person,"+field("given_names")+" "+field("surname")+","+field("birth.iso"))
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.versionBody()).Want(t, 200)
	testwait.Until(t, func() bool { return sessionAs(t, op, id).State == "review" }, func() string { return "the session is not in review" })
	for c, rule := range map[*appliancetest.Client]string{op: "withheld", officer: "list_changed"} {
		if d := sessionAs(t, c, id).Decision; len(d.Reasons) != 1 || d.Reasons[0].Rule != rule || d.Reasons[0].Customer == "" {
			t.Errorf("%+v, want the rule %s", d, rule)
		}
	}
	if d := sessionAs(t, firstVersion(op), id).Decision; d.Outcome != "review" || len(d.Reasons) != 1 {
		t.Errorf("version 1: %+v", d)
	}
}
