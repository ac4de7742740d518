package appliance_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/backup"
	"gatehouse/store/backup/s3test"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func newSecret(t *testing.T) string {
	t.Helper()
	s, err := backup.NewSecret(rand.Reader)
	require.NoError(t, err)
	return s.Text()
}

func newSource(t *testing.T) offline.Source {
	return offline.Source{Target: t.TempDir(), Keys: t.TempDir(), Secret: newSecret(t)}
}

func requestBackup(t *testing.T, admin *appliancetest.Client, s offline.Source, second bool) *appliancetest.Response {
	t.Helper()
	r := api.BackupRequest{Target: s.Target, KeysTarget: s.Keys, Secret: s.Secret, Second: &second}
	if s.Authority != "" {
		r.StoreAuthority = &s.Authority
		r.Access, r.KeysAccess = &api.StoreAccess{Key: s.Access.Key, Secret: s.Access.Secret},
			&api.StoreAccess{Key: s.KeysAccess.Key, Secret: s.KeysAccess.Secret}
	}
	return admin.Do(t, "PUT", "/v1/backup", appliancetest.JSON(r))
}

// backUpNow runs a backup and returns the status once it has ended.
func (s *backedUpNode) backUpNow(t *testing.T) (b api.Backup) {
	t.Helper()
	s.Home.Admin.Do(t, "POST", "/v1/backup/run", nil).Want(t, 200)
	testwait.Until(t, func() bool {
		b = api.Backup{}
		s.Home.Admin.Do(t, "GET", "/v1/backup", nil).Want(t, 200).JSON(t, &b)
		return b.Running == nil && (b.Second == nil || b.Second.Running == nil)
	}, s.Log)
	return b
}

// waitForEvent waits until the system's audit log has an event, and returns its reason.
func (s *backedUpNode) waitForEvent(t *testing.T, action string) (reason string) {
	t.Helper()
	testwait.Until(t, func() bool {
		for _, l := range s.Home.Admin.Leaves(t, "system") {
			if l.Action == action {
				reason = l.Reason
				return true
			}
		}
		return false
	}, func() string { return "the event " + action })
	return reason
}

func verifyBackup(t *testing.T, from offline.Source) (*offline.VerifyResult, error) {
	return offline.VerifyBackup(t.Context(), from, t.TempDir(), time.Now())
}

func mustVerify(t *testing.T, from offline.Source, pictures int) {
	t.Helper()
	v, err := verifyBackup(t, from)
	require.NoError(t, err, "%+v, want %d pictures", v, pictures)
	require.Equal(t, pictures, v.Pictures, "%+v, want %d pictures: Pictures", v, pictures)
}

// inventory describes every file and folder of a backup, to show that none has changed.
func inventory(t *testing.T, s offline.Source) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, top := range []string{s.Target, s.Keys} {
		err := filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
			if err == nil {
				all[path] = fmt.Sprint(info.Size(), info.ModTime())
			}
			return err
		})
		require.NoError(t, err)
	}
	return all
}

func TestTrialRestore(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	var heard atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { heard.Add(1) }))
	defer receiver.Close()
	n := startWithBackup(t, appliancetest.Config(allowLocalWebhooks))
	op, compliance := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	session := op.Filled(t)
	subject := op.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "subject")
	n.Home.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]string{"url": receiver.URL})).Want(t, 201)
	n.backUpNow(t)

	r := offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "trial")}
	if _, err := offline.Restore(t.Context(), r, time.Now()); !errors.Is(err, backup.ErrActiveWriter) {
		t.Fatalf("a restore beside an idle cluster: %v", err)
	}
	if left := listFiles(t, filepath.Dir(r.Data)); len(left) > 0 {
		t.Errorf("the refused restore left %q", left)
	}
	require.Nil(t, n.backUpNow(t).Error, "Error")

	var before map[string]string
	forwarded := filepath.Join(t.TempDir(), "events")
	n.Restart(t, func() {
		before, r.Copy = inventory(t, n.source), true
		_, err := offline.Restore(t.Context(), r, time.Now())
		require.NoError(t, err)
		n.Change(func(c *appliance.Config) { c.Data, c.Forward = r.Data, []string{"file://" + forwarded} })
	})
	compliance.Do(t, "GET", "/v1/sessions/"+session+"/evidence/selfie", nil, "Purpose: review").Want(t, 200)
	compliance.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=error", nil).Want(t, 200)
	b := n.Home.Admin.Do(t, "GET", "/v1/backup", nil).Want(t, 200)
	assert.Equal(t, "false", b.Text(t, "enabled"), "enabled")
	assert.Equal(t, "true", b.Text(t, "copy"), "copy")
	requestBackup(t, n.Home.Admin, n.source, false).Refused(t, "bad-value")
	n.Restart(t, nil) // a node that starts sends what is waiting
	var hooks api.Webhooks
	n.Home.Admin.Do(t, "GET", "/v1/webhooks", nil).Want(t, 200).JSON(t, &hooks)
	assert.NotZero(t, hooks.Webhooks[0].Waiting, "hooks.Webhooks[0].Waiting")
	assert.LessOrEqual(t, heard.Load(), int32(0), "heard")
	if _, err := os.Stat(forwarded); err == nil {
		t.Error("the copy forwards its audit log")
	}
	after := inventory(t, n.source)
	assert.Equal(t, before, after, "the copy has changed the backup from\n%v\nto\n%v", before, after)
}

