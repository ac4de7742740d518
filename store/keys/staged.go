package keys

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/store/disk"
)

// maxStaged limits the staged files. Only one change is in progress at a time. Any other staged files come
// from leaders that failed before committing, and the next adoption removes them.
const maxStaged = 4

// Stage durably stores a proposed key-ring file next to the current one, after the checks that Adopt makes
// while sealed. It ignores the current file. Beyond four files the oldest is deleted; if that file is then
// committed, the node fetches it from another node.
func (s *Store) Stage(file []byte, sum [sha256.Size]byte) error {
	s.change.Lock()
	defer s.change.Unlock()
	if _, err := s.checkRingFile(file, sum); err != nil {
		return fmt.Errorf("staging a key-ring: %w", err)
	}
	if sum == s.RingSum() {
		return nil
	}
	name := stagedName(sum)
	whole, gone, err := s.listStaged()
	if err != nil {
		return err
	}
	whole = slices.DeleteFunc(whole, func(n string) bool { return n == name })
	if n := len(whole) - maxStaged + 1; n > 0 {
		gone = append(gone, whole[:n]...)
	}
	if err := s.wipeFiles(gone); err != nil {
		return err
	}
	return writeFile(filepath.Join(s.dir, name), file)
}

// ReadStaged returns the staged file with the given sum, or ErrNotStaged.
func (s *Store) ReadStaged(sum [sha256.Size]byte) ([]byte, error) {
	name := stagedName(sum)
	file, err := readFile(s.dir, filepath.Join(s.dir, name), maxKeyring)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s %w", name, ErrNotStaged)
	}
	if err != nil {
		return nil, err
	}
	if _, err := s.checkRingFile(file, sum); err != nil {
		return nil, fmt.Errorf("in %s: %w", filepath.Join(s.dir, name), err)
	}
	return file, nil
}

// Unstage removes a staged file that was not committed. A missing file is not an error.
func (s *Store) Unstage(sum [sha256.Size]byte) error {
	s.change.Lock()
	defer s.change.Unlock()
	return s.wipeFiles([]string{stagedName(sum)})
}

// pruneStagedForCurrentRing calls pruneStaged with the current key-ring.
func (s *Store) pruneStagedForCurrentRing() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return s.pruneStaged(nil, nil)
	}
	return s.pruneStaged(s.page, s.ring.Load())
}

// pruneStaged removes the staged files that are not newer than the given key-ring, or cannot be decrypted.
// They may hold keys that an adopted key-ring destroyed, which must not remain in any file on the node. If p
// is nil, their serials cannot be read, so all are removed and the next committed file is fetched from
// another node.
func (s *Store) pruneStaged(p *keyPage, than *ring) error {
	whole, gone, err := s.listStaged()
	if err != nil {
		return err
	}
	for _, name := range whole {
		if p == nil || !s.isStagedNewer(p, name, than) {
			gone = append(gone, name)
		}
	}
	if err := s.wipeFiles(gone); err != nil {
		return fmt.Errorf("removing staged key-rings: %w", err)
	}
	return nil
}

func (s *Store) isStagedNewer(p *keyPage, name string, than *ring) bool {
	sum, _ := parseStagedName(name)
	file, err := s.ReadStaged(sum)
	if err != nil {
		return false
	}
	f, err := parseKeyring(file, s.cluster)
	if err != nil {
		return false
	}
	root := *p.key(rootAt)
	defer clear(root[:])
	if f.followLinks(&root, than.root, s.cluster) != nil {
		return false
	}
	plaintext, err := root.open(typeKeyring, f.record, s.cluster)
	if err != nil {
		return false
	}
	defer clear(plaintext)
	return len(plaintext) >= 8 && binary.BigEndian.Uint64(plaintext) > than.serial
}

// listStaged returns the names of the staged files, oldest first, and of the temporary files left by a crash.
func (s *Store) listStaged() (whole, unfinished []string, err error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, nil, err
	}
	times := map[string]time.Time{}
	for _, e := range entries {
		if !e.Type().IsRegular() {
			continue
		}
		name := e.Name()
		temp, ok := strings.CutPrefix(strings.TrimSuffix(name, ".tmp"), ".") // temporary name used by disk.WriteFile
		if _, staged := parseStagedName(temp); ok && staged {
			unfinished = append(unfinished, name)
		}
		if _, staged := parseStagedName(name); !staged {
			continue
		}
		info, err := e.Info()
		if err != nil {
			return nil, nil, err
		}
		whole, times[name] = append(whole, name), info.ModTime()
	}
	slices.SortStableFunc(whole, func(a, b string) int { return cmp.Or(times[a].Compare(times[b]), cmp.Compare(a, b)) })
	return whole, unfinished, nil
}

// wipeFiles durably deletes and wipes files in the store's folder.
func (s *Store) wipeFiles(names []string) error {
	if len(names) == 0 {
		return nil
	}
	for _, name := range names {
		path := filepath.Join(s.dir, name)
		gone := openForWipe(path)
		err := os.Remove(path)
		gone.wipe()
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return disk.SyncDir(s.dir)
}

func stagedName(sum [sha256.Size]byte) string {
	return keyringName + "." + hex.EncodeToString(sum[:])
}

func parseStagedName(name string) (sum [sha256.Size]byte, ok bool) {
	text, ok := strings.CutPrefix(name, keyringName+".")
	if b, err := hex.DecodeString(text); ok && err == nil && len(b) == len(sum) {
		sum = [sha256.Size]byte(b)
		return sum, stagedName(sum) == name
	}
	return sum, false
}
