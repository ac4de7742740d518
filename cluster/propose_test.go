package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// loggedVersion proposes a command, and returns the version with which it has entered the log.
func (m *member) loggedVersion(t *testing.T, c *command.Command) (version uint32) {
	t.Helper()
	a, err := m.node.Propose(t.Context(), c)
	require.NoError(t, err)
	require.Empty(t, a.Refusal, "the refusal of %v", c.Type)
	require.NoError(t, m.node.ForEachEntry(a.Index, a.Index, func(e state.Entry) error {
		logged, _, err := command.Decode(e.Data)
		version = logged.GetVersion()
		return err
	}))
	return version
}

// The release before reads old commands, and would apply them by its own rules. It refuses a version that it does not know.
func TestOnlyAFinalisedClusterMarksItsCommands(t *testing.T) {
	t.Parallel()
	m := founded(t)
	defer m.close(t)
	finalise := func(version uint32) {
		m.loggedVersion(t, commandOf(command.Type_FINALISE, &command.Finalise{Version: version}, "cluster.finalise"))
	}

	finalise(command.Version - 1)
	assert.Equal(t, command.MinVersion(command.Type_CREATE_SESSION), m.loggedVersion(t, create("ses_1")), "the version before finalising")

	finalise(command.Version)
	for _, c := range []*command.Command{create("ses_2"), commandOf(command.Type_RECORD, nil, "node.start")} {
		assert.EqualValues(t, command.Version, m.loggedVersion(t, c), "the version of %v", c.Type)
		assert.Equal(t, command.MinVersion(c.Type), c.Version, "the version of the caller's copy, which it may propose again")
	}
}
