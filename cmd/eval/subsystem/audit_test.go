package subsystem

import (
	"testing"

	"gatehouse/store/audit"
)

// The synthetic events match a node's in kind and size: verifications through the API averaged 783 bytes.
func TestEventsOfAVerification(t *testing.T) {
	l, err := newLog(t.Context(), t.TempDir(), 5000)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	head, err := l.view().Head()
	if err != nil {
		t.Fatal(err)
	}
	kinds, size, last := map[audit.Action]int{}, 0, audit.Time(0)
	err = l.view().Scan(t.Context(), 0, head.Size, func(_ int64, b []byte) error {
		e, err := audit.DecodeLeaf(b)
		if err != nil {
			return err
		}
		if e.TSMono < last {
			t.Errorf("event %d is before the one before it", e.Seq)
		}
		kinds[e.Action], size, last = kinds[e.Action]+1, size+len(b), e.TSMono
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []audit.Action{audit.SessionCreate, audit.ConsentRecord, audit.SessionSubmit, audit.DocumentProcess,
		audit.FaceProcess, audit.LivenessProcess,
		audit.DuplicateSearch, audit.DecisionMake, audit.AccessResult} {
		if kinds[want] != int(l.teller.Told) {
			t.Errorf("%d %s in %d verifications", kinds[want], want, l.teller.Told)
		}
	}
	if n := kinds[audit.TemplateEnrol]; n == 0 || n >= int(l.teller.Told) {
		t.Errorf("%d enrolled of %d: some persons return", n, l.teller.Told)
	}
	if mean := size / int(head.Size); mean < 740 || mean > 830 {
		t.Errorf("events have %d bytes on average", mean)
	}
}
