package appliance_test

import (
	"bytes"
	"cmp"
	cryptorand "crypto/rand"
	"errors"
	"flag"
	"fmt"
	"image"
	"image/jpeg"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/backup"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

var (
	backupSeed   = flag.Uint64("backup-seed", 1, "first seed of TestVerifiedBackupRestores")
	backupSeeds  = flag.Uint64("backup-seeds", 1, "number of seeds of TestVerifiedBackupRestores")
	backupRounds = flag.Int("backup-rounds", 1, "how often TestVerifiedBackupRestores takes each kind of step with one seed")
)

// TestVerifiedBackupRestores takes a node through writes, administration and faults in a random order,
// and checks after each step that:
//
//   - a backup that verifies restores everything acknowledged up to its index, and nothing else;
//   - a backup whose status is clean verifies;
//   - the backup catches up by itself once a fault has ended.
//
// The seed fixes the steps, but not how they interleave with the node's own work.
func TestVerifiedBackupRestores(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	for seed := *backupSeed; seed < *backupSeed+*backupSeeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newBackupScenario(t, seed)
			steps := slices.Repeat([]backupStep{
				{"write", w.addPeople}, {"erase", w.erase}, {"rotate the keys", w.rotateKeys}, {"renew the erasure keys", w.renewErasureKeys},
				{"prune", w.prune}, {"move", w.moveBackup}, {"second target", w.toggleSecondBackup}, {"change the secret", w.changeSecret},
				{"roll back, then continue", func() { w.rollBack(w.continueRolledBack) }}, {"roll back, then restore", func() { w.rollBack(w.restore) }},
				{"kill", w.kill}, {"full target", w.fillTarget}, {"target refuses pictures", w.refusePictures}, {"target vanishes", w.hideTarget},
				{"damage", w.damage},
				{"erase a tiered picture", w.eraseTiered}, {"move the tier", w.moveTier}, {"the tier loses its pictures", w.loseTiered},
			}, *backupRounds)
			w.rand.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
			passed := 0
			for _, s := range steps {
				w.tracef("%s", s.name)
				s.do()
				if w.checkInvariants() {
					passed++
				}
			}
			w.readTiered()
			w.waitForBackups()
			w.checkInvariants()
			t.Logf("verify passed after %d of %d steps; %d restores were compared", passed, len(steps), w.restores)
			if 2*passed < len(steps) {
				t.Error("verify passed too rarely for the test to show anything")
			}
		})
	}
}

type backupStep struct {
	name string
	do   func()
}

// modelBackup is an enabled backup, and the history that it must hold.
type modelBackup struct {
	offline.Source
	history *backupModel
	// tampered is set while the target has been changed in a way that the node cannot know at once.
	tampered bool
}

// backupScenario is a node, its backups and their model.
type backupScenario struct {
	t                    *testing.T
	rand                 *rand.Rand
	node                 *appliancetest.Node
	operator, compliance *appliancetest.Client
	history              *backupModel
	backups              []*modelBackup // the first, and perhaps the second
	trace                []string
	restores             int

	tierOperator, tierCompliance *appliancetest.Client
	tierDir                      string
	scrubbed                     time.Time
}

func newBackupScenario(t *testing.T, seed uint64) *backupScenario {
	n := appliancetest.Start(t, appliancetest.Port(), appliancetest.Config(func(c *appliance.Config) {
		c.BackupEvery = 100 * time.Millisecond
		c.Renewals = keyrotation.Schedule{Every: 50 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	}))
	w := &backupScenario{t: t, rand: rand.New(rand.NewPCG(seed, 0)), node: n, history: &backupModel{tenant: n.Home.ID},
		operator: n.Home.Key(t, access.Operator), compliance: n.Home.Key(t, access.Compliance)}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("repeat with -backup-seed %d -backup-rounds %d; the steps were:\n%s", seed, *backupRounds, strings.Join(w.trace, "\n"))
		}
	})
	w.addPeople()
	w.enable(0)
	w.startTier()
	return w
}

func (w *backupScenario) tracef(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("entry %d: ", w.applied())+fmt.Sprintf(format, args...))
}

func (w *backupScenario) must(err error) {
	w.t.Helper()
	require.NoError(w.t, err)
}

func (w *backupScenario) applied() uint64 { return w.node.Appliance().Applied() }

func (w *backupScenario) waitFor(what string, so func() bool) {
	w.t.Helper()
	testwait.Until(w.t, so, func() string {
		return fmt.Sprintf("%s, at entry %d: %s", what, w.applied(), w.call(w.node.Home.Admin, "GET", "/v1/backup", nil).Body)
	})
}

