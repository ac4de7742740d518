package keys

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"gatehouse/store/textfile"
)

// maxKeyFile is the maximum size of a key file: one line of text.
const maxKeyFile = maxText

// keyPath validates path and makes it absolute, as seal.json stores it.
func keyPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	if len(path) > maxPath || !utf8.ValidString(path) {
		return "", fmt.Errorf("path of %d bytes %w: expected at most %d bytes of UTF-8", len(path), ErrName, maxPath)
	}
	return path, nil
}

// AddKeyFile creates a key file at path, which must not exist, and a slot that it opens. Anyone who can read
// both the file and the data directory can decrypt everything.
func (s *Store) AddKeyFile(path string) (Slot, error) {
	path, err := keyPath(path)
	if err != nil {
		return Slot{}, err
	}
	if err := checkAbsent(path); err != nil {
		return Slot{}, err
	}
	n, err := s.newSlot(File)
	if err != nil {
		return Slot{}, err
	}
	n.Path = path
	var content share
	defer clear(content.secret[:])
	if content.slot, err = parseSlotID(n.ID); err != nil {
		return Slot{}, err
	}
	if err := s.random(content.secret[:]); err != nil {
		return Slot{}, err
	}
	line := []byte(content.encode(filePrefix) + "\n")
	defer clear(line)
	if err := writeFile(path, line); err != nil {
		return Slot{}, err
	}
	added, err := s.addSlot(n, &content.secret)
	if err != nil {
		return Slot{}, errors.Join(err, os.Remove(path))
	}
	return added, nil
}

// SetKeyFilePath records that a key file has moved to path. The file must open its slot.
func (s *Store) SetKeyFilePath(path string) error {
	path, err := keyPath(path)
	if err != nil {
		return err
	}
	s.change.Lock()
	defer s.change.Unlock()
	var o openedSlot
	defer o.wipe()
	next := *s.seal.Load()
	next.Slots = slices.Clone(next.Slots)
	err = ErrNoSlot
	for i, was := range next.Slots {
		if was.Kind != File {
			continue
		}
		if was.Path == path {
			return nil
		}
		next.Slots[i].Path = path
		if err = next.openKeyFileSlot(s.dir, &next.Slots[i], &o); err != nil {
			next.Slots[i] = was
			continue
		}
		if err := next.write(s.dir); err != nil {
			return err
		}
		s.seal.Store(&next)
		return nil
	}
	return err
}

// UnsealFile tries every key file. A file does not count as a failed attempt if it is missing (such as on an
// unplugged USB stick), readable by other users, or unreadable by this one.
func (s *Store) UnsealFile() error {
	return s.tryUnseal(context.Background(), func(f *sealFile, o *openedSlot) (bool, error) {
		slots := f.slotsOfKind(File)
		if len(slots) == 0 {
			return false, ErrNoSlot
		}
		var all []error
		tried := false
		for i := range slots {
			err := f.openKeyFileSlot(s.dir, &slots[i], o)
			if err == nil {
				return true, nil
			}
			tried = tried || !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrPermissions) && !errors.Is(err, fs.ErrPermission)
			all = append(all, err)
		}
		if tried {
			return false, wrongSecretError{errors.Join(all...)}
		}
		return false, errors.Join(all...)
	})
}

func (f *sealFile) openKeyFileSlot(dir string, s *storedSlot, o *openedSlot) error {
	data, err := readFile(dir, s.Path, maxKeyFile)
	if errors.Is(err, ErrLimit) || errors.Is(err, ErrFormat) {
		return fmt.Errorf("%s: %w: %w", s.Path, ErrDamagedFile, err)
	}
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run 'chown %d %s' to give the key file to the node's user", err, os.Getuid(), s.Path)
	}
	if err != nil {
		return err
	}
	defer clear(data)
	content, err := parseKeyFile(data)
	if err != nil {
		return fmt.Errorf("%s: %w: %w", s.Path, ErrDamagedFile, err)
	}
	defer clear(content.secret[:])
	if name := formatSlotID(content.slot); name != s.ID {
		return fmt.Errorf("%s is for slot %s and %w", s.Path, name, ErrUnknownSlot)
	}
	if err := f.unwrap(s, &content.secret, o); err != nil {
		return fmt.Errorf("%s: %w", s.Path, err)
	}
	return nil
}

// VerifyKeyFiles checks that every key file would unseal the store now. Otherwise a lost one would show only at the next start.
func (s *Store) VerifyKeyFiles() (first error) {
	for _, sl := range s.seal.Load().slotsOfKind(File) {
		err := s.verifyKeyFile(sl.ID)
		s.keyFileErrors.Store(sl.ID, err)
		if first == nil && err != nil && !errors.Is(err, ErrNoSlot) { // a slot may be removed meanwhile
			first = fmt.Errorf("slot %s: %w", sl.ID, err)
		}
	}
	return first
}

// KeyFileError returns why a slot failed the last VerifyKeyFiles, or nil. It does not read the file, whose medium may hang.
func (s *Store) KeyFileError(slot string) error {
	last, _ := s.keyFileErrors.Load(slot)
	err, _ := last.(error)
	return err
}

// verifyKeyFile tries the key file of a slot. It takes no lock, because the file's medium may hang; if the secret was
// replaced meanwhile, it tries again.
func (s *Store) verifyKeyFile(id string) error {
	var o openedSlot
	defer o.wipe()
	for {
		f := s.seal.Load()
		sl := f.find(id)
		if sl == nil {
			return ErrNoSlot
		}
		if err := f.openKeyFileSlot(s.dir, sl, &o); err == nil || s.seal.Load() == f {
			return err
		}
	}
}

// deleteKeyFile deletes the file at the slot's path only if its content names this slot. After a loss, the same path may
// hold the key of another slot, or of another node.
func (s *storedSlot) deleteKeyFile() error {
	f, err := os.OpenFile(s.Path, os.O_RDONLY|unix.O_NONBLOCK, 0) // not readFile, which refuses a file that others can read
	if err != nil {
		return nil // Nothing shows that the file is this slot's.
	}
	defer f.Close()
	data := make([]byte, maxKeyFile)
	defer clear(data)
	n, _ := io.ReadFull(f, data)
	content, err := parseKeyFile(data[:n])
	if err != nil {
		return nil
	}
	defer clear(content.secret[:])
	if formatSlotID(content.slot) != s.ID {
		return nil
	}
	return os.Remove(s.Path)
}

// parseKeyFile reads a key file, which is text: an administrator may have restored it with an editor.
func parseKeyFile(file []byte) (*share, error) {
	text := textfile.DecodeSecret(file)
	defer clear(text)
	return parseShare(filePrefix, string(text))
}
