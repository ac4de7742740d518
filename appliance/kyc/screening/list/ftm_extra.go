package list

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// ftmProperties holds all properties of an entity, so that an unknown one is noticed.
type ftmProperties map[string]json.RawMessage

// readProperties returns a line's properties, or none unless the extras are read.
func (p *ftmParser) readProperties(line []byte) (ftmProperties, error) {
	if !p.readsExtras() {
		return nil, nil
	}
	var e struct{ Properties ftmProperties }
	err := unmarshalJSON(line, &e)
	return e.Properties, err
}

// take returns the sorted texts of a property, and removes it. A property with other content stays.
func (v ftmProperties) take(name string) (texts []string) {
	if v[name] == nil || json.Unmarshal(v[name], &texts) != nil {
		return nil
	}
	delete(v, name)
	slices.Sort(texts)
	return texts
}

// takeName joins the first value of each part of a name.
func (v ftmProperties) takeName(parts ...string) string {
	var words []string
	for _, part := range parts {
		if texts := v.take(part); len(texts) > 0 {
			words = append(words, texts[0])
		}
	}
	return table.Clean(strings.Join(words, " "))
}

// addExtras adds the names and numbers of a party that ftmEntity lacks. The properties are those of FollowTheMoney 4.11.
func (p *ftmParser) addExtras(r *record, v ftmProperties, hasName, weak bool) {
	if !hasName {
		if name := v.takeName("firstName", "secondName", "middleName", "fatherName", "lastName"); name != "" {
			r.addNames(weak || !strings.Contains(name, " "), name)
		}
	}
	r.addNames(weak, v.take("abbreviation")...)
	for _, name := range slices.Sorted(maps.Keys(v)) {
		switch name {
		case "name", "alias", "previousName", "weakAlias", "firstName", "secondName", "middleName", "fatherName", "motherName", "lastName",
			"topics", "position", "passportNumber", "idNumber", "taxNumber", "innCode", "registrationNumber", "ogrnCode", "leiCode", "swiftBic", "imoNumber":
			continue // addParty reads it, or it is part of a name
		case "socialSecurityNumber", "npiCode", "licenseNumber":
			r.addNumbers("ID", v.take(name))
		case "vatCode", "voenCode", "irsCode", "giiNumber", "jibCode":
			r.addNumbers("Tax ID", v.take(name))
		case "uscCode", "okpoCode", "dunsCode", "uniqueEntityId", "cageCode", "cikCode", "mbsCode", "bikCode", "pfrNumber", "isinCode", "crsNumber":
			r.addNumbers("Registration", v.take(name))
		case "mmsi":
			r.addNumbers("MMSI", v.take(name))
		case "callSign", "icaoCode":
			r.addNumbers(callSign, v.take(name))
		case "serialNumber":
			r.addNumbers("Serial Number", v.take(name))
		}
		if hasJSONValue(v[name]) {
			p.ignored.addField(name, 1)
		}
	}
}

// skipRecord counts a record that becomes no entry, if it is listed itself.
func (p *ftmParser) skipRecord(e *ftmEntity) {
	if e.Schema != "Address" && e.Schema != "Position" && (e.Target != nil && *e.Target || len(e.Properties.Name)+len(e.Properties.Topics) > 0) {
		p.ignored.add(ofSchema(e.Schema), 1)
	}
}

// These describe records that become no entry.
const (
	nameless   = "parties without a name"
	holderless = "documents and wallets without a listed holder"
)

func ofSchema(schema string) string { return fmt.Sprintf("records of the type %.40q", schema) }
