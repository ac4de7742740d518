package list

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// ftmEntity is a line of a FollowTheMoney file: a party, or a record such as a passport that refers to one.
type ftmEntity struct {
	ID         string
	Schema     string
	Caption    string
	Referents  []string
	Target     *bool // false for a party that is only related to a listed one
	Properties struct {
		Name, Alias, PreviousName, WeakAlias, FirstName, LastName []string
		BirthDate, Nationality, Citizenship, Country              []string
		Topics, ProgramID, Position, Notes                        []string

		PassportNumber, IDNumber, TaxNumber, InnCode, RegistrationNumber, OgrnCode, LeiCode, SwiftBic, ImoNumber []string

		Holder, Number  []string // of a Passport, an Identification or a CryptoWallet
		PublicKey       []string // of a CryptoWallet
		Entity, EndDate []string // of a Sanction
	}
}

// ftmKind returns the kind of party that a schema describes, or "" if it describes something else.
func ftmKind(schema string) Kind {
	switch schema {
	case "Person", "LegalEntity": // customers are screened against a party of unknown type
		return Person
	case "Organization", "Company", "PublicBody":
		return Organisation
	case "Vessel":
		return Vessel
	case "Airplane":
		return Aircraft
	}
	return ""
}

// ftmParser is the parser state for a FollowTheMoney file, in which a record may precede its party.
type ftmParser struct {
	*builder
	file       string
	line       int
	documents  map[string][]Document // keyed by the holder's ID
	names      map[string][]string   // in documents, keyed likewise
	sanctioned map[string]bool       // parties with a sanction that has no end
	terms      ftmTerms
}

// WithLine adds the file and line to an error.
func (p *ftmParser) WithLine(err error) error {
	return &table.Error{File: p.file, Line: p.line, Err: err}
}

// readFTM reads OpenSanctions' entities.ftm.json, which has one entity on each line.
func readFTM(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = OpenSanctions
	if err := g.reserve(ctx, f.file, `"name"`); err != nil {
		return err
	}
	s, err := table.Open(ctx, f.file)
	if err != nil {
		return err
	}
	defer s.Close()
	p := &ftmParser{builder: g, file: f.file.Name, documents: map[string][]Document{}, names: map[string][]string{}, sanctioned: map[string]bool{}}
	p.terms = newFTMTerms()
	for last := false; !last; {
		p.line++
		s.BeginEntry()
		line, err := s.ReadBytes('\n')
		if last = errors.Is(err, io.EOF); err != nil && !last {
			return p.WithLine(err)
		}
		if line = bytes.TrimSpace(line); len(line) == 0 {
			continue
		}
		if last && !json.Valid(line) {
			return p.WithLine(table.ErrCutOff)
		}
		if err := p.addLine(line); err != nil {
			return p.WithLine(err)
		}
	}
	p.link()
	g.sumMeanings(p.linkTerms())
	return nil
}

func (p *ftmParser) addLine(line []byte) error {
	var e ftmEntity
	if err := unmarshalJSON(line, &e); err != nil {
		return err
	}
	if err := p.addTerm(&e, line); err != nil {
		return err
	}
	v := &e.Properties
	switch e.Schema {
	case "":
		return table.Errorf("the line is no entity, because it has no schema: use entities.ftm.json")
	case "Passport", "Identification", "CryptoWallet":
		return p.addDocuments(&e, line)
	case "Sanction":
		for _, id := range v.Entity {
			p.sanctioned[CleanID(id)] = p.sanctioned[CleanID(id)] || len(v.EndDate) == 0
		}
		return nil
	}
	return p.addParty(&e, line)
}

func (p *ftmParser) addDocuments(e *ftmEntity, line []byte) error {
	v := &e.Properties
	extras, err := p.readProperties(line)
	if err != nil {
		return err
	}
	numbers := slices.Concat(v.Number, v.PassportNumber, v.PublicKey, extras.take("cryptoAddress"), extras.take("personalNumber"))
	name := extras.takeName("givenName", "surname")
	switch {
	case len(v.Holder) == 0:
		p.ignored.add(holderless, 1)
	case !p.readsExtras():
		v.Holder = v.Holder[:1]
	case len(v.Holder)*len(numbers) > maxParts:
		return table.Errorf("the record %s gives its holders more than %d numbers", CleanID(e.ID), maxParts)
	}
	country := p.onlyCountry(v.Country)
	for _, id := range v.Holder {
		id = CleanID(id)
		for _, number := range numbers {
			p.documents[id] = append(p.documents[id], Document{e.Schema, number, country})
		}
		if len(p.documents[id]) > maxParts {
			return table.Errorf("the entry %s has more than %d documents", id, maxParts)
		}
		if strings.Contains(name, " ") {
			p.names[id] = append(p.names[id], name)
		}
	}
	return nil
}

