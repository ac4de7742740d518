package customerfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// This file finds the ignored columns that may say who is no customer. No list knows every bank's word for a status, so a column
// that sorts the rows into a few groups is in doubt unless its header is known to mean something else.

var (
	fraudHeader  = regexp.MustCompile(`fraud|(^|\PL)frd|betrug|frode|oszust|bedr[äa]geri|dolandır|мошен|black.?list|block.?list|sperr`)
	pepHeader    = regexp.MustCompile(`(^|\PL|is|ist)(pep|prp)|(^|\PL)ppe(\PL|$)|politi[csqe]|polity`)
	closedHeader = regexp.MustCompile(`clos(e|ing|ure)|(^|\PL)(cls|clsd|exit|end|ende|ended|fin)(\PL|$)|terminat|offboard|enddate|schlie(ss|ß)|geschlossen|` +
		`aufl(ö|oe)s|aufgel|k(ü|ue)ndig|beend|cl[oô]tur|r[ée]sili|cierre|baja|chiusura|encerr|einddatum|zamkni`)
	statusHeader = regexp.MustCompile(`statu[st]|(^|\PL)(stat|sts|stato|[ée]tat)(\PL|$)|.state$|estado|статус|حالة|状态|状態|상태|` +
		`outcome|d[ée]cisi|r[ée]sult|ergebnis|entscheid|situa[cç]|esito|reject|declin|abgelehnt|approved$|^(is.?)?a[ck]tive?$`)
	// personalHeader matches a status that says nothing about the relationship.
	personalHeader = regexp.MustCompile(`marital|civil|famil|employ|residen|tax|address|estate`)
	// plainHeader matches the party.WordKey of what sorts customers into groups, and is no status.
	plainHeader = regexp.MustCompile(`sex|gender|geschlecht|title|salutation|anrede|langu|sprache|region|^state$|province|county|office|agency|agence|` +
		`channel|^source|system|group|category|occupation|profession|beruf|job|industry|sector|advis|berater|risk|rating|^age|year|place|` +
		`document|selfie|photo|position|note|remark|comment|bemerk|notiz|marketing|newsletter|optin|online|w[ae]+hrung|sucursal|costcent|^tier$`)
)

// maxCodes is the number of different values above which a column is taken for free text.
const maxCodes = 20

// ignoredCells is what the cells of an ignored column show.
type ignoredCells struct {
	hasRefusal bool     // one calls a person rejected, a fraud or only an applicant
	codes      []string // the different ones, including the empty cell; one more than maxCodes in free text
}

// SeemsToHold returns the field status, closed, fraud or pep if an ignored column's header or cells suggest it, and "" otherwise.
func (s *Survey) SeemsToHold(c table.Column) string {
	cells := s.ignored[c.Header]
	switch {
	case c.Field != "" || c.Header == ProblemColumn:
		return ""
	case cells != nil && cells.hasRefusal:
		return "status"
	case personalHeader.MatchString(c.Header):
		return ""
	case fraudHeader.MatchString(c.Header):
		return "fraud"
	case pepHeader.MatchString(c.Header):
		return "pep"
	case statusHeader.MatchString(c.Header):
		return "status"
	case closedHeader.MatchString(c.Header):
		return "closed"
	case cells.areCodes() && !isKnownHeader(party.WordKey(c.Header)):
		return "status"
	}
	return ""
}

// MayExclude reports whether a cell of an ignored column may mean that a person has never been a customer, or is a fraud.
func (s *Survey) MayExclude(c table.Column) bool {
	field, cells := s.SeemsToHold(c), s.ignored[c.Header]
	if cells == nil || (field != "status" && field != "fraud") {
		return false
	}
	return cells.hasRefusal || slices.ContainsFunc(cells.codes, func(cell string) bool {
		key := party.WordKey(cell)
		if field == "fraud" {
			return flagOfWord(field, cmp.Or(key, cell)) != No
		}
		return cell != "" && !slices.Contains([]string{StatusCustomer, StatusFormer, Approved}, statusOfWord(key))
	})
}

// SetAsideFlags returns the flags that set columns aside, as many as a message has room for.
func SetAsideFlags(headers []string) string {
	const most = 12
	var flags []string
	for _, header := range headers[:min(len(headers), most)] {
		flags = append(flags, fmt.Sprintf("--column %.80q", header+"="))
	}
	return strings.Join(flags, " ")
}

func isKnownHeader(key string) bool {
	return plainHeader.MatchString(key) || detailHeader.MatchString(key) || nameHeader.MatchString(key)
}

// areCodes reports whether the cells are a few short words or numbers, which tell some rows from others.
func (c *ignoredCells) areCodes() bool {
	const maxWords, maxDigits = 4, 4
	isText := func(cell string) bool {
		digits := len(cell) - len(strings.Join(strings.FieldsFunc(cell, unicode.IsDigit), ""))
		return digits > maxDigits || len(strings.Fields(cell)) > maxWords
	}
	return c != nil && len(c.codes) > 1 && len(c.codes) <= maxCodes && !slices.ContainsFunc(c.codes, isText)
}

// noteIgnored looks into the ignored cells of the current row.
func (r *customerReader) noteIgnored() {
	for i, c := range r.columns {
		if c.Field != "" || c.Header == ProblemColumn {
			continue
		}
		cells := r.Survey.ignored[c.Header]
		if cells == nil {
			cells = &ignoredCells{}
			r.Survey.ignored[c.Header] = cells
		}
		cell := strings.TrimSpace(r.cells[i])
		if cells.hasRefusal || slices.Contains(cells.codes, cell) {
			continue
		}
		if len(cells.codes) <= maxCodes && !r.Pilot { // a pilot makes nobody a customer
			cells.codes = append(cells.codes, strings.Clone(cell))
		}
		cells.hasRefusal = isRefusal(cell)
	}
}

// isRefusal reports whether a cell calls a person rejected, a fraud or only an applicant.
func isRefusal(cell string) bool {
	const shortest, longest = len("fraud"), 24 // of the words that statusOfWord knows, with their spaces
	if len(cell) < shortest {
		return false
	}
	if len(cell) <= longest && slices.Contains([]string{StatusRejected, StatusFraud, StatusApplicant}, statusOfWord(party.WordKey(cell))) {
		return true
	}
	for word := range strings.FieldsFuncSeq(strings.ToLower(cell), func(c rune) bool { return !unicode.IsLetter(c) }) {
		switch word { // in a remark
		case "rejected", "declined", "refused", "fraud", "forged", "abgelehnt", "betrug", "refusé", "rejeté", "fraude", "rechazado", "respinto":
			return true
		}
	}
	return false
}
