package batch_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/imports/batch"
)

func TestRejectedApplicantsAreNotMonitoredAsCustomers(t *testing.T) {
	b := newBank(t)
	parse := func(o batch.Options) error {
		run, err := b.batch.Read(t.Context(), b.officer, "customers.csv", strings.NewReader("reference,name,KYC Status\n1,Anna Berg,Rejected\n"))
		b.must(err)
		defer run.Close()
		return run.Parse(t.Context(), o)
	}
	assert.ErrorContains(t, parse(batch.Options{Monitor: true}), "gatehouse customers import", "monitoring")
	assert.NoError(t, parse(batch.Options{}), "screening once")
}

func TestDoubtfulReferencesAreWarnedOf(t *testing.T) {
	run := newBank(t).start("reference,name\n7.021,Anna Berg\n", true)
	defer run.Close()
	assert.Contains(t, strings.Join(run.Warnings(), "\n"), `"7.021" in line 2`, "the warnings")
}