// A backup that cannot be written to is drilled and restored, and the cluster starts without one.
func TestUnwritableBackup(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	session := n.Home.Key(t, access.Operator).Filled(t)
	compliance := n.Home.Key(t, access.Compliance)
	n.backUpNow(t)
	n.Restart(t, func() {
		incoming := filepath.Join(n.source.Target, "incoming") // every write goes through it, and modes do not stop root
		require.NoError(t, errors.Join(os.RemoveAll(incoming), os.WriteFile(incoming, nil, 0o600)))
		d, err := offline.Drill(t.Context(), n.source, t.TempDir(), time.Now().Add(time.Hour))
		require.NoError(t, err)
		assert.NotEmpty(t, d.NotNoted, "NotNoted")
		r, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "data"), ClusterIsGone: true},
			time.Now())
		require.NoError(t, err)
		require.NotEmpty(t, r.ReadOnly, "ReadOnly")
		n.Change(func(c *appliance.Config) { c.Data = r.Data })
	})
	compliance.Do(t, "GET", "/v1/sessions/"+session+"/evidence/selfie", nil, "Purpose: review").Want(t, 200)
	b := n.Home.Admin.Do(t, "GET", "/v1/backup", nil).Want(t, 200)
	assert.Equal(t, "false", b.Text(t, "enabled"), "enabled: %s", b.Body)
	next := newSource(t)
	testwait.Until(t, func() bool { return requestBackup(t, n.Home.Admin, next, false).Status == 200 }, n.Log) // once it has the pictures
	n.backUpNow(t)
	mustVerify(t, next, 2)
}

