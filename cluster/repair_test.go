package cluster_test

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
)

func TestRepairKeepsThePromises(t *testing.T) {
	testtier.Full(t)
	c := three(t)
	leader, damaged := c.nodes[0], c.nodes[2]
	leader.port.Serve(peer.Blob, http.HandlerFunc(leader.node.ServeState))
	c.nodes[1].port.Serve(peer.Blob, http.NotFoundHandler())
	write := func() {
		_, err := leader.node.Propose(t.Context(), commandOf(command.Type_RECORD, nil, "node.start"))
		require.NoError(t, err, "a write")
	}
	for _, missed := range []int{0, 5, 0} { // with missed entries, the log does not lead up to the copy
		write()
		must(t, damaged.node.WaitReady(t.Context()))
		before := damaged.node.Status()
		damaged.close(t)
		path := filepath.Join(damaged.dir, "state.db")
		must(t, os.WriteFile(path, []byte("damaged"), 0o600))
		for range missed {
			write()
		}

		config := cluster.Config{Cluster: "clu_a", Dir: filepath.Join(damaged.dir, "raft"), Port: damaged.port, Log: slog.New(slog.DiscardHandler)}
		require.Error(t, cluster.Repair(t.Context(), config, path, c.nodes[1].id), "a repair from a node that sends nothing")
		kept, err := os.ReadFile(path)
		must(t, err)
		assert.Equal(t, "damaged", string(kept), "the file after that")
		require.NoError(t, cluster.Repair(t.Context(), config, path, leader.id), "the repair")

		must(t, damaged.port.Close())
		c.open(t, damaged, cluster.Restart)
		assert.GreaterOrEqual(t, damaged.node.Status().Term, before.Term, "the term")
		assert.GreaterOrEqual(t, damaged.node.Status().Index, before.Index, "the end of the log")
		write()
		must(t, damaged.node.WaitReady(t.Context()))
		assert.False(t, damaged.node.IsRolledBack(), "the node looks rolled back")
		_, want := leader.state.Applied()
		_, got := damaged.state.Applied()
		assert.Equal(t, want, got, "the state hash")
	}
}

func FuzzRepairResponse(f *testing.F) {
	type response struct{ header, body string }
	var next atomic.Pointer[response]
	c := three(f)
	c.nodes[0].port.Serve(peer.Blob, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		r := next.Load()
		w.Header().Set("Gatehouse-Snapshot", r.header)
		_, _ = w.Write([]byte(r.body)) // the receiver may have given up
	}))
	f.Add(`{"Index":1,"Term":1,"Size":64}`, strings.Repeat("GHSTATE1", 8))
	f.Add(`{"Size":-1}`, strings.Repeat("GHSTATE1", 8))
	f.Fuzz(func(t *testing.T, header, body string) {
		next.Store(&response{header, body})
		config := cluster.Config{Cluster: "clu_a", Dir: t.TempDir(), Port: c.nodes[1].port, Log: slog.New(slog.DiscardHandler)}
		require.Error(t, cluster.Repair(t.Context(), config, filepath.Join(config.Dir, "state.db"), c.nodes[0].id), "a repair without a state")
		left, err := os.ReadDir(config.Dir)
		must(t, err)
		assert.Empty(t, left, "files after a failed repair")
	})
}
