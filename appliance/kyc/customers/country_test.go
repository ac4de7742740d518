package customers_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/kyctest/banktest"
)

func TestCountriesOfImportedCustomers(t *testing.T) {
	const file = "reference,name,nationality\n1,Ieva Berzins,PAN\n2,Otto Berg,Panama\n3,Anna Lindt,D/PA\n4,Mia Holm,Atlantis\nTotal,,\n"
	b := banktest.New(t)
	b.SetRules(1, `risk: {rules: [{rating: medium, when: 'nationality in ["PAN"]', text: Country}]}`)
	b.ActivateList(banktest.Entry("p-1", emeka, "sanctions"))
	run, err := b.Batch.Read(t.Context(), b.Officer, "customers.csv", strings.NewReader(file))
	require.NoError(t, err)
	defer run.Close()
	var result strings.Builder
	require.NoError(t, run.Parse(t.Context(), batch.Options{Monitor: true}))
	require.NoError(t, run.Start(t.Context()))
	require.NoError(t, run.Write(t.Context(), &result))

	assert.Equal(t, []string{
		"rows that were skipped as totals: 1, the first in line 6",
		"rows with an unknown nationality, which screening and risk rules ignore: 1, the first in line 5",
	}, run.Warnings(), "warnings")
	assert.Regexp(t, "Mia Holm.*not a known country", result.String(), "the row's note")
	assert.Len(t, list(t, b, customers.Query{Traits: directory.Traits{Risk: "medium"}}), 3, "customers at medium risk")
	for _, typed := range []string{"pa", "PAN", "Panama"} {
		assert.Len(t, list(t, b, customers.Query{Traits: directory.Traits{Country: typed}}), 2, "customers of %s", typed)
	}
}
