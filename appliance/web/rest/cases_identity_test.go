package rest_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

// unreadCase returns the claimed case of a test tenant's session whose MRZ could not be read.
func unreadCase(t *testing.T, home *appliancetest.Tenant, by *appliancetest.Client) caseAnswer {
	t.Helper()
	return caseOf(t, step(t, by, home.Key(t, access.Operator).UnreadCase(t), "claim", nil))
}

func activateWatchList(t *testing.T, officer *appliancetest.Client, rows ...string) {
	t.Helper()
	officer.Do(t, "POST", "/v1/lists/watch/activate", imported(t, officer, rows...).choice()).Want(t, 200)
}

func identity(name, birth string) map[string]string {
	return map[string]string{"name": name, "birth_date": birth, "document_number": "KGA1Z1E78"}
}

func confirmed() map[string]string {
	return map[string]string{"outcome": "approved", "reason": "confirmed"}
}

// A case without a name cannot be approved once a list is active. The typed name is screened,
// shown, exported, rescreened and erased like one that was read.
func TestEnteredIdentity(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	reviewer, officer := home.Key(t, access.Reviewer), home.Key(t, access.Compliance)
	c := unreadCase(t, home, reviewer)
	if slices.Contains(c.Reasons, "screening.not_screened") {
		t.Errorf("without a list, the reasons are %v", c.Reasons)
	}
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska")
	get := func() *appliancetest.Response {
		return officer.Do(t, "GET", "/v1/cases/"+c.ID, nil, "Purpose: review")
	}
	for _, a := range []*appliancetest.Response{get(), reviewer.Do(t, "GET", "/v1/cases", nil)} {
		if !bytes.Contains(a.Want(t, 200).Body, []byte(`"screening.not_screened"`)) {
			t.Errorf("the reason is missing: %s", a.Body)
		}
	}
	step(t, reviewer, c.ID, "decision", confirmed()).Refused(t, "not-screened")

	typed := identity("Xenia  Šimkutė ", "1974-08-12")
	for _, bad := range [][2]string{{"name", "--"}, {"name", "a\u202eb"}, {"name", strings.Repeat("a", 201)}, {"birth_date", ""}, {"birth_date", "12.08.1974"},
		{"birth_date", "1074-08-12"}, {"birth_date", "2974"}, {"birth_date", "1974-02-30"}, {"document_number", " "}} {
		in := maps.Clone(typed)
		in[bad[0]] = bad[1]
		if a := step(t, reviewer, c.ID, "identity", in); a.Status != 400 || !bytes.Contains(a.Body, []byte(bad[0])) {
			t.Errorf("%q: %d %s", bad, a.Status, a.Body)
		}
	}
	step(t, officer, c.ID, "identity", typed).Refused(t, "case-claimed")
	for range 2 {
		if got := caseOf(t, step(t, reviewer, c.ID, "identity", typed, "Idempotency-Key: identity-1")); got.Desk != "review" ||
			slices.Contains(got.Reasons, "screening.not_screened") {
			t.Errorf("after the identity was entered: %+v", got)
		}
	}
	var shown struct {
		Subject    string
		Identities []struct{ Name, By string }
	}
	if get().JSON(t, &shown); len(shown.Identities) != 1 || shown.Identities[0].Name != "Xenia Šimkutė" || shown.Identities[0].By != reviewer.ID {
		t.Errorf("%+v", shown)
	}
	for range 2 {
		step(t, reviewer, c.ID, "decision", confirmed(), "Idempotency-Key: approval-1").Want(t, 200)
	}
	if log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200).Body; !bytes.Contains(log, []byte("identity_entered")) ||
		bytes.Contains(log, []byte("Xenia")) || bytes.Contains(log, []byte("KGA1Z1E78")) {
		t.Errorf("the audit log must record the entry without its values: %s", log)
	}

	archive := officer.Do(t, "GET", "/v1/subjects/"+shown.Subject+"/export", nil, "Purpose: compliance").Want(t, 200).Body
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	f, err := z.Open("person.json")
	if err != nil {
		t.Fatal(err)
	}
	if person, err := io.ReadAll(f); err != nil || !bytes.Contains(person, []byte("Xenia Šimkutė")) {
		t.Errorf("the export lacks the typed name: %s, %v", person, err)
	}

	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska", "w-2,person,Xenia Simkute")
	testwait.Until(t, func() bool { return caseOf(t, get()).Desk == "compliance" }, func() string { return "the typed name was not rescreened" })

	officer.Do(t, "DELETE", "/v1/subjects/"+shown.Subject+"?reason=subject_request", nil).Want(t, 200)
	get().Want(t, 410)
}

