package tier_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestStatusChecksTheTargetNow(t *testing.T) {
	w, dir, s := tieredWorld(t)
	if got := w.status(); got.Problem != "" || got.Free <= 0 {
		t.Fatalf("a working tier: %+v", got)
	}
	mount := w.unmount(dir)
	if got := w.status(); !strings.Contains(got.Problem, "check that the folder is mounted") || got.Free >= 0 {
		t.Fatalf("before the leader's next step: %+v", got)
	}
	w.wantReadable(s)
	w.wantProblem("failed to read pictures from the tier (2)")
	w.pass(time.Minute)
	if got := w.status().Problem; strings.Count(got, "is mounted") != 1 {
		t.Errorf("the leader and the node both report it: %s", got)
	}
	mount()
	w.pass(time.Minute)
	w.wantProblem("")
}

func TestStatusShowsWrongBytesUntilTheyAreRepaired(t *testing.T) {
	w, dir, s := tieredWorld(t)
	w.damage(fileOf(dir, s.Evidence[0]))
	w.wantReadable(s)
	if got, err := w.tier.Status(); err != nil || !strings.Contains(got.Problem, "(1), such as "+s.Evidence[0].Blob) {
		t.Fatalf("the alarm gets %+v, %v", got, err)
	}
	w.wantProblem("start a scrub")
	w.enable(dir)
	w.pass(time.Minute)
	w.wantProblem("")

	w.damage(fileOf(dir, s.Evidence[1]))
	w.wantReadable(s)
	w.wantProblem(s.Evidence[1].Blob)
	w.erase(s)
	w.wantProblem("")
}

func TestStatusNamesEveryProblem(t *testing.T) {
	w, dir, _ := tieredWorld(t)
	row := &command.Backup{Target: w.backup, Keys: t.TempDir(), Key: []byte("sealed"), Receiver: []byte("public")}
	w.Do(command.Type_SET_BACKUP, "", &command.SetBackup{Backup: row}) // as a promotion without the backup does
	w.wantProblem("the tier holds the only copies of its pictures (2)")
	w.unmount(dir)
	w.wantProblem("check that the folder is mounted")
	w.wantProblem("the only copies")
	w.must(w.tier.Disable(t.Context(), w.admin))
	w.wantProblem("the only copies")
}

func TestForgetTakesAnAddressAsEnableDoes(t *testing.T) {
	w, dir, _ := tieredWorld(t)
	for _, suffix := range []string{"/", "//", "/."} {
		next := t.TempDir()
		w.unmount(dir)
		w.enable(next + suffix)
		w.pass(time.Minute)
		kyctest.WantProblem(t, w.tier.Forget(t.Context(), w.admin, next+suffix), problem.ClusterState)
		w.must(w.tier.Forget(t.Context(), w.admin, dir+suffix))
		w.pass(time.Minute)
		got := w.status()
		require.Len(t, got.Targets, 1, "%q: Targets", suffix)
		require.Equal(t, next, got.Targets[0].Address, "%q: Targets[0].Address", suffix)
		require.Empty(t, got.Problem, "%q: Problem", suffix)
		dir = next
	}
}

func TestScrubReplacesUnreadableFiles(t *testing.T) {
	w, dir, s := tieredWorld(t)
	other := w.verify(state.Approved)
	w.pass(31 * day)
	unreadable := func(file string) { w.must(errors.Join(os.Remove(file), os.Symlink(file, file))) }
	unreadable(fileOf(dir, s.Evidence[0]))
	w.pass(8 * day)
	got := w.status()
	require.EqualValues(t, 1, got.Repaired, "Repaired")
	require.Empty(t, got.Problem, "Problem")
	mount := w.unmount(w.backup)
	w.wantReadable(s)
	mount()

	// The error may pass, so a file without another copy is neither touched nor counted as lost.
	file := fileOf(dir, other.Evidence[0])
	unreadable(file)
	w.must(os.Remove(fileOf(w.backup, other.Evidence[0])))
	w.pass(8 * day)
	w.wantProblem("the scrub waits")
	_, err := os.Lstat(file)
	require.NoError(t, err)
	assert.Zero(t, w.status().Lost, "status.Lost")
}
