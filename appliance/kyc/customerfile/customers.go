// Package customerfile reads a bank's file of customers, for screening, imports, pilots and learning a layout.
//
// It must never guess what a person is to the bank, or leave out a row without saying so.
package customerfile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
	"gatehouse/store/textfile/charset"
)

const (
	// MaxCustomers limits the rows of a file of customers. A spreadsheet, which must open the result, holds
	// 1,048,576.
	MaxCustomers = 1_000_000
	// maxReference is the API's limit on the characters of a subject_ref.
	maxReference = 256
	// maxCustomerValues limits a customer's names, dates, nationalities and documents together, and
	// maxCustomerValue the characters of each, so that a customer fits into a log entry many times over.
	maxCustomerValues = 50
	maxCustomerValue  = 400
)

// Customer is one row of a file of the bank's customers.
type Customer struct {
	Line          int
	Reference     string     // the bank's ID for the customer; may be empty
	Kind          party.Kind // empty if the file does not say
	Names         []string
	Surname       string // only with Options.Pilot, and if it has its own column
	Births        []party.Date
	Nationalities []string
	Documents     []string
	Parties       []string // companies and people that the row names beside the customer
	// EarlierReference is what release 0.6.0 read from the same cell of a workbook, if that differs from what the cell shows.
	EarlierReference string
	// Unread holds the cells of ignored columns that could be names.
	Unread []Cell
	// PlaceholderBirth means that the row has a date such as 1900-01-01, which was left out of Births.
	PlaceholderBirth bool
	// UnknownNationality means that the row has a nationality that is no known country, and was left out.
	UnknownNationality bool
	// History is nil without Options.History.
	History *History
}

// Cell is a value with the header of its column.
type Cell struct{ Header, Text string }

// File is a file of customers, with how its columns were understood.
type File struct {
	Customers []Customer
	Columns   []table.Column
	Totals    []int          // lines that were skipped because they sum up other rows
	Bad       []BadRow       // with Options.History, all rows that were left out, by line
	Groups    []table.Column // those of Options.GroupBy
	Warnings  []string       // signs that the references are not those of the bank's sessions
}

// Options says how a file of customers is read.
type Options struct {
	Mapping table.Mapping
	// Encoding is the IANA name of the encoding of a text without a byte order mark. Empty means UTF-8.
	Encoding string
	// Unique refuses two different rows with one reference, of which only the later would be monitored. With History,
	// it has no effect, because an import joins such rows.
	Unique bool
	// History reads the columns of HistoryFields too, and lists bad rows instead of refusing the file.
	History bool
	// GroupBy names the headers whose cells are kept in History.Groups.
	GroupBy []string
	// The rest needs History.
	Meanings Meanings
	// Pilot keeps a row whose mistakes are all in cells that a pilot can do without.
	Pilot bool
	// Survey, if not nil, is filled, even if the file is refused.
	Survey *Survey
	// Cells, if not nil, is given each row as the file has it, instead of it being read. Read then returns no file.
	Cells func(line int, cells []string)
}

// placeholderYear matches dates in the years that databases and spreadsheets use for "unknown".
var placeholderYear = regexp.MustCompile(`(^|\D)(0000|0001|1111|1753|1800|1899|1900|9999)(\D|$)|^(0000|0001|1900|9999)\d{4}$`)

