package customerfile

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// These are meanings of a value in a coded column, beside the outcomes, statuses, kinds and ratings.
const (
	// Unknown makes the value's rows bad.
	Unknown = "unknown"
	// None leaves the matter to the row's other columns.
	None = "none"
	Yes  = "yes"
	No   = "no"
	// Perpetrator is fraud that the person has committed, whatever Meanings.Perpetrators says.
	Perpetrator = "perpetrator"
)

// OtherValues stands, in Meanings.Values, for every text of a column that is not empty and has no other meaning.
const OtherValues = "(other)"

// maxValues limits the different texts of a column that a Survey counts. A column with more holds no codes.
const maxValues = 1000

// MeaningsOf returns what a value can mean in a column of a field, or nil if the field is not coded.
func MeaningsOf(field string) []string {
	switch field {
	case "outcome", "status":
		return []string{Approved, Review, StatusCustomer, StatusFormer, StatusApplicant, StatusRejected, StatusFraud, Perpetrator, None}
	case "fraud":
		return []string{Yes, No, Perpetrator}
	case "pep":
		return []string{Yes, No}
	case "risk":
		return []string{"low", "medium", "high", None}
	case "type":
		return []string{string(party.Person), string(party.Organisation), string(party.Vessel), string(party.Aircraft), None}
	}
	return nil
}

// clearPlaceholders empties the cells of the current row that the mapping calls None, in columns that are not coded.
func (r *customerReader) clearPlaceholders() {
	for i, c := range r.columns {
		if given := r.Meanings.Values[c.Header]; given != nil && MeaningsOf(c.Field) == nil && given[table.Clean(r.cells[i])] == None {
			r.cells[i] = ""
		}
	}
}

// readCode returns the meaning of the current row's cell in a coded column, and reports one that is Unknown.
func (r *customerReader) readCode(i int) string {
	c, text := r.columns[i], table.Clean(r.cells[i])
	seen := r.Survey.Values[c.Header]
	if seen == nil {
		seen = map[string]*Value{}
		r.Survey.Values[c.Header] = seen
	}
	v := seen[text]
	if v == nil {
		v = &Value{Meaning: r.meaningOf(c, text)}
		if len(seen) < maxValues {
			seen[strings.Clone(text)] = v
		}
	}
	v.Rows++
	if v.Meaning == Unknown {
		r.reportIn(c.Field, "the %s %.40q in the column %.40q is unknown: say in the mapping what it means", c.Field, text, c.Header)
	}
	return v.Meaning
}

func (r *customerReader) meaningOf(c table.Column, text string) string {
	given := r.Meanings.Values[c.Header]
	meaning, isGiven := given[text]
	switch {
	case isGiven, text == "1" && r.numbered[c.Header]:
	case text != "" && isBlank(text, c.Field):
		meaning = r.meaningOf(c, "")
	default:
		meaning = usualMeaning(c.Field, text)
	}
	if text != "" && (meaning == "" || meaning == Unknown) {
		meaning = given[OtherValues]
	}
	return cmp.Or(meaning, Unknown)
}

// isBlank reports whether a text stands for an empty cell. Where it decides who is a customer, 0, X or "unknown" may be a code.
func isBlank(text, field string) bool {
	if field == "risk" || field == "type" {
		return text != "0" && party.IsPlaceholder(text, field)
	}
	return strings.Trim(text, "-–—_./ ") == "" || slices.Contains([]string{"n/a", "n.a.", "na", "null", "(null)", `\n`, "none"}, strings.ToLower(text))
}

// findNumbered notes the flags in which 1 was taken for yes although the column has other numbers, as if 1 were no and 2 yes.
// It reports whether there are new ones.
func (r *customerReader) findNumbered() (found bool) {
	for _, c := range r.columns {
		seen := r.Survey.Values[c.Header]
		isFlag := c.Field == "fraud" || c.Field == "pep"
		if !isFlag || seen["1"] == nil || r.numbered[c.Header] || r.Meanings.Values[c.Header]["1"] != "" {
			continue
		}
		for text := range seen {
			if len(text) == 1 && text > "1" && text <= "9" {
				r.numbered[c.Header], found = true, true
			}
		}
	}
	return found
}

// usualMeaning returns "" for a text that banks do not all use in one sense.
func usualMeaning(field, text string) string {
	key := party.WordKey(text)
	switch {
	case field == "outcome" && text == "":
		return StatusCustomer
	case field == "outcome":
		return outcomeOfWord(key)
	case text == "" && (field == "risk" || field == "type"):
		return None
	case field == "risk":
		return riskOfWord(key)
	case field == "type" && slices.Contains([]string{"retail", "private", "personal", "privat", "privatkunde", "particulier", "particular"}, key):
		return string(party.Person)
	case field == "type":
		return string(party.ParseKind(text))
	case len(text) > 1 && strings.ContainsFunc(text, unicode.IsDigit):
		return ""
	case field == "status":
		return statusOfWord(key)
	}
	return flagOfWord(field, cmp.Or(key, text))
}

func outcomeOfWord(key string) string {
	switch key {
	case "approved", "approve", "accepted", "accept", "passed", "pass", "verified", "ok", "clear", "success", "green", "genehmigt", "angenommen",
		"accepte", "approuve", "aprobado", "aceptado":
		return Approved
	case "rejected", "reject", "declined", "decline", "denied", "refused", "failed", "fail", "red", "abgelehnt", "refuse", "rejete", "rechazado":
		return Rejected
	case "review", "inreview", "manualreview", "manual", "referred", "refer", "consider", "pending", "prufung", "inprufung", "revue", "revision":
		return Review
	case "applicant", "abandoned", "withdrawn", "incomplete", "abgebrochen", "zuruckgezogen", "abandonne", "abandonado":
		return StatusApplicant
	case "fraud", "fraudulent", "confirmedfraud", "betrug", "fraude", "frode":
		return StatusFraud
	}
	return ""
}

// statusOfWord knows no word such as "blocked", "inactive" or "review", which is said of customers and of others.
func statusOfWord(key string) string {
	switch key {
	case "customer", "active", "open", "live", "current", "dormant", "aktiv", "actif", "activo", "activa", "attivo", "ativo", "actief":
		return StatusCustomer
	case "former", "formercustomer", "closed", "terminated", "exited", "offboarded", "geschlossen", "aufgelost", "beendet", "clos", "cloture", "ferme",
		"cerrado", "cerrada", "chiuso", "encerrado", "encerrada", "gesloten":
		return StatusFormer
	case "pending", "referred":
		return Review
	}
	if meaning := outcomeOfWord(key); meaning != Review && key != "red" {
		return meaning
	}
	return ""
}

func flagOfWord(field, key string) string {
	switch key {
	case field, "yes", "y", "true", "1", "x", "ja", "j", "wahr", "oui", "vrai", "si", "sim", "tak":
		return Yes
	case "no" + field, "non" + field, "not" + field, "", "no", "n", "false", "0", "nein", "falsch", "non", "faux", "nao", "nee", "nej", "nie":
		return No
	}
	return ""
}

// riskOfWord knows no numbers, because banks count in both directions.
func riskOfWord(key string) string {
	switch strings.TrimSuffix(key, "risk") {
	case "low", "l", "verylow", "niedrig", "gering", "faible", "bajo":
		return "low"
	case "medium", "m", "med", "moderate", "standard", "normal", "mittel", "moyen", "medio":
		return "medium"
	case "high", "h", "veryhigh", "hoch", "erhoht", "eleve", "alto":
		return "high"
	}
	return ""
}
