package main_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestClusterHelp(t *testing.T) {
	t.Parallel()
	for command, says := range map[string][]string{
		"status":           {"--watch TIME", "--until-steady", "5 no majority answers"},
		"invite":           {"works once and expires after ten minutes", "--profile", "--no-vote"},
		"resize":           {"[NODE]", "until the node restarts"},
		"join":             {"TOKEN --data DIR --peer HOST:PORT", "--peer-listen", "--seal-file", "3 TOKEN cannot be read"},
		"found":            {"--organisation NAME", "3 nothing was founded"},
		"transfer":         {"[NODE]"},
		"drain":            {"--undo"},
		"set-address":      {"NODE HOST:PORT", "--data DIR"},
		"replace":          {"cluster invite"},
		"remove":           {"an empty directory"},
		"finalise":         {"no longer go back"},
		"renew":            {"--data DIR", "the node must be stopped", "remove the node there"},
		"rotate-authority": {"Ctrl-C only stops the waiting", "1 it was started", "a node that is down"},
	} {
		out := mustRun(t, "help", "cluster", command)
		for _, w := range append(says, "Usage: gatehouse cluster "+command, "Example:\n") {
			if !strings.Contains(strings.ReplaceAll(out, "\n", " "), strings.ReplaceAll(w, "\n", " ")) {
				t.Errorf("gatehouse help cluster %s: lacks %q: %s", command, w, out)
			}
		}
	}
}

func TestClusterWrongUsage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, says string }{
		{"cluster frobnicate", "cluster status, cluster invite, cluster join"},
		{"cluster status x", "no arguments"},
		{"cluster status --until-steady", "--watch TIME"},
		{"cluster status --watch -1s", "--watch TIME"},
		{"cluster invite x", "no arguments"},
		{"cluster join", "--data DIR"},
		{"cluster join TOKEN --data x", "--peer HOST:PORT"},
		{"cluster join --data x --peer y:1", "TOKEN"},
		{"cluster transfer one two", "one NODE"},
		{"cluster drain", "NODE"},
		{"cluster set-address one", "HOST:PORT"},
		{"cluster set-address one two", `"two"`},
		{"cluster replace", "NODE"},
		{"cluster resize one", "--workers N or --device"},
		{"cluster resize one --workers 0", "at least 1"},
		{"cluster resize one --device gpu", "unknown device"},
		{"cluster remove", "NODE"},
		{"cluster finalise --preview", "needs the FILE"},
		{"cluster renew", "--data DIR"},
		{"cluster rotate-authority now", "no arguments"},
	} {
		o := gatehouse(t, strings.Fields(c.args)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %q", c.args, o.stdout)
		assert.Empty(t, o.stdout, "%s: stdout", c.args)
		o.assertErrorLine(t, c.says, "gatehouse help")
	}
}

// Each cluster state has an exit code and a text that scripts rely on.
func TestClusterStatusExit(t *testing.T) {
	t.Parallel()
	one := map[string]any{"node": "nod_1", "name": "server-1", "address": "a:1", "role": "voter", "up": false, "draining": true, "seen_at": fixedTime}
	for _, c := range []struct {
		quorum bool
		advice []string
		code   int
		says   []string
	}{
		{true, nil, 0, []string{"a majority answers", "voter, AWAY", "last seen", "server-1 is nod_1"}},
		{true, []string{"free some\nroom"}, 1, []string{"free some room"}},
		{false, []string{"start it"}, 5, []string{"NO MAJORITY ANSWERS"}},
	} {
		var problems []api.HealthProblem
		for _, cause := range c.advice {
			problems = append(problems, api.HealthProblem{Kind: "disk_full", Cause: cause})
		}
		n := newFakeNode(t, map[string]reply{"GET /v1/cluster": {200, map[string]any{
			"cluster":        "clu_1",
			"leader":         "",
			"quorum":         c.quorum,
			"active_version": 2,
			"newest_version": 2,
			"members":        []any{one},
			"advice":         append([]string{}, c.advice...),
			"problems":       problems,
		}}})
		o := n.run(t, "cluster", "status")
		assert.Equal(t, c.code, o.code, "exit code: %+v", o)
		assert.Empty(t, o.stderr, "stderr")
		for _, w := range c.says {
			if !strings.Contains(o.stdout, w) {
				t.Errorf("lacks %q: %s", w, o.stdout)
			}
		}
	}
	n := newFakeNode(t, nil)
	n.run(t, "cluster", "status", "--server", "https://"+testport.Reserve(t), "--json").assertProblem(t, 5, "", "cannot be reached")
}

