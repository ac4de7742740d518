package list

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/table"
)

type sdnNameParts struct {
	First    string `xml:"firstName"`
	Last     string `xml:"lastName"`
	Category string `xml:"category"`
}

// name returns the name as the CSV files write it.
func (n sdnNameParts) name() Name {
	return Name{strings.Trim(table.Clean(n.Last)+", "+table.Clean(n.First), ", "), strings.EqualFold(table.Clean(n.Category), "weak")}
}

// sdnEntry is an entry of sdn.xml or consolidated.xml.
type sdnEntry struct {
	sdnNameParts
	Raw           []byte         `xml:",innerxml"`
	ID            string         `xml:"uid"`
	Type          string         `xml:"sdnType"`
	Title         string         `xml:"title"`
	Remarks       string         `xml:"remarks"`
	Owner         string         `xml:"vesselInfo>vesselOwner"`
	CallSign      string         `xml:"vesselInfo>callSign"`
	Programs      []string       `xml:"programList>program"`
	Aliases       []sdnNameParts `xml:"akaList>aka"`
	Births        []string       `xml:"dateOfBirthList>dateOfBirthItem>dateOfBirth"`
	Places        []string       `xml:"placeOfBirthList>placeOfBirthItem>placeOfBirth"`
	Nationalities []string       `xml:"nationalityList>nationality>country"`
	Citizenships  []string       `xml:"citizenshipList>citizenship>country"`
	IDs           []struct {
		Type    string `xml:"idType"`
		Number  string `xml:"idNumber"`
		Country string `xml:"idCountry"`
	} `xml:"idList>id"`
}

type sdnPublication struct {
	Date  string `xml:"Publish_Date"`
	Count int    `xml:"Record_Count"`
}

// readShortOFAC reads sdn.xml or consolidated.xml.
func readShortOFAC(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = OFACShort
	announced := 0
	err := readElements(ctx, f.file, map[string]elementReader{
		"sdnList": container(nil),
		"publshInformation": whole(func(_ *xmlReader, p *sdnPublication) error { // OFAC's spelling
			g.list.Published, _ = time.Parse("1/2/2006", table.Clean(p.Date))
			announced = p.Count
			return nil
		}),
		"sdnEntry": whole(g.addSDNEntry),
	})
	if err == nil && len(g.list.Entries) < announced {
		return &table.Error{File: f.file.Name, Err: errFewerEntries(len(g.list.Entries), announced)}
	}
	return err
}

func (b *builder) addSDNEntry(d *xmlReader, s *sdnEntry) error {
	r := record{id: s.ID, kind: partyKind(s.Type), names: []Name{s.name()}, births: b.parseBirths(d, parseTextDate, s.Births...),
		countries: slices.Concat(s.Nationalities, s.Citizenships), programs: s.Programs,
		remarks: []string{s.Title, s.Owner, s.Remarks, labelled("Place of Birth", strings.Join(s.Places, "; "))}}
	for _, a := range s.Aliases {
		r.names = append(r.names, a.name())
	}
	for _, id := range s.IDs {
		r.addOFACDetail(id.Type, id.Number, id.Country)
	}
	r.addExtraNumbers(callSign, s.CallSign)
	_, err := b.addXMLRecord(&r, s.Raw)
	return err
}

// enhancedEntity is an entry of SDN_ENHANCED.XML or CONS_ENHANCED.XML.
type enhancedEntity struct {
	Raw      []byte   `xml:",innerxml"`
	ID       string   `xml:"id,attr"`
	Type     string   `xml:"generalInfo>entityType"`
	Title    string   `xml:"generalInfo>title"`
	Remarks  string   `xml:"generalInfo>remarks"`
	Programs []string `xml:"sanctionsPrograms>sanctionsProgram"`
	Lists    []string `xml:"sanctionsLists>sanctionsList"`
	Names    []struct {
		Primary   bool     `xml:"isPrimary"`
		Weak      bool     `xml:"isLowQuality"`
		Spellings []string `xml:"translations>translation>formattedFullName"`
	} `xml:"names>name"`
	Features []struct {
		Type  string `xml:"type"`
		Value string `xml:"value"`
	} `xml:"features>feature"`
	Documents []struct {
		Type    string `xml:"type"`
		Number  string `xml:"documentNumber"`
		Country string `xml:"issuingCountry"`
	} `xml:"identityDocuments>identityDocument"`
}

type enhancedPublication struct {
	Date  string   `xml:"dataAsOf"`
	Lists []string `xml:"filters>sanctionsLists>sanctionsList"`
}

// readEnhancedOFAC reads SDN_ENHANCED.XML or CONS_ENHANCED.XML.
func readEnhancedOFAC(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = OFACEnhanced
	return readElements(ctx, f.file, map[string]elementReader{
		"sanctionsData": container(nil), "referenceValues": container(nil), "entities": container(nil),
		"publicationInfo": whole(func(_ *xmlReader, p *enhancedPublication) error {
			g.list.Published = parseDay(p.Date)
			for _, name := range p.Lists { // decides if all entries are on both lists
				g.countListing(name)
			}
			return nil
		}),
		"entity": whole(g.addEnhancedEntity),
	})
}

func (b *builder) addEnhancedEntity(d *xmlReader, s *enhancedEntity) error {
	r := record{id: s.ID, kind: partyKind(s.Type), programs: s.Programs, remarks: []string{s.Title, s.Remarks}}
	for _, name := range s.Lists {
		b.countListing(name)
	}
	for _, primary := range []bool{true, false} {
		for _, n := range s.Names {
			if n.Primary == primary {
				r.addNames(n.Weak, n.Spellings...)
			}
		}
	}
	for _, f := range s.Features {
		switch strings.ToLower(table.Clean(f.Type)) {
		case "birthdate":
			r.births = append(r.births, b.parseBirths(d, parseAnyDate, f.Value)...)
		case "nationality country", "citizenship country":
			r.countries = append(r.countries, f.Value)
		default:
			r.addOFACDetail(f.Type, f.Value, "")
		}
	}
	for _, id := range s.Documents {
		r.documents = append(r.documents, Document{id.Type, id.Number, id.Country})
	}
	e, err := b.addXMLRecord(&r, s.Raw)
	if err == nil {
		e.preferLatinName()
	}
	return err
}

// ofacNote matches the types of detail that OFAC lists among the documents although they are none.
var ofacNote = regexp.MustCompile(`(?i)website|e-?mail|phone|\bdate\b|\byear\b|tonnage|model|birth$|` +
	`sanctions|executive order|directive|information|\btype\b|:$|-$`)

func isOFACNumber(kind, value string) bool {
	return strings.ContainsAny(value, "0123456789") && !ofacNote.MatchString(kind)
}

// addOFACDetail keeps a detail as a document if it is an identifying number, and otherwise as a remark.
func (r *record) addOFACDetail(kind, value, country string) {
	kind = table.Clean(kind)
	if kind == bankCode || strings.HasPrefix(kind, walletLabel) || isOFACNumber(kind, value) {
		r.documents = append(r.documents, Document{kind, value, country})
	} else {
		r.remarks = append(r.remarks, labelled(kind, value))
	}
}

// partyKind returns the kind for a type of the US government's XML and JSON files.
func partyKind(name string) Kind {
	switch name = strings.ToLower(table.Clean(name)); name {
	case "entity":
		return Organisation
	case "": // customers are screened against a party of unknown type
		return Person
	}
	return ofacKind(name)
}
