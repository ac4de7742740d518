package customers_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

// readerFunc lets a test act in the middle of an upload.
type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

func TestAttachmentIsStoredOnceAndRefusedEarly(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	pdf := func(text string) *strings.Reader { return strings.NewReader("%PDF-1.7\n" + text) }
	attach := func(key, name string, file io.Reader) (*customers.Attachment, error) {
		return b.Subjects.Attach(t.Context(), b.Officer, s.Id, customers.AttachmentInfo{Name: name, IdempotencyKey: key}, file)
	}
	var first *customers.Attachment
	overtaken, err := attach("k", "funds", io.MultiReader(pdf("a"), readerFunc(func([]byte) (_ int, err error) {
		first, err = attach("k", "funds", pdf("a"))
		require.NoError(t, err, "the request that overtakes")
		return 0, io.EOF
	})))
	require.NoError(t, err, "the request that is overtaken")
	assert.Equal(t, first.Id, overtaken.Id, "id for two requests at once")

	_, err = attach("k", "funds", pdf("b"))
	assert.ErrorIs(t, err, proposal.Refusal(state.KeyReused), "the key with another file")
	_, err = attach("k", "press", pdf("a"))
	assert.ErrorIs(t, err, proposal.Refusal(state.KeyReused), "the key with another name")

	for range state.MaxAttachments - 1 {
		_, err = attach("", "funds", pdf("a"))
		require.NoError(t, err, "a file without a key")
	}
	surplus := pdf("c")
	_, err = attach("new", "funds", surplus)
	assert.ErrorIs(t, err, proposal.Refusal(state.TooManyAttachments), "one file too many")
	assert.EqualValues(t, surplus.Size(), surplus.Len(), "its unread bytes")

	again, err := attach("k", "funds", pdf("a"))
	require.NoError(t, err, "a repetition when the session is full")
	assert.Equal(t, first.Id, again.Id, "id for the repetition")
}
