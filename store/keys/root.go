package keys

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"

	"gatehouse/store/disk"
)

// A new root key is delivered with the key-ring that it encrypts. That file contains links, each a root key
// wrapped by its predecessor. A node that was down, or a slot that has not been opened since, follows the
// links to the current root key. No link leads backwards, so no key on a node can decrypt an older copy of
// the key-ring.

// openedSlot holds the result of opening a slot.
type openedSlot struct {
	root    key
	version uint32 // version of the root key
	slot    string
	secret  key
}

func (o *openedSlot) wipe() {
	clear(o.root[:])
	clear(o.secret[:])
}

// ringFile is a key-ring file that is parsed but not decrypted.
type ringFile struct {
	links  [][]byte     // typeRootLink records, each from one version to the next, ending at root
	slots  []storedSlot // the cluster slots
	record []byte       // the key-ring
	root   uint32       // version of the root key that encrypts it
}

// maxLinks allows one link per day for a century.
const maxLinks = 36525

// appendLinks appends the links, which in format 2 come between the preamble and the record.
func appendLinks(b []byte, links [][]byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(links)))
	for _, l := range links {
		b = append(b, l...)
	}
	return b
}

// cutLinks parses the output of appendLinks and returns the rest of b.
func (f *ringFile) cutLinks(b []byte) (rest []byte, err error) {
	bad := fmt.Errorf("%s %w: invalid root key links", keyringName, ErrFormat)
	if len(b) < 2 {
		return nil, bad
	}
	n := int(binary.BigEndian.Uint16(b))
	if b = b[2:]; n == 0 || n > maxLinks || len(b) < n*wrappedSize {
		return nil, bad
	}
	for i := range n {
		link := b[i*wrappedSize:][:wrappedSize]
		h, err := parseHeader(link)
		if err != nil || h.typ != typeRootLink || h.version == 0 || i > 0 && h.version != f.oldestRoot()+uint32(i) {
			return nil, bad
		}
		f.links = append(f.links, link)
	}
	return b[n*wrappedSize:], nil
}

// oldestRoot returns the oldest root key version from which the current one can be reached.
func (f *ringFile) oldestRoot() uint32 {
	if len(f.links) == 0 {
		return f.root
	}
	h, _ := parseHeader(f.links[0])
	return h.version
}

// followLinks advances k from the given root key version to the one that encrypts the key-ring.
func (f *ringFile) followLinks(k *key, version uint32, cluster string) error {
	if version < f.oldestRoot() || version > f.root {
		return fmt.Errorf("%s needs version %d of the root key, not %d: it %w", keyringName, f.root, version, ErrWrongKey)
	}
	for ; version < f.root; version++ {
		if err := k.openKey(k, typeRootLink, f.links[version-f.oldestRoot()], cluster, uint32Part(version+1)); err != nil {
			return fmt.Errorf("root key %d: %w", version+1, err)
		}
	}
	return nil
}

// rotateRoot generates a new root key for a prepared key-ring, and encrypts the key-ring with it.
func (s *Store) rotateRoot(p *keyPage, r *ring) (*RingChange, error) {
	var fresh key
	defer clear(fresh[:])
	if err := s.random(fresh[:]); err != nil {
		return nil, err
	}
	link, err := s.page.key(rootAt).seal(typeRootLink, r.root, fresh[:], s.cluster, uint32Part(r.root+1))
	if err != nil {
		return nil, err
	}
	r.root++
	r.links = append(slices.Clone(r.links[max(0, len(r.links)+1-maxLinks):]), link)
	return s.sealRingWithRoot(&fresh, p, r)
}

// refreshSlots rewraps the current root key in every slot whose secret is available: key files, and the slot
// that has just unsealed the store. A key file also gets a new secret, because the old one opens older copies
// of seal.json. Other slots reach the root key through the links. The caller holds s.change. It does nothing
// while the store is sealed.
func (s *Store) refreshSlots(by *openedSlot) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil
	}
	now := s.seal.Load()
	r := s.ring.Load()
	if now.RootVersion == r.root && !slices.ContainsFunc(now.Slots, func(sl storedSlot) bool { return sl.isStale() && s.canRefresh(now, &sl, by) }) {
		return nil
	}
	root := s.page.key(rootAt)
	next := *now
	next.Slots = slices.Clone(now.Slots)
	if now.RootVersion != r.root {
		for i := range next.Slots {
			if sl := &next.Slots[i]; sl.RootVersion == 0 {
				sl.RootVersion, sl.Check = now.RootVersion, now.Check
			}
		}
		check, err := root.rootCheck(s.cluster)
		if err != nil {
			return err
		}
		next.RootVersion, next.Check = r.root, check
	}
	var files []pendingKeyFile
	for i := range next.Slots {
		sl := &next.Slots[i]
		var err error
		switch {
		case !sl.isStale():
		case by != nil && by.slot == sl.ID && sl.Kind != File && sl.Kind != HSM:
			err = sl.wrapRoot(root, &by.secret, s.cluster)
		case sl.Kind == File:
			if f, ok := s.beginKeyFileRotation(&next, sl, root); ok {
				defer clear(f.secret[:])
				defer clear(f.before[:])
				files = append(files, f)
			}
		}
		if err != nil {
			return err
		}
	}
	if err := next.write(s.dir); err != nil {
		return err
	}
	s.seal.Store(&next)
	if len(files) == 0 {
		return nil
	}
	return s.finishKeyFileRotation(next, files)
}

