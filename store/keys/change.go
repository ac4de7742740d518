package keys

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"

	"gatehouse/store/disk/killpoint"
)

// RingChange is a prepared key-ring file. It has no effect until a node adopts it. The file is encrypted with
// the root key, and must be sent only to the cluster's nodes, because its contents must stay erasable.
type RingChange struct {
	Serial uint64            // serial of the new key-ring; higher than the current one
	Sum    [sha256.Size]byte // SHA-256 of File
	File   []byte            // at most 64 MiB
}

// prepareChange encrypts a key-ring derived from the current one. The caller holds s.mu for reading.
func (s *Store) prepareChange(r *ring) (*RingChange, error) { return s.sealRing(s.page, r) }

// sealRing encrypts a key-ring, whose ring keys are in p, with the current root key.
func (s *Store) sealRing(p *keyPage, r *ring) (*RingChange, error) {
	return s.sealRingWithRoot(s.page.key(rootAt), p, r)
}

func (s *Store) sealRingWithRoot(root *key, p *keyPage, r *ring) (*RingChange, error) {
	file, err := r.encrypt(p, root, s.cluster)
	if err != nil {
		return nil, err
	}
	return &RingChange{r.serial, sha256.Sum256(file), file}, nil
}

// Adopt durably replaces the key-ring with file. When it returns, the new keys are in use and removed keys
// are rejected, even through existing handles; all other handles keep working. Adopting the current file
// again changes nothing, so Adopt can be retried.
//
// It returns ErrChecksum if file does not match sum, and ErrNotNewer if its serial is not above the current
// one. A sealed store can check only the unencrypted part, so the caller must adopt files in commit order.
//
// Staged files that are not newer are deleted. If that fails, the file is still adopted but Adopt returns an
// error and should be retried.
func (s *Store) Adopt(file []byte, sum [sha256.Size]byte) error {
	s.change.Lock()
	defer s.change.Unlock()
	if err := s.adoptLocked(file, sum); err != nil {
		return fmt.Errorf("adopting a key-ring: %w", err)
	}
	return nil
}

func (s *Store) adoptLocked(file []byte, sum [sha256.Size]byte) error {
	f, err := s.checkRingFile(file, sum)
	if err != nil {
		return err
	}
	if sum == s.RingSum() {
		return errors.Join(s.refreshSlots(nil), s.pruneStagedForCurrentRing())
	}
	p, r, err := s.openNewerRing(f)
	if err != nil {
		return err
	}
	if p != nil {
		defer p.wipe()
	}
	if err := s.writeRingFile(file, sum); err != nil {
		return err
	}
	killpoint.At(killpoint.RingKept)
	s.activateRing(p, r)
	return errors.Join(s.refreshSlots(nil), s.pruneStagedForCurrentRing())
}

// activateRing makes r the current key-ring. It does nothing if the store is or was sealed, because unsealing
// reads the file.
func (s *Store) activateRing(p *keyPage, r *ring) {
	s.mu.Lock() // wait until no key is in use
	defer s.mu.Unlock()
	if p != nil && s.page != nil {
		s.page.replaceKeys(p)
		s.ring.Store(r)
		s.forgetDestroyedTenants(r)
	}
}

// openNewerRing decrypts a newer key-ring into a separate page, so that a failure changes nothing. While the
// store is sealed, it returns no page and no error.
func (s *Store) openNewerRing(f *ringFile) (p *keyPage, r *ring, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, nil, nil
	}
	if p, err = newKeyPage(); err != nil {
		return nil, nil, err
	}
	*p.key(rootAt) = *s.page.key(rootAt)
	r, err = s.decryptRing(p, f, s.ring.Load().root)
	if now := s.ring.Load().serial; err == nil && r.serial <= now {
		err = fmt.Errorf("%s with serial %d %w (serial %d)", keyringName, r.serial, ErrNotNewer, now)
	}
	if err != nil {
		p.wipe()
		return nil, nil, err
	}
	return p, r, nil
}

// checkRingFile validates a key-ring file as far as possible without the root key.
func (s *Store) checkRingFile(file []byte, sum [sha256.Size]byte) (*ringFile, error) {
	if len(file) > maxKeyring {
		return nil, fmt.Errorf("%s of %d bytes %w of %d", keyringName, len(file), ErrLimit, maxKeyring)
	}
	if sha256.Sum256(file) != sum {
		return nil, fmt.Errorf("%s %w", keyringName, ErrChecksum)
	}
	return checkRing(file, s.cluster, s.seal.Load().RootVersion)
}

// checkRing parses a key-ring file and checks that its root key can be reached from rootVersion.
func checkRing(file []byte, cluster string, rootVersion uint32) (*ringFile, error) {
	f, err := parseKeyring(file, cluster)
	if err != nil {
		return nil, err
	}
	if rootVersion < f.oldestRoot() || rootVersion > f.root {
		return nil, fmt.Errorf("%s needs version %d of the root key, not %d: it %w", keyringName, f.root, rootVersion, ErrWrongKey)
	}
	return f, nil
}

// writeRingFile durably writes a key-ring file. The caller holds s.change.
func (s *Store) writeRingFile(file []byte, sum [sha256.Size]byte) error {
	f, err := parseKeyring(file, s.cluster)
	if err != nil {
		return err
	}
	if err := writeFile(filepath.Join(s.dir, keyringName), file); err != nil {
		return err
	}
	s.sum.Store(&sum)
	s.shared.Store(&f.slots)
	s.unwritten = nil
	return nil
}

// RingSum returns the SHA-256 of the key-ring file as last read or written. It is zero until Create has
// written one.
func (s *Store) RingSum() [sha256.Size]byte {
	if sum := s.sum.Load(); sum != nil {
		return *sum
	}
	return [sha256.Size]byte{}
}

// RingSerial returns the serial of the current key-ring, which increases with every change.
func (s *Store) RingSerial() (uint64, error) {
	if r := s.ring.Load(); r != nil {
		return r.serial, nil
	}
	return 0, ErrSealed
}

// RingFile returns the key-ring file as it is on disk (at most 64 MiB), even while sealed. Like a RingChange,
// it must be sent only to the cluster's nodes.
func (s *Store) RingFile() ([]byte, error) {
	return readFile(s.dir, filepath.Join(s.dir, keyringName), maxKeyring)
}
