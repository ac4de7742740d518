package keys

import (
	"crypto/sha256"
	"fmt"
)

// StageHandOver stages the key-ring of a hand-over, for a store that follows its cluster through key copies.
// It returns the key-ring's SHA-256, for ReadStaged and Adopt.
//
// prepare gets the hand-over's keys in memory. It lets the caller encrypt its own values with the new ring
// key first, because the new key-ring may have destroyed the one that they are encrypted with.
func (s *Store) StageHandOver(r *Receiver, bundle []byte, info string, prepare func(next *Store) error) (sum [sha256.Size]byte, err error) {
	next := &Store{cluster: s.cluster, random: s.random}
	if err := next.loadHandOver(r, bundle, info); err != nil {
		return sum, fmt.Errorf("receiving keys: %w", err)
	}
	defer next.Seal()
	sum = sha256.Sum256(next.unwritten)
	if err := s.Stage(next.unwritten, sum); err != nil {
		return sum, err
	}
	return sum, prepare(next)
}
