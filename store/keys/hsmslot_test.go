package keys_test

import (
	"context"
	"errors"
	"testing"

	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
)

// useHSM replaces the key file with an HSM slot.
func (h *home) useHSM(t *testing.T, m keys.HSMKey) keys.Slot {
	t.Helper()
	slot, _, err := h.Add(t.Context(), m)
	must(t, err)
	want(t, "the HSM is away", h.RemoveSlot(t.Context(), h.slot.ID, nil), keys.ErrLastSlot)
	must(t, h.RemoveSlot(t.Context(), h.slot.ID, m.Token))
	return slot
}

func unsealCopy(t *testing.T, dir string, m keys.Method) error {
	t.Helper()
	s, err := keys.Open(dir, cluster)
	must(t, err)
	defer s.Seal()
	return s.Unseal(t.Context(), m)
}

func (h *home) refresh(t *testing.T, token keys.Token) {
	t.Helper()
	_, err := h.RefreshHSMSlots(t.Context(), token)
	must(t, err)
	if h.HasOldHSMKey(token.Token()) {
		t.Fatal("an old HSM key is left")
	}
}

func TestHSMKeyFollowsTheRootKey(t *testing.T) {
	testtier.Full(t)
	token, h := hsmtest.New(t), create(t)
	m := keys.HSMKey{Token: token.Client()}
	a, _ := h.tenant(t, "ten_a")
	slot := h.useHSM(t, m)
	lagging, before := &home{dir: h.copied(t), Store: create(t).Store}, h.copied(t)
	must(t, unsealCopy(t, before, m))
	h.endEpoch(t, a)

	// A sealed node learns from the key-ring alone that its HSM key is old.
	lagging.restart(t)
	ring, err := h.RingFile()
	must(t, err)
	must(t, lagging.Adopt(ring, h.RingSum()))
	h.restart(t)
	must(t, h.Unseal(t.Context(), m))
	if !h.HasOldHSMKey(m.Token.Token()) || !lagging.HasOldHSMKey("") {
		t.Fatal("the old HSM key is not reported")
	}
	h.refresh(t, m.Token)
	want(t, "a copy from before the erasure", unsealCopy(t, before, m), hsm.ErrKeyGone)
	must(t, unsealCopy(t, h.dir, m))
	if now := h.Status().Slots[0]; now.HSMKey == slot.HSMKey || token.Keys() != 1 {
		t.Fatalf("slot %+v, and %d keys in the token", now, token.Keys())
	}

	_, _, err = h.Add(t.Context(), keys.Shares{Threshold: 2, Count: 2})
	must(t, err)
	must(t, h.RemoveSlot(t.Context(), slot.ID, nil))
	if h.refresh(t, m.Token); token.Keys() != 0 {
		t.Fatal("the removed slot's key is left")
	}
}

func TestHSMSlotInOtherVendorsTokens(t *testing.T) {
	testtier.Full(t)
	token := hsmtest.New(t)
	m := keys.HSMKey{Token: token.Client()}
	for _, vendor := range []hsmtest.Fault{hsmtest.ZeroIV, hsmtest.AppendedIV, hsmtest.NoGCM} {
		end, h := token.Inject(vendor), create(t)
		a, _ := h.tenant(t, "ten_a")
		h.useHSM(t, m)
		before := h.copied(t)
		must(t, unsealCopy(t, before, m))
		h.endEpoch(t, a)
		h.refresh(t, m.Token)
		must(t, unsealCopy(t, h.dir, m))
		want(t, string(vendor)+": a copy from before the erasure", unsealCopy(t, before, m), hsm.ErrKeyGone)
		end()
	}
}

// Release 0.4.0 wrote testdata/hsm, with this key in its token.
func TestGoldenHSMSlot(t *testing.T) {
	testtier.Full(t)
	token := hsmtest.New(t)
	token.ImportKnownKey("golden", "the golden key of exactly 32 B..")
	old := &home{dir: "testdata/hsm"}
	must(t, unsealCopy(t, old.copied(t), keys.HSMKey{Token: token.Client()}))
}

func TestKeyOfTheBankIsKept(t *testing.T) {
	testtier.Full(t)
	token, h := hsmtest.New(t), create(t)
	m := keys.HSMKey{Token: token.Client(), Label: "bank-key"}
	_, _, err := h.Add(t.Context(), m)
	want(t, "a missing key", err, hsm.ErrKeyGone)
	_, _, err = h.Add(t.Context(), keys.HSMKey{Token: m.Token, Label: keys.ManagedKeyPrefix + "x"})
	want(t, "a reserved label", err, keys.ErrManagedLabel)
	must(t, m.Token.GenerateKey(t.Context(), m.Label))
	a, _ := h.tenant(t, "ten_a")
	h.useHSM(t, m)
	before := h.copied(t)
	h.endEpoch(t, a)
	h.refresh(t, m.Token)
	must(t, h.DestroyHSMKeys(t.Context(), m.Token))
	must(t, errors.Join(unsealCopy(t, h.dir, m), unsealCopy(t, before, m)))
}

var errInterrupted = errors.New("interrupted")

// interruptedToken loses the answer to one call, after the token has carried it out.
type interruptedToken struct {
	*hsm.Client
	calls int
}

func (i *interruptedToken) after(err error) error {
	if i.calls--; i.calls == 0 {
		return errInterrupted
	}
	return err
}

func (i *interruptedToken) GenerateKey(ctx context.Context, label string) error {
	return i.after(i.Client.GenerateKey(ctx, label))
}

func (i *interruptedToken) Decrypt(ctx context.Context, label string, ciphertext, aad []byte) ([]byte, error) {
	plaintext, err := i.Client.Decrypt(ctx, label, ciphertext, aad)
	return plaintext, i.after(err)
}

func (i *interruptedToken) DestroyKey(ctx context.Context, label string) error {
	return i.after(i.Client.DestroyKey(ctx, label))
}

func TestInterruptedHSMRotationResumes(t *testing.T) {
	testtier.Full(t)
	token, h := hsmtest.New(t), create(t)
	client := token.Client()
	m := keys.HSMKey{Token: client}
	_, wrapped := h.tenant(t, "ten_a")
	h.useHSM(t, m)
	for calls := 1; calls <= 3; calls++ {
		a, err := h.Tenant("ten_a", wrapped)
		must(t, err)
		h.endEpoch(t, a)
		_, err = h.RefreshHSMSlots(t.Context(), &interruptedToken{client, calls})
		want(t, "the rotation", err, errInterrupted)
		h.restart(t)
		if !h.HasOldHSMKey(client.Token()) {
			t.Fatalf("call %d: the rotation counts as finished", calls)
		}
		must(t, h.Unseal(t.Context(), m))
		if h.refresh(t, client); token.Keys() != 1 {
			t.Fatalf("call %d: the token has %d keys", calls, token.Keys())
		}
	}
}
