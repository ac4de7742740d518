package eventlog

import (
	"errors"
	"fmt"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// anchorRecord is the size and root of another log, as recorded in the system log.
type anchorRecord struct {
	epoch uint64 // epoch of the system log
	seq   int64  // position in the system log
	size  uint64
	root  string
}

// treeFrontier holds the newest hash of each tree level, which is all that appending a leaf needs.
type treeFrontier [64]tlog.Hash

// ReadHashes implements tlog.HashReader. It returns the newest hash of each requested level.
func (e *treeFrontier) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	read := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, _ := tlog.SplitStoredHashIndex(index)
		read[i] = e[level]
	}
	return read, nil
}

// LogsChecker checks the audit logs. The system log holds the anchors of the others, so it must be checked first.
type LogsChecker struct {
	*rule.Checker
	Segments   *segment.Store
	DecodeLeaf func([]byte) (*audit.Leaf, error)
	Visit      func(*audit.Leaf) // sees every leaf that can be read

	anchors map[string][]anchorRecord // by the row name of the anchored log
}

// CheckSystem checks every epoch of the system log.
func (c *LogsChecker) CheckSystem() error {
	c.anchors = map[string][]anchorRecord{}
	for epoch := range db.MetaUint64(c, table.MetaEpoch) {
		of, err := c.checkLog(LogRowName(audit.System, epoch+1), nil)
		if err != nil {
			return err
		}
		for row, more := range of { // a closed log may be anchored by a later epoch
			c.anchors[row] = append(c.anchors[row], more...)
		}
	}
	return nil
}

// CheckTenant checks every epoch of a tenant's log, and the logs that it has imported.
func (c *LogsChecker) CheckTenant(id string) error {
	logs := ImportedLogNames(rule.LoadOrNil[command.Tenant](c, table.Tenants, id))
	for epoch := range db.MetaUint64(c, table.MetaEpoch) {
		logs = append(logs, LogRowName(id, epoch+1))
	}
	for _, row := range logs {
		if _, err := c.checkLog(row, c.anchors[row]); err != nil {
			return err
		}
	}
	return nil
}

// logChecker holds the state of the check of one audit log.
type logChecker struct {
	*LogsChecker
	name, origin string
	edge         treeFrontier
	next         uint64 // next leaf to check
	dropped      uint64 // leaves below this, and their hashes, are in segment files
	unread       int64  // 1 + the number of the unreadable segment, or 0
	mono         audit.Time
	anchors      map[string][]anchorRecord
}

// checkLog checks the leaves, tree and anchors of one epoch of an audit log. It returns the anchors that the
// log itself contains, keyed by the anchored log's row name.
func (c *LogsChecker) checkLog(name string, anchors []anchorRecord) (map[string][]anchorRecord, error) {
	head, err := db.Load[command.Head](c, table.Heads, table.Key(name))
	if errors.Is(err, db.ErrNotFound) {
		head = &command.Head{}
	} else if err != nil {
		return nil, c.AddFinding("row", table.DescribeRow(table.Heads, table.Key(name)), "the log head cannot be read: %v", err)
	}
	l := &logChecker{LogsChecker: c, name: name, dropped: head.Sealed, anchors: map[string][]anchorRecord{}}
	if l.origin, err = LogOrigin(c, name); err != nil {
		return nil, c.AddFinding("log", name, "cannot determine the log's origin: %v", err)
	}
	if err := l.checkSegments(head.Sealed); err != nil {
		return nil, err
	}
	prefix := table.TenantPrefix(name)
	err = c.EachRow(table.Leaves, prefix, func(k, v []byte) error {
		seq, ok := table.ParseKeyNumber(k, len(prefix))
		if !ok || seq >= head.Size {
			return c.AddFinding("log", table.DescribeRow(table.Leaves, k), "leaf is beyond the log's size of %d", head.Size)
		}
		if seq < head.Sealed {
			return c.AddFinding("log", table.DescribeRow(table.Leaves, k), "leaf is still in the state although the first %d leaves were sealed", head.Sealed)
		}
		for ; l.next < seq; l.next++ {
			if err := l.reportMissingLeaf(); err != nil {
				return err
			}
		}
		l.next++
		return l.checkLeaf(seq, v)
	})
	if err != nil {
		return nil, err
	}
	for ; l.next < head.Size; l.next++ {
		if err := l.reportMissingLeaf(); err != nil {
			return nil, err
		}
	}
	if err := c.Expect(head.TsMonoNs == int64(l.mono), "log", name, "the head's timestamp does not match the last leaf"); err != nil {
		return nil, err
	}
	if err := l.checkStrayHashes(head); err != nil {
		return nil, err
	}
	if err := l.checkCosignatures(head.Size); err != nil {
		return nil, err
	}
	return l.anchors, l.checkAnchors(head, anchors)
}

