package models_test

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cluster/replica"
	"gatehouse/engine"
	"gatehouse/engine/cgroup"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

// bank is a tenant with stored selfies, and two packs.
type bank struct {
	*kyctest.Cluster
	t        testing.TB
	set      *packs.Set
	verifier *measurement.Verifier
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newBank(t testing.TB) *bank {
	e := enginetest.Cached(t)
	set := packs.Fixed(e)
	set.Other = packs.Fixed(enginetest.SecondSpace(t, e)).Active
	set.Other.Ref.Name, set.Row.Other = "second", set.Other.Ref
	return &bank{kyctest.New(t), t, set, measurement.New(e, must(ruleset.Default()), time.Now)}
}

func (b *bank) service() *models.Recomputer {
	return models.NewRecomputer(models.RecomputerConfig{Store: b.Store, Models: b.set, Verifier: b.verifier})
}

func leads() bool { return true }

// recompute does the jobs as a new leader, until they end or fail.
func (b *bank) recompute() error { return b.Store.Walks.Finish(b.t.Context(), b.service().Jobs(leads)) }

// schedule runs a scheduler with the jobs until the test ends.
func (b *bank) schedule(leading func() bool) {
	b.Store.Walks.Add(b.service().Jobs(leading))
	ctx, stop := context.WithCancel(b.t.Context())
	var running sync.WaitGroup
	running.Go(func() { b.Store.Walks.Run(ctx) })
	b.t.Cleanup(func() { stop(); running.Wait() })
}

func (b *bank) importPack() {
	b.Do(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: b.set.Other.Ref, Active: b.set.Active.Ref})
}

// embed returns a pack's template of the n-th largest face of a picture.
func (b *bank) embed(by *packs.Pack, data []byte, n int) face.Template {
	p := must(by.Decode(b.t.Context(), data))
	return must(by.Faces.Embed(b.t.Context(), p, &must(by.Faces.Detect(b.t.Context(), p))[n]))
}

// enrol stores an approved session with a selfie and a template.
func (b *bank) enrol(selfie []byte, t face.Template) *command.Session {
	session := b.Store.NewID(id.Session)
	u := b.CreateSession(b.Store.NewID(id.Subject), session)
	for slot, data := range map[string][]byte{"selfie": selfie, "document_front": []byte("unused")} {
		e := &command.Evidence{Id: b.Store.NewID(id.Evidence), Slot: slot, Class: "image/jpeg"}
		ref := must(b.Store.Copies.Put(b.t.Context(), u, records.BlobHeader(b.Session(session), e), bytes.NewReader(data), 1<<24))
		e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
		b.Do(command.Type_ADD_EVIDENCE, kyctest.Bank, &command.AddEvidence{Session: session, Evidence: e})
	}
	b.Do(command.Type_SUBMIT, kyctest.Bank, &command.Submit{Session: session, Node: b.Store.Node})
	b.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved, Searched: 1 << 62,
		Result: &command.Result{Session: session}, Template: must(faces.SealTemplates(u, session, t, face.Template{}))})
	return b.Session(session)
}

// block blocks a face from a session, or from a picture. With neither, it is from a picture that an earlier release did not store.
func (b *bank) block(session string, t face.Template, picture []byte) (entry, subject string) {
	entry, subject = b.Store.NewID(id.Block), b.Store.NewID(id.Subject)
	u, wrapped, err := must(b.Store.TenantKey(kyctest.Bank)).NewSubject(subject)
	if err != nil {
		b.t.Fatal(err)
	}
	row := &command.Blocked{Id: entry, Tenant: kyctest.Bank, Subject: subject, Session: session}
	if picture != nil {
		e := &command.Evidence{Id: b.Store.NewID(id.Evidence), Slot: "selfie", Class: "image/jpeg"}
		ref := must(b.Store.Copies.Put(b.t.Context(), u, records.BlobHeader(records.BlockedOwner(row), e), bytes.NewReader(picture), 1<<24))
		e.Blob, e.Stored, e.Size, row.Picture = ref.Name, ref.Stored, ref.Size, e
	}
	b.Do(command.Type_BLOCK, kyctest.Bank, &command.Block{Blocked: row,
		Subject: &command.Subject{Id: subject, Tenant: kyctest.Bank, Key: wrapped}, Template: must(faces.SealTemplates(u, entry, t, face.Template{}))})
	return entry, subject
}

