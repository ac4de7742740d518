package audit

import "strconv"

// LinkedErased returns the number of subjects that an erasure has erased besides its own, or 0 for any other event.
func (l *Leaf) LinkedErased() int64 {
	if l.Action != SubjectEraseRestrict || l.Result != OK {
		return 0
	}
	text, _ := l.Data["linked"].(string)
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0
	}
	return int64(n)
}
