package session_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// storeVerbatim creates a subject as release 0.6.0 did, under exactly this reference.
func storeVerbatim(t *testing.T, b *banktest.Bank, reference string) string {
	store := b.Cluster.Store
	tenant, err := store.TenantKey(kyctest.Bank)
	require.NoError(t, err)

	subject := &command.Subject{Id: store.NewID(id.Subject), Tenant: kyctest.Bank, CreatedNs: 1}
	key, wrapped, err := tenant.NewSubject(subject.Id)
	require.NoError(t, err)
	subject.Key = wrapped
	subject.Reference, err = tenant.BlindIndex("subject_ref", []byte(reference))
	require.NoError(t, err)
	subject.Sealed, err = key.Seal(records.Place("subjects", "reference", subject.Id), []byte(reference))
	require.NoError(t, err)

	row := &command.Session{
		Id:        store.NewID(id.Session),
		Tenant:    kyctest.Bank,
		Kind:      state.KindIdentity,
		CreatedNs: 1,
		ExpiresNs: b.Cluster.Now().Add(time.Hour).UnixNano(),
		TtlNs:     int64(time.Hour),
	}
	b.Cluster.Do(command.Type_CREATE_SESSION, kyctest.Bank, &command.CreateSession{Session: row, Subject: subject})
	return subject.Id
}

func TestAFilesEncodingMakesNoSecondCustomer(t *testing.T) {
	t.Parallel()
	b := banktest.New(t)
	subjectOf := func(reference string) string { return b.Create(state.KindIdentity, reference).Subject }

	for first, second := range map[string]string{"K1": "\ufeffK1", "\ufeffK2": "K2", "K\x003\x00": "K3"} {
		assert.Equal(t, subjectOf(first), subjectOf(second), "%q, and then %q", first, second)
	}
	for stored, given := range map[string]string{"\ufeffK4": "\ufeffK4", "\ufeffK5": "K5", "K\x006\x00": "K\x006\x00"} {
		assert.Equal(t, storeVerbatim(t, b, stored), subjectOf(given), "%q from an earlier release, and then %q", stored, given)
	}
}

func TestStoredTwinsKeepTheirReferences(t *testing.T) {
	t.Parallel()
	b := banktest.New(t)
	plain := storeVerbatim(t, b, "K1")
	marked := storeVerbatim(t, b, "\ufeffK1")

	for _, reference := range []string{"K1", "\ufeffK1"} {
		found, _, err := b.Sessions.Find(t.Context(), b.Officer, session.Query{Reference: reference, Limit: 10})
		require.NoError(t, err)
		assert.Len(t, found, 2, "a search for %q shows both, so that an erasure misses neither", reference)
	}

	assert.Equal(t, marked, b.Create(state.KindIdentity, "\ufeffK1").Subject, "the subject with the mark")
	assert.Equal(t, plain, b.Create(state.KindIdentity, "K1").Subject, "the subject without it")
}

// A node of 0.6.0 can still make a twin during an upgrade.
func TestAnEmptyTwinDoesNotHideTheCustomer(t *testing.T) {
	t.Parallel()
	b := banktest.New(t)
	b.Onboard("\ufeffK1", banktest.Emeka)
	storeVerbatim(t, b, "K1")

	stranger := b.Verify("K1", banktest.Rafael.Passport(), banktest.Rafael.Selfie())
	assert.Equal(t, state.InReview, stranger.State, "a stranger under the twin's spelling")

	require.NoError(t, b.Erase(stranger))
	assert.Equal(t, state.Approved, b.Reauthenticate("K1", banktest.Emeka.Selfie()).State, "the customer, once the twin is erased")
}

func TestLinkedTwinsAreOneCustomer(t *testing.T) {
	t.Parallel()
	b := banktest.New(t)
	b.Onboard("\ufeffK1", banktest.Emeka)
	storeVerbatim(t, b, "K1")

	b.Approve(b.Officer, b.Verify("K1", banktest.Emeka.Passport(), banktest.Emeka.Selfie()), "same_on_file")
	for _, reference := range []string{"K1", "\ufeffK1"} {
		assert.Equal(t, state.Approved, b.Reauthenticate(reference, banktest.Emeka.Selfie()).State, "the re-authentication as %q", reference)
	}
}
