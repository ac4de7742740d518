package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/health"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

const (
	// followEvery is how often a standby looks for new pieces: five times for each piece that a cluster writes.
	followEvery = 2 * time.Second
	// targetTimeout is how long one call to the backup may take before the target counts as hanging.
	targetTimeout = 15 * time.Second
	// reportRounds and slowRounds are the intervals of a standby's slower work, in rounds: ten seconds and a minute.
	reportRounds, slowRounds = 5, 30
)

// StandbyConfig holds the settings of a standby.
type StandbyConfig struct {
	Data     string
	SealFile string // where the key file was moved to; empty: where it was
	HSM      hsm.Config
	Reserve  uint64 // free bytes that pictures leave on the disk
	Damage   error  // if set, the state is rebuilt: an earlier Run has found it damaged
	// Every, Timeout and Watch default to followEvery, targetTimeout and backup.WatchTime.
	Every, Timeout, Watch time.Duration
	Log                   *slog.Logger
	Now                   func() time.Time
}

// Standby is a restore that never ends: it keeps a directory up to date with a backup that a cluster still
// writes, until two people promote it. It is safe for concurrent use.
type Standby struct {
	StandbyConfig
	lock   io.Closer
	keys   *keys.Store
	sealer *Sealer
	state  *state.State
	blobs  *blob.Store

	// work is held for a round of following, and for a promotion. It guards the fields up to mu.
	work     sync.Mutex
	file     *standbyFile
	source   *standbySource
	backup   *openedBackup
	follower follower

	pictures       standbyPictures
	stopBackground func()     // returns when the pictures and the report are no longer written
	ended          chan error // the outcome of a promotion that has passed the point of no return

	mu        sync.Mutex
	progress  standbyProgress
	approvals []approval
	hsmErr    error // of the last round of runHSM
}

// OpenStandby opens and unseals the directory of a standby. It reads the backup only if its state is damaged.
func OpenStandby(ctx context.Context, c StandbyConfig) (_ *Standby, err error) {
	c.Every, c.Timeout, c.Watch = cmp.Or(c.Every, followEvery), cmp.Or(c.Timeout, targetTimeout), cmp.Or(c.Watch, backup.WatchTime)
	s := &Standby{StandbyConfig: c, ended: make(chan error, 1), stopBackground: func() {}}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if err := s.openDir(ctx); err != nil {
		return nil, err
	}
	if s.source, err = s.file.openSource(s.keys); err != nil {
		return nil, err
	}
	if s.backup, err = s.source.open(s.file, &s.StandbyConfig); err != nil {
		return nil, err
	}
	if err := s.openState(ctx); err != nil {
		return nil, err
	}
	if s.blobs, err = blob.Open(s.Data, blob.Config{ReserveBytes: c.Reserve}); err != nil {
		return nil, err
	}
	if _, err := s.blobs.Clean(); err != nil {
		return nil, err
	}
	now := s.Now()
	s.pictures.init()
	s.progress = standbyProgress{activeAt: now, advancedAt: now}
	s.progress.ID, s.progress.Name = s.file.ID, s.file.Name
	return s, s.notePosition()
}

// openDir locks the directory, and opens its keys.
func (s *Standby) openDir(ctx context.Context) (err error) {
	if s.Data, err = filepath.Abs(s.Data); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(s.Data, datadir.RestoreMarker)); err == nil {
		return fmt.Errorf("%w: 'gatehouse standby init' was interrupted in %s: run it again", datadir.ErrData, s.Data)
	}
	if s.file, err = readStandbyFile(s.Data); err != nil {
		return err
	}
	if s.lock, err = disk.Lock(filepath.Join(s.Data, "lock")); err != nil {
		return err
	}
	if err := removeIfExists(filepath.Join(s.Data, nextStateFile)); err != nil { // no erasure would reach what a crash has left
		return err
	}
	if err := datadir.Harden(); err != nil { // must run before any key is in memory
		return err
	}
	if err := datadir.MarkMember(s.Data, cmp.Or(s.SealFile, s.file.SealFile), s.file.Cluster); err != nil {
		s.Log.Warn("if this server loses its data directory, it will found a new cluster", "error", err)
	}
	if s.keys, err = keys.Open(s.Data, s.file.Cluster); err != nil {
		return err
	}
	if err := s.unseal(ctx); err != nil {
		return fmt.Errorf("the standby cannot be unsealed: %w", err)
	}
	return nil
}

// Run follows the backup until ctx ends or the standby is promoted. It returns the promotion's result, or nil.
// The directory is a node's once it has returned a result and the standby is closed. An error is fatal, and is
// never caused by the backup being damaged or unreachable.
func (s *Standby) Run(ctx context.Context) (*PromotionResult, error) {
	if s.file.Promotion != nil {
		s.Log.Warn("completing the promotion that was interrupted")
		return s.completePromotion(ctx)
	}
	background, cancel := context.WithCancel(ctx)
	var loops sync.WaitGroup
	s.stopBackground = func() { cancel(); loops.Wait() }
	defer s.stopBackground()
	loops.Go(func() { s.runPictures(background) })
	loops.Go(func() { s.runReports(background) })
	loops.Go(func() { s.runHSM(background) })
	inspector := health.Inspector{State: s.state, Started: func() bool { return true }, Log: s.Log}
	loops.Go(func() { _ = inspector.Run(background) }) // damage fails the state, and so the next round
	control, err := s.serveControl(ctx)
	if err != nil {
		return nil, err
	}
	defer control.stop()
	for {
		if err := s.runRound(ctx); err != nil {
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, nil
		case err := <-s.ended:
			if err != nil {
				return nil, err
			}
			return ReadPromotion(s.Data)
		case <-time.After(s.Every):
		}
	}
}

// runRound follows the backup once, and returns an error only if the state has failed.
func (s *Standby) runRound(ctx context.Context) error {
	s.work.Lock()
	defer s.work.Unlock()
	if s.file.Promotion != nil {
		return nil
	}
	problem := s.catchUp(ctx, false)
	if errors.Is(problem, disk.ErrSync) || errors.Is(problem, blob.ErrSync) {
		return problem
	}
	return s.state.Commit()
}

// Close releases the directory.
func (s *Standby) Close() error {
	var errs []error
	if s.state != nil {
		errs = append(errs, s.state.Close())
	}
	if s.keys != nil {
		s.keys.Seal()
	}
	if s.sealer != nil {
		errs = append(errs, s.sealer.Close())
	}
	if s.lock != nil {
		errs = append(errs, s.lock.Close())
	}
	return errors.Join(errs...)
}

func removeIfExists(path string) error { return ignoreError(os.Remove(path), fs.ErrNotExist) }
