package archiver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

var (
	// ErrDiverged is returned if the archive's history differs from the cluster's. It prevents a node that
	// was rolled back from appending to the archive.
	ErrDiverged = errors.New("the backup holds changes that this cluster does not have, as after a rollback to a snapshot, so nothing more is written to it. " +
		"To get them back, stop the cluster and restore the backup. To go on without them, enable the backup into new, empty folders")
	// errComparisonPending means that the archive is ahead of this node, or cannot be compared with it yet.
	errComparisonPending = errors.New("this node has not caught up with the backup yet: try again")
	errFound             = errors.New("found")
)

// historyCheck holds what a writer needs to compare the archive's history with its own.
type historyCheck struct {
	mu        sync.Mutex
	wrote     state.StateHash // the end of the last piece that this node has written
	undecided time.Time       // when the comparison first needed a rebuild
	differs   backup.Extent   // the extent at which a rebuild found a difference
}

// checkHistory returns the archive's extent, if this node's history continues the archive. Call it before any
// write that could mix two histories. Errors: ErrDiverged, errComparisonPending.
func (w *writer) checkHistory(ctx context.Context, o *writableArchive) (backup.Extent, error) {
	w.history.mu.Lock()
	defer w.history.mu.Unlock()
	e, err := o.Extent(ctx, o.branch)
	if err != nil {
		return e, err
	}
	w.mu.Lock()
	known := e.End == w.matched || e.End == 0
	w.mu.Unlock()
	if !known {
		err = w.compareTips(ctx, o, e, w.history.wrote)
		if errors.Is(err, cluster.ErrCompacted) {
			err = w.compareByRebuild(ctx, o, e)
		}
	}
	if err == nil || errors.Is(err, ErrDiverged) {
		w.history.undecided = time.Time{}
		w.recordComparison(e, err != nil)
	}
	return e, err
}

// compareTips compares the archive's newest entry with this node's, by the state hash if available and
// otherwise by the command. It returns cluster.ErrCompacted if neither is available.
func (c *Config) compareTips(ctx context.Context, o *writableArchive, e backup.Extent, wrote state.StateHash) error {
	index, hash := c.State.Applied()
	if e.End > index {
		if s := c.Raft.Status(); s.Leader == c.Node && e.End > s.Index {
			if _, err := o.ReadTip(ctx, e); err != nil { // a name alone proves nothing
				return err
			}
			return fmt.Errorf("%w (the backup ends at entry %d, the cluster at %d)", ErrDiverged, e.End, s.Index)
		}
		return errComparisonPending
	}
	tip, err := o.ReadTip(ctx, e)
	if errors.Is(err, backup.ErrDamaged) || errors.Is(err, backup.ErrMissing) {
		return cluster.ErrCompacted
	}
	if err != nil {
		return err
	}
	same := false
	switch {
	case e.End == index:
		same = tip.Hash == hash
	case e.End == wrote.Index:
		same = tip.Hash == wrote.Hash
	case tip.Command == nil:
		return cluster.ErrCompacted
	default:
		same, err = c.hasEntry(tip)
	}
	if err == nil && !same {
		err = fmt.Errorf("%w (entry %d differs)", ErrDiverged, e.End)
	}
	return err
}

