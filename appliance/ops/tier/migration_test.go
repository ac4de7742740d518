package tier_test

import (
	"errors"
	"testing"

	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/cluster/replica"
	"gatehouse/engine/enginetest"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestModelMigrationReadsTheTier(t *testing.T) {
	w, dir, engine := newWorld(t), t.TempDir(), enginetest.Cached(t)
	set := packs.Fixed(engine)
	set.Other = packs.Fixed(enginetest.SecondSpace(t, engine)).Active
	set.Other.Ref.Name, set.Row.Other = "second", set.Other.Ref
	selfie := enginetest.Asset(t, "samples/obama2.jpg")
	picture, err := set.Active.Decode(t.Context(), selfie)
	w.must(err)
	found, err := set.Active.Faces.Detect(t.Context(), picture)
	w.must(err)
	template, err := set.Active.Faces.Embed(t.Context(), picture, &found[0])
	w.must(err)

	w.enableBackup()
	w.enable(dir)
	s := w.verifyFace(state.Approved, selfie, template)
	w.pass(31 * day)
	w.wantOnNode(s, false)
	w.Do(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: set.Other.Ref, Active: set.Active.Ref})
	service := models.NewRecomputer(models.RecomputerConfig{Store: w.Store, Models: set})
	migrate := func() (p *state.TemplateProgress, failure error) {
		failure = w.Store.Walks.Finish(t.Context(), service.Jobs(func() bool { return true }))
		w.must(w.Store.State.View(func(v *state.View) (err error) { p, _, err = v.TemplateProgress(); return err }))
		return p, failure
	}

	w.unmount(w.backup)
	mount := w.unmount(dir)
	if p, err := migrate(); !errors.Is(err, replica.ErrTier) || p.Waiting != 1 || p.WithoutPicture != 0 {
		t.Fatalf("without the tier and the backup: %+v, %v", p, err)
	}
	mount()
	if p, err := migrate(); err != nil || *p != (state.TemplateProgress{Faces: 1, Done: 1}) {
		t.Fatalf("with the tier: %+v, %v", p, err)
	}
	w.wantOnNode(s, false)
}
