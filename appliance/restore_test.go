package appliance_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// backedUpNode is a node with a backup.
type backedUpNode struct {
	*appliancetest.Node
	internals *appliance.Node
	source    offline.Source
}

func startWithBackup(t *testing.T, options ...appliancetest.Option) *backedUpNode {
	t.Helper()
	s := &backedUpNode{}
	s.Node = appliancetest.Start(t, append(options, appliancetest.Opened(func(in *appliance.Node) { s.internals = in }),
		appliancetest.Config(frequentBackups))...)
	s.source = enableBackup(t, s.Node, t.TempDir(), t.TempDir())
	return s
}

func frequentBackups(c *appliance.Config) {
	c.BackupEvery = 50 * time.Millisecond
	if testtier.RaceDetector { // Each round takes many times as long, and would leave Raft too little CPU.
		c.BackupEvery = 200 * time.Millisecond
	}
}

// enableBackup enables the backup of a node's cluster.
func enableBackup(t *testing.T, n *appliancetest.Node, target, keys string) offline.Source {
	t.Helper()
	secret, err := backup.NewSecret(rand.Reader)
	require.NoError(t, err)
	s := offline.Source{Target: target, Keys: keys, Secret: secret.Text()}
	n.Home.Admin.Do(t, "PUT", "/v1/backup", appliancetest.JSON(map[string]string{"target": s.Target, "keys_target": s.Keys, "secret": s.Secret})).Want(t, 200)
	return s
}

