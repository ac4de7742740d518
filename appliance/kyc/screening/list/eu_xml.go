package list

import (
	"cmp"
	"context"
	"strings"

	"gatehouse/appliance/kyc/table"
)

type euCountry struct {
	Code string `xml:"countryIso2Code,attr"`
}

// euEntity is an entry of the EU's XML. Its ID is the same as in the CSV.
type euEntity struct {
	Raw         []byte   `xml:",innerxml"`
	ID          string   `xml:"logicalId,attr"`
	Reference   string   `xml:"euReferenceNumber,attr"`
	Remarks     []string `xml:"remark"`
	Regulations []struct {
		Programme string `xml:"programme,attr"`
	} `xml:"regulation"`
	Subject struct {
		Code string `xml:"code,attr"`
	} `xml:"subjectType"`
	Names []struct {
		Whole    string `xml:"wholeName,attr"`
		First    string `xml:"firstName,attr"`
		Middle   string `xml:"middleName,attr"`
		Last     string `xml:"lastName,attr"`
		Function string `xml:"function,attr"`
		Strong   string `xml:"strong,attr"`
	} `xml:"nameAlias"`
	Citizenships []euCountry `xml:"citizenship"`
	Births       []euBirth   `xml:"birthdate"`
	Documents    []struct {
		euCountry
		Type   string `xml:"identificationTypeDescription,attr"`
		Number string `xml:"number,attr"`
		Latin  string `xml:"latinNumber,attr"`
		Name   string `xml:"nameOnDocument,attr"`
	} `xml:"identification"`
}

// readEUXML reads the XML of the EU's consolidated financial sanctions list.
func readEUXML(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = EU
	return readElements(ctx, f.file, map[string]elementReader{
		"export": container(func(attributes map[string]string) error {
			g.list.Published = parseDay(attributes["generationDate"])
			return nil
		}),
		"sanctionEntity": whole(g.addEUEntity),
	})
}

func (b *builder) addEUEntity(d *xmlReader, s *euEntity) error {
	r := record{id: s.ID, kind: Person, remarks: append([]string{s.Reference}, s.Remarks...)}
	if strings.EqualFold(s.Subject.Code, "enterprise") {
		r.kind = Organisation
	}
	for _, n := range s.Names {
		r.addNames(n.Strong == "false", cmp.Or(table.Clean(n.Whole), n.First+" "+n.Middle+" "+n.Last))
		r.remarks = append(r.remarks, n.Function)
	}
	for _, regulation := range s.Regulations {
		r.programs = append(r.programs, regulation.Programme)
	}
	for _, c := range s.Citizenships {
		r.countries = append(r.countries, c.Code)
	}
	for _, id := range s.Documents {
		r.documents = append(r.documents, Document{id.Type, id.Number, id.Code})
		r.extraNames = append(r.extraNames, id.Name)
		r.addExtraNumbers(id.Type, id.Latin)
	}
	for _, birth := range s.Births {
		if born, ok := birth.date(); ok {
			r.births = append(r.births, born)
		} else if said := birth.Date + birth.Year + birth.From; said != "" { // otherwise it is only a place of birth
			b.skipDate(d.WithLine(errBirth).Error(), said+" "+birth.Calendar)
		}
	}
	e, err := b.addXMLRecord(&r, s.Raw)
	if err == nil {
		e.preferLatinName()
	}
	return err
}
