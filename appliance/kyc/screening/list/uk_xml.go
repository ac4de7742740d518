package list

import (
	"context"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/table"
)

// ukDesignation is an entry of the UK Sanctions List's XML. Its ID is the same as in the CSV.
type ukDesignation struct {
	Raw   []byte `xml:",innerxml"`
	ID    string `xml:"UniqueID"`
	Type  string `xml:"IndividualEntityShip"`
	Names []struct {
		Name1, Name2, Name3, Name4, Name5, Name6 string
		NameType, AliasStrength                  string
	} `xml:"Names>Name"`
	NonLatin      []string `xml:"NonLatinNames>NonLatinName>NameNonLatinScript"`
	Regimes       []string `xml:"RegimeName"`
	Other         string   `xml:"OtherInformation"`
	Reasons       string   `xml:"UKStatementofReasons"`
	Births        []string `xml:"IndividualDetails>Individual>DOBs>DOB"`
	Nationalities []string `xml:"IndividualDetails>Individual>Nationalities>Nationality"`
	Positions     []string `xml:"IndividualDetails>Individual>Positions>Position"`
	Passports     []string `xml:"IndividualDetails>Individual>PassportDetails>Passport>PassportNumber"`
	Identifiers   []string `xml:"IndividualDetails>Individual>NationalIdentifierDetails>NationalIdentifier>NationalIdentifierNumber"`
	Registrations []string `xml:"EntityDetails>Entity>BusinessRegistrationNumbers>BusinessRegistrationNumber"`
	IMO           []string `xml:"ShipDetails>Ship>IMONumbers>IMONumber"`
	Hulls         []string `xml:"ShipDetails>Ship>HullIdentificationNumbers>HullIdentificationNumber"`
}

// readUKXML reads the XML of the UK Sanctions List.
func readUKXML(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = UK
	return readElements(ctx, f.file, map[string]elementReader{
		"Designations": container(nil),
		"DateGenerated": whole(func(_ *xmlReader, text *string) error {
			g.list.Published, _ = time.Parse("02/01/2006", table.Clean(*text))
			return nil
		}),
		"Designation": whole(g.addUKDesignation),
	})
}

func (b *builder) addUKDesignation(d *xmlReader, s *ukDesignation) error {
	r := record{
		id:        s.ID,
		kind:      ukKind(table.Clean(s.Type)),
		births:    b.parseBirths(d, parseUKDate, s.Births...),
		countries: s.Nationalities,
		programs:  s.Regimes,
		remarks:   slices.Concat(s.Positions, []string{s.Other, s.Reasons}),
	}
	for _, primary := range []bool{true, false} {
		for _, n := range s.Names {
			if strings.EqualFold(table.Clean(n.NameType), "primary name") == primary {
				r.addNames(isWeakUKAlias(n.AliasStrength), strings.Join([]string{n.Name1, n.Name2, n.Name3, n.Name4, n.Name5, n.Name6}, " "))
			}
		}
	}
	r.addNames(false, s.NonLatin...)
	r.addNumbers("Passport", s.Passports)
	r.addNumbers("National ID", s.Identifiers)
	r.addNumbers("Registration", s.Registrations)
	r.addNumbers("IMO", s.IMO)
	r.addExtraNumbers("HIN", s.Hulls...)
	e, err := b.addXMLRecord(&r, s.Raw)
	if err != nil {
		return err
	}
	for _, text := range s.Registrations {
		b.addRegistrations(e, text)
	}
	return nil
}
