package list

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// readEU merges the rows of each entity. A row holds a name, address, birth date, document or citizenship.
// The CSV does not mark weak or primary names.
func readEU(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = EU
	const generated = "filegenerationdate" // the same in every row, but changes daily
	return g.readRows(ctx, f, func(t *table.Reader) error {
		e, fresh, err := g.getOrAddEntry(t.Get("entity_logicalid"))
		if err != nil {
			return err
		}
		if fresh {
			if g.list.Published.IsZero() {
				g.list.Published, _ = time.Parse("02/01/2006", t.Get(generated))
			}
			e.Kind = Organisation
			if kind := strings.ToLower(t.Get("entity_subjecttype") + " " + t.Get("entity_subjecttype_classificationcode")); strings.HasPrefix(kind, "p") ||
				strings.HasSuffix(kind, " p") {
				e.Kind = Person
			}
			e.addRemark(t.Get("entity_eu_referencenumber"))
			g.addProse(e, removeBreaks(t.Get("entity_remark")))
		}
		e.Sum = t.HashRow(e.Sum, generated)
		e.addName(removeBreaks(t.Get("namealias_wholename")), false)
		parts := t.Get("namealias_firstname") + " " + t.Get("namealias_middlename") + " " + t.Get("namealias_lastname")
		g.addExtraName(e, removeBreaks(cmp.Or(t.Get("namealias_wholename"), parts)), false)
		g.addExtraName(e, removeBreaks(t.Get("identification_nameondocument")), false)
		e.preferLatinName()
		e.addRemark(removeBreaks(t.Get("namealias_function")))
		e.addProgram(t.Get("entity_regulation_programme"))
		g.addCountry(e, t.Get("citizenship_countryiso2code"))
		e.addDocument(t.Get("identification_typedescription"), removeBreaks(t.Get("identification_number")),
			g.countries.Alpha2(t.Get("identification_countryiso2code")))
		g.addExtraNumber(e, t.Get("identification_typedescription"), removeBreaks(t.Get("identification_latinnumber")))
		b := euBirth{
			Date:     t.Get("birthdate_birthdate"),
			Year:     t.Get("birthdate_year"),
			Month:    t.Get("birthdate_month"),
			Day:      t.Get("birthdate_day"),
			From:     t.Get("birthdate_yearrangefrom"),
			To:       t.Get("birthdate_yearrangeto"),
			Circa:    t.Get("birthdate_circa"),
			Calendar: t.Get("birthdate_calendartype"),
		}
		if d, ok := b.date(); ok {
			e.addBirth(d)
		} else if said := b.Date + b.Year + b.From; said != "" {
			g.skipDate(t.WithLine(errBirth).Error(), said+" "+b.Calendar)
		}
		return nil
	}, "Entity_LogicalId", "Entity_SubjectType", "NameAlias_WholeName", "BirthDate_BirthDate", "BirthDate_Year",
		"Citizenship_CountryIso2Code", "Identification_Number")
}

// removeBreaks replaces the EU's escaped line breaks, a backslash and an n, with spaces.
func removeBreaks(text string) string { return strings.ReplaceAll(text, `\n`, " ") }

// euBirth is a date of birth, in the columns of the CSV or the attributes of the XML.
type euBirth struct {
	Date     string `xml:"birthdate,attr"`
	Year     string `xml:"year,attr"`
	Month    string `xml:"monthOfYear,attr"`
	Day      string `xml:"dayOfMonth,attr"`
	From     string `xml:"yearRangeFrom,attr"`
	To       string `xml:"yearRangeTo,attr"`
	Circa    string `xml:"circa,attr"`
	Calendar string `xml:"calendarType,attr"`
}

func (b *euBirth) date() (Date, bool) {
	if c := b.Calendar; c != "" && !strings.EqualFold(c, "gregorian") {
		return Date{}, false
	}
	circa := strings.ToLower(b.Circa)
	about := circa == "yes" || circa == "true"
	from, err := strconv.Atoi(b.From)
	to, unknown := strconv.Atoi(b.To)
	if err == nil && unknown == nil && from <= to {
		if _, ok := party.NewDate(from, 0, 0); ok {
			return yearRange(from, to, about), true
		}
	}
	d, ok := party.ParseDate(b.Date)
	if !ok { // spreadsheets reformat the date, but not its separate parts
		year, _ := strconv.Atoi(b.Year)
		month, _ := strconv.Atoi(b.Month)
		day, _ := strconv.Atoi(b.Day)
		if d, ok = party.NewDate(year, month, day); !ok {
			d, ok = party.NewDate(year, 0, 0)
		}
	}
	d.About = ok && about
	return d, ok
}
