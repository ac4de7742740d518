package tier_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/backup/s3test"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
	"gatehouse/store/testtier"
)

func TestOnlyOldPicturesWithABackupLeave(t *testing.T) {
	w, dir := newWorld(t), t.TempDir()
	w.enable(dir)
	old, open := w.verify(state.Approved), w.verify(state.InReview)
	w.pass(29 * day)
	young := w.verify(state.Rejected)
	w.pass(2 * day)
	w.wantOnNode(old, true)
	w.wantProblem("no backup is enabled")
	w.wantFiles(dir, 0)

	w.enableBackup()
	mount := w.unmount(w.backup)
	w.pass(day)
	w.wantOnNode(old, true)
	w.wantProblem("pictures stay on the nodes")
	mount()
	w.pass(time.Minute)
	w.wantProblem("")
	w.wantOnNode(old, false)
	w.wantOnNode(open, true)
	w.wantOnNode(young, true)
	w.wantFiles(w.backup, 2)
	if b, err := os.ReadFile(fileOf(dir, old.Evidence[0])); err != nil || strings.Contains(string(b), "picture ") {
		t.Errorf("the tier holds %q: %v", b, err)
	}
	if got := w.status().Total(); got.Pictures != 2 || got.Bytes != old.Evidence[0].Stored+old.Evidence[1].Stored {
		t.Errorf("the status counts %+v", got)
	}
}

func TestErasureWaitsForATierThatIsGone(t *testing.T) {
	w, dir, s := tieredWorld(t)
	mount := w.unmount(dir)
	w.wantOnNode(s, false) // from the backup
	if _, err := w.tier.Enable(t.Context(), w.admin, backup.Location{Address: dir}, 60); err == nil || !strings.Contains(err.Error(), "mount it") {
		t.Errorf("the empty mount point: %v", err)
	}
	w.erase(s)
	w.pass(time.Minute)
	w.wantProblem("check that the folder is mounted")
	mount()
	w.elect(time.Hour)
	w.pass(time.Minute)
	w.wantProblem("")
	w.wantFiles(dir, 0)
}

func TestRetentionDeletesAndAHoldKeeps(t *testing.T) {
	w, dir, held := tieredWorld(t)
	w.verify(state.Rejected)
	w.pass(31 * day)
	w.wantFiles(dir, 4)
	w.Do(command.Type_SET_HOLD, kyctest.Bank, &command.SetHold{Hold: &command.Hold{Tenant: kyctest.Bank, Object: held.Subject, Reason: []byte("why")}})
	w.Do(command.Type_SET_RELATIONSHIP, kyctest.Bank, &command.SetRelationship{Subject: held.Subject, Relationship: "ended", SinceNs: w.Now().UnixNano()})
	periods := &command.Periods{Pictures: 1, Templates: 60, Results: 60}
	w.Do(command.Type_SET_RETENTION, kyctest.Bank, &command.SetRetention{Periods: periods})
	second := kyctest.Caller(kyctest.Bank, kyctest.Bank)
	_, err := w.Store.Propose(t.Context(), second, command.Type_SET_RETENTION, &command.SetRetention{Periods: periods, Approve: true}, nil,
		proposal.Event(second, audit.ConfigPropose, "tenant", kyctest.Bank))
	w.must(err)
	for range 80 { // retention waits for a steady clock
		w.Advance(day / 2)
		w.Do(command.Type_TICK, "", &command.Tick{})
	}
	w.pass(day)
	w.wantFiles(dir, 2)
	w.wantOnNode(held, false)
}

func TestFullTierKeepsThePicturesOnTheNodes(t *testing.T) {
	w, dir, first := tieredWorld(t)
	incoming := filepath.Join(dir, "incoming")
	w.must(errors.Join(os.RemoveAll(incoming), os.WriteFile(incoming, nil, 0o600))) // no temporary file can be made
	s := w.verify(state.Approved)
	w.pass(31 * day)
	w.wantProblem("pictures stay on the nodes: " + dir)
	w.wantOnNode(s, true)
	w.wantOnNode(first, false)
	w.must(os.Remove(incoming))
	w.pass(time.Minute)
	w.wantProblem("")
	w.wantOnNode(s, false)
}

