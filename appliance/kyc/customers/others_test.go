package customers_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

func TestOtherRecordsShareTheFaceOrTheDocument(t *testing.T) {
	b := banktest.New(t)
	person := b.OpenCase("K-1", banktest.Emeka)
	again := b.OpenCase("K-2", banktest.Emeka)
	alias := b.Onboard("K-3", banktest.Ingrid.WithFaceOf(banktest.Emeka))
	check := b.Submit(b.Create(state.KindDocument, "K-4"), banktest.Emeka.Passport())
	b.Onboard("K-5", banktest.Rafael)

	found, searched := b.Subjects.OtherRecords(t.Context(), b.Officer, person.Subject)
	require.True(t, searched, "whether the search has worked")
	assert.ElementsMatch(t, []api.OtherRecord{
		{Subject: again.Subject, SharedBy: []string{"face", "document"}},
		{Subject: alias.Subject, SharedBy: []string{"face"}},
		{Subject: check.Subject, SharedBy: []string{"document"}},
	}, found, "the other records")

	found, _ = b.Subjects.OtherRecords(t.Context(), b.Operator, person.Subject)
	assert.Empty(t, found, "what a teller is told")

	require.NoError(t, b.Erase(again))
	found, _ = b.Subjects.OtherRecords(t.Context(), b.Officer, person.Subject)
	assert.Len(t, found, 2, "the other records after the erasure of one")
}
