package keys

import (
	"bytes"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
)

// A hand-over transfers a cluster's keys to a joining node:
//
//	head | encapsulated key 1,120 | ciphertext
//
// The plaintext is the root key (32), its version (4) and the key-ring file. It is encrypted with HPKE (RFC
// 9180) in base mode. The HPKE info is the label, followed by the length-prefixed cluster and the
// length-prefixed caller's info.
const (
	handOverMagic  = "GHHANDOV"
	handOverFormat = 1
	handOverLabel  = "gatehouse/keys/hand-over/1"

	// Sizes of X-Wing (draft-connolly-cfrg-xwing-kem), which combines ML-KEM-768 and X25519. Both keys come
	// from one seed.
	encapsulatedSize = 1088 + 32
	receiverSeed     = 32
	maxHandOver      = len(handOverMagic) + 2 + maxName + encapsulatedSize + keySize + 4 + maxKeyring + 16
)

// This is the same HPKE suite as for audit disclosures, for the same reason: an attacker who keeps a
// hand-over until quantum computers arrive still has to break both X25519 and ML-KEM-768.
func kem() hpke.KEM   { return hpke.MLKEM768X25519() }
func kdf() hpke.KDF   { return hpke.HKDFSHA256() }
func aead() hpke.AEAD { return hpke.AES256GCM() }

// Receiver is the key pair for one hand-over. It exists only in memory.
type Receiver struct {
	private func() hpke.PrivateKey // a func, like keyPage.mem, so that fmt cannot print it
}

// NewReceiver generates a Receiver from random.
func NewReceiver(random io.Reader) (*Receiver, error) {
	var seed [receiverSeed]byte
	defer clear(seed[:])
	if _, err := io.ReadFull(random, seed[:]); err != nil {
		return nil, fmt.Errorf("generating a key for a hand-over: %w", err)
	}
	k, err := kem().NewPrivateKey(seed[:])
	if err != nil {
		return nil, fmt.Errorf("generating a key for a hand-over: %w", err)
	}
	return &Receiver{func() hpke.PrivateKey { return k }}, nil
}

// Public returns the 1,216-byte public key to pass to HandOver.
func (r *Receiver) Public() []byte { return r.private().PublicKey().Bytes() }

// Format implements fmt.Formatter, so that the key is never printed or logged.
func (r *Receiver) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "keys.Receiver") }

// HandOver encrypts the root key and the key-ring file to a joining node's Receiver, which gives that node
// the same keys as this one. The caller must have authenticated the public key. info names the node (1 to 128
// bytes) and must be the same in Receive. The result is at most 64 MiB plus 2 KiB.
func (s *Store) HandOver(public []byte, info string) (bundle []byte, err error) {
	if err := checkName("info", info); err != nil {
		return nil, err
	}
	receiver, err := kem().NewPublicKey(public)
	if err != nil {
		return nil, fmt.Errorf("a receiver's key %w: %v", ErrFormat, err)
	}
	s.change.Lock() // keep the key-ring file from changing
	defer s.change.Unlock()
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	file, err := s.RingFile()
	if err != nil {
		return nil, err
	}
	if _, err := s.checkRingFile(file, s.RingSum()); err != nil {
		return nil, fmt.Errorf("in %s: %w", s.dir, err)
	}
	plaintext := make([]byte, 0, keySize+4+len(file))
	plaintext = append(plaintext, s.page.key(rootAt)[:]...)
	plaintext = binary.BigEndian.AppendUint32(plaintext, s.ring.Load().root)
	plaintext = append(plaintext, file...)
	defer clear(plaintext)
	sealed, err := hpke.Seal(receiver, kdf(), aead(), handOverInfo(s.cluster, info), plaintext)
	if err != nil {
		return nil, fmt.Errorf("encrypting a hand-over: %w", err)
	}
	return append(filePreamble(handOverMagic, handOverFormat, s.cluster), sealed...), nil
}

// Receive is like Create for a node that joins a cluster. It decrypts a hand-over and returns an unsealed
// store whose key-ring file is identical to the sender's. first creates this node's own slots. On error,
// neither file is left.
//
// It returns ErrCluster for another cluster's hand-over, and ErrAltered for one that was modified or is meant
// for another receiver or node. The sender is not authenticated, so the caller must get the hand-over from a
// trusted node.
func Receive(dir, cluster string, r *Receiver, bundle []byte, info string, random io.Reader, first func(*Store) error) (*Store, error) {
	if err := checkNewStore(dir, cluster); err != nil {
		return nil, fmt.Errorf("receiving keys: %w", err)
	}
	s := &Store{dir: dir, cluster: cluster, random: lockedRandom(random)}
	if err := s.loadHandOver(r, bundle, info); err != nil {
		return nil, fmt.Errorf("receiving keys: %w", err)
	}
	if err := s.addFirstSlots(first); err != nil {
		return nil, fmt.Errorf("receiving keys: %w", err)
	}
	return s, nil
}

// loadHandOver loads a hand-over into memory, without writing any file.
func (s *Store) loadHandOver(r *Receiver, bundle []byte, info string) (err error) {
	plaintext, err := r.open(s.cluster, bundle, info)
	if err != nil {
		return err
	}
	defer clear(plaintext)
	if len(plaintext) < keySize+4 {
		return fmt.Errorf("hand-over %w: truncated", ErrFormat)
	}
	version, file := binary.BigEndian.Uint32(plaintext[keySize:]), plaintext[keySize+4:]
	switch {
	case version == 0:
		return fmt.Errorf("hand-over %w: invalid root key version", ErrFormat)
	case len(file) > maxKeyring:
		return fmt.Errorf("%s of %d bytes %w of %d", keyringName, len(file), ErrLimit, maxKeyring)
	}
	f, err := checkRing(bytes.Clone(file), s.cluster, version) // plaintext is wiped
	if err != nil {
		return err
	}
	p, err := newKeyPage()
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			p.wipe()
		}
	}()
	copy(p.key(rootAt)[:], plaintext)
	if err := s.random(p.key(maskAt)[:]); err != nil {
		return err
	}
	ring, err := s.decryptRing(p, f, version)
	if err != nil {
		return err
	}
	return s.installKeys(p, ring, bytes.Clone(file))
}

// CheckDecrypts checks that r can decrypt a hand-over, and discards the contents. It returns the same errors
// as Receive.
func (r *Receiver) CheckDecrypts(cluster string, bundle []byte, info string) error {
	plaintext, err := r.open(cluster, bundle, info)
	clear(plaintext)
	return err
}

func (r *Receiver) open(cluster string, bundle []byte, info string) ([]byte, error) {
	if err := checkName("info", info); err != nil {
		return nil, err
	}
	if len(bundle) > maxHandOver {
		return nil, fmt.Errorf("hand-over of %d bytes %w of %d", len(bundle), ErrLimit, maxHandOver)
	}
	sealed, err := cutPreamble("hand-over", handOverMagic, handOverFormat, bundle, cluster)
	if err != nil {
		return nil, err
	}
	if len(sealed) < encapsulatedSize {
		return nil, fmt.Errorf("hand-over %w: truncated", ErrFormat)
	}
	plaintext, err := hpke.Open(r.private(), kdf(), aead(), handOverInfo(cluster, info), sealed)
	if err != nil {
		return nil, fmt.Errorf("hand-over %w: %v", ErrAltered, err)
	}
	return plaintext, nil
}

// handOverInfo returns the HPKE info, which binds a hand-over to its cluster and the caller's info.
func handOverInfo(cluster, info string) []byte {
	return additionalData([]byte(handOverLabel), []string{cluster, info})
}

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
