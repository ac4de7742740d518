package rest_test

import (
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testwait"
)

// Erasing a customer also erases the session that was approved as theirs, and no other.
func TestSameOnFileIsLinked(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	officer := home.Key(t, access.Compliance)
	sessions := doubtful(t, home, 2)
	var result struct {
		Likeness struct {
			Subjects struct{ Candidates []struct{ Subject string } }
		} `json:"likeness"`
	}
	officer.Do(t, "GET", "/v1/sessions/"+sessions[0]+"/result", nil, "Purpose: review").Want(t, 200).JSON(t, &result)
	for i, reason := range []string{"same_on_file", "other_on_file"} {
		of := "cas_" + strings.TrimPrefix(sessions[i], "ses_")
		step(t, officer, of, "claim", nil).Want(t, 200)
		step(t, officer, of, "decision", map[string]string{"outcome": "approved", "reason": reason}).Want(t, 200)
	}
	officer.Do(t, "DELETE", "/v1/subjects/"+result.Likeness.Subjects.Candidates[0].Subject+"?reason=subject_request", nil).Want(t, 200)
	for i, want := range []int{410, 200} {
		officer.Do(t, "GET", "/v1/sessions/"+sessions[i]+"/result", nil, "Purpose: review").Want(t, want)
	}
}

// A hit takes a customer's face out of the customers. It must not pass under another name
// because of that, neither while the case is open nor after the rejection.
func TestListedFaceWithAnotherPassport(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	officer, p := home.Key(t, access.Compliance), appliancetest.Evidence(t)
	verify := func(reference string, document []byte) *appliancetest.Response {
		return home.Key(t, access.Operator).Do(t,
			"POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, reference, document, p.Selfie)).Want(t, 200)
	}
	listed := verify("listed", p.Document).Text(t, "id")
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska")
	of := "cas_" + strings.TrimPrefix(listed, "ses_")
	testwait.Until(t, func() bool { return officer.Do(t, "GET", "/v1/cases/"+of, nil, "Purpose: review").Status == 200 },
		func() string { return "the list has opened no case" })
	other := appliancetest.Passport(t, appliancetest.Portrait(t, "samples/obama.jpg"), 101)
	goesToReview := func(reference string) {
		t.Helper()
		a := verify(reference, other)
		if a.Text(t, "state") != "review" {
			t.Fatalf("%s: %s", reference, a.Body)
		}
		if c := caseOf(t, officer.Do(t, "GET", "/v1/cases/"+a.Text(t, "case"), nil, "Purpose: review")); !slices.Contains(c.Reasons, "duplicate.attempts") {
			t.Errorf("%s: %v", reference, c.Reasons)
		}
	}
	goesToReview("while the case is open")
	step(t, officer, of, "claim", nil).Want(t, 200)
	step(t, officer, of, "decision", map[string]string{"outcome": "rejected", "reason": "listed"}).Want(t, 200)
	goesToReview("after the rejection")
	goesToReview("listed")
}
