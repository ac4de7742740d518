package customerfile_test

import (
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
)

func midnight(year int, month time.Month, day int) time.Time {
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

func readHistory(t testing.TB, text string, groupBy ...string) (*customerfile.File, error) {
	return customerfile.Read(t.Context(), "c.csv", []byte(text), customerfile.Options{History: true, Unique: true, GroupBy: groupBy}, midnight(2026, 1, 1))
}

const historyFile = `Name;Document (front);Document (back);Photo file;Customer since;Decision;Risk rating;Last review;Expiry date;Branch
Anna Berg;.\pictures\a.jpg;n/a;pictures/b.jpg;03/04/2021 9:15 AM;Accepted;High risk;44927.5;04/25/2024;Ulm
Total;;;;;;;;;1
`

func TestHistoryIsReadAsPeopleSaveIt(t *testing.T) {
	f, err := readHistory(t, historyFile, "BRANCH")
	require.NoError(t, err)
	assert.Equal(t, &customerfile.History{
		Front:      "pictures/a.jpg",
		Selfie:     "pictures/b.jpg",
		Onboarded:  midnight(2021, 3, 4),
		LastReview: midnight(2023, 1, 1),
		Expiry:     midnight(2024, 4, 25),
		Outcome:    customerfile.Approved,
		Risk:       "high",
		Groups:     []string{"Ulm"},
	}, f.Customers[0].History)
	assert.Equal(t, []int{3}, f.Totals, "the total row")

	f, err = customerfile.Read(t.Context(), "c.csv", []byte("name,risk\nAnna Berg,7\n"), customerfile.Options{}, midnight(2026, 1, 1))
	require.NoError(t, err)
	assert.Nil(t, f.Customers[0].History, "the history without the option")
	assert.Empty(t, f.Columns[1].Field, "the column risk without the option")
}

func TestBadRowsAreAllListedAndLeftOut(t *testing.T) {
	const good = "ref,name,dob,photo,onboarded,risk,outcome\n1,Anna Berg,,a.jpg,2020-01-01T23:30:00-05:00,,\n"
	for row, want := range map[string]string{
		`2,Bo Berg,,a/../../b.jpg,,,`: "outside the folder",
		`2,Bo Berg,,C:\b.jpg,,,`:      "outside the folder",
		`2,Bo Berg,,\\host\b.jpg,,,`:  "outside the folder",
		`2,Bo Berg,,,2026-01-03,,`:    "in the future",
		`2,Bo Berg,2031-01-01,,,,`:    "in the future",
		`2,Bo Berg,,,2020,3,`:         "25.08.2021; the risk",
		`2,Bo Berg,,,,,0`:             "is unknown",
		`2,Bo Berg`:                   "has 2 fields",
		`2,,,b.jpg,,,`:                "name is empty",
	} {
		f, err := readHistory(t, good+strings.Repeat(row+"\n", 1001))
		require.NoError(t, err, row)
		assert.Len(t, f.Customers, 1, row)
		require.Len(t, f.Bad, 1001, row)
		assert.Equal(t, 3, f.Bad[0].Line, row)
		assert.Contains(t, f.Bad[0].Problem, want, row)
	}
}

func TestHistoryRefusesProblemsOfTheWholeFile(t *testing.T) {
	_, err := readHistory(t, "name,onboarded\nAnna Berg,03/04/2021\n")
	assert.ErrorContains(t, err, "the day or the month first")
	_, err = readHistory(t, historyFile, "region")
	assert.ErrorContains(t, err, `no column "region"`)
}

func FuzzReadHistory(f *testing.F) {
	f.Add(historyFile)
	f.Fuzz(func(t *testing.T, text string) {
		file, err := readHistory(t, text)
		if err != nil {
			return
		}
		for _, c := range file.Customers {
			assert.True(t, c.History.Front == "" || fs.ValidPath(c.History.Front), "%q must stay in the folder", c.History.Front)
		}
	})
}
