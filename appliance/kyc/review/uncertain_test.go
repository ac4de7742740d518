package review_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
)

func TestUncertainValuesAreOnlyForReviewers(t *testing.T) {
	b, holder := banktest.New(t), banktest.Emeka
	b.ActivateList(banktest.Entry("w-1", holder, "sanctions"))
	s := b.Verify("K-1", holder.Passport().With("document.unknown_layout"), holder.Selfie())
	resultFor := func(c access.Caller) string {
		c.Purpose = "verification"
		result, err := b.Sessions.Result(t.Context(), c, s.Id)
		require.NoError(t, err, "reading the result")
		return string(result)
	}

	assert.Contains(t, resultFor(b.Reviewer), `"surname":"`+holder.Surname+`"`, "the reviewer's result")
	assert.NotContains(t, resultFor(b.Reviewer), "w-1", "hits before the name is entered")
	assert.Contains(t, b.Case(s).Reasons, review.NotScreened, "the case's reasons")
	others := b.DataCopy(s)
	others["the operator's result"], others["the audit log"] = resultFor(b.Operator), b.AuditLog()
	for name, text := range others {
		if !strings.HasSuffix(name, ".jpeg") { // a simulated picture is a description of its holder
			assert.NotContains(t, text, holder.Surname, "the surname in %s", name)
			assert.NotContains(t, text, holder.Number, "the number in %s", name)
		}
	}
}
