package ruleset_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/ruleset"
)

func TestMissingNationalityLowersNoRating(t *testing.T) {
	risk, err := ruleset.CompileRisk([]byte(`format: 1
name: own
version: "1"
otherwise: [{from: 0, outcome: review, reason: score.low, text: Low}]
risk:
  rules:
    - {rating: medium, when: 'nationality in ["PAN"]', text: Country}
    - {rating: high, when: 'nationality == "PAN" && branch == "Vienna"', text: Country and branch}
    - {rating: high, when: 'metadata.product == "private"', text: Product}
`))
	require.NoError(t, err)
	rate := func(nationalities ...country.Code) (string, []string) {
		attributes := ruleset.Attributes{Nationality: "DEU", Issuer: "DEU", DocumentType: "pid"}
		return risk.Rate(ruleset.RiskFacts{Nationalities: nationalities, Attributes: attributes})
	}

	rating, _ := rate("DEU")
	assert.Equal(t, ruleset.LowRisk, rating, "with all nationalities")
	for _, given := range [][]country.Code{nil, {"DEU", ruleset.UnknownNationality}} {
		rating, why := rate(given...)
		assert.Equal(t, ruleset.MediumRisk, rating, "with %v", given)
		assert.Equal(t, []string{"Country (assumed, because the wallet has not given every nationality)"}, why, "the reasons with %v", given)
	}
}
