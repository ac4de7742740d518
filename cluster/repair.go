package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"gatehouse/cluster/peer"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

const (
	// StatePath is where ServeState belongs on the Blob channel.
	StatePath = "/raft/state"
	// snapshotHeader holds the raft.SnapshotMeta of the state in the response, as JSON.
	snapshotHeader = "Gatehouse-Snapshot"
)

// halt is like stop, but returns when the node is closed if the cause is a damaged state. The log is still good
// then, and Close must release it for Repair.
func (n *Node) halt(err error) {
	if !errors.Is(err, state.ErrDamaged) {
		n.stop(err)
	}
	n.once.Do(func() { n.fatal <- err })
	<-n.closing
}

// ServeState sends the state to a member that runs Repair. It needs no leader, so one intact node can repair all others.
func (n *Node) ServeState(w http.ResponseWriter, _ *http.Request) {
	all, err := n.snapshots.List()
	if err != nil {
		respond(w, nil, err)
		return
	}
	meta := &raft.SnapshotMeta{}
	if len(all) > 0 {
		meta = all[0]
	}
	stream, err := n.snapshots.openStream(meta)
	if err != nil {
		respond(w, nil, err)
		return
	}
	defer stream.Close()
	described, _ := json.Marshal(meta) // it has only numbers and strings
	w.Header().Set(snapshotHeader, string(described))
	extend := func() { _ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(n.config.stall)) }
	_, _ = stream.WriteTo(progressWriter{w, extend}) // the receiver notices a short stream
}

// progressWriter calls advance before each write.
type progressWriter struct {
	io.Writer
	advance func()
}

func (w progressWriter) Write(b []byte) (int, error) {
	w.advance()
	return w.Writer.Write(b)
}

// Repair replaces the damaged state of a closed node, the file at path, with another member's. It changes nothing until
// every row of that copy is verified. The node keeps its term, its vote, and every entry that the copy does not
// supersede. c.State is not used.
func Repair(ctx context.Context, c Config, path, from string) error {
	incoming, staged := path+incomingSuffix, path+stagedSuffix
	defer os.Remove(incoming)
	meta, announced, err := fetchState(ctx, c.Port, from, incoming)
	if err != nil {
		return err
	}
	if c.State, err = state.Open(incoming, false); err != nil {
		return err
	}
	defer c.State.Close()
	if index, hash := c.State.Applied(); index == 0 || announced != (state.StateHash{Index: index, Hash: hash}) {
		return fmt.Errorf("%w: the received state is empty, or not that of entry %d", ErrHistory, announced.Index)
	}
	log, err := openFiles(c, Restart)
	if err != nil {
		return err
	}
	defer log.Close()
	store, err := raft.NewFileSnapshotStoreWithLogger(c.Dir, snapshotsKept, &logger{c.Log})
	if err != nil {
		return err
	}
	snapshots := &snapshotStore{SnapshotStore: store, log: log}
	end, oldest, _, _, err := snapshots.readNewest()
	if err != nil {
		return err
	}
	if announced.Index < oldest {
		return fmt.Errorf("its state ends at entry %d, and this node needs entry %d", announced.Index, oldest)
	}
	// The order is that of a snapshot from the leader, so the next start completes or repeats an interrupted repair.
	if err := renameDurably(incoming, staged); err != nil {
		return err
	}
	if announced.Index > end {
		if err := snapshots.bridgeLog(meta, announced); err != nil {
			return err
		}
	}
	return renameDurably(staged, path)
}

func renameDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(to))
}

// bridgeLog records a received state as a snapshot, unless the log leads up to it (figure 13 of the Raft paper).
// checkHistory then removes the log.
func (s *snapshotStore) bridgeLog(meta *raft.SnapshotMeta, received state.StateHash) error {
	last, err := s.log.LastIndex()
	if err != nil {
		return err
	}
	if last >= meta.Index {
		var e raft.Log
		if err := s.log.GetLog(meta.Index, &e); err != nil || e.Term == meta.Term {
			return err
		}
		if err := s.log.DeleteRange(meta.Index, last); err != nil { // they contradict a committed entry
			return err
		}
	}
	_, addresses := raft.NewInmemTransport("") // encodes addresses verbatim
	sink, err := s.SnapshotStore.Create(raft.SnapshotVersionMax, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, addresses)
	if err != nil {
		return err
	}
	return snapshot(append(encodeSnapshot(received.Index, received.Hash), sentMark)).Persist(sink)
}

// fetchState writes a member's state to a file, and returns what the member says about it.
func fetchState(ctx context.Context, port *peer.Port, from, file string) (meta *raft.SnapshotMeta, at state.StateHash, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(stallTimeout, cancel)
	defer stalled.Stop()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, StatePath, nil)
	if err != nil {
		return nil, at, err
	}
	response, err := port.Do(peer.Blob, from, request)
	if err != nil {
		return nil, at, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, at, fmt.Errorf("it does not send its state: %s", response.Status)
	}
	meta = &raft.SnapshotMeta{}
	if err := json.Unmarshal([]byte(response.Header.Get(snapshotHeader)), meta); err != nil {
		return nil, at, err
	}
	head := make([]byte, sentHeader)
	if _, err := io.ReadFull(response.Body, head); err != nil {
		return nil, at, err
	}
	at.Index, at.Hash = decodeSnapshot(head[len(sentMagic):])
	size := meta.Size - int64(sentHeader)
	if free, _, err := disk.FreeSpace(filepath.Dir(file)); err == nil && free < uint64(size) {
		return nil, at, fmt.Errorf("its state needs %d MiB, and this disk has %d MiB free: free some space", size>>20, free>>20)
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, at, err
	}
	out := disk.NewDirectWriter(f)
	_, err = io.CopyN(progressWriter{out, func() { stalled.Reset(stallTimeout) }}, response.Body, size)
	return meta, at, errors.Join(err, out.Sync(), out.Close())
}
