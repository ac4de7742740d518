package list

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/country"
	"gatehouse/store/textfile"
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
	// noSeparator is the field separator of a file with one column, whose commas are part of the names.
	noSeparator = '\x1f'
)

// Customer is one row of a file of the bank's customers.
type Customer struct {
	Line          int
	Reference     string // the bank's ID for the customer; may be empty
	Kind          Kind   // empty if the file does not say
	Names         []string
	Surname       string // only with CustomerOptions.Pilot, and if it has its own column
	Births        []Date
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
	// History is nil without CustomerOptions.History.
	History *History
}

// Cell is a value with the header of its column.
type Cell struct{ Header, Text string }

// CustomerFile is a file of customers, with how its columns were understood.
type CustomerFile struct {
	Customers []Customer
	Columns   []Column
	Totals    []int    // lines that were skipped because they sum up other rows
	Bad       []BadRow // with CustomerOptions.History, all rows that were left out, by line
	Groups    []Column // those of CustomerOptions.GroupBy
}

// CustomerOptions says how a file of customers is read.
type CustomerOptions struct {
	Mapping Mapping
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
	// Cells, if not nil, is given each row as the file has it, instead of it being read. ReadCustomers then returns no file.
	Cells func(line int, cells []string)
}

// placeholderYear matches dates in the years that databases and spreadsheets use for "unknown".
var placeholderYear = regexp.MustCompile(`(^|\D)(0000|0001|1111|1753|1800|1899|1900|9999)(\D|$)|^(0000|0001|1900|9999)\d{4}$`)

// customerReader reads customers with the reader of a bank's own list. That one needs an id and a type in
// every row, so it is given two more columns, and never sees the file's reference and type.
type customerReader struct {
	CustomerOptions
	own     *ownReader
	fieldOf fieldReader
	first   map[string]int // with Unique, the index in all of each reference
	fields  []string       // of each column of the file; empty if it is ignored
	cells   []string
	all     []Customer
	// columns holds the file's own columns, without those that are added for the reader.
	columns []Column
	unknown []int // the ignored columns that may hold names
	split   splitColumns
	totals  []int
	groups  []int // the columns of GroupBy
	now     time.Time

	earlier                string            // the current row's EarlierReference
	outcome                BadRow            // the line and the outcome of the row that was last read
	bad                    map[int]BadRow    // by line, without the problem
	numbered               map[string]bool   // the flags in which 1 is a code, by header
	prefixes               map[string]string // see cleanPrefixes
	innerRoots, outerRoots map[string]int    // how many of the Survey's paths begin with each
}

// ReadCustomers parses a file of customers, saved in any way that a bank's own list may be. Only a column with
// the name is required. Without o.History, it refuses the file if a row is damaged or ambiguous. Errors: *Error, ctx's.
func ReadCustomers(ctx context.Context, name string, content []byte, o CustomerOptions, now time.Time) (*CustomerFile, error) {
	f := File{name, func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }}
	read, encoding := (*customerReader).readText, textfile.EncodingOf(content)
	switch {
	case len(bytes.TrimSpace(content)) == 0:
		return nil, &Error{File: name, Err: errEmpty}
	case bytes.HasPrefix(content, []byte("PK\x03\x04")):
		read, encoding = (*customerReader).readWorkbook, ""
	case bytes.HasPrefix(content, []byte("\xd0\xcf\x11\xe0")):
		return nil, &Error{File: name, Err: formatErrorf("the file is an .xls workbook or has a password: save it as .xlsx without a password")}
	case encoding == textfile.UTF8 && !utf8.Valid(content) && !textfile.HasMark(content):
		encoding = cmp.Or(o.Meanings.Encoding, textfile.Windows1252)
	}
	usual := customerField
	if o.History {
		usual = historyField
	}
	o.Survey = cmp.Or(o.Survey, &Survey{})
	for order, numbered := "", map[string]bool{}; ; {
		*o.Survey = Survey{Encoding: encoding, Values: map[string]map[string]*Value{}, Dates: map[string]string{}}
		g := &builder{countries: country.NewNames(), at: map[string]int{}, compactor: newCompactor(nil), mapping: &Mapping{}}
		own := &ownReader{builder: g, Reading: Reading{Encoding: encoding, file: name, keepAll: o.History}, dates: dateReader{order: order}}
		r := &customerReader{CustomerOptions: o, own: own, fieldOf: o.Mapping.over(usual), first: map[string]int{}, now: now}
		r.bad, r.numbered = map[int]BadRow{}, numbered
		r.prefixes = cleanPrefixes(o.Meanings.Paths)
		r.innerRoots, r.outerRoots = map[string]int{}, map[string]int{}
		err := read(r, ctx, f)
		if unknown := (*ColumnsError)(nil); errors.As(err, &unknown) {
			resolveReference(unknown.Columns)
			o.Survey.Columns = unknown.Columns
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.As(err, new(*Error)):
			return nil, own.withFindings(err)
		case err != nil:
			return nil, own.withFindings(&Error{name, own.line, err})
		case o.Cells != nil:
			return nil, nil
		case len(r.all) == 0 && own.found == 0:
			return nil, &Error{File: name, Err: formatErrorf("the file has a header, but no customers")}
		case own.dates.guessed != "" && own.dates.order == MonthFirst:
			order = MonthFirst
		case r.findNumbered(): // the file is read again
		case o.History:
			return r.withoutBadRows()
		default:
			if err := cmp.Or(own.checkDateOrder(), (&List{Reading: &own.Reading}).Check(now)); err != nil {
				return nil, err
			}
			return &CustomerFile{Customers: r.all, Columns: r.columns, Totals: r.totals}, nil
		}
	}
}

