package main_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/testport"
)

func TestRecoverWrongUsage(t *testing.T) {
	t.Parallel()
	out := mustRun(t, "help", "data", "recover")
	for _, w := range []string{"NEVER START A LOST NODE AGAIN", "--peers FILE", "--approved-by CODE", "Example:\n"} {
		if !strings.Contains(out, w) {
			t.Errorf("the manual lacks %q", w)
		}
	}
	for args, says := range map[string]string{
		"data recover":                                                    "--data DIR",
		"data recover --data x y":                                         "--data DIR",
		"data recover --data x --cluster clu_1":                           "--peers FILE",
		"data recover --data x --approved-by INC-1":                       "--peers FILE",
		"data recover --data x --peers y --approved-by a,b,c,d,e,f,g,h,i": "8 codes",
		"data recover --data x --peers y --approved-by me/you":            "consist of letters",
	} {
		o := gatehouse(t, strings.Fields(args)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", args, o)
		assert.Empty(t, o.stdout, "%s: stdout", args)
		o.assertErrorLine(t, says, "gatehouse help")
	}
}

func writeFile(t *testing.T, name string, b []byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(name, b, 0o600))
}

// assertRecovery recovers a copy of a stopped non-voter, as if the only voter were lost.
func assertRecovery(t *testing.T, s *testNode, from process.Program) {
	t.Helper()
	dir := filepath.Join(s.dir, "survivor")
	out, err := exec.Command("cp", "-a", from.Data, dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	line := mustRun(t, "data", "recover", "--data", dir)
	own := decodeOne[struct {
		Cluster, Node string
		Term, Index   uint64
		Applied       uint64 `json:"applied_index"`
	}](t, mustRun(t, "data", "recover", "--data", dir, "--json"))
	f := strings.Fields(line)
	require.Len(t, f, 5, "line: %q", line)
	require.Equal(t, own.Cluster, f[0], "line[0]")
	require.Equal(t, own.Node, f[1], "line[1]")
	require.NotZero(t, own.Term, "own.Term")
	require.GreaterOrEqual(t, own.Index, own.Applied, "own.Index")
	peers := filepath.Join(s.dir, "peers")
	recover := func(more ...string) commandResult {
		return gatehouse(t, append([]string{"data", "recover", "--data", dir, "--peers", peers}, more...)...)
	}
	for text, says := range map[string]string{
		"":                        "names no node",
		"# nobody\n":              "names no node",
		"one two three":           "line 1",
		line + line:               "twice",
		strings.Repeat("#", 5000): "more than 4096 bytes",
		strings.Replace(line, own.Node, own.Cluster, 1):          "not the ids",
		strings.Join([]string{f[0], f[1], f[2], "1", "2"}, " "):  "inconsistent",
		strings.Join([]string{f[0], f[1], f[2], "99", "2"}, " "): "it has run since",
	} {
		writeFile(t, peers, []byte(text))
		recover("--json").assertProblem(t, 1, "", says)
	}
	require.NoError(t, os.Remove(peers))
	recover("--json").assertProblem(t, 1, "", "no such file")
	writeFile(t, peers, []byte("# what is left\n\n"+line))
	o := recover()
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "Nothing has been changed yet")
	assert.Contains(t, o.stdout, "--cluster "+own.Cluster)
	recover("--cluster", "clu_1", "--json").assertProblem(t, 2, "", own.Cluster)
	o = recover("--cluster", own.Cluster, "--approved-by", "INC-1,INC-2", "--json")
	o.requireSuccess(t)
	done := decodeOne[struct {
		Kept         string
		Lost, Voters []string
		Epoch        int
	}](t, o.stdout)
	assert.Equal(t, 2, done.Epoch, "done.Epoch")
	assert.Len(t, done.Lost, 1, "done.Lost")
	assert.Len(t, done.Voters, 1, "done.Voters")
	_, err = os.Stat(filepath.Join(done.Kept, "state.db"))
	assert.NoError(t, err)
	// Use another address than the original's, which the first node, still alive, keeps calling.
	survivor := process.Program{Binary: binary, Data: dir, Log: &s.log, Flags: []string{"--peer", testport.Reserve(t)}}
	n, err := survivor.Start(t.Context())
	require.NoError(t, err)
	defer n.Kill()
	shows := func(args ...string) commandResult {
		return gatehouse(t, append(args, "--profile", s.profile("admin"), "--server", n.Address, "--ca", n.CA, "--json")...)
	}
	members := decodeOne[clusterJSON](t, shows("cluster", "status").stdout).Members
	require.Len(t, members, 1, "members")
	assert.Equal(t, own.Node, members[0].Node, "members[0].Node")
	events := shows("audit", "tail", "--log", "system", "--from", "0").stdout
	for _, w := range []string{"log.epoch.start", "cluster.recover", "INC-1,INC-2", "node.member.remove"} {
		if !strings.Contains(events, w) {
			t.Errorf("the log lacks %s", w)
		}
	}
	closed := shows("audit", "tail", "--log", "system", "--epoch", "1", "--from", "0")
	assert.Contains(t, closed.stdout, "cluster.found")
	shows("audit", "tail", "--epoch", "7").assertProblem(t, 3, "", "out of range (1 to 2)")
}