func (l *logChecker) checkCosignatures(size uint64) error {
	return l.EachRow(table.Cosignatures, table.TenantPrefix(l.name), func(k, v []byte) error {
		c := &command.Cosignature{}
		if ok, err := l.Decode(table.Cosignatures, k, v, c); !ok {
			return err
		}
		ok := c.Size <= size && string(cosignatureKey(l.name, c)) == string(k)
		return l.Expect(ok, "log", table.DescribeRow(table.Cosignatures, k), "cosignature does not match its key, or is beyond the log's size of %d", size)
	})
}

// checkSegments checks the sealed leaves and every byte of their segment files. If a segment is unreadable,
// its hashes in the state let the check continue.
func (l *logChecker) checkSegments(until uint64) error {
	for l.next < until {
		n, end := int64(l.next>>segment.Height), min(until, (l.next>>segment.Height+1)<<segment.Height)
		root, err := newRowHashes(l, l.name).Hash(tlog.StoredHashIndex(segment.Height, n))
		if err == nil {
			err = l.Segments.Verify(l.origin, root, n)
		}
		if err != nil {
			if err := l.AddFinding("log", fmt.Sprintf("%s, segment %d", l.name, n), "%v", err); err != nil {
				return err
			}
		}
		var stopped error
		unread := l.Segments.Scan(l.origin, root, n, int64(l.next), int64(end), func(seq int64, leaf []byte) error {
			if stopped = l.Ctx.Err(); stopped == nil {
				stopped = l.checkLeaf(uint64(seq), leaf)
			}
			l.next++
			return stopped
		})
		switch {
		case stopped != nil:
			return stopped
		case unread != nil: // reported above
			l.next, l.unread = end, n+1
			l.skipSegment(n)
		}
	}
	return nil
}

// skipSegment skips an unreadable segment. Its root, and the hashes that the root completes, are taken from
// the state.
func (l *logChecker) skipSegment(n int64) {
	for level := segment.Height; ; level++ {
		l.edge[level], _ = newRowHashes(l, l.name).Hash(tlog.StoredHashIndex(level, n)) // if missing, reported at a higher level
		if n&1 == 0 {
			return
		}
		n >>= 1
	}
}

func (l *logChecker) describeLeaf(seq uint64) string { return fmt.Sprintf("%s, leaf %d", l.name, seq) }

// reportMissingLeaf reports that leaf l.next is missing. Its stored hash, if present, lets the check
// continue.
func (l *logChecker) reportMissingLeaf() error {
	if err := l.AddFinding("log", l.describeLeaf(l.next), "leaf is missing"); err != nil {
		return err
	}
	h, err := newRowHashes(l, l.name).Hash(tlog.StoredHashIndex(0, int64(l.next)))
	if err != nil {
		return nil // reported as a wrong hash at a higher level
	}
	return l.checkTreeHashes(l.next, h)
}

func (l *logChecker) checkLeaf(seq uint64, b []byte) error {
	if err := l.checkTreeHashes(seq, tlog.RecordHash(b)); err != nil {
		return err
	}
	leaf, err := l.DecodeLeaf(b)
	if err != nil {
		return l.AddFinding("log", l.describeLeaf(seq), "%v", err)
	}
	var wrong []string
	if uint64(leaf.Seq) != seq {
		wrong = append(wrong, fmt.Sprintf("leaf has the wrong sequence number %d", leaf.Seq))
	}
	if leaf.Log != l.origin {
		wrong = append(wrong, "leaf belongs to the log "+leaf.Log)
	}
	if leaf.TSMono != audit.NextMono(l.mono, leaf.Action, leaf.TS) {
		wrong = append(wrong, "ts_mono does not follow from the preceding leaves")
	}
	for _, what := range wrong {
		if err := l.AddFinding("log", l.describeLeaf(seq), "%s", what); err != nil {
			return err
		}
	}
	l.mono = audit.NextMono(l.mono, leaf.Action, leaf.TSMono)
	l.Visit(leaf)
	if leaf.Action == audit.AuditAnchor {
		return l.collectAnchor(leaf)
	}
	return nil
}

