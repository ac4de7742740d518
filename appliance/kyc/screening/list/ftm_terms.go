package list

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// This file reads the records of a FollowTheMoney file about offices and sanctions.

// ftmTerm is an Occupancy or a Sanction.
type ftmTerm struct {
	Properties struct {
		StartDate, EndDate, Status []string

		Holder, Post, PeriodStart, PeriodEnd                                    []string // of an Occupancy
		Entity, Authority, Country, Program, ProgramID, Provisions, ListingDate []string // of a Sanction
	}
}

// sanctionsAuthority matches the authorities whose listing is a sanction, unless the party's topics say that it is a penalty.
var sanctionsAuthority = regexp.MustCompile(`(?i)foreign assets control|financial sanctions|security council|\b(?:ofac|ofsi|seco)\b`)

// freezeWords matches the provisions of a measure that forbids business, whatever the party's topics say.
var freezeWords = regexp.MustCompile(`(?i)freez|frozen|\bblock(?:ed|ing)?\b`)

// unnamedProgramme stands for the programme of such a listing if it has no ID.
const unnamedProgramme = "SANCTIONED"

// term is an office or a sanction of one party.
type term struct {
	what   string // of an office: the ID of its Position, which may come later in the file
	period string
	ended  bool
}

// measure is a sanction against one party.
type measure struct {
	term
	country    string // of the authority, in ISO 3166-1 alpha-2; empty: not known
	programmes []string
	freezes    bool
}

func (s measure) mayBeUnder(programme string) bool {
	return len(s.programmes) == 0 || slices.Contains(s.programmes, programme)
}

// ftmTerms collects the records about offices and sanctions until all lines are known.
type ftmTerms struct {
	positions map[string]string    // titles, keyed by ID
	offices   map[string][]term    // keyed by the holder's ID
	sanctions map[string][]measure // keyed likewise
}

func newFTMTerms() ftmTerms {
	return ftmTerms{positions: map[string]string{}, offices: map[string][]term{}, sanctions: map[string][]measure{}}
}

// addTerm keeps a line if it is about an office or a sanction.
func (p *ftmParser) addTerm(e *ftmEntity, line []byte) error {
	if !p.readsMeanings() {
		return nil
	}
	if e.Schema == "Position" {
		p.terms.positions[e.ID] = inCountry(cmp.Or(least(e.Properties.Name), e.Caption), p.onlyCountry(e.Properties.Country))
	}
	if e.Schema != "Occupancy" && e.Schema != "Sanction" {
		return nil
	}
	var record ftmTerm
	if err := unmarshalJSON(line, &record); err != nil {
		return err
	}
	v := &record.Properties

	start := cmp.Or(least(v.StartDate), least(v.PeriodStart), least(v.ListingDate))
	end := cmp.Or(greatest(v.EndDate), greatest(v.PeriodEnd))
	if latest := greatest(v.StartDate); latest > end && !strings.HasPrefix(latest, end) { // it has begun again
		start, end = latest, ""
	}
	t := term{what: least(v.Post), period: describePeriod(start, end, v.Status), ended: hasEnded(end, v.Status, p.mapping.Day)}
	t.what, t.period = intern(p.texts, t.what, t.what), intern(p.texts, t.period, t.period)
	if e.Schema == "Occupancy" {
		for _, id := range v.Holder {
			p.terms.offices[CleanID(id)] = append(p.terms.offices[CleanID(id)], t)
		}
		return nil
	}

	country := p.onlyCountry(v.Country)
	t.what = joinTexts(": ", inCountry(cmp.Or(least(v.Authority), "Unnamed authority"), country), cmp.Or(least(v.Program), least(v.ProgramID)))
	if country == "" && len(v.Country) > 0 {
		country = "ZZ" // several, or a union: no issuer of counter-sanctions
	}
	if len(v.ProgramID) == 0 && !t.ended && slices.ContainsFunc(v.Authority, sanctionsAuthority.MatchString) {
		v.ProgramID = []string{unnamedProgramme}
	}
	freezes := slices.ContainsFunc(v.Provisions, freezeWords.MatchString)
	for _, id := range v.Entity {
		p.terms.sanctions[CleanID(id)] = append(p.terms.sanctions[CleanID(id)], measure{t, country, v.ProgramID, freezes})
	}
	return nil
}

