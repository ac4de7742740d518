package db

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"sync"

	"gatehouse/store/state/table"
)

// prefetchers is the number of concurrent reads. A disk serves that many random reads in about the time of
// one, whereas bbolt faults in its mapped file page by page, so the first scan of a large table waits for
// each.
const prefetchers = 16

// Prefetch loads a table into the page cache before a full scan. It reads without
// holding the lock. Reporting damage is left to the scan.
func (f *File) Prefetch(ctx context.Context, t table.Table) (err error) {
	defer recoverAsDamage(&err)()
	f.mu.Lock()
	if f.failed != nil {
		f.mu.Unlock()
		return f.failed
	}
	file, err := os.Open(f.path)
	if err != nil {
		f.mu.Unlock()
		return err
	}
	defer file.Close()
	tx, err := f.db.Begin(false)
	f.mu.Unlock()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, tx.Rollback()) }()
	p := newPageReader(file, tx)
	p.seen = make([]bool, p.pages)
	b := tx.Bucket([]byte(t.Name()))
	if b == nil || b.RootPage() == 0 {
		return nil
	}
	leaves, _, err := p.leafPages(ctx, uint64(b.RootPage()))
	if err != nil {
		return err
	}
	slices.Sort(leaves)
	var group sync.WaitGroup
	for part := range slices.Chunk(leaves, max(1, (len(leaves)+prefetchers-1)/prefetchers)) {
		group.Go(func() {
			page := make([]byte, p.size)
			for _, id := range part {
				if ctx.Err() != nil {
					return
				}
				_, _ = file.ReadAt(page, int64(id)*p.size) // the scan reports errors
			}
		})
	}
	group.Wait()
	return nil
}

// leafPages returns the leaf pages under a page, and whether that page is a leaf itself. All leaves are at
// the same depth, so only the first child of each lowest branch is read.
func (p *pageReader) leafPages(ctx context.Context, id uint64) (all []uint64, leaf bool, err error) {
	if id < 2 || id >= uint64(len(p.seen)) || p.seen[id] {
		return nil, false, errNoPage
	}
	p.seen[id] = true
	b, err := p.read(id, 1)
	if err != nil || binary.NativeEndian.Uint16(b[8:]) != branchPage {
		return nil, true, err
	}
	var children []uint64
	for b := b[pageHeader:]; len(b) >= elementSize && len(children) < int(binary.NativeEndian.Uint16(p.last[10:])); b = b[elementSize:] {
		children = append(children, binary.NativeEndian.Uint64(b[8:]))
	}
	for _, child := range children {
		under, leaf, err := p.leafPages(ctx, child)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, false, err
		}
		if leaf {
			return children, false, nil
		}
		all = append(all, under...)
	}
	return all, false, nil
}

var errNoPage = errors.New("invalid page reference")
