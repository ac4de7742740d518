package state

import (
	"bytes"

	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// maxRowsScanned limits the rows that one entry scans. It equals one page of a listing, and takes ten
// milliseconds.
const maxRowsScanned = 1024

// backfill calls look once for each row of a table, a bounded number per entry, to migrate what earlier
// releases wrote. The meta row mark holds the last key visited, and is empty when the scan is done. A row on
// which the rules fail is reported and left unchanged.
func (a *applier) backfill(t table.Table, mark []byte, look func(k []byte) (changed bool, err error)) (err error) {
	if isBackfillDone(a, mark) {
		return nil
	}
	after := a.Get(table.Meta, mark)
	var last []byte
	looked, changes := 0, 0
	roomLeft := func() bool { return looked < maxRowsScanned && changes < maxPerTick && !a.enrolled }
	a.Scan(t, nil, after, func(k, _ []byte) bool {
		if bytes.Equal(k, after) {
			return true
		}
		var changed bool
		if !rule.IsTenantDormant(a, table.FirstPart(k)) {
			_, err = a.runIsolated(task{t, k}, func() (err error) { changed, err = look(k); return err })
		}
		if err != nil {
			return false
		}
		if changed {
			changes++
		}
		last = bytes.Clone(k)
		looked++
		return roomLeft()
	})
	if err != nil {
		return err
	}
	if roomLeft() {
		last = nil // end of the table
	}
	a.Put(table.Meta, mark, last)
	return nil
}

// isBackfillDone reports whether the backfill with the cursor key mark has finished.
func isBackfillDone(r db.Reader, mark []byte) bool {
	after := r.Get(table.Meta, mark)
	return after != nil && len(after) == 0
}
