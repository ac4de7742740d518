package kyc

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

// These are the results of rows that are not sent.
const (
	badRow    = "bad"
	joinedRow = "joined" // it is sent as part of an earlier row
)

// maxShownProblems limits the problems that are printed. The file of rows has all.
const maxShownProblems = 10

// importResult sums up a run of 'customers import'.
type importResult struct {
	Import  *api.CustomerImport `json:"import,omitempty"` // nil for a dry run, and if rows are bad
	DryRun  bool                `json:"dry_run"`
	Columns []api.ListColumn    `json:"columns"`
	// Results and Screening count the rows by the columns of those names.
	Results   map[string]int `json:"results"`
	Screening map[string]int `json:"screening"`
	// Statuses and PEPs count the people who are sent. A customer with a fraud has both statuses.
	Statuses map[string]int `json:"statuses"`
	PEPs     int            `json:"peps"`
	// Perpetrators counts those with the status fraud whose finding is confirmed.
	Perpetrators int `json:"perpetrators"`
	// FraudLeftOut counts the bad and refused rows of people who are marked as fraud.
	FraudLeftOut         int      `json:"fraud_left_out"`
	Faces                int      `json:"faces"`
	Cases                int      `json:"cases"`
	Problems             int      `json:"problems"`
	UnknownNationalities int      `json:"unknown_nationalities"`
	Duplicates           int      `json:"duplicates"`
	FalsePairs           float64  `json:"false_pairs"`
	Files                []string `json:"files,omitempty"`
	Warnings             []string `json:"warnings,omitempty"`
	Mapping              string   `json:"mapping,omitempty"`
	BadRowsFile          string   `json:"bad_rows_file,omitempty"`
	FolderFile           string   `json:"folder_file,omitempty"` // lists the folder that was given

	people                  int                   // whom the plan sends
	pictures                string                // their folder
	leftOut                 []customerfile.BadRow // the bad and the refused
	problems, fraudProblems []string              // the first
}

func newImportResult(file *archive.File, plan *imports.Plan, dryRun bool) *importResult {
	r := &importResult{DryRun: dryRun, Results: map[string]int{}, Screening: map[string]int{}, Statuses: map[string]int{}}
	r.Warnings, r.Mapping = file.Warnings, file.Mapping
	r.pictures = file.Pictures
	for _, c := range file.Columns {
		if c.Header != customerfile.ProblemColumn {
			r.Columns = append(r.Columns, api.ListColumn{Header: c.Header, Field: cli.NonZero(c.Field)})
		}
	}
	accused := 0 // customers whose fraud follows their own row
	for i, c := range plan.Customers {
		r.Statuses[imports.StatusOf(c)]++
		if !plan.IsCustomersFraud(i) {
			r.people++
		}
		if c.History.Perpetrator {
			r.Perpetrators++
		}
		if c.History.Perpetrator && plan.IsCustomersFraud(i) {
			accused++
		}
		if c.History.PEP && (!plan.IsCustomersFraud(i) || !plan.Customers[i-1].History.PEP) {
			r.PEPs++
		}
	}
	if accused > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf(
			"the mapping confirms the fraud under the reference of %s with an open account; check that none is the victim",
			cli.Plural(accused, "customer")))
	}
	return r
}

func (r *importResult) describe() string {
	var w cli.Text
	switch {
	case r.DryRun:
		w.WriteString("Dry run: nothing was stored or screened.\n")
	case r.Import == nil:
		w.WriteString("Nothing was imported: the file must have customers, and no bad rows. --skip-bad-rows imports the others.\n")
	default:
		w.WriteString(describeImportOf(cli.Plural(r.people, "customer"), r.Import))
	}
	w.FieldIf(r.FraudLeftOut > 0, "FRAUD", "%s of people who are marked as fraud cannot be imported; until then, nothing stops them",
		cli.Plural(r.FraudLeftOut, "row"))
	w.Each("FRAUD", r.fraudProblems)
	w.Each("WARNING", r.Warnings)
	w.FieldIf(r.FolderFile != "", "folder", "read into %s, where you can correct the names", r.FolderFile)
	writeListReading(&w, &api.ListReading{Columns: r.Columns})
	w.NonEmpty("statuses", describeCounts(r.Statuses))
	frauds := r.Statuses[customerfile.StatusFraud]
	w.FieldIf(frauds > 0, "findings", "%d confirmed, %d open", r.Perpetrators, frauds-r.Perpetrators)
	w.FieldIf(r.PEPs > 0, "PEPs", "%d", r.PEPs)
	if r.Import != nil && r.Import.State == state.ImportProposed {
		w.FieldIf(r.Results[badRow] > 0, "left out", "%s", cli.Plural(r.Results[badRow], "bad row"))
		return w.String()
	}
	w.Field("rows", describeCounts(r.Results))
	w.FieldIf(r.Results[imports.Expired] > 0, "expired", "%d already past their retention, and not stored", r.Results[imports.Expired])
	w.FieldIf(r.Faces > 0, "with a face", "%d", r.Faces)
	w.NonEmpty("screening", describeCounts(r.Screening))
	w.FieldIf(r.Cases > 0, "open cases", "%d", r.Cases)
	w.FieldIf(r.UnknownNationalities > 0, "nationality", "unknown, and ignored, in %s", cli.Plural(r.UnknownNationalities, "row"))
	w.FieldIf(r.Import != nil && r.Faces > 0, "duplicates", "%s; %s", cli.Plural(r.Duplicates, "pair"), r.describeChance())
	w.Each("problem", r.problems)
	more := r.Problems - len(r.problems) - len(r.fraudProblems)
	w.FieldIf(more > 0, "problem", "and %d more", more)
	w.Each("written", r.Files)
	w.FieldIf(r.BadRowsFile != "", "left out", "%s; correct its %s, and import it with the same mapping and --pictures %s",
		r.BadRowsFile, cli.Plural(len(r.leftOut), "row"), r.pictures)
	w.FieldIf(r.Mapping != "", "mapping", "%s; check it, and give it to every run with --mapping", r.Mapping)
	return w.String()
}

