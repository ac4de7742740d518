package appliance_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// testStandby is a standby that runs in this process.
type testStandby struct {
	offline.StandbyControl
	id, address string
	config      appliance.Config
	stop        func() (*offline.PromotionResult, error)
}

func frequentRenewals(c *appliance.Config) {
	c.Renewals = keyrotation.Schedule{Every: 50 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
}

// startWithApprovers returns a node with a backup, and the keys of two people who may promote its standby.
func startWithApprovers(t *testing.T, options ...appliancetest.Option) (*backedUpNode, [2]*appliancetest.Client) {
	t.Helper()
	n := startWithBackup(t, options...)
	people := [2]*appliancetest.Client{n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)}
	n.waitForBackup(t)
	return n, people
}

func startStandby(t *testing.T, of *backedUpNode, changes ...func(*appliance.Config)) *testStandby {
	t.Helper()
	s := &testStandby{config: of.Configuration()}
	s.Data = filepath.Join(t.TempDir(), "standby")
	s.config.Data, s.config.Log = s.Data, slog.New(slog.DiscardHandler)
	for _, change := range changes {
		change(&s.config)
	}
	made, err := offline.InitStandby(t.Context(), offline.RestoreOptions{Source: of.source, Data: s.Data}, "second site", time.Now())
	require.NoError(t, err)
	s.id = made.ID
	s.start(t)
	return s
}

func (s *testStandby) start(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	listening, ended := make(chan string, 1), make(chan struct{})
	var promoted *offline.PromotionResult
	var err error
	go func() {
		defer close(ended)
		promoted, err = appliance.RunStandby(ctx, s.config, func(address string) { listening <- address })
	}()
	stop := sync.OnceValues(func() (*offline.PromotionResult, error) { cancel(); <-ended; return promoted, err })
	s.stop = stop
	t.Cleanup(func() { stop() })
	select {
	case s.address = <-listening:
	case <-ended:
		require.NoError(t, err)
	}
}

// waitForStatus returns the first status that is as wanted.
func (s *testStandby) waitForStatus(t *testing.T, wanted func(*offline.StandbyStatus) bool) (status *offline.StandbyStatus) {
	t.Helper()
	var err error
	testwait.Until(t, func() bool {
		status, err = s.Status(t.Context())
		return err == nil && wanted(status)
	}, func() string { return fmt.Sprintf("%+v, %v", status, err) })
	return status
}

// waitUntilCaughtUp waits until the standby has all that the node has now.
func (s *testStandby) waitUntilCaughtUp(t *testing.T, n *backedUpNode) {
	t.Helper()
	want := n.internals.Applied()
	s.waitForStatus(t, func(s *offline.StandbyStatus) bool {
		return s.Index >= want && s.Condition == offline.Following && s.PicturesCounted && s.PicturesMissing == 0 && s.Problem == ""
	})
}

func (s *testStandby) waitForProblem(t *testing.T, text string) *offline.StandbyStatus {
	t.Helper()
	return s.waitForStatus(t, func(s *offline.StandbyStatus) bool { return strings.Contains(s.Problem, text) })
}

func (s *testStandby) approve(t *testing.T, oldSite string, people ...*appliancetest.Client) {
	t.Helper()
	s.waitForStatus(t, func(*offline.StandbyStatus) bool { return true })
	for _, p := range people {
		_, err := s.Approve(t.Context(), p.Key, oldSite)
		require.NoError(t, err)
	}
}

func (s *testStandby) requirePromotionRefused(t *testing.T, opts offline.PromoteOptions, reason string) {
	t.Helper()
	_, err := s.Promote(t.Context(), opts)
	require.ErrorContains(t, err, reason, "promotion")
}

// promote promotes the standby, and starts the node that it has become.
func (s *testStandby) promote(t *testing.T, opts offline.PromoteOptions, old *backedUpNode) (*backedUpNode, *offline.PromotionResult) {
	t.Helper()
	r, err := s.Promote(t.Context(), opts)
	_, stopped := s.stop()
	require.NoError(t, err)
	require.NoError(t, stopped)
	return s.openNode(t, old), r
}

