package layout

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Limits of a holder's dates, in years.
const (
	youngest    = 14 // from a birth to the first document
	longestCard = 16 // Identity cards are valid for up to 15, and licences may be for longer.
)

// chooseDates chooses the dates by their captions and by their order in time.
func (p *page) chooseDates() {
	timeline := p.timeline()
	var days []string
	for _, c := range timeline {
		days = append(days, c.Value.Value)
	}
	days = slices.Compact(days)

	for _, field := range []string{Birth, Issued, Expiry} {
		var options []option
		for _, c := range slices.Concat(p.captioned[field], timeline) {
			score := p.captionScore(field, c)
			if score > 0 && !slices.ContainsFunc(p.captioned[field], func(o candidate) bool { return o.Value == c.Value }) {
				continue // Its caption has given it the right century.
			}
			options = append(options, option{score + p.orderScore(field, c.Value.Value, days), map[string]candidate{field: c}})
		}
		p.choose(options, field)
	}
}

// timeline returns the texts that are dates even without a caption, the earliest first.
func (p *page) timeline() (all []candidate) {
	for _, s := range p.segments {
		for _, c := range p.candidates(s, Expiry) {
			d := p.findDates(c.Printed)
			if len(d) != 1 || (d[0].loose && (c.Printed != s.line.Text || !strings.ContainsAny(c.Printed, " ."))) {
				continue
			}
			if d[0].year < 100 && c.Value.Value > p.today.AddDate(youngest+1, 0, 1).Format(time.DateOnly) {
				c.Value.Value = "19" + c.Value.Value[2:]
			}
			c.Unsure = true
			all = append(all, c)
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.Value.Value, b.Value.Value) })
	return all
}

// orderScore returns what all days on a side, in their order, say about one as the value of a field.
func (p *page) orderScore(field, day string, days []string) float64 {
	const most = 4 // The back of a licence has a table of dates.
	i, today := slices.Index(days, day), p.today.Format(time.DateOnly)
	if i < 0 || len(days) > most {
		return -when(i >= 0, margin)
	}

	isLast, isLicence := i == len(days)-1, len(p.labels) > 0
	_, hasBirth := p.found[Birth]
	switch {
	case field == Expiry && hasBirth && !p.lifelong && isLast && (day > today || (len(days) == 3 && isLicence)):
		return strong - weak
	case field != Birth:
		return -margin
	case i > 0:
		return -strong
	}

	after := func(years int) string {
		born, _ := time.Parse(time.DateOnly, day) // The timeline has only valid days.
		return born.AddDate(years, 0, 0).Format(time.DateOnly)
	}
	switch { // With few dates, the first might be that of the issue, unless it is earlier than a card's validity allows.
	case len(days) >= 3 && after(youngest) <= days[1],
		len(days) == 2 && !isLicence && after(longestCard) < min(days[1], today),
		len(days) == 1 && p.lifelong && p.above == Birth && after(youngest) < today,
		len(days) == 1 && !isLicence && after(2*longestCard) < today:
		return strong
	}
	return weak - when(after(youngest) > today, strong)
}