func (r *importResult) describeChance() string {
	return fmt.Sprintf("expect up to about %.1f false pairs by chance, mostly the least similar", r.FalsePairs)
}

func describeCounts(counts map[string]int) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		all = append(all, fmt.Sprintf("%d %s", counts[name], name))
	}
	return strings.Join(all, ", ")
}

// sheet is a CSV file that is written completely or not at all, and that only this user can read.
type sheet struct {
	usertext.CSVWriter
	file *cli.PrivateFile
	path string
}

func newSheet(dir, name string, header ...string) (*sheet, error) {
	path := filepath.Join(dir, name)
	// A repeated run replaces its own files, but nobody else's.
	if f, err := os.Open(path); err == nil {
		first, _ := bufio.NewReader(io.LimitReader(f, 1024)).ReadString('\n')
		f.Close()
		if !strings.Contains(first, strings.Join(header[:slices.Index(header, "note")+1], ",")) { // release 0.6.0 ended with the note
			return nil, cli.Refusef(path, "the file exists, and is not as an import has left it; move it, or choose another --out")
		}
	}
	file, err := cli.NewPrivateFile(path, true)
	if err != nil {
		return nil, err
	}
	s := &sheet{usertext.NewCSVWriter(file.Temp, ','), file, path}
	_, err = file.Temp.WriteString("\ufeff") // or Excel reads the file in the local code page
	return s, cmp.Or(err, s.Write(header))
}

// importReport writes the files of a run, and fills its result.
type importReport struct {
	*importResult
	dir      string
	plan     *imports.Plan
	rows     *sheet
	customer map[string]*customerfile.Customer // by subject; only those who may have a face
	pairs    map[[2]string]float64             // the similarity of two subjects
	// A customer with a fraud is sent twice. These keep the second result from being counted again.
	counted map[int]bool // by line
	last    api.ImportedCustomer
}

// newImportReport begins the file of rows with those that are not sent.
func newImportReport(dir string, plan *imports.Plan, result *importResult, totals []int) (*importReport, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, &cli.InputError{File: dir, Err: cli.UnwrapPathError(err)}
	}
	rows, err := newSheet(dir, "rows.csv", "line", "reference", "result", "problem", "face", "screening", "case", "subject", "note", "status", "finding")
	if err != nil {
		return nil, err
	}
	r := &importReport{
		importResult: result,
		dir:          dir,
		plan:         plan,
		rows:         rows,
		customer:     map[string]*customerfile.Customer{},
		pairs:        map[[2]string]float64{},
		counted:      map[int]bool{},
	}
	sortBadRows(plan.Bad)
	for _, bad := range plan.Bad {
		c := &customerfile.Customer{Line: bad.Line}
		if len(bad.References) == 1 {
			c.Reference = bad.References[0]
		}
		r.leaveOut(bad)
		result := &api.ImportedCustomer{Result: badRow, Problem: &bad.Problem}
		if bad.IsOptional {
			result.Result, result.Notes = imports.Skipped, []string{"the bank has rejected this person"}
		}
		err = cmp.Or(err, r.write(c, result, bad.Fraud))
	}
	for _, line := range totals {
		total := &api.ImportedCustomer{Result: imports.Skipped, Notes: []string{"the row is a total"}}
		err = cmp.Or(err, r.write(&customerfile.Customer{Line: line}, total, false))
	}
	return r, err
}

func (r *importReport) leaveOut(b customerfile.BadRow) {
	r.leftOut = append(r.leftOut, b)
	if b.Fraud {
		r.FraudLeftOut++
	}
}

func (r *importReport) discard() { r.rows.file.Discard() }

