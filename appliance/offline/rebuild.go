package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
)

// Source identifies a backup to read, with its credentials and recovery secret.
type Source struct {
	Target, Keys       string             // folders or object stores
	Access, KeysAccess backup.Credentials // credentials for object stores
	Authority          string             // CA of the object stores, in PEM
	AllowTLS12         bool               // for object stores
	Secret             string
	// AcceptLoss reads up to the last good piece, instead of refusing a backup that lacks newer ones.
	AcceptLoss bool
	// Progress, if not nil, is called with the progress of each stage.
	Progress func(stage string, done, total int)
}

func (s Source) targets() archiver.Targets {
	return archiver.Targets{
		Data: backup.Location{Address: s.Target, Access: s.Access, Authority: s.Authority, AllowTLS12: s.AllowTLS12},
		Keys: backup.Location{Address: s.Keys, Access: s.KeysAccess, Authority: s.Authority, AllowTLS12: s.AllowTLS12},
	}
}

// offlineWriterName returns the writer name for an offline command. It includes the user ID, so that each user
// writes to a separate folder.
func offlineWriterName() string { return fmt.Sprint("offline-", os.Geteuid()) }

// openedBackup is a Source whose targets have been opened and unlocked.
type openedBackup struct {
	Source
	secret        *backup.Secret
	secretChanged bool // the secret is not the archive's original one
	data, ring    backup.Target
	archive       *backup.Archive
	keys          *backup.KeyArchive
	branch, begun uint64
	nodeKeys      *keys.Store // key store of a node that drills its own backup; if nil, the keys are restored with the secret
}

// unlock checks the secret, the format, and that both targets belong to the same cluster. It writes nothing.
func (s Source) unlock(ctx context.Context) (*openedBackup, error) {
	if s.Progress == nil {
		s.Progress = func(string, int, int) {}
	}
	o := &openedBackup{Source: s}
	var err error
	if o.secret, err = backup.ParseSecret(s.Secret); err != nil {
		return nil, err
	}
	if o.data, o.ring, err = s.targets().Open(offlineWriterName()); err != nil {
		return nil, err
	}
	if err := backup.CheckSameCluster(ctx, o.data, o.ring); err != nil {
		return nil, err
	}
	if o.archive, o.secretChanged, err = backup.Unlock(ctx, o.data, o.secret); err != nil {
		return nil, fmt.Errorf("%s: %w", s.Target, err)
	}
	o.archive.Progress = s.Progress
	if o.keys, err = backup.OpenKeys(ctx, o.ring); err != nil {
		return nil, fmt.Errorf("%s: %w", s.Keys, err)
	}
	return o, o.keys.CheckSecret(ctx, o.secret)
}

// open unlocks a backup and finds its newest branch.
func (s Source) open(ctx context.Context) (*openedBackup, error) {
	o, err := s.unlock(ctx)
	if err != nil {
		return nil, err
	}
	if o.branch, o.begun, err = o.archive.LatestRestorableBranch(ctx); err == nil && !s.AcceptLoss {
		err = withAcceptLossHint(o.keys.CheckEndMarker(ctx, o.archive))
	}
	return o, err
}

// withAcceptLossHint adds advice on --accept-loss to an error about a piece of the archive.
func withAcceptLossHint(err error) error {
	if errors.Is(err, backup.ErrTruncated) || errors.Is(err, backup.ErrDamaged) || errors.Is(err, backup.ErrMissing) || errors.Is(err, backup.ErrStaleKeys) {
		return fmt.Errorf("%w. Without another copy, 'gatehouse restore --accept-loss' stops at the last good piece", err)
	}
	return err
}

// checkSpace returns an error unless dir has space for the given number of copies of the state. Pictures are
// not counted, because their size is unknown until they are read.
func (o *openedBackup) checkSpace(ctx context.Context, dir string, copies int64) error {
	size, err := o.archive.StateSize(ctx, o.branch)
	if err != nil {
		return err
	}
	size *= copies
	for ; ; dir = filepath.Dir(dir) { // find the nearest existing parent
		free, _, err := disk.FreeSpace(dir)
		if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
			continue
		}
		if err == nil && free < uint64(size) {
			err = fmt.Errorf("%w: the state alone needs %d MiB, and %s has %d MiB free: free some space", datadir.ErrData, size>>20, dir, free>>20)
		}
		return err
	}
}

// rebuiltState is a state rebuilt from a backup, with the keys that decrypt it.
type rebuiltState struct {
	*state.State
	keys       *keys.Store
	sharedKeys bool // the keys belong to the running node and must stay unsealed
	// index is the newest applied entry, and until is the time at which it was proposed.
	index uint64
	until time.Time
	loss  *Loss // nil if nothing was lost
	// logs counts the audit logs that extend their signed checkpoints, and proved counts those signed by a
	// current key.
	logs, proved int
}

