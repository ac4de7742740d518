package customerfile_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/text/encoding/unicode"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
)

func readCustomers(t testing.TB, text string) (string, error) {
	file, err := customerfile.Read(t.Context(), "c.csv", []byte(text), customerfile.Options{}, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		return "", err
	}
	var rows []string
	for _, c := range file.Customers {
		rows = append(rows, fmt.Sprintf("%d/%s/%s/%s/%v", c.Line, c.Reference, c.Kind, strings.Join(c.Names, "+"), c.Births))
	}
	return strings.Join(rows, " "), err
}

func TestCustomersAsPeopleSaveThem(t *testing.T) {
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("Name\tCIF\r\nJürgen Öz\t007\r\n")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"name\nLindt, Annie\n\"Utopia, Ltd.\"": "2///Lindt, Annie/[] 3///Utopia, Ltd./[]",
		"\ufeffName\r\nAnna Berg\r\n":          "2///Anna Berg/[]",
		wide:                                   "2/007//Jürgen Öz/[]",
		"Kunden 2026\n\nNr.;Kundennummer;Vorname;Nachname;Geburtsdatum;Filiale\n1;K-9;Jürgen;Berg;03.04.1970;Ulm\n": "4/K-9//Jürgen Berg/[1970-04-03]",
		"Name,Christian name\nBerg,Anna\n":                                             "2///Anna Berg/[]",
		"Name,Last\nAnna,Berg\n":                                                       "2///Anna Berg/[]",
		"Account number,name\n17,Anna Berg\n":                                          "2/17//Anna Berg/[]",
		"name,dob\nA Berg,01/01/1900\nB Berg,9999-12-31\nC Berg,1901-01-01\n":          "2///A Berg/[] 3///B Berg/[] 4///C Berg/[]",
		"No.,Name\n1,Anna Berg\n":                                                      "2///Anna Berg/[]",
		"id,reference,name\n1,r-1,Anna Berg\n":                                         "2/r-1//Anna Berg/[]",
		"id,name,dob\na,A Berg,03/04/1970\nb,B Berg,04/25/1970\n":                      "2/a//A Berg/[1970-03-04] 3/b//B Berg/[1970-04-25]",
		"first name,last name,company,type\nAnna,Berg,Acme,individual\n,,Acme,company": "2//person/Anna Berg/[] 3//organisation/Acme/[]",
		"name,alias 1,alias 2\nAnna Berg,Ann Hill,Annie Mount\n":                       "2///Anna Berg+Ann Hill+Annie Mount/[]",
	} {
		if got, err := readCustomers(t, text); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestBadCustomersAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "is empty",
		"name\nAnna\nJ\xfcrgen\n":              "line 3: the text is not UTF-8",
		"n\x00a\x00m\x00e\x00\n\x00A\x00":      "line 1: the text has a zero byte",
		"name\n":                               "no customers",
		"Anna Berg\nOtto Berg\n":               "no header",
		"ref,name\n1,Anna\n2,\n":               "line 3: the name is empty",
		"ref,name\n1.23457E+11,Anna\n":         "line 2: the reference",
		"ref,name\n1,Anna\n2,????\n":           "line 3: the name",
		"ref,name\n1,\"Anna\n2,Otto\n":         "line 2",
		"name,dob\nAnna,03/04/1970\n":          "line 2: no date in the file shows",
		"name,dob\nAnna,2070-01-01\n":          "line 2: the birth_date 2070-01-01 is in the future",
		"name,dob\n,\nA,soon\nB\n,1974\nC,\n":  "separator; line 5: the name is empty",
		"CUST_ID;CUST_NAME\n1;Berg, Anna\n":    `the columns are "cust_id", "cust_name"`,
		"name,type\nAnna,pet\n":                "line 2: the type",
		"name,full name\nAnna,Anna\n":          "a second name",
		"name\n" + strings.Repeat("ab ", 200):  "more than 400 characters",
		"PK\x03\x04 and nothing of a workbook": "c.csv",
	} {
		if _, err := readCustomers(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: got %v, want %q", text, err, want)
		}
	}
}

func TestTotalsAreSkipped(t *testing.T) {
	const file, anna = "ref,name,dob,balance\n1,Anna Berg,,5\n", "2/1//Anna Berg/[]"
	for row, want := range map[string]string{
		"Total,,,5":          anna,
		"Total: 1 customers": anna,
		"Summe,1,,5 EUR":     anna,
		",,,5.00":            anna,
		",Total,1,5":         anna,
		",Total,,5":          anna + " 3///Total/[]",
		"2,Total,,5":         anna + " 3/2//Total/[]",
		"Total,Otto Berg,,5": anna + " 3/Total//Otto Berg/[]",
	} {
		got, err := readCustomers(t, file+row)
		assert.NoError(t, err, "reading %q", row)
		assert.Equal(t, want, got, "customers with %q", row)
	}
}

func FuzzReadCustomers(f *testing.F) {
	f.Add("name,ref,dob,nationality\nTotal,1,2,\nAnna Berg,1,,PAN/Atlantis\nSum\n")
	f.Add("name\nAnna Berg\n")
	f.Add("Title\nref;first name;surname;company;type;dob;nationality\n1;Anna;Berg;;person;25.08.1974;SE\n")
	f.Fuzz(func(t *testing.T, text string) {
		if rows, err := readCustomers(t, text); (err == nil && rows == "") || (err != nil && !errors.As(err, new(*table.Error))) {
			t.Errorf("got %q, %v", rows, err)
		}
	})
}