func (b *bank) progress() (p *state.TemplateProgress) {
	if err := b.Store.State.View(func(v *state.View) (err error) { p, _, err = v.TemplateProgress(); return err }); err != nil {
		b.t.Fatal(err)
	}
	return p
}

// wantTemplate checks that a stored face has exactly this template of a pack.
func (b *bank) wantTemplate(of, subject string, by *packs.Pack, want face.Template) {
	b.t.Helper()
	var row *command.Template
	if err := b.Store.State.View(func(v *state.View) (err error) { row, err = v.Template(kyctest.Bank, of); return err }); err != nil {
		b.t.Fatal(err)
	}
	got := must(faces.OpenTemplate(must(b.Store.SubjectKey(kyctest.Bank, subject)), row, by.Model(), int(by.Ref.Dimension)))
	if c, err := by.Faces.Compare(got, want); err != nil || c.Similarity < 0.9999 {
		b.t.Errorf("%s by %s: similarity %g, %v", of, by.Ref.Name, c.Similarity, err)
	}
}

func selfieBlob(s *command.Session) string {
	return s.Evidence[slices.IndexFunc(s.Evidence, func(e *command.Evidence) bool { return e.Slot == "selfie" })].Blob
}

// decodeAsset returns a picture from the assets.
func decodeAsset(t testing.TB, name string) *picture.Picture {
	return must(engine.Decode(t.Context(), enginetest.Asset(t, name)))
}

// newEvidence returns a specimen passport and a selfie of its holder.
func newEvidence(t testing.TB) measurement.Evidence {
	page := must(specimen.Draw(specimen.Options{
		Format:   mrz.TD3,
		Seed:     7,
		Portrait: decodeAsset(t, "samples/obama.jpg"),
		Today:    time.Now(),
		Font:     enginetest.Asset(t, "OCRB.otf"),
	})).Image
	const width = 900 // as scanned at 180 dpi
	var document bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&document, page.Resize(width, width*page.Height/page.Width), 92), "encoding the passport")
	return measurement.Evidence{Document: document.Bytes(), Selfie: enginetest.Asset(t, "samples/obama2.jpg")}
}

