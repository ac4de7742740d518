package main_test

import (
	"fmt"
	"os"
	"os/exec"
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
	for name, before := range map[string]string{"from the start": "true", "after a proposal that nobody can approve": "gatehouse retention set"} {
		t.Run(name, func(t *testing.T) {
			s := startNode(t)
			shell := func(line string) {
				c := exec.CommandContext(t.Context(), "sh", "-c", `gatehouse() { "$PROGRAM" "$@"; }; `+line)
				c.Dir = s.dir
				c.Env = append(os.Environ(), "PROGRAM="+binary, "GATEHOUSE_PROFILE="+s.profile("admin"), "EDITOR=cp edited.yaml")
				out, err := c.CombinedOutput()
				require.NoError(t, err, "%s\n%s", line, out)
			}
			tenantItems := func() []api.GoLiveItem {
				all := decodeOne[api.GoLive](t, s.runAs(t, "admin", "ready", "--json").stdout).Items
				return all[slices.IndexFunc(all, func(item api.GoLiveItem) bool { return item.Name == "second_administrator" }):]
			}
			shell(before)
			assert.Contains(t, s.runAs(t, "admin", "ready").stdout, "NOTE  Remote channels should require the challenge")
			shell(`printf 'id,type,name\np-1,organisation,Utopia Trading\n' >own.csv`)
			shell("echo 'format: 1' >edited.yaml")
			edits := map[string]string{
				"consent":   `capture: {consent: {en: {version: "1", text: I agree.}}}`,
				"presence":  "minimum_presence: {web: challenge, app: challenge, phone: challenge}",
				"four_eyes": "changes: {second_person: true}",
			}
			for _, item := range tenantItems() {
				require.NotNil(t, item.Fix, "fix of %s", item.Name)
				shell("echo '" + edits[item.Name] + "' >>edited.yaml")
				shell(strings.NewReplacer("FILE", "own.csv", "LIST", "own").Replace(*item.Fix))
			}
			for _, item := range tenantItems() {
				assert.True(t, item.Ok, "whether %s passes", item.Name)
				assert.Nil(t, item.Problem, "advice on %s after its fix", item.Name)
			}
			testwait.For(t, "the alarm about the new team", func() bool {
				return strings.Contains(s.runAs(t, "admin", "ready").stdout, "'gatehouse cluster acknowledge approvers_related'")
			})
			shell("gatehouse cluster acknowledge approvers_related && gatehouse cluster status")
		})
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
