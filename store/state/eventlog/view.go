package eventlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// Log reads one audit log: recent leaves from the state, and sealed ones from their files without holding the
// state's lock. It is safe for concurrent use.
type Log struct {
	file     *db.File
	segments *segment.Store
	name     string
}

// NewLog returns a reader for the log with a name, whose rows are in file and whose sealed leaves are in segments.
func NewLog(file *db.File, segments *segment.Store, name string) *Log {
	return &Log{file, segments, name}
}

func (l *Log) view(read func(LogView) error) error {
	return l.file.ReadTables(func(r *db.Tables, _ uint64) error { return read(LogView{r}) })
}

// LogHead describes the current extent of an audit log.
type LogHead struct {
	Origin   string
	Size     int64
	Sealed   int64 // leaves below this are only in segment files
	Anchored int64 // size at the last anchor in the system log
	// AnchorEpoch and AnchorSeq locate the last anchor of a closed log, if it is in the system log of a later
	// epoch. Otherwise AnchorEpoch is 0.
	AnchorEpoch uint64
	AnchorSeq   int64
}

// Head returns the head of the log. An empty log has size 0.
func (l *Log) Head() (h LogHead, err error) {
	err = l.view(func(v LogView) error {
		h, err = v.Head(l.name)
		return err
	})
	return h, err
}

// LogView is the part of state.View that reads the audit logs.
type LogView struct{ *db.Tables }

// Head returns the head of an audit log as of this view. An empty log has size 0.
func (v LogView) Head(log string) (LogHead, error) {
	log = ResolveLogRow(v, log)
	name, err := LogOrigin(v, log)
	if err != nil {
		return LogHead{}, err
	}
	row, err := db.Load[command.Head](v, table.Heads, table.Key(log))
	if errors.Is(err, db.ErrNotFound) {
		row, err = &command.Head{}, nil
	}
	return LogHead{name, int64(row.GetSize()), int64(row.GetSealed()), int64(row.GetAnchored()), row.GetAnchorEpoch(), int64(row.GetAnchorSeq())}, err
}

// segmentRoot returns the root hash of segment n.
func (v LogView) segmentRoot(log string, n int64) (tlog.Hash, error) {
	return newRowHashes(v, ResolveLogRow(v, log)).Hash(tlog.StoredHashIndex(segment.Height, n))
}

// Leaf returns the exact bytes of an event, or ErrNotFound if seq is out of range.
func (l *Log) Leaf(seq int64) (leaf []byte, err error) {
	var h LogHead
	var root tlog.Hash
	err = l.view(func(v LogView) (err error) {
		if h, err = v.Head(l.name); err != nil {
			return err
		}
		switch {
		case seq < 0 || seq >= h.Size:
			return db.ErrNotFound
		case seq < h.Sealed:
			root, err = v.segmentRoot(l.name, seq>>segment.Height)
			return err
		}
		leaf, err = v.leaf(l.name, seq)
		return err
	})
	if err != nil || leaf != nil {
		return leaf, err
	}
	return l.segments.Leaf(h.Origin, root, seq)
}

// leaf returns a copy of a leaf that is stored in the state.
func (v LogView) leaf(log string, seq int64) ([]byte, error) {
	b := v.Get(table.Leaves, table.Key(ResolveLogRow(v, log), table.Uint64Key(uint64(seq))))
	if b == nil {
		return nil, fmt.Errorf("%w: leaf %d of log %s is missing", db.ErrUnusable, seq, log)
	}
	return append([]byte(nil), b...), nil
}

// Hash returns the hash at a stored index (see tlog.StoredHashIndex). Together with Leaf, it lets package
// audit build proofs from a Log.
func (l *Log) Hash(index int64) (hash tlog.Hash, err error) {
	level, n := tlog.SplitStoredHashIndex(index)
	var h LogHead
	var root tlog.Hash
	at, inFile := int64(0), false
	err = l.view(func(v LogView) (err error) {
		if h, err = v.Head(l.name); err != nil {
			return err
		}
		if inFile = level < segment.Height && (n+1)<<level <= h.Sealed; !inFile {
			hash, err = newRowHashes(v, ResolveLogRow(v, l.name)).Hash(index)
			return err
		}
		at = n << level >> segment.Height
		root, err = v.segmentRoot(l.name, at)
		return err
	})
	if err != nil || !inFile {
		return hash, err
	}
	return l.segments.Hash(h.Origin, root, at, level, n)
}

// scanBatchSize is the number of leaves read per lock of the state, about 200 KiB.
const scanBatchSize = 256

// Scan calls do for the leaves in [from, to), in order. It returns ErrNotFound if the log is shorter.
func (l *Log) Scan(ctx context.Context, from, to int64, do func(seq int64, leaf []byte) error) error {
	for from < to {
		if err := ctx.Err(); err != nil {
			return err
		}
		var h LogHead
		var root tlog.Hash
		var recent [][]byte
		n := from >> segment.Height
		err := l.view(func(v LogView) (err error) {
			if h, err = v.Head(l.name); err != nil {
				return err
			}
			if from < 0 || to > h.Size {
				return fmt.Errorf("%w: leaves %d to %d are out of range (the log has %d)", db.ErrNotFound, from, to, h.Size)
			}
			if from < h.Sealed {
				root, err = v.segmentRoot(l.name, n)
				return err
			}
			for seq := from; seq < min(to, from+scanBatchSize) && err == nil; seq++ {
				var b []byte
				b, err = v.leaf(l.name, seq)
				recent = append(recent, b)
			}
			return err
		})
		if err != nil {
			return err
		}
		if from < h.Sealed {
			end := min(to, h.Sealed, (n+1)<<segment.Height)
			err := l.segments.Scan(h.Origin, root, n, from, end, func(seq int64, leaf []byte) error {
				if err := ctx.Err(); err != nil {
					return err
				}
				return do(seq, leaf)
			})
			if err != nil {
				return err
			}
			from = end
			continue
		}
		for _, b := range recent {
			if err := do(from, b); err != nil {
				return err
			}
			from++
		}
	}
	return nil
}