// An unreachable picture must not pass for a lost one, or a model migration would give up the face.
func TestUnreachableIsNotLost(t *testing.T) {
	w, dir, s := tieredWorld(t)
	e := s.Evidence[0]
	read := func() error { _, err := w.Store.ReadEvidence(t.Context(), s, e); return err }
	w.must(os.Remove(fileOf(w.backup, e)))
	mount := w.unmount(dir)
	kyctest.WantProblem(t, read(), problem.Unavailable)
	mount()
	w.damage(fileOf(dir, e))
	mount = w.unmount(w.backup)
	kyctest.WantProblem(t, read(), problem.Unavailable)
	mount()
	kyctest.WantProblem(t, read(), problem.Damaged)
	w.pass(8 * day)
	w.wantProblem("has an intact copy of some pictures (1)")
}

func TestForgottenTargetIsNotWaitedFor(t *testing.T) {
	w, dir, s := tieredWorld(t)
	e, next := s.Evidence[0], t.TempDir()
	read := func() error { _, err := w.Store.ReadEvidence(t.Context(), s, e); return err }
	w.must(os.Remove(fileOf(w.backup, e)))
	w.unmount(dir)
	w.enable(next)
	w.pass(time.Minute)
	kyctest.WantProblem(t, read(), problem.Unavailable)
	w.must(w.tier.Forget(t.Context(), w.admin, dir))
	w.pass(time.Minute)
	kyctest.WantProblem(t, read(), problem.Damaged)
	w.wantFiles(next, 1)
	w.wantProblem("has an intact copy of some pictures (1)")
	if got := w.status(); len(got.Targets) != 1 {
		t.Errorf("the former target is still there: %+v", got)
	}
}

func TestBackupInsideTheTierIsRefused(t *testing.T) {
	w, dir, _ := tieredWorld(t)
	inside := filepath.Join(dir, "backup")
	w.must(os.Mkdir(inside, 0o700))
	if err := w.backUpTo(inside); err == nil || !strings.Contains(err.Error(), "is inside") {
		t.Errorf("both copies in one folder: %v", err)
	}
}

func TestHangingTierIsAbandoned(t *testing.T) {
	w, dir, s := tieredWorld(t)
	file := fileOf(dir, s.Evidence[0])
	w.must(errors.Join(os.Remove(file), syscall.Mkfifo(file, 0o600))) // opening it blocks, whatever the context says
	t.Cleanup(func() {
		if f, err := os.OpenFile(file, os.O_RDWR, 0); err == nil {
			f.Close()
		}
	})
	for timeout := 50 * time.Millisecond; ; timeout *= 4 { // on a busy machine, the backup may miss the timeout too
		w.elect(timeout)
		if _, err := w.Store.ReadEvidence(t.Context(), s, s.Evidence[0]); err == nil {
			return
		} else if kyctest.WantProblem(t, err, problem.Unavailable); t.Failed() || timeout > time.Minute {
			t.Fatal(err)
		}
	}
}

func TestScrubRepairsBothWays(t *testing.T) {
	w, dir, a := tieredWorld(t)
	b := w.verify(state.Approved)
	w.pass(31 * day)
	w.damage(fileOf(dir, a.Evidence[0]))
	w.damage(fileOf(w.backup, a.Evidence[1]))
	w.must(errors.Join(os.Remove(fileOf(dir, b.Evidence[0])), os.Remove(fileOf(w.backup, b.Evidence[1]))))
	w.wantOnNode(a, false)
	w.elect(time.Hour)
	w.pass(8 * day)
	s := w.status()
	require.EqualValues(t, 4, s.Repaired, "Repaired")
	require.WithinDuration(t, w.Now(), s.Scrubbed, 0, "Scrubbed")
	require.Empty(t, s.Problem, "Problem")
	for _, gone := range []string{dir, w.backup} {
		mount := w.unmount(gone)
		w.wantReadable(a)
		w.wantReadable(b)
		mount()
	}
}