// During an election, all nodes respond and none leads.
func TestALeadershipThatChanges(t *testing.T) {
	t.Parallel()
	one := map[string]any{"node": "nod_1", "name": "server-1", "address": "a:1", "role": "voter", "up": true, "draining": false}
	shown := func(leader string) reply {
		return reply{200, map[string]any{"cluster": "clu_1", "leader": leader, "quorum": leader != "", "active_version": 2,
			"newest_version": 2, "members": []any{one}, "advice": []string{}}}
	}
	n := newFakeNode(t, map[string]reply{"GET /v1/cluster": shown(""), "POST /v1/cluster/transfer": shown("nod_1")})
	o := n.run(t, "cluster", "status")
	assert.Equal(t, 5, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "there is no leader at the moment")
	assert.NotContains(t, o.stdout, "MAJORITY")
	o = n.run(t, "cluster", "transfer", "server-1")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Equal(t, "server-1 is the leader\n", o.stdout, "stdout")
}

type clusterJSON struct {
	Cluster, Leader string
	Quorum          bool
	Members         []memberJSON
	Advice          []string
}

type memberJSON struct {
	Node, Name, Address, Role string
	Up, Draining              bool
	AppliedIndex              int64 `json:"applied_index"`
}

// member returns the node's view of the named member.
func (s *testNode) member(t *testing.T, name string) *memberJSON {
	t.Helper()
	o := s.runAs(t, "admin", "cluster", "status", "--json")
	c := decodeOne[clusterJSON](t, o.stdout)
	i := slices.IndexFunc(c.Members, func(m memberJSON) bool { return m.Name == name || m.Node == name })
	if i < 0 {
		return nil
	}
	return &c.Members[i]
}

// waitForMember waits until the member satisfies a condition.
func (s *testNode) waitForMember(t *testing.T, name, what string, is func(*memberJSON) bool) {
	t.Helper()
	var m *memberJSON
	testwait.Until(t, func() bool { m = s.member(t, name); return is(m) }, func() string { return fmt.Sprintf("%s to become %s: %+v", name, what, m) })
}

func (s *testNode) invite(t *testing.T) string {
	t.Helper()
	return runJSON[struct{ Token string }](t, s, "admin", "cluster", "invite").Token
}

func TestClusterOfANodeWithoutPort(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	o := s.runAs(t, "admin", "cluster", "status", "--json")
	c := decodeOne[jsonObject](t, o.stdout)
	c.assertFields(t, "status", "cluster", "leader", "quorum", "active_version", "newest_version", "members", "advice", "problems")
	all := decodeField[[]jsonObject](t, c, "members")
	require.Zero(t, o.code, "exit code: %+v", o)
	require.Len(t, all, 1, "decodeField")
	all[0].assertFields(t, "member", "node", "name", "address", "role", "up", "draining", "seen_at", "release", "applied_index", "state_hash", "lag", "sealed",
		"jobs_waiting", "jobs_running", "disk_free_bytes", "disk_full", "missing", "clock_skew_ms", "api", "api_certificate", "sizing")
	s.runAs(t, "admin", "cluster", "invite", "--json").assertProblem(t, 3, "", "gatehouse run --peer HOST:PORT")
	s.runAs(t, "admin", "cluster", "rotate-authority", "--json").assertProblem(t, 3, "", "gatehouse run --peer HOST:PORT")
	s.runAs(t, "admin", "cluster", "drain", "server-9", "--json").assertProblem(t, 3, "", "server-9")
	s.runAs(t, "admin", "cluster", "finalise").requireSuccess(t)
	s.createClient(t, "branch", "operator")
	s.runAs(t, "branch", "cluster", "invite", "--json").assertProblem(t, 4, "", "platform_admin")
	gatehouse(t, "cluster", "renew", "--data", s.Data, "--json").assertProblem(t, 1, "", "locked")
	s.stop(t)
	gatehouse(t, "cluster", "renew", "--data", s.Data, "--json").assertProblem(t, 12, "", "no cluster certificate")
	gatehouse(t, "cluster", "renew", "--data", s.dir, "--json").assertProblem(t, 12, "", "there is no node")
	own := filepath.Join(s.dir, "peers")
	writeFile(t, own, []byte(mustRun(t, "data", "recover", "--data", s.Data)))
	gatehouse(t, "data", "recover", "--data", s.Data, "--peers", own, "--json").assertProblem(t, 1, "", "never belonged to a cluster")
}

