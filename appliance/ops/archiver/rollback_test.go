package archiver_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// leaveBehind writes a backup of entries that only the second node has applied. It returns the log from before them,
// and the third node, which has applied just that.
func (c *threeNodes) leaveBehind() (snapshot []state.Entry, behind *node) {
	ahead := c.nodes[1]
	snapshot, behind = slices.Clone(c.log), c.nodes[2]
	c.nodes = []*node{ahead}
	c.run(ahead)
	c.do(command.Type_RECORD, nil, "node.stop")
	c.restored()
	ahead.stop()
	return snapshot, behind
}

// plant copies an authentic piece to the names of much later ones.
func (c *threeNodes) plant() {
	branch := fmt.Sprintf("%020d", 1)
	tips, err := filepath.Glob(filepath.Join(c.from[0], "state-end", branch, "*"))
	must(c, err)
	piece, err := os.ReadFile(tips[0])
	must(c, err)
	for _, folder := range []string{"state", "state-end"} {
		must(c, os.WriteFile(filepath.Join(c.from[0], folder, branch, fmt.Sprintf("%020d", 9999)), piece, 0o600))
	}
}

func TestProofOfRollback(t *testing.T) {
	for name, meanwhile := range map[string]func(*threeNodes){
		"the log is shorter":       func(*threeNodes) {},
		"a later piece is planted": (*threeNodes).plant,
		"the log has overtaken the backup": func(c *threeNodes) {
			for range 20 {
				c.do(command.Type_RECORD, nil, "node.start")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newThreeNodes(t)
			other := c.nodes[0]
			snapshot, n := c.leaveBehind()
			c.log, c.nodes = snapshot, []*node{n, other}
			meanwhile(c)
			assert.ErrorContains(t, n.CheckServing(), "rolled back", "the first request")
			require.NoError(t, os.RemoveAll(c.from[0]))
			assert.ErrorContains(t, other.CheckServing(), "rolled back", "a node that cannot read the backup")
		})
	}
}

func TestNoProofOfRollback(t *testing.T) {
	t.Run("a node lags", func(t *testing.T) {
		_, behind := newThreeNodes(t).leaveBehind()
		assert.NoError(t, behind.CheckServing())
	})
	t.Run("a piece is planted", func(t *testing.T) {
		c := newThreeNodes(t)
		c.leaveBehind()
		c.plant()
		assert.NoError(t, c.nodes[0].CheckServing())
	})
	t.Run("a restore has taken the backup over", func(t *testing.T) {
		c := newThreeNodes(t)
		c.leaveBehind()
		require.NoError(t, c.archive().CreateBranch(t.Context(), 2, "another"))
		require.NoError(t, c.archive().PutState(t.Context(), 2, backup.Tip{Index: 9999}, backup.File{Reader: strings.NewReader("")}))
		assert.NoError(t, c.nodes[0].CheckServing())
	})
	t.Run("the backup is another cluster's", func(t *testing.T) {
		c, other := newThreeNodes(t), newThreeNodes(t)
		other.leaveBehind()
		require.NoError(t, os.RemoveAll(c.from[0]))
		require.NoError(t, os.Rename(other.from[0], c.from[0]))
		assert.NoError(t, c.nodes[0].CheckServing())
	})
}

// Both histories have sealed the same segment of the system log, with different events.
func TestBothBranchesRestoreAfterRollback(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	c := newThreeNodes(t)
	snapshot, ahead, behind := slices.Clone(c.log), c.nodes[1], c.nodes[2]
	c.nodes = []*node{ahead}
	c.sealSegment()
	c.run(ahead)
	c.restored()
	ahead.stop()

	c.log, c.nodes = snapshot, []*node{behind}
	c.sealSegment()
	require.Error(t, behind.CheckServing(), "after the rollback")
	c.do(command.Type_END_ROLLBACK, &command.StartEpoch{Epoch: 2}, "backup.continue")
	c.run(behind)
	testwait.For(t, "the new branch", func() bool { return behind.Status()[0].Index > 0 })
	for _, branch := range []uint64{1, 2} {
		s, err := c.archive().Rebuild(t.Context(), branch, filepath.Join(t.TempDir(), "state.db"))
		require.NoError(t, err, "branch %d", branch)
		require.NoError(t, s.Close())
	}
}