// customerReader reads customers with the reader of a bank's own list. That one needs a type in
// every row, so it is given one more column, and never sees the file's reference and type.
type customerReader struct {
	Options
	own     *party.Reader
	fieldOf table.FieldReader
	first   map[string]int // with Unique, the index in all of each reference
	fields  []string       // of each column of the file; empty if it is ignored
	cells   []string
	all     []Customer
	// columns holds the file's own columns, without those that are added for the reader.
	columns []table.Column
	unknown []int // the ignored columns that may hold names
	split   splitColumns
	totals  []int
	groups  []int // the columns of GroupBy
	now     time.Time
	likely  []string // the row of a workbook that looks most like a header

	padded        map[string]int // the index in all of the first row with each number, without its leading zeros
	numbers       numberSigns
	checkRowCount func() error

	earlier                string            // the current row's EarlierReference
	outcome                BadRow            // the line and the outcome of the row that was last read
	bad                    map[int]BadRow    // by line, without the problem
	numbered               map[string]bool   // the flags in which 1 is a code, by header
	prefixes               map[string]string // see cleanPrefixes
	innerRoots, outerRoots map[string]int    // how many of the Survey's paths begin with each
}

// Read parses a file of customers, saved in any way that a bank's own list may be. Only a column with
// the name is required. Without o.History, it refuses the file if a row is damaged or ambiguous. Errors: *Error, ctx's.
func Read(ctx context.Context, name string, content []byte, o Options, now time.Time) (*File, error) {
	read, encoding := (*customerReader).readText, charset.EncodingOf(content, o.Encoding)
	switch {
	case len(bytes.TrimSpace(content)) == 0:
		return nil, &table.Error{File: name, Err: table.ErrEmpty}
	case bytes.HasPrefix(content, []byte("PK\x03\x04")):
		read, encoding = (*customerReader).readWorkbook, ""
	case bytes.HasPrefix(content, []byte("\xd0\xcf\x11\xe0")):
		return nil, &table.Error{File: name, Err: table.Errorf("the file is an .xls workbook or has a password: save it as .xlsx without a password")}
	default:
		text, err := charset.Decode(content, o.Encoding)
		if err != nil {
			return nil, table.WithFile(name, err)
		}
		content = text
	}

	f := table.InMemory(name, content)
	usual := customerField
	if o.History {
		usual = historyField
	}
	o.Survey = cmp.Or(o.Survey, &Survey{})
	countOnce := sync.OnceValue(func() error { return checkRowCount(ctx, name, content, o, now) })
	areNumbersMeant := false
	for order, numbered := "", map[string]bool{}; ; {
		*o.Survey = Survey{Encoding: encoding, Values: map[string]map[string]*Value{}, Dates: map[string]string{}, ignored: map[string]*ignoredCells{}}
		own := &party.Reader{
			Reading:   party.Reading{Encoding: encoding, File: name, KeepAll: o.History},
			Mapping:   &table.Mapping{},
			Countries: country.NewNames(),
			Dates:     party.DateReader{Order: order},
		}
		r := &customerReader{Options: o, own: own, fieldOf: o.Mapping.Over(usual), first: map[string]int{}, padded: map[string]int{}, now: now}
		r.bad, r.numbered = map[int]BadRow{}, numbered
		r.checkRowCount = countOnce
		r.numbers.areMeant = areNumbersMeant
		r.prefixes = cleanPrefixes(o.Meanings.Paths)
		r.innerRoots, r.outerRoots = map[string]int{}, map[string]int{}
		err := read(r, ctx, f)
		if unknown := (*table.ColumnsError)(nil); errors.As(err, &unknown) {
			resolveReference(unknown.Columns)
			o.Survey.Columns = unknown.Columns
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.As(err, new(*table.Error)):
			return nil, own.WithFindings(err)
		case err != nil:
			return nil, own.WithFindings(&table.Error{File: name, Line: own.Line, Err: err})
		case o.Cells != nil:
			return nil, nil
		case len(r.all) == 0 && own.Found == 0:
			return nil, &table.Error{File: name, Err: table.Errorf("the file has a header, but no customers")}
		case own.Dates.Guessed != "" && own.Dates.Order == party.MonthFirst:
			order = party.MonthFirst
		case r.numbers.hasRefused && r.numbers.hasFraction:
			areNumbersMeant = true
		case r.findNumbered(): // the file is read again
		case o.History:
			return r.withoutBadRows()
		default:
			if err := cmp.Or(own.CheckDateOrder(), own.Check(now)); err != nil {
				return nil, err
			}
			return &File{Customers: r.all, Columns: r.columns, Totals: r.totals, Warnings: r.numbers.warnings()}, nil
		}
	}
}

