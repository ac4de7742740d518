package offline

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// drillSampleSize is how many pictures a drill samples: enough to show that the keys decrypt them.
const drillSampleSize = 16

// DrillResult is the result of a restore drill.
type DrillResult struct {
	Cluster string    `json:"cluster"`
	Index   uint64    `json:"index"`
	Until   time.Time `json:"until"` // when the newest entry was proposed
	Hash    string    `json:"state_hash"`
	// Logs counts the audit logs that extend their signed checkpoints. Proved counts those signed by a
	// current key; the signature of a retired key can no longer be verified.
	Logs     int `json:"audit_logs"`
	Proved   int `json:"audit_logs_signed"`
	Pictures int `json:"pictures_opened"`
	// Waiting counts the pictures that are too recent to be in the backup yet.
	Waiting int `json:"pictures_waiting"`
	// TenantKeys lists the keys in the HSM that a restore needs too. They were not tested.
	TenantKeys []TenantKey `json:"tenant_keys,omitempty"`
	// NotNoted is the reason why the drill could not be recorded in the backup, which may be read-only.
	NotNoted string `json:"not_noted,omitempty"`
}

// Drill restores the newest state of a backup into a scratch folder, which must be new or empty and is
// emptied afterwards. It checks that all pictures are present and decrypts a sample. If the backup is
// writable, it records the success there for the cluster to see.
func Drill(ctx context.Context, from Source, scratch string, now time.Time) (*DrillResult, error) {
	o, err := from.open(ctx)
	if err != nil {
		return nil, err
	}
	if err := requireEmptyDir(scratch, "a drill needs a new or empty folder"); err != nil {
		return nil, err
	}
	if err := disk.MkdirAll(scratch); err != nil {
		return nil, err
	}
	out, err := o.trialRestore(ctx, scratch, archiver.MaxPictureLag, now)
	if err != nil {
		return nil, err
	}
	if err := o.archive.RecordDrill(ctx, now); err != nil {
		out.NotNoted = err.Error()
	}
	return out, nil
}

// VerifyResult describes a backup that VerifyBackup found restorable.
type VerifyResult struct {
	backup.PieceCounts
	Index uint64    `json:"index"` // newest entry that a restore recovers
	Until time.Time `json:"until"` // when it was proposed
	// TenantKeys lists the keys in the HSM that a restore needs too. They were not tested.
	TenantKeys []TenantKey `json:"tenant_keys,omitempty"`
}

// VerifyBackup checks that a restore succeeds and includes every record and picture up to the returned point.
// It restores a copy into a temporary folder below scratch, and reads every piece.
func VerifyBackup(ctx context.Context, from Source, scratch string, now time.Time) (*VerifyResult, error) {
	o, err := from.open(ctx)
	if err != nil {
		return nil, err
	}
	d, err := o.trialRestore(ctx, scratch, 0, now)
	if err != nil {
		return nil, err
	}
	counted, err := o.archive.VerifyPieces(ctx)
	if err == nil {
		err = o.archive.VerifyNewestState(ctx, o.branch, cmp.Or(scratch, "."))
	}
	if err != nil {
		return nil, fmt.Errorf("%w. If there is no other copy, delete the file and run 'gatehouse backup now', which writes again what the cluster still has",
			err)
	}
	return &VerifyResult{counted, d.Index, d.Until, d.TenantKeys}, nil
}

