package segment

import (
	"bytes"
	"container/list"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/disk"
)

const (
	// maxOpen limits the open segments. Each takes a file descriptor and 24 KiB.
	maxOpen = 128
	// maxCache is the page cache size in bytes: a few hundred typical bundles, or a handful of the largest.
	maxCache = 32 << 20
)

// Store holds a node's segments as DIR/<log>/e<epoch>/<n>.seg, and those of a log that another cluster wrote as
// DIR/<log>/e<epoch>@<cluster>/<n>.seg. It is safe for concurrent use.
type Store struct {
	dir      string
	home     atomic.Pointer[string] // the node's cluster; nil: every log is its own
	maxOpen  int
	files    fileSystem
	decoder  func() (*zstd.Decoder, error)
	pages    cache
	writing  sync.Mutex
	verified map[segmentID]fileStamp // files that this store has written or verified

	importing sync.Mutex // guards the files named importName; taken before writing

	mu     sync.Mutex
	closed bool
	open   map[segmentID]*handle
	used   list.List // elements are *handle, most recently used first
}

// fileStamp is a file's size and modification time, used to detect changes.
type fileStamp struct {
	size int64
	time time.Time
}

func statFile(path string) (fileStamp, error) {
	i, err := os.Stat(path)
	if err != nil {
		return fileStamp{}, err
	}
	return fileStamp{i.Size(), i.ModTime()}, nil
}

// handle is a reference-counted file. It is closed once it has left Store.openFile and has no readers.
type handle struct {
	*segmentFile
	io.Closer
	element *list.Element // nil after removal from Store.openFile
	users   int
}

// OpenStore returns the store in dir, which need not exist yet.
func OpenStore(dir string) *Store {
	return &Store{
		dir: dir, maxOpen: maxOpen, files: osFileSystem{}, decoder: sync.OnceValues(newDecoder),
		pages: cache{max: maxCache}, open: map[segmentID]*handle{},
	}
}

// SetHome names the node's own cluster.
func (s *Store) SetHome(cluster string) { s.home.Store(&cluster) }

// Path returns the path of segment n of a log, whether or not it exists.
func (s *Store) Path(origin string, n int64) (string, error) {
	id := segmentID{origin: origin, n: n}
	if err := id.validate(); err != nil {
		return "", err
	}
	cluster, tenant, epoch, err := audit.ParseOrigin(origin)
	folder := fmt.Sprintf("e%d", epoch)
	if home := s.home.Load(); home != nil && *home != cluster {
		folder += "@" + cluster
	}
	return filepath.Join(s.dir, tenant, folder, fmt.Sprintf("%08d.seg", n)), err
}

// Write writes segment n of a log like the function Write. It keeps an intact file, replaces a damaged one,
// and removes temporary files left by a crash.
func (s *Store) Write(origin string, n int64, root tlog.Hash, leaves LeafSource) error {
	id := segmentID{origin, n, root}
	path, err := s.Path(origin, n)
	if err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	dir := filepath.Dir(path)
	if err := disk.MkdirAll(dir); err != nil {
		return err
	}
	if err := s.removeTempFiles(dir); err != nil {
		return err
	}
	// Fast path: Apply calls this with the state locked, for a file that was just written.
	if now, err := statFile(path); err == nil && s.verified[id] == now {
		return nil
	}
	switch err := s.Verify(origin, root, n); {
	case err == nil:
		return errors.Join(s.files.syncDir(dir), s.markVerified(id, path)) // a crash may have skipped the directory sync
	case !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrDamaged):
		return err
	}
	err = writeSegment(s.files, path, id, leaves)
	s.invalidate(id)
	if err == nil {
		err = s.markVerified(id, path)
	}
	return err
}

// markVerified records that the file is intact. s.writing must be held.
func (s *Store) markVerified(id segmentID, path string) error {
	now, err := statFile(path)
	if s.verified == nil {
		s.verified = map[segmentID]fileStamp{}
	}
	clear(s.verified) // only the latest segment is needed
	s.verified[id] = now
	return err
}