// A refused join prints its reason and leaves nothing behind.
func TestJoinIsRefused(t *testing.T) {
	testtier.Full(t)
	shift := filepath.Join(t.TempDir(), "shift")
	t.Setenv("GATEHOUSE_CLOCK_OFFSET", shift) // affects only nodes
	s := startNode(t, "--peer", testport.Reserve(t), "--node-name", "server-1")
	dir, address := filepath.Join(s.dir, "new"), testport.Reserve(t)
	join := func(token, dir, peer string) commandResult {
		return gatehouse(t, "cluster", "join", token, "--data", dir, "--peer", peer, "--json")
	}
	used := s.invite(t)
	for token, says := range map[string]string{"nonsense": `invitations begin with "ghj1.", and this one does not`,
		used[:len(used)-20]: "missing or changed", used + strings.Repeat("x", 5000): "not a gatehouse invitation"} {
		join(token, dir, address).assertProblem(t, 3, "", says)
	}
	full := filepath.Join(s.dir, "full")
	require.NoError(t, os.MkdirAll(filepath.Join(full, "x"), 0o700))
	join(used, full, address).assertProblem(t, 1, "", "is not empty")
	join(used, dir, s.member(t, s.leader(t)).Address).assertProblem(t, 1, "", "address already in use")
	for _, wrong := range []string{"127.0.0.1", ":8444", "0.0.0.0:8444", "127.0.0.1:0"} {
		join(used, dir, wrong).assertProblem(t, 1, "", "set --peer to a HOST:PORT")
	}
	require.NoError(t, os.WriteFile(dir+".seal", nil, 0o600))
	join(used, dir, address).assertProblem(t, 1, "", dir+".seal already exists")
	require.NoError(t, os.Remove(dir+".seal"))
	token, err := membership.ParseToken(used)
	require.NoError(t, err)
	other := *token // from a cluster with another CA, whose nodes have moved here
	other.Authority = slices.Clone(token.Authority)
	other.Authority[0] ^= 1
	join(other.String(), dir, address).assertProblem(t, 1, "", "no node of the cluster can be reached")
	guessed := *token
	guessed.Secret = slices.Clone(token.Secret)
	guessed.Secret[0] ^= 1
	join(guessed.String(), dir, address).assertProblem(t, 3, "", "rejected the node")
	gatehouse(t, "cluster", "join", used, "--data", dir, "--peer", address, "--name", "server-1", "--json").assertProblem(t, 3,
		"", "a node named server-1 exists: choose another --name")
	left, err := os.ReadDir(dir)
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")

	joined := decodeOne[jsonObject](t, mustRun(t, "cluster", "join", used, "--data", dir, "--peer", address, "--json"))
	joined.assertFields(t, "join", "cluster", "node", "data", "members")
	assert.Len(t, decodeField[[]jsonObject](t, joined, "members"), 2, "decodeField")
	late := filepath.Join(s.dir, "late")
	join(used, late, testport.Reserve(t)).assertProblem(t, 3, "", "the invitation was already used, has expired")
	expired := s.invite(t)
	require.NoError(t, os.WriteFile(shift, []byte("11m"), 0o600))
	s.stop(t) // a running node does not follow such a jump
	s.start(t)
	require.NoError(t, s.Ready(t.Context()))
	join(expired, late, testport.Reserve(t)).assertProblem(t, 3, "", "has expired")
	join(s.invite(t), late, testport.Reserve(t)).assertProblem(t, 3, "", "the clocks of the new node", "time server")
	require.NoError(t, os.Remove(shift))
	valid := s.invite(t)
	s.Kill()
	s.Node = nil
	join(valid, late, testport.Reserve(t)).assertProblem(t, 1, "", "no node of the cluster can be reached", "connection refused")
	left, err = os.ReadDir(late)
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
	gatehouse(t, "data", "recover", "--data", dir, "--json").assertProblem(t, 12, "", "missing")
	peers := filepath.Join(s.dir, "peers")
	writeFile(t, peers, []byte(mustRun(t, "data", "recover", "--data", s.Data)))
	gatehouse(t, "data", "recover", "--data", s.Data, "--peers", peers, "--json").assertProblem(t, 1, "", "1 of the 1 voting nodes remain, which is a majority")
}

func (s *testNode) leader(t *testing.T) string {
	t.Helper()
	return decodeOne[clusterJSON](t, s.runAs(t, "admin", "cluster", "status", "--json").stdout).Leader
}

// authority returns the cluster CA.
func (s *testNode) authority(t *testing.T) string {
	t.Helper()
	return decodeOne[struct{ Authority struct{ SHA256 string } }](t, s.runAs(t, "admin", "cluster", "status", "--json").stdout).Authority.SHA256
}

