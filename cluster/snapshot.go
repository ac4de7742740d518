package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"gatehouse/store/disk"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/state"
)

// A snapshot holds only the index and hash of the state, which is durable by itself. The stream sent to
// another node has these as a header, followed by the state file. A snapshot received that way ends with
// sentMark.
const (
	snapshotSize = 40
	sentSize     = snapshotSize + 1
	sentMark     = 1

	sentMagic  = "GHSTATE1"
	sentHeader = len(sentMagic) + snapshotSize + 8 // plus the file's size

	stagedSuffix   = ".next"
	incomingSuffix = ".coming"
)

// Snapshot commits the state, so that Raft may drop the entries it includes.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if f.abandoned {
		return nil, errClosing
	}
	if err := f.state.Commit(); err != nil {
		if !errors.Is(err, state.ErrDamaged) {
			err = fmt.Errorf("%w: %w", ErrDisk, err)
		}
		f.halt(err)
		return nil, err
	}
	index, hash := f.state.Applied()
	return snapshot(encodeSnapshot(index, hash)), nil
}

func encodeSnapshot(index uint64, hash [32]byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, index), hash[:]...)
}

func decodeSnapshot(b []byte) (index uint64, hash [32]byte) {
	return binary.BigEndian.Uint64(b), [32]byte(b[8:snapshotSize])
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (s snapshot) Release() {}

// Restore replaces the state file with the received one. On failure it halts, because Raft would
// continue with an undefined state.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	killpoint.At(killpoint.StateDurable)
	if err := f.writes.trackReplace(func() error { return f.state.Replace(stagedStatePath(f.state)) }); err != nil {
		f.halt(fmt.Errorf("cannot install the received state: %w", err))
		return err
	}
	f.wakeWaiters()
	f.replaced()
	return nil
}

// stagedStatePath is where a received state waits once verified. incomingStatePath is where it is written
// first.
func stagedStatePath(s *state.State) string   { return s.Path() + stagedSuffix }
func incomingStatePath(s *state.State) string { return s.Path() + incomingSuffix }

// snapshotStore is Raft's snapshot store. It sends the state itself to a node that lags too far.
type snapshotStore struct {
	raft.SnapshotStore
	dir   string
	state *state.State
	fsm   *fsm
	log   raft.LogStore

	mu         sync.Mutex
	receivedID string // ID of the snapshot that Restore will open next
}

// openSnapshots opens the store and cleans up after a crash: a received state is installed if its snapshot is
// durable, and deleted otherwise.
func openSnapshots(dir string, st *state.State, f *fsm, entries raft.LogStore, log *logger) (*snapshotStore, error) {
	store, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsKept, log)
	if err != nil {
		return nil, err
	}
	s := &snapshotStore{SnapshotStore: store, dir: filepath.Join(dir, "snapshots"), state: st, fsm: f, log: entries}
	if err := os.Remove(incomingStatePath(st)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if _, err := os.Stat(stagedStatePath(st)); errors.Is(err, os.ErrNotExist) {
		return s, nil
	}
	_, index, hash, sent, err := s.readNewest()
	if err != nil {
		return nil, err
	}
	has, of, err := st.ValidateSnapshot(stagedStatePath(st))
	if err == nil && sent && has == index && of == hash {
		return s, st.Replace(stagedStatePath(st))
	}
	return s, os.Remove(stagedStatePath(st))
}

// readNewest returns the latest snapshot's Raft index, the index and hash of its state, and whether it was
// received from another node. All are zero if there is no snapshot.
func (s *snapshotStore) readNewest() (end, index uint64, hash [32]byte, sent bool, err error) {
	all, err := s.List()
	if err != nil || len(all) == 0 {
		return 0, 0, hash, false, err
	}
	_, r, err := s.SnapshotStore.Open(all[0].ID)
	if err != nil {
		return 0, 0, hash, false, err
	}
	defer r.Close()
	b, err := io.ReadAll(io.LimitReader(r, sentSize+1))
	if err != nil || len(b) != snapshotSize && len(b) != sentSize {
		return 0, 0, hash, false, fmt.Errorf("%w: the snapshot %s is damaged: %d bytes, %v", ErrHistory, all[0].ID, len(b), err)
	}
	index, hash = decodeSnapshot(b)
	return all[0].Index, index, hash, len(b) == sentSize, nil
}

// Open returns a just-received snapshot, for Restore. Otherwise it returns the stream for a lagging node: the
// current state, which is no older than the snapshot.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, r, err := s.SnapshotStore.Open(id)
	if err != nil {
		return nil, nil, err
	}
	s.mu.Lock()
	restoring := s.receivedID == id
	s.receivedID = ""
	s.mu.Unlock()
	if restoring {
		return meta, r, nil
	}
	r.Close()
	stream, err := s.openStream(meta)
	if err != nil {
		return nil, nil, err
	}
	return meta, stream, nil
}

