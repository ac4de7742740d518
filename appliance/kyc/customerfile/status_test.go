package customerfile_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// readOne returns the only row of a file, or its problem.
func readOne(t *testing.T, text string, o customerfile.Options) (*customerfile.Customer, string) {
	t.Helper()
	o.History = true
	f, err := customerfile.Read(t.Context(), "c.csv", []byte(text), o, midnight(2026, 1, 1))
	require.NoError(t, err, "reading %q", text)
	if len(f.Bad) > 0 {
		return nil, f.Bad[0].Problem
	}
	return &f.Customers[0], ""
}

func TestColumnsMakeOneStatus(t *testing.T) {
	const header = "name,outcome,account status,closed on,fraud\nAnna Berg,"
	for row, want := range map[string]string{
		",active,,":                    "customer/",
		"approved,active,9999-12-31,N": "customer/approved",
		"approved,active,31-DEC-99,":   "customer/approved",
		"approved,active,2026-06-30,":  "customer/approved",
		"approved,closed,,":            "former/approved",
		"pending,open,,":               "applicant/review",
		"abandoned,closed,,":           "applicant/review",
		"declined,closed,,":            "rejected/rejected",
		"Fraud,closed,,":               "fraud/rejected",
		"approved,active,,Y":           "fraud/approved",
	} {
		c, problem := readOne(t, header+row, customerfile.Options{})
		require.Empty(t, problem, "problem of %q", row)
		assert.Equal(t, want, cmp.Or(c.History.Status, customerfile.StatusCustomer)+"/"+c.History.Outcome, "status and outcome of %q", row)
	}
	for row, want := range map[string]string{
		"approved,,,":                 `the status "" in the column "account status" is unknown`,
		"approved,frozen,,":           `"frozen"`,
		"X,active,,":                  `the outcome "X"`,
		"approved,active,,maybe":      `the fraud "maybe"`,
		"approved,closed,X,":          "is not a day",
		"rejected,active,,":           "has the status of a customer",
		"approved,active,2020-01-01,": "has the status of a customer",
	} {
		_, problem := readOne(t, header+row, customerfile.Options{})
		assert.Contains(t, problem, want, "problem of %q", row)
	}
}

func TestOneIsNoFlagAmongOtherNumbers(t *testing.T) {
	f, err := readHistory(t, "name,fraud\nAnna Berg,1\nBo Berg,2\n")
	require.NoError(t, err)
	assert.Len(t, f.Bad, 2, "rows whose 1 and 2 may be no and yes")
}

func TestAPilotKeepsRowsWithMistakesThatItDoesNotUse(t *testing.T) {
	_, problem := readOne(t, "name,risk,type,last_review,pep\nAnna Berg,3,R7,soon,2\n", customerfile.Options{Pilot: true})
	assert.Empty(t, problem, "problem of the row")
}

func TestDatesOfArchives(t *testing.T) {
	for _, c := range [][2]string{
		{"04-MAR-21"}, {"04MAR2021:00:00:00"}, {"04-MAR-21 10.15.00.000000 AM"}, {"4. März 2021"}, {"4 de marzo de 2021"}, {"Mar 4, 21"}, {"04.03.21"},
		{"20210304101500"}, {"2021-03-04-10.15.00.000000"}, {"04/03/21", party.DayFirst}, {"3/4/21 9:15", party.MonthFirst},
		{"21-03-04", customerfile.YearFirst},
		{"210304", customerfile.YearFirst}, {"04032021", party.DayFirst}, {"04.03.2021", party.MonthFirst},
	} {
		o := customerfile.Options{Meanings: customerfile.Meanings{Dates: map[string]string{"onboarded": c[1]}}}
		got, problem := readOne(t, "name;onboarded\nAnna Berg;"+c[0], o)
		require.Empty(t, problem, "problem of %q", c)
		assert.Equal(t, "2021-03-04", got.History.Onboarded.Format(time.DateOnly), "day of %q", c)
	}
	got, _ := readOne(t, "name,dob,expiry\nAnna Berg,04-OKT-31,04-OCT-31", customerfile.Options{})
	assert.Equal(t, []int{1931, 2031}, []int{got.Births[0].Year, got.History.Expiry.Year()}, "centuries of the birth and the expiry")
	_, problem := readOne(t, "name,onboarded\nAnna Berg,21-03-04", customerfile.Options{})
	assert.Contains(t, problem, "several orders", "problem of a date whose year may come first")
}

func TestPrefixesLeadIntoTheFolder(t *testing.T) {
	o := customerfile.Options{Meanings: customerfile.Meanings{Paths: map[string]string{`D:\Export\`: ".", `\\host\kyc`: "old"}}}
	for path, want := range map[string]string{`d:\export\a\1.jpg`: "a/1.jpg", `\\host\kyc\1.jpg`: "old/1.jpg"} {
		c, problem := readOne(t, "name,selfie\nAnna Berg,"+path, o)
		require.Empty(t, problem, "problem of %q", path)
		assert.Equal(t, want, c.History.Selfie, "path of %q", path)
	}
	for _, path := range []string{`D:\Export\..\1.jpg`, `D:\Exports\1.jpg`} {
		_, problem := readOne(t, "name,selfie\nAnna Berg,"+path, o)
		assert.Contains(t, problem, "outside the folder", "problem of %q", path)
	}
}

func TestARowIsNotTakenForAnUnknownHeader(t *testing.T) {
	var s customerfile.Survey
	text := "Export\nKD;WER;ART2;STAND\n1;Anna Berg;Person;Active\n2;Acme;Company;Closed\n"
	_, err := customerfile.Read(t.Context(), "c.csv", []byte(text), customerfile.Options{History: true, Survey: &s}, midnight(2026, 1, 1))
	require.ErrorContains(t, err, "no header")
	assert.Equal(t, "kd", s.Columns[0].Header, "the first column")
}

func TestACodePageCanBeNamed(t *testing.T) {
	c, problem := readOne(t, "name\nMicha\xb3 \xa3\xeacki\n", customerfile.Options{Encoding: "Windows-1250"})
	require.Empty(t, problem, "problem of the row")
	assert.Equal(t, []string{"Michał Łęcki"}, c.Names, "names")
}

func TestAnExportsOwnWords(t *testing.T) {
	const text = "ref,name,mark,party_typ,selfie\n1,Anna Berg,C,I,S/D\n2,Bo Lind,S,I,b.jpg\nTotal de registros:,,2,,\n2 rows selected.\n"
	o := customerfile.Options{History: true, Mapping: table.Mapping{Columns: []table.Column{{Header: "mark", Field: "fraud"}}}}
	o.Meanings.Values = map[string]map[string]string{"mark": {"C": customerfile.Perpetrator, "S": customerfile.Yes}, "selfie": {"S/D": customerfile.None}}
	f, err := customerfile.Read(t.Context(), "c.csv", []byte(text), o, time.Unix(2e9, 0))
	require.NoError(t, err, "reading the file")
	require.Len(t, f.Customers, 2, "the customers; bad rows: %v", f.Bad)
	assert.Equal(t, customerfile.History{Status: customerfile.StatusFraud, Perpetrator: true}, *f.Customers[0].History, "a perpetrator without a selfie")
	assert.Equal(t, customerfile.History{Status: customerfile.StatusFraud, Selfie: "b.jpg"}, *f.Customers[1].History, "a suspect")
	assert.Equal(t, []int{4, 5}, f.Totals, "the lines that sum up")
	assert.Empty(t, f.Columns[3].Field, "the field of a party's type")
}
