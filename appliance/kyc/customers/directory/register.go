package directory

import (
	"cmp"
	"hash/crc32"
	"math"
	"slices"
	"strings"
	"time"
	"unique"
)

// Day is a date in UTC, as the number of days since 1970.
type Day int32

// Never is the Day of what is not due at any time.
const Never Day = math.MaxInt32

const secondsPerDay = 24 * 60 * 60

// DayOf returns the day of a time, or Never for the zero time.
func DayOf(t time.Time) Day {
	if t.IsZero() {
		return Never
	}
	return Day(t.Unix() / secondsPerDay)
}

// Traits is what a list of customers is filtered by. Few combinations occur, so all customers share them.
type Traits struct {
	Status, Risk, Country, Document, Branch string
	PEP, TrueMatch                          bool
}

// Row is what the directory keeps of a person, besides the words that find them.
type Row struct {
	Traits
	Review, Expiry Day // when the next review is due, and when the document must be replaced
	// ReviewTold and ExpiryTold mean that the webhooks need not be told of that date.
	ReviewTold, ExpiryTold bool
}

// Kinds of things that fall due.
const (
	ReviewDue   = "review"
	DocumentDue = "document"
)

// Filter selects customers. Empty fields select all.
type Filter struct {
	Traits
	// Due selects those whose review or document is due by the day Until, and orders them by that date. Without it, the
	// newest customer is first.
	Due    string
	Until  Day
	Untold bool // only those of whose date the webhooks were not told

	After string // without Due: the last subject of the previous page
	Skip  int    // with Due: the number of customers on the previous pages
	Limit int
}

func (f *Filter) admits(t Traits) bool {
	is := func(want, have string) bool { return want == "" || want == have }
	return is(f.Status, t.Status) && is(f.Risk, t.Risk) && is(f.Country, t.Country) && is(f.Document, t.Document) && is(f.Branch, t.Branch) &&
		(!f.PEP || t.PEP) && (!f.TrueMatch || t.TrueMatch)
}

// entry is a Row in 40 bytes.
type entry struct {
	subject                string
	traits                 unique.Handle[Traits]
	review, expiry         Day
	reviewTold, expiryTold bool
}

// register holds an entry for each person. Each shard is sorted by the day of the review, so that finding the due ones
// reads no others.
type register [shardCount][]entry

// put replaces the entry of a subject, or removes it if row is nil.
func (r *register) put(subject string, row *Row) {
	shard := &r[crc32.ChecksumIEEE([]byte(subject))%shardCount]
	*shard = slices.DeleteFunc(*shard, func(e entry) bool { return e.subject == subject }) // zeroes the freed end
	if row == nil {
		return
	}
	if n := len(*shard); n == cap(*shard) { // append would leave a copy behind
		old := *shard
		*shard = append(make([]entry, 0, n+n/8+1), old...)
		clear(old)
	}
	at, _ := slices.BinarySearchFunc(*shard, row.Review, func(e entry, d Day) int { return cmp.Compare(e.review, d) })
	*shard = slices.Insert(*shard, at, entry{subject, unique.Make(row.Traits), row.Review, row.Expiry, row.ReviewTold, row.ExpiryTold})
}

func (r *register) wipe() {
	for i := range r {
		clear(r[i])
		r[i] = nil
	}
}

// list returns a page of the subjects that f selects, and the number of all of them.
func (r *register) list(f *Filter) (subjects []string, total int) {
	type found struct {
		subject string
		due     Day
	}
	compare := func(a, b found) int { return cmp.Or(cmp.Compare(a.due, b.due), strings.Compare(b.subject, a.subject)) }
	var best []found
	var worst *found // of a full page, once best has been cut down to one
	keep := f.Skip + f.Limit
	cut := func() {
		slices.SortFunc(best, compare)
		if len(best) >= keep {
			best, worst = best[:keep], new(best[keep-1])
		}
	}
	for i := range r {
		for _, e := range r[i] {
			one, told := found{subject: e.subject}, false
			if f.Due == ReviewDue {
				if one.due, told = e.review, e.reviewTold; one.due > f.Until {
					break
				}
			} else if f.Due == DocumentDue {
				one.due, told = e.expiry, e.expiryTold
			}
			if f.Due != "" && (one.due > f.Until || f.Untold && told) || !f.admits(e.traits.Value()) {
				continue
			}
			if total++; f.After != "" && e.subject >= f.After || worst != nil && compare(one, *worst) > 0 {
				continue
			}
			if best = append(best, one); len(best)/2 >= keep {
				cut()
			}
		}
	}
	cut()
	for _, one := range best[min(f.Skip, len(best)):] {
		subjects = append(subjects, one.subject)
	}
	return subjects, total
}
