package match

import (
	"slices"

	"gatehouse/appliance/kyc/screening/list"
)

// These are the weights of dates of birth, in bits. 403 people have the same full name on the OFAC and UN
// lists; of the 380 with dates on both, 95% agree as far as known. Strangers share a day once in 20,000
// pairs, and a year once in 50.
const (
	sameDay       = 14 * oneBit
	sameNewYear   = 10 * oneBit // 1 January, used for unknown days, is fifteen times as frequent
	sameExchanged = 10 * oneBit // day and month swapped
	dayYearOff    = 8 * oneBit
	sameYear      = 5 * oneBit // only the year is known
	inRange       = 3 * oneBit // within a range of years, or "circa"
	dayOrMonth    = 3 * oneBit
	nearYear      = 0
	yearsOff      = -3 * oneBit // two years apart
	otherDate     = -5 * oneBit
)

// maxYearsOff is the greatest difference in years that scores better than otherDate.
const maxYearsOff = 2

// These are the weights of nationalities, in bits. They are low because the name mostly implies the
// nationality.
const (
	sameNation  = oneBit * 3 / 2
	otherNation = -oneBit * 5 / 2
)

// factScore is the evidence other than the name.
type factScore struct {
	bits, birth int32
	otherBirth  bool // the dates contradict each other, if only within a year
}

// scoreFacts scores the date of birth and nationality, and adds the parts to h if it is not nil.
func scoreFacts(q *Query, e *list.Entry, h *Hit) (f factScore) {
	if len(q.Births) > 0 && len(e.Births) > 0 {
		best, vague := bestBirths(q.Births, e.Births)
		f.birth, f.bits, f.otherBirth = best.bits, best.bits, best.bits <= 0 && !vague
		best.add(h, Birth)
	}
	if p := compareNationalities(q, e); p.how != "" {
		f.bits += p.bits
		p.add(h, Nationality)
	}
	return f
}

// bestBirths returns the best match of two sets of dates, and whether some pair is too vague to contradict.
func bestBirths(asked, listed []list.Date) (best factMatch, vague bool) {
	best.bits = otherDate - 1
	for _, a := range asked {
		for _, b := range listed {
			p := compareBirths(a, b)
			if p.bits > best.bits {
				best = p
			}
			vague = vague || (p.bits == 0 && (a.Day == 0 || b.Day == 0 || isNewYear(a) || isNewYear(b)))
		}
	}
	return best, vague
}

// compareNationalities returns the zero value unless both sides have a nationality.
func compareNationalities(q *Query, e *list.Entry) factMatch {
	switch {
	case len(q.Nationalities) == 0 || len(e.Nationalities) == 0:
		return factMatch{}
	case slices.ContainsFunc(q.Nationalities, func(n string) bool { return slices.Contains(e.Nationalities, n) }):
		return factMatch{Same, sameNation}
	}
	return factMatch{Different, otherNation}
}

type factMatch struct {
	how  MatchType
	bits int32
}

func (p factMatch) add(h *Hit, what Attribute) {
	if h != nil {
		h.Parts = append(h.Parts, Part{What: what, How: p.how, Bits: float64(p.bits) / oneBit})
	}
}

// compareBirths compares two dates of birth.
func compareBirths(a, b list.Date) factMatch {
	if a.Year > b.Year {
		a, b = b, a
	}
	years := b.Year - max(a.Year, min(a.Until, b.Year))
	sameMonth, sameDate := a.Month == b.Month, a.Day == b.Day
	switch {
	case a.Until > 0 || b.Until > 0 || a.About || b.About:
		switch {
		case years == 0, years <= maxYearsOff && (a.About || b.About):
			return factMatch{SameYear, inRange}
		}
	case a.Day == 0 || b.Day == 0:
		if years == 0 && (a.Month == 0 || b.Month == 0 || sameMonth) {
			return factMatch{SameYear, sameYear}
		}
	case years == 0 && sameMonth && sameDate && isNewYear(a):
		return factMatch{Same, sameNewYear}
	case years == 0 && sameMonth && sameDate:
		return factMatch{Same, sameDay}
	case years == 0 && (isNewYear(a) || isNewYear(b)):
		return factMatch{SameYear, inRange}
	case years == 0 && a.Month == b.Day && a.Day == b.Month:
		return factMatch{Exchanged, sameExchanged}
	case years == 1 && sameMonth && sameDate:
		return factMatch{NearYear, dayYearOff}
	case years == 0 && (sameMonth || sameDate):
		return factMatch{NearDate, dayOrMonth}
	}
	switch years {
	case 0:
		return factMatch{SameYear, nearYear}
	case 1:
		return factMatch{NearYear, nearYear}
	case maxYearsOff:
		return factMatch{Different, yearsOff}
	}
	return factMatch{Different, otherDate}
}

func isNewYear(d list.Date) bool { return d.Month == 1 && d.Day == 1 }
