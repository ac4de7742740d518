package list

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"
)

// readEU merges the rows of each entity. A row holds a name, address, birth date, document or citizenship.
// The CSV does not mark weak or primary names.
func readEU(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = EU
	const generated = "filegenerationdate" // the same in every row, but changes daily
	return g.readRows(ctx, f, func(t *csvTable) error {
		e, fresh, err := g.getOrAddEntry(t.get("entity_logicalid"))
		if err != nil {
			return err
		}
		if fresh {
			if g.list.Published.IsZero() {
				g.list.Published, _ = time.Parse("02/01/2006", t.get(generated))
			}
			e.Kind = Organisation
			if kind := strings.ToLower(t.get("entity_subjecttype") + " " + t.get("entity_subjecttype_classificationcode")); strings.HasPrefix(kind, "p") ||
				strings.HasSuffix(kind, " p") {
				e.Kind = Person
			}
			e.addRemark(t.get("entity_eu_referencenumber"))
			g.addProse(e, removeBreaks(t.get("entity_remark")))
		}
		e.Sum = t.hashRow(e.Sum, generated)
		e.addName(removeBreaks(t.get("namealias_wholename")), false)
		parts := t.get("namealias_firstname") + " " + t.get("namealias_middlename") + " " + t.get("namealias_lastname")
		g.addExtraName(e, removeBreaks(cmp.Or(t.get("namealias_wholename"), parts)), false)
		g.addExtraName(e, removeBreaks(t.get("identification_nameondocument")), false)
		e.preferLatinName()
		e.addRemark(removeBreaks(t.get("namealias_function")))
		e.addProgram(t.get("entity_regulation_programme"))
		g.addCountry(e, t.get("citizenship_countryiso2code"))
		e.addDocument(t.get("identification_typedescription"), removeBreaks(t.get("identification_number")),
			g.countries.Alpha2(t.get("identification_countryiso2code")))
		g.addExtraNumber(e, t.get("identification_typedescription"), removeBreaks(t.get("identification_latinnumber")))
		b := euBirth{Date: t.get("birthdate_birthdate"), Year: t.get("birthdate_year"), Month: t.get("birthdate_month"), Day: t.get("birthdate_day"),
			From: t.get("birthdate_yearrangefrom"), To: t.get("birthdate_yearrangeto"), Circa: t.get("birthdate_circa"),
			Calendar: t.get("birthdate_calendartype")}
		if d, ok := b.date(); ok {
			e.addBirth(d)
		} else if said := b.Date + b.Year + b.From; said != "" {
			g.skipDate(t.withLine(errBirth).Error(), said+" "+b.Calendar)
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
		if _, ok := newDate(from, 0, 0); ok {
			return yearRange(from, to, about), true
		}
	}
	d, ok := parseISODate(b.Date)
	if !ok { // spreadsheets reformat the date, but not its separate parts
		year, _ := strconv.Atoi(b.Year)
		month, _ := strconv.Atoi(b.Month)
		day, _ := strconv.Atoi(b.Day)
		if d, ok = newDate(year, month, day); !ok {
			d, ok = newDate(year, 0, 0)
		}
	}
	d.About = ok && about
	return d, ok
}