// onlyCountry returns the code of the only country, or "".
func (p *ftmParser) onlyCountry(countries []string) string {
	if len(countries) != 1 {
		return ""
	}
	return p.countries.Alpha2(countries[0])
}

// linkTerms gives the parties their offices and sanctions, and returns their meanings if those are read.
func (p *ftmParser) linkTerms() []meaning {
	if !p.readsMeanings() {
		return nil
	}
	meanings := make([]meaning, len(p.list.Entries))
	for i := range p.list.Entries {
		e := &p.list.Entries[i]
		offices, sanctions := p.terms.offices[e.ID], p.terms.sanctions[e.ID]
		addProgrammes(e, sanctions)
		meanings[i] = meaningOfTopics(e, sanctions, isOnlyRelated(e))
		if len(offices)+len(sanctions) == 0 {
			continue
		}

		for j := range offices {
			offices[j].what = cmp.Or(p.terms.positions[offices[j].what], "Unnamed office")
		}
		var terms []term
		for _, s := range sanctions {
			terms = append(terms, s.term)
		}
		e.Terms = &Terms{Offices: p.describeTerms(offices), Sanctions: p.describeTerms(terms)}
		delete(p.terms.offices, e.ID)
	}
	return meanings
}

// isOnlyRelated reports whether no line of the file calls a party a target.
func isOnlyRelated(e *Entry) bool {
	return strings.HasPrefix(e.Remarks, relatedRemark) && !slices.ContainsFunc(e.Names, func(n Name) bool { return !n.Weak })
}

// describeTerms returns the distinct terms in words, those in force first.
func (p *ftmParser) describeTerms(all []term) []string {
	var inForce, ended []string
	for _, t := range all {
		text := joinTexts(", ", t.what, t.period)
		text = intern(p.texts, text, text)
		if t.ended {
			ended = append(ended, text)
		} else {
			inForce = append(inForce, text)
		}
	}
	slices.Sort(inForce)
	slices.Sort(ended)
	return slices.Concat(slices.Compact(inForce), slices.Compact(ended))
}

// hasEnded reports whether the publisher states that a term was over on a day. A suspension, an unknown status and a
// contradiction do not end it.
func hasEnded(end string, statuses []string, day string) bool {
	endings := []string{"inactive", "ended", "expired", "lifted", "revoked", "delisted", "removed", "terminated", "cancelled"}
	if slices.ContainsFunc(statuses, func(s string) bool { return !slices.Contains(endings, strings.ToLower(table.Clean(s))) }) {
		return false
	}
	if end == "" {
		return len(statuses) > 0
	}
	end = end[:min(len(end), len(day))] // without a time
	if _, isDate := party.ParseDate(end); !isDate {
		return false
	}
	order := strings.Compare(end, day[:len(end)])
	return order < 0 || (order == 0 && len(statuses) > 0)
}

func describePeriod(start, end string, statuses []string) string {
	period := joinTexts(" to ", start, end)
	switch {
	case end == "" && start != "":
		period = "from " + start
	case start == "" && end != "":
		period = "until " + end
	}
	return joinTexts(", ", period, strings.Join(slices.Sorted(slices.Values(statuses)), " or "))
}

func inCountry(name, country string) string {
	if name == "" || country == "" {
		return name
	}
	return name + " (" + country + ")"
}

// maxTermPart limits the bytes of a title, an authority or a period, because one record may be about any number of parties.
const maxTermPart = 500

// joinTexts cleans, shortens and joins two texts, either of which may be empty.
func joinTexts(separator, a, b string) string {
	shorten := func(s string) string { return table.Clean(strings.ToValidUTF8(s[:min(len(s), maxTermPart)], "")) }
	a, b = shorten(a), shorten(b)
	if a == "" || b == "" {
		return a + b
	}
	return a + separator + b
}

// least returns the first of the values in sorted order, because their order changes from one export to the next.
func least(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return slices.Min(values)
}

func greatest(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return slices.Max(values)
}