func listFiles(t *testing.T, dir string) (all []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all = append(all, path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	require.NoError(t, err)
	return all
}

// waitForBackup waits until the backup has the current state and every picture.
func (s *backedUpNode) waitForBackup(t *testing.T) {
	t.Helper()
	want := s.internals.Applied()
	pictures := listFiles(t, filepath.Join(s.Data, "blobs"))
	testwait.Until(t, func() bool {
		if s.internals.Backup().Index < want {
			return false
		}
		has := map[string]bool{} // by name: the archive keeps those of the erased too
		for _, path := range listFiles(t, filepath.Join(s.source.Target, "pictures")) {
			has[filepath.Base(path)] = true
		}
		return !slices.ContainsFunc(pictures, func(path string) bool { return !has[filepath.Base(path)] })
	}, func() string {
		return fmt.Sprintf("the backup has %+v, not entry %d and %d pictures:\n%s", s.internals.Backup(), want, len(pictures), s.Log())
	})
}

// waitForBackupProblem waits until the backup reports the given problem.
func (s *backedUpNode) waitForBackupProblem(t *testing.T, problem string) {
	t.Helper()
	testwait.Until(t, func() bool {
		return strings.Contains(s.internals.Backup().Problem, problem)
	}, func() string { return fmt.Sprintf("not %q: %+v", problem, s.internals.Backup()) })
}

func rename(t *testing.T, from, to string) {
	t.Helper()
	require.NoError(t, os.Rename(from, to))
}

// A restore from the backup alone brings back everything except erased subjects.
func TestRestore(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t, appliancetest.Port())
	p := appliancetest.Evidence(t)
	op, compliance := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	verified := func(name string) *appliancetest.Response {
		t.Helper()
		return op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, name, p.Document, p.Selfie)).Want(t, 200)
	}
	customer := verified("one")
	n.waitForBackup(t)
	erased := verified("another")
	revoked := n.Home.NewKey(t, access.Operator)
	n.waitForBackup(t) // the archive has the erased person, and the client
	then := time.Now()
	compliance.Do(t, "DELETE", "/v1/subjects/"+erased.Text(t, "subject")+"?reason=legal", nil).Want(t, 200)
	n.Home.Admin.Do(t, "DELETE", "/v1/clients/"+revoked.ID, nil).Want(t, 200)
	away := n.source.Target + ".away" // the backup's server is gone for a moment
	rename(t, n.source.Target, away)
	open := op.Filled(t)
	n.waitForBackupProblem(t, "mounted")
	rename(t, away, n.source.Target)
	n.waitForBackup(t)

	d, err := offline.Drill(t.Context(), n.source, filepath.Join(t.TempDir(), "scratch"), time.Now())
	require.NoError(t, err)
	assert.NotZero(t, d.Logs, "Logs")
	assert.Equal(t, d.Logs, d.Proved, "Proved")
	assert.NotZero(t, d.Pictures, "Pictures")
	assert.NotEmpty(t, d.Hash, "Hash")
	n.assertPointInTimeRestore(t, then, customer, erased)
	former := filepath.Join(t.TempDir(), "former")
	var r *offline.RestoreResult
	n.Restart(t, func() {
		copyPath(t, n.Data, former)
		copyPath(t, n.Data+".seal", former+".seal")
		for _, gone := range []string{n.Data, n.Data + ".seal"} {
			require.NoError(t, os.RemoveAll(gone))
		}
		r, err = offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: n.Data, Watch: time.Millisecond, Approved: []string{"INC-1"}},
			time.Now())
		require.NoError(t, err)
		c, err := offline.Check(t.Context(), n.Data, func(string, int, int) {})
		require.NoError(t, err)
		require.Empty(t, c.Findings, "Findings")
	})
	assert.EqualValues(t, 2, r.Epoch, "Epoch")
	assert.GreaterOrEqual(t, r.Pictures, 3, "Pictures")
	compliance.Do(t, "GET", "/v1/sessions/"+customer.Text(t, "id")+"/evidence/selfie", nil, "Purpose: review").Want(t, 200)
	compliance.Do(t, "GET", "/v1/sessions/"+customer.Text(t, "id")+"/result", nil, "Purpose: review").Want(t, 200)
	if at := compliance.Do(t, "GET", "/v1/subjects/"+erased.Text(t, "subject"), nil, "Purpose: review").Want(t, 200).Text(t, "erased_at"); at == "" {
		t.Error("the erased person is back")
	}
	compliance.Do(t, "GET", "/v1/sessions/"+erased.Text(t, "id")+"/evidence/selfie", nil, "Purpose: review").Refused(t, "subject-erased")
	revoked.Do(t, "GET", "/v1/sessions", nil).Want(t, 401)
	testwait.Until(t, func() bool {
		return len(listFiles(t, filepath.Join(n.Data, "blobs"))) == r.Pictures
	}, func() string { return "the pictures that nobody asks for" })
	op.Do(t, "POST", "/v1/sessions/"+open+"/submit?wait=30s", nil).Want(t, 200)
	verified("a third")
	begins := n.Home.Admin.Leaves(t, "system")
	counts := appliancetest.Counts(begins)
	assert.Equal(t, "log.epoch.start", begins[0].Action, "begins[0].Action")
	assert.Equal(t, "restored", begins[0].Reason, "begins[0].Reason")
	assert.Equal(t, 1, counts["backup.restore"], "counts[backup.restore]")
	n.waitForBackup(t) // in a branch of its own

	n.Restart(t, func() {
		n.Change(func(c *appliance.Config) { c.Data, c.SealFile = former, former+".seal" })
	})
	n.waitForBackupProblem(t, "taken it over")
}

// disableBackup stops the node's writes to its backup. A copy of a folder that is being written may fail, or be
// older than the keys.
func (s *backedUpNode) disableBackup(t *testing.T) {
	t.Helper()
	s.Home.Admin.Do(t, "DELETE", "/v1/backup", nil).Want(t, 200)
}

