package keys

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"

	"gatehouse/store/disk"
)

// A new root key comes with the key-ring that it seals. That file has links, each a root
// key wrapped by the one before it: so a node that was away comes to the present one, and
// a slot that nobody has opened since. No link leads back. What an older copy of the
// key-ring holds is out of the reach of every key that a node has.

// opening is what a slot gave.
type opening struct {
	root    key
	version uint32 // of root
	slot    string
	secret  key
}

func (o *opening) wipe() {
	clear(o.root[:])
	clear(o.secret[:])
}

// ringFile is the key-ring's file as it is read without a key.
type ringFile struct {
	links  [][]byte // records of rootRecipe: from a version to the next, the last to root
	record []byte   // the key-ring
	root   uint32   // version of the root key that seals it
}

// maxLinks: one for each day of a century.
const maxLinks = 36525

// appendLinks writes what stands between the head and the record, in format 2.
func appendLinks(b []byte, links [][]byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(links)))
	for _, l := range links {
		b = append(b, l...)
	}
	return b
}

// cutLinks reads what appendLinks wrote.
func (f *ringFile) cutLinks(b []byte) (rest []byte, err error) {
	bad := fmt.Errorf("%s %w: its links are wrong", keyringName, ErrFormat)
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
		if err != nil || h.recipe != rootRecipe || h.version == 0 || i > 0 && h.version != f.from()+uint32(i) {
			return nil, bad
		}
		f.links = append(f.links, link)
	}
	return b[n*wrappedSize:], nil
}

// from is the oldest root key that leads to the present one.
func (f *ringFile) from() uint32 {
	if len(f.links) == 0 {
		return f.root
	}
	h, _ := parseHeader(f.links[0])
	return h.version
}

// climb from a root key to the one that seals the key-ring.
func (f *ringFile) climb(k *key, version uint32, cluster string) error {
	if version < f.from() || version > f.root {
		return fmt.Errorf("%s of version %d of the root key, not %d: it %w", keyringName, f.root, version, ErrOtherKey)
	}
	for ; version < f.root; version++ {
		if err := k.openKey(k, rootRecipe, f.links[version-f.from()], cluster, number(version+1)); err != nil {
			return fmt.Errorf("root key %d: %w", version+1, err)
		}
	}
	return nil
}

// renewRoot gives a key-ring that is being prepared another root key, and seals it.
func (s *Store) renewRoot(p *page, r *ring) (*Change, error) {
	var fresh key
	defer clear(fresh[:])
	if err := s.random(fresh[:]); err != nil {
		return nil, err
	}
	link, err := s.page.key(rootAt).seal(rootRecipe, r.root, fresh[:], s.cluster, number(r.root+1))
	if err != nil {
		return nil, err
	}
	r.root++
	r.links = append(slices.Clone(r.links[max(0, len(r.links)+1-maxLinks):]), link)
	return s.sealsWith(&fresh, p, r)
}

// refresh has the slots hold the root key in use: those whose secret is at hand, which is
// that of a key file, or what has just opened the seal. A key file gets another secret with
// it, as the one before opens older copies of seal.json. Others come to the root key by the
// links. The caller holds change, and the store is open.
func (s *Store) refresh(by *opening) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil
	}
	now := s.seal.Load()
	r := s.ring.Load()
	if now.RootVersion == r.root && !slices.ContainsFunc(now.Slots, func(sl slot) bool { return sl.aged() && now.within(&sl, by) }) {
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
	var files []renewedFile
	for i := range next.Slots {
		sl := &next.Slots[i]
		var err error
		switch {
		case !sl.aged():
		case by != nil && by.slot == sl.ID && sl.Kind != File:
			err = sl.take(root, &by.secret, s.cluster)
		case sl.Kind == File:
			if f, ok := s.renewFile(&next, sl, root); ok {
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
	return s.settle(next, files)
}

// aged slots hold an earlier root key, also or alone.
func (s *slot) aged() bool { return s.RootVersion != 0 || s.Before != nil }

// within tells whether refresh can have a slot hold another root key.
func (f *sealFile) within(sl *slot, by *opening) bool {
	if sl.Kind != File {
		return by != nil && by.slot == sl.ID
	}
	var o opening
	defer o.wipe()
	return f.openFile(sl, &o) == nil
}

// take the root key in use, under a secret.
func (s *slot) take(root, secret *key, cluster string) (err error) {
	s.wrap = wrap{}
	s.Wrapped, err = secret.seal(slotRecipe, 1, root[:], cluster, s.ID, string(s.Kind))
	return err
}

// renewedFile is a key file whose slot two secrets open: the one in it, and the next.
type renewedFile struct {
	slot           string
	path           string
	before, secret key
}

// renewFile has a key file's slot hold the root key under a new secret, and as it was until
// the file has that one. false: the file is not at hand.
func (s *Store) renewFile(f *sealFile, sl *slot, root *key) (renewedFile, bool) {
	n := renewedFile{slot: sl.ID, path: sl.Path}
	var o opening
	defer o.wipe()
	if f.openFile(sl, &o) != nil || s.random(n.secret[:]) != nil {
		return n, false
	}
	n.before = o.secret
	before := sl.wrap
	if sl.Before != nil && sl.Before.opens(sl, &o.secret, s.cluster) { // what a crash has left between the two
		before = *sl.Before
	}
	if sl.take(root, &n.secret, s.cluster) != nil {
		sl.wrap = before
		return n, false
	}
	sl.Before = &before
	return n, true
}

// settle writes the new secrets into their key files, and ends the ones before. Where a file
// cannot be written, its secret stays.
func (s *Store) settle(next sealFile, files []renewedFile) error {
	next.Slots = slices.Clone(next.Slots)
	for _, f := range files {
		sl := next.find(f.slot)
		id, err := slotBytes(sl.ID)
		if err != nil {
			return err
		}
		content := share{slot: id, secret: f.secret}
		line := []byte(content.text(filePrefix) + "\n")
		if err = writeFile(f.path, line); err != nil && !errors.Is(err, disk.ErrSync) {
			err = rewrite(f.path, line)
		}
		clear(line)
		clear(content.secret[:])
		if errors.Is(err, disk.ErrSync) {
			return err
		}
		if err != nil {
			if err := sl.take(s.page.key(rootAt), &f.before, s.cluster); err != nil {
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

// rewrite a key file whose directory is not the node's. Its line lies in one sector, so that a
// crash leaves either secret. Error: disk.ErrSync, where it is not known which one it has.
func rewrite(path string, line []byte) error {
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