// trialRestore runs every step of a restore except the takeover, in a temporary folder below scratch.
// Pictures that are younger than grace may be missing.
func (o *openedBackup) trialRestore(ctx context.Context, scratch string, grace time.Duration, now time.Time) (out *DrillResult, err error) {
	if scratch, err = filepath.Abs(scratch); err != nil {
		return nil, err
	}
	if err := errors.Join(o.checkSpace(ctx, scratch, 1), datadir.Harden()); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(scratch, "gatehouse-")
	if err != nil {
		return nil, fmt.Errorf("the temporary folder cannot be created: give an existing, writable folder with --scratch: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	r := RestoreOptions{Data: dir, SealFile: filepath.Join(dir, "key"), Copy: true}
	s, err := o.rebuildState(ctx, r.Data, keys.KeyFile{Path: r.SealFile})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	out = o.drillResult(s)
	if out.TenantKeys, err = s.tenantKeys(); err != nil {
		return nil, err
	}
	if out.Waiting, err = o.requirePictures(ctx, s, grace); err != nil {
		return nil, err
	}
	if err := o.verifyPacks(ctx, dir, s, grace); err != nil {
		return nil, err
	}
	if err := o.samplePictures(ctx, dir, s, out); err != nil {
		return nil, err
	}
	return out, r.createCluster(ctx, o, s, &RestoreResult{Cluster: out.Cluster, Index: s.index, Until: s.until}, now)
}

func (o *openedBackup) drillResult(s *rebuiltState) *DrillResult {
	_, hash := s.Applied()
	return &DrillResult{Cluster: o.archive.Cluster, Index: s.index, Until: s.until, Hash: hex.EncodeToString(hash[:]), Logs: s.logs, Proved: s.proved}
}

// requirePictures returns backup.ErrMissing if the backup lacks pictures that the state references. Pictures
// younger than grace are counted instead.
func (o *openedBackup) requirePictures(ctx context.Context, s *rebuiltState, grace time.Duration) (young int, err error) {
	missing, example := 0, ""
	err = o.forEachMissingPicture(ctx, s, func(name string) error {
		of, e, err := s.findEvidence(name)
		if grace > 0 && e != nil && s.until.Sub(time.Unix(0, e.AddedNs)) < grace {
			young++
		} else if missing++; example == "" {
			if example = name; of != nil {
				example += " of session " + of.Id
			}
		}
		return err
	})
	if err == nil && missing > 0 {
		err = fmt.Errorf(
			"%w: %d pictures that its records reference, such as %s. If the cluster runs, 'gatehouse backup status' shows whether it is still writing them, "+
				"and 'gatehouse backup now' writes them again", backup.ErrMissing, missing, example)
	}
	return young, err
}

// NodeDrill runs the node's weekly restore test. It uses the keys in memory, so only an operator's drill can
// prove that the recovery secret works. It leaves missing pictures to the archiver, which counts and writes
// them.
func NodeDrill(ctx context.Context, own *keys.Store, a *backup.Archive, k *backup.KeyArchive, branch uint64, dir string) (facts map[string]string, err error) {
	o := &openedBackup{Source: Source{Progress: func(string, int, int) {}}, archive: a, keys: k, branch: branch, nodeKeys: own}
	s, err := o.rebuildState(ctx, dir, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	d := o.drillResult(s)
	if err := o.samplePictures(ctx, dir, s, d); err != nil {
		return nil, err
	}
	return map[string]string{"index": fmt.Sprint(d.Index), "state_hash": d.Hash, "audit_logs": fmt.Sprint(d.Logs), "pictures": fmt.Sprint(d.Pictures)}, nil
}

// samplePictures decrypts some random pictures with the restored keys. It skips those that are missing.
func (o *openedBackup) samplePictures(ctx context.Context, dir string, s *rebuiltState, out *DrillResult) error {
	blobs, err := blob.Open(dir, blob.Config{})
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for range drillSampleSize {
		var from [32]byte
		if _, err := rand.Read(from[:]); err != nil {
			return err
		}
		names, err := s.BlobNames(hex.EncodeToString(from[:]), 1)
		if err == nil && len(names) == 0 { // past the last name: wrap around
			names, err = s.BlobNames("", 1)
		}
		if err != nil {
			return err
		}
		if len(names) == 0 || seen[names[0]] {
			continue
		}
		seen[names[0]] = true
		of, e, err := s.findEvidence(names[0])
		if err != nil {
			return err
		}
		if e == nil { // belongs to a case and has since been replaced
			continue
		}
		switch err := o.verifyPicture(ctx, blobs, s, of, e); {
		case errors.Is(err, backup.ErrMissing):
		case err != nil:
			return fmt.Errorf("picture %s: %w", e.Blob, err)
		default:
			out.Pictures++
		}
	}
	return nil
}

// findEvidence returns the session that owns a blob, and the evidence record for the blob. The record is nil
// if the blob is no longer evidence.
func (r *rebuiltState) findEvidence(name string) (of *command.Session, e *command.Evidence, err error) {
	of, err = state.Read(r.State, func(v *state.View) (*command.Session, error) { return v.BlobOwner(name) })
	if errors.Is(err, state.ErrNotFound) { // a file of a screening list or a model pack
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if i := slices.IndexFunc(of.Evidence, func(e *command.Evidence) bool { return e.Blob == name }); i >= 0 {
		e = of.Evidence[i]
	}
	return of, e, nil
}

func (o *openedBackup) verifyPicture(ctx context.Context, blobs *blob.Store, s *rebuiltState, of *command.Session, e *command.Evidence) error {
	if err := o.archive.ReadPicture(ctx, e.Blob, func(f backup.File) error { return blobs.Import(ctx, e.Blob, f, f.Size) }); err != nil {
		return err
	}
	var person *command.Subject
	var tenant *command.Tenant
	err := s.View(func(v *state.View) (err error) {
		if person, err = v.Subject(of.Tenant, of.Subject); err != nil {
			return err
		}
		tenant, err = v.Tenant(of.Tenant)
		return err
	})
	if err != nil {
		return err
	}
	t, err := s.keys.Tenant(tenant.Id, tenant.Key)
	if err != nil {
		return err
	}
	if t.Locked() { // a drill has no tenant's key in the HSM; the import has checked the picture's hash
		_, err := t.RestrictedSubject(person.Id, person.Key)
		return err
	}
	u, err := t.Subject(person.Id, person.Key)
	if err != nil {
		return err
	}
	r, err := blobs.Open(ctx, u, records.BlobHeader(of, e), e.Blob)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, r)
	return errors.Join(err, r.Close())
}
