package keys_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/keys"
)

// After ring key rotation, the old key's keys are rewrapped, and then it is destroyed.
func TestAnotherRingKey(t *testing.T) {
	h := create(t)
	a, wrapped := h.tenant(t, "ten_a")
	sealed, err := a.Seal(place, value)
	must(t, err)
	field, err := h.SealField(place, value)
	must(t, err)
	vkey, err := h.Verifier("log")
	must(t, err)
	at := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for version := range 3 {
		before := [][]byte{wrapped, field}
		c, err := h.PrepareRingKeyRotation(at)
		h.adopt(t, c, err)
		if since, others, err := h.RingKeyStatus(); !since.Equal(at) || others != 1 || err != nil {
			t.Errorf("since %v, beside %d, %v", since, others, err)
		}
		if !h.NeedsRewrap(wrapped) || !h.NeedsRewrap(field) {
			t.Error("what the earlier one wraps is not told")
		}
		wrapped, err = h.RewrapTenant("ten_a", wrapped)
		must(t, err)
		field, err = h.ResealField(place, field)
		must(t, err)
		if h.NeedsRewrap(wrapped) || h.NeedsRewrap(field) {
			t.Error("it is under the earlier ring key yet")
		}
		c, err = h.PrepareRingKeyDestruction()
		h.adopt(t, c, err)
		if c, err := h.PrepareRingKeyDestruction(); c != nil || err != nil {
			t.Errorf("again: %v, %v", c, err)
		}
		h.restart(t)
		must(t, h.UnsealFile())
		a, err = h.Tenant("ten_a", wrapped)
		must(t, err)
		got, err := a.Open(place, sealed)
		require.NoError(t, err, "%d", version)
		assert.Equal(t, value, got, "%d: Open", version)
		got, err = h.OpenField(place, field)
		require.NoError(t, err, "%d", version)
		assert.Equal(t, value, got, "%d: OpenField", version)
		again, err := h.Verifier("log")
		require.NoError(t, err, "%s", again)
		assert.Equal(t, vkey, again, "again")
		if !holds(t, h.sign(t, "log"), vkey) {
			t.Error("the log's key signs no more")
		}
		_, err = h.Tenant("ten_b", before[0])
		want(t, "of another tenant", err, keys.ErrUnknownKey)
		_, err = h.OpenField(place, before[1])
		want(t, "an old copy", err, keys.ErrUnknownKey)
	}
}

// After tenant key rotation, subjects, fields and index lookups still work.
func TestAnotherTenantKey(t *testing.T) {
	h := create(t)
	a, wrapped := h.tenant(t, "ten_a")
	_, person, err := a.NewSubject("sub_1")
	must(t, err)
	sealed, err := a.Seal(place, value)
	must(t, err)
	index, err := a.BlindIndex("subject_ref", value)
	must(t, err)
	old := wrapped
	for range 2 {
		wrapped, err = h.RotateTenant("ten_a", wrapped)
		must(t, err)
		a, err = h.Tenant("ten_a", wrapped)
		must(t, err)
		begins, err := a.OldKeyPrefixes()
		if err != nil || len(begins) != 1 || !bytes.HasPrefix(sealed, begins[0]) {
			t.Errorf("%x is not told as earlier: %x, %v", sealed[:11], begins, err)
		}
		got, err := a.Open(place, sealed)
		must(t, err)
		if sealed, err = a.Seal(place, got); err != nil || bytes.HasPrefix(sealed, begins[0]) {
			t.Errorf("it is under the earlier key again: %v", err)
		}
		c, err := h.PrepareErasureRewrap([]*keys.Tenant{a})
		h.adopt(t, c, err)
		if c, err := h.PrepareErasureRewrap([]*keys.Tenant{a}); c != nil || err != nil {
			t.Errorf("again: %v, %v", c, err)
		}
		wrapped, err = h.FinishTenantRotation("ten_a", wrapped)
		must(t, err)
		h.restart(t)
		must(t, h.UnsealFile())
		a, err = h.Tenant("ten_a", wrapped)
		must(t, err)
		begins, err = a.OldKeyPrefixes()
		require.NoError(t, err)
		assert.Empty(t, begins, "begins")
		if _, err := a.Subject("sub_1", person); err != nil {
			t.Error(err)
		}
		got, err = a.Open(place, sealed)
		require.NoError(t, err)
		assert.Equal(t, value, got, "Open")
		if again, err := a.BlindIndex("subject_ref", value); err != nil || !bytes.Equal(again, index) {
			t.Errorf("nobody is found any more: %v", err)
		}
	}
	// The old record yields the old key, which decrypts no subject.
	before, err := h.Tenant("ten_a", old)
	must(t, err)
	_, err = before.Subject("sub_1", person)
	want(t, "with the first key", err, keys.ErrUnknownKey)
	_, err = a.BlindIndex("another", value)
	want(t, "an index that is not listed", err, keys.ErrName)
}
