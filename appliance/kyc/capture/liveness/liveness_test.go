package liveness_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// sandbox is a session of a specimen tenant, in which the protocol runs without models.
type sandbox struct {
	*kyctest.Cluster
	t                *testing.T
	models           *packs.Set
	caller           access.Caller
	session, subject string
	good, bad        []byte
}

func newSandbox(t *testing.T) *sandbox {
	const tenant = "ten_test"
	c := kyctest.New(t)
	s := &sandbox{Cluster: c, t: t, models: packs.Fixed(enginetest.Cached(t)), caller: kyctest.Caller(tenant, "app"),
		session: c.Store.NewID(id.Session), subject: c.Store.NewID(id.Subject)}
	s.good, s.bad = s.draw(specimen.Approved), s.draw("liveness.doubtful")
	wrapped, err := c.Store.Keys.NewTenant(tenant)
	s.must(err)
	c.Do(command.Type_CREATE_TENANT, "", &command.CreateTenant{
		Tenant: &command.Tenant{Id: tenant, Name: "Test", Key: wrapped, CreatedNs: 1, Test: state.SpecimenTenant},
		Admin:  &command.Client{Id: "cli_test", Tenant: tenant, Name: "x", Roles: []string{"tenant_admin"}, Key: make([]byte, sha256.Size), CreatedNs: 1}})
	key, err := c.Store.TenantKey(tenant)
	s.must(err)
	_, wrapped, err = key.NewSubject(s.subject)
	s.must(err)
	c.Do(command.Type_CREATE_SESSION, tenant, &command.CreateSession{
		Session: &command.Session{Id: s.session, Tenant: tenant, Kind: state.KindIdentity, ExpiresNs: c.Now().Add(time.Hour).UnixNano(), TtlNs: 1},
		Subject: &command.Subject{Id: s.subject, Tenant: tenant, Key: wrapped, CreatedNs: 1}})
	return s
}

func (s *sandbox) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *sandbox) draw(name string) []byte {
	all := specimen.Outcomes()
	p, err := all[slices.IndexFunc(all, func(o specimen.Outcome) bool { return o.Name == name })].Draw(enginetest.Asset(s.t, "OCRB.otf"))
	s.must(err)
	var b bytes.Buffer
	s.must(specimen.WriteJPEG(&b, p, 80))
	return b.Bytes()
}

// service returns a new service for each request, as if each reached another node.
func (s *sandbox) service() *liveness.Service { return liveness.New(s.Store, s.models, nil) }

func (s *sandbox) row() *command.Session {
	row, err := s.Store.Session(s.caller.Tenant, s.session)
	s.must(err)
	return row
}

func (s *sandbox) tries() []measurement.ChallengeTry {
	all, err := s.Store.ChallengeTries(s.row())
	s.must(err)
	return all
}

func (s *sandbox) start() *liveness.Status {
	s.t.Helper()
	st, err := s.service().Start(s.t.Context(), s.caller, s.session, true)
	s.must(err)
	return st
}

// recording is a step's request.
type recording struct {
	liveness.Manifest
	frames [][]byte
}

const span = 2500 * time.Millisecond

func record(st *liveness.Status, frame []byte) *recording {
	r, sum := &recording{Manifest: liveness.Manifest{Nonce: st.Nonce, Step: st.Step.Number, Previous: st.Previous}}, sha256.Sum256(frame)
	for i := range liveness.MinFrames {
		r.Frames, r.frames = append(r.Frames, liveness.ManifestFrame{SHA256: hex.EncodeToString(sum[:]), AtMS: 500 * i}), append(r.frames, frame)
	}
	return r
}

func (s *sandbox) send(r *recording) (*liveness.Status, error) {
	manifest, err := json.Marshal(r.Manifest)
	if err != nil {
		return nil, err
	}
	return s.service().Step(context.Background(), s.caller, s.session, manifest, r.frames)
}

func (s *sandbox) step(st *liveness.Status, frame []byte, after time.Duration) *liveness.Status {
	s.t.Helper()
	s.Advance(after)
	st, err := s.send(record(st, frame))
	s.must(err)
	return st
}

// finish answers the remaining steps in time.
func (s *sandbox) finish(st *liveness.Status) *liveness.Status {
	s.t.Helper()
	for st.State == liveness.Running {
		st = s.step(st, s.good, span)
	}
	return st
}

func (s *sandbox) want(st *liveness.Status, at string, triesLeft int) {
	s.t.Helper()
	if st.State != at || st.TriesLeft != triesLeft {
		s.t.Fatalf("%s with %d tries left, want %s with %d", st.State, st.TriesLeft, at, triesLeft)
	}
}

