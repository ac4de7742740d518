package session_test

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const can = "123456"

type relayFunc func(ctx context.Context, commands [][]byte) ([][]byte, error)

func (f relayFunc) Exchange(ctx context.Context, commands [][]byte) ([][]byte, error) {
	return f(ctx, commands)
}

func newChip(t *testing.T) terminal.Relay {
	t.Helper()
	issuer, err := testissuer.New(testissuer.Options{})
	require.NoError(t, err)
	files, err := issuer.Issue(testissuer.Document{
		MRZ:      []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"},
		Portrait: []byte("\xff\xd8\xff\xe0 portrait"),
		PACE:     true,
	})
	require.NoError(t, err)
	card, err := simulated.New(files, simulated.Options{CAN: can})
	require.NoError(t, err)
	return card
}

// chipAfter returns a chip that answers once something has happened.
func chipAfter(t *testing.T, meanwhile func()) terminal.Relay {
	card, once := newChip(t), sync.OnceFunc(meanwhile)
	return relayFunc(func(ctx context.Context, commands [][]byte) ([][]byte, error) {
		once()
		return card.Exchange(ctx, commands)
	})
}

func readChip(t *testing.T, b *banktest.Bank, s *session.Session, relay terminal.Relay) error {
	return b.Sessions.ReadChip(t.Context(), b.Operator, session.ChipReading{Session: s.Id, CAN: can}, relay)
}

func wantFailure(t *testing.T, err error, want chiprelay.Reason) {
	t.Helper()
	failure, ok := errors.AsType[*chiprelay.Failure](err)
	require.True(t, ok, "want the failure %s, got %v", want, err)
	assert.Equal(t, want, failure.Reason, failure.Detail)
}

func TestBrokenReadingsStoreNothingAndAreCounted(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "")
	wantFailure(t, b.Sessions.ReadChip(t.Context(), b.Operator, session.ChipReading{Session: s.Id}, newChip(t)), chiprelay.NoAccessData)
	wantFailure(t, b.Sessions.ReadChip(t.Context(), b.Operator, session.ChipReading{Session: s.Id, CAN: "000000"}, newChip(t)), chiprelay.WrongAccessData)
	lifted := relayFunc(func(context.Context, [][]byte) ([][]byte, error) { return nil, nil })
	for range state.MaxChipReadings - 1 {
		wantFailure(t, readChip(t, b, s, lifted), chiprelay.Interrupted)
	}
	b.Restart()
	kyctest.WantProblem(t, readChip(t, b, s, newChip(t)), problem.TriesUsedUp)

	assert.Empty(t, b.Cluster.Session(s.Id).Evidence, "the evidence")
	assert.Equal(t, state.Approved, b.State(b.Submit(s, emeka.Passport(), emeka.Selfie())), "the state with pictures alone")
}

func TestReadingIsDroppedIfItsSessionChanges(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "")
	require.NoError(t, b.Put(s, emeka.Passport()))
	replace := func() { require.NoError(t, b.Put(s, emeka.Passport())) }
	wantFailure(t, readChip(t, b, s, chipAfter(t, replace)), chiprelay.Interrupted)
	assert.Nil(t, state.EvidenceIn(b.Cluster.Session(s.Id), state.SlotChip), "the chip after another picture")

	erase := func() { require.NoError(t, b.Erase(s)) }
	kyctest.WantProblem(t, readChip(t, b, s, chipAfter(t, erase)), problem.SubjectErased)
	assert.Empty(t, b.Cluster.Session(s.Id).Evidence, "the evidence after an erasure")
}

func TestChipsAreReadOnceTheClusterIsFinalised(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, command.OldestServed))
	s := b.Create(state.KindIdentity, "")
	kyctest.WantProblem(t, readChip(t, b, s, newChip(t)), problem.ClusterState)
	b.Cluster.Finalise()
	require.NoError(t, readChip(t, b, s, newChip(t)))
}

func TestConcurrentReadingsAreLimited(t *testing.T) {
	const ofATenant = 32
	b := banktest.New(t)
	var waiting, running sync.WaitGroup
	release := make(chan struct{})
	stalled := relayFunc(func(context.Context, [][]byte) ([][]byte, error) {
		waiting.Done()
		<-release
		return nil, nil
	})
	for range ofATenant {
		s := b.Create(state.KindIdentity, "")
		waiting.Add(1)
		running.Go(func() { assert.Error(t, readChip(t, b, s, stalled), "a stalled reading") })
		waiting.Wait()
	}

	s := b.Create(state.KindIdentity, "")
	wantFailure(t, readChip(t, b, s, newChip(t)), chiprelay.Unavailable)
	close(release)
	running.Wait()
	assert.NoError(t, readChip(t, b, s, newChip(t)), "once they have ended")
}
