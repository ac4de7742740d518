package blob

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Walk calls f for every blob in name order, until f returns an error. Blobs that are added or removed
// concurrently may be missed. Files in the wrong folder for their name are skipped.
func (s *Store) Walk(ctx context.Context, f func(name string, stored int64) error) error {
	return s.WalkAfter(ctx, "", f)
}

// WalkAfter is like Walk, for the blobs whose names sort after the given one. It does not read the folders before it.
func (s *Store) WalkAfter(ctx context.Context, after string, f func(name string, stored int64) error) error {
	isPassed := func(prefix string) bool { return prefix < after[:min(len(after), len(prefix))] }
	outer, err := os.ReadDir(s.blobs)
	if err != nil {
		return err
	}
	for _, ab := range outer {
		if !isPrefixFolder(ab) || isPassed(ab.Name()) {
			continue
		}
		inner, err := os.ReadDir(filepath.Join(s.blobs, ab.Name()))
		if err != nil {
			return err
		}
		for _, cd := range inner {
			if err := ctx.Err(); err != nil {
				return err
			}
			if !isPrefixFolder(cd) || isPassed(ab.Name()+cd.Name()) {
				continue
			}
			if err := s.walkFolder(ctx, ab.Name(), cd.Name(), after, f); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (s *Store) walkFolder(ctx context.Context, ab, cd, after string, f func(string, int64) error) error {
	entries, err := os.ReadDir(filepath.Join(s.blobs, ab, cd))
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := ctx.Err(); err != nil {
			return err
		}
		name := e.Name()
		if !e.Type().IsRegular() || !isValidName(name) || name[:2] != ab || name[2:4] != cd || name <= after {
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if err := f(name, info.Size()); err != nil {
			return err
		}
	}
	return nil
}

// Position returns the share of all possible names that sort before a name. Names are hashes, so a walk that has come to it has
// passed about that share of the blobs and of their bytes.
func Position(name string) float64 {
	var first [4]byte
	_, _ = hex.Decode(first[:], []byte(name[:min(len(name), 2*len(first))])) // what is no name sorts first
	return float64(binary.BigEndian.Uint32(first[:])) / (1 << 32)
}

// EstimateTotal returns how many blobs a walk will see that has seen done of them up to a name, or 0 if it cannot tell yet.
func EstimateTotal(done uint64, name string) uint64 {
	if share := Position(name); share > 0 {
		return uint64(float64(done) / share)
	}
	return 0
}

func isPrefixFolder(e fs.DirEntry) bool {
	b, err := hex.DecodeString(e.Name())
	return e.IsDir() && err == nil && len(b) == 1
}

// Check verifies that the stored bytes hash to the blob's name. It needs no key.
func (s *Store) Check(ctx context.Context, name string) error {
	f, _, err := s.openFile(name)
	if err != nil {
		return err
	}
	defer f.Close()
	sum, buffer := sha256.New(), make([]byte, payloadSize)
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		n, err := f.Read(buffer)
		sum.Write(buffer[:n])
		if err == io.EOF {
			break
		}
		if err != nil { // a bad sector
			return fmt.Errorf("%w: %s: %w", ErrCorrupt, name, err)
		}
	}
	if hex.EncodeToString(sum.Sum(nil)) != name {
		return fmt.Errorf("%w: %s", ErrCorrupt, name)
	}
	return nil
}

// Quarantine moves a blob to the quarantine folder, adding a number to its name if that is taken. Quarantined
// blobs are never deleted.
func (s *Store) Quarantine(name string) error {
	path, err := s.path(name)
	if err != nil {
		return err
	}
	s.moving.Lock()
	defer s.moving.Unlock()
	target := filepath.Join(s.quarantine, name)
	for i := 1; ; i++ {
		_, err := os.Lstat(target)
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err != nil {
			return err
		}
		target = filepath.Join(s.quarantine, fmt.Sprintf("%s.%d", name, i))
	}
	if err := os.Rename(path, target); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %s", ErrNotFound, name)
		}
		return writeError("moving a blob to quarantine", err)
	}
	// Sync the destination first, so that a crash may leave the blob in both folders but never in neither.
	for _, d := range []string{s.quarantine, filepath.Dir(path)} {
		if err := s.syncDir(d); err != nil {
			return syncError("moving a blob to quarantine", err)
		}
	}
	return nil
}