func TestPassAfterAFailure(t *testing.T) {
	s := newSandbox(t)
	s.want(liveness.StatusOf(s.row()), liveness.None, 3)
	st := s.step(s.start(), s.bad, span)
	if s.want(st, liveness.Running, 3); st.Step.Counted != 1 || st.Step.Needed != 5 || st.Step.Repeat != "" {
		t.Errorf("after one movement: %+v", st.Step)
	}
	s.want(s.finish(st), liveness.TryAgain, 2)
	first := s.row().Evidence

	st = s.step(s.start(), s.good, span)
	if n := len(s.row().Evidence); n != 2 {
		t.Errorf("%d frames after the first step of another try", n)
	}
	s.want(s.finish(st), liveness.Finished, 0)
	s.want(s.start(), liveness.Finished, 0)
	row, tries := s.row(), s.tries()
	assert.True(t, row.Challenge.Passed, "row.Challenge.Passed")
	assert.Nil(t, row.Challenge.Running, "row.Challenge.Running")
	require.Len(t, row.Evidence, 5, "row.Evidence")
	require.Len(t, tries, 2, "tries")
	assert.Equal(t, measurement.TryFailed, tries[0].Result, "tries[0].Result")
	assert.Equal(t, measurement.TryPassed, tries[1].Result, "tries[1].Result")
	assert.GreaterOrEqual(t, len(tries[1].Steps), 5, "length of tries[1].Steps")
	if _, err := s.Store.ReadEvidence(t.Context(), row, first[0]); err == nil {
		t.Error("a frame of the earlier try is still stored")
	}
	if b, err := s.Store.ReadEvidence(t.Context(), row, state.EvidenceIn(row, state.SlotChallengeFace)); err != nil || !bytes.Equal(b, s.good) {
		t.Errorf("the kept frame: %v", err)
	}
}

func TestThreeFailuresEndLikeAPass(t *testing.T) {
	s := newSandbox(t)
	s.want(s.step(s.start(), s.good, span-time.Second), liveness.TryAgain, 2)
	s.want(s.step(s.start(), s.good, 0), liveness.TryAgain, 1)
	assert.Equal(t, &liveness.Status{State: liveness.Finished}, s.step(s.start(), s.good, 0), "step")
	row := s.row()
	assert.False(t, row.Challenge.Passed, "row.Challenge.Passed")
	assert.True(t, state.IsChallengeOver(row), "IsChallengeOver: %v", row)
	assert.Equal(t, measurement.FindingEarly, s.tries()[0].Findings[0], "tries[0].Findings[0]")
}

func TestInterruptionsAreFreeButLimited(t *testing.T) {
	s := newSandbox(t)
	first := s.start()
	if again := s.start(); !reflect.DeepEqual(again, first) {
		t.Errorf("a double click drew %+v after %+v", again, first)
	}
	s.want(s.step(first, s.good, span+liveness.MaxDelay+time.Second), liveness.TryAgain, 3)
	s.want(s.start(), liveness.Running, 3)
	for _, left := range []int{3, 2, 1} { // reloads
		s.Advance(time.Minute)
		s.want(s.start(), liveness.Running, left)
	}
	s.Advance(time.Minute)
	s.want(s.start(), liveness.Finished, 0)
	tries := s.tries()
	require.Len(t, tries, state.MaxChallengeDraws, "tries")
	assert.Equal(t, measurement.FindingLate, tries[0].Findings[0], "tries[0].Findings[0]")
	assert.LessOrEqual(t, s.row().Challenge.Failures, uint32(0), "row.Challenge.Failures")
}

func TestAStepCountsOnce(t *testing.T) {
	s := newSandbox(t)
	r := record(s.start(), s.good)
	s.Advance(span)
	answers, errs := make([]*liveness.Status, 3), make([]error, 3)
	var nodes sync.WaitGroup
	for i := range answers {
		nodes.Go(func() { answers[i], errs[i] = s.send(r) })
	}
	nodes.Wait()
	s.must(errors.Join(errs...))
	require.Equal(t, answers[1], answers[0], "answers[0]")
	require.Equal(t, answers[2], answers[0], "answers[0]")
	require.Equal(t, 2, answers[0].Step.Number, "answers[0].Step.Number")
	// Repeating a step must not restart the clock of the next.
	s.Advance(liveness.MaxDelay)
	_, err := s.send(r)
	s.must(err)
	s.want(s.step(answers[0], s.good, 2*span), liveness.TryAgain, 3)
}