func (r *customerReader) readText(ctx context.Context, f table.File) error {
	head, err := table.ReadHead(ctx, f)
	if err != nil {
		return err
	}
	header, err := r.findHeader(textfile.TrimMark(head))
	if err != nil {
		return err
	}
	t, err := header.Open(ctx, f)
	if err != nil {
		return err
	}
	defer t.Close()
	if err := r.setHeader(t.Header[:t.Width]); err != nil {
		return t.WithLine(err)
	}
	if r.Survey.Header = t.Header[:t.Width]; len(header.Cells) >= len(r.Survey.Header) {
		r.Survey.Header = header.Cells[:t.Width] // in its own case
	}
	t.BadRow = func(line int, err error) {
		if totalLabelAt(t.Row) < 0 {
			r.refuseRow(line, t.Row, err)
			return
		}
		r.totals = append(r.totals, line)
	}
	for {
		more, err := t.Next()
		if errors.Is(err, table.ErrCutOff) {
			return t.Errorf("the last row is incomplete: save or copy the file again")
		}
		if err != nil || !more {
			return err
		}
		if err := r.addRow(t.Line, t.Row); err != nil {
			return t.WithLine(err)
		}
	}
}

// refuseRow reports a row whose cells do not fit the header.
func (r *customerReader) refuseRow(line int, cells []string, err error) {
	if r.Cells != nil {
		r.Cells(line, cells)
		return
	}
	r.own.ReportAt(line, err)
	if r.History {
		r.noteBadRow(line, cells)
	}
}

// trimmed returns a cell without the space around it, and without the memory of its row.
func trimmed(cell string) string { return strings.Clone(strings.TrimSpace(cell)) }

// cell returns the current row's value of a field.
func (r *customerReader) cell(field string) string {
	if i := slices.Index(r.fields, field); i >= 0 {
		return strings.TrimSpace(r.cells[i])
	}
	return ""
}

func (r *customerReader) addCustomer(line int, cells []string) error {
	if len(r.all)+r.own.Found >= countFrom {
		if err := r.checkRowCount(); err != nil {
			return err
		}
	}
	clear(r.cells)
	copy(r.cells, cells)
	r.clearPlaceholders()
	c := Customer{Line: line, Reference: trimmed(cmp.Or(r.cell("reference"), r.cell("other_reference"))), EarlierReference: r.earlier}
	r.own.Line = line
	if r.History {
		c.Kind, c.History = party.Kind(r.readOptionalCode("type")), r.readHistory()
	} else if c.Kind = party.ParseKind(r.cell("type")); c.Kind == "" && r.cell("type") != "" {
		r.own.Report("the type %.40q must be person or organisation: correct it, or rename the column", r.cell("type"))
	}
	if company := r.cell("company"); r.cell("name")+r.cell("given_name")+r.cell("surname") == "" {
		r.cells[slices.Index(r.fields, "name")] = company
	} else if strings.ContainsFunc(company, unicode.IsLetter) {
		c.Parties = append(c.Parties, strings.Clone(table.Clean(company)))
	}
	if r.Pilot {
		c.Surname = strings.Clone(r.cell("surname"))
	}
	r.addOtherNames(&c)
	r.noteIgnored()
	for i, field := range r.fields {
		if field == "nationalities" {
			r.cells[i] = r.keepKnownCountries(&c, r.cells[i])
		}
		if field == "birth_date" && r.History && !strings.ContainsAny(r.cells[i], "\r\n") {
			r.standardBirths(i)
		}
		if field == "birth_date" && placeholderYear.MatchString(r.cells[i]) {
			r.cells[i], c.PlaceholderBirth = strings.Join(slices.DeleteFunc(party.SplitField(r.cells[i]), placeholderYear.MatchString), ";"), true
		}
	}
	checkedAs := c.Kind
	if checkedAs == "" {
		checkedAs = party.Organisation // its name may have any punctuation
	}
	r.cells[len(r.fields)] = string(checkedAs)
	p, err := r.own.Read(line, r.cells)
	if p == nil {
		return err
	}
	r.own.Inspect(p)

	c.Names = p.Names
	c.Nationalities = p.Nationalities
	c.Documents = p.Documents
	for _, d := range p.Births {
		if d == (party.Date{Year: 1901, Month: 1, Day: 1}) {
			c.PlaceholderBirth = true
		} else {
			c.Births = append(c.Births, d)
		}
	}
	r.inspect(&c)
	r.checkUnique(&c)
	r.checkPadding(&c)
	r.all = append(r.all, c)
	return nil
}