// openStream returns the current state for another node, and advances meta, the newest snapshot's, to describe it.
func (s *snapshotStore) openStream(meta *raft.SnapshotMeta) (*snapshotStream, error) {
	if err := s.state.InspectIfSmall(); err != nil {
		return nil, err
	}
	c, err := s.state.Snapshot()
	if err != nil {
		return nil, err
	}
	if c.Index > meta.Index {
		if err := s.updateConfiguration(meta, c.Index); err != nil {
			return nil, errors.Join(err, c.Close())
		}
		meta.Index, meta.Term = c.Index, c.Term
	}
	header := append([]byte(sentMagic), encodeSnapshot(c.Index, c.Hash)...)
	header = binary.BigEndian.AppendUint64(header, uint64(c.Size))
	meta.Size = int64(len(header)) + c.Size
	return &snapshotStream{header, c, s.fsm.writes}, nil
}

// updateConfiguration sets meta's configuration to the one in force at index, which is after the snapshot. It
// reads the log, because a node that has just started may not have applied that entry again yet.
func (s *snapshotStore) updateConfiguration(meta *raft.SnapshotMeta, index uint64) error {
	for ; index > meta.Index; index-- {
		var e raft.Log
		if err := s.log.GetLog(index, &e); err != nil {
			return fmt.Errorf("reading the cluster configuration at entry %d: %w", index, err)
		}
		if e.Type == raft.LogConfiguration {
			meta.Configuration, meta.ConfigurationIndex = raft.DecodeConfiguration(e.Data), index
			return nil
		}
	}
	return nil
}

// check verifies that the snapshots on disk are readable. It retries once, because Raft may have removed one
// during the first attempt.
func (s *snapshotStore) check() error {
	if s.checkOnce() == nil {
		return nil
	}
	return s.checkOnce()
}

// checkOnce opens each snapshot directory, since List skips damaged ones. It ignores those older than the
// retained good ones, which are useless or being removed.
func (s *snapshotStore) checkOnce() error {
	good, err := s.List()
	if err != nil {
		return err
	}
	names, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		var at logPosition
		// naming used by raft.FileSnapshotStore
		if _, err := fmt.Sscanf(name.Name(), "%d-%d-", &at.Term, &at.Index); err != nil || strings.HasSuffix(name.Name(), ".tmp") {
			continue
		}
		if len(good) == snapshotsKept && at.before(logPosition{good[snapshotsKept-1].Term, good[snapshotsKept-1].Index}) {
			continue
		}
		_, r, err := s.SnapshotStore.Open(name.Name())
		if err != nil {
			return fmt.Errorf("snapshot %s: %w", name.Name(), err)
		}
		r.Close()
	}
	return nil
}

// yieldingWriter throttles a snapshot transfer in favour of log and state writes, which share the same disk
// and CPUs. While one is in progress it pauses, for at most yieldMost. If the log was written within
// yieldAfter, it also pauses for three quarters of the time the last write took, and keeps below busyRate. At
// worst it sends about 40 MB a second, so a new node still catches up with a busy one. An idle node sends at
// full speed. To measure the impact, run make bench-scale.
type yieldingWriter struct {
	io.Writer
	writes *writeTracker
	ended  time.Time // when the previous Write returned
}

const (
	yieldMost  = 3 * time.Millisecond
	yieldAfter = 200 * time.Millisecond
	yieldPoll  = 200 * time.Microsecond
	// busyRate is in bytes per second. Yielding alone is not enough, because a sync of the log also waits for
	// the transfers that the disk has queued or cached before it.
	busyRate = 64_000_000
)

func (y *yieldingWriter) Write(b []byte) (int, error) {
	for most := time.Now().Add(yieldMost); y.writes.log.Load()|y.writes.commit.Load() != 0 && time.Now().Before(most); {
		nanosleep(yieldPoll)
	}
	begun := time.Now()
	n, err := y.Writer.Write(b)
	if took := time.Since(begun); y.writes.sinceLogWrite() < yieldAfter {
		nanosleep(transferPause(n, took, time.Since(y.ended)))
	}
	y.ended = time.Now()
	return n, err
}

// transferPause returns how long a busy node pauses after sending n bytes. took is the duration of the write,
// and elapsed the time since the previous pause.
func transferPause(n int, took, elapsed time.Duration) time.Duration {
	return max(min(took*3/4, yieldMost), time.Duration(n)*time.Second/busyRate-elapsed)
}

// nanosleep sleeps for d. On an otherwise idle process, time.Sleep takes at least a millisecond.
func nanosleep(d time.Duration) {
	t := unix.NsecToTimespec(int64(d))
	_ = unix.Nanosleep(&t, nil) // a signal may end it early
}

// snapshotStream is the data sent to another node. It pins pages of the state until it is closed.
type snapshotStream struct {
	header []byte
	copy   *state.Snapshot
	writes *writeTracker
}

// WriteTo is called by Raft through io.Copy. Implementing Read instead would need a pipe and an extra copy.
func (s *snapshotStream) WriteTo(w io.Writer) (int64, error) {
	if n, err := w.Write(s.header); err != nil {
		return int64(n), err
	}
	n, err := s.copy.WriteTo(&yieldingWriter{Writer: w, writes: s.writes})
	return n + int64(len(s.header)), err
}

