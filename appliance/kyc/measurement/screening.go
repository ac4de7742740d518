package measurement

import (
	"cmp"
	"strings"

	"golang.org/x/text/language"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	entry "gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
)

// HolderQuery returns the screening query for a document's holder. It includes the printed name if that was
// read, because the MRZ truncates and transliterates names.
func HolderQuery(d *document.Document) match.Query {
	q := match.Query{Kind: entry.Person}
	f := d.Identity()
	if f == nil {
		return q
	}
	if d.MRZ != nil { // The printed name is added beside the MRZ's own.
		f = &d.MRZ.Fields
	}
	add := func(given, surname string) {
		if name := strings.TrimSpace(given + " " + surname); name != "" {
			q.Names = append(q.Names, name)
		}
	}
	printed := func(field string) string {
		if v := d.Fields[field]; v.Agreement == document.Confirmed || v.Agreement == document.Similar {
			return v.Visual
		}
		return ""
	}
	surname, given := printed("surname"), printed("given_names")
	if f.NameTruncated && given != "" { // Only the printed data has the given names in full.
		surname = cmp.Or(surname, f.Surname)
	}
	if surname != "" && (given != "" || f.GivenNames == "") {
		add(given, surname)
	}
	// A Þ may have been read as P and inferred from a single T in the MRZ, so P remains possible.
	if rest, ok := strings.CutPrefix(given, "Þ"); ok && f.GivenNames == "T" {
		add("P"+rest, surname)
	}
	add(f.GivenNames, f.Surname)
	if first, last := d.Fields[document.FieldGiven], d.Fields[document.FieldSurname]; d.MRZ == nil && len(first.Differing)+len(last.Differing) > 0 {
		add(first.ValueIn(document.FromPrint), last.ValueIn(document.FromPrint)) // Either the barcode or the print may be the forged one.
	}
	if b, ok := entry.ParseDate(f.Birth.ISO); ok {
		q.Births = []entry.Date{b}
	}
	if code := alpha2(f.Nationality); code != "" {
		q.Nationalities = []string{code}
	}
	if f.Number != "" && !aadhaar.IsMasked(f.Number) {
		q.Documents = []string{f.Number}
	}
	return q
}

// alpha2 converts an MRZ country code (ICAO 9303-3, section 5) to two letters. It returns "" if the code is
// not a country.
func alpha2(code string) string {
	switch code {
	case "D":
		return "DE"
	case "GBD", "GBN", "GBO", "GBP", "GBS":
		return "GB"
	case "RKS":
		return "XK"
	}
	r, err := language.ParseRegion(code)
	if err != nil || !r.IsCountry() {
		return ""
	}
	return r.String()
}

// addScreening adds the screening signals. A tenant without lists gets no signals, so its decisions are
// unaffected.
func (l *signalList) addScreening(r *screening.Result) {
	if r == nil {
		return
	}
	l.addFact(ruleset.Lists, true, 0)
	count := func(signal string, n int, took float64) {
		if n == 0 && r.Missing != "" {
			l.addMissing(signal, r.Missing)
		} else {
			l.addMeasured(signal, float64(n), 0, n == 0, took)
		}
	}
	count(ruleset.NoHit, r.Alerts(), r.TookMS)
	if r.Uncategorised {
		return
	}
	count(ruleset.Sanctions, r.CountCategory(screening.Sanctions), 0)
	count(ruleset.PEP, r.CountCategory(screening.PEP), 0)
	count(ruleset.AdverseMedia, r.CountCategory(screening.AdverseMedia), 0)
	count(ruleset.OwnList, r.CountCategory(screening.Own), 0)
}
