package document

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// Holder is a name and a date of birth as one source gives them. Any part may be empty.
type Holder struct {
	Surname    string `json:"surname,omitempty"`
	GivenNames string `json:"given_names,omitempty"`
	Birth      string `json:"birth,omitempty"`
}

// OtherHolders returns what the sources say about the holder where they differ from Identity. Any source may be
// the forged one, so screening needs them all.
func (d *Document) OtherHolders() (all []Holder) {
	surname, given, birth := d.Fields[FieldSurname], d.Fields[FieldGiven], d.Fields[FieldBirth]
	for _, s := range precedence {
		if surname.Differing[s]+given.Differing[s]+birth.Differing[s] == "" {
			continue
		}
		h := Holder{cmp.Or(surname.ValueIn(s), surname.Value), given.ValueIn(s), birth.ValueIn(s)}
		if h.GivenNames == "" && len(nameWords(surname.Differing[s])) < 2 { // Several words may be the whole name.
			h.GivenNames = given.Value
		}
		all = append(all, h)
	}
	return append(all, d.AlsoPrinted...)
}

// keepUnmergedPrint fills AlsoPrinted from the readings, which are not stored.
func (d *Document) keepUnmergedPrint() {
	for _, r := range d.readings {
		isLost := func(name string) bool {
			f, value := d.Fields[name], r.Values[name]
			return value != "" && f.Value != "" && value != f.ValueIn(FromPrint) && !d.compareValues(name, f.Value, value, FromPrint).Agrees()
		}
		if r.Source != FromPrint || !slices.ContainsFunc([]string{FieldSurname, FieldGiven, FieldBirth}, isLost) {
			continue
		}
		h := Holder{r.Values[FieldSurname], r.Values[FieldGiven], r.Values[FieldBirth]}
		if h.Surname == "" {
			h.Surname, h.GivenNames = d.Fields[FieldSurname].Value, cmp.Or(h.GivenNames, d.Fields[FieldGiven].Value)
		}
		if !slices.Contains(d.AlsoPrinted, h) {
			d.AlsoPrinted = append(d.AlsoPrinted, h)
		}
	}
}

// readOtherHolder finds out whom the print names if it does not confirm the MRZ's names, as when the front is
// somebody else's. It can add conflicts, but never confirms a field.
func readOtherHolder(ctx context.Context, sides []*side, main *side) {
	isUnconfirmed := func(name string) bool {
		return main.claim().IsComparable(name) && !main.Fields[name].Agreement.Agrees()
	}
	if main.MRZ.Format == mrz.RUIP || !isUnconfirmed(FieldSurname) && !isUnconfirmed(FieldGiven) { // RUIP prints only Cyrillic.
		return
	}
	for _, s := range sides {
		for i, sh := range s.sheets {
			if i > 0 && s != main {
				break
			}
			if read := sh.ReadByLayout(ctx, s.applyLayouts); read.Outcome == layout.Found {
				main.contradictWith(printReading(read))
			}
		}
	}
}

// contradictWith records the printed values that differ from the MRZ's, if they are of another person. They replace
// the lines that the search for the MRZ's values took for these fields.
func (d *Document) contradictWith(r Reading) {
	const misread = 2 // letters
	d.readings = append(d.readings, r)
	differs := func(name string) bool {
		f, value := d.Fields[name], r.Values[name]
		return value != "" && d.claim().IsComparable(name) && !f.Agreement.Agrees() && !d.compareValues(name, f.Value, value, FromPrint).Agrees()
	}
	if !slices.ContainsFunc([]string{FieldSurname, FieldGiven}, func(name string) bool {
		printed, value := mrz.Transliterate(r.Values[name]), d.Fields[name].Value
		// A shadow or a reflection leaves a fragment of the name.
		return differs(name) && !slices.Contains(r.Unsure, name) && levenshtein.ComputeDistance(printed, value) > misread && !strings.Contains(value, printed)
	}) {
		return
	}
	for _, name := range []string{FieldSurname, FieldGiven, FieldBirth, FieldExpiry} {
		if value := d.Fields[name].Value; differs(name) {
			d.Fields[name] = newField(FromMRZ, value).withPrint(r.Values[name], Conflicts)
			d.Conflicts = slices.DeleteFunc(d.Conflicts, func(c Conflict) bool { return c.Field == name })
			d.Conflicts, d.Trusted = append(d.Conflicts, Conflict{name, value, r.Values[name]}), false
		}
	}
}

// notePrintedBirth adds a reading for the date in a printed line that contradicts the MRZ's date of birth.
func (d *Document) notePrintedBirth() {
	for _, day := range d.claim().PastDates(d.Fields[FieldBirth].Differing[FromPrint]) {
		d.readings = append(d.readings, Reading{Source: FromPrint, Values: map[string]string{FieldBirth: day}})
	}
}
