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
	// Paths holds some of the paths to which no prefix of Meanings.Paths applies, from each drive and folder.
	Paths []string

	ignored map[string]*ignoredCells // by column
}

// Value is a text in a coded column.
type Value struct {
	Meaning string
	Rows    int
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
