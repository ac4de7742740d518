package appliance_test

import (
	"bytes"
	cryptorand "crypto/rand"
	"os"
	"slices"
	"testing"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/backup/s3test"
	"gatehouse/store/testtier"
)

// These are the steps of TestVerifiedBackupRestores for the storage tier. Its people belong to a test tenant, whose
// sessions end without running a model. All other steps then run with pictures that only the tier and the backups have.

// startTier enables the tier, and moves a picture there.
func (w *backupScenario) startTier() {
	bank := w.node.TestTenant(w.t, "specimens")
	w.tierOperator, w.tierCompliance = bank.Key(w.t, access.Operator), bank.Key(w.t, access.Compliance)
	w.history.tierTenant, w.tierDir = bank.ID, w.t.TempDir()
	w.addTieredPerson()
}

// addTieredPerson adds a person whose picture leaves the node.
func (w *backupScenario) addTieredPerson() {
	p := modelPerson{picture: appliancetest.Outcome(w.t, "approved")}
	before := w.applied()
	a := w.tierOperator.Decided(w.t, w.tierOperator.VerifyKind(w.t, "document", cryptorand.Text(), p.picture))
	p.session, p.subject, p.created = a.Text(w.t, "id"), a.Text(w.t, "subject"), logSpan{before, w.applied()}
	p.uploaded = p.created
	w.history.tiered = append(w.history.tiered, p)
	w.scrubTier()
}

// scrubTier enables the tier again, which starts a pass and a scrub, and waits until the tier has exactly its pictures.
func (w *backupScenario) scrubTier() {
	var s api.Tier
	w.call(w.node.Home.Admin, "PUT", "/v1/tier", appliancetest.JSON(map[string]any{"target": w.tierDir, "after_days": 0})).Want(w.t, 200)
	want := len(slices.DeleteFunc(slices.Clone(w.history.tiered), func(p modelPerson) bool { return p.erased != (logSpan{}) }))
	w.waitFor("the tier has its pictures", func() bool {
		s = tierStatus(w.t, w.node.Home.Admin)
		return len(*s.Targets) == 1 && (*s.Targets)[0].Pictures == int64(want) && (*s.Targets)[0].Deletions == 0 && s.Error == nil &&
			s.ScrubbedAt != nil && s.ScrubbedAt.After(w.scrubbed) && len(picturesIn(w.t, w.tierDir)) == want
	})
	w.scrubbed = *s.ScrubbedAt
	w.readTiered()
}

func (w *backupScenario) readTiered() {
	for _, p := range w.history.tiered {
		if p.erased != (logSpan{}) {
			continue
		}
		a := w.call(w.tierCompliance, "GET", "/v1/sessions/"+p.session+"/evidence/document_front", nil, "Purpose: compliance").Want(w.t, 200)
		if !bytes.Equal(a.Body, p.picture) {
			w.t.Fatalf("the picture of %s differs", p.session)
		}
	}
}

func (w *backupScenario) eraseTiered() {
	w.addTieredPerson()
	p := &w.history.tiered[len(w.history.tiered)-1]
	_, p.erased = w.callWithSpan(w.tierCompliance, "DELETE", "/v1/subjects/"+p.subject+"?reason=subject_request", nil, 200)
	w.scrubTier()
}

func (w *backupScenario) moveTier() {
	w.tierDir = w.t.TempDir()
	w.scrubTier()
}

// loseTiered deletes the tier's pictures, which the backup then has to replace.
func (w *backupScenario) loseTiered() {
	w.waitForBackups()
	for _, file := range picturesIn(w.t, w.tierDir) {
		w.must(os.Remove(file))
	}
	w.readTiered()
	w.scrubTier()
}

func TestTierCredentialsSurviveKeyRotation(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	store, w := s3test.Start(t), newBackupScenario(t, 1)
	store.CreateBucket(t, "tier", s3test.BucketOptions{})
	l := store.Location("tier/pictures", s3test.Pruner)
	w.call(w.node.Home.Admin, "PUT", "/v1/tier", appliancetest.JSON(map[string]any{"target": l.Address, "after_days": 0, "access": l.Access,
		"store_authority": l.Authority})).Want(t, 200)
	w.waitFor("the picture is in the store", func() bool { return len(*tierStatus(t, w.node.Home.Admin).Targets) == 1 })
	w.rotateKeys()
	w.restart(func() { w.hideFolder(w.backups[0].Target) })
	w.readTiered()
}
