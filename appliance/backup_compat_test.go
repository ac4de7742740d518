package appliance_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/offline"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// releasedBackup is testdata/backup-0.3.0.tar.gz, which the program of 0.3.0 wrote: a backup (data, keys),
// its stopped node (node, node.seal), and a manifest. The only copy of the state ends with entry 9. Entries 10
// to 17 add the people "kept", "held" and "erased", each with picture.jpg, and a hold. After Until, entry 18
// erases a person and entry 19 adds "late". The node knows the backup as /tmp/gatehouse-backup.
type releasedBackup struct {
	Secret, Admin, Operator string
	Until                   time.Time
	People                  map[string]struct{ Session, Subject string }

	dir     string
	source  offline.Source
	model   *backupModel
	version uint64 // the command version at the backup's end
}

func unpackReleasedBackup(t *testing.T) *releasedBackup {
	t.Helper()
	b := &releasedBackup{dir: t.TempDir(), version: 4}
	out, err := exec.Command("tar", "xzf", "testdata/backup-0.3.0.tar.gz", "--no-same-owner", "-C", b.dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	manifest, err1 := os.ReadFile(filepath.Join(b.dir, "manifest.json"))
	picture, err2 := os.ReadFile(filepath.Join(b.dir, "picture.jpg"))
	require.NoError(t, errors.Join(err1, err2, json.Unmarshal(manifest, b)))
	b.source = offline.Source{Target: filepath.Join(b.dir, "data"), Keys: filepath.Join(b.dir, "keys"), Secret: b.Secret}
	b.model = &backupModel{tenant: "ten_06hb3rm9nprj32is2pd5ui48c8"}
	for name, p := range b.People {
		person := modelPerson{session: p.Session, subject: p.Subject, picture: picture, created: logSpan{9, 17}, uploaded: logSpan{9, 17}}
		switch name {
		case "erased":
			person.erased = logSpan{9, 17} // a restore to an earlier time keeps the erasure
		case "late":
			person.created, person.uploaded = logSpan{18, 19}, logSpan{}
		}
		b.model.people = append(b.model.people, person)
	}
	return b
}

// restore restores the backup, and compares the result with the model.
func (b *releasedBackup) restore(t *testing.T, r offline.RestoreOptions) *offline.RestoreResult {
	t.Helper()
	r.Source, r.Data = b.source, filepath.Join(t.TempDir(), "data")
	out, err := offline.Restore(t.Context(), r, b.Until.Add(time.Minute))
	require.NoError(t, err)
	assert.Zero(t, out.MissingPictures, "Restore.MissingPictures")
	assert.Nil(t, out.Loss, "Restore.Loss")
	assert.Empty(t, out.ReadOnly, "Restore.ReadOnly")
	err = errors.Join(b.model.compare(t, b.source, out, out.Index), inspectRestored(t, b.source, out, func(_ *restoredData, v *state.View) error {
		holds, err := v.Holds(b.model.tenant, "", 2)
		assert.Len(t, holds, 1, "holds")
		assert.Equal(t, b.version, v.Version(), "Version")
		return err
	}))
	require.NoError(t, err)
	return out
}

// start runs a node at the time when the backup was written, so that its sessions have not expired. It takes the node through the
// maintenance window.
func (b *releasedBackup) start(t *testing.T, data string) *appliancetest.Node {
	n := appliancetest.Open(t, appliancetest.Config(frequentBackups), func(n *appliancetest.Node) { n.Clock.Advance(time.Until(b.Until) + 2*time.Minute) },
		appliancetest.Config(func(c *appliance.Config) { c.Data, c.SealFile = data, data+".seal" }))
	admin, operator := n.As(b.Admin), n.As(b.Operator)
	testwait.Until(t, func() bool { return admin.Do(t, "GET", "/v1/cluster", nil).Status == 200 }, n.Log)
	operator.Do(t, "GET", "/v1/sessions", nil).Want(t, 503)

	testwait.Until(t, func() bool { return admin.Do(t, "POST", "/v1/cluster/finalise", nil).Status == 200 }, n.Log)
	testwait.Until(t, func() bool { return operator.Do(t, "GET", "/v1/sessions", nil).Status == 200 }, n.Log)
	b.version = 8
	return n
}

// requireBackupContinues checks that a node adds a person to the backup, and that the result verifies and restores.
func (b *releasedBackup) requireBackupContinues(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	operator, before := n.As(b.Operator), n.Appliance().Applied()
	a := operator.Do(t, "GET", "/v1/sessions/"+operator.Create(t), nil).Want(t, 200)
	p := modelPerson{session: a.Text(t, "id"), subject: a.Text(t, "subject"), picture: b.model.people[0].picture}
	operator.Put(t, p.session, "document_front", p.picture).Want(t, 200)
	p.created = logSpan{before, n.Appliance().Applied()}
	p.uploaded = p.created
	b.model.people = append(b.model.people, p)
	testwait.Until(t, func() bool {
		s := n.Appliance().Backup()
		return s.Index >= p.created.after && s.Compared && s.Missing == 0 && s.PicturesLag == 0
	}, n.Log)
	v, err := offline.VerifyBackup(t.Context(), b.source, t.TempDir(), n.Clock.Now())
	require.NoError(t, err)
	require.GreaterOrEqual(t, v.Index, p.created.after, "Index")
	b.restore(t, offline.RestoreOptions{Copy: true})
}

func TestBackupOfTheRelease(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	t.Run("verifies and restores", func(t *testing.T) {
		b := unpackReleasedBackup(t)
		v, err := offline.VerifyBackup(t.Context(), b.source, t.TempDir(), time.Now())
		require.NoError(t, err)
		require.EqualValues(t, 19, v.Index, "Index")
		require.Equal(t, 3, v.Pictures, "Pictures")
		if out := b.restore(t, offline.RestoreOptions{Copy: true}); out.Index != 19 {
			t.Errorf("copy: %+v", out)
		}
		if out := b.restore(t, offline.RestoreOptions{Copy: true, Until: b.Until}); out.Index != 17 {
			t.Errorf("until: %+v", out)
		}
	})
	t.Run("the restored node continues it", func(t *testing.T) {
		b := unpackReleasedBackup(t)
		n := b.start(t, b.restore(t, offline.RestoreOptions{ClusterIsGone: true}).Data)
		b.requireBackupContinues(t, n)
		b.assertReports(t, n)
	})
	t.Run("the upgraded node continues it", func(t *testing.T) {
		b := unpackReleasedBackup(t)
		n := b.start(t, filepath.Join(b.dir, "node"))
		folders := map[string]string{"target": b.source.Target, "keys_target": b.source.Keys, "secret": b.Secret} // they were unpacked elsewhere
		n.As(b.Admin).Do(t, "PUT", "/v1/backup", appliancetest.JSON(folders)).Want(t, 200)
		b.requireBackupContinues(t, n)
	})
}
