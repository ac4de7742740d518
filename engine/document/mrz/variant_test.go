package mrz_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/mrz"
)

func parse(t *testing.T, want mrz.Format, lines ...string) mrz.Fields {
	t.Helper()
	if got, err := mrz.Detect(lines); want != mrz.IDL && got != want {
		t.Fatalf("%q is detected as %q, %v, want %s", lines, got, err, want)
	}
	f, err := mrz.Parse(want, lines, today)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestUnexpectedCharacters(t *testing.T) {
	const first, second, third = "I<UTOD231458907<<<<<<<<<<<<<<<", "7408122F1204159UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"
	for name, c := range map[string]struct {
		lines   []string
		trusted bool
	}{
		"the issuer's own code": {[]string{"RP" + first[2:], second, third}, true},
		"the issuer's own sex":  {[]string{first, strings.Replace(second, "F", "H", 1), third}, true},
		"a digit for the sex":   {[]string{first, strings.Replace(second, "F", "0", 1), third}, false},
		"a digit in the name":   {[]string{first, second, strings.Replace(third, "K", "3", 1)}, false},
	} {
		parse(t, mrz.TD1, c.lines...)
		r := mrz.Evaluate(mrz.TD1, c.lines, certain(c.lines, nil), 0, nil)
		assert.True(t, r.Valid, "%s: Valid", name)
		assert.Equal(t, 1, r.Unexpected, "%s: Unexpected", name)
		assert.Equal(t, c.trusted, r.Trusted, "%s: Trusted", name)
	}
}

// A fold across the bowl of a passport's P leaves a clear F, which is no code of the issuer's own.
func TestDamagedLetterIsNotTrusted(t *testing.T) {
	const first, second = "<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"
	for _, c := range []struct {
		code, sex string
		trusted   bool
	}{{"P", "F", true}, {"D", "F", true}, {"F", "F", false}, {"P", "P", false}} {
		lines := []string{c.code + first, strings.Replace(second, "F", c.sex, 1)}
		if r := mrz.Evaluate(mrz.TD3, lines, certain(lines, nil), 0, nil); !r.Valid || r.Trusted != c.trusted {
			t.Errorf("code %s, sex %s: %+v", c.code, c.sex, r)
		}
	}
}

func TestSex(t *testing.T) {
	const voter, mexican, other = "IDMEX1234567897<<0747116375842", "I<MEX1234567897<<<<<<<<<<<<<<<", "I<UTO1234567897<<<<<<<<<<<<<<<"
	for _, c := range [][3]string{{voter, "H", "M"}, {voter, "M", "F"}, {mexican, "M", "M"}, {mexican, "H", "M"}, {other, "H", ""}, {other, "<", ""}} {
		if f := parse(t, mrz.TD1, c[0], "7408122"+c[1]+"1204159MEX<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"); f.Sex != c[2] {
			t.Errorf("%s with %s: sex %q, want %q", c[0], c[1], f.Sex, c[2])
		}
	}
}

func TestRussianInternalPassport(t *testing.T) {
	lines := []string{"PNRUSWERBA32VA<<7LI8<IL9INI3NA<<<<<<<<<<<<<<", "4511234569RUS8504124F<<<<<<<2120507770001<86"}
	f := parse(t, mrz.RUIP, lines...)
	assert.Equal(t, "SHCHERBACHEVA", f.Surname, "Surname")
	assert.Equal(t, "IULIIA ILINICHNA", f.GivenNames, "GivenNames")
	assert.Equal(t, "4512123456", f.Number, "Number")
	assert.Equal(t, "2012-05", f.Issued, "Issued")
	assert.True(t, f.Expiry.Absent, "Expiry.Absent")
	assert.True(t, allValid(mrz.RUIP, lines), "allValid")
	// The travel passport has Latin letters already.
	f = parse(t, mrz.TD3, "P<RUSCHEKHOV<<ANTON<<<<<<<<<<<<<<<<<<<<<<<<<", "4511234569RUS8504124M3001019<<<<<<<<<<<<<<00")
	assert.Equal(t, "CHEKHOV", f.Surname, "Surname")
}

func TestFrenchExpiry(t *testing.T) {
	for _, c := range []struct{ what, issued, birth, today, want string }{
		{"extended", "1303", "790314", "2026-11-24", "2028-03"},
		{"issued for fifteen years", "2006", "790314", "2026-11-24", "2035-06"},
		{"in its last month", "1111", "790314", "2026-11-30", "2026-11"},
		{"perhaps issued after the month in its number", "1108", "790314", "2026-11-24", ""},
		{"expired in spite of the extension", "1001", "790314", "2026-11-24", "2025-01"},
		{"older than the extension", "0201", "790314", "2026-11-24", "2012-01"},
		{"a minor's", "1803", "020101", "2026-11-24", "2028-03"},
		{"a minor's, expired", "1403", "000101", "2026-11-24", "2024-03"},
		{"of age in the month of issue", "1403", "960315", "2026-11-24", ""},
		{"a child's or a centenarian's", "1403", "100101", "2026-11-24", ""},
		{"born in the earlier century", "1403", "250101", "2026-11-24", "2029-03"},
		{"after the last issue", "2403", "790314", "2026-11-24", ""},
	} {
		day, _ := time.Parse(time.DateOnly, c.today)
		f, err := mrz.Parse(mrz.FRID, []string{"IDFRADUMOULIN<<<<<<<<<<<<<<<<<751012", c.issued + "751012348CLAIRE<<MARIE<" + c.birth + "4F0"}, day)
		if e := f.Expiry; err != nil || e.ISO != c.want || e.Derived != (c.want != "") || e.Absent == e.Derived {
			t.Errorf("%s: %+v, %v, want %q", c.what, e, err, c.want)
		}
	}
}

func TestLicenceLine(t *testing.T) {
	for line, want := range map[string][2]string{
		"D1NLD150949621115M2Z6KC47X2W71": {"5094962111", ""},
		"D1FRA13AA000026181231MARTIN<<9": {"13AA00002", "2018-12-31"},
	} {
		f := parse(t, mrz.IDL, line)
		assert.Equal(t, want[0], f.Number, "%s: Number", line)
		assert.Equal(t, want[1], f.Expiry.ISO, "%s: Expiry.ISO", line)
		assert.True(t, allValid(mrz.IDL, []string{line}), "%s: allValid", line)
	}
}

func TestPaddingIsNoPartOfTheName(t *testing.T) {
	const second = "L898902C36UTO7408122F1204159ZE184226B<<<<<10"
	for name, given := range map[string]string{"LEE<<ANNA<<<?<": "ANNA", "LEE<<ANNA<<?<<": "", "LEE<<ANNA?<<<<": "", "LEE<<ANNA<<<?B": ""} {
		if f := parse(t, mrz.TD3, ("P<UTO" + name + strings.Repeat("<", 44))[:44], second); f.GivenNames != given {
			t.Errorf("%s: given names %q, want %q", name, f.GivenNames, given)
		}
	}
	stray := []string{"P<UTOLEE<<ANNA<<<<RE<<<<<<<<<<<<<<<<<<<<<<<<", second}
	if lines, _ := mrz.Correct(mrz.TD3, stray, certain(stray, map[[2]int]string{{0, 18}: "B", {0, 19}: "F"})); strings.Contains(lines[0], "RE") {
		t.Errorf("unsure letters are kept: %s", lines[0])
	}
	if lines, _ := mrz.Correct(mrz.TD3, stray, certain(stray, nil)); lines[0] != stray[0] {
		t.Errorf("clear letters are dropped: %s", lines[0])
	}
}

func FuzzLicenceLine(f *testing.F) {
	f.Add("D1FRA13AA000026181231MARTIN<<9")
	f.Fuzz(func(t *testing.T, line string) {
		if got, err := mrz.Parse(mrz.IDL, []string{line}, today); err == nil && strings.ContainsRune(got.Number, mrz.Unread) {
			t.Errorf("%q has the number %q", line, got.Number)
		}
	})
}
