package keys

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// An HSM slot's secret is stored in seal.json, encrypted by a key in the HSM. No call to the HSM is made under a
// lock that the users of keys need, so a hanging HSM delays only the changes of HSM slots.

// ManagedKeyPrefix starts the labels of the HSM keys that this package generates and destroys. No other key may
// have such a label.
const ManagedKeyPrefix = "gatehouse-seal-"

// Token is a token in an HSM, such as a client of package hsm.
type Token interface {
	Token() string // its label
	Encrypt(ctx context.Context, label string, plaintext, aad []byte) ([]byte, error)
	Decrypt(ctx context.Context, label string, ciphertext, aad []byte) ([]byte, error)
	GenerateKey(ctx context.Context, label string) error
	DestroyKey(ctx context.Context, label string) error
}

// HSMKeyName identifies a key in an HSM.
type HSMKeyName struct {
	Token string `json:"token"`
	Label string `json:"label"`
}

// IsManaged reports whether the key was generated for a slot, and is replaced along with the root key.
func (n HSMKeyName) IsManaged() bool { return strings.HasPrefix(n.Label, ManagedKeyPrefix) }

// hsmSecret is a slot's secret, encrypted by an HSM key.
type hsmSecret struct {
	HSMKeyName
	Secret []byte `json:"secret"`
}

func (h *hsmSecret) isValid() bool {
	return h != nil && h.Token != "" && h.Label != "" && len(h.Secret) > keySize
}

// HSMKey has an HSM encrypt the secret. For Add, Label names a key that the bank has made; without it, a key is
// generated. Unseal ignores Label.
type HSMKey struct {
	Token Token
	Label string
}

// Kind implements Method.
func (HSMKey) Kind() SlotKind { return HSM }

// Check proves that a slot could be added, for a caller that must know before it does something irreversible.
func (m HSMKey) Check(ctx context.Context) error {
	name, err := m.newName()
	if err != nil {
		return err
	}
	_, err = m.encrypt(ctx, name, new(key), nil)
	if name.IsManaged() {
		if destroyed := m.Token.DestroyKey(ctx, name.Label); err == nil {
			return destroyed
		}
	}
	return err
}

// newName returns the name of the bank's key, or of a managed key that does not exist yet.
func (m HSMKey) newName() (HSMKeyName, error) {
	name := HSMKeyName{m.Token.Token(), m.Label}
	if name.IsManaged() {
		return name, ErrManagedLabel
	}
	if m.Label == "" {
		name.Label = ManagedKeyPrefix + strings.ToLower(rand.Text()[:16])
	}
	return name, nil
}

// encrypt generates the key if it is managed, and encrypts secret. It decrypts the result too, because a key that
// may only encrypt would otherwise be noticed at the next restart.
func (m HSMKey) encrypt(ctx context.Context, name HSMKeyName, secret *key, aad []byte) (*hsmSecret, error) {
	if name.IsManaged() {
		if err := m.Token.GenerateKey(ctx, name.Label); err != nil {
			return nil, err
		}
	}
	ciphertext, err := m.Token.Encrypt(ctx, name.Label, secret[:], aad)
	if err != nil {
		return nil, err
	}
	again, err := m.Token.Decrypt(ctx, name.Label, ciphertext, aad)
	defer clear(again)
	if err == nil && !bytes.Equal(again, secret[:]) {
		err = fmt.Errorf("key %q %w", name.Label, ErrHSMResult)
	}
	return &hsmSecret{name, ciphertext}, err
}

func (s *Store) hsmAAD(slot string) []byte {
	return []byte("gatehouse/slot/1\x00" + s.cluster + "\x00" + slot)
}

// newHSMSecret fills secret with random bytes and has the HSM encrypt them. A managed key is listed for destruction
// before it is generated, so that a crash leaves no key behind; storing the slot takes it off the list. The caller
// holds s.hsmChange.
func (s *Store) newHSMSecret(ctx context.Context, m HSMKey, slot string, secret *key) (*hsmSecret, error) {
	name, err := m.newName()
	if err != nil {
		return nil, err
	}
	if err := s.random(secret[:]); err != nil {
		return nil, err
	}
	if name.IsManaged() {
		if err := s.updateSeal(func(f *sealFile) error { f.retire(name); return nil }); err != nil {
			return nil, err
		}
	}
	return m.encrypt(ctx, name, secret, s.hsmAAD(slot))
}

