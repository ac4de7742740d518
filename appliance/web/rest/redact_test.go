package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, reviewer := home.Key(t, access.Operator), home.Key(t, access.Reviewer)
	p := appliancetest.Evidence(t)
	duplicate := createDuplicates(t, home, 1)[0]
	stranger := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Stranger)).Want(t, 200).Text(t, "id")
	for _, id := range []string{duplicate, stranger} {
		d := sessionAs(t, op, id).Decision
		assert.Nil(t, d.Score, "an operator sees %+v: Score", d)
		require.Len(t, d.Reasons, 1, "an operator sees %+v: Reasons", d)
		assert.Equal(t, "withheld", d.Reasons[0].Rule, "an operator sees %+v: Reasons[0].Rule", d)
		assert.NotEmpty(t, d.Reasons[0].Customer, "an operator sees %+v: Reasons[0].Customer", d)
		d = sessionAs(t, reviewer, id).Decision
		require.NotNil(t, d.Score, "staff see %+v: Score", d)
		assert.NotEqual(t, "withheld", d.Reasons[0].Rule, "staff see %+v: Reasons[0].Rule", d)
	}
	of := "cas_" + strings.TrimPrefix(duplicate, "ses_")
	postToCase(t, reviewer, of, "claim", nil).Want(t, 200)
	postToCase(t, reviewer, of, "decision", map[string]string{"outcome": "approved", "reason": "not_listed"}).Want(t, 200)
	for _, path := range []string{"", "/result"} {
		body := string(op.Do(t, "GET", "/v1/sessions/"+duplicate+path, nil, purpose).Want(t, 200).Body)
		assert.NotContains(t, body, `"reason":"not_listed"`, "after the approval")
		assert.NotContains(t, body, `"comparison"`, "after the approval")
	}
}

// An approved session that a new list sends to review has a reason and a text for the customer.
func TestLaterHitHasAReason(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	id := verifySpecimen(t, home, "", "approved").Text(t, "id")
	s := sessionAs(t, op, id)
	require.Equal(t, "approved", s.State, "State")
	require.NotNil(t, s.Decision.Score, "Decision.Score")
	read := officer.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 200)
	field := func(name string) string { return read.Text(t, "document.mrz.fields."+name) }
	l := importList(t, officer, "w-1,person,"+field("given_names")+" "+field("surname")+","+field("birth.iso"))
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.versionBody()).Want(t, 200)
	testwait.Until(t, func() bool { return sessionAs(t, op, id).State == "review" }, func() string { return "the session is not in review" })
	for c, rule := range map[*appliancetest.Client]string{op: "withheld", officer: "list_changed"} {
		d := sessionAs(t, c, id).Decision
		require.Len(t, d.Reasons, 1, "Reasons")
		assert.Equal(t, rule, d.Reasons[0].Rule, "Reasons[0].Rule")
		assert.NotEmpty(t, d.Reasons[0].Customer, "Reasons[0].Customer")
	}
}