func TestBadStepsChangeNothing(t *testing.T) {
	s := newSandbox(t)
	otherTab := s.step(s.start(), s.good, span)
	st := s.start()
	s.Advance(span)
	before := s.row().Revision
	for name, c := range map[string]struct {
		change func(*recording)
		want   error
	}{
		"other tab":   {func(r *recording) { *r = *record(otherTab, s.good) }, liveness.ErrStale},
		"other nonce": {func(r *recording) { r.Nonce = otherTab.Nonce }, liveness.ErrStale},
		"other chain": {func(r *recording) { r.Previous = otherTab.Previous }, liveness.ErrStale},
		"future step": {func(r *recording) { r.Step++ }, liveness.ErrStale},
		"other frame": {func(r *recording) { r.frames[3] = s.bad }, problem.New(problem.DigestMismatch, "")},
		"unlisted":    {func(r *recording) { r.frames = append(r.frames, s.good) }, problem.New(problem.BadValue, "")},
		"a thousand":  {func(r *recording) { r.frames = slices.Repeat(r.frames[:1], 1000) }, problem.New(problem.BadValue, "")},
		"none":        {func(r *recording) { r.Frames, r.frames = nil, nil }, problem.New(problem.BadValue, "")},
		"no picture":  {func(r *recording) { *r = *record(st, []byte("text")) }, problem.New(problem.NotAPicture, "")},
		"large":       {func(r *recording) { r.frames[0] = make([]byte, liveness.MaxFrameBytes+1) }, problem.New(problem.TooLarge, "")},
		"real face":   {func(r *recording) { *r = *record(st, enginetest.Asset(t, "samples/obama.jpg")) }, problem.New(problem.NotASpecimen, "")},
	} {
		r := record(st, s.good)
		c.change(r)
		_, err := s.send(r)
		assert.ErrorIs(t, err, c.want, name)
		assert.Equal(t, before, s.row().Revision, "%s: row.Revision", name)
	}
	_, err := s.service().Status(t.Context(), kyctest.Caller(kyctest.Bank, "app"), s.session)
	kyctest.WantProblem(t, err, problem.NotFound)
	s.want(s.finish(st), liveness.Finished, 0)
}

func TestATryStaysWithItsPack(t *testing.T) {
	s := newSandbox(t)
	st, old := s.start(), s.models.Active
	s.models.Active, s.models.Other = &packs.Pack{Engine: old.Engine, Ref: &command.ModelPack{Name: "next", Model: "next"}}, old
	st = s.step(st, s.good, span)
	s.want(st, liveness.Running, 3)
	s.models.Other = nil
	s.want(s.step(st, s.good, span), liveness.TryAgain, 3)
	s.want(s.finish(s.start()), liveness.Finished, 0)
}

func TestObservationsEndWithTheSession(t *testing.T) {
	s := newSandbox(t)
	st := s.step(s.start(), s.good, span)
	if running := s.row().Challenge.Running; len(running) == 0 || bytes.Contains(running, []byte(st.Nonce)) {
		t.Errorf("stored %q", running)
	}
	s.Advance(time.Hour)
	_, err := s.send(record(st, s.good))
	kyctest.WantProblem(t, err, problem.SessionExpired)
	s.Do(command.Type_TICK, "", &command.Tick{})
	row := s.row()
	assert.Equal(t, state.Expired, row.State, "row.State")
	assert.Nil(t, row.Challenge.Running, "row.Challenge.Running")
	s.Do(command.Type_ERASE_SUBJECT, s.caller.Tenant, &command.EraseSubject{Subject: s.subject})
	row = s.row()
	assert.Nil(t, row.Challenge, "row.Challenge")
	assert.Nil(t, row.Evidence, "row.Evidence")
	_, err = s.send(record(st, s.good))
	kyctest.WantProblem(t, err, problem.SubjectErased)
}

func TestCheckTiming(t *testing.T) {
	for _, c := range []struct {
		span, since time.Duration
		sameClock   bool
		want        error
	}{
		{span, span, true, nil}, {span, span + liveness.MaxDelay, true, nil},
		{span, span - time.Second, true, liveness.ErrEarly}, {span, span - time.Second, false, nil},
		{span, span + liveness.MaxDelay + time.Second, true, liveness.ErrLate},
		{time.Minute, time.Minute, true, liveness.ErrLate},
	} {
		assert.ErrorIs(t, liveness.CheckTiming(c.span, c.since, c.sameClock), c.want, "%+v", c)
	}
}