func (r *customerReader) readText(ctx context.Context, f File) error {
	head, err := readHead(ctx, decoded(f, r.own.Encoding))
	if err != nil {
		return ErrEncoding
	}
	l, header, err := r.findHeader(textfile.TrimMark(head))
	if err != nil {
		return err
	}
	t, err := l.open(ctx, decoded(f, r.own.Encoding))
	if err != nil {
		return err
	}
	defer t.Close()
	if err := r.setHeader(t.header[:t.width]); err != nil {
		return t.withLine(err)
	}
	if r.Survey.Header = t.header[:t.width]; len(header) >= len(r.Survey.Header) {
		r.Survey.Header = header[:t.width] // in its own case
	}
	t.badRow = func(line int, err error) {
		if totalLabelAt(t.row) < 0 {
			r.refuseRow(line, t.row, err)
			return
		}
		r.totals = append(r.totals, line)
	}
	for {
		more, err := t.next()
		if errors.Is(err, ErrCutOff) {
			return t.errorf("the last row is incomplete: save or copy the file again")
		}
		if err != nil || !more {
			return err
		}
		if err := r.addRow(t.line, t.row); err != nil {
			return t.withLine(err)
		}
	}
}

// refuseRow reports a row whose cells do not fit the header.
func (r *customerReader) refuseRow(line int, cells []string, err error) {
	if r.Cells != nil {
		r.Cells(line, cells)
		return
	}
	r.own.reportAt(line, err)
	if r.History {
		r.noteBadRow(line, cells)
	}
}

func (r *customerReader) readWorkbook(ctx context.Context, f File) error {
	w, err := openWorkbook(ctx, f)
	if err != nil {
		return err
	}
	if name := r.Meanings.Sheet; name != "" {
		if w.sheets = slices.DeleteFunc(w.sheets, func(s sheet) bool { return s.Name != name }); len(w.sheets) == 0 {
			return formatErrorf("the workbook has no sheet %.40q: correct the sheet in the mapping", name)
		}
	}
	for _, s := range w.sheets {
		if err := r.readSheet(ctx, w, s); err != nil && !errors.Is(err, errNoHeader) {
			return err
		}
		r.own.line = 0
	}
	if r.own.Sheet == "" {
		return newColumnsError(errNoNameColumn, r.own.likely, r.fieldOf)
	}
	return nil
}

func (r *customerReader) readSheet(ctx context.Context, w *workbook, s sheet) error {
	header, titles := 0, 0
	var above []string // the fullest row before the header
	return w.eachRow(ctx, s, func(row int, cells []string) error {
		switch r.own.line = row; {
		case header > 0 && len(cells) > len(r.fields):
			r.showReferences(w, cells)
			r.refuseRow(row, cells, errHeadless(cells))
			return nil
		case header > 0:
			r.showReferences(w, cells)
			return r.addRow(row, cells)
		case r.fieldOf.count(cells) == 0 || (r.History && isBelowHeader(cells, above)):
			above = fullerRow(above, cells)
			if len(above) > len(r.own.likely) && r.own.Sheet == "" && len(w.sheets) > 1 {
				r.Survey.Sheet = s.Name
			}
			r.own.likely = fullerRow(r.own.likely, cells)
			if titles++; titles == maxOwnTitleRows {
				return errNoHeader
			}
			return nil
		case r.own.Sheet != "":
			return formatErrorf("the sheets %.40q and %.40q both hold names: put the rows on one sheet, or send each as a file of its own", r.own.Sheet, s.Name)
		}
		header, r.own.Sheet = row, s.Name
		r.Survey.Header = cells
		if len(w.sheets) > 1 {
			r.Survey.Sheet = s.Name
		}
		return r.setHeader(cells)
	}, func(first, last int) error {
		if header == 0 || first <= header || first == last {
			return nil
		}
		r.own.line = first
		if r.History { // the rows below the first lack the value, and would pass
			return errMerged
		}
		return r.own.refuse(errMerged)
	})
}

