package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/opt"
	"gatehouse/store/command"
)

func TestRetentionConditionSaysWhenPeriodsTakeEffect(t *testing.T) {
	periods := &command.Periods{Pictures: 60, Templates: 60, Results: 60}
	tomorrow := time.Date(2027, 1, 9, 12, 30, 0, 0, time.UTC).UnixNano()

	approved := retentionCondition(&command.Retention{Next: periods, FromNs: tomorrow})
	assert.True(t, approved.Ok, "approved periods")
	assert.Contains(t, opt.Value(approved.Problem), "2027-01-09 12:30 UTC")

	assert.False(t, retentionCondition(&command.Retention{Next: periods}).Ok, "proposed periods")
	assert.Nil(t, retentionCondition(&command.Retention{Periods: periods, Next: periods, FromNs: tomorrow}).Problem, "periods in force")
}
