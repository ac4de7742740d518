package main_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Release 0.2.0 has written this directory, with its own models and runtime. It has a customer,
// the same face in review, and an erased person who is on the blocklist. Beside it are its key
// file, two profiles, a checkpoint, and what the release answered. Its certificate ends in 2036.
const (
	releasedDirectory = "testdata/directory.0.2.0.tar.gz"
	releasedSelfie    = "ccb078e9917af60c5f664b03fdc38d3eb935dfe9560946cd319e92f818aba227" // SHA-256
)

// unpackRelease returns a stopped node on a directory that a release has written, and the paths of the files beside it.
func unpackRelease(t *testing.T, archive string) (s *testNode, in func(name string) string) {
	s = &testNode{dir: t.TempDir()}
	in = func(name string) string { return filepath.Join(s.dir, name) }
	out, err := exec.Command("tar", "-xzf", archive, "-C", s.dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	s.Program = process.Program{Binary: binary, Data: in("data"), Log: &s.log, Flags: []string{"--seal-file", in("data.seal")}}
	s.killOnCleanup(t)
	return s, in
}

// All data from the release is present after the maintenance window and after a restart, and the current models find
// the faces that its models enrolled.
func TestDirectoryOfTheRelease(t *testing.T) {
	t.Parallel()
	s, in := unpackRelease(t, releasedDirectory)
	answered := func(name string) sessionJSON { return decodeOne[sessionJSON](t, string(readFile(t, in(name+".json")))) }
	customer, doubtful, erased := answered("approved"), answered("review"), answered("erased")
	type list struct {
		Candidates []struct{ Similarity float64 }
	}
	type found struct{ Subjects, Blocklist list }
	holds := func() {
		t.Helper()
		for _, was := range []sessionJSON{customer, doubtful} {
			now := runJSON[sessionJSON](t, s, "branch", "session", "get", was.ID)
			assert.Equal(t, was.State, now.State, "now.State")
			assert.Equal(t, was.Evidence, now.Evidence, "now.Evidence")
			s.runAs(t, "branch", "session", "result", was.ID, "--purpose", "audit").requireSuccess(t)
		}
		s.runAs(t, "branch", "session", "evidence", customer.ID, "selfie", "--purpose", "audit", "--out", in("selfie.jpg"), "--force").requireSuccess(t)
		if sum := fmt.Sprintf("%x", sha256.Sum256(readFile(t, in("selfie.jpg")))); sum != releasedSelfie {
			t.Errorf("the selfie is %s", sum)
		}
		o := s.runAs(t, "branch", "session", "result", erased.ID, "--purpose", "audit")
		assert.NotZero(t, o.code, "who was erased: exit code: %+v", o)
		assert.Contains(t, o.stderr, "erased", "who was erased")
		c := runJSON[found](t, s, "branch", "gallery", "search", in("selfie.jpg"), "--purpose", "audit").Subjects.Candidates
		require.NotEmpty(t, c, "the customer's own selfie finds %+v: runJSON.Subjects.Candidates", c)
		assert.GreaterOrEqual(t, c[0].Similarity, 0.999, "the customer's own selfie finds %+v: runJSON.Subjects.Candidates[0].Similarity", c)
		f := runJSON[found](t, s, "branch", "gallery", "search", samples+"biden.jpg", "--purpose", "audit")
		assert.Len(t, f.Blocklist.Candidates, 1, "who is erased and blocked: Blocklist.Candidates")
		assert.Empty(t, f.Subjects.Candidates, "who is erased and blocked: Subjects.Candidates")
		if !runJSON[struct{ Consistent bool }](t, s, "branch", "audit", "consistency", in("checkpoint")).Consistent {
			t.Error("the log does not extend that of the release")
		}
	}
	s.start(t)
	s.finishUpgrade(t, "branch")
	holds()
	of := "cas_" + strings.TrimPrefix(doubtful.ID, "ses_")
	testwait.For(t, "the session in review has a case", func() bool { return s.runAs(t, "branch", "case", "claim", of).code == 0 })
	s.finaliseNewest(t)
	s.stop(t)
	s.start(t)
	holds()
	s.stop(t)
}

// Release 0.4.0 has written this directory. It has approved two people under one reference, and has a proposal whose
// proposer is revoked. Beside it is the export of a second tenant, which has one customer.
func TestDirectoryOfVersion5(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, in := unpackRelease(t, "testdata/directory.0.4.0.tar.gz")
	hasSelfies := func(s *testNode, profile string, want int) {
		t.Helper()
		all := runJSON[api.Sessions](t, s, profile, "session", "list").Sessions
		if len(all) != want {
			t.Errorf("sessions: %+v", all)
		}
		for _, one := range all {
			s.runAs(t, profile, "session", "result", one.Id, "--purpose", "audit").requireSuccess(t)
			s.runAs(t, profile, "session", "evidence", one.Id, "selfie", "--purpose", "audit", "--out", in("selfie.jpg"), "--force").requireSuccess(t)
		}
	}
	isProposed := func() bool { return runJSON[api.Retention](t, s, "admin", "retention", "show").Proposal != nil }
	s.start(t)
	s.finishUpgrade(t, "staff")
	testwait.For(t, "the proposal lapses", func() bool { return !isProposed() })
	hasSelfies(s, "staff", 2)
	testwait.For(t, "the reference of two people has a case", func() bool {
		return len(runJSON[api.Cases](t, s, "staff", "case", "list", "--desk", "compliance").Cases) == 1
	})
	if !runJSON[struct{ Consistent bool }](t, s, "staff", "audit", "consistency", in("checkpoint")).Consistent {
		t.Error("the log does not extend that of the release")
	}
	s.stop(t)

	const exported = "ten_06hc5agmetrc5frtknshk4410o"
	other := startNode(t)
	o := other.runAs(t, "admin", "tenant", "import", in("second.tar.age"), "--identity", in("receiver.key"))
	require.Zero(t, o.code, "exit code: %+v", o)
	other.runAs(t, "admin", "tenant", "resume", exported).requireSuccess(t)
	other.adoptKey(t, "staff", in("second-staff.json"))
	other.waitForTenant(t, "staff")
	hasSelfies(other, "staff", 1)
	if o := other.runAs(t, "admin", "models", "status"); !strings.Contains(o.stdout, "gatehouse-default-2") {
		t.Errorf("the cluster has not taken over the tenant's pack: %+v", o)
	}
	other.stop(t)
}

// Release 0.5.0 has written this directory. It has a rated customer with an attachment, and a blocklist entry. Beside it
// are the cluster's CA and what the release answered.
func TestDirectoryOfVersion6(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, in := unpackRelease(t, "testdata/directory.0.5.0.tar.gz")
	s.start(t)
	s.finishUpgrade(t, "staff")
	session := runJSON[api.Sessions](t, s, "staff", "session", "list").Sessions[0]
	assertResultKept(t, s, session.Id, in("result.json"))
	staff, err := client.New(client.Config{Server: s.Address, CA: readFile(t, in("ca.pem")), Key: s.key(t, "staff")})
	require.NoError(t, err)
	c, err := staff.Customer(t.Context(), session.Subject, "audit")
	require.NoError(t, err, "the customer")
	assert.Equal(t, "high", c.Risk, "the customer: Risk")
	require.NotNil(t, c.Attachments, "the customer: Attachments")
	assert.Len(t, *c.Attachments, 1, "the customer: Attachments")
	type list struct{ Candidates []any }
	search := func(picture string) struct{ Subjects, Blocklist list } {
		return runJSON[struct{ Subjects, Blocklist list }](t, s, "staff", "gallery", "search", picture, "--purpose", "audit")
	}
	assert.Len(t, search(obama2).Subjects.Candidates, 1, "a face is not found: search.Subjects.Candidates")
	assert.Len(t, search(biden).Blocklist.Candidates, 1, "a face is not found: search.Blocklist.Candidates")
	if !runJSON[struct{ Consistent bool }](t, s, "staff", "audit", "consistency", in("checkpoint")).Consistent {
		t.Error("the log does not extend that of the release")
	}
	s.stop(t)
}

// assertResultKept compares a session's result with the one that a release has printed into a file.
func assertResultKept(t *testing.T, s *testNode, session, file string) {
	t.Helper()
	was := decodeOne[map[string]any](t, string(readFile(t, file)))
	now := runJSON[map[string]any](t, s, "staff", "session", "result", session, "--purpose", "audit")
	for member, value := range was { // later releases may add members
		assert.Equal(t, value, now[member], "the result's %s is %v, it was %v", member, now[member], value)
	}
}

// Release 0.6.0 has written this directory, with checksums. It has a rejection for forgery under the reference "forger", and an
// import of two customers: one has a face, the other an open alert.
func TestDirectoryOfVersion7(t *testing.T) {
	t.Parallel()
	s, in := unpackRelease(t, "testdata/directory.0.6.0.tar.gz")
	s.start(t)
	s.finishUpgrade(t, "staff")
	forger := decodeOne[sessionJSON](t, string(readFile(t, in("forger.json"))))
	assertResultKept(t, s, forger.ID, in("result.json"))
	s.runAs(t, "staff", "session", "evidence", forger.ID, "selfie", "--purpose", "audit", "--out", in("selfie.jpg")).requireSuccess(t)
	assert.True(t, runJSON[struct{ Consistent bool }](t, s, "staff", "audit", "consistency", in("checkpoint")).Consistent,
		"want a log that extends that of the release")

	assert.Len(t, runJSON[struct{ Imports []any }](t, s, "staff", "customers", "imports").Imports, 1, "imports")
	found := runJSON[struct{ Subjects api.FaceMatches }](t, s, "staff", "gallery", "search", biden, "--purpose", "audit")
	assert.Len(t, found.Subjects.Candidates, 1, "customers with the imported face")
	open := runJSON[api.Cases](t, s, "staff", "case", "list", "--desk", "compliance").Cases
	require.Len(t, open, 1, "open cases")
	assert.Contains(t, open[0].Reasons, "screening.hit", "the reasons of the imported customer's case")

	again := s.verify(t, "staff", "--subject-ref-file", s.secretFile(t, "reference", "another\n"))
	require.Equal(t, "review", again.State, "the forger under another reference")
	c := runJSON[api.Case](t, s, "staff", "case", "show", "cas_"+strings.TrimPrefix(again.ID, "ses_"), "--purpose", "review")
	assert.Contains(t, c.Reasons, "finding.shared", "the reasons of the forger's new case")
	s.stop(t)
}

// releasedRecording is the SHA-256 of the recording in the directory of 0.7.0.
const releasedRecording = "508f33e219a77e23612b2b2cb1b17d6fc2b08203cf2a593d68840f01e992e42f"

// Release 0.7.0 has written this directory. Two people have replaced the face under the reference "holder", and called the earlier
// one an impostor's. The holder has a recording. The impostor has come again, and that case has the first of two votes.
func TestDirectoryOfVersion8(t *testing.T) {
	t.Parallel()
	s, in := unpackRelease(t, "testdata/directory.0.7.0.tar.gz")
	s.start(t)
	holder := decodeOne[api.Session](t, string(readFile(t, in("holder.json"))))
	assertResultKept(t, s, holder.Id, in("result.json"))
	assert.True(t, runJSON[struct{ Consistent bool }](t, s, "staff", "audit", "consistency", in("checkpoint")).Consistent,
		"want a log that extends that of the release")
	assert.Len(t, runJSON[struct{ Imports []any }](t, s, "staff", "customers", "imports").Imports, 1, "imports")

	staff, err := client.New(client.Config{Server: s.Address, CA: readFile(t, in("ca.pem")), Key: s.key(t, "staff")})
	require.NoError(t, err)
	was := decodeOne[api.Customer](t, string(readFile(t, in("record.json"))))
	now, err := staff.Customer(t.Context(), holder.Subject, "audit")
	require.NoError(t, err, "the holder's record")
	assert.Equal(t, was.Name, now.Name, "the holder's name")
	assert.Equal(t, was.Findings, now.Findings, "the finding against the impostor")
	require.Equal(t, was.Attachments, now.Attachments, "the holder's recordings")

	var played bytes.Buffer
	recording := (*now.Attachments)[0]
	require.NoError(t, staff.Attachment(t.Context(), holder.Id, recording.Id, "audit", 0, recording.Bytes, &played))
	assert.Equal(t, releasedRecording, fmt.Sprintf("%x", sha256.Sum256(played.Bytes())), "the recording's hash")

	reauthenticate := func(selfie string) string {
		line := append(words("session verify --kind reauthentication --wait 30s"), consentFlags...)
		line = append(line, "--selfie", selfie, "--subject-ref-file", s.secretFile(t, "reference", "holder\n"))
		return s.waitForDecision(t, "staff", decodeOne[sessionJSON](t, s.runAs(t, "staff", append(line, "--json")...).stdout)).State
	}
	open := runJSON[api.Cases](t, s, "staff", "case", "list", "--desk", "compliance").Cases
	require.Len(t, open, 1, "open cases")
	assert.Equal(t, "approved", reauthenticate(samples+"obama3.jpg"), "the holder's re-authentication")
	assert.NotEqual(t, "approved", reauthenticate(biden), "the impostor's re-authentication")

	s.runAs(t, "second", "case", "claim", open[0].Id).requireSuccess(t)
	decided := runJSON[api.Case](t, s, "second", "case", "decide", open[0].Id, "--outcome", "approved", "--reason", "confirmed")
	assert.EqualValues(t, "decided", decided.State, "the case after its second vote")

	s.finaliseNewest(t)
	assertResultKept(t, s, holder.Id, in("result.json"))
	s.stop(t)
}