// add records the result of the plan's i-th customer.
func (r *importReport) add(i int, got *api.ImportedCustomer) error {
	c, subject := r.plan.Customers[i], cli.ValueOr(got.Subject, "")
	if got.Face != nil || len(got.Similar) > 0 || got.Result != imports.Created {
		r.customer[subject] = c
	}
	r.FalsePairs += got.FalsePairs
	for _, other := range got.Similar {
		pair := [2]string{min(subject, other.Subject), max(subject, other.Subject)}
		r.pairs[pair] = max(r.pairs[pair], other.Similarity)
	}
	var own api.ImportedCustomer // the person's result as a customer, if this is their fraud
	if r.plan.IsCustomersFraud(i) {
		own = r.last
	}
	r.last = *got
	if got.Face != nil && own.Face == nil {
		r.Faces++
	}
	if got.Case != nil && *got.Case != cli.ValueOr(own.Case, "") {
		r.Cases++
	}
	if got.Screening != nil && own.Screening == nil {
		r.Screening[*got.Screening]++
	}
	if c.UnknownNationality {
		r.UnknownNationalities++
		got.Notes = append(got.Notes, "a nationality is not a known country and was ignored")
	}
	if c.PlaceholderBirth {
		got.Notes = append(got.Notes, "the date of birth is a placeholder, and was treated as unknown")
	}
	if got.Problem != nil && got.Face == nil && got.Result != imports.Refused && got.Result != imports.Skipped {
		*got.Problem += ", so the row's pictures are left out"
	}
	isRefused, isFraud := got.Result == imports.Refused, imports.StatusOf(c) == customerfile.StatusFraud
	err := r.write(c, got, isRefused && isFraud)
	joined := &api.ImportedCustomer{Result: joinedRow, Subject: got.Subject, Notes: []string{fmt.Sprintf("the row is part of line %d", c.Line)}}
	for _, line := range r.plan.Joined[c] {
		err = cmp.Or(err, r.write(&customerfile.Customer{Line: line, Reference: c.Reference, History: c.History}, joined, false))
	}
	if isRefused {
		for _, line := range append([]int{c.Line}, r.plan.Joined[c]...) {
			r.leaveOut(customerfile.BadRow{Line: line, Problem: cli.ValueOr(got.Problem, got.Result), Fraud: isFraud})
		}
	}
	return err
}

// write adds a line to the file of rows. The problem of a fraud that is left out is shown before all others.
func (r *importReport) write(c *customerfile.Customer, got *api.ImportedCustomer, isLostFraud bool) error {
	if !r.counted[c.Line] || got.Result == imports.Refused {
		r.Results[got.Result]++
	}
	r.counted[c.Line] = true
	shown := &r.problems
	var status, finding string
	if c.History != nil {
		status = imports.StatusOf(c)
	}
	switch {
	case isLostFraud:
		shown, status = &r.fraudProblems, customerfile.StatusFraud
	case status == customerfile.StatusFraud && c.History.Perpetrator:
		finding = "confirmed"
	case status == customerfile.StatusFraud:
		finding = "open"
	}
	if got.Problem != nil {
		r.Problems++
		if len(*shown) < maxShownProblems {
			*shown = append(*shown, describeBadRow(customerfile.BadRow{Line: c.Line, Problem: *got.Problem}))
		}
	}
	cells := []string{strconv.Itoa(c.Line), c.Reference, got.Result}
	for _, optional := range []*string{got.Problem, got.Face, got.Screening, got.Case, got.Subject} {
		cells = append(cells, cli.ValueOr(optional, ""))
	}
	return r.rows.Write(append(cells, strings.Join(got.Notes, " | "), status, finding))
}

// commit completes the file of rows. After an import, it also writes the duplicates, the most similar first.
func (r *importReport) commit() error {
	if err := r.finish(r.rows); err != nil || r.Import == nil {
		return err
	}
	out, err := newSheet(r.dir, "duplicates.csv", "similarity", "reference", "name", "subject", "other_reference", "other_name", "other_subject", "note")
	if err != nil {
		return err
	}
	defer out.file.Discard()
	note := r.describeChance()
	for _, pair := range slices.SortedFunc(maps.Keys(r.pairs), func(a, b [2]string) int {
		return cmp.Or(cmp.Compare(r.pairs[b], r.pairs[a]), slices.Compare(a[:], b[:]))
	}) {
		cells := []string{fmt.Sprintf("%.0f", 100*r.pairs[pair])} // a decimal point is a date in some locales
		for _, subject := range pair {
			c := cmp.Or(r.customer[subject], &customerfile.Customer{Names: []string{"(on file before)"}})
			cells = append(cells, c.Reference, c.Names[0], subject)
		}
		if err := out.Write(append(cells, note)); err != nil {
			return err
		}
		note = ""
	}
	r.Duplicates = len(r.pairs)
	return r.finish(out)
}

func (r *importReport) finish(s *sheet) error {
	if err := s.Flush(); err != nil {
		return fmt.Errorf("%s cannot be written: %w", s.path, err)
	}
	r.Files = append(r.Files, s.path)
	return s.file.Commit(nil)
}
