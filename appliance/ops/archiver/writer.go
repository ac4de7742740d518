package archiver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// backupID distinguishes one enabled backup from the next.
type backupID struct {
	Target    string `json:"target"`
	Keys      string `json:"keys"`
	EnabledNs int64  `json:"enabled_ns"`
}

func backupIDOf(row *command.Backup) backupID {
	return backupID{row.GetTarget(), row.GetKeys(), row.GetEnabledNs()}
}

// writerTask identifies one of a writer's loops. Each runs in its own goroutine, so that a slow task never delays
// the log.
type writerTask int

// The tasks, ordered by the priority of their errors in the status.
const (
	logTask writerTask = iota
	stateTask
	pictureTask
	backlogTask
	heartbeatTask
	upkeepTask
	standbyTask
	drillTask
	numTasks
)

// writer writes one backup until the backup is moved or disabled.
type writer struct {
	*Config
	slot     int
	identity backupID

	cancel    context.CancelFunc
	stopped   chan struct{}
	wakeState chan struct{}
	requested chan struct{}

	// These mutexes keep a requested backup from running a task at the same time as the task's loop.
	logMu, stateMu, backlogMu sync.Mutex

	targetsMu  sync.Mutex
	targets    Targets
	data, ring backup.Target

	history historyCheck
	uploads *uploads

	mu          sync.Mutex
	matched     uint64    // newest archived entry known to belong to this cluster's history
	progressed  time.Time // when matched last changed, or the backup was enabled
	diverged    bool      // the archive holds a different history
	seen        []indexSample
	copied      time.Time
	drilled     time.Time
	wantCopy    bool          // write a copy of the state even if none is due
	wantDrill   bool          // repeat a failed drill without waiting
	request     chan struct{} // closed when the next requested backup has ended
	serving     bool
	problems    [numTasks]string
	failures    [numTasks]int // consecutive failures
	failRecord  time.Time     // when backup.fail was last recorded
	keysProblem string
	standbys    map[string]seenReport

	pictures     map[string]pendingPicture
	backlog      [backup.PictureFolders]int // missing pictures that are not pending, by folder
	backlogSince time.Time
	compared     bool
	lastScan     time.Time // when the last scan of all pictures began; zero if one is due

	// Each of these fields is used by only one task.
	noted        indexSample // end index last recorded in the key target
	copySeen     indexSample // newest copy of the state, and when this node first saw it
	keysChecked  time.Time
	keysCheckErr error
	drillTried   time.Time
	drillFailed  error
	drillRetry   time.Time     // no automatic drill starts before this time
	drillPause   time.Duration // backoff; grows with each consecutive failed drill

	copiedForStandby time.Time // when a standby last got the copy of the state that it asked for
	repairedAt       time.Time // when pictures were last written again for a standby
}

func newWriter(c *Config, slot int, row *command.Backup) *writer {
	return &writer{
		Config:     c,
		slot:       slot,
		identity:   backupIDOf(row),
		progressed: time.Unix(0, row.EnabledNs),
		pictures:   map[string]pendingPicture{},
		uploads:    newUploads(),
		stopped:    make(chan struct{}),
		wakeState:  make(chan struct{}, 1),
		requested:  make(chan struct{}, 1),
	}
}

func trySignal(c chan<- struct{}) { task.Signal(c) }

// start runs the writer's loops until ctx ends or w.cancel is called.
func (w *writer) start(ctx context.Context) {
	ctx, w.cancel = context.WithCancel(ctx)
	go func() {
		defer close(w.stopped)
		w.loadProgress()
		var loops sync.WaitGroup
		loops.Go(func() { w.runTaskLoop(ctx, logTask, w.Every, nil, w.writeLogInTurn) })
		loops.Go(func() { w.runTaskLoop(ctx, stateTask, w.slowInterval(), w.wakeState, w.writeStateInTurn) })
		loops.Go(func() { w.runTaskLoop(ctx, pictureTask, w.Every, nil, w.writePictures) })
		loops.Go(func() { w.runTaskLoop(ctx, backlogTask, w.slowInterval(), nil, w.writeBacklog) })
		loops.Go(func() { w.runTaskLoop(ctx, heartbeatTask, w.Every, nil, w.writeHeartbeat) })
		loops.Go(func() { w.runTaskLoop(ctx, upkeepTask, w.slowInterval(), nil, w.runMaintenance) })
		loops.Go(func() { w.runTaskLoop(ctx, standbyTask, w.Every, nil, w.readStandbys) })
		loops.Go(func() { w.runTaskLoop(ctx, drillTask, w.slowInterval(), nil, w.runDrillIfDue) })
		loops.Go(func() { w.watchForRollback(ctx) })
		loops.Go(func() { w.serveRequests(ctx) })
		loops.Wait()
		w.uploads.wait()
	}()
}