func TestManageBackups(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	admin := n.Home.Admin
	n.Home.Key(t, access.Operator).Filled(t)
	n.backUpNow(t)

	moved, second := newSource(t), newSource(t)
	require.NoError(t, os.WriteFile(filepath.Join(moved.Target, ".DS_Store"), nil, 0o600))
	requestBackup(t, admin, moved, false).Want(t, 200)
	requestBackup(t, admin, moved, true).Refused(t, "bad-value")
	requestBackup(t, admin, second, true).Want(t, 200)
	b := n.backUpNow(t)
	assert.Zero(t, *b.PicturesMissing, "PicturesMissing")
	assert.Zero(t, *b.Second.PicturesMissing, "Second.PicturesMissing")
	mustVerify(t, moved, 2)
	mustVerify(t, second, 2)

	var info api.BackupArchives
	admin.Do(t, "GET", "/v1/backup/archives", nil).Want(t, 200).JSON(t, &info)
	require.Len(t, info.Archives, 2, "info.Archives")
	require.Equal(t, 2, info.Archives[1].Pictures.Count, "info.Archives[1].Pictures.Count")
	require.Len(t, info.Archives[0].Windows, 1, "info.Archives[0].Windows")
	earliest := info.Archives[0].Windows[0].From

	secret := newSecret(t)
	admin.Do(t, "PUT", "/v1/backup/secret", appliancetest.JSON(api.BackupSecret{Secret: secret})).Want(t, 200)
	for _, s := range []*offline.Source{&moved, &second} {
		if _, err := verifyBackup(t, *s); !errors.Is(err, backup.ErrSecret) {
			t.Errorf("with the old secret: %v", err)
		}
		requestBackup(t, admin, *s, s == &second).Refused(t, "bad-value")
		s.Secret = secret
		mustVerify(t, *s, 2)
	}
	r := offline.RestoreOptions{Source: moved, Data: filepath.Join(t.TempDir(), "data"), Copy: true, Until: earliest.Add(-time.Hour)}
	_, err := offline.Restore(t.Context(), r, time.Now())
	assert.ErrorIs(t, err, backup.ErrTooEarly, "before the first copy")
	assert.ErrorContains(t, err, earliest.Format(time.RFC3339), "before the first copy")
	r.Until = earliest
	if _, err := offline.Restore(t.Context(), r, time.Now()); err != nil {
		t.Errorf("at the earliest time: %v", err)
	}

	_, err = offline.Drill(t.Context(), moved, t.TempDir(), time.Now())
	require.NoError(t, err)
	p, err := offline.PruneBackup(t.Context(), moved, backup.KeyRetention, true, time.Now())
	require.NoError(t, err)
	require.Empty(t, p.NotReported, "NotReported")
	n.waitForEvent(t, "backup.prune")

	admin.Do(t, "DELETE", "/v1/backup?second=true", nil).Want(t, 200)
	admin.Do(t, "DELETE", "/v1/backup?second=true", nil).Refused(t, "cluster-state")
	n.Home.Key(t, access.Operator).Filled(t)
	n.backUpNow(t)
	mustVerify(t, moved, 4)
	mustVerify(t, second, 2)
	admin.Do(t, "DELETE", "/v1/backup", nil).Want(t, 200)
	admin.Do(t, "POST", "/v1/backup/run", nil).Refused(t, "cluster-state")

	// Pictures that vanish from the target fail verify, and come back once the cluster writes again.
	require.NoError(t, os.RemoveAll(filepath.Join(second.Target, "pictures")))
	if _, err := verifyBackup(t, second); !errors.Is(err, backup.ErrMissing) {
		t.Errorf("without its pictures: %v", err)
	}
	requestBackup(t, admin, second, true).Want(t, 200)
	n.backUpNow(t)
	mustVerify(t, second, 4)
}

func TestAcceptLossNamesTheLoss(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	n.backUpNow(t)
	n.Home.Key(t, access.Operator).Create(t)
	n.Home.Admin.Do(t, "DELETE", "/v1/backup", nil).Want(t, 200)
	before, err := verifyBackup(t, n.source)
	require.NoError(t, err)
	for _, part := range listFiles(t, filepath.Join(n.source.Target, "log")) {
		if strings.HasSuffix(part, fmt.Sprintf("-%020d", before.Index)) {
			require.NoError(t, os.Truncate(part, 50))
		}
	}
	r := offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "data"), ClusterIsGone: true}
	_, err = offline.Restore(t.Context(), r, time.Now())
	assert.ErrorIs(t, err, backup.ErrDamaged, "without accepting it")
	assert.ErrorContains(t, err, "--accept-loss", "without accepting it")
	r.AcceptLoss = true
	out, err := offline.Restore(t.Context(), r, time.Now())
	require.NoError(t, err)
	require.NotNil(t, out.Loss, "Restore.Loss")
	assert.Equal(t, out.Index+1, out.Loss.From, "Restore.Loss.From")
	assert.Equal(t, before.Index, out.Loss.To, "Restore.Loss.To")
}

// Enabling needs the proof of every node that is up, and names the others.
func TestEveryNodeProvesThatItCanWrite(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t, appliancetest.Config(frequentBackups))
	first, other := c.Nodes[0], c.Nodes[1]
	to := newSource(t)
	blocked := filepath.Join(to.Keys, "incoming", other.ID(t)+"-admin")
	require.NoError(t, errors.Join(os.Mkdir(filepath.Dir(blocked), 0o700), os.WriteFile(blocked, nil, 0o600)))
	var a *appliancetest.Response
	testwait.Until(t, func() bool { a = requestBackup(t, first.Home.Admin, to, false); return a.Status != 503 }, first.Log)
	a.Refused(t, "bad-value")
	assert.Contains(t, a.Text(t, "detail"), "node b:")
	if left := listFiles(t, to.Target); len(left) > 0 {
		t.Errorf("the refusal left %q", left)
	}
	c.Stop(t, other)
	testwait.Until(t, func() bool { a = requestBackup(t, first.Home.Admin, to, false); return a.Status == 200 }, first.Log)
	assert.Contains(t, string(a.Body), `"unchecked_nodes":["b"]`)
}

