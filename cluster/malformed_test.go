package cluster_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"

	"gatehouse/cluster/peer"
)

// A member with a valid certificate sends garbage, false lengths and requests of an earlier term. The test is not
// parallel, because it counts allocations.
func TestBadRaftMessagesChangeNothing(t *testing.T) {
	c := assemble(t, &threeNodes{hurried: hurried{stall: stall}})
	target := c.leader(t)
	committed := c.propose(t, target).Index
	c.same(t)
	term, from := target.node.Status().Term, c.others(target)[0]
	from.crash(t)
	from.port = nil
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	port := peer.New(peer.Config{Listener: listener, Cluster: "clu_a", Node: from.id, Directory: directory{c, from.id},
		Log: slog.New(slog.DiscardHandler), Now: time.Now, Identity: func() (*peer.Identity, error) { return from.identity, nil }})
	defer port.Close()
	transport := raft.NewNetworkTransport(raftChannel{port.Listener(peer.Raft), port}, 1, time.Minute, t.Output())
	defer transport.Close()

	const appendEntries = "\x00\x81" // the type of the request, and a MessagePack map with one member
	for name, message := range map[string]string{
		"an unknown type":   "\xffgarbage",
		"no MessagePack":    "\x00\xc1\xc1\xc1",
		"2 GB of data":      appendEntries + "\xa6Leader\xc6\x7f\xff\xff\xff",
		"2 billion entries": appendEntries + "\xa7Entries\xdd\x7f\xff\xff\xff",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		conn, err := port.Dial(t.Context(), target.id, peer.Raft)
		must(t, err)
		_, err = io.WriteString(conn, message)
		must(t, errors.Join(err, conn.SetDeadline(time.Now().Add(5*time.Minute))))
		b, err := io.ReadAll(conn)
		assert.Empty(t, b, "%s: ReadAll", name)
		assert.NotErrorIs(t, err, os.ErrDeadlineExceeded, name)
		conn.Close()
		if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 256<<20 {
			t.Errorf("%s: %d MB were allocated", name, (after.TotalAlloc-before.TotalAlloc)>>20)
		}
	}

	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from.id), Addr: []byte(from.id)}
	id, address := raft.ServerID(target.id), raft.ServerAddress(target.id)
	var appended raft.AppendEntriesResponse
	must(t, transport.AppendEntries(id, address, &raft.AppendEntriesRequest{RPCHeader: header, Term: term - 1, PrevLogEntry: committed, PrevLogTerm: term,
		Entries: []*raft.Log{{Index: committed + 1, Term: term - 1, Data: []byte("x")}}, LeaderCommitIndex: committed + 1}, &appended))
	var installed raft.InstallSnapshotResponse
	must(t, transport.InstallSnapshot(id, address, &raft.InstallSnapshotRequest{RPCHeader: header, SnapshotVersion: raft.SnapshotVersionMax,
		Term: term - 1, LastLogIndex: committed + 100, Size: 1024}, &installed, bytes.NewReader(make([]byte, 1024))))
	if appended.Success || installed.Success || appended.Term < term {
		t.Errorf("requests of an earlier term: %+v, %+v", appended, installed)
	}
	c.propose(t, target)
}
