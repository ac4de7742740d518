package party

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/table"
)

// OwnColumns returns the standard columns of a bank's own list or PEP list. See docs/reference/list-formats.md.
func OwnColumns() []string {
	return []string{"id", "type", "name", "aliases", "birth_date", "nationalities", "documents", "category", "position", "source", "valid_until"}
}

// WordKey reduces text to its letters in lower case, without accents. "Alias 2" thus equals "alias".
func WordKey(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(text))
}

// FieldOfHeader returns the field that a header names, or "". A remark in brackets is left out. Stored files
// are parsed again, so a new word here would change the entries of a list that has a column of that name.
func FieldOfHeader(header string) string {
	header, _, _ = strings.Cut(header, "(")
	switch WordKey(header) {
	case "id", "no", "nr", "number", "nummer", "ref", "reference", "identifier", "entryid", "recordid", "listid", "uniqueid", "groupid":
		return "id"
	case "type", "kind", "entitytype", "partytype", "subjecttype", "typ", "art", "tipo":
		return "type"
	case "name", "fullname", "primaryname", "entityname", "nom", "nomcomplet", "nombre", "nombrecompleto":
		return "name"
	case "firstname", "firstnames", "givenname", "givennames", "forename", "forenames", "vorname", "vornamen", "prenom", "prenoms":
		return "given_name"
	case "middlename", "middlenames", "patronymic":
		return "middle_name"
	case "surname", "lastname", "familyname", "nachname", "familienname", "nomdefamille", "apellido", "apellidos":
		return "surname"
	case "aliases", "alias", "aka", "akas", "alsoknownas", "othernames", "alternativenames", "alternatenames", "aliasnamen":
		return "aliases"
	case "birthdate", "birthdates", "dateofbirth", "datesofbirth", "dob", "born", "birthday", "yearofbirth", "birthyear", "geburtsdatum",
		"datedenaissance", "fechadenacimiento":
		return "birth_date"
	case "nationalities", "nationality", "citizenship", "citizenships", "staatsangehorigkeit", "nationalitat", "nationalite", "nacionalidad":
		return "nationalities"
	case "wallet", "walletaddress", "wallets", "btcaddress", "bitcoinaddress", "ethaddress", "cryptoaddress", "digitalcurrencyaddress",
		"documents", "document", "documentnumber", "documentnumbers", "documentno",
		"passport", "passportnumber", "passportno", "nationalid",
		"passnummer", "ausweisnummer", "passeport", "pasaporte":
		return "documents"
	case "category", "kategorie", "categorie", "categoria":
		return "category"
	case "position", "function", "role", "jobtitle", "funktion", "fonction", "cargo":
		return "position"
	case "source", "quelle", "fuente":
		return "source"
	case "validuntil", "validto", "gultigbis":
		return "valid_until"
	}
	return ""
}

// FieldOfOwnHeader is FieldOfHeader for a list that has a Mapping.
func FieldOfOwnHeader(header string) string {
	switch word, _, _ := strings.Cut(header, "("); WordKey(word) {
	case "reason", "reasons", "reasonforlisting", "listingreason", "comment", "comments", "remark", "remarks", "note", "notes", "grund", "begrundung",
		"bemerkung", "bemerkungen", "kommentar", "motif", "raison", "commentaire", "motivo", "comentario", "observaciones":
		return "reason"
	}
	return FieldOfHeader(header)
}

// ParseKind returns the kind that a usual word names, or "".
func ParseKind(word string) Kind {
	switch WordKey(word) {
	case "person", "individual", "naturalperson", "naturlicheperson", "personne", "personnephysique", "persona", "personafisica":
		return Person
	case "organisation", "organization", "entity", "legalentity", "legalperson", "company", "business", "corporate", "firma", "unternehmen",
		"juristischeperson", "societe", "entreprise", "personnemorale", "empresa", "personajuridica":
		return Organisation
	case "vessel", "ship", "schiff", "navire", "buque":
		return Vessel
	case "aircraft", "plane", "airplane", "flugzeug", "aeronef", "aeronave":
		return Aircraft
	}
	return ""
}

// SetHeader decides which columns are used, and as what.
func (r *Reader) SetHeader(headers []string) error {
	if r.Mapping == nil {
		return r.assignColumns(headers, headers, FieldOfHeader)
	}
	fieldOf, renamed := r.Mapping.Over(FieldOfOwnHeader), slices.Clone(headers)
	for i, header := range headers {
		if field, mapped := r.Mapping.Lookup(header); mapped {
			renamed[i], r.Mapped = field, true
		}
	}
	err := r.Mapping.Check(headers, fieldOf, IsRepeatable)
	if err == nil {
		err = r.assignColumns(headers, renamed, FieldOfOwnHeader)
	}
	return table.NewColumnsError(err, headers, fieldOf)
}

