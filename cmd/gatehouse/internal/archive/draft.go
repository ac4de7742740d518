package archive

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// entry is a member of a mapping, with either a value or members of its own.
type entry struct {
	key, value string
	above      string // a comment of any number of lines
	beside     string // a comment
	members    []entry
}

// draft is the mapping that a reading of a file suggests.
type draft struct {
	given   *mapping
	entries []entry
	// questions holds what only a person can settle.
	questions []string
}

func newDraft(s *customerfile.Survey, given *mapping, isSetAside func(table.Column) bool, encoding, pictures string) *draft {
	d := &draft{given: given}
	if encoding != "" && encoding == s.Encoding {
		d.entries = append(d.entries, entry{
			key:   "encoding",
			value: encoding,
			above: wrap("The IANA name of the file's encoding. If letters look wrong, correct it, and remove the lines with wrong letters."),
		})
	}
	if s.Sheet != "" {
		d.entries = append(d.entries, entry{key: "sheet", value: quote(s.Sheet), above: "The sheet with the customers. If you change it, remove all below."})
	}
	var columns []table.Column
	for _, c := range s.Columns {
		isRepeated := slices.ContainsFunc(columns, func(o table.Column) bool { return o.Header == c.Header })
		if c.Header != "" && c.Header != customerfile.ProblemColumn && !isRepeated {
			columns = append(columns, c)
		}
	}
	d.addColumns(columns, s, isSetAside)
	d.addValues(columns, s.Values)
	d.addDates(columns, s)
	d.addPaths(s.Paths, pictures)
	d.entries = append(d.entries, entry{
		key:   "perpetrators",
		value: customerfile.No,
		above: "Have the people who are marked as fraud committed it? With yes, their findings are confirmed.\n" +
			"Keep no if any may be a victim or only suspected: their findings are then open. A value can mean perpetrator too.",
	})
	return d
}

func (d *draft) ask(format string, a ...any) {
	d.questions = append(d.questions, fmt.Sprintf(format, a...))
}

func (d *draft) addSection(key, above string, members []entry) {
	if len(members) > 0 {
		d.entries = append(d.entries, entry{key: key, above: above, members: members})
	}
}

func (d *draft) addColumns(columns []table.Column, s *customerfile.Survey, isSetAside func(table.Column) bool) {
	var all []entry
	for _, c := range columns {
		e := entry{key: c.Header, value: cmp.Or(c.Field, ignore)}
		if field := s.SeemsToHold(c); field != "" && !isSetAside(c) {
			if field == "status" {
				field = "outcome or status"
			}
			e.beside = "CHECK: this may be " + field
			d.ask("the column %.40q is IGNORED, but may be the field %s; without it, anybody counts as an ordinary customer. "+
				"If it is not, write %s", c.Header, field, irrelevant)
		}
		isNamePart := func(o table.Column) bool { return o.Field == "given_name" || o.Field == "surname" }
		switch {
		case c.Field == "reference" && customerfile.IsAccountNumber(c):
			e.beside = "CHECK: a customer with two accounts becomes two people; prefer a customer's number"
		case c.Field == "name" && slices.ContainsFunc(columns, isNamePart):
			e.beside = "CHECK: beside another part of the name, this may be surname or given_name"
		}
		all = append(all, e)
	}
	d.addSection("columns", `What each column holds, or ignore:
  reference         your ID for the customer; the rows of one reference make one history
  other_reference   stands in where that is empty, such as an application's number
  name              or given_name, middle_name and surname, or company
  aliases, birth_date, nationalities, documents (their numbers)
  type              person or organisation
  party             the name of somebody else to screen, such as a joint holder
  document_front, document_back, selfie     paths of pictures
  onboarded, last_review, document_expiry   days
  outcome           of the onboarding
  status            of the account or the relationship
  closed            the day on which that ended
  fraud, pep        flags
  risk              your rating
Several columns can be status, closed, fraud or pep. The next run lists the values of a column that you map.`, all)
}