// runTaskLoop runs a task periodically and when woken. It retries a failed task after Config.Every.
func (w *writer) runTaskLoop(ctx context.Context, t writerTask, every time.Duration, wake <-chan struct{}, do func(context.Context, *writableArchive) error) {
	for ctx.Err() == nil {
		next := time.NewTimer(every)
		if err := w.runTask(ctx, t, do); err != nil && t != stateTask { // a copy of the state is too costly to retry that often
			next.Reset(w.Every)
		}
		select {
		case <-ctx.Done():
		case <-wake:
		case <-next.C:
		}
		next.Stop()
	}
}

// runTask opens the archive, runs a task once, and keeps its outcome for the status.
func (w *writer) runTask(ctx context.Context, t writerTask, do func(context.Context, *writableArchive) error) error {
	if err := w.checkNotRolledBack(); err != nil { // both backups stay as they are until an administrator has chosen
		w.mu.Lock()
		defer w.mu.Unlock()
		w.problems = [numTasks]string{logTask: "the cluster was rolled back, and has stopped serving"}
		return err
	}
	o, err := w.open(ctx)
	if err == nil {
		err = do(ctx, o)
	}
	if ctx.Err() != nil || errors.Is(err, keys.ErrSealed) || errors.Is(err, errReplaced) {
		return err
	}
	if err != nil && t == logTask {
		w.correctLag()
	}
	if w.recordTaskResult(t, err) {
		e := &command.Event{Action: string(audit.BackupFail), Result: string(audit.Failed), Reason: failureReason(err)}
		if err := w.recordEvent(ctx, e); err != nil {
			w.Log.Warn("the backup's failure could not be recorded in the audit log", "error", err)
		}
	}
	return err
}

// recordTaskResult logs a task's error once, and reports whether the backup has just begun to fail: a
// writerTask has failed twice in a row, and no other is failing. That is reported once a minute at most.
func (w *writer) recordTaskResult(t writerTask, err error) (begun bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		w.problems[t], w.failures[t] = "", 0
		return false
	}
	if w.failures[t] == 0 && w.problems[logTask] != err.Error() {
		w.Log.Error("the backup has a problem", "target", w.identity.Target, "error", err)
	}
	failing := false
	for _, n := range w.failures[:drillTask] {
		failing = failing || n >= 2
	}
	w.problems[t] = err.Error()
	w.failures[t]++
	if failing || t == drillTask || w.failures[t] != 2 || time.Since(w.failRecord) < w.slowInterval() { // a drill has its own event
		return false
	}
	w.failRecord = time.Now()
	return true
}

// recordTimeout bounds how long a task waits for the cluster to commit an event.
const recordTimeout = 10 * time.Second

// recordEvent puts an event about this backup into the system's audit log.
func (w *writer) recordEvent(ctx context.Context, e *command.Event) error {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	if e.Facts == nil {
		e.Facts = map[string]string{}
	}
	e.ObjectType, e.Facts["backup"] = "backup", slotName(w.slot)
	return w.Record(ctx, access.Caller{}, e)
}

func slotName(slot int) string { return [...]string{"first", "second"}[slot] }

// errReplaced ends a task whose backup has just been moved or disabled.
var errReplaced = errors.New("the backup has been replaced")

// writableArchive is an open archive that this cluster may write to.
type writableArchive struct {
	*backup.Archive
	keys   *backup.KeyArchive
	ring   backup.Target // the key target
	branch uint64
}

// backupRow returns the backup's current row in the state. Error: errReplaced.
func (w *writer) backupRow() (*command.Backup, error) {
	both, err := w.backups()
	if err != nil {
		return nil, err
	}
	if backupIDOf(both[w.slot]) != w.identity {
		return nil, errReplaced
	}
	return both[w.slot], nil
}