func (r *rebuiltState) close() error {
	if r.keys != nil && !r.sharedKeys {
		r.keys.Seal()
	}
	return r.State.Close()
}

// setPosition records the index and time of the last entry applied to s.
func (r *rebuiltState) setPosition(s *state.State) error {
	r.index, _ = s.Applied()
	return s.View(func(v *state.View) error { r.until = v.WrittenUntil(time.Now()).UTC(); return nil })
}

// Loss describes the entries that a backup once had and a restore could not read.
type Loss struct {
	From   uint64    `json:"from_index"`
	To     uint64    `json:"to_index"`
	Until  time.Time `json:"until,omitzero"` // when the last of them was proposed, if that is known
	Reason string    `json:"reason"`
	// Erased are the subjects whose erasure was requested in lost entries that are still readable. They are
	// not erased again automatically: the cluster may have refused the request, for example because of a hold.
	Erased []string `json:"erased,omitempty"`
}

// describeLoss describes the entries that the backup once had after index, or returns nil if there were none.
// stopped is the error that ended the rebuild there.
func (o *openedBackup) describeLoss(ctx context.Context, index uint64, before backup.Extent, stopped error) (*Loss, error) {
	branch, noted, err := o.keys.ReadEndMarker(ctx, o.archive)
	if err != nil {
		return nil, err
	}
	if errors.Is(o.keys.CheckEndMarker(ctx, o.archive), backup.ErrTruncated) && branch >= o.branch {
		return &Loss{From: index + 1, To: noted, Reason: cmp.Or(stopped, backup.ErrTruncated).Error()}, nil
	}
	if index >= before.End {
		return nil, nil
	}
	loss := &Loss{From: index + 1, To: before.End, Reason: cmp.Or(stopped, backup.ErrMissing).Error()}
	loss.Until, err = o.archive.EndTime(ctx, before)
	return loss, err
}

// rebuildNewestState rebuilds the newest state, or with AcceptLoss the newest that can be read.
func (o *openedBackup) rebuildNewestState(ctx context.Context, file string) (*state.State, *Loss, error) {
	if !o.AcceptLoss {
		s, err := o.archive.Rebuild(ctx, o.branch, file)
		if o.nodeKeys == nil {
			err = withAcceptLossHint(err)
		}
		return s, nil, err
	}
	extent, err := o.archive.Extent(ctx, o.branch)
	if err != nil {
		return nil, nil, err
	}
	uncovered, err := o.keys.FirstEntryWithoutKeys(ctx, o.archive, o.branch)
	if err != nil {
		return nil, nil, err
	}
	s, stopped, err := o.archive.Salvage(ctx, o.branch, uncovered, file)
	if uncovered > 0 && errors.Is(err, backup.ErrTooEarly) {
		err = backup.ErrStaleKeys
	}
	if err != nil {
		return nil, nil, err
	}
	if uncovered > 0 {
		stopped = cmp.Or(stopped, backup.ErrStaleKeys)
	}
	index, _ := s.Applied()
	loss, err := o.describeLoss(ctx, index, extent, stopped)
	if err == nil && loss != nil {
		loss.Erased, err = o.findErasuresAfter(ctx, o.branch, index)
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Close())
	}
	return s, loss, nil
}

// findErasuresAfter returns the subjects whose erasure was requested in the readable entries after index.
func (o *openedBackup) findErasuresAfter(ctx context.Context, branch, index uint64) (subjects []string, err error) {
	err = o.archive.ForEachEntryAfter(ctx, branch, index, func(e state.Entry) {
		_, payload, _ := command.Decode(e.Data)
		if erase, ok := payload.(*command.EraseSubject); ok && !slices.Contains(subjects, erase.Subject) {
			subjects = append(subjects, erase.Subject)
		}
	})
	return subjects, err
}

