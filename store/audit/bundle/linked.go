package bundle

import (
	"strings"

	"gatehouse/store/audit"
)

// maxLinkedErasures limits the erasures that a verdict names. With leaves of the largest size, they take 16 MiB.
const maxLinkedErasures = 1000

// LinkedErasure is the erasure of a person who was several subjects. erasures.jsonl names only one of them, and cannot
// name more, because released verifiers compare it byte for byte.
type LinkedErasure struct {
	Seq     int64    `json:"seq"`
	Subject string   `json:"subject"`
	Linked  []string `json:"linked,omitempty"` // empty in events of earlier releases
}

// countLinked records the subjects that were erased together with the subject of l.
func (v *Verdict) countLinked(l *audit.Leaf) {
	n := l.LinkedErased()
	if n == 0 {
		return
	}
	v.LinkedSubjects += n
	if len(v.LinkedErasures) < maxLinkedErasures {
		ids, _ := l.Data["linked_subjects"].(string)
		v.LinkedErasures = append(v.LinkedErasures, LinkedErasure{l.Seq, l.SubjectRef, strings.Fields(ids)})
	}
}
