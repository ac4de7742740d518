package appliance_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// fillSessions creates enough sessions for a page of their own, which other writes do not move.
func fillSessions(t *testing.T, operator *appliancetest.Client) (last string) {
	for range 12 {
		last = operator.Create(t)
	}
	return last
}

// flipSessions flips a bit in the row of each new session.
func flipSessions(t *testing.T, data string) {
	t.Helper()
	path := filepath.Join(data, "state.db")
	var places [][]int
	testwait.For(t, "a session in the file", func() bool {
		b, _ := os.ReadFile(path)
		places = regexp.MustCompile("\x07created").FindAllIndex(b, -1)
		return len(places) > 0
	})
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer f.Close()
	for _, at := range places {
		_, err := f.WriteAt([]byte("b"), int64(at[0]+1))
		require.NoError(t, err)
	}
}

func TestADamagedNodeRepairsItselfAndStaysUnsealed(t *testing.T) {
	testtier.Full(t)
	c := appliancetest.StartCluster(t)
	first, damaged := c.Nodes[0], c.Nodes[2]
	operator := first.Home.Key(t, access.Operator)
	session := fillSessions(t, damaged.At(operator))
	c.Stop(t, damaged)
	n, err := appliance.New(damaged.Configuration())
	require.NoError(t, err)
	require.NoError(t, n.Open(t.Context()))
	damaged.LoseKeyFile(t)
	flipSessions(t, damaged.Data)
	operator.Create(t) // applying it reads the damaged row

	n, err = n.Successor(n.Run(t.Context()))
	require.NoError(t, err, "the successor")
	require.NoError(t, n.Open(t.Context()), "the repair")
	assert.False(t, n.Sealed(), "sealed")
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	testwait.For(t, "the alarm", func() bool {
		return strings.Contains(string(first.Home.Admin.Do(t, "GET", "/v1/cluster", nil).Body), "found damage in its state")
	})
	stop()
	require.NoError(t, <-ended)
	require.NoError(t, n.Close())

	s, err := state.Open(filepath.Join(damaged.Data, "state.db"), false)
	require.NoError(t, err, "the repaired file")
	defer s.Close()
	assert.NoError(t, s.View(func(v *state.View) error { _, err := v.Session(first.Home.ID, session); return err }), "the session")
}

func TestALoneNodeKeepsItsDamagedState(t *testing.T) {
	testtier.Full(t)
	lone := appliancetest.Start(t)
	lone.Home.Key(t, access.Operator).Create(t)
	require.NoError(t, lone.End())
	flipSessions(t, lone.Data)
	before, _ := os.ReadFile(filepath.Join(lone.Data, "state.db"))

	_, err := offline.Check(t.Context(), lone.Data, func(string, int, int) {})
	assert.ErrorIs(t, err, state.ErrDamaged, "data check")
	n, err := appliance.New(lone.Configuration())
	require.NoError(t, err)
	_, err = n.Successor(n.Open(t.Context()))
	assert.Equal(t, exitcode.History, exitcode.Of(err), "exit code")
	assert.ErrorContains(t, err, "gatehouse restore", "the way out")
	after, _ := os.ReadFile(filepath.Join(lone.Data, "state.db"))
	assert.True(t, bytes.Equal(before, after), "the file is unchanged")
}

func TestADamagedStateIsNotBackedUp(t *testing.T) {
	testtier.Full(t)
	n := startWithBackup(t)
	fillSessions(t, n.Home.Key(t, access.Operator))
	n.waitForBackup(t)
	require.NoError(t, n.internals.CommitState()) // or a commit could move the rows before their bits are flipped
	flipSessions(t, n.Data)
	_, _ = n.Home.Admin.Send(n.Home.Admin.Request(t, "POST", "/v1/backup/run", nil)) // the node stops meanwhile
	testwait.For(t, "the node to stop", func() bool {
		_, err := n.Home.Admin.Send(n.Home.Admin.Request(t, "GET", "/livez", nil))
		return err != nil
	})
	assert.ErrorIs(t, n.End(), state.ErrDamaged, "the node's end")
	_, err := offline.VerifyBackup(t.Context(), n.source, t.TempDir(), time.Now())
	assert.NoError(t, err, "the backup")
}

func TestADamagedStandbyRebuildsItsState(t *testing.T) {
	testtier.Full(t)
	n, _ := startWithApprovers(t)
	operator := n.Home.Key(t, access.Operator)
	fillSessions(t, operator)
	n.waitForBackup(t)
	s := startStandby(t, n)
	s.waitUntilCaughtUp(t, n)
	flipSessions(t, s.Data)
	operator.Create(t)
	s.waitUntilCaughtUp(t, n)
	_, err := s.stop()
	require.NoError(t, err, "after damage while it ran")

	flipSessions(t, s.Data)
	s.start(t)
	s.waitUntilCaughtUp(t, n)
	_, err = s.stop()
	require.NoError(t, err, "after damage while it was stopped")
	assert.NoError(t, state.Verify(filepath.Join(s.Data, "state.db")), "the rebuilt file")
}
