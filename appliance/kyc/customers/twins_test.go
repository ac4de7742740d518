package customers_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/store/state"
)

// incidental matches what differs between any two banks: ids, times and durations.
var incidental = regexp.MustCompile(`[a-z]{3}_[0-9a-z]{26}|\d\d:\d\d:[0-9.]+|"timings_ms":\{[^}]*\}|"(ms|ComputeTime|Median|P90)":[0-9.e-]+,?`)

// findingStories returns ways in which a bank comes to have a finding against a person.
func findingStories() map[string]func(*banktest.Bank, banktest.Person) {
	return map[string]func(*banktest.Bank, banktest.Person){
		"listed": func(b *banktest.Bank, p banktest.Person) { b.ActivateList(banktest.Entry("w-1", p, "")) },
		"forger": func(b *banktest.Bank, p banktest.Person) {
			b.Reject(b.Officer, b.OpenCase("K-0", p), state.ReasonForged)
		},
		"victim":       func(b *banktest.Bank, p banktest.Person) { b.Verify("K-0", p.Passport(), banktest.Yuki.Selfie()) },
		"other holder": func(b *banktest.Bank, p banktest.Person) { b.Onboard("K-0", p.WithFaceOf(banktest.Yuki)) },
		"blocked":      func(b *banktest.Bank, p banktest.Person) { b.Block(faces.Sample{Picture: b.File(p.Selfie())}) },
	}
}

// outsideView returns what operators and the customer can learn of a session.
func outsideView(t *testing.T, b *banktest.Bank, s *session.Session) map[string]string {
	t.Helper()
	view := map[string]string{}
	add := func(name string, value any, err error) {
		require.NoError(t, err, "reading the %s", name)
		text, err := json.Marshal(value)
		require.NoError(t, err, "encoding the %s", name)
		view[name] = incidental.ReplaceAllString(string(text), "")
	}
	x := b.Get(b.Operator, s)
	add("session", []any{x.State, x.Reasons, x.Decision, x.Case == state.CaseID(s.Id), len(x.Votes), x.CheckReference}, nil)
	result, err := b.Sessions.Result(t.Context(), b.Operator, s.Id)
	add("result", result, err)
	report, err := b.Statistics.Report(t.Context(), b.Operator, statistics.Query{Bucket: statistics.Month})
	add("statistics", report, err)
	files := b.DataCopy(s)
	add("data copy", []any{len(files), files["person.json"], files["your-data.html"]}, nil)
	return view
}

// Two banks verify the same person. One has a finding against them, and the other against a stranger.
func TestTwinsWithAndWithoutAFinding(t *testing.T) {
	for name, story := range findingStories() {
		t.Run(name, func(t *testing.T) {
			var waiting, rejected [2]map[string]string
			var certificates [2]string
			for i, suspect := range []banktest.Person{rafael, emeka} {
				b := banktest.New(t)
				story(b, suspect)
				s := b.OpenCase("K-1", emeka)
				b.Cluster.Advance(10 * time.Minute) // an urgent case is now overdue
				waiting[i] = outsideView(t, b, s)

				b.Reject(b.Officer, s, "not_established")
				if b.State(s) == state.InReview {
					b.Reject(b.SecondOfficer, s, "not_established")
				}
				rejected[i] = outsideView(t, b, s)

				require.NoError(t, b.Erase(s), "erasing the customer")
				c, err := b.Subjects.Certificate(t.Context(), b.Officer, s.Subject)
				require.NoError(t, err, "issuing the certificate")
				c.Log, c.Size = "", 0 // they describe the bank's log
				certificates[i] = incidental.ReplaceAllString(c.Text(), "")
			}
			for part := range waiting[0] {
				assert.Equal(t, waiting[0][part], waiting[1][part], "the %s during the review", part)
				assert.Equal(t, rejected[0][part], rejected[1][part], "the %s after the rejection", part)
			}
			assert.Equal(t, certificates[0], certificates[1], "the erasure certificate")
		})
	}
}

func TestFilesOfAFindingAreInternalByDefault(t *testing.T) {
	for name, story := range findingStories() {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			isInternal := func(s *session.Session, disclose bool) bool {
				info := customers.AttachmentInfo{Name: "report", Disclose: disclose}
				a, err := b.Subjects.Attach(t.Context(), b.Officer, s.Id, info, strings.NewReader("%PDF-1.7\n"))
				require.NoError(t, err, "attaching a file")
				return a.Internal
			}
			story(b, emeka)
			s := b.Onboard("K-1", emeka)
			assert.True(t, isInternal(s, false), "a file of the case with a finding")
			assert.NotContains(t, b.DataCopy(s)["person.json"], "attachment", "the data copy")
			assert.False(t, isInternal(s, true), "a file that staff disclose")
			assert.False(t, isInternal(b.OpenCase("K-2", rafael), false), "a file of an ordinary case")
		})
	}
}

func TestOperatorReadsTheRectifiedIdentity(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, "Emeka Zoltowskaya", emeka.Birth)

	result, err := b.Sessions.Result(t.Context(), b.Operator, s.Id)
	require.NoError(t, err, "reading the result")
	assert.Contains(t, string(result), `"identity":{"name":"Emeka Zoltowskaya","birth_date":"1974-08-12","document_number":"X1"}`, "the result")
	labels, err := b.Subjects.Labels(t.Context(), b.Operator, "session", s.Id)
	require.NoError(t, err, "reading the label")
	assert.Equal(t, "Emeka Zoltowskaya", labels[s.Id].Name, "the name on the teller's pages")
}