func (s *snapshotStream) Read([]byte) (int, error) { return 0, errors.ErrUnsupported }

func (s *snapshotStream) Close() error { return s.copy.Close() }

// Create starts a snapshot, either local or received from another node.
func (s *snapshotStore) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, of uint64, t raft.Transport) (raft.SnapshotSink, error) {
	inner, err := s.SnapshotStore.Create(v, index, term, c, of, t)
	if err != nil {
		return nil, err
	}
	return &snapshotSink{SnapshotSink: inner, store: s}, nil
}

// snapshotSink writes a snapshot. The first bytes show whether the snapshot is local or received from another
// node.
type snapshotSink struct {
	raft.SnapshotSink
	store *snapshotStore
	head  []byte
	file  *disk.DirectWriter // the incoming state
	size  int64              // its announced size
	n     int64
}

// receiveBufferSize is the size of the copy buffer. It is 32 times io.Copy's default, to reduce system calls.
const receiveBufferSize = 1 << 20

// ReadFrom is called by Raft through io.Copy.
func (s *snapshotSink) ReadFrom(r io.Reader) (n int64, err error) {
	b, least := make([]byte, receiveBufferSize), 1 // the first bytes identify the kind of snapshot
	for err == nil {
		var got int
		if got, err = io.ReadAtLeast(r, b, least); got > 0 {
			if _, err := s.Write(b[:got]); err != nil {
				return n, err
			}
			n, least = n+int64(got), len(b)
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return n, err
}

func (s *snapshotSink) Write(b []byte) (int, error) {
	if s.file != nil {
		return s.writeState(b)
	}
	used := min(len(b), sentHeader-len(s.head))
	s.head = append(s.head, b[:used]...)
	if len(s.head) < sentHeader {
		return len(b), nil
	}
	if string(s.head[:len(sentMagic)]) != sentMagic {
		return 0, fmt.Errorf("%w: unknown snapshot format", ErrHistory)
	}
	s.size = int64(binary.BigEndian.Uint64(s.head[sentHeader-8:]))
	f, err := os.OpenFile(incomingStatePath(s.store.state), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	s.file = disk.NewDirectWriter(f)
	n, err := s.writeState(b[used:])
	return used + n, err
}

func (s *snapshotSink) writeState(b []byte) (int, error) {
	if s.n+int64(len(b)) > s.size {
		return 0, fmt.Errorf("%w: the snapshot exceeds its announced size of %d bytes", ErrHistory, s.size)
	}
	n, err := s.file.Write(b)
	s.n += int64(n)
	return n, err
}

// Close makes the snapshot durable: first the state, then the snapshot that refers to it.
func (s *snapshotSink) Close() error {
	if s.file == nil { // a local snapshot is shorter than a header
		if _, err := s.SnapshotSink.Write(s.head); err != nil {
			return errors.Join(err, s.SnapshotSink.Cancel())
		}
		return s.SnapshotSink.Close()
	}
	if err := s.stageState(); err != nil {
		return errors.Join(err, s.Cancel())
	}
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	s.store.mu.Lock()
	s.store.receivedID = s.ID()
	s.store.mu.Unlock()
	return nil
}

func (s *snapshotSink) stageState() error {
	if s.n != s.size {
		return fmt.Errorf("%w: received %d of %d bytes", ErrHistory, s.n, s.size)
	}
	if err := errors.Join(s.file.Sync(), s.file.Close()); err != nil {
		return err
	}
	st := s.store.state
	index, hash := decodeSnapshot(s.head[len(sentMagic):])
	has, of, err := st.ValidateSnapshot(incomingStatePath(st))
	if err != nil {
		return err
	}
	if has != index || of != hash {
		return fmt.Errorf("%w: the received state is at entry %d, not %d", ErrHistory, has, index)
	}
	if err := renameDurably(incomingStatePath(st), stagedStatePath(st)); err != nil {
		return err
	}
	killpoint.At(killpoint.StateKept)
	_, err = s.SnapshotSink.Write(append(encodeSnapshot(index, hash), sentMark))
	return err
}

// Cancel removes everything written so far.
func (s *snapshotSink) Cancel() error {
	if s.file != nil {
		s.file.Close()
		os.Remove(incomingStatePath(s.store.state))
	}
	return s.SnapshotSink.Cancel()
}

// Compact removes the log entries up to index, deleting whole segment files from disk. others is the last
// entry that all other members have; later entries are kept, or a member would need a full snapshot. If
// Compact returns false, some entries remain and the caller should retry.
func (n *Node) Compact(index, others uint64) (gone bool, err error) {
	to, waits := n.store.Cut(index)
	switch applied, _ := n.config.State.Applied(); {
	case to == 0:
		return true, nil
	case waits, to > min(applied, others):
		return false, nil
	}
	if n.Status().SnapshotIndex < to {
		if err := n.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			return false, err
		}
	}
	if n.Status().SnapshotIndex < to {
		return false, nil
	}
	if err := n.store.DeleteRange(0, to); err != nil {
		n.stop(fmt.Errorf("%w: compacting the log: %w", ErrDisk, err))
	}
	return true, nil
}