// assignColumns reads each column of the file as if it had the corresponding one of headers. A usual word yields to a
// standard column, except where a field takes several values.
func (r *Reader) assignColumns(inFile, headers []string, fieldOf table.FieldReader) error {
	t := &r.Record
	t.Columns = map[string]int{}
	for i, header := range headers {
		field := header
		if !slices.Contains(OwnColumns(), header) {
			field = fieldOf(header)
			if WordKey(header) == "groupid" && slices.ContainsFunc(headers, func(h string) bool { return h != header && FieldOfHeader(h) == "id" }) {
				field = "" // beside another ID, it may name a group of rows
			} else if _, taken := t.Columns[field]; !takesSeveral(field) && (taken || (field != header && slices.Contains(headers, field))) {
				if field == "name" || field == "given_name" || field == "middle_name" || field == "surname" {
					return table.Errorf("the column %.40q is a second %s: join the two, or call it aliases", inFile[i], field)
				}
				field = ""
			}
		}
		r.Columns = append(r.Columns, table.Column{Header: strings.Clone(inFile[i]), Field: strings.Clone(field)})
		if field == "" {
			continue
		}
		if _, taken := t.Columns[field]; !taken {
			t.Columns[field] = len(t.Header)
		}
		t.Header, r.from = append(t.Header, field), append(r.from, i)
	}
	for _, field := range []string{"name", "id", "type"} {
		switch {
		case slices.Contains(t.Header, field):
			continue
		case field == "name" && !slices.Contains(t.Header, "surname"):
			return ErrNoNameColumn
		case field != "name" && r.Mapping == nil:
			return table.Errorf("the column %q is missing", field)
		}
		t.Columns[field] = len(t.Header)
		t.Header, r.from = append(t.Header, field), append(r.from, noColumn)
	}
	t.Row = make([]string, len(t.Header))
	t.SortColumns(len(t.Header))
	return nil
}

// noColumn is an index beyond every row.
const noColumn = 1 << 30

func takesSeveral(field string) bool {
	return field == "aliases" || field == "birth_date" || field == "nationalities" || field == "documents" || field == "reason"
}

// mergeColumns joins the parts of a name, and the columns of one field, such as "Alias 1" and "Alias 2".
func (r *Reader) mergeColumns() {
	t := &r.Record
	for i, field := range t.Header {
		first := t.Columns[field]
		if first == i || table.Clean(t.Row[i]) == "" {
			continue
		}
		if r.Columns[r.from[i]].Header == r.Columns[r.from[first]].Header || !takesSeveral(field) {
			r.Report("the column %q is there twice, and only the first is read: rename or remove the second", field)
			continue
		}
		t.Row[first], t.Row[i] = strings.TrimPrefix(t.Row[first]+";"+t.Row[i], ";"), ""
	}
	name := t.Get("name")
	var parts []string
	for _, field := range []string{"given_name", "middle_name", "name", "surname"} {
		part := t.Get(field)
		// Beside a given name, "Name" may be the surname or the full name.
		if field == "name" || (part != "" && !strings.Contains(" "+WordsOf(name)+" ", " "+WordsOf(part)+" ")) {
			parts = append(parts, part)
		}
		if i, there := t.Columns[field]; there && field != "name" {
			t.Row[i] = ""
		}
	}
	if joined := table.Clean(strings.Join(parts, " ")); joined != name {
		r.Rewrite("name", joined)
	}
}

// WordsOf returns the words of a name in lower case, with single spaces between them.
func WordsOf(name string) string {
	return strings.Join(strings.Fields(strings.ToLower(strings.ReplaceAll(name, ",", " "))), " ")
}

// ErrNoNameColumn reports a file without a header.
const ErrNoNameColumn = table.FormatError("the file has no header that is known to mean the name")

// CountFields returns how many cells of a row name a field, or 0 if none of them is the name.
func CountFields(fieldOf table.FieldReader, cells []string) (n int) {
	named := false
	for _, cell := range cells {
		if field := fieldOf(cell); field != "" {
			n++
			named = named || field == "name" || field == "surname" || field == "company"
		}
	}
	if !named {
		return 0
	}
	return n
}

// FindHeader returns the row near the top of a text that names the most fields, the name among them, and of several the
// widest. If there is none, the error has the row that looks most like a header.
func FindHeader(fieldOf table.FieldReader, head []byte) (table.Header, error) {
	header, found := table.FindHeader(head, func(row table.Header) int {
		fields := CountFields(fieldOf, row.Cells)
		if fields == 0 {
			return 0
		}
		return fields*(len(head)+1) + len(row.Cells) // no row has so many cells that they outweigh a field
	})
	if !found {
		return table.Header{}, table.NewColumnsError(ErrNoNameColumn, header.Cells, fieldOf)
	}

	header.Strict = true
	return header, nil
}

// IsRepeatable reports whether several columns can be read as a field.
func IsRepeatable(field string) bool {
	return field == "party" || takesSeveral(field) || IsStandingField(field)
}

// IsStandingField reports whether a field says what a person is to the bank today.
func IsStandingField(field string) bool {
	return slices.Contains([]string{"status", "closed", "fraud", "pep"}, field)
}
