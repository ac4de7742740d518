package list

import (
	"context"
	"encoding/xml"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// unEntry is an INDIVIDUAL or an ENTITY.
type unEntry struct {
	Raw         []byte    `xml:",innerxml"`
	ID          string    `xml:"REFERENCE_NUMBER"`
	First       string    `xml:"FIRST_NAME"`
	Second      string    `xml:"SECOND_NAME"`
	Third       string    `xml:"THIRD_NAME"`
	Fourth      string    `xml:"FOURTH_NAME"`
	Original    string    `xml:"NAME_ORIGINAL_SCRIPT"`
	Program     string    `xml:"UN_LIST_TYPE"`
	Comments    string    `xml:"COMMENTS1"`
	Posts       []string  `xml:"DESIGNATION>VALUE"`
	Nationality []string  `xml:"NATIONALITY>VALUE"`
	Aliases     []unAlias `xml:"INDIVIDUAL_ALIAS"`
	Others      []unAlias `xml:"ENTITY_ALIAS"`
	Births      []unBirth `xml:"INDIVIDUAL_DATE_OF_BIRTH"`
	Documents   []struct {
		Type    string `xml:"TYPE_OF_DOCUMENT"`
		More    string `xml:"TYPE_OF_DOCUMENT2"`
		Number  string `xml:"NUMBER"`
		Country string `xml:"ISSUING_COUNTRY"`
		Place   string `xml:"COUNTRY_OF_ISSUE"`
		Note    string `xml:"NOTE"`
	} `xml:"INDIVIDUAL_DOCUMENT"`
}

type unAlias struct {
	Quality string `xml:"QUALITY"`
	Name    string `xml:"ALIAS_NAME"`
	Birth   string `xml:"DATE_OF_BIRTH"`
	Note    string `xml:"NOTE"`
}

type unBirth struct {
	Type string `xml:"TYPE_OF_DATE"`
	Date string `xml:"DATE"`
	Year string `xml:"YEAR"`
	From string `xml:"FROM_YEAR"`
	To   string `xml:"TO_YEAR"`
	Note string `xml:"NOTE"`
}

func readUN(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = UN
	return eachElement(ctx, f.file, func(d *xmlReader, at xml.StartElement) error {
		switch at.Name.Local {
		case "CONSOLIDATED_LIST":
			for _, a := range at.Attr {
				if a.Name.Local == "dateGenerated" {
					g.list.Published, _ = time.Parse(time.RFC3339, a.Value)
				}
			}
		case "INDIVIDUAL", "ENTITY":
			var one unEntry
			if err := d.DecodeElement(&one, &at); err != nil {
				return err
			}
			e, fresh, err := g.getOrAddEntry(table.Clean(one.ID))
			if err != nil {
				return err
			}
			if !fresh {
				return table.Errorf("duplicate entry %s", e.ID)
			}
			e.Kind = Organisation
			if at.Name.Local == "INDIVIDUAL" {
				e.Kind = Person
			}
			g.fillUNEntry(e, &one, d)
		}
		return nil
	})
}

func (b *builder) fillUNEntry(e *Entry, one *unEntry, d *xmlReader) {
	e.Sum = sumXML(e.Sum, one.Raw)
	e.addName(strings.Join([]string{one.First, one.Second, one.Third, one.Fourth}, " "), false)
	e.addName(one.Original, false)
	for _, a := range append(one.Aliases, one.Others...) {
		for _, name := range splitNames(a.Name) {
			e.addName(name, strings.EqualFold(table.Clean(a.Quality), "low"))
		}
		if birth, ok := party.ParseDate(table.Clean(a.Birth)); ok {
			e.addBirth(birth)
		}
		for _, m := range aliasBirth.FindAllStringSubmatch(table.Clean(a.Note), -1) {
			if birth, ok := parseTextDate(strings.ReplaceAll(m[1], ".", "")); ok {
				e.addBirth(birth)
			}
		}
	}
	for _, birth := range one.Births {
		if found, ok := birth.date(); ok {
			e.addBirth(found)
		} else if said := table.Clean(birth.Date + " " + birth.Year + " " + birth.From + " " + birth.To + " " + birth.Note); said != "" {
			b.skipDate(d.WithLine(errBirth).Error(), said)
		}
	}
	for _, n := range one.Nationality {
		if table.Clean(n) != "na" { // not available, rather than Namibia
			b.addCountry(e, n)
		}
	}
	for _, doc := range one.Documents {
		e.addDocument(doc.Type+" "+doc.More, doc.Number, b.countries.Alpha2(doc.Country+doc.Place))
	}
	e.addProgram(one.Program)
	for _, post := range one.Posts {
		e.addRemark(post)
	}
	b.addProse(e, one.Comments)
	b.addUNNotes(e, one)
	b.ignored.addElements(e, one.Raw)
}

// otherScript matches a spelling in an alias's note: "In Arabic: ...".
var otherScript = regexp.MustCompile(`(?:[Ii]n [A-Z][a-z]+|[Oo]riginal script): ([^\p{Latin}\d;.()]+)`)

// addUNNotes adds the numbers and spellings in the notes of documents and aliases.
func (b *builder) addUNNotes(e *Entry, one *unEntry) {
	for _, doc := range one.Documents {
		b.addNumbersIn(e, doc.Note)
	}
	for _, a := range slices.Concat(one.Aliases, one.Others) {
		note, weak := table.Clean(a.Note), strings.EqualFold(table.Clean(a.Quality), "low")
		b.addNumbersIn(e, note)
		for _, m := range otherScript.FindAllStringSubmatch(note, maxParts) {
			b.addExtraName(e, m[1], weak)
		}
		if strings.Contains(note, ";") && !strings.ContainsAny(note, ":()0123456789") { // probably spellings, but nothing says so
			for _, name := range splitNames(note) {
				b.addExtraName(e, name, true)
			}
		}
	}
}

// date returns the date as precisely as it is given. Forms like "Nov. 1973" appear in the note.
func (b *unBirth) date() (Date, bool) {
	about := table.Clean(b.Type) == "APPROXIMATELY" || strings.HasPrefix(table.Clean(b.Note), "Approx")
	from, err := strconv.Atoi(table.Clean(b.From))
	to, unknown := strconv.Atoi(table.Clean(b.To))
	if err == nil && unknown == nil && from <= to {
		if _, ok := party.NewDate(from, 0, 0); ok {
			return yearRange(from, to, about), true
		}
	}
	for _, text := range []string{table.Clean(b.Date), table.Clean(b.Year)} {
		if d, ok := party.ParseDate(text); ok {
			d.About = about
			return d, true
		}
	}
	d, ok := parseTextDate(table.Clean(strings.ReplaceAll(b.Note, ".", "")))
	if !ok {
		d, ok = parseTextDate(table.Clean(b.Year)) // earlier files have ranges there: "1955-1958"
	}
	d.About = ok && (d.About || about)
	return d, ok
}

// aliasBirth matches a date in an alias's note: "DOB: 11 Apr. 1963. POB: Egypt".
var aliasBirth = regexp.MustCompile(`(?:DP?OB|[Bb]orn)\W+(?:in )?((?:\d+ [A-Z][a-z]+\. )?\d{4})`)

// numbered matches the labels in "a) ...", "b) ...".
var numbered = regexp.MustCompile(`(^|\s)[a-z]\)\s`)

// splitNames splits a field with several names: "One; Two" or "One (Two; Three)".
func splitNames(text string) (names []string) {
	if !strings.Contains(text, ";") {
		return []string{text}
	}
	for part := range strings.SplitSeq(numbered.ReplaceAllString(text, ";"), ";") {
		var open []int // brackets of this part that are not closed in it
		for i, r := range part {
			switch {
			case r == '(':
				open = append(open, i)
			case r == ')' && len(open) > 0:
				open = open[:len(open)-1]
			case r == ')':
				part = part[:i] + " " + part[i+1:]
			}
		}
		if len(open) > 0 {
			names = append(names, part[:open[0]])
			part = part[open[0]+1:]
		}
		names = append(names, part)
	}
	return names
}
