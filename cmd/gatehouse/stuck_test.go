package main_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/exitcode"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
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
	alarmed := func() bool {
		return strings.Contains(s.runAs(t, "admin", "status", "--json").stdout, "command_fault")
	}
	testwait.For(t, "the fault raises an alarm", alarmed)
	if o := s.runAs(t, "auditor", "audit", "search", "--action", "command.refused", "--json"); !strings.Contains(o.stdout, `"fault"`) {
		t.Errorf("the audit log has no event of the fault: %+v", o)
	}
	testwait.For(t, "the upgrade can be finalised", func() bool { return s.runAs(t, "admin", "cluster", "finalise").code == 0 })
	testwait.For(t, "the face is repaired", func() bool {
		return strings.Contains(s.runAs(t, "auditor", "audit", "search", "--action", "gallery.rebuild", "--json").stdout, "enrolment_repaired")
	})
	testwait.For(t, "the alarm ends", func() bool { return !alarmed() })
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
	if runJSON[api.Retention](t, s, "admin", "retention", "show").Proposal == nil {
		t.Error("the proposal is gone before the upgrade is finalised")
	}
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

// Three nodes of 0.3.0 stop at the same entry, and go on under this release.
func TestStuckCluster(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	c := startCluster(t, earlier.Program(t, earlier.Version4))
	first := c.nodes[0]
	first.createClient(t, "staff", "operator", "reviewer", "compliance")
	first.createClient(t, "auditor", "auditor")
	do := func(args ...string) { t.Helper(); first.runAs(t, "staff", args...).requireSuccess(t) }
	rows := "id,type,name\n"
	for i, seed := range []string{"7", "15"} {
		document := filepath.Join(first.dir, seed+".jpg")
		holder := decodeOne[struct{ Fields map[string]any }](t,
			mustRun(t, "specimen", "--portrait", samples+"obama.jpg", "--seed", seed, "--out", document, "--json")).Fields
		rows += fmt.Sprintf("p-%d,person,%s %s\n", i, holder["given_names"], holder["surname"])
		selfie := []string{obama2, samples + "obama3.jpg"}[i]
		s := first.waitForDecision(t, "staff", decodeOne[sessionJSON](t,
			first.runAs(t, "staff", append([]string{"session", "verify", "--document", document, "--selfie", selfie, "--json"}, consentFlags...)...).stdout))
		if id := "cas_" + strings.TrimPrefix(s.ID, "ses_"); s.State == "review" { // the second has the face of the first
			do("case", "claim", id)
			do("case", "decide", id, "--outcome", "approved", "--reason", "other_on_file")
		}
	}
	list := filepath.Join(first.dir, "own.csv")
	writeFile(t, list, []byte(rows))
	do("lists", "import", list)
	do("lists", "activate", "own")
	var cases []api.Case
	testwait.For(t, "both customers have a case", func() bool {
		cases = runJSON[api.Cases](t, first, "staff", "case", "list", "--desk", "compliance").Cases
		return len(cases) == 2
	})
	staff, err := first.Client(first.key(t, "staff"))
	require.NoError(t, err)
	for i, of := range cases {
		do("case", "claim", of.Id)
		judged := 0
		for _, entry := range []string{"p-0", "p-1"} { // one of them is this case's
			if _, err := staff.JudgeHit(t.Context(), "", of.Id, api.HitJudgement{List: "own", Entry: entry, Judgement: api.JudgementOther}); err == nil {
				judged++
			}
		}
		o := first.runAs(t, "staff", "case", "decide", of.Id, "--outcome", "approved", "--reason", "not_listed")
		require.Equal(t, 1, judged, "%d hits judged; approval %d: judged", judged, i)
		require.Equal(t, i == 0, o.code == 0, "%d hits judged; approval %d: exit code == 0: %+v", judged, i, o)
	}
	stuck := 0
	for _, s := range c.nodes { // a node may lose its quorum before it learns of the entry
		if exit := new(exec.ExitError); errors.As(s.Wait(10*time.Second), &exit) && exit.ExitCode() == exitcode.History {
			stuck++
		}
		s.Kill()
		s.Node, s.Binary = nil, binary
	}
	if stuck == 0 {
		t.Fatal("no node of the release has stopped")
	}
	for _, s := range c.nodes {
		n, err := s.Begin()
		require.NoError(t, err)
		s.Node = n
	}
	for _, s := range c.nodes {
		require.NoError(t, s.Serves(t.Context()))
	}
	c.waitForEqualStates()
	first.repairCommandFault(t)
	c.assertActiveVersion(commands.Version)
	c.assertServing("after the repair", c.nodes...)
	for _, s := range c.nodes {
		s.stop(t)
	}
}