func TestBackupFilesInheritPermissions(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(frequentBackups))
	to := newSource(t)
	owner := os.Geteuid()
	if owner == 0 {
		owner = 64991
	}
	require.NoError(t, errors.Join(os.Chown(to.Target, owner, -1), os.Chmod(to.Target, 0o770)))
	requestBackup(t, n.Home.Admin, to, false).Want(t, 200)
	n.Home.Admin.Do(t, "DELETE", "/v1/backup", nil).Want(t, 200)
	for _, name := range []string{"archive.json", "branch", "branch/00000000000000000001"} {
		info, err := os.Stat(filepath.Join(to.Target, name))
		require.NoError(t, err)
		uid := info.Sys().(*syscall.Stat_t).Uid
		assert.Equal(t, owner, int(uid), "uid: %s", name)
		assert.EqualValues(t, 0o770, info.Mode().Perm()|0o110, "Perm | 0o110: %s", name)
	}
}

func TestBackupInVersionedBuckets(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	server := s3test.Start(t)
	server.CreateBucket(t, "bank", s3test.BucketOptions{LockDays: 1})
	server.CreateBucket(t, "vault", s3test.BucketOptions{LockDays: 90})
	source := func(keys string) offline.Source {
		data := server.Location("bank/data", s3test.Root)
		return offline.Source{Target: data.Address, Keys: server.Location(keys, s3test.Root).Address, Access: data.Access, KeysAccess: data.Access,
			Authority: data.Authority, Secret: newSecret(t)}
	}
	n := &backedUpNode{Node: appliancetest.Start(t), source: source("bank/keys")}
	a := requestBackup(t, n.Home.Admin, source("vault/keys"), false).Refused(t, "bad-value")
	assert.Contains(t, a.Text(t, "detail"), "90 days")
	n.Home.Key(t, access.Operator).Filled(t)
	requestBackup(t, n.Home.Admin, n.source, false).Want(t, 200)
	n.backUpNow(t)
	mustVerify(t, n.source, 2)
	_, err := offline.Drill(t.Context(), n.source, t.TempDir(), time.Now())
	require.NoError(t, err)
	if _, err := offline.PruneBackup(t.Context(), n.source, backup.KeyRetention, true, time.Now()); err != nil {
		t.Errorf("pruning beside locked versions: %v", err)
	}
}

// The two folders can be snapshots of different times. A single node's state does not name its key-ring.
func TestKeysOlderThanTheData(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	op := n.Home.Key(t, access.Operator)
	subject := op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
	n.backUpNow(t)
	stale := n.source
	stale.Keys = filepath.Join(t.TempDir(), "keys")
	n.Restart(t, func() { copyPath(t, n.source.Keys, stale.Keys) })
	n.Clock.Advance(time.Minute)
	n.Tenant(t)
	n.Home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=error", nil).Want(t, 200)
	n.backUpNow(t)
	n.Home.Admin.Do(t, "DELETE", "/v1/backup", nil).Want(t, 200)
	if _, err := verifyBackup(t, stale); !errors.Is(err, backup.ErrStaleKeys) {
		t.Errorf("verify: %v", err)
	}
	r := offline.RestoreOptions{Source: stale, Data: filepath.Join(t.TempDir(), "data"), Copy: true}
	r.AcceptLoss = true
	out, err := offline.Restore(t.Context(), r, time.Now())
	require.NoError(t, err)
	require.NotNil(t, out.Loss, "Restore.Loss")
	require.Equal(t, []string{subject}, out.Loss.Erased, "Restore.Loss.Erased")
	b, err := os.ReadFile(filepath.Join(r.Data, "node.json"))
	require.NoError(t, err, "0.3.0 would start the copy: %s", b)
	assert.True(t, regexp.MustCompile(`"format": ?2`).Match(b), "0.3.0 would start the copy: Match: %s", b)

	// As 0.3.0 wrote it, the archive has no marks. A missing test piece does no harm.
	require.NoError(t, errors.Join(os.RemoveAll(filepath.Join(n.source.Target, "keyring-at")), os.Remove(filepath.Join(n.source.Target, "test"))))
	if _, err := verifyBackup(t, stale); !errors.Is(err, backup.ErrStaleKeys) {
		t.Errorf("verify without marks: %v", err)
	}
	mustVerify(t, n.source, 0)
}