// keepKnownCountries returns the countries of a cell as two letters each, and notes if it has left one out.
func (r *customerReader) keepKnownCountries(c *Customer, cell string) string {
	var codes []string
	for text := range strings.FieldsFuncSeq(cell, func(r rune) bool { return strings.ContainsRune(";\r\n", r) }) {
		if text = table.Clean(text); party.IsPlaceholder(text, "nationalities") {
			continue
		}
		parts := []string{text}
		if country.Parse(text) == "" { // "Korea, North" is one country
			parts = strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",/|", r) })
		}
		for _, part := range parts {
			// A number may be the bank's own code, and not that of ISO 3166-1.
			if code := country.Parse(part).Alpha2(); r.own.Countries.Alpha2(code) != "" && strings.ContainsFunc(part, unicode.IsLetter) {
				codes = append(codes, code)
			} else {
				c.UnknownNationality = true
			}
		}
	}
	return strings.Join(codes, ";")
}

// checkUnique reports a customer whose reference an earlier row has with other data.
func (r *customerReader) checkUnique(c *Customer) {
	if !r.Unique || r.History || c.Reference == "" {
		return
	}
	reference := norm.NFC.String(c.Reference)
	i, taken := r.first[reference]
	if !taken {
		r.first[reference] = len(r.all)
		return
	}
	if o := &r.all[i]; o.Kind != c.Kind || !slices.Equal(o.Names, c.Names) || !slices.Equal(o.Births, c.Births) ||
		!slices.Equal(o.Nationalities, c.Nationalities) || !slices.Equal(o.Documents, c.Documents) || !slices.Equal(o.Parties, c.Parties) {
		r.own.Report("line %d has the reference %.40q too, with other data: keep one row, and put further names into a column aliases", o.Line, c.Reference)
	}
}

// inspect reports a damaged reference, and values beyond the limits.
func (r *customerReader) inspect(c *Customer) {
	if damage := r.own.NumberDamage(c.Reference); damage != "" {
		r.own.Report("the reference %.40q %s", c.Reference, damage)
	} else {
		r.checkReference(c)
	}
	if utf8.RuneCountInString(c.Reference) > maxReference || strings.ContainsFunc(c.Reference, party.IsUnloggable) {
		r.own.Report("the reference %.40q must have at most %d characters, on one line, and no control characters", c.Reference, maxReference)
	}
	if len(c.Names)+len(c.Parties)+len(c.Births)+len(c.Nationalities)+len(c.Documents) > maxCustomerValues {
		r.own.Report("the row has more than %d names, dates, nationalities and documents", maxCustomerValues)
	}
	for _, name := range c.Parties {
		if damage := r.own.TextDamage(name); damage != "" {
			r.own.Report("the company or party %.60q %s", name, damage)
		}
	}
	for _, value := range slices.Concat(c.Names, c.Documents, c.Parties) {
		if utf8.RuneCountInString(value) > maxCustomerValue {
			r.own.Report("%.40q has more than %d characters", value, maxCustomerValue)
		}
	}
}
