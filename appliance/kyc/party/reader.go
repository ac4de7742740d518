package party

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/table"
)

// Reading says how a file was understood, so that the importer can check it.
type Reading struct {
	Encoding      string // of a text file; empty for a workbook
	Sheet         string // of a workbook
	IgnoredSheets []string
	Columns       []table.Column
	DateOrder     string // DayFirst or MonthFirst; empty if no date depends on it

	File       string
	Findings   []*table.Error // the first few
	KeepAll    bool           // lifts the limit on findings
	Found      int            // all findings
	LateBirths []LateBirth    // for Check

	placeholders, multiline tally
	expiries                map[string]tally // by the last day
}

// Reader turns rows into parties. Stored files are parsed again and judgements depend on the hash of Record, so
// outside tidyRow it rewrites only cells that release 0.3.0 refused, and it reports damage as findings instead of errors.
type Reader struct {
	Reading
	Mapping   *table.Mapping // nil for a stored list that needs none, in which any bad row is an error
	Countries country.Names
	// IsList means that the rows are entries of a list, whose names must not be placeholders.
	IsList bool
	// Verbatim keeps placeholders and line breaks, as release 0.3.0 did.
	Verbatim bool

	Record table.Record // the columns that are used, under their fields' names
	Dates  DateReader
	Line   int
	// Tidied and Mapped report that the rows needed more than Verbatim allows, and than can be read without a Mapping.
	Tidied, Mapped bool

	from  []int         // for each column of Record, its index in the file
	words country.Names // for nationalities; loaded on first use
}

// Read returns the party of one row, or nil if the row has no name. Cells that the row lacks are empty.
func (r *Reader) Read(line int, cells []string) (*Party, error) {
	t := &r.Record
	r.Line = line
	for i, from := range r.from {
		t.Row[i] = ""
		if from < len(cells) {
			t.Row[i] = cells[from]
		}
	}
	if !r.Verbatim {
		r.tidyRow()
	}
	r.mergeColumns()

	p := &Party{}
	for _, read := range []func(*Party) error{r.readNames, r.readBirths, r.readKind, r.readNationalities, r.readUntil} {
		if err := r.Refuse(read(p)); err != nil {
			return nil, err
		}
	}
	if len(p.Names) == 0 {
		return nil, nil
	}
	for _, number := range SplitField(t.Get("documents")) {
		p.Documents = appendNew(p.Documents, number)
	}
	return p, nil
}

// CheckDateOrder refuses a date whose order no other date of the file has shown.
func (r *Reader) CheckDateOrder() error {
	if r.Dates.Guessed == "" || r.Dates.Order != "" {
		return nil
	}
	r.Line = r.Dates.guessedAt
	return r.Refuse(table.Errorf("no date in the file shows whether %q has the day or the month first: write dates like 1974-08-12", r.Dates.Guessed))
}

// raw returns a field with its line breaks.
func (r *Reader) raw(field string) string {
	if i, there := r.Record.Columns[field]; there {
		return strings.TrimSpace(r.Record.Row[i])
	}
	return ""
}

// Rewrite replaces a field by its standard spelling, so that an entry's hash does not depend on how the file
// was saved.
func (r *Reader) Rewrite(field, text string) {
	r.Record.Row[r.Record.Columns[field]] = text
}

// legalForm matches the end of a name that no person has.
var legalForm = regexp.MustCompile(`(?i)[ ,](ltd|limited|llc|llp|plc|inc|corp|corporation|company|gmbh|sarl|jsc|fze|s\.r\.l|s\.p\.a)\.?$`)

func (r *Reader) readKind(p *Party) error {
	text := r.Record.Get("type")
	if text == "" && r.Mapping != nil {
		p.Kind = Person
		p.Untyped = true
		r.Mapped = true
		if len(p.Births) == 0 && legalForm.MatchString(r.Record.Get("name")) {
			p.Kind = Organisation
		}
		return nil
	}
	if p.Kind = Kind(strings.ToLower(text)); slices.Contains([]Kind{Person, Organisation, Vessel, Aircraft}, p.Kind) {
		return nil
	}
	if p.Kind = ParseKind(text); p.Kind == "" {
		return table.Errorf("the type %.40q must be person, organisation, vessel or aircraft", text)
	}
	r.Rewrite("type", string(p.Kind))
	return nil
}

func (r *Reader) readNames(p *Party) error {
	p.Names = appendNew(p.Names, r.Record.Get("name"))
	if len(p.Names) == 0 {
		return table.Errorf("the name is empty")
	}
	for _, alias := range SplitField(r.Record.Get("aliases")) {
		p.Names = appendNew(p.Names, alias)
	}
	return nil
}

func (r *Reader) readBirths(p *Party) error {
	all, rewritten := SplitField(r.Record.Get("birth_date")), false
	for i, text := range all {
		d, ok := ParseDate(text)
		if !ok {
			var err error
			if d, err = r.Dates.Parse(text, r.Line); err != nil {
				return table.Errorf("the birth_date %.40q %v", text, err)
			}
			all[i], rewritten = d.String(), true
		}
		if !slices.Contains(p.Births, d) {
			p.Births = append(p.Births, d)
		}
	}
	if rewritten {
		r.Rewrite("birth_date", strings.Join(all, ";"))
	}
	return nil
}

func (r *Reader) readNationalities(p *Party) error {
	rewritten := false
	for _, text := range SplitField(r.Record.Get("nationalities")) {
		if code := r.Countries.Alpha2(text); code != "" {
			p.Nationalities = appendNew(p.Nationalities, code)
			continue
		}
		for part := range strings.SplitSeq(strings.NewReplacer("/", ",", "|", ",").Replace(text), ",") {
			code := cmp.Or(r.Countries.Alpha2(part), r.Countries.FromAlpha3(part))
			if code == "" && r.Mapping != nil {
				if r.words == nil {
					r.words = country.NewNationalities()
				}
				code, r.Mapped = r.words.Alpha2(part), true
			}
			if code == "" {
				return table.Errorf("the nationality %.40q is unknown: write the country's name or ISO 3166-1 code, with semicolons between several", text)
			}
			p.Nationalities = appendNew(p.Nationalities, code)
		}
		rewritten = true
	}
	if rewritten {
		r.Rewrite("nationalities", strings.Join(p.Nationalities, ";"))
	}
	return nil
}

func (r *Reader) readUntil(p *Party) error {
	text := r.Record.Get("valid_until")
	if text == "" {
		return nil
	}
	d, ok := ParseDate(text)
	if !ok {
		var err error
		if d, err = r.Dates.Parse(text, r.Line); err != nil {
			return table.Errorf("the valid_until %.40q %v", text, err)
		}
		r.Rewrite("valid_until", d.String())
	}
	if d.Day == 0 {
		return table.Errorf("the valid_until %.40q is not like 2027-12-31", text)
	}
	p.Until = strings.Clone(r.Record.Get("valid_until"))
	r.noteExpiry(p.Until)
	return nil
}

// SplitField splits a field at semicolons.
func SplitField(text string) (all []string) {
	for one := range strings.SplitSeq(text, ";") {
		if one = strings.TrimSpace(one); one != "" {
			all = append(all, one)
		}
	}
	return all
}
