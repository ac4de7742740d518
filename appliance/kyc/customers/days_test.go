package customers_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// passUntil lets the time pass in steps that the state does not take for a jump of the clock.
func passUntil(t *testing.T, b *banktest.Bank, end time.Time) {
	for b.Cluster.Now().Before(end) {
		b.Cluster.Advance(min(30*time.Minute, end.Sub(b.Cluster.Now())))
		_, err := b.Cluster.Tick(t.Context())
		require.NoError(t, err)
	}
}

func TestHoldLastsItsWholeLastDay(t *testing.T) {
	testtier.Full(t)
	b := banktest.New(t)
	b.AgreeSettings("time_zone: America/New_York")
	s := b.Onboard("K-1", emeka)
	timeZone, err := b.Policies.TimeZone(kyctest.Bank)
	require.NoError(t, err)
	end := timeZone.End(timeZone.Date(b.Cluster.Now()).AddDate(0, 0, 3))
	_, err = b.Retention.PlaceHold(t.Context(), b.Officer, s.Subject, "court order", end)
	require.NoError(t, err)

	passUntil(t, b, end.Add(-time.Minute)) // in UTC, the next day has begun
	kyctest.WantProblem(t, b.Erase(s), problem.OnHold)

	passUntil(t, b, end.Add(time.Minute))
	holds, err := b.Retention.Holds(t.Context(), b.Officer, "", 10)
	require.NoError(t, err)
	assert.Empty(t, holds)
	assert.Len(t, b.Events(audit.RetentionHoldClear), 1, "the log has its end")
	assert.NoError(t, b.Erase(s))
}

func TestTodayIsTheTenants(t *testing.T) {
	b := banktest.New(t)
	b.AgreeSettings("time_zone: America/New_York")
	today := b.Cluster.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 1)
	b.Cluster.Advance(today.Add(25 * time.Hour).Sub(b.Cluster.Now())) // its evening
	s := b.Onboard("K-1", emeka)

	_, err := b.Subjects.RecordReview(t.Context(), b.Officer, s.Subject, "all is well", today, nil)
	assert.NoError(t, err, "today is not in the past")
	_, err = b.Subjects.RecordReview(t.Context(), b.Officer, s.Subject, "all is well", today.AddDate(0, 0, -1), nil)
	kyctest.WantProblem(t, err, problem.BadValue)

	day := today.Format(time.DateOnly)
	report, err := b.Statistics.Report(t.Context(), b.Officer, statistics.Query{From: day})
	require.NoError(t, err)
	assert.Equal(t, day, report.Query.To)
	assert.EqualValues(t, 1, report.Current.Approved)
}

func TestTimeZoneWaitsForTheUpgrade(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, command.OldestServed))
	_, err := b.Policies.Check(t.Context(), b.Officer, state.Settings, []byte("format: 1\ntime_zone: Europe/Berlin"))
	kyctest.WantProblem(t, err, problem.BadDocument)
}

func TestReauthenticationOnLaterDays(t *testing.T) {
	testtier.Full(t)
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	for _, wait := range []time.Duration{24 * time.Hour, state.ApplicantRetention, 400 * 24 * time.Hour} {
		b.Pass(wait)
		b.Restart()
		s := b.Reauthenticate("K-1", emeka.Selfie())
		assert.Equal(t, state.Approved, s.State, "after %v more", wait)
		assert.Equal(t, first.Id, s.FaceSession, "the face on file")
		assert.NotEqual(t, state.Approved, b.Reauthenticate("K-1", rafael.Selfie()).State, "a stranger after %v more", wait)
	}
}

func TestDataCopyLeavesOutWhatIsUndecided(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	passed := b.Reauthenticate("K-1", emeka.Selfie())
	for _, selfie := range []banktest.Picture{emeka.Selfie().With("liveness.doubtful"), rafael.Selfie().With("liveness.doubtful")} {
		require.NotEqual(t, state.Approved, b.Reauthenticate("K-1", selfie).State)
	}
	require.Equal(t, state.InReview, b.Verify("K-1", emeka.Passport(), emeka.Selfie().With("review")).State)

	var person struct {
		Sessions []struct{ Session string }
		Withheld int `json:"withheld_sessions"`
	}
	require.NoError(t, json.Unmarshal([]byte(b.DataCopy(first)["person.json"]), &person))
	assert.Equal(t, []struct{ Session string }{{first.Id}, {passed.Id}}, person.Sessions)
	assert.Equal(t, 3, person.Withheld)
}
