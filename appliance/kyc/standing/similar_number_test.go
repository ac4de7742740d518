package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/store/state"
)

func TestUncertainNumberFindsAnEarlierDocumentAndProvesNothing(t *testing.T) {
	b := banktest.New(t)
	holder := emeka
	holder.Number = "IO2345678"
	earlier := b.Onboard("K-1", holder)
	row := b.Cluster.Session(b.Create(state.KindIdentity, "K-2").Id)

	for number, isFound := range map[string]bool{"IO2345678": true, "102345678": true, "I02345678": true, "L02345678": false} {
		d := &document.Document{
			Type:      document.Passport,
			Outcome:   layout.UnknownLayout,
			Fields:    map[string]document.Field{document.FieldIssuer: {Value: "NLD"}},
			Uncertain: map[string]string{document.FieldNumber: number},
		}
		a, err := b.Standing.NewApplicant(row, d, nil)
		require.NoError(t, err)
		assert.Empty(t, a.Documents, "%s: the documents that count as presented", number)
		r, err := b.Standing.Assess(t.Context(), a)
		require.NoError(t, err)
		if !isFound {
			assert.Empty(t, r.Objections, "%s: the objections", number)
			continue
		}
		require.Len(t, r.Objections, 1, "%s: the objections", number)
		assert.Equal(t, standing.ReasonContact, r.Objections[0].Reason)
		assert.Equal(t, earlier.Id, r.Objections[0].Session)
		assert.Equal(t, []standing.Way{standing.BySimilarNumber}, r.Objections[0].Ways)
	}
}

func TestUncertainNumberIsFoundByALaterOne(t *testing.T) {
	b := banktest.New(t)
	first, second := emeka, ingrid
	first.Number = "IO2345678"
	second.Number = "102345678"
	earlier := b.Verify("K-1", first.Passport().With("document.unknown_layout"), first.Selfie())
	later := b.Verify("K-2", second.Passport().With("document.unknown_layout"), second.Selfie())

	v, err := b.Reviews.Verdict(t.Context(), b.Case(later))
	require.NoError(t, err)
	require.Len(t, v.Objections, 1)
	assert.Equal(t, standing.ReasonContact, v.Objections[0].Reason)
	assert.Equal(t, earlier.Id, v.Objections[0].Session)
}