func (s *testStandby) openNode(t *testing.T, old *backedUpNode) *backedUpNode {
	t.Helper()
	n := &backedUpNode{source: old.source}
	n.Node = appliancetest.Open(t, appliancetest.Opened(func(in *appliance.Node) { n.internals = in }), appliancetest.Config(func(c *appliance.Config) {
		log := c.Log
		*c = s.config
		c.Log = log
	}))
	n.Data, n.Home = s.Data, &appliancetest.Tenant{ID: old.Home.ID, Admin: n.At(old.Home.Admin)}
	return n
}

func (s *testStandby) get(t *testing.T, path, key string) (int, string) {
	t.Helper()
	pem, err := os.ReadFile(filepath.Join(s.Data, "tls", "cert.pem"))
	require.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	r, _ := http.NewRequestWithContext(t.Context(), "GET", "https://"+s.address+path, nil)
	r.Header.Set("Authorization", "Bearer "+key)
	a, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}).RoundTrip(r)
	require.NoError(t, err)
	defer a.Body.Close()
	body, _ := io.ReadAll(a.Body)
	return a.StatusCode, string(body)
}

func waitForFile(t *testing.T, path string) {
	t.Helper()
	testwait.For(t, path, func() bool { _, err := os.Stat(path); return err == nil })
}

// waitUntilFenced waits until the node has stopped for good, and checks that it does not start again.
func waitUntilFenced(t *testing.T, n *appliancetest.Node) *offline.LostWork {
	t.Helper()
	waitForFile(t, filepath.Join(n.Data, offline.LostWorkFile))
	if err := n.End(); exitcode.Of(err) != exitcode.Fenced {
		t.Fatalf("the old node ended with %v", err)
	}
	again, err := appliance.New(n.Configuration())
	if err == nil {
		err = again.Open(t.Context())
	}
	if exitcode.Of(err) != exitcode.Fenced {
		t.Fatalf("the old node started again: %v", err)
	}
	work, err := offline.ReadLostWork(t.Context(), n.Data, 0)
	require.NoError(t, err)
	return work
}

func subjectOf(t *testing.T, op *appliancetest.Client, session string) string {
	t.Helper()
	return op.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "subject")
}

func standbysOf(t *testing.T, n *backedUpNode) []api.Standby {
	t.Helper()
	var b api.Backup
	n.Home.Admin.Do(t, "GET", "/v1/backup", nil).Want(t, 200).JSON(t, &b)
	if b.Standbys == nil {
		return nil
	}
	return *b.Standbys
}

// symlinkBackup gives a site its own paths to the backup, so that a test can cut it off.
func symlinkBackup(t *testing.T, from offline.Source) (own offline.Source, dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "mounts")
	own = offline.Source{Target: filepath.Join(dir, "data"), Keys: filepath.Join(dir, "keys"), Secret: from.Secret}
	require.NoError(t, errors.Join(os.Mkdir(dir, 0o700), os.Symlink(from.Target, own.Target), os.Symlink(from.Keys, own.Keys)))
	return own, dir
}

// losePicture damages a picture in the backup, deletes the stopped standby's copy, and returns the backup's file.
func losePicture(t *testing.T, n *backedUpNode, s *testStandby) string {
	t.Helper()
	own, archived := listFiles(t, filepath.Join(s.Data, "blobs"))[0], listFiles(t, n.source.Target)
	i := slices.IndexFunc(archived, func(path string) bool { return strings.HasSuffix(filepath.Base(path), filepath.Base(own)) })
	if i < 0 {
		t.Fatalf("the backup lacks %s", own)
	}
	require.NoError(t, errors.Join(os.Remove(own), os.Truncate(archived[i], 60)))
	return archived[i]
}