func (p *ftmParser) addParty(e *ftmEntity, line []byte) error {
	v := &e.Properties
	r := record{id: e.ID, formerIDs: e.Referents, kind: ftmKind(e.Schema), untyped: e.Schema == "LegalEntity"}
	if r.kind == "" {
		p.skipRecord(e)
		return nil
	}
	extras, err := p.readProperties(line)
	if err != nil {
		return err
	}
	for _, values := range [][]string{v.Name, v.Alias, v.PreviousName, v.WeakAlias, v.FirstName, v.LastName, v.Topics, v.ProgramID, v.Position, v.Notes} {
		slices.Sort(values) // their order changes from one export to the next
	}
	// A party that is only related to a listed one gets weak names, so that it is shown but raises no alert by its name.
	related := e.Target != nil && !*e.Target && !slices.ContainsFunc(v.Topics, func(t string) bool { return isPEPTopic(t) || t == "sanction" })
	if slices.Contains(v.Name, e.Caption) {
		r.addNames(related, e.Caption)
	}
	r.addNames(related, slices.Concat(v.Name, v.Alias, v.PreviousName)...)
	if len(r.names) == 0 && len(v.FirstName) > 0 && len(v.LastName) > 0 {
		r.addNames(related, v.FirstName[0]+" "+v.LastName[0])
	}
	p.addExtras(&r, extras, len(v.Name) > 0, related)
	r.addNames(true, v.WeakAlias...)
	if len(r.names) == 0 {
		p.ignored.add(nameless, 1)
		return nil // some parties are known only by a number
	}
	r.births, r.countries = p.parseBirths(p, parseAnyDate, v.BirthDate...), slices.Concat(v.Nationality, v.Citizenship)
	r.programs, r.remarks = slices.Concat(v.Topics, v.ProgramID), slices.Concat(v.Position, v.Notes)
	if related {
		r.remarks = slices.Insert(r.remarks, 0, relatedRemark)
	}
	r.addNumbers("Passport", v.PassportNumber)
	r.addNumbers("ID", v.IDNumber)
	r.addNumbers("Tax ID", slices.Concat(v.TaxNumber, v.InnCode))
	r.addNumbers("Registration", slices.Concat(v.RegistrationNumber, v.OgrnCode, v.LeiCode))
	r.addNumbers(bankCode, v.SwiftBic)
	r.addNumbers("IMO", v.ImoNumber)
	if i, there := p.at[CleanID(table.Clean(r.id))]; there {
		p.list.Entries[i].unshare()
	}
	return p.addCompacted(&r)
}

// link gives the parties their documents, once all lines are known. It also marks the PEPs as release 0.6.0 did, which
// sumMeanings corrects.
func (p *ftmParser) link() {
	for i := range p.list.Entries {
		e := &p.list.Entries[i]
		e.Documents, e.Programs = slices.Clone(e.Documents), slices.Clone(e.Programs) // they are shared
		for _, d := range p.documents[e.ID] {
			e.addDocument(d.Kind, d.Number, d.Country)
		}
		delete(p.documents, e.ID)
		if names := p.names[e.ID]; names != nil {
			e.unshare()
			for _, name := range names {
				p.addExtraName(e, name, e.Names[0].Weak)
			}
		}
		e.Programs = slices.DeleteFunc(e.Programs, func(code string) bool { return code == pepProgram }) // only the rule below may grant it
		if !p.sanctioned[e.ID] && slices.ContainsFunc(e.Programs, isPEPTopic) && !slices.ContainsFunc(e.Programs, isAdverse) {
			e.Programs = append(e.Programs, pepProgram)
		}
		p.compact(e)
	}
	for _, left := range p.documents {
		p.ignored.add(holderless, len(left))
	}
}

// relatedRemark begins the remarks of a party that is no target.
const relatedRemark = "Not listed itself, but related to a listed party"

// pepProgram marks an entry as a mere PEP, as the category "pep" of a bank's own list does.
const pepProgram = "pep"

// isPEPTopic reports whether a topic marks a PEP, or a relative or close associate of one.
func isPEPTopic(topic string) bool { return topic == "role.pep" || topic == "role.rca" }

// isAdverse reports whether a topic or program says more than that a party holds an office or is of public
// interest. An unknown one does, so that a new kind of sanction is never taken for a mere PEP.
func isAdverse(code string) bool {
	group, _, _ := strings.Cut(code, ".")
	return !slices.Contains([]string{"role", "gov", "pol", "mil", "rel", "poi"}, group)
}
