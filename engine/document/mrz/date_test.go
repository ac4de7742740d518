package mrz_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/mrz"
)

// A possible centenarian is not taken for a child.
func TestUncertainBirths(t *testing.T) {
	for raw, want := range map[string]mrz.Date{
		"250812": {Raw: "250812", ISO: "2025-08-12", Possible: true, Uncertain: true},
		"261124": {Raw: "261124", ISO: "2026-11-24", Possible: true, Uncertain: true}, // today
		"261125": {Raw: "261125", ISO: "1926-11-25", Possible: true},
		"031125": {Raw: "031125", ISO: "2003-11-25", Possible: true, Uncertain: true}, // tomorrow the other would be 123
		"031124": {Raw: "031124", ISO: "2003-11-24", Possible: true},
		"240229": {Raw: "240229", ISO: "2024-02-29", Possible: true, Uncertain: true},
		"25<<<<": {Raw: "25<<<<", ISO: "2025", Possible: true, Uncertain: true},
		"740812": {Raw: "740812", ISO: "1974-08-12", Possible: true},
	} {
		lines, err := mrz.Compose(mrz.TD3, mrz.Fields{DocumentCode: "P", Issuer: "UTO", Surname: "A", Number: "1",
			Nationality: "UTO", Birth: mrz.Date{Raw: raw}, Expiry: mrz.Date{Raw: "300101"}})
		if err != nil {
			t.Fatal(err)
		}
		f, err := mrz.Parse(mrz.TD3, lines, today)
		require.NoError(t, err, raw)
		assert.Equal(t, want, f.Birth, "%s: Birth", raw)
	}
}

func TestCardsWithoutEnd(t *testing.T) {
	for _, c := range []struct {
		format      mrz.Format
		issuer, raw string
		want        mrz.Date
	}{
		{mrz.TD1, "ESP", "990101", mrz.Date{ISO: "9999-01-01", Possible: true, Unlimited: true}},
		{mrz.TD1, "ITA", "990101", mrz.Date{ISO: "9999-01-01", Possible: true, Unlimited: true}},
		{mrz.TD1, "ESP", "991231", mrz.Date{Possible: true, Uncertain: true}},
		{mrz.TD2, "UTO", "990101", mrz.Date{Possible: true, Uncertain: true}},
		{mrz.TD1, "UTO", "999999", mrz.Date{Possible: true, Uncertain: true}},
		{mrz.TD1, "UTO", "990102", mrz.Date{ISO: "1999-01-02", Possible: true}},
		{mrz.TD3, "ESP", "990101", mrz.Date{ISO: "1999-01-01", Possible: true}}, // a passport always expires
		{mrz.TD1, "MDA", "<<<<<<", mrz.Date{Possible: true, Absent: true}},
	} {
		code := map[mrz.Format]string{mrz.TD3: "P"}[c.format]
		if code == "" {
			code = "ID"
		}
		lines, err := mrz.Compose(c.format, mrz.Fields{DocumentCode: code, Issuer: c.issuer, Surname: "A", Number: "1",
			Nationality: c.issuer, Birth: mrz.Date{Raw: "480101"}, Expiry: mrz.Date{Raw: c.raw}})
		if err != nil {
			t.Fatal(err)
		}
		c.want.Raw = c.raw
		f, err := mrz.Parse(c.format, lines, today)
		require.NoError(t, err, "%s %s %s", c.format, c.issuer, c.raw)
		assert.Equal(t, c.want, f.Expiry, "%s %s %s: Expiry", c.format, c.issuer, c.raw)
		if (c.want.Unlimited || c.want.Uncertain || c.want.Absent) && f.Expiry.Before(today) {
			t.Errorf("%s %s %s counts as expired", c.format, c.issuer, c.raw)
		}
	}
}

