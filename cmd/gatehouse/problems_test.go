package main_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// The first administrator runs the fixes of one 'gatehouse ready' in a shell, from the top.
func TestReadyAdviceWorksOnTheFirstDay(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	shell := func(profile, line string) {
		c := exec.CommandContext(t.Context(), "sh", "-c", `gatehouse() { "$PROGRAM" "$@"; }; `+line)
		c.Dir = s.dir
		c.Env = append(os.Environ(), "PROGRAM="+binary, "GATEHOUSE_PROFILE="+profile)
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s\n%s", line, out)
	}
	tenantConditions := func() []api.GoLiveItem {
		all := decodeOne[api.GoLive](t, s.runAs(t, "admin", "ready", "--json").stdout).Items
		return slices.DeleteFunc(all, func(item api.GoLiveItem) bool {
			return item.Condition == nil || item.Name == "key" || item.Name == "backup"
		})
	}
	shell(s.profile("admin"), "gatehouse client create --name officer --role compliance --out officer.json")
	writeFile(t, filepath.Join(s.dir, "own.csv"), []byte("id,type,name,category\np-1,organisation,Utopia Trading,sanctions\n"))

	require.Len(t, tenantConditions(), 3)
	for _, item := range tenantConditions() {
		require.NotNil(t, item.Fix, "fix of %s", item.Name)
		profile := s.profile("admin")
		if item.Name == "screening" {
			profile = "officer.json"
		}
		shell(profile, strings.NewReplacer("FILE", "own.csv", "LIST", "own").Replace(*item.Fix))
	}
	for _, item := range tenantConditions() {
		assert.True(t, item.Ok, "whether %s passes", item.Name)
	}
}

// The commands give up after less than five seconds, so an answer is also a timely one.
func TestAllCommandsListTheProblemOfNodesThatHang(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := startCluster(t, binary)
	first := c.nodes[0]
	servers := first.Address + "," + c.nodes[1].Address + "," + c.nodes[2].Address
	// The exit code is awaited too, because during an election the same text can come with another.
	await := func(command, cause string, codes ...int) (o commandResult) {
		t.Helper()
		testwait.Until(t, func() bool {
			o = gatehouse(t, append(words(command), "--profile", first.profile("admin"), "--server", servers)...)
			return strings.Count(o.stdout, cause) == 1 && (codes == nil || slices.Contains(codes, o.code))
		}, func() string { return fmt.Sprintf("%s: %+v", command, o) })
		return o
	}
	first.whileSuspended(t, func() {
		const fix = "'gatehouse cluster replace server-1'"
		assert.Contains(t, await("status", fix).stdout, "this is the answer of another node", "warning of status")
		await("cluster status", fix, 1)
		await("ready", fix, 1)
		await("doctor", fix)
		c.nodes[1].whileSuspended(t, func() {
			for command, code := range map[string]int{"status": 0, "cluster status": 5, "ready": 5, "doctor": 1} {
				await(command, "not a majority", code)
			}
		})
	})
}