// call sends a request until the node is available, as a client would.
func (w *backupScenario) call(c *appliancetest.Client, method, path string, body *appliancetest.Body, headers ...string) (a *appliancetest.Response) {
	w.t.Helper()
	testwait.Until(w.t, func() bool {
		a = c.Do(w.t, method, path, body, headers...)
		return a.Status != http.StatusServiceUnavailable
	}, func() string { return string(a.Body) })
	return a
}

// isUpToDate reports whether a backup's status claims that it has everything up to an entry.
func (w *backupScenario) isUpToDate(slot int, index uint64) bool {
	s := w.status(slot)
	return s.Enabled && uint64(*s.Index) >= index && *s.PicturesLagSeconds == 0 && s.PicturesMissing != nil && *s.PicturesMissing == 0 &&
		s.Error == nil && s.Running == nil
}

func (w *backupScenario) status(slot int) *api.Backup {
	var s api.Backup
	w.call(w.node.Home.Admin, "GET", "/v1/backup", nil).Want(w.t, 200).JSON(w.t, &s)
	return cmp.Or([]*api.Backup{&s, s.Second}[slot], &api.Backup{})
}

// waitForBackups waits until all backups have caught up.
func (w *backupScenario) waitForBackups() {
	w.t.Helper()
	index := w.applied()
	for slot := range w.backups {
		w.waitFor("the backup catches up", func() bool { return w.isUpToDate(slot, index) })
	}
}

// checkInvariants tests the invariants on each backup, and reports whether all of them verified.
func (w *backupScenario) checkInvariants() (verified bool) {
	w.t.Helper()
	verified = true
	for slot, b := range w.backups {
		index := w.applied()
		clean := w.isUpToDate(slot, index) && !b.tampered
		dir := w.t.TempDir()
		v, err := offline.VerifyBackup(w.t.Context(), b.Source, dir, time.Now())
		w.tracef("  backup %d: clean status %v, verify %+v, %v", slot+1, clean, v, err)
		if clean && (err != nil || v.Index < index) {
			w.t.Fatalf("the status is clean at entry %d, but verify says %+v, %v", index, v, err)
		}
		if err != nil {
			verified = false
			continue
		}
		out, err := offline.Restore(w.t.Context(), offline.RestoreOptions{Source: b.Source, Data: filepath.Join(dir, "data"), Copy: true}, time.Now())
		require.NoError(w.t, err)
		require.GreaterOrEqual(w.t, out.Index, v.Index, "Restore.Index")
		require.Nil(w.t, out.Loss, "Restore.Loss")
		w.must(b.history.compare(w.t, b.Source, out, v.Index))
		w.must(os.RemoveAll(dir))
		w.restores++
	}
	return verified
}

// requireRecovery checks that the backups catch up without help, and then verify.
func (w *backupScenario) requireRecovery() {
	w.t.Helper()
	w.waitForBackups()
	if !w.checkInvariants() {
		w.t.Fatal("the backup has caught up, and does not verify")
	}
}

// callWithSpan sends a request, and returns where in the log it has taken effect.
func (w *backupScenario) callWithSpan(c *appliancetest.Client, method, path string, body *appliancetest.Body, want int) (*appliancetest.Response, logSpan) {
	w.t.Helper()
	before := w.applied()
	a := w.call(c, method, path, body, "Idempotency-Key: "+cryptorand.Text()).Want(w.t, want)
	return a, logSpan{before, w.applied()}
}

// addPeople adds some people, each with a picture of their own.
func (w *backupScenario) addPeople() {
	for range 1 + w.rand.IntN(3) {
		m := image.NewGray(image.Rect(0, 0, 640, 480))
		for i := range 640 {
			m.Pix[i] = uint8(w.rand.Uint32())
		}
		var picture bytes.Buffer
		w.must(jpeg.Encode(&picture, m, nil))
		a, created := w.callWithSpan(w.operator, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("")), 201)
		p := modelPerson{session: a.Text(w.t, "id"), subject: a.Text(w.t, "subject"), picture: picture.Bytes(), created: created}
		_, p.uploaded = w.callWithSpan(w.operator, "PUT", "/v1/sessions/"+p.session+"/evidence/document_front",
			&appliancetest.Body{Kind: "image/jpeg", Bytes: p.picture}, 200)
		w.history.people = append(w.history.people, p)
	}
}

// addEntry makes the log longer, by a read that is audited.
func (w *backupScenario) addEntry() {
	w.call(w.compliance, "GET", "/v1/subjects/"+w.history.people[0].subject, nil, "Purpose: compliance").Want(w.t, 200)
}

