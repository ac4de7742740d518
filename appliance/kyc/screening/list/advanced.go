package list

import (
	"cmp"
	"context"
	"encoding/xml"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// referenceValue is an item of a ReferenceValueSet, which defines an ID used in the rest of the file.
type referenceValue struct {
	ID    string `xml:"ID,attr"`
	Text  string `xml:",chardata"`
	ISO   string `xml:"ISO2,attr"`
	Party string `xml:"PartyTypeID,attr"`
}

type location struct {
	ID      string `xml:"ID,attr"`
	Country struct {
		ID string `xml:"CountryID,attr"`
	} `xml:"LocationCountry"`
	Parts []string `xml:"LocationPart>LocationPartValue>Value"`
}

type idDocument struct {
	Raw      []byte `xml:",innerxml"`
	Type     string `xml:"IDRegDocTypeID,attr"`
	Identity string `xml:"IdentityID,attr"`
	Country  string `xml:"IssuedBy-CountryID,attr"`
	Number   string `xml:"IDRegistrationNo"`
}

type profile struct {
	Raw        []byte `xml:",innerxml"`
	ID         string `xml:"ID,attr"`
	Type       string `xml:"PartySubTypeID,attr"`
	Identities []struct {
		ID      string `xml:"ID,attr"`
		Aliases []struct {
			Primary bool `xml:"Primary,attr"`
			Weak    bool `xml:"LowQuality,attr"`
			Names   []struct {
				Parts []string `xml:"DocumentedNamePart>NamePartValue"`
			} `xml:"DocumentedName"`
		} `xml:"Alias"`
	} `xml:"Identity"`
	Features []struct {
		Type     string `xml:"FeatureTypeID,attr"`
		Versions []struct {
			Period *period `xml:"DatePeriod"`
			Detail struct {
				Text      string `xml:",chardata"`
				Reference string `xml:"DetailReferenceID,attr"`
			} `xml:"VersionDetail"`
			Location struct {
				ID string `xml:"LocationID,attr"`
			} `xml:"VersionLocation"`
		} `xml:"FeatureVersion"`
	} `xml:"Feature"`
}

type sanction struct {
	Raw      []byte `xml:",innerxml"`
	Profile  string `xml:"ProfileID,attr"`
	List     string `xml:"ListID,attr"`
	Measures []struct {
		Type    string `xml:"SanctionsTypeID,attr"`
		Comment string `xml:"Comment"`
	} `xml:"SanctionsMeasure"`
}

type xmlDate struct {
	Year  int `xml:"Year"`
	Month int `xml:"Month"`
	Day   int `xml:"Day"`
}

type period struct {
	Start struct {
		About bool    `xml:"Approximate,attr"`
		From  xmlDate `xml:"From"`
	} `xml:"Start"`
	End struct {
		To xmlDate `xml:"To"`
	} `xml:"End"`
}

// date converts a period to a Date. A whole year or month becomes that year or month.
func (p *period) date() (Date, bool) {
	from, to := p.Start.From, p.End.To
	if to.Year == 0 {
		to = from
	}
	first, ok := party.NewDate(from.Year, from.Month, from.Day)
	if _, known := party.NewDate(to.Year, to.Month, to.Day); !ok || !known || to.Year < from.Year {
		return Date{}, false
	}
	switch {
	case from.Year != to.Year:
		return yearRange(from.Year, to.Year, p.Start.About), true
	case from.Month != to.Month:
		first.Month, first.Day = 0, 0
	case from.Day != to.Day:
		first.Day = 0
	}
	first.About = p.Start.About
	return first, true
}

// advancedParser is the parser state for SDN_ADVANCED.XML, which defines each ID before it is used.
type advancedParser struct {
	*builder
	values    map[string]map[string]referenceValue // reference values, keyed by element and ID
	places    map[string]string                    // countries of locations
	documents map[string][]idDocument              // documents, keyed by identity ID
	previous  string                               // name of the element before the current one
	comment   string                               // of the current party
}

func readAdvanced(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = OFACAdvanced
	a := &advancedParser{builder: g, values: map[string]map[string]referenceValue{}, places: map[string]string{}, documents: map[string][]idDocument{}}
	return eachElement(ctx, f.file, a.parseElement)
}

func (a *advancedParser) parseElement(d *xmlReader, at xml.StartElement) error {
	previous := a.previous
	a.previous = at.Name.Local
	switch at.Name.Local {
	case "DistinctParty":
		a.comment = ""
	case "Comment":
		if previous == "DistinctParty" {
			return d.DecodeElement(&a.comment, &at)
		}
	case "DateOfIssue":
		var p xmlDate
		if err := d.DecodeElement(&p, &at); err != nil {
			return err
		}
		if _, ok := party.NewDate(p.Year, p.Month, p.Day); ok {
			a.list.Published = time.Date(p.Year, time.Month(p.Month), max(1, p.Day), 0, 0, 0, 0, time.UTC)
		}
	case "PartyType", "PartySubType", "FeatureType", "Country", "IDRegDocType", "SanctionsType", "DetailReference", "List":
		var v referenceValue
		if err := d.DecodeElement(&v, &at); err != nil {
			return err
		}
		if a.values[at.Name.Local] == nil {
			a.values[at.Name.Local] = map[string]referenceValue{}
		}
		a.values[at.Name.Local][v.ID] = v
	case "Location":
		var l location
		if err := d.DecodeElement(&l, &at); err != nil {
			return err
		}
		if a.places[l.ID] = a.country(l.Country.ID); a.places[l.ID] == "" && len(l.Parts) == 1 { // a nationality
			a.places[l.ID] = a.countries.Alpha2(l.Parts[0])
		}
	case "IDRegDocument":
		var r idDocument
		if err := d.DecodeElement(&r, &at); err != nil {
			return err
		}
		a.documents[r.Identity] = append(a.documents[r.Identity], r)
	case "Profile":
		var p profile
		if err := d.DecodeElement(&p, &at); err != nil {
			return err
		}
		return a.addProfile(d, &p)
	case "SanctionsEntry":
		var s sanction
		if err := d.DecodeElement(&s, &at); err != nil {
			return err
		}
		return a.addSanction(&s)
	}
	return nil
}

func (a *advancedParser) country(id string) string {
	v := a.values["Country"][id]
	if v.ISO != "" {
		return a.countries.Alpha2(v.ISO)
	}
	return a.countries.Alpha2(v.Text)
}

func (a *advancedParser) addProfile(d *xmlReader, p *profile) error {
	e, fresh, err := a.getOrAddEntry(p.ID)
	if err != nil {
		return err
	}
	if !fresh {
		return table.Errorf("duplicate profile %s", p.ID)
	}
	e.Kind, e.Sum = a.kind(p.Type), sumXML(e.Sum, p.Raw)
	for _, primary := range []bool{true, false} {
		for _, i := range p.Identities {
			for _, alias := range i.Aliases {
				for _, n := range alias.Names {
					if alias.Primary == primary {
						e.addName(strings.Join(n.Parts, " "), alias.Weak)
					}
				}
			}
		}
	}
	e.preferLatinName()
	for _, i := range p.Identities {
		for _, r := range a.documents[i.ID] {
			e.addDocument(a.values["IDRegDocType"][r.Type].Text, r.Number, a.country(r.Country))
			e.Sum = sumXML(e.Sum, r.Raw)
		}
		delete(a.documents, i.ID)
	}
	a.addProse(e, a.comment) // it is not hashed, because that would change the hashes that judgements refer to
	for _, f := range p.Features {
		label := table.Clean(a.values["FeatureType"][f.Type].Text)
		what := strings.ToLower(label)
		for _, v := range f.Versions {
			switch {
			case strings.HasPrefix(what, "nationality country"), strings.HasPrefix(what, "citizenship country"):
				e.addNationality(a.places[v.Location.ID])
			case strings.HasPrefix(what, "birthdate") && v.Period != nil:
				if born, ok := v.Period.date(); ok {
					e.addBirth(born)
				} else {
					a.skipDate(d.WithLine(errBirth).Error(), "entry "+p.ID)
				}
			case (label == bankCode || strings.HasPrefix(label, walletLabel)) && len(e.Documents) < maxParts:
				e.addDocument(label, v.Detail.Text, "")
			default:
				if isOFACNumber(label, v.Detail.Text) {
					a.addExtraNumber(e, label, v.Detail.Text)
				}
				e.addRemark(labelled(label, cmp.Or(table.Clean(v.Detail.Text), a.values["DetailReference"][v.Detail.Reference].Text)))
			}
		}
	}
	return nil
}

// kind returns a profile's kind from its subtype or, if that is unknown, its type.
func (a *advancedParser) kind(id string) Kind {
	sub := a.values["PartySubType"][id]
	for _, text := range []string{sub.Text, a.values["PartyType"][sub.Party].Text} {
		switch strings.ToLower(table.Clean(text)) {
		case "vessel":
			return Vessel
		case "aircraft":
			return Aircraft
		case "individual":
			return Person
		}
	}
	return Organisation
}

func (a *advancedParser) addSanction(s *sanction) error {
	e, fresh, err := a.getOrAddEntry(s.Profile)
	if err != nil {
		return err
	}
	if fresh {
		return table.Errorf("the profile %s is missing", s.Profile)
	}
	e.Sum = sumXML(e.Sum, s.Raw)
	a.countListing(a.values["List"][s.List].Text)
	for _, m := range s.Measures {
		if strings.EqualFold(table.Clean(a.values["SanctionsType"][m.Type].Text), "program") {
			e.addProgram(m.Comment)
		}
	}
	return nil
}