// The hit of a typed name must be judged by compliance. Neither another name nor new pictures
// remove it.
func TestHitOfEnteredIdentityStays(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	reviewer, officer, op := home.Key(t, access.Reviewer), home.Key(t, access.Compliance), home.Key(t, access.Operator)
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska")
	c := unreadCase(t, home, reviewer)
	blocked := func(got caseAnswer) {
		t.Helper()
		if got.Desk != "compliance" || got.Priority != 1 || !slices.Contains(got.Reasons, "screening.hit") {
			t.Errorf("%+v", got)
		}
		step(t, officer, c.ID, "claim", nil).Want(t, 200)
		step(t, officer, c.ID, "decision", confirmed()).Refused(t, "case-closed")
	}
	blocked(caseOf(t, step(t, reviewer, c.ID, "identity", identity("Emeka Żółtowska", "1974-08-12"))))
	blocked(caseOf(t, step(t, officer, c.ID, "identity", identity("Otto Specimen", "1950"))))

	step(t, officer, c.ID, "retake", map[string]any{"pictures": []map[string]string{{"slot": "document_front"}}}).Want(t, 200)
	op.Put(t, c.Session, "document_front", appliancetest.Outcome(t, "approved")).Want(t, 200)
	op.Do(t, "POST", "/v1/sessions/"+c.Session+"/submit?wait=30s", nil).Want(t, 200)
	blocked(caseOf(t, officer.Do(t, "GET", "/v1/cases/"+c.ID, nil, "Purpose: review")))

	step(t, officer, c.ID, "hits", map[string]string{"list": "watch", "entry": "w-1", "judgement": "other"}).Want(t, 200)
	step(t, officer, c.ID, "decision", confirmed()).Want(t, 200)
	var result struct{ Screening screeningAnswer }
	officer.Do(t, "GET", "/v1/sessions/"+c.Session+"/result", nil, "Purpose: compliance").Want(t, 200).JSON(t, &result)
	if hits := result.Screening.Hits; len(hits) != 1 || hits[0].Judgement != "other" {
		t.Errorf("the decided session has the hits %+v", hits)
	}

	// Names from before the new pictures are still rescreened.
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska", "w-2,person,Otto Specimen")
	testwait.Until(t, func() bool { return op.Do(t, "GET", "/v1/sessions/"+c.Session, nil).Text(t, "state") == "review" },
		func() string { return "the typed name was not rescreened" })
}

// A case that was approved without a name while no list was active needs one when it is reopened.
func TestReopenedCaseNeedsName(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	c := unreadCase(t, home, officer)
	step(t, officer, c.ID, "decision", confirmed()).Want(t, 200)
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska")
	step(t, officer, c.ID, "reopen", map[string]string{}).Want(t, 200)
	step(t, officer, c.ID, "claim", nil).Want(t, 200)
	step(t, officer, c.ID, "decision", confirmed()).Refused(t, "not-screened")
	step(t, officer, c.ID, "decision", map[string]string{"outcome": "rejected", "reason": "not_established"}).Want(t, 200)
}

// A typed identity is still readable after every key above it was replaced.
func TestEnteredIdentitySurvivesKeyRotation(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.Renewals = keyrotation.Schedule{Every: 20 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	}))
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	c := unreadCase(t, home, officer)
	step(t, officer, c.ID, "identity", identity("Otto Specimen", "1950")).Want(t, 200)
	n.Home.Admin.Do(t, "POST", "/v1/keys/rotate", nil).Want(t, 200)
	var keys struct {
		Levels []struct {
			Name string
			Old  int
		}
	}
	testwait.Until(t, func() bool {
		n.Home.Admin.Do(t, "GET", "/v1/keys", nil).Want(t, 200).JSON(t, &keys)
		old := 0
		for _, l := range keys.Levels {
			if l.Name == "tenants" || l.Name == "people" {
				old += l.Old
			}
		}
		return old == 0
	}, func() string { return fmt.Sprintf("the rotation has not finished: %+v", keys) })
	n.Restart(t, func() {})
	if a := officer.Do(t, "GET", "/v1/cases/"+c.ID, nil, "Purpose: review").Want(t, 200); !bytes.Contains(a.Body, []byte("Otto Specimen")) {
		t.Errorf("the identity is gone: %s", a.Body)
	}
}

// A customer with an open hit is not approved through another session, under another name.
func TestHitOfAnotherSession(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	reviewer, officer, op := home.Key(t, access.Reviewer), home.Key(t, access.Compliance), home.Key(t, access.Operator)
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska")
	inReview := func() caseAnswer {
		form := appliancetest.VerificationFormOf(t, "customer 9", appliancetest.Outcome(t, "review"), appliancetest.Outcome(t, "approved"))
		return caseOf(t, step(t, reviewer, state.CaseID(op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).Text(t, "id")), "claim", nil))
	}
	listed := inReview()
	step(t, reviewer, listed.ID, "identity", identity("Emeka Żółtowska", "1974-08-12")).Want(t, 200)
	other := inReview()
	step(t, reviewer, other.ID, "decision", confirmed()).Refused(t, "case-closed")

	step(t, officer, listed.ID, "claim", nil).Want(t, 200)
	step(t, officer, listed.ID, "hits", map[string]string{"list": "watch", "entry": "w-1", "judgement": "other"}).Want(t, 200)
	step(t, reviewer, other.ID, "decision", confirmed()).Want(t, 200)
}