func (d *draft) addValues(columns []table.Column, found map[string]map[string]*customerfile.Value) {
	var all []entry
	given := d.given.meanings().Values
	for _, c := range columns {
		values := found[c.Header]
		column := entry{key: c.Header, above: c.Field + ": " + cli.JoinCommas(customerfile.MeaningsOf(c.Field))}
		var unknown []string
		coversAll := given[c.Header][customerfile.OtherValues] != ""
		for _, text := range slices.Sorted(maps.Keys(values)) {
			v := values[text]
			if v.Meaning == customerfile.Unknown {
				unknown = append(unknown, fmt.Sprintf("%.20q", text))
			}
			if text == "" || !coversAll {
				column.members = append(column.members, entry{key: text, value: v.Meaning, beside: cli.Plural(v.Rows, "row")})
			}
		}
		if len(column.members) > 0 {
			all = append(all, column)
		}
		if len(unknown) > maxAsked {
			unknown = append(unknown[:maxAsked], fmt.Sprintf("and %d more", len(unknown)-maxAsked))
		}
		if len(unknown) > 0 {
			d.ask("the column %.40q has unknown values: %s", c.Header, cli.JoinCommas(unknown))
		}
	}
	d.addSection("values", `What the values of coded columns mean. Replace each unknown, or its rows are bad. '' is an empty cell,
and a line for '(other)' covers all unknown values of its column. none leaves it to the other columns.
approved makes a customer, and review an applicant. Where a row's columns differ, the first of fraud,
rejected, applicant, former and customer prevails. perpetrator is a fraud whose finding is confirmed.
For any other column, you can add a placeholder that means none.`, all)
}

// maxAsked limits the values that a question names, and the prefixes that one run suggests.
const maxAsked = 8

func (d *draft) addDates(columns []table.Column, s *customerfile.Survey) {
	var all []entry
	for _, c := range columns {
		order, depends := s.Dates[c.Header]
		order = cmp.Or(order, customerfile.Unknown)
		if depends {
			all = append(all, entry{key: c.Header, value: order})
		}
		if slices.Contains(s.Inferred, c.Header) {
			all[len(all)-1].beside = "CHECK: only other columns show this"
		}
		if depends && order == customerfile.Unknown {
			d.ask("the order of the dates in the column %.40q is unknown", c.Header)
		}
	}
	d.addSection("dates", "The order of dates such as 03/04/21: "+cli.JoinCommas(customerfile.DateOrders())+".", all)
}

// addPaths suggests the prefixes with which some of the file's paths lead to pictures.
func (d *draft) addPaths(paths []string, dir string) {
	pictures, err := folder.Open(dir)
	if err != nil {
		return // the command reports that
	}
	defer pictures.Close()
	var sure, unsure, all []entry
	hasPlain := false // a path that needs no prefix
	for _, name := range paths {
		switch prefix, inside, found := pictures.Locate(name); {
		case found && prefix == "":
			hasPlain = true
		case inside == ".":
			sure = append(sure, entry{key: prefix, value: quote(inside), beside: "a picture was found there"})
		case found: // it may be another customer's, whose file has the same name
			unsure = append(unsure, entry{key: prefix, value: customerfile.Unknown, beside: "CHECK: a picture of that name is in " + quote(inside)})
		case !customerfile.IsInside(customerfile.CleanPath(name)):
			prefix = name[:max(0, strings.LastIndexAny(name, `/\`))]
			unsure = append(unsure, entry{key: prefix, value: customerfile.Unknown, beside: "no picture was found; check --pictures"})
		}
	}
	fold := func(prefix string) string { return strings.ToLower(customerfile.CleanPath(prefix)) + "/" }
	for _, e := range append(sure, unsure...) {
		isCovered := slices.ContainsFunc(all, func(o entry) bool { return strings.HasPrefix(fold(e.key), fold(o.key)) })
		isMissingFile := hasPlain && customerfile.IsInside(customerfile.CleanPath(e.key))
		if isCovered || isMissingFile || len(all) == maxAsked {
			continue
		}
		all = append(all, e)
		if e.value == customerfile.Unknown {
			d.ask("it is unknown where paths that begin with %s lead in the folder %q", e.key, dir)
		} else {
			d.ask("paths that begin with %s need that prefix, which the mapping suggests", e.key)
		}
	}
	d.addSection("path_prefixes", "How the file's paths begin, and the folder inside --pictures for which that stands. A dot is that folder itself.", all)
}

// quote returns a text as a scalar of YAML. Single quotes leave backslashes as they are.
func quote(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.QuoteToASCII(text)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// wrap breaks a comment into lines.
func wrap(text string) string {
	const width = 100
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(word) < width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, "\n")
}
