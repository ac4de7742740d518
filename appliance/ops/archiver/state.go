package archiver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// RequestCopy asks for a new copy of the state in each backup. It follows the comparison of an earlier release's rows,
// because older copies may come from a node that turned out to be damaged.
func (a *Archiver) RequestCopy() {
	for _, w := range a.activeWriters() {
		w.requestCopy()
	}
}

// requestCopy asks for a new copy of the state, because the log alone cannot continue the archive.
func (w *writer) requestCopy() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.wantCopy { // a copy that keeps failing is retried once a minute, not at each request
		trySignal(w.wakeState)
	}
	w.wantCopy = true
}

func (w *writer) writeStateInTurn(ctx context.Context, o *writableArchive) error {
	return ignoreTransient(w.copyStateIfDue(ctx, o, w.isMyTurn(2*w.Every)))
}

func (w *writer) writeState(ctx context.Context, o *writableArchive) error {
	return w.copyStateIfDue(ctx, o, true)
}

// copyStateIfDue writes a copy of the state if the newest copy is too old or a copy was requested. If repair
// is set, it also writes a copy if the archive has none, or if the log after the newest copy has a gap.
func (w *writer) copyStateIfDue(ctx context.Context, o *writableArchive, repair bool) error {
	w.stateMu.Lock()
	defer w.stateMu.Unlock()
	e, err := w.checkHistory(ctx, o)
	if err != nil {
		return err
	}
	if e.Copy != w.copySeen.index {
		w.copySeen = indexSample{e.Copy, time.Now()}
	}
	// Do not rely on the file's timestamp alone: one in the future would stop all copies.
	old := e.Copy > 0 && max(time.Since(e.Copied), time.Since(w.copySeen.at)) >= stateEvery+time.Duration(w.writerRank())*stateEvery/12
	w.mu.Lock()
	wanted := w.wantCopy
	w.mu.Unlock()
	if index, _ := w.State.Applied(); index == e.Copy || !old && !wanted && !(repair && (e.End == 0 || e.Gap)) {
		return nil
	}
	index, err := w.copyState(ctx, o)
	if err != nil {
		return err
	}
	w.mu.Lock()
	w.wantCopy = false
	w.mu.Unlock()
	if _, err := w.checkHistory(ctx, o); err != nil {
		return err
	}
	facts := map[string]string{"index": fmt.Sprint(index), "branch": fmt.Sprint(o.branch)}
	return w.recordEvent(ctx, &command.Event{Action: string(audit.BackupCreate), Result: string(audit.OK), Facts: facts})
}

// copyState writes a copy of the state, after everything that a restore of it needs.
func (w *writer) copyState(ctx context.Context, o *writableArchive) (index uint64, err error) {
	signed, err := w.signCheckpoints(ctx) // sign before copying, because the copy must extend the checkpoints
	if err != nil {
		return 0, err
	}
	size, _ := w.State.Size()
	dir, err := w.makeScratchDir(size)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file := filepath.Join(dir, "state.db")
	tip, size, err := w.copyStateToDisk(ctx, o, file)
	if err != nil {
		return 0, err
	}
	if err := state.Verify(file); err != nil { // the inspection starts a repair if the original is damaged too
		return 0, errors.Join(fmt.Errorf("the copy of the state is damaged, and was not backed up; check this node's disk: %w", err), w.State.InspectNow())
	}
	w.flushPictures(ctx, o)
	if err := errors.Join(o.PutSegments(ctx, w.State), o.PutCheckpoints(ctx, o.branch, tip.Index, signed)); err != nil {
		return 0, err
	}
	in, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	w.rememberTip(state.StateHash{Index: tip.Index, Hash: tip.Hash})
	return tip.Index, o.PutState(ctx, o.branch, tip, backup.File{Reader: in, Size: size})
}

// copyStateToDisk copies the state to the data disk first. Its pages are pinned while they are read,
// and a slow target would pin them for too long.
func (w *writer) copyStateToDisk(ctx context.Context, o *writableArchive, file string) (tip backup.Tip, size int64, err error) {
	c, err := w.pinStateWithKeys(ctx, o)
	if err != nil {
		return tip, 0, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	tip = backup.Tip{Index: c.Index, Hash: c.Hash}
	err = w.Raft.ForEachEntry(c.Index, c.Index, func(e state.Entry) error { tip.Command = e.Data; return nil })
	if err != nil && !errors.Is(err, cluster.ErrCompacted) {
		return tip, 0, err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return tip, 0, err
	}
	defer f.Close()
	out := disk.NewDirectWriter(f)
	if _, err := c.WriteTo(&contextWriter{ctx, out}); err != nil {
		return tip, 0, err
	}
	return tip, c.Size, out.Sync()
}

// pinStateWithKeys pins the state at an entry whose key-ring is in the archive.
func (w *writer) pinStateWithKeys(ctx context.Context, o *writableArchive) (*state.Snapshot, error) {
	for ctx.Err() == nil {
		ring := w.Keys.RingSum()
		if _, err := w.saveKeys(ctx, o); errors.Is(err, errStaleKeyRing) {
			time.Sleep(w.Every / 20)
			continue
		} else if err != nil {
			return nil, err
		}
		c, err := w.State.Snapshot()
		if err != nil || w.Keys.RingSum() == ring {
			return c, err
		}
		if err := c.Close(); err != nil {
			return nil, err
		}
	}
	return nil, ctx.Err()
}

// signCheckpoints returns a checkpoint of each audit log. A restore checks that its logs extend them.
func (w *writer) signCheckpoints(ctx context.Context) (map[string]string, error) {
	logs, err := state.Read(w.State, (*state.View).Logs)
	if err != nil {
		return nil, err
	}
	signed := map[string]string{}
	for _, name := range logs {
		h, err := w.State.Log(name).Head()
		if err != nil {
			return nil, err
		}
		if h.Size == 0 {
			continue
		}
		note, err := w.Checkpoint(ctx, name)
		if err != nil {
			return nil, err
		}
		signed[name] = string(note)
	}
	return signed, nil
}

// contextWriter is an io.Writer that fails once its context has ended.
type contextWriter struct {
	ctx context.Context
	w   io.Writer
}

func (w *contextWriter) Write(b []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.w.Write(b)
}
