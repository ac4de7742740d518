package appliance_test

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// verifyCustomer verifies a person, and returns the session's state and rule codes.
func verifyCustomer(t *testing.T, home *appliancetest.Tenant, reference string, document, selfie []byte) (string, []string) {
	t.Helper()
	op := home.Key(t, access.Operator, access.Reviewer)
	a := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, reference, document, selfie)).Want(t, 200)
	return waitForOutcome(t, op, a.Text(t, "id"))
}

// If an earlier release stored two spellings of a reference as two subjects, a reviewer decides between them.
func TestTwoPersonsWithOneReference(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	home := n.Tenant(t)
	s, c := in.Records(), callerOf(home, home.Key(t, access.Operator))
	var row *command.Tenant
	require.NoError(t, s.State.View(func(v *state.View) (err error) { row, err = v.Tenant(home.ID); return err }))
	owner, err := s.Keys.Tenant(home.ID, row.Key)
	require.NoError(t, err)
	for _, reference := range []string{"M\u00fcller", "Mu\u0308ller"} {
		now := time.Now()
		u := &command.Subject{Id: id.New(id.Subject, now, rand.Reader), Tenant: home.ID, CreatedNs: now.UnixNano(), Sealed: []byte("sealed")}
		_, u.Key, err = owner.NewSubject(u.Id)
		require.NoError(t, err)
		u.Reference, err = owner.BlindIndex("subject_ref", []byte(reference))
		require.NoError(t, err)
		begun := &command.Session{Id: id.New(id.Session, now, rand.Reader), Tenant: home.ID, Kind: "identity", Consent: &command.Consent{TextVersion: "1"},
			CreatedNs: now.UnixNano(), ExpiresNs: now.Add(time.Hour).UnixNano(), TtlNs: int64(time.Hour)}
		_, err := s.Propose(t.Context(), c, command.Type_CREATE_SESSION, &command.CreateSession{Session: begun, Subject: u},
			nil, proposal.Event(c, audit.SessionCreate, "session", begun.Id))
		require.NoError(t, err)
	}
	p := appliancetest.Evidence(t)
	state, rules := verifyCustomer(t, home, "M\u00fcller ", p.Document, p.Selfie)
	assert.Equal(t, "review", state, "state")
	assert.Equal(t, []string{"subject.reference.failed"}, rules, "rules")
}

// After somebody else's passport, the right one is reviewed once, and is no duplicate. A third document is named as such.
func TestWhoWasRejectedIsNotOnFile(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, _ := startWithInternals(t)
	p := appliancetest.Evidence(t)
	wrong, another := appliancetest.PassportOf(t, "biden", 8), appliancetest.PassportOf(t, "biden", 9)
	home := n.Tenant(t)
	state, got := verifyCustomer(t, home, "customer 1", wrong, p.Selfie)
	assert.Equal(t, "rejected", state, "somebody else's passport: state")
	assert.Contains(t, got, "face.possible_match.failed", "somebody else's passport")
	state, got = verifyCustomer(t, home, "customer 2", p.Document, p.Selfie)
	assert.Equal(t, "review", state, "the right one: state")
	assert.Equal(t, []string{"standing"}, got, "the right one: rules")
	reviewer := home.Key(t, access.Reviewer)
	claimed := reviewer.Do(t, "POST", "/v1/cases/next", nil).Want(t, 200).Text(t, "id")
	reviewer.Do(t, "POST", "/v1/cases/"+claimed+"/decision", appliancetest.JSON(map[string]string{"outcome": "approved", "reason": "same_person"})).Want(t, 200)

	// A returning person without a reference is recognised by face and document together, and is erased as
	// one subject.
	op, rules := home.Key(t, access.Operator, access.Reviewer), home.Key(t, access.Compliance)
	back := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Want(t, 200)
	if back.Text(t, "state") != "approved" {
		t.Errorf("without a reference: %s", back.Body)
	}
	if state, rules := verifyCustomer(t, home, "customer 2", p.Document, p.Selfie); state != "approved" {
		t.Errorf("with it again: %s %v", state, rules)
	}
	_, got = verifyCustomer(t, home, "customer 3", p.Document, p.Selfie)
	assert.Contains(t, got, "face.unique.failed", "under another reference, once approved")
	erased := rules.Do(t, "DELETE", "/v1/subjects/"+back.Text(t, "subject")+"?reason=legal", nil).Want(t, 200)
	assert.Equal(t, "1", erased.Text(t, "linked"), "linked: %s", erased.Body)
	var known struct{ Subjects struct{ Compared int } }
	rules.Do(t, "POST", "/v1/faces/search", appliancetest.Form(t, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: p.Selfie}),
		"Purpose: legal").Want(t, 200).JSON(t, &known)
	if known.Subjects.Compared != 0 {
		t.Errorf("%d faces are left", known.Subjects.Compared)
	}

	home = n.Tenant(t)
	for _, document := range [][]byte{wrong, wrong, another} { // a repeated document counts once
		state, rules := verifyCustomer(t, home, "", document, p.Selfie)
		assert.Equal(t, "rejected", state, "state")
		assert.NotContains(t, rules, "face.attempts.failed")
	}
	state, got = verifyCustomer(t, home, "", p.Document, p.Selfie)
	assert.Equal(t, "review", state, "a third document: state")
	assert.Equal(t, []string{"face.attempts.failed", "standing"}, got, "a third document: rules")
}