// assertRemovedNodeWaits checks that a node that was removed while down waits, and reports why.
func (s *testNode) assertRemovedNodeWaits(t *testing.T, off process.Program) {
	t.Helper()
	n, err := off.Start(t.Context())
	require.NoError(t, err)
	defer n.Kill()
	const why = "rejects this one"
	for end := time.Now().Add(5 * time.Minute); ; {
		o := gatehouse(t, "cluster", "status", "--profile", s.profile("admin"), "--server", n.Address, "--ca", n.CA, "--json")
		if strings.Contains(o.stderr, why) {
			o.assertProblem(t, 5, "", "removed", "wipe its directory")
			break
		}
		require.False(t, time.Now().After(end), "Now.After: %+v", o)
	}
	testwait.For(t, "its log to say why it waits", func() bool { return strings.Contains(s.log.String(), why) })
}

// assertRemovedNodeCannotServe starts a node that has exited because it was removed. If the removal had reached its
// disk, it exits again. If not, the others reject it and it waits, like a node removed while it was off.
func assertRemovedNodeCannotServe(t *testing.T, data string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), 5*time.Minute)
	defer stop()
	cmd := exec.CommandContext(ctx, binary, "run", "--data", data, "--listen", "127.0.0.1:0", "--log-level", "error")
	stderr, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	require.NoError(t, err)
	said, rejected := "", false
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		said += lines.Text() + "\n"
		if strings.Contains(lines.Text(), "rejects this one") {
			rejected = true
			stop()
		}
	}
	err = cmd.Wait()
	if !rejected {
		assert.Equal(t, 14, cmd.ProcessState.ExitCode(), "a removed node that is started again: %v", err)
	}
	assert.Contains(t, said, "wipe its directory", "a removed node that is started again: %v", err)
}

