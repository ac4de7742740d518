package db

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// checkChangedPages validates the pages that the open transaction is about to replace. bbolt finds a page in its
// parent by its first key. If either copy of that key is damaged, it links the new page beside the old one, whose
// outdated rows have valid checksums. f.mu must be held.
func (f *File) checkChangedPages() error {
	p := newPageReader(f.file, f.open)
	var names [][]byte
	for i := range f.rows.tables {
		t := &f.rows.tables[i]
		if len(t.written) == 0 {
			continue
		}
		names = append(names, []byte(t.table.Name()))
		if root := uint64(t.bucket.RootPage()); root != 0 { // a small table is stored inline
			slices.SortFunc(t.written, bytes.Compare)
			if err := p.walkTo(root, false, nil, t.written, t.shrunk); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(names, bytes.Compare)
	return p.walkTo(uint64(f.open.Cursor().Bucket().RootPage()), true, nil, names, false)
}

// walkTo is like walk, but visits only the pages on the way to some sorted keys. With siblings, it includes
// the pages that a deletion may merge with those.
func (p *pageReader) walkTo(id uint64, tables bool, low []byte, keys [][]byte, siblings bool) error {
	b, err := p.walk(id, tables, low, nil)
	if err != nil || binary.NativeEndian.Uint16(b[8:]) != branchPage {
		return err
	}
	count := int(binary.NativeEndian.Uint16(b[10:]))
	below := make([][][]byte, count) // the keys of each child
	for i := count - 1; i > 0 && len(keys) > 0; i-- {
		first, _ := branchKey(b, i) // walk has checked it
		n, _ := slices.BinarySearchFunc(keys, first, bytes.Compare)
		keys, below[i] = keys[:n], keys[n:]
	}
	below[0] = keys
	isChanged := func(i int) bool { return i >= 0 && i < count && len(below[i]) > 0 }
	for i := range count {
		if isChanged(i) || siblings && (isChanged(i-1) || isChanged(i+1)) {
			first, _ := branchKey(b, i)
			if err := p.walkTo(childPage(b, i), tables, first, below[i], siblings); err != nil {
				return err
			}
		}
	}
	return nil
}
