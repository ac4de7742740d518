package main_test

import (
	"encoding/json"
	"io"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/raftlog"
	"gatehouse/cmd/internal/process"
	commands "gatehouse/store/command"
	"gatehouse/store/testtier"
)

// A log that a newer release has written stops the node with its own exit
// code, and is not skipped at the next start either.
func TestEntryOfANewerRelease(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data")
	n, err := process.Program{Binary: binary, Data: data, Log: io.Discard}.Start(t.Context())
	require.NoError(t, err)
	require.NoError(t, n.Stop())
	newer, err := commands.Encode(&commands.Command{Version: commands.Version, Type: 4711})
	require.NoError(t, err)
	var of struct{ Cluster string }
	require.NoError(t, json.Unmarshal(readFile(t, filepath.Join(data, "node.json")), &of))
	log, err := raftlog.Open(raftlog.Config{Dir: filepath.Join(data, "raft", "log"), Cluster: of.Cluster})
	require.NoError(t, err)
	last, err := log.LastIndex()
	require.NoError(t, err)
	var entry raft.Log
	require.NoError(t, log.GetLog(last, &entry))
	require.NoError(t, log.StoreLogs([]*raft.Log{{Index: last + 1, Term: entry.Term, Type: raft.LogCommand, Data: newer}}))
	require.NoError(t, log.Close())
	for range 2 {
		o := gatehouse(t, "run", "--data", data, "--listen", "127.0.0.1:0", "--log-level", "error", "--json")
		o.assertProblem(t, 13, "", "type 4711", "newer release")
	}
}
