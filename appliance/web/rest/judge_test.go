package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Compliance sees a true match in later cases and in the history. The branch does not see it.
func TestTrueMatchInResponses(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	anna, op := home.Key(t, access.Compliance), home.Key(t, access.Operator)
	form := appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte("watch")},
		appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,type,name,category\nw-1,person,Emeka Zoltowska,sanctions\n")})
	var l listAnswer
	anna.Do(t, "POST", "/v1/lists", form).Want(t, 201).JSON(t, &l)
	anna.Do(t, "POST", "/v1/lists/watch/activate", l.versionBody()).Want(t, 200)
	verify := func(outcome string) *appliancetest.Response {
		form := appliancetest.VerificationFormOf(t, "customer 9", appliancetest.Outcome(t, outcome), appliancetest.Outcome(t, "approved"))
		return op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	}
	judgement := func(is string) map[string]string {
		return map[string]string{"list": "watch", "entry": "w-1", "judgement": is, "rationale": "because " + is}
	}

	first := verify("review")
	listed := state.CaseID(first.Text(t, "id"))
	postToCase(t, anna, listed, "claim", nil).Want(t, 200)
	postToCase(t, anna, listed, "identity", identity("Emeka Żółtowska", "1974-08-12")).Want(t, 200)
	if all := anna.Do(t, "GET", "/v1/cases?all=true", nil).Want(t, 200); !strings.Contains(string(all.Body), listed) {
		t.Errorf("the queues lack the case: %s", all.Body)
	}
	postToCase(t, anna, listed, "claim", nil).Want(t, 200)
	postToCase(t, anna, listed, "hits", judgement("true_match")).Want(t, 200)
	postToCase(t, anna, listed, "decision", map[string]string{"outcome": "rejected", "reason": "listed"}).Want(t, 200)

	again := verify("approved")
	body := string(again.Body)
	require.Equal(t, "review", again.Text(t, "state"), "the next verification, as the branch sees it: state")
	require.NotContains(t, body, "true match", "the next verification, as the branch sees it")
	require.NotContains(t, body, "screening.h", "the next verification, as the branch sees it")

	// He comes back as a new customer, too.
	form = appliancetest.VerificationFormOf(t, "customer 10", appliancetest.Outcome(t, "review"), appliancetest.Outcome(t, "approved"))
	stranger := state.CaseID(op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).Text(t, "id"))
	postToCase(t, anna, stranger, "claim", nil).Want(t, 200)
	postToCase(t, anna, stranger, "identity", identity("Emeka Żółtowska", "1974-08-12")).Want(t, 200)
	var shown api.Case
	anna.Do(t, "GET", "/v1/cases/"+stranger, nil, "Purpose: review").Want(t, 200).JSON(t, &shown)
	m := shown.EarlierMatches
	require.NotNil(t, m, "the case lacks the earlier true match: shown.EarlierMatches")
	require.Equal(t, first.Text(t, "subject"), (*m)[0].Subject, "the case lacks the earlier true match: shown.EarlierMatches[0].Subject")
	require.Equal(t, "sanctions", (*m)[0].Category, "the case lacks the earlier true match: shown.EarlierMatches[0].Category")
	require.Equal(t, 2, shown.People, "the case lacks the earlier true match: shown.People")
	held := state.CaseID(again.Text(t, "id"))
	postToCase(t, anna, held, "claim", nil).Want(t, 200)
	var found screeningAnswer
	postToCase(t, anna, held, "hits", judgement("false_positive")).Want(t, 200).JSON(t, &found)
	assert.Equal(t, 1, found.Alerts, "one person has reversed it: found.Alerts")
	assert.Equal(t, "same", found.Hits[0].Judgement, "one person has reversed it: found.Hits[0].Judgement")
	assert.NotZero(t, found.Hits[0].Score, "one person has reversed it: found.Hits[0].Score")
	postToCase(t, anna, held, "claim", nil).Want(t, 200)
	postToCase(t, anna, held, "release", nil).Want(t, 200)
	var history struct {
		Events []struct{ Kind, Rationale, Version, Name string }
	}
	subject := "/v1/subjects/" + first.Text(t, "subject")
	anna.Do(t, "GET", subject+"/screening", nil, "Purpose: compliance").Want(t, 200).JSON(t, &history)
	var got []string
	for _, e := range history.Events {
		got = append(got, e.Kind+":"+e.Rationale)
		assert.NotEmpty(t, e.Version, "Version")
		assert.Equal(t, "Emeka Zoltowska", e.Name, "Name")
	}
	want := []string{"alert:", "true_match:because true_match", "reversal_proposed:because false_positive"}
	assert.Equal(t, want, got, "history %q, want %q", got, want)
}

// Clients written for 0.3.0 know neither the reasons of categories nor joined cases.
func TestJoinedPEPCaseInResponses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home, op := newOperator(t)
	officer := home.Key(t, access.Compliance)
	selfie := appliancetest.Evidence(t).Selfie
	first := state.CaseID(verifySelfie(t, op, "K-1", selfie).Text(t, "id"))
	session := verifySelfie(t, op, "K-1", selfie).Text(t, "id")
	second := state.CaseID(session)
	file := appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,type,name,category\nw-1,person,Emeka Zoltowska,PEP\n")}
	var l listAnswer
	officer.Do(t, "POST", "/v1/lists", appliancetest.Form(t, file, appliancetest.Part{Name: "list", Bytes: []byte("watch")})).Want(t, 201).JSON(t, &l)
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.versionBody()).Want(t, 200)
	testwait.Until(t, func() bool { return sessionAs(t, op, session).State == state.InReview }, func() string { return "the session is not in review" })
	wantFields(t, officer.Do(t, "GET", "/v1/cases/"+second, nil, purpose), "state", "waiting", "follows", first)
	assert.Equal(t, []string{"screening.pep", "screening.hit"}, decodeCase(t, postToCase(t, officer, first, "claim", nil)).Reasons, "reasons")

	var found struct {
		Hits []struct{ Category, Group string }
	}
	judgement := map[string]string{"list": "watch", "entry": "w-1", "judgement": "other", "rationale": "another person"}
	postToCase(t, officer, first, "hits", judgement).Want(t, 200).JSON(t, &found)
	require.Len(t, found.Hits, 1, "hits")
	assert.Equal(t, "pep", found.Hits[0].Category, "category")
	assert.NotEmpty(t, found.Hits[0].Group, "group")
}
