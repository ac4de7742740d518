package directory

import "bytes"

// BornOn returns how many of a tenant's customers and applicants have a date of birth, as far as this node has read. isKnown is false
// while the index is being built, because the count would be too low. It needs no leader.
func (d *Directory) BornOn(tenant, date string) (n int, isKnown bool) {
	t := d.indexOf(tenant)
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.index.births[fold(date)], t.built
}

// countBirths adds by to the count of each date of birth in a line of the index.
func (x *index) countBirths(line []byte, by int) {
	if x.births == nil {
		x.births = map[string]int{}
	}
	for word := range bytes.FieldsSeq(line) {
		date, isDate := bytes.CutPrefix(word, []byte(birthMark))
		if !isDate {
			continue
		}
		x.births[string(date)] += by
		if x.births[string(date)] == 0 {
			delete(x.births, string(date))
		}
	}
}