func TestOrphansAreDeleted(t *testing.T) {
	w, dir, s := tieredWorld(t)
	orphan := fileOf(dir, &command.Evidence{Blob: strings.Repeat("7", 64)})
	w.must(errors.Join(os.MkdirAll(filepath.Dir(orphan), 0o700), os.WriteFile(orphan, nil, 0o600)))
	w.elect(time.Hour) // begins a new search, because the earlier one may have passed the orphan's folder
	for range backup.PictureFolders {
		w.pass(time.Minute)
	}
	w.wantFiles(dir, 2)
	w.wantOnNode(s, false)
}

func TestChangeTargetAndDisable(t *testing.T) {
	w, first, s := tieredWorld(t)
	alias := filepath.Join(t.TempDir(), "alias")
	w.must(os.Symlink(first, alias))
	w.enable(alias)
	w.pass(time.Minute)
	w.wantFiles(first, 2)

	second, third := t.TempDir(), t.TempDir()
	w.enable(second)
	w.pass(time.Minute)
	w.wantFiles(first, 0)
	w.wantFiles(second, 2)

	w.unmount(second)
	w.enable(third)
	w.pass(time.Minute)
	w.wantFiles(third, 2)
	w.wantProblem(second)
	kyctest.WantProblem(t, w.tier.Forget(t.Context(), w.admin, third), problem.ClusterState)
	w.must(w.tier.Forget(t.Context(), w.admin, second))
	w.pass(time.Minute)
	w.wantProblem("")

	w.tier.HasSpace = func(uint64) bool { return false }
	kyctest.WantProblem(t, w.tier.Disable(t.Context(), w.admin), problem.ClusterState)
	w.elect(time.Hour)
	w.must(w.tier.Disable(t.Context(), w.admin))
	w.pass(time.Minute)
	w.wantOnNode(s, true)
	w.wantFiles(third, 0)
	if got := w.status(); got.Enabled || len(got.Targets) > 0 {
		t.Errorf("left: %+v", got)
	}
}

func TestCopyLeavesTheTierAlone(t *testing.T) {
	w, dir, erased := tieredWorld(t)
	kept := w.verify(state.Approved)
	w.pass(31 * day)
	claim, err := os.ReadFile(filepath.Join(dir, "tier.json"))
	w.must(err)
	w.Do(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2, Reason: state.CopyReason})
	w.erase(erased)
	late := w.verify(state.Approved)
	w.pass(31 * day)
	w.wantOnNode(late, true)
	w.wantOnNode(kept, false)
	_, err = w.tier.Enable(t.Context(), w.admin, backup.Location{Address: dir}, 30)
	kyctest.WantProblem(t, err, problem.BadValue)
	w.must(w.tier.Disable(t.Context(), w.admin))
	w.pass(time.Minute)
	w.wantOnNode(kept, true)
	w.wantFiles(dir, 4)
	if now, err := os.ReadFile(filepath.Join(dir, "tier.json")); string(now) != string(claim) {
		t.Errorf("the claim is %s: %v", now, err)
	}
}

func TestRestoredClusterTakesTheTierOver(t *testing.T) {
	w, dir, s := tieredWorld(t)
	w.Do(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2, Reason: "restored"})
	w.pass(time.Minute)
	w.wantProblem("")
	file := filepath.Join(dir, "tier.json")
	claim, err := os.ReadFile(file)
	w.must(err)
	w.must(os.WriteFile(file, []byte(strings.Replace(string(claim), `"epoch":2`, `"epoch":3`, 1)), 0o600))
	w.erase(s)
	w.pass(time.Minute)
	w.wantProblem("has taken it over")
	w.wantFiles(dir, 2)
}

func TestEnableRefuses(t *testing.T) {
	w, used, foreign := newWorld(t), t.TempDir(), t.TempDir()
	w.enableBackup()
	w.must(os.WriteFile(filepath.Join(used, "notes.txt"), nil, 0o600))
	w.must(os.WriteFile(filepath.Join(foreign, "tier.json"), []byte(`{"format":1,"cluster":"clu_b","id":"x"}`), 0o600))
	for address, want := range map[string]string{
		"": "absolute path", "relative": "absolute path", used + "/none": "no such folder", used: "notes.txt", foreign: "another cluster",
		w.backup + "/pictures": "overlaps", w.Dir: "overlaps", "http://127.0.0.1/bucket": "looks like https", "https://127.0.0.1/bucket": "needs credentials",
	} {
		_, err := w.tier.Enable(t.Context(), w.admin, backup.Location{Address: address}, 30)
		kyctest.WantProblem(t, err, problem.BadValue)
		if err != nil {
			assert.ErrorContains(t, err, want, "%q", address)
		}
	}
	_, err := w.tier.Enable(t.Context(), w.admin, backup.Location{Address: t.TempDir()}, -1)
	kyctest.WantProblem(t, err, problem.BadValue)
	kyctest.WantProblem(t, w.tier.Disable(t.Context(), w.admin), problem.ClusterState)

}

