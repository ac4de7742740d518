package measurement

import (
	"cmp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	entry "gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
)

// HolderQuery returns the screening query for a document's holder. It includes the printed name if that was
// read, because the MRZ truncates and transliterates names, and the date of birth of every source.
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
	q.Names, q.Births = withCertainNameFirst(q.Names, d), appendBirth(nil, f.Birth.ISO)
	for _, h := range d.OtherHolders() {
		q.Births = appendBirth(q.Births, h.Birth)
	}
	if code := country.FromDocument(f.Nationality).Alpha2(); code != "" {
		q.Nationalities = []string{code}
	}
	for _, other := range Nationalities(d) {
		if code := country.Code(other).Alpha2(); code != "" {
			q.Nationalities = appendMissing(q.Nationalities, []string{code})
		}
	}
	if hidesNationality(d) { // the known ones would count against a match
		q.Nationalities = nil
	}
	if f.Number != "" && !aadhaar.IsMasked(f.Number) {
		q.Documents = slices.Compact([]string{d.Identity().Number, f.Number})
	}
	return q
}

// OtherHolderQueries returns a query for each name that a source gives instead of the holder's. They are separate
// because the holder's nationality and date of birth would count against a match of another person.
func OtherHolderQueries(d *document.Document) (all []match.Query) {
	holder := HolderQuery(d)
	if len(holder.Names) == 0 {
		return nil
	}
	for _, h := range d.OtherHolders() {
		name := strings.TrimSpace(h.GivenNames + " " + h.Surname)
		if name == "" || slices.Contains(holder.Names, name) {
			continue
		}
		q := match.Query{Kind: entry.Person, Names: []string{name}, Births: appendBirth(nil, h.Birth)}
		if q.Births != nil {
			q.Births = appendMissing(q.Births, holder.Births)
		}
		all = screening.AddQuery(all, q)
	}
	return all
}

func appendBirth(all []entry.Date, iso string) []entry.Date {
	if b, ok := party.ParseDate(iso); ok && !slices.Contains(all, b) {
		return append(all, b)
	}
	return all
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
	count(ruleset.Sanctions, r.CountCategory(screening.Sanctions), 0)
	count(ruleset.PEP, r.CountCategory(screening.PEP), 0)
	count(ruleset.AdverseMedia, r.CountCategory(screening.AdverseMedia), 0)
	count(ruleset.OwnList, r.CountCategory(screening.Own), 0)
}