// The old site is cut off but keeps working, the standby takes over, and the old site stops when it is
// reconnected. Then the same procedure leads back.
func TestStandbyTakesOverAndHandsBack(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	a := &backedUpNode{source: newSource(t)}
	a.Node = appliancetest.Start(t, appliancetest.Port(), appliancetest.Config(frequentBackups),
		appliancetest.Opened(func(in *appliance.Node) { a.internals = in }))
	own, mounts := symlinkBackup(t, a.source)
	requestBackup(t, a.Home.Admin, own, false).Want(t, 200)
	first, second := a.Home.NewKey(t, access.PlatformAdmin), a.Home.NewKey(t, access.PlatformAdmin)
	revoked := a.Home.NewKey(t, access.PlatformAdmin)
	op, office := a.Home.Key(t, access.Operator), a.Home.Key(t, access.Compliance)
	before := op.Filled(t)
	a.waitForBackup(t)
	b, rival := startStandby(t, a), startStandby(t, a)
	after := op.Filled(t)
	erased := subjectOf(t, op, after)
	b.waitUntilCaughtUp(t, a)
	if got, want := len(listFiles(t, filepath.Join(b.Data, "blobs"))), len(listFiles(t, filepath.Join(a.Data, "blobs"))); got != want {
		t.Errorf("the standby has %d pictures, want %d", got, want)
	}
	for _, r := range []struct {
		path, key string
		status    int
	}{{"/livez", "", 200}, {"/readyz", "", 503}, {"/v1/sessions/" + before, op.Key, 503}, {"/metrics", "", 401}, {"/metrics", op.Key, 403}} {
		status, body := b.get(t, r.path, r.key)
		assert.Equal(t, r.status, status, "%s: status: %s", r.path, body)
	}
	_, body := b.get(t, "/metrics", first.Key)
	assert.Contains(t, body, "\ngatehouse_standby_promotable 1\n")

	b.requirePromotionRefused(t, offline.PromoteOptions{}, "has 0")
	if _, err := b.Approve(t.Context(), op.Key, backup.OldSiteStopped); !errors.Is(err, offline.ErrNotApproved) {
		t.Errorf("an operator approved: %v", err)
	}
	b.approve(t, backup.OldSiteIsolated, revoked, revoked)
	b.requirePromotionRefused(t, offline.PromoteOptions{}, "has 1")
	b.approve(t, backup.OldSiteIsolated, a.Home.Admin)
	b.requirePromotionRefused(t, offline.PromoteOptions{}, "do not count as two people") // the administrator has just issued the other key
	s, err := b.Status(t.Context())
	require.NoError(t, err, "the status accepts the pair")
	assert.Contains(t, s.NotApproved, "do not count as two people", "the status accepts the pair")
	a.Home.Admin.Do(t, "DELETE", "/v1/clients/"+revoked.ID, nil).Want(t, 200)
	b.waitUntilCaughtUp(t, a)
	b.requirePromotionRefused(t, offline.PromoteOptions{}, "has 1")

	rename(t, mounts, mounts+".cut")
	a.waitForBackupProblem(t, "mounted")
	lost := op.Create(t)
	office.Do(t, "DELETE", "/v1/subjects/"+erased+"?reason=legal", nil).Want(t, 200)
	s = b.waitForProblem(t, "has not changed")
	assert.Equal(t, offline.Silent, s.Condition, "Condition")
	b.approve(t, backup.OldSiteStopped, first, second)
	rival.approve(t, backup.OldSiteIsolated, first, second)
	r, err := b.Promote(t.Context(), offline.PromoteOptions{})
	_, stopped := b.stop()
	require.NoError(t, err)
	require.NoError(t, stopped)
	require.True(t, r.Fenced, "Fenced")
	require.EqualValues(t, 2, r.Epoch, "Epoch")
	require.Nil(t, r.Loss, "Loss")
	rival.requirePromotionRefused(t, offline.PromoteOptions{}, "was promoted first")
	nb := b.openNode(t, a)
	nb.At(op).Do(t, "GET", "/v1/sessions/"+lost, nil).Refused(t, "not-found")
	nb.At(op).Do(t, "POST", "/v1/sessions/"+before+"/submit?wait=30s", nil).Want(t, 200)
	leaves := nb.Home.NewKey(t, access.Auditor, access.PlatformAdmin).Leaves(t, "system")
	if !slices.ContainsFunc(leaves, func(l appliancetest.Leaf) bool {
		return l.Action == string(audit.BackupPromote) && l.Data["first_approver"] == second.ID && l.Data["second_approver"] == first.ID
	}) {
		t.Errorf("the audit log does not name the approvers: %+v", leaves)
	}

	rename(t, mounts+".cut", mounts)
	work := waitUntilFenced(t, a.Node)
	lists := func(action audit.Action, object string) bool {
		return slices.ContainsFunc(work.Items, func(i offline.WorkItem) bool {
			return i.Action == action && i.Object == object && i.Tenant == a.Home.ID
		})
	}
	e := work.Erasures()
	assert.Equal(t, r.Index, work.After, "lost work after entry %d: work.After", r.Index)
	assert.True(t, lists(audit.SessionCreate, lost), "lost work after entry %d: lists", r.Index)
	assert.False(t, lists(audit.SessionCreate, after), "lost work after entry %d: lists", r.Index)
	require.Len(t, e, 1, "lost work after entry %d: Erasures", r.Index)
	assert.Equal(t, erased, e[0].Subject, "lost work after entry %d: Erasures[0].Subject", r.Index)
	if err := work.KeepTenant("a typo"); err == nil {
		t.Error("an unknown tenant was accepted")
	}
	require.NoError(t, work.KeepTenant(work.Tenants[a.Home.ID]), "by the tenant's name")
	assert.Len(t, work.Erasures(), 1, "by the tenant's name: Erasures")
	nb.At(office).Do(t, "DELETE", "/v1/subjects/"+erased+"?reason=legal", nil).Want(t, 200)
	var k api.ErasureCertificate // the old site knew the backup under other paths
	if nb.At(office).Do(t, "GET", "/v1/subjects/"+erased+"/certificate", nil).Want(t, 200).JSON(t, &k); k.FormerBackups != nil {
		t.Errorf("the live backup is listed as a former one:\n%s", k.Note)
	}

	// The other standby follows the new site, and its approvals were about the old one.
	latest := nb.At(op).Create(t)
	rival.waitUntilCaughtUp(t, nb)
	rival.requirePromotionRefused(t, offline.PromoteOptions{}, "has 0")
	testwait.For(t, "the new site to know only the other standby", func() bool {
		all := standbysOf(t, nb)
		return len(all) == 1 && all[0].Id == rival.id && all[0].LagSeconds != nil
	})

	back := startStandby(t, nb, func(c *appliance.Config) { c.BackupEvery = 5 * time.Second }) // it watches for long enough on a busy machine
	back.approve(t, backup.OldSiteStopped, first, second)
	back.requirePromotionRefused(t, offline.PromoteOptions{}, "the old site has not stopped")
	back.approve(t, backup.OldSiteIsolated, first, second)
	na, r := back.promote(t, offline.PromoteOptions{}, nb)
	waitUntilFenced(t, nb.Node)
	_, err = b.Status(t.Context())
	assert.ErrorContains(t, err, "stopped for good", "the status of a promoted node that was fenced")
	na.At(op).Do(t, "GET", "/v1/sessions/"+latest, nil).Want(t, 200)
	assert.EqualValues(t, 3, r.Epoch, "Epoch")
	require.NoError(t, na.End())
	report, err := offline.Check(t.Context(), na.Data, func(string, int, int) {})
	require.NoError(t, err)
	assert.Empty(t, report.Findings, "report.Findings")
}

