package appliance_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// The time in which a node is stopped or sealed counts against the availability, and stays counted after a restart.
func TestAvailabilityCountsStoppedAndSealedTime(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	measure := func() (a state.Availability) {
		t.Helper()
		require.NoError(t, n.Appliance().AdvanceClock(t.Context()))
		err := n.Appliance().Records().State.View(func(v *state.View) (err error) { a, err = v.Availability(0, v.Time()); return err })
		require.NoError(t, err)
		return a
	}
	awaitUp := func(before state.Availability) (a state.Availability) {
		t.Helper()
		testwait.For(t, "the probe sees the node up", func() bool { a = measure(); return a.Measured-a.Down > before.Measured-before.Down })
		return a
	}
	awaitUp(state.Availability{})
	n.Restart(t, func() { n.Clock.Advance(time.Hour) })
	if a := awaitUp(measure()); a.Longest < time.Hour {
		t.Errorf("after an hour's stop: %+v", a)
	}

	n.Restart(t, func() { n.LoseKeyFile(t) })
	before := measure()
	n.Clock.Advance(5 * time.Second)
	var a state.Availability
	testwait.For(t, "the sealed node leads and reports", func() bool { a = measure(); return a.Measured-before.Measured >= 5*time.Second })
	assert.GreaterOrEqual(t, before.Down, time.Hour, "before.Down")
	assert.Equal(t, a.Measured-before.Measured, a.Down-before.Down, "Down - before.Down")
}
