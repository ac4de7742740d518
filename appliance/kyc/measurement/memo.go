package measurement

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"sync"

	"gatehouse/engine/picture"
	"gatehouse/engine/picture/format"
)

// Memo holds one session's decoded pictures, with what has been measured in them, so that the checks on arrival and the
// verification do that work once. It holds nothing that depends on rules, settings or the date. The zero value is ready to
// use, and is safe for concurrent use.
type Memo struct {
	mu    sync.Mutex
	files map[Input]decodedFile
}

type decodedFile struct {
	digest [sha256.Size]byte
	pages  []*shot
}

// Clone returns a memo with the same pictures. Pictures that are added to it take no room in m.
func (m *Memo) Clone() *Memo {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &Memo{files: maps.Clone(m.files)}
}

// Bytes returns about how much memory the memo holds.
func (m *Memo) Bytes() (n int64) {
	for _, f := range m.Clone().files {
		for _, p := range f.pages {
			n += p.bytes()
		}
	}
	return n
}

// pages returns the pages of a file, and calls decode unless the input had the same file before. A nil memo keeps nothing.
func (m *Memo) pages(in Input, data []byte, decode func() ([]*shot, error)) ([]*shot, error) {
	if m == nil {
		return decode()
	}
	digest := sha256.Sum256(data)
	if known := m.Clone().files[in]; known.digest == digest {
		return known.pages, nil
	}
	pages, err := decode()
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files == nil {
		m.files = map[Input]decodedFile{}
	}
	m.files[in] = decodedFile{digest, pages}
	return pages, nil
}

// openPages returns the pages of a file, of which a scan may have two.
func (v *verification) openPages(ctx context.Context, m *Memo, in Input, data []byte) ([]*shot, error) {
	if data == nil && v.partial {
		const width, height = 640, 480 // any size will do
		return []*shot{newShot(picture.New(width, height))}, nil
	}
	return m.pages(in, data, func() (pages []*shot, err error) {
		all, err := timedDecode(v, in, 0, func() ([]*picture.Picture, error) { return v.v.engine.DecodePages(ctx, data) })
		for _, p := range all {
			pages = append(pages, newShot(p))
		}
		return pages, err
	})
}

// open returns the picture in a file that must have only one.
func (v *verification) open(ctx context.Context, m *Memo, in Input, data []byte) (*shot, error) {
	pages, err := v.openPages(ctx, m, in, data)
	if err != nil {
		return nil, err
	}
	if len(pages) > 1 {
		return nil, &InputError{Input: in, Err: fmt.Errorf("%s: %w: %d pages are not blank; send one", format.PDF, picture.ErrPages, len(pages))}
	}
	return pages[0], nil
}
