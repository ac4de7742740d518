package archive

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/textfile/charset"
)

const (
	// MappingFile is the name of a mapping in the folder of a command's results.
	MappingFile = "mapping.yaml"
	// maxMapping has room for a thousand long values in each of ten columns.
	maxMapping = 4 << 20
	// ignore is the field of a column that is not read.
	ignore = "ignore"
	// irrelevant is ignore for a column that only seems to matter, and ends the warning about it.
	irrelevant = "irrelevant"
)

// mapping is the file in which a person explains an export. It may leave out anything.
type mapping struct {
	Encoding     string                       `json:"encoding"`
	Sheet        string                       `json:"sheet"`
	Columns      map[string]string            `json:"columns"`
	Values       map[string]map[string]string `json:"values"`
	Dates        map[string]string            `json:"dates"`
	Paths        map[string]string            `json:"path_prefixes"`
	Perpetrators string                       `json:"perpetrators"`

	name string // empty if none was given
	text []byte
	doc  *strictyaml.Document
}

// readMapping returns an empty mapping for an empty name.
func readMapping(name string) (*mapping, error) {
	if name == "" {
		return &mapping{}, nil
	}
	text, err := cli.ReadText(name, maxMapping)
	if err != nil {
		return nil, err
	}
	return parseMapping(name, text)
}

func parseMapping(name string, text []byte) (*mapping, error) {
	if _, err := charset.Decode(text, ""); err != nil {
		if undecodable, ok := errors.AsType[*charset.Error](err); ok {
			return nil, cli.Refusef(name, "line %d: %v; save the mapping as UTF-8, whatever the encoding of the export", undecodable.Line, undecodable)
		}
		return nil, err
	}
	m := &mapping{name: name, text: text}
	m.doc = strictyaml.Read(text, m)
	if err := charset.Check(m.Encoding); err != nil {
		m.doc.AddMistake("encoding", "%v", err)
	}
	if m.Perpetrators != "" {
		m.checkWord("perpetrators", flagWord(m.Perpetrators), []string{customerfile.Yes, customerfile.No})
	}
	columnOf := map[string]string{}
	for _, header := range slices.Sorted(maps.Keys(m.Columns)) {
		m.checkWord("columns/"+header, m.Columns[header], append(fields(), ignore, irrelevant))
		field := m.field(header)
		if other, taken := columnOf[field]; taken && field != "" && !party.IsRepeatable(field) {
			m.doc.AddMistake("columns/"+header, "the columns %.40q and %.40q are both the %s: set one to ignore", other, header, field)
		}
		columnOf[field] = header
	}
	for header, order := range m.Dates {
		m.checkWord("dates/"+header, order, append(customerfile.DateOrders(), customerfile.Unknown))
	}
	for prefix, inside := range m.Paths {
		if !customerfile.IsInside(customerfile.CleanPath(inside)) {
			m.doc.AddMistake("path_prefixes/"+prefix, "%.60q must be a folder inside that of the pictures, or a dot; --pictures names another", inside)
		}
	}
	return m, m.mistakes()
}

func (m *mapping) checkWord(path, word string, allowed []string) {
	if !slices.Contains(allowed, word) {
		m.doc.AddMistake(path, "%.40q must be one of %s%s", word, cli.JoinCommas(allowed), strictyaml.DidYouMean(word, allowed))
	}
}

// flagWord returns yes and no for YAML's own words.
func flagWord(word string) string {
	switch word {
	case "true":
		return customerfile.Yes
	case "false":
		return customerfile.No
	}
	return word
}

func (m *mapping) mistakes() error {
	if err := m.doc.Err(); err != nil {
		return &cli.InputError{File: m.name, Err: err}
	}
	return nil
}

// checkAgainst returns the mistakes that only a file's columns show. refusal is the error of reading that file, or nil.
func (m *mapping) checkAgainst(columns []table.Column, refusal error) error {
	if m.doc == nil || len(columns) == 0 {
		return nil
	}
	fieldOf := func(section, header string) string {
		i := slices.IndexFunc(columns, func(c table.Column) bool { return c.Header == table.HeaderKey(header) })
		if i < 0 {
			if section != "columns" || errors.As(refusal, new(*table.ColumnsError)) {
				m.doc.AddMistake(section+"/"+header, "the file has no column %.40q: correct or remove it", header)
			}
			return ""
		}
		return columns[i].Field
	}
	for header := range m.Columns {
		fieldOf("columns", header)
	}
	for header := range m.Dates {
		fieldOf("dates", header)
	}
	for header, values := range m.Values {
		field := fieldOf("values", header)
		allowed := append(customerfile.MeaningsOf(field), customerfile.Unknown)
		if len(allowed) == 1 { // the column is not coded
			allowed = []string{customerfile.None}
		}
		for text, meaning := range values {
			if field != "" {
				m.checkWord("values/"+header+"/"+text, flagWord(meaning), allowed)
			}
		}
	}
	return m.mistakes()
}

// field returns what a column of the mapping is read as, or "".
func (m *mapping) field(header string) string {
	if m.Columns[header] == ignore || m.Columns[header] == irrelevant {
		return ""
	}
	return m.Columns[header]
}

// isIrrelevant reports whether a person has looked at the column with a table.HeaderKey, and set it aside.
func (m *mapping) isIrrelevant(key string) bool {
	for header, field := range m.Columns {
		if field == irrelevant && table.HeaderKey(header) == key {
			return true
		}
	}
	return false
}

func (m *mapping) meanings() customerfile.Meanings {
	all := customerfile.Meanings{
		Sheet:        m.Sheet,
		Values:       map[string]map[string]string{},
		Dates:        map[string]string{},
		Paths:        map[string]string{},
		Perpetrators: flagWord(m.Perpetrators) == customerfile.Yes,
	}
	for header, values := range m.Values {
		meanings := map[string]string{}
		for text, meaning := range values {
			meanings[strings.Join(strings.Fields(text), " ")] = flagWord(meaning)
		}
		all.Values[table.HeaderKey(header)] = meanings
	}
	for header, order := range m.Dates {
		all.Dates[table.HeaderKey(header)] = order
	}
	for prefix, inside := range m.Paths {
		if inside != customerfile.Unknown {
			all.Paths[prefix] = inside
		}
	}
	return all
}