func (w *backupScenario) erase() { w.eraseSomebody() }

func (w *backupScenario) eraseSomebody() (subject string) {
	w.addPeople()
	for {
		if p := &w.history.people[w.rand.IntN(len(w.history.people))]; p.erased == (logSpan{}) {
			_, p.erased = w.callWithSpan(w.compliance, "DELETE", "/v1/subjects/"+p.subject+"?reason=subject_request", nil, 200)
			return p.subject
		}
	}
}

// renewErasureKeys waits until the keys of an erased person are destroyed, and the log is compacted.
func (w *backupScenario) renewErasureKeys() {
	path := "/v1/subjects/" + w.eraseSomebody() + "/certificate"
	w.waitFor("the node has wiped the keys", func() bool {
		w.addEntry() // the log is compacted only after it has grown
		var c api.ErasureCertificate
		w.call(w.compliance, "GET", path, nil).Want(w.t, 200).JSON(w.t, &c)
		return c.KeysDestroyedAt != nil && len(c.Nodes) == 1 && c.Nodes[0].At != nil
	})
}

// rotateKeys replaces all keys, and waits until the old ones are destroyed.
func (w *backupScenario) rotateKeys() {
	begun, old := time.Now().UnixNano(), regexp.MustCompile(`"old":[1-9]`)
	w.call(w.node.Home.Admin, "POST", "/v1/keys/rotate", nil).Want(w.t, 200)
	w.addPeople()
	s := w.node.Appliance().Records()
	w.waitFor("the rotation ends", func() bool {
		replaced := false
		w.must(s.State.View(func(v *state.View) error {
			row, err := v.Tenant(w.history.tenant)
			if err != nil {
				return err
			}
			if key, err := s.Keys.Tenant(row.Id, row.Key); err == nil { // it fails while the key is being replaced
				earlier, err := key.OldKeyPrefixes()
				replaced = err == nil && len(earlier) == 0 && row.KeyNs >= begun
			}
			return nil
		}))
		return replaced && !old.Match(w.call(w.node.Home.Admin, "GET", "/v1/keys", nil).Want(w.t, 200).Body)
	})
}

func (w *backupScenario) newSecret() string {
	secret, err := backup.NewSecret(cryptorand.Reader)
	w.must(err)
	return secret.Text()
}

// enable points a backup at new folders.
func (w *backupScenario) enable(slot int) {
	b := &modelBackup{Source: offline.Source{Target: filepath.Join(w.t.TempDir(), "data"), Keys: filepath.Join(w.t.TempDir(), "keys"), Secret: w.newSecret()},
		history: w.history}
	w.must(errors.Join(os.Mkdir(b.Target, 0o700), os.Mkdir(b.Keys, 0o700)))
	request := map[string]any{"target": b.Target, "keys_target": b.Keys, "secret": b.Secret, "second": slot == 1}
	w.call(w.node.Home.Admin, "PUT", "/v1/backup", appliancetest.JSON(request)).Want(w.t, 200)
	w.backups = slices.Replace(w.backups, slot, min(slot+1, len(w.backups)), b)
}

// continueRolledBack gives up the history that the backups have, except for its erasures.
func (w *backupScenario) continueRolledBack() {
	_, span := w.callWithSpan(w.node.Home.Admin, "POST", "/v1/backup/continue", nil, 200)
	for _, lost := range w.backups[0].history.people {
		for i, p := range w.history.people {
			if p.subject == lost.subject && p.erased == (logSpan{}) && lost.erased != (logSpan{}) {
				w.history.people[i].erased = span
			}
		}
	}
	for _, b := range w.backups {
		b.history = w.history
	}
}

func (w *backupScenario) moveBackup() {
	w.addPeople()
	w.enable(w.rand.IntN(len(w.backups)))
	w.requireRecovery()
}

// toggleSecondBackup enables the second backup, or disables it if there is one.
func (w *backupScenario) toggleSecondBackup() {
	if len(w.backups) == 1 {
		w.enable(1)
	} else {
		w.call(w.node.Home.Admin, "DELETE", "/v1/backup?second=true", nil).Want(w.t, 200)
		w.backups = w.backups[:1]
	}
	w.addPeople()
}

func (w *backupScenario) changeSecret() {
	w.addPeople()
	secret := w.newSecret()
	var a *appliancetest.Response
	w.waitFor("the secret is changed", func() bool { // it is refused for a moment while the key-ring changes
		a = w.call(w.node.Home.Admin, "PUT", "/v1/backup/secret", appliancetest.JSON(map[string]string{"secret": secret}))
		return a.Status != http.StatusConflict
	})
	a.Want(w.t, 200)
	for _, b := range w.backups {
		b.Secret = secret
	}
}

