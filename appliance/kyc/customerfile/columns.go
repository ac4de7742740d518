package customerfile

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// customerField returns the field that a header names, or "". "No." is not a reference, because it usually
// counts the rows and would tie them to unrelated customers.
func customerField(header string) string {
	word, _, _ := strings.Cut(header, "(")
	switch party.WordKey(word) {
	case "reference", "ref", "subjectref", "customerid", "customerno", "customernumber", "customerref", "customerreference", "clientid", "clientno",
		"clientnumber", "clientref", "clientreference", "cif", "cifno", "cifnumber", "referenz", "kundennummer", "kundennr", "numeroclient",
		"numerodeclient", "referencia", "numerodecliente":
		return "reference"
	case "no", "nr", "number", "nummer":
		return ""
	case "accountnumber", "accountno", "accountnr", "accountid", "account", "kontonummer", "kontonr", "numerodecompte", "numerodecuenta":
		return "id"
	case "christianname", "christiannames", "first", "given", "fname":
		return "given_name"
	case "middle", "mname":
		return "middle_name"
	case "last", "family", "lname", "lastnames", "surnames", "zuname":
		return "surname"
	case "customername", "clientname", "accountholder", "kundenname", "nomduclient":
		return "name"
	case "company", "companyname", "organisation", "organization", "organisationname", "organizationname", "firma", "firmenname", "raisonsociale",
		"businessname", "tradingname", "tradingas":
		return "company"
	case "customertype", "clienttype", "kundentyp":
		return "type"
	}
	field := party.FieldOfHeader(header)
	if field == "" && partyHeader.MatchString(party.WordKey(header)) && !detailHeader.MatchString(party.WordKey(header)) {
		return "party"
	}
	if slices.Contains([]string{"category", "position", "source", "valid_until"}, field) {
		return ""
	}
	return field
}

func (r *customerReader) setHeader(cells []string) error {
	if err := r.Mapping.Check(cells, r.fieldOf, party.IsRepeatable); err != nil {
		return table.NewColumnsError(err, cells, r.fieldOf)
	}
	var headers []string
	for _, cell := range cells {
		field := r.fieldOf(cell)
		if field != "" && field != "id" && !party.IsRepeatable(field) && slices.Contains(r.fields, field) {
			return table.NewColumnsError(table.Errorf("the column %.40q is a second %s: ignore one of the two", cell, field), cells, r.fieldOf)
		}
		r.fields, r.columns = append(r.fields, field), append(r.columns, table.Column{Header: strings.Clone(table.HeaderKey(cell)), Field: field})
		if slices.Contains(HistoryFields(), field) {
			field = ""
		}
		switch field {
		case "", "id", "reference", "type", "company", "party":
			headers = append(headers, "")
		case "name":
			headers = append(headers, field)
		case "given_name", "middle_name", "surname":
			headers = append(headers, strings.ReplaceAll(field, "_", " "))
		default:
			headers = append(headers, field+" ("+table.HeaderKey(cell)+")")
		}
	}
	resolveReference(r.columns)
	r.Survey.Columns = r.columns
	if err := r.findGroups(); err != nil {
		return table.NewColumnsError(err, cells, r.fieldOf)
	}
	for i, cell := range cells {
		r.fields[i] = r.columns[i].Field
		// Release 0.6.0 ignored the standing, and an import that it began must find the same rows.
		isIgnored := (r.fields[i] == "" && r.columns[i].Header != ProblemColumn) || party.IsStandingField(r.fields[i])
		if isIgnored && (!detailHeader.MatchString(party.WordKey(cell)) || nameHeader.MatchString(party.WordKey(cell))) {
			r.unknown = append(r.unknown, i)
		}
	}
	r.split = findSplitColumns(cells, r.fields)
	if !slices.Contains(r.fields, "name") { // for a company's name
		r.fields, headers = append(r.fields, "name"), append(headers, "name")
	}
	r.cells = make([]string, len(headers)+1)
	return r.own.SetHeader(append(headers, "type"))
}

// resolveReference reads the first id or account number as the reference if no other column is, and ignores the others.
func resolveReference(columns []table.Column) {
	taken := slices.ContainsFunc(columns, func(c table.Column) bool { return c.Field == "reference" })
	for i := range columns {
		switch c := &columns[i]; {
		case c.Field == "id" && taken:
			c.Field = ""
		case c.Field == "id":
			c.Field, taken = "reference", true
		}
	}
}

// Fields returns what a column of a file of customers can be read as.
func Fields() []string {
	return []string{"reference", "type", "name", "given_name", "middle_name", "surname", "company", "party", "aliases", "birth_date", "nationalities",
		"documents"}
}
