package list

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// ownColumns returns the standard columns of a bank's own list or PEP list. See docs/reference/list-formats.md.
func ownColumns() []string {
	return []string{"id", "type", "name", "aliases", "birth_date", "nationalities", "documents", "category", "position", "source", "valid_until"}
}

// isOwnHeader reports whether names hold enough standard columns to be the header of a bank's own list.
func isOwnHeader(names []string) bool {
	known := 0
	for _, name := range ownColumns() {
		if slices.Contains(names, name) {
			known++
		}
	}
	return known >= 3
}

// isUsualHeader reports whether cells name three fields in usual words, one of which is the name.
func isUsualHeader(cells []string) bool {
	fields := map[string]bool{}
	for _, cell := range cells {
		fields[fieldOfHeader(cell)] = true
	}
	delete(fields, "")
	return len(fields) >= 3 && (fields["name"] || fields["surname"])
}

// wordKey reduces text to its letters in lower case, without accents. "Alias 2" thus equals "alias".
func wordKey(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(text))
}

// fieldOfHeader returns the field that a header names, or "". A remark in brackets is left out. Stored files
// are parsed again, so a new word here would change the entries of a list that has a column of that name.
func fieldOfHeader(header string) string {
	header, _, _ = strings.Cut(header, "(")
	switch wordKey(header) {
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

// fieldOfOwnHeader is fieldOfHeader for a list that has a Mapping.
func fieldOfOwnHeader(header string) string {
	switch word, _, _ := strings.Cut(header, "("); wordKey(word) {
	case "reason", "reasons", "reasonforlisting", "listingreason", "comment", "comments", "remark", "remarks", "note", "notes", "grund", "begrundung",
		"bemerkung", "bemerkungen", "kommentar", "motif", "raison", "commentaire", "motivo", "comentario", "observaciones":
		return "reason"
	}
	return fieldOfHeader(header)
}

// kindOfWord returns the kind that a usual word names, or "".
func kindOfWord(word string) Kind {
	switch wordKey(word) {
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

// setHeader decides which columns are used, and as what.
func (r *ownReader) setHeader(headers []string) error {
	if r.mapping == nil {
		return r.assignColumns(headers, headers, fieldOfHeader)
	}
	fieldOf, renamed := r.mapping.over(fieldOfOwnHeader), slices.Clone(headers)
	for i, header := range headers {
		if field, mapped := r.mapping.lookup(header); mapped {
			renamed[i], r.list.Mapped = field, true
		}
	}
	err := r.mapping.check(headers, fieldOf)
	if err == nil {
		err = r.assignColumns(headers, renamed, fieldOfOwnHeader)
	}
	return newColumnsError(err, headers, fieldOf)
}

// assignColumns reads each column of the file as if it had the corresponding one of headers. A usual word yields to a
// standard column, except where a field takes several values.
func (r *ownReader) assignColumns(inFile, headers []string, fieldOf fieldReader) error {
	t := &r.table
	t.columns = map[string]int{}
	for i, header := range headers {
		field := header
		if !slices.Contains(ownColumns(), header) {
			r.list.Extended = true
			field = fieldOf(header)
			if wordKey(header) == "groupid" && slices.ContainsFunc(headers, func(h string) bool { return h != header && fieldOfHeader(h) == "id" }) {
				field = "" // beside another ID, it may name a group of rows
			} else if _, taken := t.columns[field]; !takesSeveral(field) && (taken || field != header && slices.Contains(headers, field)) {
				if field == "name" || field == "given_name" || field == "middle_name" || field == "surname" {
					return formatErrorf("the column %.40q is a second %s: join the two, or call it aliases", inFile[i], field)
				}
				field = ""
			}
		}
		r.Columns = append(r.Columns, Column{strings.Clone(inFile[i]), strings.Clone(field)})
		if field == "" {
			continue
		}
		if _, taken := t.columns[field]; !taken {
			t.columns[field] = len(t.header)
		}
		t.header, r.from = append(t.header, field), append(r.from, i)
	}
	for _, field := range []string{"name", "id", "type"} {
		switch {
		case slices.Contains(t.header, field):
			continue
		case field == "name" && !slices.Contains(t.header, "surname"):
			return errNoNameColumn
		case field != "name" && r.mapping == nil:
			return formatErrorf("the column %q is missing", field)
		}
		t.columns[field] = len(t.header)
		t.header, r.from = append(t.header, field), append(r.from, noColumn)
	}
	t.row = make([]string, len(t.header))
	for i := range t.header {
		t.sorted = append(t.sorted, i)
	}
	slices.SortFunc(t.sorted, func(a, b int) int { return cmp.Compare(t.header[a], t.header[b]) })
	return nil
}

// noColumn is an index beyond every row.
const noColumn = 1 << 30

func takesSeveral(field string) bool {
	return field == "aliases" || field == "birth_date" || field == "nationalities" || field == "documents" || field == "reason"
}

// mergeColumns joins the parts of a name, and the columns of one field, such as "Alias 1" and "Alias 2".
func (r *ownReader) mergeColumns() {
	t := &r.table
	for i, field := range t.header {
		first := t.columns[field]
		if first == i || clean(t.row[i]) == "" {
			continue
		}
		if r.Columns[r.from[i]].Header == r.Columns[r.from[first]].Header || !takesSeveral(field) {
			r.report("the column %q is there twice, and only the first is read: rename or remove the second", field)
			continue
		}
		t.row[first], t.row[i] = strings.TrimPrefix(t.row[first]+";"+t.row[i], ";"), ""
	}
	name := t.get("name")
	var parts []string
	for _, field := range []string{"given_name", "middle_name", "name", "surname"} {
		part := t.get(field)
		// Beside a given name, "Name" may be the surname or the full name.
		if field == "name" || part != "" && !strings.Contains(" "+wordsOf(name)+" ", " "+wordsOf(part)+" ") {
			parts = append(parts, part)
		}
		if i, there := t.columns[field]; there && field != "name" {
			t.row[i] = ""
		}
	}
	if joined := clean(strings.Join(parts, " ")); joined != name {
		r.rewrite("name", joined)
	}
}

// wordsOf returns the words of a name in lower case, with single spaces between them.
func wordsOf(name string) string {
	return strings.Join(strings.Fields(strings.ToLower(strings.ReplaceAll(name, ",", " "))), " ")
}