// removeTempFiles removes the temporary files that a crash left in dir.
func (s *Store) removeTempFiles(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if name := e.Name(); strings.HasPrefix(name, ".") && strings.HasSuffix(name, ".seg"+tempSuffix) {
			err = errors.Join(err, s.files.remove(filepath.Join(dir, name)))
		}
	}
	return err
}

// Leaf returns leaf seq of a log. root is the root of its segment, seq>>Height.
func (s *Store) Leaf(origin string, root tlog.Hash, seq int64) (leaf []byte, err error) {
	i := int(seq & (Leaves - 1))
	err = s.withSegment(origin, root, seq>>Height, func(f *segmentFile) error {
		p := pageKey{f, firstEntries + i/width}
		u, ok := s.pages.get(p).(*entryBundle)
		if !ok {
			u = new(entryBundle)
			var t tileTree
			var m buffers
			if err := f.readEntries(i/width, u, &t, &m); err != nil {
				return err
			}
			s.pages.put(p, u, cap(u.b))
		}
		leaf = bytes.Clone(u.leaf(i % width))
		return nil
	})
	return leaf, err
}

// Hash returns the stored hash at a level below Height. index is relative to the whole log, as in
// tlog.SplitStoredHashIndex, and must lie in segment n, whose root is root.
func (s *Store) Hash(origin string, root tlog.Hash, n int64, level int, index int64) (h tlog.Hash, err error) {
	if level < 0 || level >= Height || index < 0 || index>>(Height-level) != n {
		return h, fmt.Errorf("%w: hash %d of level %d in segment %d", ErrSegment, index, level, n)
	}
	i := index - n<<(Height-level) // relative to the segment
	err = s.withSegment(origin, root, n, func(f *segmentFile) error {
		if level >= tileHeight {
			h = f.top.hashAt(level-tileHeight, i)
			return nil
		}
		number := int(i >> (tileHeight - level))
		p := pageKey{f, firstTile + number}
		t, ok := s.pages.get(p).(*tileTree)
		if !ok {
			t = new(tileTree)
			var m buffers
			if err := f.readHashes(number, t, &m); err != nil {
				return err
			}
			s.pages.put(p, t, len(t)*tlog.HashSize)
		}
		h = t.hashAt(level, i&(width>>level-1))
		return nil
	})
	return h, err
}

// Scan calls do for the leaves [from, to) of segment n in order, verifying each bundle first. A leaf's bytes
// are valid only until do returns. An error from do stops the scan and is returned unchanged.
func (s *Store) Scan(origin string, root tlog.Hash, n int64, from, to int64, do func(seq int64, leaf []byte) error) error {
	first := n << Height
	if from < first || to > first+Leaves || from > to {
		return fmt.Errorf("%w: leaves %d to %d in segment %d", ErrSegment, from, to, n)
	}
	return s.withSegment(origin, root, n, func(f *segmentFile) error {
		return f.scan(int(from-first), int(to-first), func(i int, leaf []byte) error { return do(first+int64(i), leaf) })
	})
}

// Verify reads a segment from disk and checks every byte.
func (s *Store) Verify(origin string, root tlog.Hash, n int64) error {
	path, err := s.Path(origin, n)
	if err != nil {
		return err
	}
	dec, err := s.decoder()
	if err != nil {
		return err
	}
	f, c, err := openSegment(path, segmentID{origin, n, root}, dec)
	if err != nil {
		return err
	}
	defer c.Close()
	return f.verify()
}

// Close closes the files; those in use are closed by their last reader. Later reads return os.ErrClosed.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	var err error
	for _, o := range s.open {
		err = errors.Join(err, s.discard(o))
	}
	return err
}

// Errors that callers can handle. A missing segment is reported as fs.ErrNotExist.
var (
	// ErrDamaged is wrapped with the file name and offset.
	ErrDamaged = errors.New("a segment of an audit log is damaged: restore the file from another node or a backup")
	// ErrWrongSegment means that the file is intact but has a different log, number or root.
	ErrWrongSegment = errors.New("the file is a segment of another log: find out where it came from, and move it away")
	// ErrRoot means that the leaves to write do not match the root. No file was created.
	ErrRoot = errors.New("the leaves do not hash to the root of their segment")
	// ErrSegment means that a segment, leaf or hash is out of range.
	ErrSegment = errors.New("audit log segment, leaf or hash out of range")
)
