package main_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Release 0.3.0 has written this directory, and exits with code 12 on it. A list named its two
// customers; the hits were cleared, and the second approval is the entry that it cannot apply.
// It also has a legal hold, a user and a proposal of retention periods.
const stuckDirectory = "testdata/directory.0.3.0.tar.gz"

// repairCommandFault follows the runbook at a node that has started again: it finalises the upgrade and
// repeats the refused approval. Both customers must then be enrolled.
func (s *testNode) repairCommandFault(t *testing.T) {
	t.Helper()
	s.finishUpgrade(t, "staff")
	refusals := s.runAs(t, "auditor", "audit", "search", "--action", "command.refused", "--json")
	assert.Contains(t, refusals.stdout, `"fault"`, "the audit log's event of the fault")
	testwait.For(t, "the face is repaired", func() bool {
		return strings.Contains(s.runAs(t, "auditor", "audit", "search", "--action", "gallery.rebuild", "--json").stdout, "enrolment_repaired")
	})
	assert.NotContains(t, s.runAs(t, "admin", "status", "--json").stdout, "command_fault", "alarms after the repair")
	open := runJSON[api.Cases](t, s, "staff", "case", "list", "--desk", "compliance").Cases
	if len(open) != 1 {
		t.Fatalf("open cases: %+v", open)
	}
	s.runAs(t, "staff", "case", "claim", open[0].Id).requireSuccess(t)
	s.runAs(t, "staff", "case", "decide", open[0].Id, "--outcome", "approved", "--reason", "not_listed").requireSuccess(t)
	found := runJSON[struct{ Subjects struct{ Candidates []any } }](t, s, "staff", "gallery", "search", obama2, "--purpose", "audit")
	if len(found.Subjects.Candidates) != 2 {
		t.Errorf("the customers' face finds %+v", found)
	}
	s.runAs(t, "staff", "gallery", "verify").requireSuccess(t)
}

func TestStuckDirectory(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, in := unpackRelease(t, stuckDirectory)
	s.start(t)
	s.repairCommandFault(t)
	for _, one := range runJSON[api.Sessions](t, s, "staff", "session", "list").Sessions {
		s.runAs(t, "staff", "session", "result", one.Id, "--purpose", "audit").requireSuccess(t)
		s.runAs(t, "staff", "session", "evidence", one.Id, "selfie", "--purpose", "audit", "--out", in("selfie.jpg"), "--force").requireSuccess(t)
		s.runAs(t, "staff", "report", "session", one.Id, "--purpose", "audit", "--out", in("kyc.html"), "--force").requireSuccess(t)
	}
	s.runAs(t, "auditor", "report", "iso27001", "--out", in("evidence.json")).requireSuccess(t)
	for file, want := range map[string]string{"kyc.html": "False positive", "evidence.json": "pkg:pypi/onnxruntime"} {
		if b, err := os.ReadFile(in(file)); !strings.Contains(string(b), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
	holds, users := runJSON[api.Holds](t, s, "staff", "hold", "list").Holds, runJSON[api.Users](t, s, "admin", "user", "list").Users
	assert.Len(t, holds, 1, "holds")
	assert.Len(t, users, 1, "users")
	if !runJSON[struct{ Consistent bool }](t, s, "auditor", "audit", "consistency", in("checkpoint")).Consistent {
		t.Error("the log does not extend that of the release")
	}
	s.stop(t)
}