func (w *backupScenario) anyBackup() *modelBackup { return w.backups[w.rand.IntN(len(w.backups))] }

func (w *backupScenario) backUpNow() {
	w.call(w.node.Home.Admin, "POST", "/v1/backup/run", nil).Want(w.t, 200)
	w.waitForBackups()
}

// prune ages a backup by a month, and requires that copies, log parts and pictures are deleted.
func (w *backupScenario) prune() {
	b := w.anyBackup()
	w.addPeople()
	w.waitForBackups()
	p := &w.history.people[len(w.history.people)-1]
	_, p.erased = w.callWithSpan(w.compliance, "DELETE", "/v1/subjects/"+p.subject+"?reason=subject_request", nil, 200)
	w.waitForBackups()
	w.backUpNow()
	w.backUpNow()
	then := time.Now().AddDate(0, 0, -31)
	for _, file := range slices.Concat(listFiles(w.t, filepath.Join(b.Target, "state")), listFiles(w.t, filepath.Join(b.Target, "unnamed"))) {
		w.must(os.Chtimes(file, then, then))
	}
	w.addPeople()
	w.backUpNow()
	_, err := offline.Drill(w.t.Context(), b.Source, w.t.TempDir(), time.Now())
	w.must(err)
	gone, err := offline.PruneBackup(w.t.Context(), b.Source, 30*24*time.Hour, true, time.Now())
	require.NoError(w.t, err)
	require.NotZero(w.t, gone.Copies, "gone.Copies")
	require.NotZero(w.t, gone.Log, "gone.Log")
	require.NotZero(w.t, gone.Pictures, "gone.Pictures")
}

func (w *backupScenario) restart(meanwhile func()) {
	w.node.Restart(w.t, meanwhile)
	w.node.Serving(w.t)
}

func (w *backupScenario) removeNode() {
	w.must(errors.Join(os.RemoveAll(w.node.Data), os.Remove(w.node.Data+".seal")))
}

// rollBack takes the node back to an earlier copy of its directory and lets it overtake its backups,
// which must keep the history that they have. wayOut is what the operator does then.
func (w *backupScenario) rollBack(wayOut func()) {
	snapshot, earlier := filepath.Join(w.t.TempDir(), "snapshot"), w.history.clone()
	w.restart(func() {
		copyPath(w.t, w.node.Data, snapshot)
		copyPath(w.t, w.node.Data+".seal", snapshot+".seal")
	})
	lostOrNew := []func(){w.addPeople, w.erase, w.renewErasureKeys}
	lostOrNew[w.rand.IntN(len(lostOrNew))]()
	w.waitForBackups()
	end := w.applied()
	w.restart(func() {
		w.removeNode()
		rename(w.t, snapshot, w.node.Data)
		rename(w.t, snapshot+".seal", w.node.Data+".seal")
		for _, b := range w.backups { // or else the node would stop at once
			rename(w.t, b.Target, b.Target+".away")
		}
	})
	w.history = earlier
	w.tracef("  rolled back from entry %d", end)
	lostOrNew[w.rand.IntN(len(lostOrNew))]()
	for w.applied() <= end {
		w.addEntry()
	}
	for _, b := range w.backups {
		rename(w.t, b.Target+".away", b.Target)
	}
	w.waitFor("the status names the rollback", func() bool { return w.status(0).RolledBack != nil })
	if !w.checkInvariants() {
		w.t.Fatal("the node has spoiled the backup")
	}
	wayOut()
	w.addPeople()
	w.waitForBackups()
}

// restore replaces the node with what one of its backups has, which must have caught up.
func (w *backupScenario) restore() {
	b := w.anyBackup()
	var out *offline.RestoreResult
	w.restart(func() {
		w.removeNode()
		var err error
		out, err = offline.Restore(w.t.Context(), offline.RestoreOptions{Source: b.Source, Data: w.node.Data, ClusterIsGone: true}, time.Now())
		w.must(err)
		w.must(b.history.compare(w.t, b.Source, out, out.Index))
	})
	w.history, w.backups = b.history, []*modelBackup{b}
	w.waitFor("the node fetches its pictures", func() bool {
		return len(slices.DeleteFunc(listFiles(w.t, filepath.Join(w.node.Data, "blobs")),
			func(f string) bool { return len(filepath.Base(f)) != 64 })) >= out.Pictures
	})
}

// hideFolder atomically takes a folder away from the node, and returns a function that puts it back.
func (w *backupScenario) hideFolder(dir string) (undo func()) {
	rename(w.t, dir, dir+".away")
	return func() { rename(w.t, dir+".away", dir) }
}

