package main_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/faulttest"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

var (
	runbookCommand = regexp.MustCompile("`gatehouse\\s([^`]+)`|(?m)^gatehouse ([^#\n]+)")
	// needsNoRun matches the commands that only read, and those of normal operation, which have their own tests.
	needsNoRun = regexp.MustCompile(`^((\w+ )?(status|list|test|search)|doctor|ready|capacity|support-bundle|tenant keys|data check|` +
		`backup (verify|drill)|case next|screen|rescreening start|webhook (change|resend)|cluster (acknowledge|finalise))( |$)`)
)

// commandsBySection returns the commands of a page of the manual, without the program's name.
func commandsBySection(t *testing.T, page string) map[string][]string {
	all := map[string][]string{}
	for section := range strings.SplitSeq(string(readFile(t, "../../docs/"+page)), "\n## ") {
		heading, text, _ := strings.Cut(section, "\n")
		all[heading] = nil
		for _, m := range runbookCommand.FindAllStringSubmatch(text, -1) {
			all[heading] = append(all[heading], strings.Join(strings.Fields(m[1]+m[2]), " "))
		}
	}
	return all
}

func TestRunbookHasARunForEachRepair(t *testing.T) {
	t.Parallel()
	sections, tested := commandsBySection(t, "runbook.md"), slices.Collect(maps.Keys(repairs()))
	assert.Subset(t, slices.Collect(maps.Keys(sections)), tested, "the runbook's sections")
	for section, commands := range sections {
		if !slices.Contains(tested, section) {
			assert.Empty(t, slices.DeleteFunc(commands, needsNoRun.MatchString), "add a run for %q to repairs", section)
		}
	}
}

// TestRunbookRepairs causes each fault, types the runbook's commands, and restarts all nodes.
func TestRunbookRepairs(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	sections := commandsBySection(t, "runbook.md")
	for section, runs := range repairs() {
		t.Run(section, func(t *testing.T) {
			t.Parallel()
			var typed []string
			finished := 0
			for _, repair := range runs {
				t.Run(repair.name, func(t *testing.T) {
					repair.tier(t)
					in := newIncident(t, repair.nodes, sections[section])
					repair.run(in)
					in.restartAndCheck()
					typed = append(typed, in.executed...)
					finished++
				})
			}
			if finished == len(runs) {
				assert.Subset(t, typed, slices.DeleteFunc(sections[section], needsNoRun.MatchString), "the commands that were run")
			}
		})
	}
}

// An incident is a cluster with one customer's picture, and an administrator who follows a section of the runbook.
type incident struct {
	*terminal
	*process.Cluster
	written, executed []string // the section's commands
	key, session      string
}

func newIncident(t *testing.T, nodes int, written []string) *incident {
	in := &incident{terminal: newTerminal(t), written: written}
	var log lockedBuffer
	var err error
	in.Cluster, err = process.Form(t.Context(), process.Config{Binary: binary, Dir: in.dir, Nodes: nodes, Flags: []string{"--workers", "1"},
		Tell: func(string, ...any) {}, Timeout: testwait.Timeout, Place: func(m *process.Member) error {
			m.Listen, m.Peer, m.Log = testport.Reserve(t), testport.Reserve(t), &log
			return nil
		}})
	require.NoError(t, err)
	t.Cleanup(func() {
		in.Close()
		if t.Failed() {
			t.Logf("the nodes said:\n%s", log.String())
		}
	})
	in.run("export GATEHOUSE_PROFILE=" + in.Profile)
	in.key, err = in.NewKey(t.Context(), "branch", api.RoleOperator, api.RoleReviewer, api.RoleCompliance)
	require.NoError(t, err)
	branch := in.clientOf(in.Members[0], in.key)
	s, err := faulttest.Verify(t.Context(), branch, "", 30*time.Second, faulttest.Request("customer"), readFile(t, passport), readFile(t, obama2))
	require.NoError(t, err)
	in.session = s.Id
	in.requireServing()
	return in
}

