package layout

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"gatehouse/engine/document/issuer"
)

// Known holds the values that a card is known to print.
type Known struct {
	// Name is the whole name, in any order. Birth and Expiry are ISO dates, and Expiry may be empty.
	Name, Birth, Expiry string
	// Surname is that part of Name, or empty if it is not known.
	Surname string
	// Numbers are those of the holder's documents, of which the card has one.
	Numbers []string
}

// Example is a picture of a card whose values are known.
type Example struct {
	Holder string // the same for all pictures of one person
	Known  Known
	Lines  []Line
	// Guess is what Catalogue.Read makes of the lines. It tells surname from given names, and the fields that are not known.
	Guess Reading
	// Script is that of the name, if not Latin. A Cyrillic name is romanised, in Known and in Lines.
	Script string
}

// About holds what a learned layout is called, and overrides what the pictures say about its document.
type About struct{ Name, Type, Issuer string }

// Check returns a KeyError if a layout cannot have these values.
func (a About) Check() error {
	return (&file{Name: a.Name, Type: a.Type, Issuer: a.Issuer, Base: "captions"}).check()
}

// ErrUnlearned is wrapped by the errors of Learn that other pictures or values could end.
var ErrUnlearned = errors.New("the design was not learned")

// fewestHolders is the number of people whose cards must show a print before it counts as the design's, and not as somebody's data.
const fewestHolders = 3

// lesson is an example while it is learned from. Its lines are in the design's frame once it is aligned.
type lesson struct {
	Example
	values []printedValue
}

func (p *page) newLesson(e Example) *lesson {
	e.Lines = tidy(e.Lines)
	e.Lines = append(e.Lines, joinSpaced(e.Lines)...)
	return &lesson{e, p.findKnown(e)}
}

// ShowsKnown reports whether the lines of an example show its name, and its date of birth or its number.
func (c *Catalogue) ShowsKnown(e Example, today time.Time) bool {
	values := c.newPage(c.layouts[len(c.layouts)-1], today).newLesson(e).values
	has := func(field string) bool {
		return slices.ContainsFunc(values, func(v printedValue) bool { return v.field == field })
	}
	return has(fullName) && (has(Birth) || has(Number))
}

// Learn returns the file of a layout with marks, and the indexes of the examples that do not show its design.
func (c *Catalogue) Learn(examples []Example, about About, today time.Time) (data []byte, strangers []int, err error) {
	p := c.newPage(c.layouts[len(c.layouts)-1], today)
	var all []*lesson
	for _, e := range examples {
		all = append(all, p.newLesson(e))
	}
	aligned := alignLessons(all)
	if n := countHolders(aligned); n < fewestHolders {
		return nil, nil, fmt.Errorf("%w: only %d holders' pictures have the same title and captions; use legible ones of one design", ErrUnlearned, n)
	}

	f := c.describe(aligned, about)
	if err := f.learnFields(aligned, today); err != nil {
		return nil, nil, err
	}
	if f.Marks = slices.DeleteFunc(learnMarks(aligned), f.holdsValue); len(f.Marks) < fewestMarks {
		return nil, nil, fmt.Errorf("%w: the cards share too little legible print, such as a title or captions", ErrUnlearned)
	}
	data = f.write()
	l, err := Parse(data)
	if err != nil {
		return nil, nil, err
	}
	for i, e := range examples {
		if c.Fit(e.Lines, []*Layout{l}) == nil {
			strangers = append(strangers, i)
		}
	}
	return data, strangers, nil
}

func countHolders(all []*lesson) int {
	holders := map[string]bool{}
	for _, l := range all {
		holders[l.Holder] = true
	}
	return len(holders)
}

// commonest returns what most of the values say that say anything.
func commonest[T any](all []T, value func(T) string) string {
	votes := map[string]int{"": 0}
	for _, one := range all {
		votes[value(one)]++
	}
	votes[""] = 0
	return slices.MaxFunc(slices.Sorted(maps.Keys(votes)), func(a, b string) int { return votes[a] - votes[b] })
}

// describe returns a layout that says what the document is. It inherits that from a built-in layout that most pictures have.
func (c *Catalogue) describe(all []*lesson, about About) *file {
	f := &file{Name: about.Name, Base: "captions", Fields: map[string]rule{}}
	f.Type = cmp.Or(about.Type, commonest(all, func(l *lesson) string { return l.Guess.Type }))
	f.Issuer = cmp.Or(about.Issuer, commonest(all, func(l *lesson) string { return l.Guess.Issuer }))
	name := commonest(all, func(l *lesson) string { return l.Guess.Layout })
	if i := slices.IndexFunc(c.layouts, func(l *Layout) bool { return l.Name == name }); i >= 0 {
		r := c.rulesOf(c.layouts[i])
		f.Lifelong, f.OneSided = r.lifelong, r.oneSided
		if r.names == whole {
			f.Names = whole
		}
		if r.mask {
			f.Fields[Number] = rule{Pattern: c.layouts[i].file.Fields[Number].Pattern, Mask: true}
		}
	}

	f.Dates = commonest(all, func(l *lesson) string {
		return commonest(l.values, func(v printedValue) string { return v.order })
	})
	if f.Dates == "" && issuer.Of(f.Issuer).Dates == issuer.MonthFirst {
		f.Dates = monthFirst
	}
	f.Dates = cmp.Or(f.Dates, dayFirst)
	return f
}