// compareByRebuild rebuilds the archive's newest state, and checks that this node's audit logs extend the
// rebuilt logs. That is slow, so a node first gives the nodes ranked before it time to write a newer entry.
func (w *writer) compareByRebuild(ctx context.Context, o *writableArchive, e backup.Extent) (err error) {
	diverged := fmt.Errorf("%w (the audit logs differ)", ErrDiverged)
	h := &w.history
	if h.differs == e {
		return diverged
	}
	if h.undecided.IsZero() {
		h.undecided = time.Now()
	}
	if time.Since(h.undecided) < time.Duration(w.writerRank())*2*w.Every {
		return errComparisonPending
	}
	dir, err := w.makeRestoreDir(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	theirs, stopped, err := o.Salvage(ctx, o.branch, 0, filepath.Join(dir, "state.db"))
	if backup.IsDataLoss(err) { // nothing can be restored, so writing can do no harm
		w.requestCopy()
		return nil
	}
	if err != nil {
		return err
	}
	end, _ := theirs.Applied()
	applied, _ := w.State.Applied()
	same, err := extendsAuditLogs(w.State, theirs)
	switch err = errors.Join(err, theirs.Close()); {
	case err != nil:
		return err
	case applied < end: // another node has written meanwhile
		return errComparisonPending
	case !same:
		h.differs = e
		return errors.Join(diverged, w.stopServing(ctx, &command.Rollback{Target: w.identity.Target, Epoch: o.branch, Index: end}))
	case stopped != nil:
		w.requestCopy()
	}
	return nil
}

// extendsAuditLogs reports whether each audit log of an earlier state is a prefix of the same log in s.
func extendsAuditLogs(s, earlier *state.State) (bool, error) {
	epoch, err := epochOf(earlier)
	if err != nil {
		return false, err
	}
	heads, err := lostHeads(s, earlier, epoch)
	return len(heads) == 0, err
}

// lostHeads returns the ends of the other state's audit logs in an epoch, unless they are a prefix of the logs in s.
func lostHeads(s, other *state.State, epoch uint64) (heads []*command.Signed, err error) {
	logs, err := state.Read(other, (*state.View).Logs)
	for _, name := range logs {
		own, theirs := s.Log(eventlog.EpochLogName(name, epoch)), other.Log(eventlog.EpochLogName(name, epoch))
		then, err1 := theirs.Head()
		now, err2 := own.Head()
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		want, err1 := audit.Root(then.Size, theirs)
		got, err2 := audit.Root(min(then.Size, now.Size), own)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		if got != want {
			heads = append(heads, &command.Signed{Log: name, Size: uint64(then.Size), Root: want.String()})
		}
	}
	return heads, err
}

// recordComparison records the outcome of a comparison.
func (w *writer) recordComparison(e backup.Extent, diverged bool) {
	w.mu.Lock()
	changed := !diverged && e.End != w.matched
	if w.diverged = diverged; !diverged {
		if e.End < w.matched { // the target was rolled back, and has lost pictures too
			w.lastScan = time.Time{}
		}
		w.matched, w.copied = e.End, e.Copied
		w.seen = slices.DeleteFunc(w.seen, func(s indexSample) bool { return s.index <= e.End })
	}
	if changed {
		w.progressed = w.Now()
	}
	p := progress{w.identity, w.matched, w.progressed}
	w.mu.Unlock()
	if changed {
		w.saveProgress(p)
	}
}

// progress is saved across restarts, so that a node knows the lag of an unreachable backup, and need not
// compare an entry that has since been compacted out of its log. Rolling the node back also rolls back this
// file.
type progress struct {
	Backup backupID  `json:"backup"`
	Index  uint64    `json:"index"`
	At     time.Time `json:"at"`
}

func (w *writer) progressFile() string { return filepath.Join(w.Dir, slotName(w.slot)+".json") }

// saveProgress does not sync and ignores errors: without the file, the next start merely compares more.
func (w *writer) saveProgress(p progress) {
	if b, err := json.Marshal(p); err == nil && disk.MkdirAll(w.Dir) == nil {
		_ = os.WriteFile(w.progressFile(), b, 0o600)
	}
}

func (w *writer) loadProgress() {
	var p progress
	b, err := os.ReadFile(w.progressFile())
	if applied, _ := w.State.Applied(); err != nil || json.Unmarshal(b, &p) != nil || p.Backup != w.identity || p.Index > applied {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.matched, w.progressed = p.Index, p.At
	w.seen = slices.DeleteFunc(w.seen, func(s indexSample) bool { return s.index <= p.Index })
}

var errNoSpace = errors.New("not enough space on the data disk")

func (c *Config) checkSpace(size int64) error {
	if !c.HasSpace(uint64(size)) {
		return fmt.Errorf("%w for a copy of the state, which needs %d MiB: free some space", errNoSpace, size>>20)
	}
	return nil
}

// makeScratchDir creates a temporary folder if size bytes are free. The caller removes it.
func (c *Config) makeScratchDir(size int64) (string, error) {
	if err := cmp.Or(c.checkSpace(size), disk.MkdirAll(c.Dir)); err != nil {
		return "", err
	}
	return os.MkdirTemp(c.Dir, "scratch-")
}

// makeRestoreDir creates a temporary folder with space for the archive's newest state.
func (c *Config) makeRestoreDir(ctx context.Context, o *writableArchive) (string, error) {
	size, err := o.StateSize(ctx, o.branch)
	if err != nil {
		return "", err
	}
	return c.makeScratchDir(size)
}

// removeScratch removes the temporary files left by a killed process.
func (c *Config) removeScratch() error {
	files, err := os.ReadDir(c.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), ".json") {
			err = errors.Join(err, os.RemoveAll(filepath.Join(c.Dir, f.Name())))
		}
	}
	return err
}
