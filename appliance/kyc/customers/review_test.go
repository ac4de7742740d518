package customers

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
)

func day(year int) time.Time { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC) }

func period(t *testing.T, since time.Time, section string) policy.RiskPeriod {
	t.Helper()
	risk, err := ruleset.CompileRisk([]byte("format: 1\nname: a\nversion: '1'\nextends: default\nrisk: " + section))
	if err != nil {
		t.Fatal(err)
	}
	return policy.RiskPeriod{Risk: risk, Since: since}
}

func verifiedIn(year, n int) *Record {
	r := &Record{Standing: &standing.Standing{}, first: &command.Subject{}, onboarded: day(year), verified: day(year)}
	r.Status = Verified
	r.Subject = fmt.Sprint("sub_", n)
	return r
}

// Customers whose review would be long overdue when reviews begin, or when the rules get stricter, fall due evenly.
func TestExistingCustomersDoNotFlood(t *testing.T) {
	for name, periods := range map[string][]policy.RiskPeriod{
		"upgrade":        {period(t, day(2030), "{review_months: {low: 48}}")},
		"stricter rules": {period(t, day(2020), "{review_months: {low: 120}}"), period(t, day(2030), "{review_months: {low: 48}}")},
	} {
		weeks := map[int]int{}
		for n := range 5200 {
			r := verifiedIn(2022, n)
			r.schedule(periods)
			weeks[int(r.NextReview.Sub(day(2030).AddDate(0, 0, NoticeDays)).Hours())/24/7]++
		}
		for week, due := range weeks {
			if week < 0 || week > 52 || due > 150 {
				t.Errorf("%s: %d of 5200 reviews are due in week %d", name, due, week)
			}
		}
	}
}

func TestNoChangeOfTheRulesPostponesADueReview(t *testing.T) {
	r := verifiedIn(2022, 1)
	r.schedule([]policy.RiskPeriod{period(t, day(2020), "{}"), period(t, day(2028), "{review_months: {low: 120}}")})
	assert.WithinDuration(t, day(2027), r.NextReview, 0, "NextReview")
}

func TestOverrideHidesNoLaterMatch(t *testing.T) {
	periods := []policy.RiskPeriod{period(t, day(2020), "{}")}
	for byRules, want := range map[string]string{ruleset.LowRisk: ruleset.HighRisk, ruleset.HighRisk: ruleset.MediumRisk} {
		r := verifiedIn(2022, 1)
		r.facts.PEP, r.verified, r.Notes = true, day(2025), []Note{{Kind: RatingNote, Rating: ruleset.MediumRisk, ByRules: byRules}}
		// At a high risk, the later verification is no review.
		if r.schedule(periods); r.Risk != want || r.NextReview.Year() != map[string]int{ruleset.HighRisk: 2023, ruleset.MediumRisk: 2028}[want] {
			t.Errorf("overridden while the rules gave %s: %s, next review %v", byRules, r.Risk, r.NextReview)
		}
	}
}
