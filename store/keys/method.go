package keys

import "context"

// Method is a way to keep a slot's secret: KeyFile, PassphraseText, Shares or HSMKey. Its value holds what Add or
// Unseal needs, so that callers handle all kinds of slot alike.
type Method interface {
	// Kind returns the kind of slot that the method adds and opens.
	Kind() SlotKind
	add(ctx context.Context, s *Store) (Slot, []string, error)
	unseal(ctx context.Context, s *Store) error
}

// Add adds a slot. It also returns the secrets that people must keep, which cannot be read again.
func (s *Store) Add(ctx context.Context, m Method) (Slot, []string, error) { return m.add(ctx, s) }

// Unseal tries the slots of a method's kind. After a share, the store stays sealed until enough are given.
func (s *Store) Unseal(ctx context.Context, m Method) error { return m.unseal(ctx, s) }

// KeyFile keeps the secret in a file on the node. Unseal ignores Path, because each slot records its own.
type KeyFile struct{ Path string }

// Kind implements Method.
func (KeyFile) Kind() SlotKind { return File }

func (m KeyFile) add(_ context.Context, s *Store) (Slot, []string, error) {
	slot, err := s.AddKeyFile(m.Path)
	return slot, nil, err
}

func (KeyFile) unseal(_ context.Context, s *Store) error { return s.UnsealFile() }

// PassphraseText derives the secret from a passphrase, which the caller wipes.
type PassphraseText []byte

// Kind implements Method.
func (PassphraseText) Kind() SlotKind { return Passphrase }

func (m PassphraseText) add(_ context.Context, s *Store) (Slot, []string, error) {
	slot, err := s.AddPassphrase(m)
	return slot, nil, err
}

func (m PassphraseText) unseal(ctx context.Context, s *Store) error {
	return s.UnsealPassphrase(ctx, m)
}

// Shares splits the secret among people. Add takes Threshold and Count, and Unseal takes one Share.
type Shares struct {
	Threshold, Count int
	Share            string
}

// Kind implements Method.
func (Shares) Kind() SlotKind { return Shamir }

func (m Shares) add(_ context.Context, s *Store) (Slot, []string, error) {
	return s.AddShamir(m.Threshold, m.Count)
}

func (m Shares) unseal(ctx context.Context, s *Store) error {
	_, _, err := s.UnsealShare(ctx, m.Share)
	return err
}