// rebuildState writes the newest state and its keys into a folder, and checks its audit logs against
// their signed checkpoints.
func (o *openedBackup) rebuildState(ctx context.Context, dir string, slot keys.Method) (r *rebuiltState, err error) {
	s, loss, err := o.rebuildNewestState(ctx, filepath.Join(dir, "state.db"))
	if err != nil {
		return nil, err
	}
	r = &rebuiltState{State: s, loss: loss}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.close())
		}
	}()
	if err := r.setPosition(s); err != nil {
		return r, err
	}
	var ring *command.Ring
	err = s.View(func(v *state.View) (err error) {
		f, err := v.BootstrapRecord()
		if err != nil {
			return err
		}
		if f.Cluster != o.archive.Cluster {
			return fmt.Errorf("%w: the backed-up state belongs to cluster %s", backup.ErrCluster, f.Cluster)
		}
		if active := v.Version(); active > command.Version {
			return fmt.Errorf("%w: the backup uses version %d of the commands, this program supports up to %d: restore with %s",
				command.ErrUnknown, active, command.Version, membership.RequiredRelease(v, active))
		}
		if v.Version() < uint64(minVersion(slot)) {
			return errors.New("the backup is too old for an HSM slot: restore with a key file, and finalise the upgrade first")
		}
		ring, err = v.KeyRing()
		return ignoreError(err, state.ErrNotFound)
	})
	if err != nil {
		return r, err
	}
	if err := r.refuseTenantKey(slot); err != nil {
		return r, err
	}
	if o.nodeKeys != nil {
		r.keys, r.sharedKeys = o.nodeKeys, true
		if ring != nil {
			err = o.keys.CheckCopyExists(ctx, [32]byte(ring.Sum))
		}
	} else {
		r.keys, err = o.restoreKeys(ctx, r, ring, dir, slot)
	}
	if err != nil {
		return r, err
	}
	return r, o.verifyLogs(ctx, r)
}

// rewindState replaces the newest state with the state at an earlier time, and returns the later changes that it
// has kept.
func (o *openedBackup) rewindState(ctx context.Context, dir string, r *rebuiltState, until time.Time) (kept []restore.Note, err error) {
	then, err := o.archive.RebuildAt(ctx, until, filepath.Join(dir, "then.db"))
	if err != nil {
		return nil, err
	}
	if err = r.setPosition(then); err == nil {
		kept, err = restore.MergeNewest(then, r.State)
	}
	if err = errors.Join(err, then.Close(), r.State.Close()); err != nil {
		return nil, err
	}
	if err := os.Rename(then.Path(), r.Path()); err != nil {
		return nil, err
	}
	s, err := state.Open(r.Path(), false)
	if err == nil {
		r.State = s
	}
	return kept, err
}

// forEachMissingPicture calls do for each picture that the state references and the backup lacks.
func (o *openedBackup) forEachMissingPicture(ctx context.Context, r *rebuiltState, do func(name string) error) error {
	if err := r.Commit(); err != nil {
		return err
	}
	m, err := r.models()
	if err != nil {
		return err
	}
	packs := state.PackBlobs(m) // restorePacks checks them
	for folder := range backup.PictureFolders {
		o.Progress("list of pictures", folder, backup.PictureFolders)
		missing, _, err := o.archive.ComparePictures(ctx, r.State, folder)
		for _, name := range missing {
			if !slices.Contains(packs, name) {
				err = cmp.Or(err, do(name))
			}
		}
		if err != nil {
			return err
		}
	}
	o.Progress("list of pictures", 1, 1)
	return nil
}

// verifyLogs checks each audit log against the checkpoint that its cluster signed.
func (o *openedBackup) verifyLogs(ctx context.Context, r *rebuiltState) error {
	signed, err := o.archive.ReadCheckpoints(ctx, o.branch, r.index)
	if err != nil && !(o.AcceptLoss && errors.Is(err, backup.ErrDamaged)) {
		return withAcceptLossHint(err)
	}
	for name, text := range signed {
		log := r.Log(name)
		h, err := log.Head()
		if err != nil {
			return err
		}
		c, err := audit.ParseCheckpoint([]byte(text))
		if err != nil {
			return fmt.Errorf("%w: the checkpoint of %s: %w", backup.ErrDamaged, h.Origin, err)
		}
		root, err := audit.Root(c.Size, log)
		if err != nil || c.Origin != h.Origin || root != c.Root {
			return fmt.Errorf("%w: the audit log %s does not extend the checkpoint that was signed at %d events: %v", backup.ErrDamaged, h.Origin, c.Size, err)
		}
		r.logs++
		known, err := loadVerifiers(r.keys, h.Origin)
		if err != nil {
			return err
		}
		if _, err := audit.VerifyCheckpoint([]byte(text), h.Origin, known); err == nil { // an error means that the key has been retired
			r.proved++
		}
	}
	return nil
}

func loadVerifiers(k *keys.Store, origin string) (note.Verifiers, error) {
	texts, err := k.Verifiers(origin)
	if err != nil {
		return nil, err
	}
	var all []note.Verifier
	for _, text := range texts {
		v, err := note.NewVerifier(text)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return note.VerifierList(all...), nil
}