// An erasure reaches the standby's keys and pictures, and the certificate waits for that.
func TestStandbyErases(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for name, options := range map[string][]appliancetest.Option{"single node": nil, "cluster": {appliancetest.Port()}} {
		t.Run(name, func(t *testing.T) {
			n, _ := startWithApprovers(t, append(options, appliancetest.Config(frequentRenewals))...)
			op, office := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
			gone := subjectOf(t, op, op.Filled(t))
			s := startStandby(t, n)
			s.waitUntilCaughtUp(t, n)
			testwait.For(t, "the cluster to know the standby", func() bool { return len(standbysOf(t, n)) == 1 })
			s.stop()
			read := func(path string) string { b, _ := os.ReadFile(path); return string(b) }
			oldKey := read(s.Data + ".seal")

			office.Do(t, "DELETE", "/v1/subjects/"+gone+"?reason=legal", nil).Want(t, 200)
			var note string
			awaitNote := func(wanted func() bool) {
				t.Helper()
				testwait.Until(t, func() bool {
					note = office.Do(t, "GET", "/v1/subjects/"+gone+"/certificate", nil).Want(t, 200).Text(t, "note")
					return wanted()
				}, func() string { return note })
			}
			awaitNote(func() bool { return !strings.Contains(note, "\nkeys pending\n") })
			if !strings.Contains(note, "\nnode "+s.id+" pending\n") {
				t.Errorf("the certificate does not wait for the standby:\n%s", note)
			}
			var k api.ErasureCertificate
			office.Do(t, "GET", "/v1/subjects/"+gone+"/certificate", nil).Want(t, 200).JSON(t, &k)
			if slices.ContainsFunc(k.Nodes, func(n api.ErasureNode) bool { return n.Down != nil }) {
				t.Errorf("the standby is taken for a member that is down: %+v", k.Nodes)
			}
			testwait.For(t, "the removal", func() bool { return n.Home.Admin.Do(t, "DELETE", "/v1/backup/standbys/"+s.id, nil).Status == 200 })
			awaitNote(func() bool { return strings.Contains(note, "\nremoved "+s.id+" 2") })
			n.Home.Admin.Do(t, "DELETE", "/v1/backup/standbys/"+s.id, nil).Refused(t, "not-found")

			s.start(t)
			awaitNote(func() bool { return strings.Contains(note, "\nnode "+s.id+" 2") })
			testwait.For(t, "the standby to have the cluster's key-ring, and no picture", func() bool {
				return read(filepath.Join(s.Data, "keyring")) == read(filepath.Join(n.Data, "keyring")) &&
					len(listFiles(t, filepath.Join(s.Data, "blobs"))) == 0
			})
			if read(s.Data+".seal") == oldKey {
				t.Error("the standby's key file still opens old copies of its keys")
			}
			// Its stored secret survives the replacement of every key.
			ring := read(filepath.Join(n.Data, "keyring"))
			n.Home.Admin.Do(t, "POST", "/v1/keys/rotate", nil)
			testwait.For(t, "the standby to follow the rotation", func() bool {
				own := read(filepath.Join(s.Data, "keyring"))
				return own != ring && own == read(filepath.Join(n.Data, "keyring"))
			})
			s.stop()
			s.start(t)
			s.waitUntilCaughtUp(t, n)
		})
	}
}

