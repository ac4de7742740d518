package db

import (
	"iter"

	"gatehouse/store/state/table"
)

// journalSize is the number of changes that a reader may fall behind: several seconds of the fastest import.
const journalSize = 1 << 16

// journal remembers the latest writes to the rows that identify customers, so that an index in memory can follow
// them. It is local to the node and no part of the state.
type journal struct {
	ring []journalEntry // nil until somebody reads it
	// The entries from first up to, but not including, next are valid unless the ring has overwritten them.
	first, next uint64
}

type journalEntry struct {
	table table.Table
	key   []byte
}

func (j *journal) note(t table.Table, k []byte) {
	if j == nil || j.ring == nil {
		return
	}
	switch t {
	case table.Subjects, table.SessionsBySubject, table.Results, table.Identities, table.Cases, table.Judgements, table.Revisions:
		j.ring[j.next%journalSize] = journalEntry{t, k}
		j.next++
	}
}

// reset makes every reader start over, because the whole state was replaced.
func (j *journal) reset() {
	j.next++
	j.first = j.next
}

// Changes returns the tables and keys of the journal's writes since the position that an earlier call returned as next. It
// returns nil if some are missing, which is always so for position 0.
func (r *Tables) Changes(since uint64) (writes iter.Seq2[table.Table, []byte], next uint64) {
	j := r.journal
	if j.ring == nil {
		j.ring = make([]journalEntry, journalSize)
		j.reset()
	}
	if since < j.first || j.next-since > journalSize {
		return nil, j.next
	}

	return func(yield func(table.Table, []byte) bool) {
		for at := since; at < j.next; at++ {
			if e := j.ring[at%journalSize]; !yield(e.table, e.key) {
				return
			}
		}
	}, j.next
}