// showReferences replaces the references in a row of a workbook by what their cells show.
func (r *customerReader) showReferences(w *workbook, cells []string) {
	r.earlier = ""
	for i, field := range r.fields[:min(len(r.fields), len(cells))] {
		if field != "reference" && field != "other_reference" {
			continue
		}
		shown, format := w.shown(i, cells[i])
		if format != "" {
			r.own.report("the reference %.40q has the number format %.40q, so what it shows is unclear: format the column as text", cells[i], format)
		}
		if field == "reference" && trimmed(shown) != trimmed(cells[i]) {
			r.earlier = trimmed(cells[i])
		}
		cells[i] = shown
	}
}

// trimmed returns a cell without the space around it, and without the memory of its row.
func trimmed(cell string) string { return strings.Clone(strings.TrimSpace(cell)) }

// customerField returns the field that a header names, or "". "No." is not a reference, because it usually
// counts the rows and would tie them to unrelated customers.
func customerField(header string) string {
	word, _, _ := strings.Cut(header, "(")
	switch wordKey(word) {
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
	field := fieldOfHeader(header)
	if field == "" && partyHeader.MatchString(wordKey(header)) && !detailHeader.MatchString(wordKey(header)) {
		return "party"
	}
	if slices.Contains([]string{"category", "position", "source", "valid_until"}, field) {
		return ""
	}
	return field
}

func (r *customerReader) setHeader(cells []string) error {
	if err := r.Mapping.check(cells, r.fieldOf); err != nil {
		return newColumnsError(err, cells, r.fieldOf)
	}
	var headers []string
	for _, cell := range cells {
		field := r.fieldOf(cell)
		if field != "" && field != "id" && !IsRepeatable(field) && slices.Contains(r.fields, field) {
			return newColumnsError(formatErrorf("the column %.40q is a second %s: ignore one of the two", cell, field), cells, r.fieldOf)
		}
		r.fields, r.columns = append(r.fields, field), append(r.columns, Column{strings.Clone(headerKey(cell)), field})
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
			headers = append(headers, field+" ("+headerKey(cell)+")")
		}
	}
	resolveReference(r.columns)
	r.Survey.Columns = r.columns
	if err := r.findGroups(); err != nil {
		return newColumnsError(err, cells, r.fieldOf)
	}
	for i, cell := range cells {
		r.fields[i] = r.columns[i].Field
		// Release 0.6.0 ignored the standing, and an import that it began must find the same rows.
		isIgnored := (r.fields[i] == "" && r.columns[i].Header != ProblemColumn) || isStandingField(r.fields[i])
		if isIgnored && (!detailHeader.MatchString(wordKey(cell)) || nameHeader.MatchString(wordKey(cell))) {
			r.unknown = append(r.unknown, i)
		}
	}
	r.split = findSplitColumns(cells, r.fields)
	if !slices.Contains(r.fields, "name") { // for a company's name
		r.fields, headers = append(r.fields, "name"), append(headers, "name")
	}
	r.cells = make([]string, len(headers)+2)
	return r.own.setHeader(append(headers, "id", "type"))
}

// resolveReference reads the first id or account number as the reference if no other column is, and ignores the others.
func resolveReference(columns []Column) {
	taken := slices.ContainsFunc(columns, func(c Column) bool { return c.Field == "reference" })
	for i := range columns {
		switch c := &columns[i]; {
		case c.Field == "id" && taken:
			c.Field = ""
		case c.Field == "id":
			c.Field, taken = "reference", true
		}
	}
}

// cell returns the current row's value of a field.
func (r *customerReader) cell(field string) string {
	if i := slices.Index(r.fields, field); i >= 0 {
		return strings.TrimSpace(r.cells[i])
	}
	return ""
}