// sideBySide returns one JPEG that shows two pictures.
func sideBySide(t testing.TB, assets ...string) []byte {
	const side = 500
	both := picture.New(2*side, side)
	for i, name := range assets {
		p := decodeAsset(t, name).FitWithin(side)
		for y := range p.Height {
			copy(both.Pix[3*(y*both.Width+i*side):], p.Pix[3*y*p.Width:][:3*p.Width])
		}
	}
	var out bytes.Buffer
	if err := specimen.WriteJPEG(&out, both, 92); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// unreachable hides one blob, as if the only node that has it were down.
type unreachable struct {
	records.ReplicatedBlobs
	name string
}

func (u *unreachable) Open(ctx context.Context, key blob.Key, h blob.Header, name string) (*replica.Reader, error) {
	if name == u.name {
		return nil, replica.ErrUnreached
	}
	return u.ReplicatedBlobs.Open(ctx, key, h, name)
}

func TestRecompute(t *testing.T) {
	b := newBank(t)
	old, next := b.set.Active, b.set.Other
	selfie, pair := enginetest.Asset(t, "samples/obama2.jpg"), sideBySide(t, "samples/obama.jpg", "samples/biden.jpg")
	template := b.embed(old, selfie, 0)
	plain := b.enrol(selfie, template)
	away := b.enrol(selfie, template)
	smaller := b.enrol(pair, b.embed(old, pair, 1))
	foreign := b.enrol(selfie, face.Template{Model: "third", Vector: []float32{1}})
	entry, entrySubject := b.block(plain.Id, template, nil)
	b.block("", template, nil)
	b.enrol([]byte("no picture"), template)
	if err := b.Store.Blobs.Remove(selfieBlob(b.enrol(selfie, template))); err != nil {
		t.Fatal(err)
	}
	b.importPack()

	copies := &unreachable{b.Store.Copies, selfieBlob(away)}
	b.Store.Copies = copies
	b.schedule(func() bool { return false })
	testwait.For(t, "a follower to see the job", func() bool { return len(b.Store.Walks.Jobs()) == 1 })
	start := b.Now()
	for range 2 {
		require.ErrorIs(t, b.recompute(), replica.ErrUnreached, "with a picture out of reach")
		require.EqualValues(t, 7, b.progress().Waiting, "waiting faces")
	}
	b.Advance(2 * time.Second)
	b.Store.Walks.Wake()
	testwait.For(t, "a follower's estimate", func() bool { return b.service().Estimate().PerSecond > 0 })
	if e := b.service().Estimate(); e.PerSecond != 0.5 || e.End.Sub(start) != 17*time.Second {
		t.Errorf("after one face of eight in two seconds: %+v", e)
	}

	copies.name = ""
	require.NoError(t, b.recompute(), "recomputing")
	p := b.progress()
	assert.Equal(t, state.TemplateProgress{Faces: 8, Done: 5, WithoutPicture: 3, BlockedWithoutPicture: 1}, *p, "progress")
	want := b.embed(next, selfie, 0)
	for _, row := range []*command.Session{plain, away, foreign} {
		b.wantTemplate(row.Id, row.Subject, next, want)
		b.wantTemplate(row.Id, row.Subject, old, template)
	}
	b.wantTemplate(entry, entrySubject, next, want)
	b.wantTemplate(smaller.Id, smaller.Subject, next, b.embed(next, pair, 1))
}

func TestRecomputeABlockedPicture(t *testing.T) {
	b := newBank(t)
	pair := sideBySide(t, "samples/obama.jpg", "samples/biden.jpg")
	entry, subject := b.block("", b.embed(b.set.Active, pair, 0), pair)
	b.importPack()
	require.NoError(t, b.recompute(), "recomputing")
	b.wantTemplate(entry, subject, b.set.Other, b.embed(b.set.Other, pair, 0))
}

func processCPU(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkSlowdown runs verifications back to back, in turns with and without a recomputation, and reports how much
// more time and CPU time they take with it. Run it with -benchtime 8x.
func BenchmarkSlowdown(b *testing.B) {
	const perTurn = 6
	bank, in := newBank(b), newEvidence(b)
	template := bank.embed(bank.set.Active, in.Selfie, 0)
	for range 200 {
		bank.enrol(in.Selfie, template)
	}
	bank.importPack()
	verify := func() {
		must(bank.verifier.Verify(b.Context(), in))
	}
	verify()
	// The scheduler sees a busy node throughout. Between the job's turns it is held where it asks for the cores.
	var held sync.RWMutex
	bank.Store.Walks = walk.New(walk.Config{Now: time.Now, Log: bank.Store.Log, BusyCores: func() int {
		held.RLock()
		defer held.RUnlock()
		return cgroup.Cores()
	}})
	bank.schedule(leads)
	var wall, cpu [2]time.Duration
	for b.Loop() {
		held.Lock()
		for with := range 2 {
			start, used := time.Now(), processCPU(b)
			for range perTurn {
				verify()
			}
			wall[with], cpu[with] = wall[with]+time.Since(start), cpu[with]+processCPU(b)-used
			if with == 0 {
				held.Unlock()
			}
		}
	}
	b.ReportMetric(100*(float64(wall[1])/float64(wall[0])-1), "%time")
	b.ReportMetric(100*(float64(cpu[1])/float64(cpu[0])-1), "%cpu")
	b.ReportMetric(float64(bank.progress().Done)/wall[1].Seconds(), "faces/s")
}

// BenchmarkIdle measures the recomputation of one face on an idle node.
func BenchmarkIdle(b *testing.B) {
	bank, selfie := newBank(b), enginetest.Asset(b, "samples/obama2.jpg")
	template := bank.embed(bank.set.Active, selfie, 0)
	for range b.N {
		bank.enrol(selfie, template)
	}
	bank.importPack()
	used := processCPU(b)
	b.ResetTimer()
	require.NoError(b, bank.recompute(), "recomputing")
	b.ReportMetric(float64((processCPU(b)-used).Milliseconds())/float64(b.N), "cpu-ms/face")
}