// recipient returns the public key of the current recovery secret. It is read for each use, because the
// secret may be changed while a task runs.
func (w *writer) recipient() (backup.Recipient, error) {
	row, err := w.backupRow()
	if err != nil {
		return backup.Recipient{}, err
	}
	return recipientOf(row), nil
}

// open reopens the archive for each task, because it may have vanished or been taken over.
func (w *writer) open(ctx context.Context) (*writableArchive, error) {
	row, err := w.backupRow()
	if err != nil {
		return nil, err
	}
	data, ring, err := w.openTargets(row)
	if err != nil {
		return nil, err
	}
	o := &writableArchive{ring: ring}
	if o.Archive, err = w.openData(ctx, row, data); err != nil {
		return nil, err
	}
	if o.keys, err = backup.OpenKeys(ctx, ring); err != nil {
		return nil, fmt.Errorf("%s: %w", row.Keys, err)
	}
	if o.keys.Cluster != w.Cluster {
		return nil, fmt.Errorf("%s: %w", row.Keys, backup.ErrCluster)
	}
	if o.branch, err = w.epoch(); err != nil {
		return nil, err
	}
	return o, w.claimBranch(ctx, o)
}

// openTargets opens the row's targets. It caches them to reuse their connections.
func (w *writer) openTargets(row *command.Backup) (data, ring backup.Target, err error) {
	t, err := readTargets(w.Keys, row)
	if err != nil {
		return nil, nil, err
	}
	w.targetsMu.Lock()
	defer w.targetsMu.Unlock()
	if w.targets == t {
		return w.data, w.ring, nil
	}
	if data, ring, err = t.Open(w.Node); err != nil {
		return nil, nil, err
	}
	if err := errors.Join(data.Clean(), ring.Clean()); err != nil {
		return nil, nil, err
	}
	w.targets, w.data, w.ring = t, data, ring
	return data, ring, nil
}

func (c *Config) epoch() (uint64, error) { return epochOf(c.State) }

func epochOf(s *state.State) (uint64, error) {
	return state.Read(s, func(v *state.View) (uint64, error) { return max(1, v.Epoch()), nil })
}

// claimBranch begins the branch of this epoch unless it exists, and returns backup.ErrBranch if it
// is superseded or another cluster's. A restored and a recovered cluster can reach the same epoch;
// the first event of their system logs tells them apart.
func (c *Config) claimBranch(ctx context.Context, o *writableArchive) error {
	first, err := c.State.Log(audit.System).Hash(0)
	if err != nil {
		return err
	}
	newest, err := o.LatestBranch(ctx)
	if err != nil {
		return err
	}
	if newest > o.branch {
		return backup.ErrBranch
	}
	if newest < o.branch {
		if err := o.CreateBranch(ctx, o.branch, first.String()); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	owner, err := o.BranchOwner(ctx, o.branch)
	if err == nil && owner != first.String() {
		err = backup.ErrBranch
	}
	return err
}

// isMyTurn reports whether the backup lags enough for this node to write. Each node waits for the nodes
// ranked before it.
func (w *writer) isMyTurn(wait time.Duration) bool {
	place := w.writerRank()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lag() >= time.Duration(place)*wait
}

// requestBackup starts a backup on this node, even if another node normally writes it. The returned channel
// is closed when the backup finishes. Status reports any error.
func (w *writer) requestBackup(newCopy bool) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.request == nil {
		w.request = make(chan struct{})
	}
	w.wantCopy, w.wantDrill = w.wantCopy || newCopy, true
	trySignal(w.requested)
	return w.request
}

func (w *writer) serveRequests(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.requested:
		}
		w.mu.Lock()
		done := w.request
		w.request, w.serving, w.lastScan = nil, done != nil, time.Time{}
		if done != nil { // the status must not report errors from before the request
			w.problems = [numTasks]string{}
		}
		w.mu.Unlock()
		if done == nil {
			continue
		}
		// Write the log first, because the pictures of a new backup can take hours.
		_ = w.runTask(ctx, logTask, w.writeLog)
		_ = w.runTask(ctx, stateTask, w.writeState)
		_ = w.runTask(ctx, pictureTask, w.writePictures)
		_ = w.runTask(ctx, backlogTask, w.writeBacklog)
		_ = w.runTask(ctx, logTask, w.writeLog)
		w.mu.Lock()
		w.serving = false
		w.mu.Unlock()
		close(done)
	}
}
