package list_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
)

const wallet = "0x52a1c3e94b7d60f8a2c4e6b8d0f1a3c5e7092b4d"

func ukFile(column, value string) string {
	return "Unique ID,Name 6,Name 1,Name 2,Name 3,Name 4,Name 5,Name non-latin script,Designation Type,D.O.B,Nationality(/ies),Passport number," +
		column + "\n1,Utopia,,,,,,,Entity,,,," + value + "\n"
}

func euFile(column, value string) string {
	return "Entity_LogicalId;Entity_SubjectType;NameAlias_WholeName;BirthDate_BirthDate;BirthDate_Year;Citizenship_CountryIso2Code;Identification_Number;" +
		column + "\n1;P;Anna;;;;;\n1;P;;;;;;" + value + "\n"
}

func unFile(more string) string {
	return "<CONSOLIDATED_LIST><ENTITY><REFERENCE_NUMBER>1</REFERENCE_NUMBER><FIRST_NAME>Utopia</FIRST_NAME>" + more + "</ENTITY></CONSOLIDATED_LIST>"
}

func ftmLine(schema, properties string) string {
	return fmt.Sprintf(`{"id":%q,"schema":%[1]q,"properties":{%s}}`+"\n", schema, properties)
}

func readExtras(t *testing.T, file string) *list.List {
	t.Helper()
	l, err := list.ReadMapped(t.Context(), nil, &list.Mapping{Extras: true}, text("a", []byte(file)))
	require.NoError(t, err, "reading %s", file)
	return l
}

// filesWithExtras returns files by a name or number in them.
func filesWithExtras() map[string]string {
	company := ftmLine("Company", `"name":["Utopia"]`)
	return map[string]string{
		"ZORVEX":      ftmLine("Company", `"name":["Utopia"],"abbreviation":["ZORVEX"]`),
		"DE123456789": ftmLine("Company", `"name":["Utopia"],"vatCode":["DE123456789"]`),
		"Anna Berg":   ftmLine("Person", `"alias":["Annie"],"firstName":["Anna"],"lastName":["Berg"]`),
		"Otto Berg":   company + ftmLine("Passport", `"holder":["Company"],"givenName":["Otto"],"surname":["Berg"]`),
		"shared1":     company + ftmLine("CryptoWallet", `"holder":["other","Company"],"publicKey":["shared1"]`),
		"7700000001":  ukFile("Business registration number (s)", "OGRN 1027700000001; INN 7700000001"),
		wallet:        ukFile("Other Information", strings.Repeat("Long. ", 1000)+"ETH:"+wallet+"."),
		"Lindt":       euFile("NameAlias_LastName", "Lindt"),
		"Ann Lindt":   euFile("Identification_NameOnDocument", "Ann Lindt"),
		"AB12345":     `<export><sanctionEntity logicalId="1"><nameAlias wholeName="A"/><identification latinNumber="AB12345"/></sanctionEntity></export>`,
		"5342883":     unFile("<COMMENTS1>IMO Number: 5342883.</COMMENTS1>"),
		"Утопия":      unFile("<ENTITY_ALIAS><NOTE>In Russian: Утопия</NOTE></ENTITY_ALIAS>"),
		"9HXY7":       `1,"UTOPIA","vessel","UTO",-0- ,"9HXY7",-0- ,-0- ,-0- ,-0- ,-0- ,-0- ` + "\n",
		"9HXY8":       `{"results":[{"id":"1","type":"Vessel","name":"Utopia","call_sign":"9HXY8"}]}`,
	}
}

func namesAndNumbers(e list.Entry) (all []string) {
	for _, n := range e.Names {
		all = append(all, n.Text)
	}
	for _, d := range e.Documents {
		all = append(all, d.Number)
	}
	return all
}

func TestExtras(t *testing.T) {
	for want, file := range filesWithExtras() {
		stored, imported := entries(t, text("a", []byte(file)))[0], readExtras(t, file).Entries[0]
		assert.Contains(t, namesAndNumbers(imported), want, "a new import")
		assert.NotContains(t, namesAndNumbers(stored), want, "a version of an earlier release")
		assert.NotEqual(t, stored.Sum, imported.Sum, "the hash of the entry that gains %s", want)
	}
}

func TestEntriesWithoutExtrasStayTheSame(t *testing.T) {
	for _, file := range []string{
		ukFile("Other Information", "Date of registration: 12.03.2004. Registration 2004-03-12. Passport ISSUED. Phone number 1234567. Resolution 2368/2017"),
		ftmLine("Person", `"name":["Anna Berg"],"firstName":["Anna"],"wikidataId":["Q12345"],"gender":["female"]`),
	} {
		l := readExtras(t, file)
		assert.Equal(t, entries(t, text("a", []byte(file))), l.Entries, "entries")
		assert.Empty(t, l.Ignored, "ignored data")
	}
}

func TestPartiesWithoutTypeAreUntyped(t *testing.T) {
	for _, file := range []string{ftmLine("LegalEntity", `"name":["Utopia"]`), `{"results":[{"id":"1","name":"Utopia"}]}`} {
		assert.True(t, readExtras(t, file).Entries[0].Untyped, "the entry of %s is untyped", file)
	}
}

func TestIgnoredDataIsCounted(t *testing.T) {
	company := ftmLine("Company", `"name":["Utopia"]`)
	for want, file := range map[string]string{
		`the field "brand"`:                             ftmLine("Company", `"name":["Utopia"],"brand":["Zorvex"]`),
		`the field "wallet address"`:                    ukFile("Wallet address", wallet),
		`the field "BRAND"`:                             unFile("<BRAND>Zorvex</BRAND>"),
		`the field "former_names"`:                      `{"results":[{"id":"1","name":"Utopia","former_names":["Zorvex"],"brand":null}]}`,
		`records of the type "Security"`:                company + ftmLine("Security", `"name":["Bond"]`),
		"parties without a name":                        company + ftmLine("Vessel", `"imoNumber":["9876543"]`),
		"nationalities that are no known country":       unFile("<NATIONALITY><VALUE>Atlantis</VALUE></NATIONALITY>"),
		"documents and wallets without a listed holder": company + ftmLine("CryptoWallet", `"publicKey":["1"]`),
	} {
		assert.Equal(t, []string{want + " (1)"}, readExtras(t, file).Ignored, "ignored data")
	}
}

func FuzzExtras(f *testing.F) {
	for _, file := range filesWithExtras() {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file string) {
		if _, err := list.ReadMapped(t.Context(), nil, &list.Mapping{Extras: true}, text("a", []byte(file))); err != nil {
			assert.ErrorAs(t, err, new(*table.Error), "the error names the file")
		}
	})
}