// A second node joins, drains, moves, and is removed.
func TestTwoNodes(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--peer", testport.Reserve(t), "--node-name", "server-1")
	two := process.Program{Binary: binary, Data: filepath.Join(s.dir, "two"), Log: &s.log}
	mustRun(t, "cluster", "join", s.invite(t), "--data", two.Data, "--peer", testport.Reserve(t), "--name", "server-2")
	n, err := two.Start(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { n.Kill() })
	s.waitForMember(t, "server-2", "up", func(m *memberJSON) bool { return m.Up })
	if m := s.member(t, "server-2"); m.Role != "joining" {
		t.Errorf("two nodes vote: %+v", m)
	}
	// It responds to the first node before it serves.
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); {
		if gatehouse(t, "status", "--profile", s.profile("admin"), "--server", n.Address, "--ca", n.CA).code != 5 {
			break
		}
	}
	s.assertProfileFailsOver(t, n.Address)
	// A change on one node is visible on the other.
	s.createClient(t, "branch", "operator")
	if o := gatehouse(t, append([]string{"session", "create", "--profile", s.profile("branch"), "--server", n.Address, "--ca", n.CA},
		consentFlags...)...); o.code != 0 {
		t.Errorf("at the second node: %+v", o)
	}
	for _, drained := range []bool{true, false} {
		args := []string{"cluster", "drain", "server-2", "--json"}
		if !drained {
			args = append(args, "--undo")
		}
		s.runAs(t, "admin", args...).requireSuccess(t)
		assert.Equal(t, drained, s.member(t, "server-2").Draining, "Draining")
	}
	before := s.authority(t)
	o := s.runAs(t, "admin", "cluster", "rotate-authority")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "trust no other")
	certifies := s.authority(t)
	assert.NotEqual(t, before, certifies, "certifies")
	assert.Len(t, certifies, 64, "certifies")
	moved := testport.Reserve(t)
	s.runAs(t, "admin", "cluster", "set-address", "server-2", "no-address", "--json").assertProblem(t, 2, "", "no-address")
	gatehouse(t, "cluster", "set-address", "server-1", moved, "--data", two.Data, "--json").assertProblem(t, 1, "", "locked")
	gatehouse(t, "cluster", "renew", "--data", two.Data, "--json").assertProblem(t, 1, "", "locked")
	require.NoError(t, n.Stop())
	off := two
	off.Data = filepath.Join(s.dir, "off")
	out, gotErr := exec.Command("cp", "-a", two.Data, off.Data).CombinedOutput()
	require.NoError(t, gotErr, "%s", out)

	assertRecovery(t, s, two)

	// A running node announces its own address.
	s.runAs(t, "admin", "cluster", "set-address", "server-2", moved).requireSuccess(t)
	assert.Equal(t, moved, s.member(t, "server-2").Address, "Address")
	renewed := decodeOne[struct {
		From      time.Time `json:"not_before"`
		Until     time.Time `json:"not_after"`
		Authority string
	}](t, mustRun(t, "cluster", "renew", "--data", two.Data, "--json"))
	now := time.Now()
	assert.False(t, renewed.From.After(now), "renewed.From.After: %+v", renewed)
	assert.False(t, renewed.Until.Before(now.Add(20*24*time.Hour)), "renewed.Until.Before: %+v", renewed)
	if renewed.Authority != certifies {
		t.Errorf("certified by %s, want %s", renewed.Authority, certifies)
	}
	output := mustRun(t, "cluster", "renew", "--data", two.Data)
	assert.Contains(t, output, "It was issued by CA "+certifies[:12])
	assert.Contains(t, output, "help cluster renew")
	gatehouse(t, "cluster", "set-address", "server-9", moved, "--data", two.Data, "--json").assertProblem(t, 1, "", "server-9")
	mustRun(t, "cluster", "set-address", "server-1", moved, "--data", two.Data)
	knows := decodeField[map[string]membership.AddressOverride](t,
		decodeOne[jsonObject](t, string(readFile(t, filepath.Join(two.Data, "peer", "members.json")))), "moved")
	leader := s.member(t, "server-1")
	assert.Equal(t, membership.AddressOverride{From: leader.Address, To: moved}, knows[leader.Node], "knows[leader.Node]")
	mustRun(t, "cluster", "set-address", "server-1", leader.Address, "--data", two.Data)

	fresh := testport.Reserve(t)
	two.Flags = []string{"--peer", fresh}
	n, err = two.Start(t.Context())
	require.NoError(t, err)
	s.waitForMember(t, "server-2", "up at "+fresh, func(m *memberJSON) bool { return m.Up && m.Address == fresh })
	// It learns of its removal from the log, which the leader sends again only after a pause.
	s.createClient(t, "marker", "monitor")
	written := decodeOne[api.Status](t, s.runAs(t, "admin", "status", "--json").stdout).AppliedIndex
	s.waitForMember(t, "server-2", "caught up", func(m *memberJSON) bool { return m.AppliedIndex >= written })

	s.runAs(t, "admin", "cluster", "remove", "server-1", "--json").assertProblem(t, 3, "", "the only node with a vote")
	s.runAs(t, "admin", "cluster", "transfer", "server-1", "--json").assertProblem(t, 3, "", "the node is already the leader")
	s.runAs(t, "admin", "cluster", "remove", "server-2").requireSuccess(t)
	err = n.Wait(5 * time.Minute)
	require.Error(t, err, "a node that was removed")
	assert.Equal(t, "exit status 14", err.Error(), "a node that was removed: Wait")
	if !strings.Contains(s.log.String(), "removed from its cluster") {
		t.Error("a node that was removed does not say why it ends")
	}
	assertRemovedNodeCannotServe(t, two.Data)
	assert.Nil(t, s.member(t, "server-2"), "member")
	s.assertRemovedNodeWaits(t, off)
	var actions []string
	for _, l := range runJSON[struct {
		Events []struct {
			Action string
			Object struct{ ID string }
		}
	}](t, s, "admin", "audit", "tail", "--from", "0", "--log", "system").Events {
		actions = append(actions, l.Action)
	}
	for _, want := range []string{"node.member.invite", "node.member.join", "node.member.change", "node.member.remove"} {
		if !slices.Contains(actions, want) {
			t.Errorf("the log has no %s: %v", want, actions)
		}
	}
	s.stop(t)
}

// assertProfileFailsOver checks that the profile trusts the other node at once, learns its address, and fails over to it when the named one is
// down.
func (s *testNode) assertProfileFailsOver(t *testing.T, other string) {
	t.Helper()
	mustRun(t, "status", "--profile", s.profile("admin"), "--server", other)
	gatehouse(t, "cluster", "status", "--profile", s.profile("admin"))
	gone := strings.Replace(string(readFile(t, s.profile("admin"))), `"server": "`+s.Address, `"server": "https://`+testport.Reserve(t), 1)
	writeFile(t, s.profile("alone"), []byte(gone))
	mustRun(t, "status", "--profile", s.profile("alone"))
}

// requireSuccess checks that a command succeeded.
func (o commandResult) requireSuccess(t *testing.T) {
	t.Helper()
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Empty(t, strings.TrimSuffix(o.stderr, cli.TrialNotice), "stderr")
}