// NextSegmentToSeal returns the next segment to seal, and whether it is full.
func (h LogHead) NextSegmentToSeal() (n int64, full bool) {
	n = h.Sealed >> segment.Height
	return n, (n+1)<<segment.Height <= h.Size
}

// SegmentCount returns the number of segments that must have a file, because some or all of their leaves have
// left the state.
func (h LogHead) SegmentCount() int64 { return (h.Sealed + segment.Leaves - 1) >> segment.Height }

// CheckSegments checks that the files of all sealed segments exist. Error: ErrUnusable.
func (l *Log) CheckSegments() error {
	h, err := l.Head()
	for n := range h.SegmentCount() {
		if err != nil {
			return err
		}
		var path string
		if path, err = l.segments.Path(h.Origin, n); err == nil {
			if _, missing := os.Stat(path); missing != nil {
				return fmt.Errorf("%w: %v: an audit log segment is missing; restore the whole directory from a backup", db.ErrUnusable, missing)
			}
		}
	}
	return err
}

// WriteSegment durably writes the file of a full segment, locking the state only briefly. SEAL_SEGMENT may
// follow it.
//
// It must not need the state's lock while it writes: Apply may hold that lock, and wait for its turn to write a segment.
func (l *Log) WriteSegment(ctx context.Context, n int64) error {
	if err := l.file.Commit(); err != nil {
		return err
	}
	return l.file.ReadCommitted(func(r *db.Tables, _ uint64) error {
		v := LogView{r}
		h, err := v.Head(l.name)
		if err != nil {
			return err
		}
		if (n+1)<<segment.Height > h.Size || n < 0 {
			return fmt.Errorf("%w: segment %d of %s is not full", db.ErrNotFound, n, h.Origin)
		}
		root, err := v.segmentRoot(l.name, n)
		if err != nil {
			return err
		}
		return l.segments.Write(h.Origin, n, root, func(seq int64) ([]byte, error) {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			if seq < h.Sealed {
				return l.segments.Leaf(h.Origin, root, seq)
			}
			return v.leaf(l.name, seq)
		})
	})
}

// Cosignatures returns the witnesses' signatures on the log's checkpoint of the given size.
func (v LogView) Cosignatures(log string, size int64) ([]*command.Cosignature, error) {
	var all []*command.Cosignature
	var err error
	v.Scan(table.Cosignatures, table.Key(ResolveLogRow(v, log), table.Uint64Key(uint64(size))), nil, func(k, _ []byte) bool {
		var c *command.Cosignature
		if c, err = db.Load[command.Cosignature](v, table.Cosignatures, k); err == nil {
			all = append(all, c)
		}
		return err == nil
	})
	return all, err
}

// Openings returns the openings of an event's personal values, sealed under the subject's key. It returns
// ErrNotFound if there are none or the subject was erased.
func (v LogView) Openings(tenant, subject, log string, seq int64) ([]byte, error) {
	b := v.Get(table.Openings, table.Key(tenant, subject, ResolveLogRow(v, log), table.Uint64Key(uint64(seq))))
	if b == nil {
		return nil, db.ErrNotFound
	}
	return append([]byte(nil), b...), nil
}

// MissingSegments returns the sealed segments whose files this node lacks, as after it has received a
// snapshot.
func (l *Log) MissingSegments() (all []int64, err error) {
	h, err := l.Head()
	for n := range h.SegmentCount() {
		if err != nil {
			return nil, err
		}
		var path string
		if path, err = l.segments.Path(h.Origin, n); err == nil {
			if _, absent := os.Stat(path); absent != nil {
				all = append(all, n)
			}
		}
	}
	return all, err
}

// OpenSegment opens the raw file of segment n. Error: fs.ErrNotExist.
func (l *Log) OpenSegment(n int64) (*os.File, error) {
	h, err := l.Head()
	if err != nil {
		return nil, err
	}
	return l.segments.OpenRaw(h.Origin, n)
}

// ImportSegment verifies a segment file from another node against the state, and stores it.
func (l *Log) ImportSegment(n int64, r io.Reader) error {
	var h LogHead
	var root tlog.Hash
	err := l.view(func(v LogView) (err error) {
		if h, err = v.Head(l.name); err != nil {
			return err
		}
		if n < 0 || n >= h.SegmentCount() {
			return fmt.Errorf("%w: segment %d of %s is not sealed", db.ErrNotFound, n, h.Origin)
		}
		root, err = v.segmentRoot(l.name, n)
		return err
	})
	if err != nil {
		return err
	}
	return l.segments.Import(h.Origin, n, root, r)
}

// FirstAfterReset returns the leaf from which a search for a time begins: the last reset of the cluster's time before
// it, or 0. Earlier leaves may carry a later time, but were written before it.
func (l *Log) FirstAfterReset(at audit.Time) (int64, error) {
	var head *command.Head
	err := l.view(func(v LogView) (err error) {
		head, err = db.LoadOptional[command.Head](v, table.Heads, table.Key(ResolveLogRow(v, l.name)))
		return err
	})
	for _, seq := range slices.Backward(head.GetTimeResets()) {
		b, err := l.Leaf(seq)
		if err != nil {
			return 0, err
		}
		if leaf, err := audit.DecodeLeaf(b); err != nil || leaf.TS < at {
			return seq, err
		}
	}
	return 0, err
}
