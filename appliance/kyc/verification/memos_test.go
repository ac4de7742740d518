package verification_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// newMemo returns a memo with one small picture.
func newMemo(t *testing.T) *measurement.Memo {
	rules, err := ruleset.Default()
	require.NoError(t, err)
	var blank bytes.Buffer
	require.NoError(t, specimen.WritePNG(&blank, picture.New(320, 240)))
	in := measurement.Evidence{Selfie: blank.Bytes(), Memo: &measurement.Memo{}}
	_, err = measurement.New(enginetest.Cached(t), rules, time.Now).CheckSelfie(t.Context(), in)
	require.NoError(t, err)
	return in.Memo
}

func TestMemoEnds(t *testing.T) {
	b, memo, selfie := banktest.New(t), newMemo(t), &command.Evidence{Slot: state.SlotSelfie}
	memos := verification.NewMemos(b.Cluster.Store, memo.Bytes()) // so each case needs the room of the one before
	for _, c := range []struct {
		name string
		end  func(*session.Session)
	}{
		{"the decision", func(s *session.Session) { b.Submit(s, emeka.Passport(), emeka.Selfie()) }},
		{"an erasure", func(s *session.Session) { require.NoError(t, b.Erase(s)) }},
		{"six minutes", func(*session.Session) { b.Cluster.Advance(6 * time.Minute) }},
		{"sealing", func(*session.Session) { b.Cluster.Store.Keys.Seal() }},
	} {
		s := b.Create(state.KindIdentity, "")
		row := b.Cluster.Session(s.Id)
		memos.Keep(row, selfie, memo)
		memos.Sweep()
		assert.NotNil(t, memos.Clone(row), "the memo before %s", c.name)
		c.end(s)
		memos.Sweep()
		assert.Nil(t, memos.Clone(row), "the memo after %s", c.name)
	}
}

func TestMemosAreSeparateAndBounded(t *testing.T) {
	memo, selfie := newMemo(t), &command.Evidence{Slot: state.SlotSelfie, Request: []byte("first")}
	memos := verification.NewMemos(kyctest.New(t).Store, memo.Bytes())
	own, other := &command.Session{Tenant: "a", Id: "1"}, &command.Session{Tenant: "a", Id: "2"}
	memos.Keep(own, selfie, memo)
	assert.Same(t, memo, memos.Get(own), "the session's memo")
	assert.Zero(t, memos.Get(other).Bytes(), "another session's memo")
	assert.Zero(t, memos.Get(&command.Session{Tenant: "b", Id: "1"}).Bytes(), "another tenant's memo")
	assert.False(t, memos.Has(own, &command.Evidence{Slot: state.SlotSelfie, Request: []byte("second")}), "has a retake that another node checked")

	memos.Keep(other, selfie, memo.Clone())
	assert.False(t, memos.Has(other, selfie), "has the memo beyond the limit")
	assert.True(t, memos.Has(own, selfie), "has the earlier memo")
}