// kill leaves a backup as a crash would: its folders freeze at a random piece of a requested backup,
// half-written files included. The node also loses its record of progress, which it does not sync.
func (w *backupScenario) kill() {
	b, admin, pieces := w.anyBackup(), w.node.Home.Admin, 1+w.rand.IntN(6)
	w.addPeople()
	request, ended := admin.Request(w.t, "POST", "/v1/backup/run", nil), make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = admin.Send(request) // the kill may cut it short
	}()
	for seen := map[string]bool{}; len(seen) < pieces; {
		select {
		case <-ended:
			pieces = 0
		case <-time.After(100 * time.Microsecond):
			for _, file := range listFiles(w.t, filepath.Join(b.Target, "incoming")) {
				seen[file] = true
			}
		}
	}
	dataBack, keysBack := w.hideFolder(b.Target), w.hideFolder(b.Keys)
	w.must(w.node.Appliance().Kill())
	<-ended
	err := w.node.RestartAfterFailure(w.t, func() {
		dataBack()
		keysBack()
		progress, err := filepath.Glob(filepath.Join(w.node.Data, "*", "first.json"))
		w.must(err)
		for _, file := range progress {
			w.must(os.Truncate(file, 0))
		}
	})
	require.ErrorIs(w.t, err, appliance.ErrKilled)
	w.node.Serving(w.t)
	w.checkInvariants()
	w.requireRecovery()
}

// runUnderFault runs the node under a fault until its status reports that, and then ends the fault.
func (w *backupScenario) runUnderFault(b *modelBackup, end func()) {
	[]func(){w.addPeople, w.erase, w.renewErasureKeys}[w.rand.IntN(3)]()
	w.addPeople()
	w.waitFor("the status reports the fault", func() bool { return w.status(slices.Index(w.backups, b)).Error != nil })
	w.checkInvariants()
	end()
	b.tampered = false
	w.requireRecovery()
}

// fillTarget makes a target readable but not writable, as a full disk is, by blocking its temporary files.
func (w *backupScenario) fillTarget() {
	b := w.anyBackup()
	incoming := filepath.Join([]string{b.Target, b.Keys}[w.rand.IntN(2)], "incoming")
	w.waitFor("the target is blocked", func() bool { return os.RemoveAll(incoming) == nil && os.WriteFile(incoming, nil, 0o600) == nil })
	w.runUnderFault(b, func() { w.must(os.Remove(incoming)) })
}

// refusePictures lets the log get ahead of its pictures, by dangling links in place of their folders.
func (w *backupScenario) refusePictures() {
	b := w.anyBackup()
	w.waitForBackups()
	var links []string
	for folder := range backup.PictureFolders {
		link := filepath.Join(b.Target, "pictures", fmt.Sprintf("%02x", folder))
		if err := os.Symlink("nowhere", link); !errors.Is(err, fs.ErrExist) {
			w.must(err)
			links = append(links, link)
		}
	}
	slot := slices.Index(w.backups, b)
	for missing := false; !missing; { // a picture may fall into a folder that exists
		w.addPeople()
		index := w.applied()
		w.waitFor("the log goes on", func() bool { return uint64(*w.status(slot).Index) >= index })
		missing = !w.isUpToDate(slot, index)
	}
	w.checkInvariants()
	for _, link := range links {
		w.must(os.Remove(link))
	}
	w.requireRecovery()
}

func (w *backupScenario) hideTarget() {
	b := w.anyBackup()
	b.tampered = true
	w.runUnderFault(b, w.hideFolder([]string{b.Target, b.Keys}[w.rand.IntN(2)]))
}

// damage flips a bit in a piece, and repairs the backup as the message of verify advises.
func (w *backupScenario) damage() {
	b := w.anyBackup()
	w.addPeople()
	w.waitForBackups()
	all := listFiles(w.t, filepath.Join(b.Target, []string{"state", "log", "pictures", "signed", "state-end"}[w.rand.IntN(5)]))
	file := all[int(w.rand.Float64()*float64(len(all)))]
	w.tracef("  %s", file)
	piece, err := os.ReadFile(file)
	w.must(err)
	piece[int(w.rand.Float64()*float64(len(piece)))] ^= 1
	b.tampered = true
	w.must(os.WriteFile(file, piece, 0o600))
	if w.checkInvariants() {
		w.t.Fatal("verify has missed the damage")
	}
	w.must(os.Remove(file))
	w.checkInvariants()
	w.backUpNow()
	b.tampered = false
	w.requireRecovery()
}
