package list_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
)

func readMapped(t testing.TB, content, columns string) (*list.List, error) {
	mapped, err := table.ParseColumns(columns, list.OwnFields())
	if err != nil {
		return nil, err
	}
	l, err := list.ReadMapped(t.Context(), nil, &list.Mapping{Mapping: table.Mapping{Columns: mapped}}, text("a", []byte(content)))
	if err == nil {
		err = l.Check(importDay())
	}
	return l, err
}

// However the bank's file is headed, it gives the same entry with the same id and hash.
func TestMapped(t *testing.T) {
	const row = "Jürgen Müller,1974-08-12,Spanish,Fraud\n"
	want, err := readMapped(t, "name,birth_date,nationalities,reason\nJürgen Müller,1974-08-12,ES,Fraud\n", "")
	require.NoError(t, err)
	require.Equal(t, "Reason: Fraud", want.Entries[0].Remarks, "want.Entries[0].Remarks")
	require.True(t, want.Mapped, "want.Mapped")
	for content, columns := range map[string]string{
		"Name,Date of birth,Nationality,Comment\n" + row:                    "",
		"Watch list\nLFD,NM,DT,NAT,WHY\n1," + row:                           "NM=name&dt=birth_date&nat=nationalities&why=reason",
		"Geprüft;Geb;Land;Grund\nJürgen Müller;12.08.1974;spanisch;Fraud\n": "gepr%C3%BCft=name&geb=birth_date&land=nationalities",
		"No,Name,DOB,Nationality,Remarks\n7," + row + "8," + row:            "no=",
		workbookOf(t, "", "<row>"+textCells("NM", "DOB", "NAT", "Notes")+"</row><row>"+textCells("Jürgen Müller", "1974-08-12", "Spanish", "Fraud")+
			"</row>"): "nm=name&nat=nationalities",
	} {
		got, err := readMapped(t, content, columns)
		require.NoError(t, err, "%.60q", content)
		assert.True(t, equal(got.Entries, want.Entries), "%.60q: equal: %+v", content, got)
	}
}

func TestDerivedIDs(t *testing.T) {
	before, err := readMapped(t, "Name\nLindt, Anna\n", "")
	if err != nil {
		t.Fatal(err)
	}
	after, err := readMapped(t, "Name,DOB,Reason\nAnna Lindt,1990,\nANNA LINDT,,Fraud\nAnna Lindt,,A namesake\n", "")
	if err != nil || len(after.Entries) != 3 || after.Entries[1].ID != before.Entries[0].ID {
		t.Errorf("%+v, then %+v, %v", before, after, err)
	}
}

func TestMappedRefused(t *testing.T) {
	for _, c := range []struct{ content, columns, says string }{
		{"CUST_ID,CUST_NAME\n1,Anna Berg\n", "", `the columns are "cust_id", "cust_name"`},
		{workbookOf(t, "", "<row>"+textCells("Title")+"</row><row>"+textCells("A", "B")+"</row>"), "", `the columns are "a", "b"`},
		{"a,b\nx,y\n", "a=name&c=id", `no column "c"`},
		{"a,b\nx,y\n", "a=name&b=name", "a second name"},
		{"a,b\nx,y\n", "a=age", "the fields are"},
		{"name,dob\nA,soon\nB,1974,y\nC,2999\n,1974\n", "", "line 3: the row has 3 fields"},
		{"name,dob\nA,soon\nB,1974,y\nC,2999\n,1974\n", "", "check its century; line 5: the name is empty"},
		{"name,dob\nA,soon\n\"B,\n", "", "between several; line 3"},
		{"name,dob\n" + strings.Repeat(",1974\n", 5000), "", "and 4990 more"},
	} {
		if _, err := readMapped(t, c.content, c.columns); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%.60q: %v; want %q", c.content, err, c.says)
		}
	}
}

// What is accepted keeps its entries when it is written as a Table, and without its Mapping unless it is Mapped.
func FuzzMapped(f *testing.F) {
	f.Add("Vorname;Name;Alias 1;AKA;DOB;Nationality;Reason;Comment\nJ;Müller;a b;\"c\nd\";8/25/1974;Russian/ESP;x;y\n", "")
	f.Add("A,B\n1,Utopia Ltd\n", "b=name")
	f.Add(string(sample(f, "own.csv")), "")
	f.Fuzz(func(t *testing.T, content, columns string) {
		l, err := readMapped(t, content, columns)
		if err != nil || l.Format != list.Own {
			return
		}
		m := &list.Mapping{}
		m.Columns, _ = table.ParseColumns(columns, list.OwnFields())
		if !l.Mapped {
			m = nil
		}
		table, err := list.ReadTable(t.Context(), m, text("a", []byte(content)))
		if err != nil {
			t.Fatal(err)
		}
		if again, err := readMapped(t, string(table.CSV()), ""); err != nil || !equal(again.Entries, l.Entries) {
			t.Errorf("%+v, then %+v, %v", l.Entries, again, err)
		}
	})
}