func TestStandbySurvivesItsBackup(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, people := startWithApprovers(t)
	op := n.Home.Key(t, access.Operator)
	own, mounts := symlinkBackup(t, n.source)
	s := startStandby(t, &backedUpNode{Node: n.Node, source: own})
	s.waitUntilCaughtUp(t, n)

	// A forged fence stops nobody.
	forged := filepath.Join(n.source.Target, "fence", fmt.Sprintf("%020d", 2))
	require.NoError(t, errors.Join(os.Mkdir(filepath.Dir(forged), 0o700), os.WriteFile(forged, []byte("gatehouse fence 1\n{\"epoch\":2}\n"), 0o600)))
	testwait.For(t, "the alarm", func() bool { return strings.Contains(n.Log(), "fence_invalid") })

	// The standby asks for a new copy of the state if it meets a damaged piece.
	rename(t, mounts, mounts+".cut")
	good := s.waitForProblem(t, "the backup cannot be read").Index
	op.Create(t)
	n.waitForBackup(t)
	for _, path := range listFiles(t, filepath.Join(n.source.Target, "log")) {
		var first, last uint64
		if _, err := fmt.Sscanf(strings.Replace(filepath.Base(path), "-", " ", 1), "%d %d", &first, &last); err == nil && last > good {
			require.NoError(t, os.Truncate(path, 60))
		}
	}
	kept := op.Filled(t)
	rename(t, mounts+".cut", mounts)
	s.waitUntilCaughtUp(t, n)

	// The cluster writes a damaged picture again.
	s.stop()
	losePicture(t, n, s)
	s.start(t)
	s.waitUntilCaughtUp(t, n)

	// A new recovery secret needs init again.
	own.Secret = newSecret(t)
	n.Home.Admin.Do(t, "PUT", "/v1/backup/secret", appliancetest.JSON(map[string]string{"secret": own.Secret})).Want(t, 200)
	if status := s.waitForProblem(t, "recovery secret was changed"); status.Blocker == "" {
		t.Errorf("the status offers a promotion: %+v", status)
	}
	s.approve(t, backup.OldSiteIsolated, people[:]...)
	s.requirePromotionRefused(t, offline.PromoteOptions{}, "recovery secret was changed")
	s.stop()
	standbyInitResult, err := offline.InitStandby(t.Context(), offline.RestoreOptions{Source: own, Data: s.Data}, "", time.Now())
	require.NoError(t, err)
	require.True(t, standbyInitResult.Updated, "Updated")
	s.start(t)
	s.waitUntilCaughtUp(t, n)

	// It starts, and can be promoted, with the backup lost too. The empty mount points are no place for a fence.
	s.stop()
	rename(t, mounts, mounts+".cut")
	require.NoError(t, errors.Join(os.MkdirAll(own.Target, 0o700), os.MkdirAll(own.Keys, 0o700)))
	s.start(t)
	s.approve(t, backup.OldSiteStopped, people[:]...)
	s.requirePromotionRefused(t, offline.PromoteOptions{}, "--without-backup")
	promoted, r := s.promote(t, offline.PromoteOptions{WithoutBackup: true}, n)
	written := listFiles(t, mounts)
	assert.False(t, r.Fenced, "Fenced")
	assert.NotEmpty(t, r.ReadOnly, "ReadOnly")
	assert.Zero(t, r.Pictures, "Pictures")
	assert.True(t, r.LastHeartbeat.IsZero(), "LastHeartbeat.IsZero: %+v", r)
	assert.Empty(t, written, "written")
	promoted.At(op).Do(t, "POST", "/v1/sessions/"+kept+"/submit?wait=30s", nil).Want(t, 200) // it has the pictures itself
	late := op.Create(t)
	require.NoError(t, n.End())
	work, err := offline.ReadLostWork(t.Context(), n.Data, r.Index)
	require.NoError(t, err)
	assert.Empty(t, work.Incomplete, "work.Incomplete")
	assert.True(t, slices.ContainsFunc(work.Items, func(i offline.WorkItem) bool { return i.Object == late }), "want a match in work.Items: %+v", work)
}

