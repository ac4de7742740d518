package main_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/proto"

	commands "gatehouse/store/command"
	"gatehouse/store/state/statetest"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// assertAdvice checks that a status includes the given advice.
func (o commandResult) assertAdvice(t *testing.T, words string) {
	t.Helper()
	assert.Equal(t, 1, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, words)
}

// A node whose state was finalised by a newer release says which one to install.
func TestStateOfANewerRelease(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--peer", testport.Reserve(t))
	s.stop(t)
	const newer = commands.Version + 1
	db, err := bolt.Open(filepath.Join(s.Data, "state.db"), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Update(statetest.RemoveChecksums))
	err = db.Update(func(tx *bolt.Tx) error {
		rows := tx.Bucket([]byte("members"))
		id, row := rows.Cursor().First() // its own
		m := &commands.Member{}
		if err := proto.Unmarshal(row, m); err != nil {
			return err
		}
		m.Release, m.Commands = "7.8.9", newer
		if row, err = proto.Marshal(m); err != nil {
			return err
		}
		return errors.Join(rows.Put(id, row), tx.Bucket([]byte("meta")).Put([]byte("active_version"), []byte{7: newer}))
	})
	err = errors.Join(err, db.Close())
	require.NoError(t, err)
	gatehouse(t, "run", "--data", s.Data, "--listen", "127.0.0.1:0", "--log-level", "error", "--json").assertProblem(t, 13,
		"", fmt.Sprintf("version %d", newer), "install release 7.8.9")
}