func (r *customerReader) addCustomer(line int, cells []string) error {
	if len(r.all) == MaxCustomers {
		return fmt.Errorf("%w: it has more than %d customers; split it", ErrTooLarge, MaxCustomers)
	}
	clear(r.cells)
	copy(r.cells, cells)
	r.clearPlaceholders()
	c := Customer{Line: line, Reference: trimmed(cmp.Or(r.cell("reference"), r.cell("other_reference"))), EarlierReference: r.earlier}
	r.own.line = line
	if r.History {
		c.Kind, c.History = Kind(r.readOptionalCode("type")), r.readHistory()
	} else if c.Kind = kindOfWord(r.cell("type")); c.Kind == "" && r.cell("type") != "" {
		r.own.report("the type %.40q must be person or organisation: correct it, or rename the column", r.cell("type"))
	}
	if company := r.cell("company"); r.cell("name")+r.cell("given_name")+r.cell("surname") == "" {
		r.cells[slices.Index(r.fields, "name")] = company
	} else if strings.ContainsFunc(company, unicode.IsLetter) {
		c.Parties = append(c.Parties, strings.Clone(clean(company)))
	}
	if r.Pilot {
		c.Surname = strings.Clone(r.cell("surname"))
	}
	r.addOtherNames(&c)
	for i, field := range r.fields {
		if field == "nationalities" {
			r.cells[i] = r.keepKnownCountries(&c, r.cells[i])
		}
		if field == "birth_date" && r.History && !strings.ContainsAny(r.cells[i], "\r\n") {
			r.standardBirths(i)
		}
		if field == "birth_date" && placeholderYear.MatchString(r.cells[i]) {
			r.cells[i], c.PlaceholderBirth = strings.Join(slices.DeleteFunc(splitField(r.cells[i]), placeholderYear.MatchString), ";"), true
		}
	}
	checkedAs := c.Kind
	if checkedAs == "" {
		checkedAs = Organisation // its name may have any punctuation
	}
	r.cells[len(r.fields)], r.cells[len(r.fields)+1] = strconv.Itoa(line), string(checkedAs)
	g := r.own.builder
	g.list.Entries = g.list.Entries[:0]
	clear(g.at)
	if err := r.own.addRow(line, r.cells); err != nil || len(g.list.Entries) == 0 {
		return err
	}
	e := &g.list.Entries[0]
	c.Nationalities = e.Nationalities
	for _, d := range e.Births {
		if d == (Date{Year: 1901, Month: 1, Day: 1}) {
			c.PlaceholderBirth = true
		} else {
			c.Births = append(c.Births, d)
		}
	}
	for _, n := range e.Names {
		c.Names = append(c.Names, n.Text)
	}
	for _, d := range e.Documents {
		c.Documents = append(c.Documents, d.Number)
	}
	r.inspect(&c)
	r.checkUnique(&c)
	r.all = append(r.all, c)
	return nil
}

// keepKnownCountries returns the countries of a cell as two letters each, and notes if it has left one out.
func (r *customerReader) keepKnownCountries(c *Customer, cell string) string {
	var codes []string
	for text := range strings.FieldsFuncSeq(cell, func(r rune) bool { return strings.ContainsRune(";\r\n", r) }) {
		if text = clean(text); isPlaceholder(text, "nationalities") {
			continue
		}
		parts := []string{text}
		if country.Parse(text) == "" { // "Korea, North" is one country
			parts = strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",/|", r) })
		}
		for _, part := range parts {
			// A number may be the bank's own code, and not that of ISO 3166-1.
			if code := country.Parse(part).Alpha2(); r.own.countries.Alpha2(code) != "" && strings.ContainsFunc(part, unicode.IsLetter) {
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
		r.own.report("line %d has the reference %.40q too, with other data: keep one row, and put further names into a column aliases", o.Line, c.Reference)
	}
}

// inspect reports a damaged reference, and values beyond the limits.
func (r *customerReader) inspect(c *Customer) {
	if damage := r.own.numberDamage(c.Reference); damage != "" {
		r.own.report("the reference %.40q %s", c.Reference, damage)
	}
	if utf8.RuneCountInString(c.Reference) > maxReference || strings.ContainsFunc(c.Reference, isUnloggable) {
		r.own.report("the reference %.40q must have at most %d characters, on one line", c.Reference, maxReference)
	}
	if len(c.Names)+len(c.Parties)+len(c.Births)+len(c.Nationalities)+len(c.Documents) > maxCustomerValues {
		r.own.report("the row has more than %d names, dates, nationalities and documents", maxCustomerValues)
	}
	for _, party := range c.Parties {
		if damage := r.own.textDamage(party); damage != "" {
			r.own.report("the company or party %.60q %s", party, damage)
		}
	}
	for _, value := range slices.Concat(c.Names, c.Documents, c.Parties) {
		if utf8.RuneCountInString(value) > maxCustomerValue {
			r.own.report("%.40q has more than %d characters", value, maxCustomerValue)
		}
	}
}
