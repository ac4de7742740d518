package list

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

type secoProgram struct {
	Keys []struct {
		Language string `xml:"lang,attr"`
		Text     string `xml:",chardata"`
	} `xml:"program-key"`
	Sets []struct {
		ID string `xml:"ssid,attr"`
	} `xml:"sanctions-set"`
}

type secoTarget struct {
	Raw           []byte             `xml:",innerxml"`
	ID            string             `xml:"ssid,attr"`
	Sets          []string           `xml:"sanctions-set-id"`
	Individual    *secoParty         `xml:"individual"`
	Entity        *secoParty         `xml:"entity"`
	Object        *secoParty         `xml:"object"`
	Modifications []secoModification `xml:"modification"`
}

type secoModification struct {
	Type      string `xml:"modification-type,attr"`
	Effective string `xml:"effective-date,attr"`
	Published string `xml:"publication-date,attr"`
	Enacted   string `xml:"enactment-date,attr"`
}

func (m secoModification) day() string { return cmp.Or(m.Effective, m.Published, m.Enacted) }

type secoParty struct {
	Type           string         `xml:"object-type,attr"`
	Identities     []secoIdentity `xml:"identity"`
	Justifications []string       `xml:"justification"`
	Other          []string       `xml:"other-information"`
}

type secoIdentity struct {
	Main   bool       `xml:"main,attr"`
	Names  []secoName `xml:"name"`
	Births []struct {
		Year     string `xml:"year,attr"`
		Month    string `xml:"month,attr"`
		Day      string `xml:"day,attr"`
		Calendar string `xml:"calendar,attr"`
		Quality  string `xml:"quality,attr"`
	} `xml:"day-month-year"`
	Nationalities []struct {
		Code string `xml:"iso-code,attr"`
		Name string `xml:",chardata"`
	} `xml:"nationality>country"`
	Documents []struct {
		Type   string `xml:"document-type,attr"`
		Number string `xml:"number"`
		Issuer struct {
			Code string `xml:"code,attr"`
		} `xml:"issuer"`
	} `xml:"identification-document"`
}

type secoName struct {
	Type    string `xml:"name-type,attr"`
	Quality string `xml:"quality,attr"`
	Parts   []struct {
		Type     string `xml:"name-part-type,attr"`
		Value    string `xml:"value"`
		Variants []struct {
			Language string `xml:"lang,attr"`
			Script   string `xml:"script,attr"`
			Text     string `xml:",chardata"`
		} `xml:"spelling-variant"`
	} `xml:"name-part"`
}

// secoParser is the parser state for SECO's list, which defines the programs before the targets.
type secoParser struct {
	*builder
	programs map[string]string // keyed by the ID of a sanctions set
	delisted int
}

// readSECO reads the Swiss list, without the de-listed targets that it keeps as history.
func readSECO(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = SECO
	p := &secoParser{builder: g, programs: map[string]string{}}
	err := readElements(ctx, f.file, map[string]elementReader{
		"swiss-sanctions-list": container(func(attributes map[string]string) error {
			if kind := attributes["list-type"]; kind != "" && kind != "whole-list" {
				return table.Errorf("the file is of the type %.40q: download the whole list", kind)
			}
			g.list.Published = parseDay(attributes["date"])
			return nil
		}),
		"sanctions-program": whole(p.addProgram),
		"target":            whole(p.addTarget),
	})
	if err == nil && len(g.list.Entries) == 0 && p.delisted > 0 {
		return &table.Error{File: f.file.Name, Err: table.Errorf("the file has only de-listed targets")}
	}
	return err
}

func (p *secoParser) addProgram(_ *xmlReader, s *secoProgram) error {
	var key string
	for _, k := range s.Keys {
		if key == "" || k.Language == "eng" {
			key = table.Clean(k.Text)
		}
	}
	if len(key) > maxSECOName || len(p.programs)+len(s.Sets) > maxParts {
		return table.Errorf("a program's key has more than %d bytes, or there are more than %d sanctions sets", maxSECOName, maxParts)
	}
	for _, set := range s.Sets {
		p.programs[set.ID] = key
	}
	return nil
}

// delisting returns the target's latest modification if that is a de-listing. A target may be listed again.
func (t *secoTarget) delisting() (secoModification, bool) {
	if len(t.Modifications) == 0 {
		return secoModification{}, false
	}
	// Of several on one day, MaxFunc returns the first, and SECO writes the latest first.
	latest := slices.MaxFunc(t.Modifications, func(a, b secoModification) int { return cmp.Compare(a.day(), b.day()) })
	return latest, latest.Type == "de-listed"
}

