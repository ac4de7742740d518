package review_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/state"
)

func TestRequestedPictureThatNeverArrives(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", banktest.Emeka)
	_, err := b.Reviews.RequestRetake(t.Context(), b.Reviewer, b.Claim(b.Reviewer, s), map[string]string{state.SlotSelfie: "selfie.light"}, "", nil)
	require.NoError(t, err)

	list, err := b.Reviews.Worklist(t.Context(), b.Reviewer, review.Filter{View: review.Waiting, Limit: 10})
	require.NoError(t, err)
	assert.Equal(t, map[review.View]int{review.Waiting: 1}, list.Counts, "counts while it waits")
	require.Len(t, list.Cases, 1, "waiting cases")
	require.Len(t, list.Cases[0].Wanted, 1, "wanted pictures")
	assert.Equal(t, state.SlotSelfie, list.Cases[0].Wanted[0].Slot, "the picture")
	assert.Equal(t, "selfie.light", list.Cases[0].Wanted[0].Refused, "the reason")

	page, err := b.Reviews.Queue(t.Context(), b.Reviewer, review.Query{Waiting: true, Limit: 1})
	require.NoError(t, err)
	require.Len(t, page.Cases, 1, "the API's first page")
	page, err = b.Reviews.Queue(t.Context(), b.Reviewer, review.Query{Waiting: true, Limit: 1, After: page.Next})
	require.NoError(t, err)
	assert.Empty(t, page.Cases, "the API's second page")

	b.Pass(24 * time.Hour)
	list, err = b.Reviews.Worklist(t.Context(), b.Reviewer, review.Filter{Limit: 10})
	require.NoError(t, err)
	assert.Zero(t, list.Counts[review.Waiting], "waiting cases after a day")
	assert.Len(t, list.Cases, 1, "open cases after a day")
	b.Approve(b.Reviewer, s, "same_person")
	assert.Equal(t, state.Approved, b.State(s), "state after a decision on the old pictures")
}