func (m HSMKey) add(ctx context.Context, s *Store) (Slot, []string, error) {
	n, err := s.newSlot(HSM)
	if err != nil {
		return Slot{}, nil, err
	}
	s.hsmChange.Lock()
	defer s.hsmChange.Unlock()
	var secret key
	defer clear(secret[:])
	if n.HSM, err = s.newHSMSecret(ctx, m, n.ID, &secret); err != nil {
		return Slot{}, nil, err
	}
	slot, err := s.addSlot(n, &secret)
	return slot, nil, err
}

func (m HSMKey) unseal(ctx context.Context, s *Store) error {
	if !s.Sealed() {
		return fmt.Errorf("the node %w", ErrNotSealed)
	}
	var failed error
	for _, sl := range s.seal.Load().slotsOfKind(HSM) {
		var opened openedSlot
		err := s.openHSMSlot(ctx, m.Token, &sl, &opened)
		if err == nil {
			err = s.tryUnseal(ctx, func(_ *sealFile, o *openedSlot) (bool, error) { *o = opened; return true, nil })
			opened.wipe()
			return err
		}
		opened.wipe()
		if failed == nil || errors.Is(failed, ErrOtherToken) {
			failed = err
		}
	}
	if failed == nil {
		return ErrNoSlot
	}
	return failed
}

func (s *Store) openHSMSlot(ctx context.Context, t Token, sl *storedSlot, o *openedSlot) error {
	if sl.HSM.Token != t.Token() {
		return fmt.Errorf("slot %s is in token %q, %w", sl.ID, sl.HSM.Token, ErrOtherToken)
	}
	secret, err := t.Decrypt(ctx, sl.HSM.Label, sl.HSM.Secret, s.hsmAAD(sl.ID))
	defer clear(secret)
	if err != nil {
		return err
	}
	if len(secret) != keySize {
		return fmt.Errorf("key %q %w", sl.HSM.Label, ErrHSMResult)
	}
	f := s.seal.Load() // the root key may have been rotated during the call
	if sl = f.find(sl.ID); sl == nil {
		return ErrNoSlot
	}
	return f.unwrap(sl, (*key)(secret), o)
}

// VerifyHSMSlots checks that every HSM slot would unseal the store now.
func (s *Store) VerifyHSMSlots(ctx context.Context, t Token) error {
	s.hsmChange.Lock()
	defer s.hsmChange.Unlock()
	for _, sl := range s.seal.Load().slotsOfKind(HSM) {
		var o openedSlot
		err := s.openHSMSlot(ctx, t, &sl, &o)
		if o.wipe(); err != nil && !errors.Is(err, ErrNoSlot) { // a slot may be removed meanwhile
			return err
		}
	}
	return nil
}

// SetManual records durably whether an operator has sealed the store, so that it must not be unsealed without one.
// It does nothing without an HSM slot: a key file unseals the store at every start, as it always has.
func (s *Store) SetManual(manual bool) error {
	s.change.Lock()
	defer s.change.Unlock()
	next := *s.seal.Load()
	if manual = manual && len(next.slotsOfKind(HSM)) > 0; !manual && !next.Manual {
		return nil
	}
	next.Manual = manual
	defer s.seal.Store(&next) // even if the disk is full, this process must honour it
	return next.write(s.dir)
}

// updateSeal changes a copy of seal.json and makes it durable. Before the first slot, there is no file to write.
func (s *Store) updateSeal(change func(*sealFile) error) error {
	s.change.Lock()
	defer s.change.Unlock()
	next := *s.seal.Load()
	next.Slots = slices.Clone(next.Slots)
	if err := change(&next); err != nil {
		return err
	}
	if len(next.Slots) > 0 {
		if err := next.write(s.dir); err != nil {
			return err
		}
	}
	s.seal.Store(&next)
	return nil
}
