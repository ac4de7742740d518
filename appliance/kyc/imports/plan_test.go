package imports

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
)

func planOf(t *testing.T, rows ...string) *Plan {
	t.Helper()
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	content := []byte("reference,name,dob,outcome,onboarded,closed,risk,selfie\n" + strings.Join(rows, "\n") + "\n")
	file, err := customerfile.Read(t.Context(), "c.csv", content, customerfile.Options{History: true}, now)
	require.NoError(t, err, "reading %q", rows)
	read := func(path string) ([]byte, error) {
		if path == "missing" {
			return nil, fs.ErrNotExist
		}
		return []byte("\xff\xd8\xff\xe0\x00\x10JFIF\x00" + path), nil
	}
	p, err := NewPlan(t.Context(), content, file, read, now, func(int, int) {})
	require.NoError(t, err, "planning %q", rows)
	return p
}

func TestRowsOfAReferenceMakeOneHistory(t *testing.T) {
	short := func(day time.Time) string { return strings.Replace(day.Format("2006"), "0001", "", 1) }
	for want, rows := range map[string][]string{
		"customer,2021,,high,b":  {"rejected,2020-01-01,,high,a", "approved,2021-01-01,,low,b"},
		"customer,2021,,,":       {"rejected,2022-01-01,,,a", "approved,2021-01-01,,,"},
		"customer,2010,,,a":      {"approved,2010-01-01,2015-01-01,,a", "approved,2021-01-01,,,"},
		"customer,2010,,,b":      {"approved,2010-01-01,,,a", "approved,2021-01-01,,,b"},
		"former,2010,2024,,b":    {"approved,2010-01-01,2024-01-01,,a", "approved,2012-01-01,2015-01-01,,b"},
		"fraud,2010,,,b":         {"approved,2010-01-01,2011-01-01,,a", "fraud,2012-01-01,,,b"},
		"fraud,2010,,,":          {"approved,2010-01-01,2011-01-01,,a", "fraud,2012-01-01,,,"},
		"applicant,2022,,,a":     {"rejected,2020-01-01,,,a", "pending,2022-01-01,,,"},
		"customer,,,medium,same": {"approved,,,low,same", ",,,medium,same"},
	} {
		rows = []string{"1,Anna Berg,1970-01-02," + rows[0], "1,Anna Hill,1970-01-02," + rows[1]}
		p := planOf(t, rows...)
		require.Len(t, p.Customers, 1, "customers of %q; bad rows: %v", rows, p.Bad)
		c, h := p.Customers[0], p.Customers[0].History
		assert.Equal(t, want, strings.Join([]string{StatusOf(c), short(h.Onboarded), short(h.Ended), h.Risk, h.Selfie}, ","), "history of %q", rows)
		assert.ElementsMatch(t, []string{"Anna Berg", "Anna Hill"}, c.Names, "names")
		assert.Equal(t, strings.Count(want, "fraud"), p.Files.Fraud, "frauds among %q", rows)
		slices.Reverse(rows)
		assert.Equal(t, p.Files.Digest, planOf(t, rows...).Files.Digest, "digest of %q in the other order", rows)
	}
}

func TestFraudIsAddedToACustomer(t *testing.T) {
	p := planOf(t, "1,Otto Hill,1980-03-04,fraud,,,,b", "1,Anna Berg,1970-01-02,approved,,,,a")
	var got []string
	for _, c := range p.Customers {
		got = append(got, StatusOf(c), c.Names[0], c.History.Selfie)
	}
	assert.Equal(t, []string{"customer", "Anna Berg", "a", "fraud", "Otto Hill", "b"}, got, "the leaves; bad rows: %v", p.Bad)
}

func TestABadRejectionStopsNothing(t *testing.T) {
	p := planOf(t, "1,Anna Berg,,rejected,,,,missing", "2,Bo Lind,,fraud,,,,missing")
	require.Len(t, p.Bad, 2, "the bad rows")
	assert.Equal(t, []bool{true, false}, []bool{p.Bad[0].IsOptional, p.Bad[1].IsOptional}, "whether a rejection and a fraud may be skipped")
}

func TestOneBadRowKeepsItsCustomerOut(t *testing.T) {
	for _, bad := range []string{"1,Anna Berg,1970-01-02,7,,,,", "1,Anna Berg,1970-01-02,,,,,missing", "1,Anna Berg", "1,Otto Hill,1980-03-04,rejected,,,,",
		"1,Anna Berg,2030-01-01,,,,,"} {
		p := planOf(t, bad, "2,Bo Lind,,,,,,", "1,Anna Berg,1970-01-02,fraud,,,,")
		require.Len(t, p.Customers, 1, "customers beside %q", bad)
		require.Len(t, p.Bad, 2, "bad rows with %q", bad)
		assert.True(t, p.Bad[0].Fraud && p.Bad[1].Fraud, "both rows must count as fraud with %q", bad)
	}
}

func TestRowsOfPlainCustomersAreThoseOfTheEarlierRelease(t *testing.T) {
	const row = "1,Anna Berg,25.03.1970,approved,2020-01-02,,low,"
	p := planOf(t, row, row)
	require.Len(t, p.Customers, 2, "leaves of a repeated row")
	s, err := p.Submission("", 1)
	require.NoError(t, err)
	const want = `{"reference":"1","names":["Anna Berg"],"births":["1970-03-25"],"risk":"low","onboarded":"2020-01-02T00:00:00Z"}`
	assert.Equal(t, want, string(s.Row), "the leaf")
}

func TestOpenAccountWithAFraudKeepsItsFace(t *testing.T) {
	now, content := time.Unix(2e9, 0), []byte("reference,name,status,fraud,selfie\n1,Anna Berg,active,yes,a\n")
	file, err := customerfile.Read(t.Context(), "c.csv", content, customerfile.Options{History: true}, now)
	require.NoError(t, err, "reading the file")
	groups := splitFraud([]*customerfile.Customer{&file.Customers[0]})
	require.Len(t, groups, 2, "the customer and the fraud")
	assert.Equal(t, customerfile.History{Selfie: "a"}, *groups[0][0].History, "the customer's history")
}