func (in *incident) clientOf(m *process.Member, key string) *client.Client {
	c, err := m.Node().Client(key)
	require.NoError(in.t, err)
	return c
}

// do runs a command that the section must have, with the further arguments that its prose asks for.
func (in *incident) do(command string, more ...string) string {
	in.t.Helper()
	require.Contains(in.t, in.written, command, "the section's commands")
	in.executed = append(in.executed, command)
	args := strings.Fields(command)
	for i, arg := range args {
		args[i] = cmp.Or(in.values["<"+arg+">"], arg)
	}
	return in.run("gatehouse " + strings.Join(append(args, more...), " "))
}

// set gives a placeholder of the runbook its value.
func (in *incident) set(placeholder, value string) { in.values["<"+placeholder+">"] = value }

// about makes the placeholders stand for a member.
func (in *incident) about(m *process.Member) *process.Member {
	in.set("NODE", m.Name)
	in.set("DIR", m.Data)
	in.set("URL", "https://"+m.Listen)
	in.set("HOST:PORT", m.Peer)
	return m
}

// find returns the first match of a pattern in a command's output.
func (in *incident) find(pattern, output string) string {
	in.t.Helper()
	require.Regexp(in.t, pattern, output)
	return regexp.MustCompile(pattern).FindString(output)
}

// awaitOutput repeats a command, whatever its exit code, until its output has a pattern, and returns the match.
func (in *incident) awaitOutput(command, pattern string) string {
	in.t.Helper()
	return in.run(fmt.Sprintf(`until out=$(%s 2>&1 || true); match=$(grep -oE -m1 '%s' <<<"$out"); do
		[ $SECONDS -lt 180 ] || { echo "$out"; exit 1; }; sleep 1; done; printf %%s "$match"`, command, pattern))
}

func (in *incident) stopNodes(members ...*process.Member) {
	for _, m := range members {
		require.NoError(in.t, m.Stop())
	}
}

// startNodes starts members together, because each may wait for a majority.
func (in *incident) startNodes(members ...*process.Member) {
	var all errgroup.Group
	for _, m := range members {
		all.Go(func() error { return m.Start(in.t.Context(), "--peer", m.Peer) })
	}
	require.NoError(in.t, all.Wait())
}

// restartWithClock restarts a member with a clock that is ahead.
func (in *incident) restartWithClock(m *process.Member, ahead time.Duration) {
	file := saveFile(in.t, "offset", []byte(ahead.String()))
	m.Launch = func(c *exec.Cmd) (*process.Process, error) {
		c.Env = append(c.Env, "GATEHOUSE_CLOCK_OFFSET="+file)
		return process.Launcher(nil).Start(c, "")
	}
	in.stopNodes(m)
	in.startNodes(m)
	in.requireServing()
}

// requireServing requires that every node decrypts the picture and accepts a write.
func (in *incident) requireServing() {
	t := in.t
	picture := readFile(t, obama2)
	for _, m := range in.Members {
		branch := in.clientOf(m, in.key)
		require.NoError(t, process.Await(t.Context(), m.Name+" to serve", testwait.Timeout, func(ctx context.Context) error {
			if err := faulttest.ComparePicture(ctx, branch, in.session, api.SlotSelfie, picture); err != nil {
				return err
			}
			_, err := branch.CreateSession(ctx, "", faulttest.Request("another customer"))
			return err
		}))
	}
}

// restartAndCheck shows whether a repair has lasted, or only worked with what the nodes had in memory.
func (in *incident) restartAndCheck() {
	t := in.t
	in.requireServing()
	in.stopNodes(in.Members...)
	for _, m := range in.Members {
		r, err := m.Check(t.Context())
		require.NoError(t, err)
		assert.Empty(t, r.Findings, "data check on %s", m.Name)
	}
	in.startNodes(in.Members...)
	in.requireServing()
	assert.NoError(t, in.Steady(t.Context(), testwait.Timeout))
}