func TestObjectStore(t *testing.T) {
	testtier.Full(t)
	store, w := s3test.Start(t), newWorld(t)
	store.CreateBucket(t, "tier", s3test.BucketOptions{Versioned: true})
	store.CreateBucket(t, "locked", s3test.BucketOptions{LockDays: 1})
	w.enableBackup()
	for _, l := range []backup.Location{store.Location("locked/a", s3test.Pruner), store.Location("tier/a", s3test.AppendOnly)} {
		if _, err := w.tier.Enable(t.Context(), w.admin, l, 30); err == nil || !strings.Contains(err.Error(), "could not be deleted") {
			t.Errorf("%s as %s: %v", l.Address, l.Access.Key, err)
		}
	}
	if _, err := w.tier.Enable(t.Context(), w.admin, store.Location("locked/b", s3test.Root), 30); err == nil || !strings.Contains(err.Error(), "object lock") {
		t.Errorf("a bucket with object lock: %v", err)
	}
	if seen, unseen := store.Versions(t, "locked", "b/"), store.Versions(t, "locked", "a/"); len(seen) > 0 || len(unseen) > 1 {
		t.Errorf("locked probes: %v where the lock could be read, %v where it could not", seen, unseen)
	}
	_, err := w.tier.Enable(t.Context(), w.admin, store.Location("tier/b", s3test.Pruner), 30)
	w.must(err)
	s := w.verify(state.Approved)
	w.pass(31 * day)
	mount := w.unmount(w.backup)
	w.wantOnNode(s, false)
	mount()
	w.erase(s)
	w.pass(time.Minute)
	if left := store.Versions(t, "tier", "b/pictures"); len(left) > 0 {
		t.Errorf("versions are left: %v", left)
	}
}

func TestScrubOutlivesItsLeader(t *testing.T) {
	w, dir, s := tieredWorld(t)
	first, last := s.Evidence[0], s.Evidence[1]
	if first.Blob > last.Blob {
		first, last = last, first
	}
	w.damage(fileOf(dir, first))
	w.damage(fileOf(dir, last))
	w.Do(command.Type_REPORT_TIER, "", &command.TierReport{ScrubbedNs: w.Now().UnixNano(), ScrubAfter: first.Blob})
	w.elect(time.Hour)
	w.pass(time.Minute)
	require.EqualValues(t, 1, w.status().Repaired, "repaired after the former leader's place")
	w.pass(8 * day)
	require.EqualValues(t, 1, w.status().Repaired, "repaired by the next scrub")
}

func TestLongScrubIsAJob(t *testing.T) {
	testtier.Full(t)
	w, _, _ := tieredWorld(t)
	for range tiered.MaxTierBatch / 2 {
		w.verify(state.Approved)
	}
	w.pass(31 * day)
	w.pass(time.Minute) // the end of a scrub that may have begun
	w.pass(8 * day)

	jobs, err := w.tier.Jobs()
	require.NoError(t, err)
	require.Len(t, jobs, 1, "jobs after the scrub's first batch")
	require.Equal(t, "tier_scrub", jobs[0].Kind, "Kind")
	require.EqualValues(t, tiered.MaxTierBatch+2, jobs[0].Total, "Total")
	report, err := state.Read(w.Store.State, (*state.View).TierReport)
	require.NoError(t, err)
	require.NotEmpty(t, report.ScrubAfter, "the place for a new leader")

	w.pass(time.Minute)
	jobs, _ = w.tier.Jobs()
	require.Empty(t, jobs, "jobs after its end")
}
