package main_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/process"
)

// guidedNode is a node that nobody has set up, and that must meet the conditions for going live.
type guidedNode struct {
	*testNode
	medium string // on another file system than the data
}

func startGuidedNode(t *testing.T, waivers string) *guidedNode {
	t.Helper()
	medium, err := os.MkdirTemp("/dev/shm", "gatehouse-test-")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(medium)) })

	s := &testNode{dir: t.TempDir()}
	s.Program = process.Program{Binary: binary, Data: filepath.Join(s.dir, "data"), Log: &s.log, Env: []string{waivers}}
	s.killOnCleanup(t)
	s.start(t)
	for _, name := range []string{"backup", "keys"} {
		require.NoError(t, os.Mkdir(filepath.Join(s.dir, name), 0o700))
	}
	return &guidedNode{s, medium}
}

// setUp runs the command with a plan that ends with more.
func (g *guidedNode) setUp(t *testing.T, more string) commandResult {
	t.Helper()
	plan := fmt.Sprintf(`organisation: First Bank
second_administrator: Ben
officer: Carla
key_file: %[1]s/key
backup: {to: %[2]s/backup, keys_to: %[2]s/keys, secret_file: %[1]s/secret}
vouching_key: Branch system
`, g.medium, g.dir)
	file := filepath.Join(g.dir, "plan.yaml")
	require.NoError(t, os.WriteFile(file, []byte(plan+more), 0o600))
	return g.runAs(t, "admin", "setup", "live", file, "--ca", g.CA, "--code", g.SetupCode, "--out", g.dir)
}

func TestSetupLiveContinuesAfterAnError(t *testing.T) {
	t.Parallel()
	g := startGuidedNode(t, process.SpecimenWaiver)
	list := filepath.Join(g.dir, "sanctions.csv")
	answer := fmt.Sprintf("sanctions_list: [%s]\n", list)

	first := g.setUp(t, answer)
	require.Equal(t, cli.ExitRefused, first.code, "exit code without the list's file: %s", first.stderr)
	assert.Equal(t, 3, strings.Count(first.stdout, "ghs1-"), "shares that are printed")

	require.Zero(t, g.runAs(t, "admin", "client", "create", "--name", "App", "--role", "operator").code, "creating a key that does not vouch")
	require.NoError(t, os.WriteFile(list, []byte("id,name,category\np-9,Utopia Trading,sanctions\n"), 0o600))
	second := g.setUp(t, answer)
	require.Zero(t, second.code, "exit code: %+v", second)
	assert.NotContains(t, second.stdout, "ghs1-", "shares that are made again")

	require.NoError(t, os.Remove(g.profile("second-admin")), "handing the profile over")
	third := g.setUp(t, answer)
	assert.Zero(t, third.code, "exit code once all is done: %+v", third)
	assert.Equal(t, 1, strings.Count(third.stdout, "== gatehouse"), "steps once all is done")

	clients := runJSON[api.Clients](t, g.testNode, "admin", "client", "list").Clients
	assert.Len(t, clients, 5, "clients")
	assert.True(t, slices.ContainsFunc(clients, func(c api.Client) bool { return c.MayVouch != nil }), "whether a key may vouch")
	invitation := g.runAs(t, "admin", "user", "invite", "--role", "reviewer", "--name", "Ada")
	assert.Equal(t, cli.ExitRefused, invitation.code, "exit code of an invitation that awaits approval")
	assert.Contains(t, invitation.stdout, "https://", "its link")

	g.stop(t)
	g.start(t)
	assert.False(t, g.Sealed, "whether the node is sealed after a restart with the moved key file")
}

func TestSetupLiveRefusesAKeyFileOnTheDatasDisk(t *testing.T) {
	t.Parallel()
	g := startGuidedNode(t, process.SpecimenWaiver)
	other := g.medium
	g.medium = t.TempDir()
	refused := g.setUp(t, "screens_elsewhere: true\n")
	require.Equal(t, cli.ExitRefused, refused.code, "exit code: %+v", refused)
	assert.Contains(t, refused.stderr, "still on the data's disk")

	g.medium = other
	assert.Contains(t, g.setUp(t, "screens_elsewhere: true\n").stderr, "must now confirm", "the last step, with a better path")
}

func TestSetupLiveRefusesAnOutdatedList(t *testing.T) {
	t.Parallel()
	g := startGuidedNode(t, process.SpecimenWaiver)
	list := filepath.Join(g.dir, "consolidated.xml")
	setUpWithListOf := func(published time.Time) commandResult {
		text := fmt.Sprintf(`<CONSOLIDATED_LIST dateGenerated=%q><INDIVIDUALS><INDIVIDUAL><DATAID>1</DATAID><FIRST_NAME>ZACHARIAS</FIRST_NAME>
<REFERENCE_NUMBER>XXi.001</REFERENCE_NUMBER></INDIVIDUAL></INDIVIDUALS><ENTITIES></ENTITIES></CONSOLIDATED_LIST>`, published.UTC().Format(time.RFC3339))
		require.NoError(t, os.WriteFile(list, []byte(text), 0o600))
		return g.setUp(t, fmt.Sprintf("sanctions_list: [%s]\n", list))
	}

	refused := setUpWithListOf(time.Now().AddDate(-1, 0, 0))
	require.Equal(t, cli.ExitRefused, refused.code, "exit code with last year's list: %+v", refused)
	assert.Contains(t, refused.stderr, "download the publisher's latest files")

	done := setUpWithListOf(time.Now().Add(-time.Hour))
	assert.Zero(t, done.code, "exit code with today's list: %+v", done)
}

func TestSetupLiveChecksThePeriodsFirst(t *testing.T) {
	t.Parallel()
	g := startGuidedNode(t, process.SpecimenWaiver)
	refused := g.setUp(t, "retention: {pictures: 5 years}\n")
	assert.Contains(t, refused.stderr, "like 18m or 5y")
	assert.NoFileExists(t, g.profile("admin"))
}

func TestSetupLiveLeavesTheApprovalToTheSecondAdministrator(t *testing.T) {
	t.Parallel()
	g := startGuidedNode(t, process.SpecimenWaiver)
	o := g.setUp(t, "screens_elsewhere: true\n")
	require.Equal(t, cli.ExitFailure, o.code, "exit code: %+v", o)
	require.Contains(t, o.stderr, "gatehouse lists elsewhere --profile "+g.profile("second-admin"), "the next step")

	approved := g.runAs(t, "second-admin", "lists", "elsewhere")
	require.Zero(t, approved.code, "exit code of the approval: %s", approved.stderr)
	assert.True(t, runJSON[api.GoLive](t, g.testNode, "admin", "ready").Ready, "whether the tenant is ready")
}

func TestSetupLiveRefusesATrial(t *testing.T) {
	t.Parallel()
	g := startGuidedNode(t, process.NoWaivers)
	o := g.setUp(t, "")
	assert.Equal(t, cli.ExitFailure, o.code, "exit code")
	assert.Contains(t, o.stderr, "never goes live")
	assert.NoFileExists(t, g.profile("compliance"))
}
