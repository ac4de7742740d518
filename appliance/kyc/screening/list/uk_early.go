package list

import (
	"context"
	"regexp"
	"strings"

	"gatehouse/appliance/kyc/table"
)

var (
	// proseNumber matches a document number in a sentence, with a series such as the D in "D 000952".
	proseNumber = regexp.MustCompile(`\b(?:[A-Z]{1,2} )?[A-Z0-9][A-Z0-9./-]{3,}[A-Z0-9]\b`)
	proseDate   = regexp.MustCompile(`\b\d{1,2}[./]\d{1,2}[./]\d{4}\b`)
)

// readEarlyOFSI reads ConList.csv in the layout of 29 columns that OFSI used until 2022. It is in Windows-1252.
func readEarlyOFSI(ctx context.Context, g *builder, f *detectedFile) (err error) {
	g.list.Format = UKOld
	f.layout.Windows1252 = true
	if g.list.Published, err = readReportDate(ctx, f.file); err != nil {
		return err
	}
	g.countries.AddDemonyms()
	return g.readRows(ctx, f, func(t *table.Reader) error {
		name := ukName(t)
		r := record{
			id:       t.Get("group id"),
			kind:     ukKind(t.Get("group type")),
			names:    []Name{{Text: name}},
			births:   g.parseBirths(t, parseUKDate, splitItems(t.Get("dob"))...),
			programs: []string{t.Get("regime")},
			remarks: []string{t.Get("position"), labelled("Passport", t.Get("passport details")), labelled("National ID", t.Get("ni number")),
				t.Get("other information")},
		}
		for _, n := range splitItems(t.Get("nationality")) {
			r.countries = append(r.countries, strings.TrimSuffix(n, " citizenship"))
		}
		r.addNumbers("Passport", numbersInProse(t.Get("passport details")))
		r.addNumbers("National ID", numbersInProse(t.Get("ni number")))
		e, err := g.mergeRecord(&r)
		if err != nil {
			return err
		}
		e.Sum = t.HashRow(e.Sum, "")
		if strings.EqualFold(t.Get("alias type"), "prime alias") {
			e.setPrimary(func(n Name) bool { return n.Text == name })
		}
		return nil
	}, "Group Type", "DOB", "Nationality", "Passport Details", "Name 1", "Name 2", "Name 3", "Name 4", "Name 5", "Name 6")
}

// numbersInProse finds the document numbers in a text that also gives dates and places of issue.
func numbersInProse(text string) (all []string) {
	for _, number := range proseNumber.FindAllString(proseDate.ReplaceAllString(text, ";"), -1) {
		if strings.ContainsAny(number, "0123456789") {
			all = append(all, number)
		}
	}
	return all
}