// isStale reports whether the slot holds an earlier root key, alone or alongside the current one.
func (s *storedSlot) isStale() bool { return s.RootVersion != 0 || s.Before != nil }

// canRefresh reports whether a slot's secret is available to refreshSlots.
func (s *Store) canRefresh(f *sealFile, sl *storedSlot, by *openedSlot) bool {
	if sl.Kind != File {
		return by != nil && by.slot == sl.ID && sl.Kind != HSM // see RefreshHSMSlots
	}
	var o openedSlot
	defer o.wipe()
	return f.openKeyFileSlot(s.dir, sl, &o) == nil
}

// wrapRoot stores the current root key in the slot, wrapped by secret.
func (s *storedSlot) wrapRoot(root, secret *key, cluster string) (err error) {
	s.wrappedRoot = wrappedRoot{}
	s.Wrapped, err = secret.seal(typeSlot, 1, root[:], cluster, s.ID, string(s.Kind))
	return err
}

// pendingKeyFile is a key file in mid-rotation. Both its current and its next secret open the slot.
type pendingKeyFile struct {
	slot           string
	path           string
	before, secret key
}

// beginKeyFileRotation wraps the root key in a key file's slot with a new secret, and keeps the old wrapping
// until the file is rewritten. It returns false if the file is unavailable.
func (s *Store) beginKeyFileRotation(f *sealFile, sl *storedSlot, root *key) (pendingKeyFile, bool) {
	n := pendingKeyFile{slot: sl.ID, path: sl.Path}
	var o openedSlot
	defer o.wipe()
	if f.openKeyFileSlot(s.dir, sl, &o) != nil || s.random(n.secret[:]) != nil {
		return n, false
	}
	n.before = o.secret
	before := sl.wrappedRoot
	if sl.Before != nil && sl.Before.isOpenedBy(sl, &o.secret, s.cluster) { // a crash interrupted the previous rotation
		before = *sl.Before
	}
	if sl.wrapRoot(root, &n.secret, s.cluster) != nil {
		sl.wrappedRoot = before
		return n, false
	}
	sl.Before = &before
	return n, true
}

// finishKeyFileRotation writes the new secrets to their key files and retires the old ones. A file that
// cannot be written keeps its old secret.
func (s *Store) finishKeyFileRotation(next sealFile, files []pendingKeyFile) error {
	next.Slots = slices.Clone(next.Slots)
	for _, f := range files {
		sl := next.find(f.slot)
		id, err := parseSlotID(sl.ID)
		if err != nil {
			return err
		}
		content := share{slot: id, secret: f.secret}
		line := []byte(content.encode(filePrefix) + "\n")
		if err = writeFile(f.path, line); err != nil && !errors.Is(err, disk.ErrSync) {
			err = overwriteInPlace(f.path, line)
		}
		clear(line)
		clear(content.secret[:])
		if errors.Is(err, disk.ErrSync) {
			return err
		}
		if err != nil {
			if err := sl.wrapRoot(s.page.key(rootAt), &f.before, s.cluster); err != nil {
				return err
			}
		}
		sl.Before = nil
	}
	if err := next.write(s.dir); err != nil {
		return err
	}
	s.seal.Store(&next)
	return nil
}

// overwriteInPlace rewrites a key file in a directory that the node cannot write to. The line fits in one
// sector, so a crash leaves either the old or the new secret. It returns disk.ErrSync if it is unknown which.
func overwriteInPlace(path string, line []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	n, err := f.Write(line)
	if n == 0 {
		return errors.Join(err, f.Close())
	}
	if err := errors.Join(err, f.Truncate(int64(len(line))), f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("%w: %s: %w", disk.ErrSync, path, err)
	}
	return nil
}
