package list_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/screening/list"
)

// Habits of the publishers that their descriptions do not mention. The forms are those of their
// files: the EU's of 28 October 2022, OFSI's of 14 November 2022, and those of 'make eval-screening'.
func TestAsPublished(t *testing.T) {
	const (
		eu = "Entity_LogicalId;Entity_SubjectType;Entity_Remark;NameAlias_WholeName;BirthDate_BirthDate;BirthDate_Year;BirthDate_Circa;" +
			"Citizenship_CountryIso2Code;Identification_Number\n"
		uk = "Name 6,Name 1,Name 2,Name 3,Name 4,Name 5,Name Non-Latin Script,DOB,Nationality,Passport Number,Group Type,Alias Type,Alias Quality,Group ID\n"
	)
	sdn := func(remarks string) string {
		return `1,"ERIKSSON, Anna","individual","UTO",-0- ,-0- ,-0- ,-0- ,-0- ,-0- ,-0- ,"` + remarks + `."` + "\r\n"
	}
	names := func(e list.Entry) any { return e.Names }
	births := func(e list.Entry) any { return e.Births }
	documents := func(e list.Entry) any { return e.Documents }
	for _, c := range []struct {
		name, file string
		part       func(list.Entry) any
		want       string
	}{
		{"circa is YES", eu + "1;P;;Anna;;1957;YES;;\n1;P;;;;1960;NO;;\n", births, "[about 1957 1960]"},
		{"any script comes first", eu + "1;P;;Анна;;;;;\n1;P;;Anna;;;;;\n1;P;;Annie;;;;;\n", names, "[{Anna false} {Анна false} {Annie false}]"},
		{"a line break in two letters", eu + `1;P;(one)\n(two);Anna;;;;;` + "\n", func(e list.Entry) any { return e.Remarks }, "(one) (two)"},
		{"aliases come first",
			uk + "1-P,,,,,,Один,,,,Individual,AKA,Low quality,1\nERIKSON,Anna,,,,,,,,,Individual,Primary name variation,,1\nERIKSSON,Anna,,,,,,,,," +
				"Individual,Primary name,,1\n",
			names, "[{Anna ERIKSSON false} {1-P true} {Один true} {Anna ERIKSON false}]"},
		{"an apostrophe before a date", uk + "ERIKSSON,,,,,,,'00/00/1975,,,Individual,Primary name,,1\n", births, "[1975]"},
		{"na is not Namibia", "<CONSOLIDATED_LIST><INDIVIDUALS><INDIVIDUAL><REFERENCE_NUMBER>1</REFERENCE_NUMBER><FIRST_NAME>Anna</FIRST_NAME>" +
			"<NATIONALITY><VALUE>na</VALUE></NATIONALITY></INDIVIDUAL></INDIVIDUALS></CONSOLIDATED_LIST>",
			func(e list.Entry) any { return e.Nationalities }, "[]"},
		{"a series before the number", sdn("Passport RL 1234567 (Lebanon) expires 28 Aug 2020; alt. Passport TR-J 123456 issued 10 Sep 1997"),
			documents, "[Passport RL 1234567 (LB) Passport TR-J 123456]"},
		{"brackets in the number", sdn("Passport C123456(0) (Panama); National ID No. 12/ABC(N)012345 (Burma)"), documents,
			"[Passport C123456(0) (PA) National ID No. 12/ABC(N)012345 (MM)]"},
		{"other documents", sdn("Passport Booklet: A1234567; Personal ID Card 12345678; N.I.E. X-1234567-B (Spain)"),
			documents, "[Passport Booklet A1234567 Personal ID Card 12345678 N.I.E. X-1234567-B (ES)]"},
		{"wallets", sdn("Digital Currency Address - XBT 1Q2TWHE3GMdB6BZKafqwxXtWAWgFt5Jvm3; alt. Digital Currency Address - ETH 0x00aa00bb00cc00dd00ee00ff"),
			documents, "[Digital Currency Address - XBT 1Q2TWHE3GMdB6BZKafqwxXtWAWgFt5Jvm3 Digital Currency Address - ETH 0x00aa00bb00cc00dd00ee00ff]"},
		{"no documents", sdn("Passport issued 21 Jun 1992 in Amman; Phone Number 12345678; Linked To: UTOPIA S.A.S. 20000"), documents, "[]"},
	} {
		if all := entries(t, text(c.name, []byte(c.file))); len(all) != 1 || fmt.Sprint(c.part(all[0])) != c.want {
			t.Errorf("%s: %+v; want %s", c.name, all, c.want)
		}
	}
}

// The details that release 0.3.0 left out are read.
func TestOFACAndUNDetails(t *testing.T) {
	changed := func(name string, oldNew ...string) list.Entry {
		return entries(t, text(name, []byte(strings.NewReplacer(oldNew...).Replace(string(sample(t, name))))))[0]
	}
	code := list.Document{Kind: "SWIFT/BIC", Number: "UTOPUTZZ"}
	if e := changed("sdn.csv", "POB Zenith", "alt. SWIFT/BIC UTOPUTZZ"); !slices.Contains(e.Documents, code) {
		t.Errorf("CSV: %v", e.Documents)
	}
	const place = `<VersionLocation LocationID="51" />`
	if e := changed("advanced.xml", "Place of Birth", "SWIFT/BIC", place, "<VersionDetail>UTOPUTZZ</VersionDetail>"); !slices.Contains(e.Documents, code) {
		t.Errorf("XML: %v", e.Documents)
	}
	e := changed("advanced.xml", `<Profile ID="101"`, `<Comment>Minister</Comment><Profile ID="101"`, place, "<VersionDetail>Zenith</VersionDetail>")
	if e.Remarks != "Minister; Place of Birth: Zenith" {
		t.Errorf("remarks: %q", e.Remarks)
	}
	e = entries(t, text("un.xml", []byte(`<CONSOLIDATED_LIST><INDIVIDUAL><REFERENCE_NUMBER>1</REFERENCE_NUMBER><FIRST_NAME>Anna</FIRST_NAME>`+
		`<INDIVIDUAL_DATE_OF_BIRTH><YEAR>1955-1958</YEAR></INDIVIDUAL_DATE_OF_BIRTH></INDIVIDUAL></CONSOLIDATED_LIST>`)))[0]
	if !slices.Equal(e.Births, []list.Date{{Year: 1955, Until: 1958}}) {
		t.Errorf("births: %v", e.Births)
	}
}
