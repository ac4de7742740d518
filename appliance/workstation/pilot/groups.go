package pilot

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
)

const (
	// minGroup is the size below which a group's figures could be traced to its members.
	minGroup = 10
	// maxGroups keeps a table readable.
	maxGroups = 50
	unknown   = "not known"
	unread    = "document not read"
)

var (
	// personalHeader matches a column that may name people, such as staff, unless impersonalHeader matches too.
	personalHeader   = regexp.MustCompile(`name|nom\b|nombre|manager|officer|agent|advis|reviewer|teller|clerk|staff|employee|user|berater|mail|phone|[ _]by$`)
	impersonalHeader = regexp.MustCompile(`^(branch|product|channel|region|segment|country|city|device|phone)[ _]?(name|model)$`)
)

// group holds the rows that share a value.
type group struct {
	name string
	rows []*row
}

// breakdown divides all judged rows into groups. The first holds those that cannot be shown apart, and may be empty.
type breakdown []group

// isLargeEnough counts people, because one customer may have many rows.
func isLargeEnough(rows []*row) bool {
	people := map[string]bool{}
	for i := 0; i < len(rows) && len(people) < minGroup; i++ {
		people[rows[i].person()] = true
	}
	return len(people) == minGroup
}

// withoutStragglers leaves out a few rows that the bank neither approved nor rejected, if there are enough of both. On the page to
// pass on, the total would give their results away, so that one of the two questions would have to go instead.
func withoutStragglers(rows []*row) []*row {
	isDecided := func(r *row) bool { return r.banksOutcome() == customerfile.Approved || r.isRejected() }
	all := judged(rows)
	if !isLargeEnough(withOutcome(all, customerfile.Approved)) || !isLargeEnough(withOutcome(all, customerfile.Rejected)) ||
		isLargeEnough(filter(all, func(r *row) bool { return !isDecided(r) })) {
		return rows
	}
	return filter(rows, func(r *row) bool { return isDecided(r) || r.Outcome == "" })
}

// groupRows groups rows by a value, and merges nothing.
func groupRows(rows []*row, value func(*row) string) breakdown {
	b, index := breakdown{{name: "all others"}}, map[string]int{}
	for _, r := range rows {
		name := cmp.Or(value(r), unknown)
		key := strings.ToLower(name)
		if index[key] == 0 {
			index[key] = len(b)
			b = append(b, group{name: name})
		}
		b[index[key]].rows = append(b[index[key]].rows, r)
	}
	return b
}

func (b breakdown) sortByName() breakdown {
	rank := func(g group) int { return slices.Index([]string{unknown, unread}, g.name) } // these come last
	slices.SortFunc(b[1:], func(x, y group) int { return cmp.Or(rank(x)-rank(y), strings.Compare(x.name, y.name)) })
	return b
}

// has reports whether a group is shown apart.
func (b breakdown) has(name string) bool {
	return slices.ContainsFunc(b[1:], func(g group) bool { return g.name == name })
}

// newBreakdown groups rows by a value. It merges groups until none is small, and none leaves a small one if it is
// subtracted from the whole, or set against a breakdown that is already shown.
func newBreakdown(rows []*row, value func(*row) string, shown []breakdown) breakdown {
	b := groupRows(rows, value)
	slices.SortStableFunc(b[1:], func(x, y group) int { return len(y.rows) - len(x.rows) })
	for i := len(b) - 1; i > 0; i-- {
		if i > maxGroups || !isLargeEnough(b[i].rows) {
			b = b.merge(i)
		}
	}
	for len(b) > 1 {
		i := b.findTelling(shown)
		if i < 0 {
			break
		}
		b = b.merge(cmp.Or(i, len(b)-1)) // "all others" grows by the smallest group
	}
	return b.sortByName()
}

func (b breakdown) merge(i int) breakdown {
	b[0].rows = append(b[0].rows, b[i].rows...)
	return slices.Delete(b, i, i+1)
}

// findTelling returns a group that gives a small one away, or -1.
func (b breakdown) findTelling(shown []breakdown) int {
	if len(b[0].rows) > 0 && !isLargeEnough(b[0].rows) {
		return 0
	}
	for _, other := range shown {
		if i, _ := b.findSmallDifference(other); i >= 0 {
			return i
		}
		if _, i := other.findSmallDifference(b); i >= 0 {
			return i
		}
	}
	return -1
}

// findSmallDifference looks for a group of b that differs by only a few rows from the groups of other that lie within it, or
// that cover it: a region of 23 with a branch of 20, for example. It returns that group and one of those, or -1 for both.
func (b breakdown) findSmallDifference(other breakdown) (own, others int) {
	groupOf := map[*row]int{}
	for k, g := range other {
		for _, r := range g.rows {
			groupOf[r] = k
		}
	}
	for i, g := range b {
		shared := make([]int, len(other))
		for _, r := range g.rows {
			shared[groupOf[r]]++
		}
		var rest, excess, last int
		for k, n := range shared {
			if n == 0 {
				continue
			}
			last = k
			if outside := len(other[k].rows) - n; outside > 0 {
				rest += n
				excess += outside
			}
		}
		if rest > 0 && min(rest, excess) < minGroup {
			return i, last
		}
	}
	return -1, -1
}

// hideNames replaces the values of a user's column by the number of a row that has them, if they may be names or references.
// It also reorders them, because their order would tell of their spelling.
func (p *pilot) hideNames(b breakdown, column int) {
	c := p.Input.groupBy[column]
	isPersonal := !slices.Contains([]string{"", "type", "nationalities", "risk", "outcome", "onboarded"}, c.Field) ||
		personalHeader.MatchString(c.Header) && !impersonalHeader.MatchString(c.Header)
	values := make([]string, len(b))
	for i, g := range b[1:] {
		values[i] = wordsOf(g.name)
		bearers := count(g.rows, func(r *row) bool { return strings.Contains(wordsOf(r.expected.Name), values[i]) })
		isPersonal = isPersonal || bearers > len(g.rows)/2 || strings.Contains(g.name, "@")
	}
	all := strings.Join(values, "|")
	for i := 0; i < len(p.rows) && !isPersonal; i++ {
		for _, text := range []string{p.rows[i].reference, p.rows[i].expected.Name} {
			isPersonal = isPersonal || text != "" && strings.Contains(all, wordsOf(text))
		}
	}
	if isPersonal {
		slices.SortFunc(b[1:], func(x, y group) int { return x.rows[0].line - y.rows[0].line })
	}
	for i := 1; i < len(b); i++ {
		b[i].name = fmt.Sprintf("%.60s", usertext.OneLine(b[i].name))
		if isPersonal && b[i].name != unknown {
			b[i].name = fmt.Sprintf("as in row %d", b[i].rows[0].line)
		}
	}
}

// wordsOf returns the words of a text in lower case, each between spaces.
func wordsOf(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return " " + strings.Join(words, " ") + " "
}
