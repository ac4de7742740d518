package appliance_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"testing"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/offline"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// logSpan brackets the log entry of an acknowledged request: it lies after before, and no later than
// after. The zero value means that there was no such request.
type logSpan struct{ before, after uint64 }

func (s logSpan) isCommittedBy(index uint64) bool    { return s.after != 0 && s.after <= index }
func (s logSpan) mayBeCommittedBy(index uint64) bool { return s.after != 0 && s.before < index }

// modelPerson is what the API has acknowledged about a person with one session and one picture.
type modelPerson struct {
	session, subject          string
	picture                   []byte
	created, uploaded, erased logSpan
}

// backupModel is one history of a tenant. It is independent of the backup code.
type backupModel struct {
	tenant string
	people []modelPerson
	// tiered are the people of tierTenant, whose pictures are in the storage tier.
	tierTenant string
	tiered     []modelPerson
}

func (m *backupModel) clone() *backupModel {
	return &backupModel{m.tenant, slices.Clone(m.people), m.tierTenant, slices.Clone(m.tiered)}
}

// restoredData is a restored directory, opened beside the archive that has its pictures.
type restoredData struct {
	state   *state.State
	keys    *keys.Store
	blobs   *blob.Store
	archive *backup.Archive
}

// inspectRestored opens a restored directory for the duration of do.
func inspectRestored(t *testing.T, from offline.Source, out *offline.RestoreResult, do func(*restoredData, *state.View) error) (err error) {
	r := &restoredData{}
	secret, err1 := backup.ParseSecret(from.Secret)
	target, err2 := backup.OpenDir(from.Target, "test")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if r.archive, _, err = backup.Unlock(t.Context(), target, secret); err != nil {
		return err
	}
	if r.blobs, err = blob.Open(t.TempDir(), blob.Config{ReserveBytes: 1}); err != nil {
		return err
	}
	if r.keys, err = keys.Open(out.Data, out.Cluster); err != nil {
		return err
	}
	defer r.keys.Seal()
	if err := r.keys.UnsealFile(); err != nil {
		return err
	}
	if r.state, err = state.Open(filepath.Join(out.Data, "state.db"), false); err != nil {
		return err
	}
	return errors.Join(r.state.View(func(v *state.View) error { return do(r, v) }), r.state.Close())
}

// picture decrypts the only picture of a session with the restored keys.
func (r *restoredData) picture(t *testing.T, v *state.View, s *command.Session) ([]byte, error) {
	if len(s.Evidence) != 1 {
		return nil, fmt.Errorf("it has %d pictures", len(s.Evidence))
	}
	ctx, e := t.Context(), s.Evidence[0]
	tenant, err1 := v.Tenant(s.Tenant)
	subject, err2 := v.Subject(s.Tenant, s.Subject)
	err3 := r.archive.ReadPicture(ctx, e.Blob, func(f backup.File) error { return r.blobs.Import(ctx, e.Blob, f, f.Size) })
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	tenantKey, err := r.keys.Tenant(tenant.Id, tenant.Key)
	if err != nil {
		return nil, err
	}
	key, err := tenantKey.Subject(subject.Id, subject.Key)
	if err != nil {
		return nil, err
	}
	in, err := r.blobs.Open(ctx, key, records.BlobHeader(s, e), e.Blob)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(in)
}

// compare checks a restore against the model. The restore may go further than the entry that was
// verified, and pictures are promised only up to that.
func (m *backupModel) compare(t *testing.T, from offline.Source, out *offline.RestoreResult, verified uint64) error {
	if m.tierTenant != "" {
		if err := (&backupModel{tenant: m.tierTenant, people: m.tiered}).compare(t, from, out, verified); err != nil {
			return err
		}
	}
	return inspectRestored(t, from, out, func(r *restoredData, v *state.View) error {
		sessions, err := v.Sessions(m.tenant, "", len(m.people)+1)
		if err != nil {
			return err
		}
		for _, s := range sessions {
			if !slices.ContainsFunc(m.people, func(p modelPerson) bool { return p.session == s.Id && p.created.mayBeCommittedBy(out.Index) }) {
				return fmt.Errorf("session %s is of another history", s.Id)
			}
		}
		for _, p := range m.people {
			if err := m.comparePerson(t, r, v, p, out.Index, verified); err != nil {
				return fmt.Errorf("session %s (created %v, uploaded %v, erased %v) at entry %d: %w", p.session, p.created, p.uploaded, p.erased, out.Index, err)
			}
		}
		return nil
	})
}

func (m *backupModel) comparePerson(t *testing.T, r *restoredData, v *state.View, p modelPerson, restored, verified uint64) error {
	if !p.created.isCommittedBy(restored) {
		return nil
	}
	subject, err := v.Subject(m.tenant, p.subject)
	switch {
	case err != nil:
		return err
	case p.erased.isCommittedBy(restored) && (subject.ErasedNs == 0 || len(subject.Key) > 0):
		return errors.New("the erased person is back")
	case subject.ErasedNs != 0 && !p.erased.mayBeCommittedBy(restored):
		return errors.New("the person is erased, but not in this history")
	case subject.ErasedNs != 0:
		return nil
	}
	s, err := v.Session(m.tenant, p.session)
	if err != nil || !p.uploaded.isCommittedBy(verified) {
		return err
	}
	picture, err := r.picture(t, v, s)
	if err == nil && !bytes.Equal(picture, p.picture) {
		err = errors.New("the picture differs")
	}
	return err
}
