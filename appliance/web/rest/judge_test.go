package rest_test

import (
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

// A sanctioned customer comes back under another name, which the rules would approve.
func TestTrueMatchFollowsTheCustomer(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	anna, ben, op := home.Key(t, access.Compliance), home.Key(t, access.Compliance, access.Reviewer), home.Key(t, access.Operator)
	form := appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte("watch")},
		appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,type,name,category\nw-1,person,Emeka Zoltowska,sanctions\n")})
	var l listAnswer
	anna.Do(t, "POST", "/v1/lists", form).Want(t, 201).JSON(t, &l)
	anna.Do(t, "POST", "/v1/lists/watch/activate", l.choice()).Want(t, 200)
	anna.AwaitRescreening(t, "watch")
	verify := func(outcome string) *appliancetest.Response {
		form := appliancetest.VerificationFormOf(t, "customer 9", appliancetest.Outcome(t, outcome), appliancetest.Outcome(t, "approved"))
		return op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	}
	judgement := func(is string) map[string]string {
		return map[string]string{"list": "watch", "entry": "w-1", "judgement": is, "rationale": "because " + is}
	}

	first := verify("review")
	listed := state.CaseID(first.Text(t, "id"))
	step(t, anna, listed, "claim", nil).Want(t, 200)
	step(t, anna, listed, "identity", identity("Emeka Żółtowska", "1974-08-12")).Want(t, 200)
	if all := anna.Do(t, "GET", "/v1/cases?all=true", nil).Want(t, 200); !strings.Contains(string(all.Body), listed) {
		t.Errorf("the queues lack the case: %s", all.Body)
	}
	step(t, anna, listed, "claim", nil).Want(t, 200)
	step(t, anna, listed, "hits", map[string]string{"group": "g0", "judgement": "same"}).Refused(t, "not-found")
	step(t, anna, listed, "hits", judgement("true_match")).Want(t, 200)
	diligent := map[string]string{"outcome": "approved", "reason": "match_accepted", "due_diligence": "done"}
	step(t, anna, listed, "decision", diligent).Refused(t, "case-closed")
	step(t, anna, listed, "decision", map[string]string{"outcome": "rejected", "reason": "listed"}).Want(t, 200)

	again := verify("approved")
	if body := string(again.Body); again.Text(t, "state") != "review" || strings.Contains(body, "true match") || strings.Contains(body, "screening.h") {
		t.Fatalf("the next verification, as the branch sees it: %s", body)
	}

	// He comes back as a new customer, too.
	form = appliancetest.VerificationFormOf(t, "customer 10", appliancetest.Outcome(t, "review"), appliancetest.Outcome(t, "approved"))
	stranger := state.CaseID(op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).Text(t, "id"))
	step(t, anna, stranger, "claim", nil).Want(t, 200)
	step(t, anna, stranger, "identity", identity("Emeka Żółtowska", "1974-08-12")).Want(t, 200)
	var shown api.Case
	anna.Do(t, "GET", "/v1/cases/"+stranger, nil, "Purpose: review").Want(t, 200).JSON(t, &shown)
	if m := shown.EarlierMatches; m == nil || (*m)[0].Subject != first.Text(t, "subject") || (*m)[0].Category != "sanctions" || shown.People != 2 {
		t.Fatalf("the case lacks the earlier true match: %+v", shown)
	}
	step(t, anna, stranger, "claim", nil).Want(t, 200)
	step(t, anna, stranger, "hits", judgement("false_positive")).Want(t, 200)
	if got := step(t, anna, stranger, "decision", confirmed()).Want(t, 200).Text(t, "state"); got != "open" {
		t.Errorf("after one approval, the case is %s", got)
	}

	held := state.CaseID(again.Text(t, "id"))
	step(t, anna, held, "claim", nil).Want(t, 200)
	step(t, anna, held, "decision", confirmed()).Refused(t, "case-closed")
	var found screeningAnswer
	step(t, anna, held, "hits", judgement("false_positive")).Want(t, 200).JSON(t, &found)
	if found.Alerts != 1 || found.Hits[0].Judgement != "same" || found.Hits[0].Score == 0 {
		t.Errorf("one person has reversed it: %+v", found)
	}
	step(t, anna, held, "claim", nil).Want(t, 200)
	step(t, anna, held, "hits", judgement("other")).Refused(t, "second-person")
	step(t, anna, held, "release", nil).Want(t, 200)
	step(t, ben, held, "claim", nil).Want(t, 200)
	step(t, ben, held, "hits", judgement("other")).Want(t, 200)
	step(t, ben, held, "decision", confirmed()).Want(t, 200)

	var history struct {
		Events []struct{ Kind, Rationale, Version, Name string }
	}
	subject := "/v1/subjects/" + first.Text(t, "subject")
	anna.Do(t, "GET", subject+"/screening", nil, "Purpose: compliance").Want(t, 200).JSON(t, &history)
	var got []string
	for _, e := range history.Events {
		if got = append(got, e.Kind+":"+e.Rationale); e.Version == "" || e.Name != "Emeka Zoltowska" {
			t.Errorf("%+v", e)
		}
	}
	want := []string{"alert:", "true_match:because true_match", "reversal_proposed:because false_positive", "reversed:because other"}
	if !slices.Equal(got, want) {
		t.Errorf("history %q, want %q", got, want)
	}
	anna.Do(t, "DELETE", subject+"?reason=subject_request", nil).Want(t, 200)
	anna.Do(t, "GET", subject+"/screening", nil, "Purpose: compliance").Want(t, 410)
}

func TestNewAlertEndsTheClaim(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	anna, op := home.Key(t, access.Compliance), home.Key(t, access.Operator)
	form := appliancetest.VerificationFormOf(t, "customer 1", appliancetest.Outcome(t, "review"), appliancetest.Outcome(t, "approved"))
	first := op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	of := state.CaseID(first.Text(t, "id"))
	step(t, anna, of, "claim", nil).Want(t, 200)
	step(t, anna, of, "identity", identity("Emeka Zoltowska", "1974-08-12")).Want(t, 200)

	form = appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte("watch")},
		appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,type,name\nw-1,person,Emeka Zoltowska\n")})
	var l listAnswer
	anna.Do(t, "POST", "/v1/lists", form).Want(t, 201).JSON(t, &l)
	anna.Do(t, "POST", "/v1/lists/watch/activate", l.choice()).Want(t, 200)
	testwait.For(t, "the alert", func() bool {
		history := anna.Do(t, "GET", "/v1/subjects/"+first.Text(t, "subject")+"/screening", nil, "Purpose: review")
		return strings.Contains(string(history.Body), "monitoring_alert")
	})
	if got := step(t, anna, of, "release", nil); !strings.Contains(string(got.Body), "a new screening alert has arrived") {
		t.Errorf("the former holder is told: %s", got.Body)
	}
}
