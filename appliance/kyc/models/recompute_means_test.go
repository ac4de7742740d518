package models_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// enrolWithoutMean stores an approved session as a release without means did.
func (b *bank) enrolWithoutMean(files map[string][]byte, t face.Template, detail records.Detail) *command.Session {
	session := b.Store.NewID(id.Session)
	u := b.CreateSession(b.Store.NewID(id.Subject), session)
	for slot, data := range files {
		e := &command.Evidence{Id: b.Store.NewID(id.Evidence), Slot: slot, Class: "image/jpeg"}
		if slot == state.SlotChip {
			e.Class = records.ChipMediaType
		}
		ref := must(b.Store.Copies.Put(b.t.Context(), u, records.BlobHeader(b.Session(session), e), bytes.NewReader(data), 1<<24))
		e.Blob = ref.Name
		e.Stored = ref.Stored
		e.Size = ref.Size
		b.Do(command.Type_ADD_EVIDENCE, kyctest.Bank, &command.AddEvidence{Session: session, Evidence: e})
	}
	b.Do(command.Type_SUBMIT, kyctest.Bank, &command.Submit{Session: session, Node: b.Store.Node})
	b.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{
		Session:  session,
		Attempt:  1,
		Outcome:  state.Approved,
		Searched: 1 << 62,
		Result:   &command.Result{Session: session, Detail: must(records.SealJSON(u, records.Place("results", "detail", session), detail))},
		Template: must(faces.SealTemplates(u, session, t, face.Template{})),
	})
	return b.Session(session)
}

func (b *bank) meanOf(s *command.Session, by *packs.Pack) face.Template {
	row := must(state.Read(b.Store.State, func(v *state.View) (*command.Template, error) { return v.Template(s.Tenant, s.Id) }))
	require.NotNil(b.t, state.MeanOf(row, by.Model()), "the record that %s has looked for a portrait", by.Ref.Name)
	return must(faces.OpenMean(must(b.Store.SubjectKey(s.Tenant, s.Subject)), row, by.Model(), int(by.Ref.Dimension)))
}

func TestMeansComeFromStoredPortraits(t *testing.T) {
	testtier.Full(t)
	b := newBank(t)
	old, next := b.set.Active, b.set.Other
	in := newEvidence(t)
	var signed bytes.Buffer // another picture than the printed one
	require.NoError(t, specimen.WriteJPEG(&signed, decodeAsset(t, "samples/obama.jpg").FitWithin(400).Mirror(), 90), "encoding the chip's portrait")
	lines := []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"}
	files := must(must(testissuer.New(testissuer.Options{})).Issue(testissuer.Document{MRZ: lines, Portrait: signed.Bytes()}))

	pictures := map[string][]byte{state.SlotFront: in.Document, state.SlotSelfie: in.Selfie}
	selfie := b.embed(old, in.Selfie, 0)
	printed := b.enrolWithoutMean(pictures, selfie, records.Detail{})
	stranger := b.enrolWithoutMean(pictures, b.embed(old, enginetest.Asset(t, "samples/biden.jpg"), 0), records.Detail{})
	unreadable := b.enrol(in.Selfie, selfie)
	pictures[state.SlotChip] = must(records.PackChip(&files))
	chipped := b.enrolWithoutMean(pictures, selfie, records.Detail{Chip: &measurement.ChipReport{Matched: true}})
	unproven := b.enrolWithoutMean(pictures, selfie, records.Detail{Chip: &measurement.ChipReport{}})

	policies := must(policy.New(policy.Config{Backend: b.Store.Backend, Models: b.set}))
	service := models.NewRecomputer(models.RecomputerConfig{Store: b.Store, Models: b.set, Verifier: b.verifier, Policies: policies})
	require.NoError(t, b.Store.Walks.Finish(t.Context(), service.MeanJobs(leads)), "adding the means")

	want := func(s *command.Session, by *packs.Pack, portrait face.Template, what string) {
		t.Helper()
		assert.InDeltaSlice(t, by.Faces.Mean(b.embed(by, in.Selfie, 0), portrait), b.meanOf(s, by).Vector, 1e-4, "the mean %s", what)
		assert.NotEmpty(t, b.meanOf(s, by).Vector, "the mean %s", what)
	}
	onPage := must(b.verifier.FindFiledFace(t.Context(), measurement.Evidence{Document: in.Document})).Template
	want(printed, old, onPage, "with a printed portrait")
	want(unproven, old, onPage, "with a chip that the face match has not used")
	want(chipped, old, b.embed(old, signed.Bytes(), 0), "with a chip")
	assert.Empty(t, b.meanOf(stranger, old).Vector, "the mean with another person's portrait")
	assert.Empty(t, b.meanOf(unreadable, old).Vector, "the mean with a document that cannot be read")

	b.importPack()
	require.NoError(t, b.Store.Walks.Finish(t.Context(), service.Jobs(leads)), "recomputing the templates")
	require.NoError(t, b.Store.Walks.Finish(t.Context(), service.MeanJobs(leads)), "adding the next pack's means")
	want(chipped, next, b.embed(next, signed.Bytes(), 0), "by the next pack")
}