// A promotion that fails at its last step is completed by the next start. An old node that was down meanwhile
// finds the fence before it serves.
func TestStandbyCompletesAnInterruptedPromotion(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, people := startWithApprovers(t, appliancetest.Port())
	session := n.Home.Key(t, access.Operator).Filled(t)
	s := startStandby(t, n)
	s.waitUntilCaughtUp(t, n)
	require.NoError(t, n.End())

	// A damaged picture holds up the promotion until it is repaired.
	s.stop()
	intact := filepath.Join(t.TempDir(), "intact")
	require.NoError(t, os.CopyFS(intact, os.DirFS(n.source.Target)))
	damaged := losePicture(t, n, s)
	s.start(t)
	status := s.waitForStatus(t, func(s *offline.StandbyStatus) bool { return s.PicturesLost == 1 })
	assert.NotEmpty(t, status.Problem, "status.Problem")
	s.approve(t, backup.OldSiteStopped, people[:]...)
	s.requirePromotionRefused(t, offline.PromoteOptions{}, "1 picture is damaged or missing")
	rename(t, filepath.Join(intact, strings.TrimPrefix(damaged, n.source.Target)), damaged)

	occupied := filepath.Join(s.Data, "node.json")
	require.NoError(t, os.MkdirAll(filepath.Join(occupied, "in the way"), 0o700))
	s.approve(t, backup.OldSiteStopped, people[:]...)
	s.requirePromotionRefused(t, offline.PromoteOptions{}, "continues when the standby is started again")
	s.stop()
	require.NoError(t, os.RemoveAll(occupied))
	r, err := appliance.RunStandby(t.Context(), s.config, func(string) {})
	require.NoError(t, err)
	require.EqualValues(t, 2, r.Epoch, "Epoch")
	require.Empty(t, r.ReadOnly, "ReadOnly")
	promoted := s.openNode(t, n)
	promoted.At(n.Home.Key(t, access.Operator)).Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200)
	promoted.waitForBackup(t)
	mustVerify(t, n.source, 2)

	old, err := appliance.New(n.Configuration())
	if err == nil {
		err = old.Open(t.Context())
	}
	if exitcode.Of(err) != exitcode.Fenced {
		t.Errorf("the old node started: %v", err)
	}
}

func TestFenceStopsEveryNode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := appliancetest.StartCluster(t, appliancetest.Config(frequentBackups))
	n := &backedUpNode{Node: c.Nodes[0], internals: c.Nodes[0].Appliance()}
	people := []*appliancetest.Client{n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)}
	n.source = enableBackup(t, n.Node, t.TempDir(), t.TempDir())
	n.waitForBackup(t)
	s := startStandby(t, n, func(c *appliance.Config) { c.Peer, c.PeerListen = "127.0.0.1:1", "127.0.0.1:0" })
	s.approve(t, backup.OldSiteIsolated, people...)
	promoted, r := s.promote(t, offline.PromoteOptions{}, n)
	assert.Len(t, r.Former, 2, "Former")
	for _, old := range c.Nodes {
		waitUntilFenced(t, old)
	}
	promoted.Serving(t)
	promoted.Home.NewKey(t, access.Operator)
}
