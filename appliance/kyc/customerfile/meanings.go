package customerfile

import (
	"regexp"
	"strings"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// ProblemColumn is the header of the first column in a file of rows that an import has left out. The column is never read.
const ProblemColumn = "import problem"

// Meanings says what the cells of a bank's archive mean, where the usual words do not. Its maps by column have a Column's Header as key.
type Meanings struct {
	// Sheet is the sheet of a workbook that holds the customers. If it is empty, only one may hold names.
	Sheet string
	// Values holds, by column and text, one of MeaningsOf the column's field. OtherValues stands for the texts that have none.
	Values map[string]map[string]string
	// Dates holds one of DateOrders by column.
	Dates map[string]string
	// Paths holds, by the beginning of a path in the file, the folder inside that of the pictures for which it stands.
	Paths map[string]string
	// Perpetrators means that the people who are marked as fraud have committed it.
	Perpetrators bool
}

// Survey is what a reading has met of the things that a Mapping and Meanings explain. It is filled as far as the file could be read.
type Survey struct {
	Encoding string   // of a text file
	Sheet    string   // only of a workbook that has several
	Header   []string // as the file has it
	Columns  []table.Column
	Values   map[string]map[string]*Value // by column and text, up to maxValues in a column
	// Dates holds the columns whose dates depend on an order, with the one that the file shows, or Unknown.
	Dates map[string]string
	// Inferred holds those of them whose order only other columns show.
	Inferred []string
	// Refusals holds, by ignored column, its first cell that calls a person rejected, a fraud or only an applicant.
	Refusals map[string]string
	// Paths holds some of the paths to which no prefix of Meanings.Paths applies, from each drive and folder.
	Paths []string
}

// Value is a text in a coded column.
type Value struct {
	Meaning string
	Rows    int
}

var (
	fraudHeader  = regexp.MustCompile(`fraud|(^|\PL)frd|betrug|frode|oszust|bedr[äa]geri|dolandır|мошен|black.?list|block.?list|sperr`)
	pepHeader    = regexp.MustCompile(`(^|\PL|is|ist)(pep|prp)|(^|\PL)ppe(\PL|$)|politi[csqe]|polity`)
	closedHeader = regexp.MustCompile(`clos(e|ing|ure)|(^|\PL)(cls|clsd|exit|end|ende|ended|fin)(\PL|$)|terminat|offboard|enddate|schlie(ss|ß)|geschlossen|` +
		`aufl(ö|oe)s|aufgel|k(ü|ue)ndig|beend|cl[oô]tur|r[ée]sili|cierre|baja|chiusura|encerr|einddatum|zamkni`)
	statusHeader = regexp.MustCompile(`statu[st]|(^|\PL)(stat|sts|stato|[ée]tat)(\PL|$)|.state$|estado|` +
		`outcome|d[ée]cisi|r[ée]sult|ergebnis|entscheid|situa[cç]|esito|reject|declin|abgelehnt|approved$`)
	// personalHeader matches a status that says nothing about the relationship.
	personalHeader = regexp.MustCompile(`marital|civil|famil|employ|residen|tax|address|estate`)
)

// SeemsToHold returns the field status, closed, fraud or pep if an ignored column's header or cells suggest it, and "" otherwise.
func (s *Survey) SeemsToHold(c table.Column) string {
	switch {
	case c.Field != "":
		return ""
	case s.Refusals[c.Header] != "":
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
	}
	return ""
}

// noteRefusals looks into the current row's ignored cells, because no list of headers knows every bank's word for a status.
func (r *customerReader) noteRefusals() {
	const shortest, longest = len("fraud"), 24 // of the words that statusOfWord knows, with their spaces
	for i, c := range r.columns {
		cell := r.cells[i]
		if c.Field != "" || len(cell) < shortest || len(cell) > longest || c.Header == ProblemColumn || r.Survey.Refusals[c.Header] != "" {
			continue
		}
		switch statusOfWord(party.WordKey(cell)) {
		case StatusRejected, StatusFraud, StatusApplicant:
			r.Survey.Refusals[c.Header] = trimmed(cell)
		}
	}
}

// IsAccountNumber reports whether a header names an account, which serves as the reference if no other column does.
func IsAccountNumber(c table.Column) bool {
	return customerField(c.Header) == "id" && party.WordKey(c.Header) != "id"
}

// escapedFormula matches the apostrophe that keeps a spreadsheet from running a cell of a file with a ProblemColumn.
var escapedFormula = regexp.MustCompile(`((?:^|[,;\t\r\n])[\s"]*)'([-=+@])`)

// restoreCells returns the cells of a file with a ProblemColumn to what the bank's own file had.
func restoreCells(cells []string) {
	for i, cell := range cells {
		if strings.Contains(cell, "'") {
			cells[i] = escapedFormula.ReplaceAllString(cell, "$1$2")
		}
	}
}