// A field with an unread character stays empty, and no check digit that covers it is valid.
func TestUnreadCharacters(t *testing.T) {
	const first, second, third = "I<UTOD231458907<<<<<<<<<<<<<<<", "7408122F1204159UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"
	whole, err := mrz.Parse(mrz.TD1, []string{first, second, third}, today)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		line, at int
		without  func(*mrz.Fields)
		broken   string // the check digits that become invalid
	}{
		"code":              {0, 0, func(f *mrz.Fields) { f.DocumentCode = "" }, ""},
		"issuer":            {0, 3, func(f *mrz.Fields) { f.Issuer = "" }, ""},
		"number":            {0, 8, func(f *mrz.Fields) { f.Number = "" }, "number composite"},
		"number's digit":    {0, 14, func(*mrz.Fields) {}, "number composite"},
		"birth":             {1, 1, func(f *mrz.Fields) { f.Birth = mrz.Date{Raw: "7?0812", Possible: true} }, "birth composite"},
		"sex":               {1, 7, func(f *mrz.Fields) { f.Sex = "" }, ""},
		"expiry":            {1, 8, func(f *mrz.Fields) { f.Expiry = mrz.Date{Raw: "?20415", Possible: true} }, "expiry composite"},
		"composite":         {1, 29, func(*mrz.Fields) {}, "composite"},
		"surname":           {2, 3, func(f *mrz.Fields) { f.Surname = "" }, ""},
		"given name":        {2, 11, func(f *mrz.Fields) { f.GivenNames = "" }, ""},
		"end of a surname":  {2, 7, func(f *mrz.Fields) { f.Surname = "" }, ""},
		"between the names": {2, 8, func(f *mrz.Fields) { f.Surname, f.GivenNames = "", "" }, ""},
	} {
		lines := []string{first, second, third}
		lines[c.line] = lines[c.line][:c.at] + string(mrz.Unread) + lines[c.line][c.at+1:]
		want := whole
		c.without(&want)
		if f, err := mrz.Detect(lines); err != nil || f != mrz.TD1 {
			t.Errorf("%s: detected as %q, %v", name, f, err)
		}
		if got, err := mrz.Parse(mrz.TD1, lines, today); err != nil || got != want {
			t.Errorf("%s:\n got %+v, %v\nwant %+v", name, got, err, want)
		}
		for check, holds := range mrz.VerifyCheckDigits(mrz.TD1, lines) {
			if broken := strings.Contains(c.broken, check); holds == broken {
				t.Errorf("%s: check %s holds: %t", name, check, holds)
			}
		}
	}
}

// If the check digit's position is hidden, the number may continue in the optional field, so it is unknown.
func TestUnreadLongNumber(t *testing.T) {
	for digits, want := range map[string]string{"7349": "", "7340": "D23145890"} {
		f, err := mrz.Parse(mrz.TD1, []string{"I<UTOD23145890?" + digits + "<<<<<<<<<<<", "3407127M9507122UTO<<<<<<<<<<<2", "STEVENSON<<PETER<JOHN<<<<<<<<<"},
			today)
		if err != nil || f.Number != want {
			t.Errorf("%s: number %q, %v", digits, f.Number, err)
		}
	}
}

// Only its first five characters identify a 2×36 card as the French one.
func TestFrenchCardsAndOthers(t *testing.T) {
	for first, want := range map[string]mrz.Format{"IDFRA": mrz.FRID, "IDFR?": mrz.FRID, "IDUTO": mrz.TD2, "I<FRA": mrz.TD2, "ACFRA": mrz.TD2} {
		lines := []string{first + "BERTHIER" + strings.Repeat("<", 23), "8806923102858CORINNE<<<<<<<6512068F6"}
		f, err := mrz.Detect(lines)
		require.NoError(t, err, first)
		assert.Equal(t, want, f, "%s: Detect", first)
	}
}

func TestCountryCodes(t *testing.T) {
	for _, code := range strings.Fields(
		"D<< XXK XKX RKS EUE UNO UNA UNK XOM XXA XXB XXC XXX XPO XES XMP XCE XCO XEC XDC XIM XCT XBA XCC IAO GBD GBN GBO GBP GBS") {
		if !mrz.IsKnownCountry(code) {
			t.Errorf("%s is not known", code)
		}
	}
	for _, code := range []string{"", "DDD", "XXZ", "<<<", "UT?"} {
		if mrz.IsKnownCountry(code) {
			t.Errorf("%q is known", code)
		}
	}
}
