package layout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Without returns the layout without the boxes of some fields, which the general reader then reads, and its file. "name" stands for all
// parts of the name. A masked number keeps its box, because the mask is a part of its rule. Error: ErrUnlearned, if no box is left.
func (l *Layout) Without(fields []string) (_ *Layout, data []byte, err error) {
	f := l.file
	f.Fields, f.Marks = maps.Clone(f.Fields), slices.Clone(f.Marks)
	maps.DeleteFunc(f.Fields, func(field string, r rule) bool {
		if isName(field) {
			field = fullName
		}
		return slices.Contains(fields, field) && !r.Mask
	})
	if len(f.Fields) == 0 {
		return nil, nil, fmt.Errorf("%w: the general reader reads every field better than its box, so use no layout", ErrUnlearned)
	}

	data = f.write()
	l, err = Parse(data)
	return l, data, err
}

// HasBox reports whether the layout says where a field is. "name" stands for any part of the name.
func (l *Layout) HasBox(field string) bool {
	if field == fullName {
		return slices.ContainsFunc(l.FieldNames(), isName)
	}
	return len(l.file.Fields[field].Boxes) > 0
}

// HasNames reports whether the name is read from boxes.
func (f *Fit) HasNames() bool { return f.layout.HasBox(fullName) }

// NeedsGeneralReader reports whether the general reader may add something to what the boxes have given.
func (f *Fit) NeedsGeneralReader(r Reading) bool {
	lacks := func(field string) bool { return r.Fields[field].Value == "" }
	return !f.HasNames() || lacks(Birth) || lacks(Number) || (lacks(Expiry) && !r.Lifelong)
}

// Complete returns the reading of the boxes with what the general reader adds to it, so that a layout loses nothing. That is each field
// without a box, and a date or a number that its box has missed.
func (f *Fit) Complete(r, general Reading) Reading {
	r.Fields, r.Uncertain = maps.Clone(r.Fields), maps.Clone(r.Uncertain)
	r.masked = cmp.Or(r.masked, general.masked)
	take := func(field string) {
		if v, ok := general.Fields[field]; ok {
			r.Fields[field] = v
			delete(r.Uncertain, field)
		} else if v, ok := general.Uncertain[field]; ok {
			r.Uncertain[field] = v
		}
	}

	_, printsGivenNames := f.layout.file.Fields[GivenNames]
	if !f.HasNames() {
		take(Surname)
		take(GivenNames)
		printsGivenNames = general.Outcome != Found // Otherwise the general reader knows that its name is whole.
	}
	for _, field := range []string{Birth, Number, Expiry} {
		if f.mayTake(field, r, general.Fields[field]) {
			take(field)
		}
	}
	if _, ok := r.Fields[Expiry]; !ok && general.LifelongText != "" && !f.layout.HasBox(Expiry) {
		r.Lifelong, r.LifelongText = true, general.LifelongText
	}

	if (&page{printsGivenNames: printsGivenNames}).hasHolder(r) {
		r.Outcome = Found
	}
	return r
}

// mayTake reports whether the general reader's value may fill a gap. Where a box has failed, the picture is poor, so a value that only
// its position suggests does not count, and neither does one that the layout has a reason to doubt.
func (f *Fit) mayTake(field string, r Reading, v Value) bool {
	_, isRead := r.Fields[field]
	_, isDoubted := r.Uncertain[field]
	switch {
	case isRead, field == Expiry && r.Lifelong, isDate(field) && isOutOfOrder(field, v.Value, r):
		return false
	case !f.layout.HasBox(field):
		return true
	case v.Value == "" || v.Unsure:
		return false
	case field == Number && f.layout.patterns[Number] != nil:
		pattern := f.layout.patterns[Number]
		isRuledOut := isDoubted && pattern.MatchString(r.Uncertain[Number].Value) // It has the form, so the doubt is about its characters.
		return pattern.MatchString(v.Value) && !isRuledOut && !f.layout.file.Fields[Number].Mask
	}
	return !isDoubted
}

// isOutOfOrder reports whether a date of birth or an expiry does not fit the other dates of a reading.
func isOutOfOrder(field, date string, r Reading) bool {
	return date != "" && slices.ContainsFunc([]string{Birth, Issued, Expiry}, func(other string) bool {
		known := r.Fields[other].Value
		if field == Birth {
			return known != "" && known <= date
		}
		return known >= date
	})
}