func (p *secoParser) addTarget(d *xmlReader, t *secoTarget) error {
	var until string
	if m, delisted := t.delisting(); delisted {
		if p.list.Published.IsZero() || !parseDay(m.Effective).After(p.list.Published) {
			p.delisted++
			return nil
		}
		until = parseDay(m.Effective).Format(time.DateOnly) // announced, but not yet in force
	}
	party := cmp.Or(t.Individual, t.Entity, t.Object)
	if party == nil {
		return table.Errorf("the target %.40q is no individual, entity or object", t.ID)
	}
	r := record{id: t.ID, kind: Organisation, remarks: slices.Concat(party.Justifications, party.Other)}
	switch {
	case t.Individual != nil:
		r.kind = Person
	case party.Type == "aircraft":
		r.kind = Aircraft
	case t.Object != nil:
		r.kind = Vessel
	}
	for _, set := range t.Sets {
		r.programs = append(r.programs, p.programs[table.Clean(set)])
	}
	for _, main := range []bool{true, false} {
		for _, i := range party.Identities {
			if i.Main != main {
				continue
			}
			if err := p.addIdentity(d, &r, &i); err != nil {
				return err
			}
		}
	}
	e, err := p.addXMLRecord(&r, t.Raw)
	if err == nil {
		e.Until = until
	}
	return err
}

func (p *secoParser) addIdentity(d *xmlReader, r *record, i *secoIdentity) error {
	for _, primary := range []bool{true, false} {
		for _, n := range i.Names {
			if (n.Type == "primary-name") != primary {
				continue
			}
			spellings, err := n.spellings()
			if err != nil {
				return err
			}
			r.addNames(n.Quality == "low" && !primary, spellings...)
		}
	}
	for _, b := range i.Births {
		year, _ := strconv.Atoi(b.Year)
		month, _ := strconv.Atoi(b.Month)
		day, _ := strconv.Atoi(b.Day)
		if born, ok := party.NewDate(year, month, day); ok && (b.Calendar == "" || strings.EqualFold(b.Calendar, "gregorian")) {
			born.About = b.Quality == "low"
			r.births = append(r.births, born)
		} else {
			p.skipDate(d.WithLine(errBirth).Error(), b.Year+"-"+b.Month+"-"+b.Day+" "+b.Calendar)
		}
	}
	for _, c := range i.Nationalities {
		r.countries = append(r.countries, cmp.Or(c.Code, c.Name))
	}
	for _, id := range i.Documents {
		r.documents = append(r.documents, Document{id.Type, id.Number, id.Issuer.Code})
	}
	return nil
}

// These limit a name, because each of its spellings may repeat its parts.
const (
	maxSECOName  = 2 << 10
	maxSpellings = 100
)

// spellings returns the name, and then the name in each language and script in which a part has a variant.
func (n *secoName) spellings() ([]string, error) {
	var values []string
	for _, part := range n.Parts {
		if part.Type == "title" && len(n.Parts) > 1 {
			part.Value = ""
		}
		values = append(values, part.Value)
	}
	all := []string{strings.Join(values, " ")}
	type spelling struct {
		language, script string
		nth              int // a part may have several variants in one language and script
	}
	var order []spelling
	words := map[spelling][]string{}
	for i, part := range n.Parts {
		if values[i] == "" {
			continue
		}
		seen := map[spelling]int{}
		for _, v := range part.Variants {
			first := spelling{v.Language, v.Script, 0}
			s := spelling{v.Language, v.Script, seen[first]}
			seen[first]++
			if words[s] == nil {
				if len(order) == maxSpellings || len(all[0]) > maxSECOName {
					return nil, table.Errorf("a name has more than %d spellings or %d bytes", maxSpellings, maxSECOName)
				}
				order, words[s] = append(order, s), make([]string, len(values))
			}
			words[s][i] = v.Text
		}
	}
	for _, s := range order {
		for i := range values {
			words[s][i] = cmp.Or(words[s][i], words[spelling{s.language, s.script, 0}][i], values[i])
		}
		text := strings.Join(words[s], " ")
		if len(text) > maxSECOName {
			return nil, table.Errorf("a name has more than %d bytes", maxSECOName)
		}
		all = append(all, text)
	}
	return all, nil
}