// checkTreeHashes compares the stored hashes that a leaf completes with the recomputed ones.
func (l *logChecker) checkTreeHashes(seq uint64, leaf tlog.Hash) error {
	if n := int64(seq >> segment.Height); n+1 == l.unread { // the segment's earlier leaves are unknown
		if seq&(segment.Leaves-1) == segment.Leaves-1 {
			l.skipSegment(n)
		}
		return nil
	}
	first := tlog.StoredHashIndex(0, int64(seq))
	made, err := tlog.StoredHashesForRecordHash(int64(seq), leaf, &l.edge)
	if err != nil {
		return fmt.Errorf("%w: %w", db.ErrUnusable, err)
	}
	for i, h := range made {
		l.edge[i] = h // one per level, from the leaf upwards
		if i < segment.Height && seq < l.dropped {
			continue // stored in the segment file, which was verified against the root
		}
		stored, err := newRowHashes(l, l.name).Hash(first + int64(i))
		if err != nil || stored != h {
			return l.AddFinding("log", l.describeLeaf(seq), "the stored hash %d does not follow from the leaves", first+int64(i))
		}
	}
	return nil
}

func (l *logChecker) checkStrayHashes(head *command.Head) error {
	prefix := table.TenantPrefix(l.name)
	return l.EachRow(table.Hashes, prefix, func(k, _ []byte) error {
		index, ok := table.ParseKeyNumber(k, len(prefix))
		if !ok || index >= uint64(tlog.StoredHashCount(int64(head.Size))) {
			return l.AddFinding("log", table.DescribeRow(table.Hashes, k), "hash is beyond the %d leaves of the log", head.Size)
		}
		level, n := tlog.SplitStoredHashIndex(int64(index))
		if level < segment.Height && uint64(n+1)<<level <= head.Sealed {
			return l.AddFinding("log", table.DescribeRow(table.Hashes, k), "hash is still in the state although its leaves are sealed")
		}
		return nil
	})
}

// collectAnchor records an anchor found in the system log.
func (l *logChecker) collectAnchor(leaf *audit.Leaf) error {
	size, _ := leaf.Data["size"].(string)
	root, _ := leaf.Data["root"].(string)
	name, _ := leaf.Data["origin"].(string)
	n, err := strconv.ParseUint(size, 10, 63)
	system, epoch, _ := ParseLogRowName(l.name)
	_, _, own, _ := audit.ParseOrigin(name) // 0 if name is not an origin
	row := LogRowName(leaf.Object.ID, uint64(own))
	if imported := ImportedLogName(name); l.IsKnownLog(imported) { // its epoch is another cluster's
		row, own = imported, 0
	}
	want, originErr := LogOrigin(l, row)
	if system != audit.System || err != nil || originErr != nil || name != want || uint64(own) > epoch {
		return l.AddFinding("anchor", l.describeLeaf(uint64(leaf.Seq)), "invalid anchor event")
	}
	l.anchors[row] = append(l.anchors[row], anchorRecord{epoch, leaf.Seq, n, root})
	return nil
}

// checkAnchors compares a log with its anchors in the system log.
func (l *logChecker) checkAnchors(head *command.Head, anchors []anchorRecord) error {
	last := uint64(0)
	_, own, _ := ParseLogRowName(l.name)
	for _, a := range anchors {
		at := fmt.Sprintf("%s, leaf %d", LogRowName(audit.System, a.epoch), a.seq)
		if a.size <= last || a.size > head.Size {
			if err := l.AddFinding("anchor", at, "anchor says that %s has %d leaves, but the previous anchor has %d and the log has %d",
				l.name, a.size, last, head.Size); err != nil {
				return err
			}
			continue
		}
		last = a.size
		if (a.epoch != own || IsImportedLog(l.name)) && (a.epoch != head.AnchorEpoch || uint64(a.seq) != head.AnchorSeq) {
			if err := l.AddFinding("anchor", at, "the head of %s does not refer to this anchor", l.name); err != nil {
				return err
			}
		}
		root, err := audit.Root(int64(a.size), l.hashes(head))
		if err := l.Expect(err == nil && root.String() == a.root, "anchor", at, "the first %d leaves of %s have another root hash than the anchor",
			a.size, l.name); err != nil {
			return err
		}
	}
	return l.Expect(head.Anchored == last, "anchor", l.name, "the log head is anchored at %d leaves, but the system log says %d", head.Anchored, last)
}

// hashes returns a reader for the log's hashes, in the state or in segment files.
func (l *logChecker) hashes(head *command.Head) audit.Hashes {
	return logHashReader{l, int64(head.Sealed)}
}

type logHashReader struct {
	l      *logChecker
	sealed int64
}

func (e logHashReader) Hash(index int64) (tlog.Hash, error) {
	of := newRowHashes(e.l, e.l.name)
	level, n := tlog.SplitStoredHashIndex(index)
	if level >= segment.Height || (n+1)<<level > e.sealed {
		return of.Hash(index)
	}
	at := n << level >> segment.Height
	root, err := of.Hash(tlog.StoredHashIndex(segment.Height, at))
	if err != nil {
		return tlog.Hash{}, err
	}
	return e.l.Segments.Hash(e.l.origin, root, at, level, n)
}