// assertDrillMissesPictures runs a drill against an archive without pictures. Recent ones may still arrive.
func (s *backedUpNode) assertDrillMissesPictures(t *testing.T) {
	from := s.source
	drill := func() (*offline.DrillResult, error) {
		from.Target = filepath.Join(t.TempDir(), "target")
		s.disableBackup(t)
		defer func() { requestBackup(t, s.Home.Admin, s.source, false).Want(t, 200) }()
		copyPath(t, s.source.Target, from.Target)
		require.NoError(t, os.RemoveAll(filepath.Join(from.Target, "pictures")))
		return offline.Drill(t.Context(), from, filepath.Join(t.TempDir(), "scratch"), time.Now())
	}
	d, err := drill()
	require.NoError(t, err)
	assert.NotZero(t, d.Waiting, "Waiting")
	assert.Zero(t, d.Pictures, "Pictures")
	s.Clock.Advance(archiver.MaxPictureLag)
	require.NoError(t, s.internals.AdvanceClock(t.Context())) // without a TICK, the jump passes for a wrong clock
	s.Home.Key(t, access.Reviewer)
	s.waitForBackup(t)
	if _, err := drill(); !errors.Is(err, backup.ErrMissing) {
		t.Errorf("pictures have been missing for ten minutes: %v", err)
	}
}

// assertPointInTimeRestore restores to a time before any erasure. The current keys decrypt only the subjects that were not
// erased since.
func (s *backedUpNode) assertPointInTimeRestore(t *testing.T, then time.Time, living, erased *appliancetest.Response) {
	r := offline.RestoreOptions{Source: s.source, Data: filepath.Join(t.TempDir(), "data"), Until: then, Copy: true}
	out, err := offline.Restore(t.Context(), r, time.Now())
	require.NoError(t, err)
	assert.False(t, out.Until.After(then), "back to %v: Restore.Until.After: %+v", then, out)
	assert.True(t, out.Erased.After(then), "back to %v: Restore.Erased.After: %+v", then, out)
	assert.Less(t, out.Index, s.internals.Applied(), "back to %v: Restore.Index", then)
	c, err := offline.Check(t.Context(), r.Data, func(string, int, int) {})
	require.NoError(t, err)
	assert.Empty(t, c.Findings, "Findings")
	k, err := keys.Open(r.Data, out.Cluster)
	require.NoError(t, err)
	defer k.Seal()
	st, err := state.Open(filepath.Join(r.Data, "state.db"), false)
	require.NoError(t, err)
	defer st.Close()
	err = errors.Join(k.UnsealFile(), st.View(func(v *state.View) error {
		row, err1 := v.Tenant(s.Home.ID)
		one, err2 := v.Subject(s.Home.ID, living.Text(t, "subject"))
		other, err3 := v.Subject(s.Home.ID, erased.Text(t, "subject"))
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		assert.NotZero(t, other.ErasedNs, "the erased person is back: other.ErasedNs")
		assert.Empty(t, other.Key, "the erased person is back: other.Key")
		tenant, err := k.Tenant(row.Id, row.Key)
		if err == nil {
			_, err = tenant.Subject(one.Id, one.Key)
		}
		return err
	}))
	assert.NoError(t, err)
}

