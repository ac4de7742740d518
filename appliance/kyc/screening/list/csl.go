package list

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// cslParty is an entry of the US Consolidated Screening List. A party that is on several of the lists it
// consolidates may occur several times with one ID.
type cslParty struct {
	ID            string        `json:"id"`
	Source        string        `json:"source"`
	Type          string        `json:"type"`
	Name          string        `json:"name"`
	Title         string        `json:"title"`
	Remarks       string        `json:"remarks"`
	CallSign      any           `json:"call_sign"` // any, because stored files were accepted with every type
	End           string        `json:"end_date"`
	Programs      []string      `json:"programs"`
	Aliases       []string      `json:"alt_names"`
	Births        []string      `json:"dates_of_birth"`
	Nationalities []string      `json:"nationalities"`
	Citizenships  []string      `json:"citizenships"`
	IDs           []cslDocument `json:"ids"`
}

type cslDocument struct {
	Type    string `json:"type"`
	Number  string `json:"number"`
	Country string `json:"country"`
}

func (b *builder) addCSLParty(at position, p *cslParty) error {
	// An end date does not expire the entry: orders are renewed, and the publisher removes what has ended.
	r := record{id: p.ID, kind: partyKind(p.Type), names: []Name{{Text: p.Name}}, births: b.parseBirths(at, parseAnyDate, p.Births...),
		countries: slices.Concat(p.Nationalities, p.Citizenships), programs: append([]string{p.Source}, p.Programs...),
		remarks: []string{p.Title, p.Remarks, labelled("End date", p.End)}}
	r.untyped = table.Clean(p.Type) == ""
	r.addNames(false, p.Aliases...)
	if text, ok := p.CallSign.(string); ok {
		r.addExtraNumbers(callSign, text)
	}
	for _, id := range p.IDs {
		r.addOFACDetail(id.Type, id.Number, id.Country)
	}
	_, err := b.mergeRecord(&r)
	return err
}

// readCSLTable reads the list's consolidated.csv.
func readCSLTable(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = CSL
	err := g.readRows(ctx, f, func(t *table.Reader) error {
		values := func(column string) []string { return splitValues(t.Get(column)) }
		p := cslParty{
			ID:            t.Get("_id"),
			Source:        t.Get("source"),
			Type:          t.Get("type"),
			Name:          t.Get("name"),
			Title:         t.Get("title"),
			Remarks:       t.Get("remarks"),
			End:           t.Get("end_date"),
			Programs:      values("programs"),
			Aliases:       values("alt_names"),
			Births:        values("dates_of_birth"),
			Nationalities: values("nationalities"),
			Citizenships:  values("citizenships"),
			CallSign:      t.Get("call_sign"),
		}
		for _, text := range values("ids") {
			p.IDs = append(p.IDs, parseCSLDocument(text))
		}
		return g.addCSLParty(t, &p)
	}, "_id", "source", "type", "name", "alt_names", "dates_of_birth")
	g.sumContents()
	return err
}

// parseCSLDocument parses "Passport, 123456, PA, 2020-01-31". It goes by the look of the parts, because
// empty ones are left out.
func parseCSLDocument(text string) (d cslDocument) {
	for part := range strings.SplitSeq(text, ", ") {
		date, _ := party.ParseDate(part)
		switch {
		case date.Day > 0:
		case len(part) == 2 && strings.Trim(part, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == "":
			d.Country = part
		case d.Type == "" && (part != strings.ToUpper(part) || !strings.ContainsAny(part, "0123456789")):
			d.Type = part
		case d.Number == "":
			d.Number = part
		}
	}
	return d
}

// readCSLJSON reads the list's consolidated.json.
func readCSLJSON(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = CSL
	s, err := table.Open(ctx, f.file)
	if err != nil {
		return err
	}
	defer s.Close()
	r := newJSONReader(s)
	if err := g.readCSLObject(r); err != nil {
		return r.WithLine(err)
	}
	g.sumContents()
	return nil
}

func (b *builder) readCSLObject(r *jsonReader) error {
	if err := r.expect('{'); err != nil {
		return err
	}
	found, announced := 0, 0
	for r.More() {
		key, err := r.Token()
		switch {
		case err != nil:
		case key == "results":
			found, err = b.readCSLResults(r)
		case key == "total":
			err = r.next(&announced)
		default:
			err = r.next(new(json.RawMessage))
		}
		if err != nil {
			return err
		}
	}
	if err := r.expect('}'); err != nil {
		return err
	}
	if _, err := r.Token(); !errors.Is(err, io.EOF) {
		return table.Errorf("the file continues after the end of the list")
	}
	if found < announced { // one page of a search
		return errFewerEntries(found, announced)
	}
	return nil
}

func (b *builder) readCSLResults(r *jsonReader) (found int, err error) {
	if err := r.expect('['); err != nil {
		return 0, err
	}
	for ; r.More(); found++ {
		var p cslParty
		var fields map[string]json.RawMessage
		if err := r.next(&p, &fields); err != nil {
			return 0, err
		}
		for name, value := range fields {
			if hasJSONValue(value) && !slices.Contains([]string{"name", "alt_names", "ids", "call_sign"}, name) {
				b.ignored.addField(name, 1)
			}
		}
		if err := b.addCSLParty(r, &p); err != nil {
			return 0, err
		}
	}
	return found, r.expect(']')
}
