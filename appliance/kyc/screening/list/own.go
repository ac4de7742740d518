package list

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/country"
	"gatehouse/store/textfile"
)

// Reading says how a bank's own list was understood, so that the importer can check it.
type Reading struct {
	Encoding      string // of a text file; empty for a workbook
	Sheet         string // of a workbook
	IgnoredSheets []string
	Columns       []Column
	DateOrder     string  // DayFirst or MonthFirst; empty if no date depends on it
	First         []Entry // the first rows, in the file's order

	findings []*Error    // the first few
	keepAll  bool        // lifts the limit on findings
	found    int         // all findings
	births   []lateBirth // for Check
	file     string
	rows     [][]string // for ReadTable

	placeholders, multiline tally
	expiries                map[string]tally // by the last day
}

// Column is a column of a bank's own list.
type Column struct {
	Header string `json:"header"` // as the file has it, in lower case
	Field  string `json:"field"`  // what it is read as; empty if it is ignored
}

// firstRows is the number of rows that a Reading shows.
const firstRows = 5

// ownReader turns rows into entries. Stored files are parsed again and judgements depend on Entry.Sum, so
// outside tidyRow it rewrites only cells that release 0.3.0 refused, and it reports damage as findings instead of errors.
type ownReader struct {
	*builder
	Reading
	table  csvTable // the columns that are used, under their fields' names
	from   []int    // for each of them, its index in the file
	dates  dateReader
	line   int
	likely []string      // the row of a workbook that looks most like a header
	words  country.Names // for nationalities; loaded on first use
}

// readOwn parses a bank's own list. It is strict, because the bank can correct the file. It starts again if
// a later row shows that the encoding or the order of day and month is not the assumed one.
func readOwn(ctx context.Context, g *builder, f *detectedFile) error {
	encoding, order, extended := f.own.encoding, "", f.own.extended || g.list.Extended
	for {
		g.list, g.at = List{Format: Own, Extended: extended || encoding == textfile.Windows1252, Mapped: f.own.mapped}, map[string]int{}
		r := &ownReader{builder: g, Reading: Reading{Encoding: encoding, file: f.file.Name}, dates: dateReader{order: order}}
		var err error
		if f.own.workbook {
			err = r.readWorkbook(ctx, f.file)
		} else {
			err = r.readText(ctx, f)
		}
		switch {
		case errors.Is(err, ErrEncoding) && encoding == textfile.UTF8:
			encoding = textfile.Windows1252
		case err != nil:
			return r.withFindings(err)
		case r.dates.guessed != "" && r.dates.order == MonthFirst:
			order = MonthFirst
		default:
			if err := r.checkDateOrder(); err != nil {
				return &Error{f.file.Name, r.line, err}
			}
			reading := r.Reading
			reading.DateOrder = r.dates.order
			reading.First = slices.Clone(g.list.Entries[:min(firstRows, len(g.list.Entries))])
			g.list.Reading = &reading
			return nil
		}
	}
}

// checkDateOrder refuses a date whose order no other date of the file has shown.
func (r *ownReader) checkDateOrder() error {
	if r.dates.guessed == "" || r.dates.order != "" {
		return nil
	}
	r.line = r.dates.guessedAt
	return r.refuse(formatErrorf("no date in the file shows whether %q has the day or the month first: write dates like 1974-08-12", r.dates.guessed))
}

func (r *ownReader) readText(ctx context.Context, f *detectedFile) error {
	f.layout.strict = true
	t, err := f.layout.open(ctx, decoded(f.file, r.Encoding))
	if err != nil {
		return err
	}
	defer t.Close()
	// The header was put into lower case, which replaces invalid bytes.
	if r.Encoding == textfile.UTF8 && strings.ContainsRune(strings.Join(t.header, ""), utf8.RuneError) {
		return t.withLine(ErrEncoding)
	}
	if err := r.setHeader(t.header[:t.width]); err != nil {
		return t.withLine(err)
	}
	if r.mapping != nil {
		t.badRow = r.reportAt
	}
	for {
		more, err := t.next()
		if err != nil || !more {
			return err
		}
		if err := r.addRow(t.line, t.row); err != nil {
			return t.withLine(err)
		}
	}
}

// addRow adds the entry of one row. Cells that the row lacks are empty.
func (r *ownReader) addRow(line int, cells []string) error {
	t := &r.table
	r.line = line
	for i, from := range r.from {
		if t.row[i] = ""; from < len(cells) {
			t.row[i] = cells[from]
		}
	}
	if !r.verbatim {
		r.tidyRow()
	}
	r.mergeColumns()
	e := &Entry{}
	for _, read := range []func(*Entry) error{r.readNames, r.readBirths, r.readKind, r.readNationalities, r.readUntil} {
		if err := r.refuse(read(e)); err != nil {
			return err
		}
	}
	if len(e.Names) == 0 || t.get("id") == "" && r.mapping != nil && !r.deriveID(e) {
		return nil
	}
	place, fresh, err := r.getOrAddEntry(t.get("id"))
	if err != nil {
		return err
	}
	if !fresh && exponent.MatchString(place.ID) {
		return r.refuse(formatErrorf("the id %.40q %s", place.ID, roundedNumber))
	}
	if !fresh {
		return r.refuse(formatErrorf("duplicate id %s", place.ID))
	}
	e.ID = place.ID
	for _, number := range splitField(t.get("documents")) {
		e.addDocument("", number, "")
	}
	e.Own = true
	e.addProgram(t.get("category"))
	if reason := t.get("reason"); reason != "" {
		e.addRemark(labelled("Reason", strings.Join(splitField(reason), "; ")))
		r.list.Mapped = true
	}
	e.addRemark(t.get("position"))
	e.addRemark(t.get("source"))
	e.Sum = t.hashRow(e.Sum, "")
	r.inspect(e)
	*place = *e
	if r.keepRows {
		r.keepRow()
	}
	return nil
}