// learnFields finds the boxes, and the number's form.
func (f *file) learnFields(all []*lesson, today time.Time) error {
	spots := findSpots(all)
	chosen := f.chooseNameSpots(spots, all)
	for _, field := range []string{Birth, Number, Expiry, Issued, Sex} {
		if i := slices.IndexFunc(spots, func(s *spot) bool { return s.field == field && !s.isAmong(chosen) }); i >= 0 {
			chosen[field] = spots[i : i+1]
		}
	}
	chooseOtherDates(spots, chosen, today)

	if chosen[Surname] == nil && chosen[fullName] == nil {
		return fmt.Errorf("%w: too few pictures show the file's name in the same place", ErrUnlearned)
	}
	if chosen[Birth] == nil && chosen[Number] == nil {
		return fmt.Errorf("%w: too few pictures show the file's date of birth or number in the same place", ErrUnlearned)
	}

	// Names of like length hide their alignment, so one that is centred speaks for all.
	areNamesLeft := !slices.ContainsFunc(slices.Concat(chosen[Surname], chosen[GivenNames], chosen[fullName]), func(s *spot) bool { return !s.isLeftAligned() })
	known := f.Fields
	f.Fields = map[string]rule{}
	for field, some := range chosen {
		r, first := known[field], some[0]
		r.Size = first.size
		for _, s := range some {
			r.Boxes = append(r.Boxes, s.room(all, chosen, isName(field), isName(field) && !areNamesLeft))
		}
		isOneColumn := !slices.ContainsFunc(some, func(s *spot) bool { return math.Abs(s.left()-first.left()) > s.size/2 })
		if field != Sex && isOneColumn && first.isLeftAligned() && (areNamesLeft || !isName(field)) {
			r.Start = first.median(func(v placedValue) float64 { return v.of.Lines[v.line].xAt(v.from) })
		}
		if isName(field) {
			r.Script = commonest(all, func(l *lesson) string { return l.Script })
		}
		if field == Number && r.Pattern == "" {
			r.Pattern = some[0].numberForm()
		}
		f.Fields[field] = r
	}
	return nil
}

// chooseNameSpots returns the places of the names by field. A name stays whole unless the general reader has told its parts.
func (f *file) chooseNameSpots(spots []*spot, all []*lesson) map[string][]*spot {
	var parts []*spot
	for _, s := range spots {
		if s.field == fullName && len(parts) < mostBoxes && s.addsWordsTo(parts) {
			parts = append(parts, s)
		}
	}
	slices.SortStableFunc(parts, func(a, b *spot) int { return cmp.Compare(a.wordOrder(), b.wordOrder()) })
	chosen := map[string][]*spot{}
	for _, s := range parts {
		role := commonest(s.values, func(v placedValue) string { return v.role() })
		chosen[role] = append(chosen[role], s)
	}
	if len(chosen) == 2 && chosen[Surname] != nil && chosen[GivenNames] != nil && f.Names != whole {
		return chosen
	}
	if len(parts) == 0 {
		return map[string][]*spot{}
	}
	return map[string][]*spot{fullName: parts}
}

// chooseOtherDates adds the dates that neither the file nor a caption has named: the later of two is the expiry.
func chooseOtherDates(spots []*spot, chosen map[string][]*spot, today time.Time) {
	var dates []*spot
	for _, s := range spots {
		if s.field == anyDate && !s.isAmong(chosen) {
			dates = append(dates, s)
		}
	}
	slices.SortStableFunc(dates, func(a, b *spot) int { return cmp.Compare(b.usualYear(), a.usualYear()) })
	if len(dates) == 0 || len(dates) > 2 {
		return
	}

	year := dates[0].usualYear()
	isLatest := len(dates) == 2 || year > float64(today.Year()) || (chosen[Issued] != nil && year > chosen[Issued][0].usualYear())
	if chosen[Expiry] == nil && isLatest {
		chosen[Expiry], dates = dates[:1], dates[1:]
	}
	if chosen[Issued] == nil && chosen[Expiry] != nil && len(dates) == 1 && dates[0].usualYear() < chosen[Expiry][0].usualYear() {
		chosen[Issued] = dates
	}
}
