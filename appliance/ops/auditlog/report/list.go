package report

import "gatehouse/store/audit"

// keptPerEnd is how many events a list keeps at its start and at its end. Those in between are only counted.
const keptPerEnd = 50

// eventList keeps the first and the last events of a sequence, in order.
type eventList struct {
	n    int64
	head []eventRow
	tail []eventRow // a ring buffer once it is full
}

type eventRow struct {
	seq                              int64
	at                               audit.Time
	what, who, object, reason, extra string
	result                           audit.Result
}

func (t *eventList) add(l *audit.Leaf) {
	e := eventRow{
		seq: l.Seq, at: l.TS, result: l.Result,
		what: eventLabel(l), who: sanitise(actorLabel(l), maxText), object: sanitise(objectLabel(l), maxText),
		reason: sanitise(l.Reason, maxText), extra: formatDetails(l),
	}
	switch {
	case len(t.head) < keptPerEnd:
		t.head = append(t.head, e)
	case len(t.tail) < keptPerEnd:
		t.tail = append(t.tail, e)
	default:
		t.tail[(t.n-keptPerEnd)%keptPerEnd] = e
	}
	t.n++
}

// visibleEvents returns the first and the last events, and the number omitted between them.
func (t *eventList) visibleEvents() (first, last []eventRow, between int64) {
	if t.n <= 2*keptPerEnd {
		return t.head, t.tail, 0
	}
	oldest := (t.n - keptPerEnd) % keptPerEnd
	last = append(append(last, t.tail[oldest:]...), t.tail[:oldest]...)
	return t.head, last, t.n - 2*keptPerEnd
}
