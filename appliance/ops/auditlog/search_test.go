package auditlog

import (
	"testing"

	"gatehouse/store/audit"
	"gatehouse/store/audit/index"
)

// A search by time passes every newer segment, so reading events there would make its cost grow with the log.
func TestTimesOutsideASegmentReadNoEvent(t *testing.T) {
	t.Parallel()
	const from, to = 1000, 2000
	b := index.NewBuilder("log", from)
	for seq := int64(from); seq < to; seq++ {
		if err := b.Add(seq, &audit.Leaf{Log: "log", TSMono: audit.Time(seq)}); err != nil {
			t.Fatal(err)
		}
	}
	p := &indexedSegment{from: from, to: to, index: b.Index()}
	for at, want := range map[audit.Time]int64{from - 1: from, to: to} {
		if got, err := p.sizeAt(nil, at, 0); got != want || err != nil { // there is no log to read
			t.Errorf("the size at time %d is %d (%v), want %d", at, got, err, want)
		}
	}
}