// An impossible restore is refused and leaves nothing behind.
func TestRestoreRefuses(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	n.Home.Key(t, access.Operator).Filled(t)
	n.waitForBackup(t)
	n.assertDrillMissesPictures(t)
	require.NoError(t, n.RestartAfterFailure(t, func() {})) // starts a new log epoch
	n.waitForBackup(t)
	n.disableBackup(t)
	other := startWithBackup(t)
	other.waitForBackup(t)
	full := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(full, "x"), nil, 0o600))
	damage := func(folder string, by func([]byte) []byte) func(*testing.T, *offline.RestoreOptions) {
		return func(t *testing.T, r *offline.RestoreOptions) {
			to := filepath.Join(t.TempDir(), "target")
			copyPath(t, r.Target, to)
			r.Target = to
			all := listFiles(t, filepath.Join(to, folder))
			path := all[len(all)/2]
			b, err := os.ReadFile(path)
			if err == nil {
				err = os.Remove(path)
			}
			if b = by(b); b != nil && err == nil {
				err = os.WriteFile(path, b, 0o600)
			}
			require.NoError(t, err)
		}
	}
	for name, c := range map[string]struct {
		change func(*testing.T, *offline.RestoreOptions)
		want   error
	}{
		"no archive":             {func(t *testing.T, r *offline.RestoreOptions) { r.Target = t.TempDir() }, backup.ErrNoArchive},
		"not mounted":            {func(_ *testing.T, r *offline.RestoreOptions) { r.Target += "/none" }, backup.ErrNoArchive},
		"exchanged folders":      {func(_ *testing.T, r *offline.RestoreOptions) { r.Target, r.Keys = r.Keys, r.Target }, backup.ErrSwapped},
		"no secret":              {func(_ *testing.T, r *offline.RestoreOptions) { r.Secret = "secret" }, backup.ErrMalformedSecret},
		"another secret":         {func(_ *testing.T, r *offline.RestoreOptions) { r.Secret = other.source.Secret }, backup.ErrSecret},
		"another cluster's keys": {func(_ *testing.T, r *offline.RestoreOptions) { r.Keys = other.source.Keys }, backup.ErrCluster},
		"a directory in use":     {func(_ *testing.T, r *offline.RestoreOptions) { r.Data = full }, datadir.ErrData},
		"a truncated state":      {damage("state", func(b []byte) []byte { return b[:len(b)-1] }), backup.ErrDamaged},
		"a truncated log":        {damage("log", func(b []byte) []byte { return b[:len(b)/2] }), backup.ErrDamaged},
		"a changed log":          {damage("log", func(b []byte) []byte { b[len(b)/2] ^= 1; return b }), backup.ErrDamaged},
		"a missing log":          {damage("log", func([]byte) []byte { return nil }), backup.ErrMissing},
		"a backup that vanishes": {func(t *testing.T, r *offline.RestoreOptions) {
			damage("state", func(b []byte) []byte { return b })(t, r)
			r.Progress = func(what string, _, _ int) {
				assert.NoError(t, os.RemoveAll(r.Target))
			}
		}, fs.ErrNotExist},
		"no newest pieces": {func(t *testing.T, r *offline.RestoreOptions) {
			damage("log", func([]byte) []byte { return nil })(t, r)
			require.NoError(t, os.RemoveAll(filepath.Join(r.Target, "log")))
		}, backup.ErrTruncated},
	} {
		t.Run(name, func(t *testing.T) {
			r := offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "data"), ClusterIsGone: true}
			c.change(t, &r)
			before := listFiles(t, r.Data)
			if _, err := offline.Restore(t.Context(), r, time.Now()); !errors.Is(err, c.want) {
				t.Errorf("%v, want %v", err, c.want)
			}
			if after := listFiles(t, r.Data); len(after) != len(before) {
				t.Errorf("it left %q", after)
			}
			if _, err := os.Stat(r.Data + ".seal"); err == nil {
				t.Error("it left a key")
			}
		})
	}
	t.Run("crashed", func(t *testing.T) {
		r := offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "data"), ClusterIsGone: true}
		crashed := filepath.Join(t.TempDir(), "crashed")
		for step := 0; ; step++ {
			left, steps := 0, 0
			r.Progress = func(_ string, done, total int) {
				if done > 0 && done < total { // the start and the end of each stage
					return
				}
				if steps++; steps == step+1 {
					copyPath(t, r.Data, crashed)
					if _, err := os.Stat(r.Data + ".seal"); err == nil {
						left++
						copyPath(t, r.Data+".seal", crashed+".seal")
					}
				}
			}
			if _, err := offline.Restore(t.Context(), r, time.Now()); err != nil {
				t.Fatalf("after %d steps: %v", step, err)
			}
			if steps <= step {
				break
			}
			for _, done := range []string{r.Data, r.Data + ".seal"} { // it is as the crash has left it
				require.NoError(t, os.RemoveAll(done))
			}
			rename(t, crashed, r.Data)
			if left > 0 {
				rename(t, crashed+".seal", r.Data+".seal")
			}
			if _, err := offline.Check(t.Context(), r.Data, func(string, int, int) {}); !errors.Is(err, datadir.ErrData) {
				t.Errorf("half a directory is taken for a whole one after %d steps: %v", step, err)
			}
		}
		c, err := offline.Check(t.Context(), r.Data, func(string, int, int) {})
		require.NoError(t, err)
		assert.Empty(t, c.Findings, "Findings")
	})
}