// deriveID gives the current row an id that depends only on the words of its name and its dates of birth, so that
// judgements outlast other changes to the file. A namesake's depends on its whole row. The result is false if the row
// repeats an earlier one.
func (r *ownReader) deriveID(e *Entry) bool {
	digest := func(b []byte) string {
		h := hmac.New(sha256.New, r.mapping.Salt)
		h.Write(b)
		return hex.EncodeToString(h.Sum(nil)[:6])
	}
	parts := strings.Fields(wordsOf(norm.NFC.String(e.Names[0].Text)))
	for _, d := range e.Births {
		parts = append(parts, d.String())
	}
	slices.Sort(parts)
	id := "e-" + digest([]byte(strings.Join(parts, " ")))
	r.list.Mapped = true
	r.rewrite("id", id)
	first, taken := r.at[id]
	if !taken {
		return true
	}
	sum := r.table.hashRow(e.Sum, "")
	id += "-" + digest(sum[:])
	r.rewrite("id", id)
	_, taken = r.at[id]
	return !taken && sum != r.list.Entries[first].Sum
}

// raw returns a field with its line breaks.
func (r *ownReader) raw(field string) string {
	if i, there := r.table.columns[field]; there {
		return strings.TrimSpace(r.table.row[i])
	}
	return ""
}

// rewrite replaces a field by its standard spelling, so that an entry's hash does not depend on how the file
// was saved.
func (r *ownReader) rewrite(field, text string) {
	r.table.row[r.table.columns[field]], r.list.Extended = text, true
}

// legalForm matches the end of a name that no person has.
var legalForm = regexp.MustCompile(`(?i)[ ,](ltd|limited|llc|llp|plc|inc|corp|corporation|company|gmbh|sarl|jsc|fze|s\.r\.l|s\.p\.a)\.?$`)

func (r *ownReader) readKind(e *Entry) error {
	text := r.table.get("type")
	if text == "" && r.mapping != nil {
		e.Kind, e.Untyped, r.list.Mapped = Person, true, true
		if len(e.Births) == 0 && legalForm.MatchString(r.table.get("name")) {
			e.Kind = Organisation
		}
		return nil
	}
	if e.Kind = Kind(strings.ToLower(text)); slices.Contains([]Kind{Person, Organisation, Vessel, Aircraft}, e.Kind) {
		return nil
	}
	if e.Kind = kindOfWord(text); e.Kind == "" {
		return formatErrorf("the type %.40q must be person, organisation, vessel or aircraft", text)
	}
	r.rewrite("type", string(e.Kind))
	return nil
}

func (r *ownReader) readNames(e *Entry) error {
	if e.addName(r.table.get("name"), false); len(e.Names) == 0 {
		return formatErrorf("the name is empty")
	}
	for _, alias := range splitField(r.table.get("aliases")) {
		e.addName(alias, false)
	}
	return nil
}

func (r *ownReader) readBirths(e *Entry) error {
	all, rewritten := splitField(r.table.get("birth_date")), false
	for i, text := range all {
		d, ok := parseISODate(text)
		if !ok {
			var err error
			if d, err = r.dates.parse(text, r.line); err != nil {
				return formatErrorf("the birth_date %.40q %v", text, err)
			}
			all[i], rewritten = d.String(), true
		}
		e.addBirth(d)
	}
	if rewritten {
		r.rewrite("birth_date", strings.Join(all, ";"))
	}
	return nil
}

func (r *ownReader) readNationalities(e *Entry) error {
	rewritten := false
	for _, text := range splitField(r.table.get("nationalities")) {
		if code := r.countries.Alpha2(text); code != "" {
			e.addNationality(code)
			continue
		}
		for part := range strings.SplitSeq(strings.NewReplacer("/", ",", "|", ",").Replace(text), ",") {
			code := cmp.Or(r.countries.Alpha2(part), r.countries.FromAlpha3(part))
			if code == "" && r.mapping != nil {
				if r.words == nil {
					r.words = country.NewNationalities()
				}
				code, r.list.Mapped = r.words.Alpha2(part), true
			}
			if code == "" {
				return formatErrorf("the nationality %.40q is unknown: write the country's name or ISO 3166-1 code, with semicolons between several", text)
			}
			e.addNationality(code)
		}
		rewritten = true
	}
	if rewritten {
		r.rewrite("nationalities", strings.Join(e.Nationalities, ";"))
	}
	return nil
}

func (r *ownReader) readUntil(e *Entry) error {
	text := r.table.get("valid_until")
	if text == "" {
		return nil
	}
	d, ok := parseISODate(text)
	if !ok {
		var err error
		if d, err = r.dates.parse(text, r.line); err != nil {
			return formatErrorf("the valid_until %.40q %v", text, err)
		}
		r.rewrite("valid_until", d.String())
	}
	if d.Day == 0 {
		return formatErrorf("the valid_until %.40q is not like 2027-12-31", text)
	}
	e.Until = strings.Clone(r.table.get("valid_until"))
	r.noteExpiry(e.Until)
	return nil
}

// splitField splits a field at semicolons.
func splitField(text string) (all []string) {
	for one := range strings.SplitSeq(text, ";") {
		if one = strings.TrimSpace(one); one != "" {
			all = append(all, one)
		}
	}
	return all
}
