package cluster

import (
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// guardedTransport wraps Raft's transport. It records the promises of other nodes, and makes a node whose
// data was rolled back honour the promises it has lost. It also silences a leader that has resigned.
type guardedTransport struct {
	*raft.NetworkTransport
	node *Node
	in   chan raft.RPC
	done chan struct{}
	once sync.Once
}

func (n *Node) guardTransport(t *raft.NetworkTransport) *guardedTransport {
	b := &guardedTransport{NetworkTransport: t, node: n, in: make(chan raft.RPC), done: make(chan struct{})}
	go b.forwardRPCs()
	return b
}

// Close is called by Raft.
func (t *guardedTransport) Close() error {
	t.once.Do(func() { close(t.done) })
	return t.NetworkTransport.Close()
}

func (t *guardedTransport) Consumer() <-chan raft.RPC { return t.in }

// forwardRPCs passes incoming RPCs to Raft, unless they are rejected.
func (t *guardedTransport) forwardRPCs() {
	for {
		select {
		case r := <-t.NetworkTransport.Consumer():
			if t.rejectIfUnsafe(r) {
				continue
			}
			limitCommit(r)
			t.enqueue(r)
		case <-t.done:
			return
		}
	}
}

// enqueue passes an RPC to Raft's main loop.
func (t *guardedTransport) enqueue(r raft.RPC) {
	select {
	case t.in <- r:
	case <-t.done:
	}
}

// limitCommit lowers a request's commit index to the last entry that the request vouches for, as figure 2 of
// the Raft paper demands. hashicorp/raft 1.7.3 limits it to the follower's last entry instead. When a new
// leader retries its first, empty request, it sends a commit index beyond that request's last entry. The
// former leader would then apply the uncommitted entries that only it has.
func limitCommit(rpc raft.RPC) {
	if r, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
		r.LeaderCommitIndex = min(r.LeaderCommitIndex, lastPosition(r).Index)
	}
}

// SetHeartbeatHandler applies the same check to heartbeats, which bypass Consumer so that they do not wait for the disk.
//
// One that would change the term or the role goes through the main loop nevertheless. Otherwise a deposed leader could
// log a command in its successor's term, and apply it in place of the successor's entry (hashicorp/raft issue 695).
func (t *guardedTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	if handle == nil {
		t.NetworkTransport.SetHeartbeatHandler(nil)
		return
	}
	t.NetworkTransport.SetHeartbeatHandler(func(r raft.RPC) {
		switch {
		case t.rejectIfUnsafe(r):
		case t.isFollowerInTermOf(r):
			handle(r)
		default:
			t.enqueue(r)
		}
	})
}

func (t *guardedTransport) isFollowerInTermOf(heartbeat raft.RPC) bool {
	select {
	case <-t.node.started:
	default:
		return false
	}
	r, ok := heartbeat.Command.(*raft.AppendEntriesRequest)
	return ok && t.node.raft.CurrentTerm() == r.Term && t.node.raft.State() == raft.Follower
}

// rejectIfUnsafe rejects an RPC that would break a promise this node has lost, and reports whether it did. It
// also records the promise that the RPC implies, which the sender has on disk.
func (t *guardedTransport) rejectIfUnsafe(rpc raft.RPC) bool {
	had, _ := t.node.promises.lostPromise()
	header := t.node.rpcHeader()
	switch r := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		t.node.promises.record(string(r.ID), promise{r.Term, lastPosition(r)})
		if r.Term < had.Term {
			rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: had.Term}, nil)
			return true
		}
	case *raft.InstallSnapshotRequest:
		if r.Term < had.Term {
			_, err := io.Copy(io.Discard, rpc.Reader)
			rpc.Respond(&raft.InstallSnapshotResponse{RPCHeader: header, Term: had.Term}, err)
			return true
		}
	case *raft.RequestVoteRequest:
		log := logPosition{r.LastLogTerm, r.LastLogIndex}
		t.node.promises.record(string(r.ID), promise{r.Term, log})
		if !t.mayVote(r.Term, log) {
			rpc.Respond(&raft.RequestVoteResponse{RPCHeader: header, Term: had.Term}, nil)
			return true
		}
	case *raft.RequestPreVoteRequest:
		if !t.mayVote(r.Term, logPosition{r.LastLogTerm, r.LastLogIndex}) {
			rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: header, Term: had.Term}, nil)
			return true
		}
	}
	return false
}

// mayVote reports whether a vote request may be passed to Raft. A node that has lost entries knows all its
// promises only after asking every other member. It may then vote for a candidate whose log is at least as up
// to date as its own was.
func (t *guardedTransport) mayVote(term uint64, log logPosition) bool {
	had, behind := t.node.promises.lostPromise()
	if had.Term > 0 && term <= had.Term {
		return false
	}
	if !behind {
		return true
	}
	servers, err := t.node.Servers()
	return err == nil && t.node.hasGreetedAllVoters(servers) && !log.before(had.Log)
}

// lastPosition returns the last log position in a request. The leader's log reaches at least that far.
func lastPosition(r *raft.AppendEntriesRequest) logPosition {
	if k := len(r.Entries); k > 0 {
		return logPosition{r.Entries[k-1].Term, r.Entries[k-1].Index}
	}
	return logPosition{r.PrevLogTerm, r.PrevLogEntry}
}

func (t *guardedTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, r *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if t.node.hasResigned(r.Term) {
		return errResigned
	}
	sent := time.Now()
	err := t.NetworkTransport.AppendEntries(id, to, r, a)
	if err == nil {
		p := promise{Term: a.Term}
		if a.Success {
			p.Log = lastPosition(r)
		}
		t.node.promises.record(string(id), p)
		if p.Log.Index > 0 {
			t.node.replicated.Store(string(id), replication{sent, p.Log.Index})
		}
	}
	return err
}

// RequestVote sends nothing while this node must not stand for election.
func (t *guardedTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, r *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
	if _, behind := t.node.promises.lostPromise(); behind {
		return nil // counts as a vote not granted
	}
	err := t.NetworkTransport.RequestVote(id, to, r, a)
	if err == nil {
		t.node.promises.record(string(id), promise{Term: a.Term})
	}
	return err
}

// RequestPreVote is like RequestVote, but a pre-vote implies no promise.
func (t *guardedTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, r *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	if _, behind := t.node.promises.lostPromise(); behind {
		return nil // counts as a vote not granted
	}
	return t.NetworkTransport.RequestPreVote(id, to, r, a)
}
