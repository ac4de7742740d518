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
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

// These are the results of rows that are not sent.
const (
	badRow     = "bad"
	skippedRow = "skipped"
)

// maxShownProblems limits the problems that are printed. The file of rows has all.
const maxShownProblems = 10

// importResult sums up a run of 'customers import'.
type importResult struct {
	Import  *api.CustomerImport `json:"import,omitempty"` // nil for a dry run, and if rows are bad
	DryRun  bool                `json:"dry_run"`
	Columns []api.ListColumn    `json:"columns"`
	// Results and Screening count the rows by the columns of those names.
	Results              map[string]int `json:"results"`
	Screening            map[string]int `json:"screening"`
	Faces                int            `json:"faces"`
	Cases                int            `json:"cases"`
	Problems             int            `json:"problems"`
	UnknownNationalities int            `json:"unknown_nationalities"`
	Duplicates           int            `json:"duplicates"`
	FalsePairs           float64        `json:"false_pairs"`
	Files                []string       `json:"files,omitempty"`

	totals   []int
	problems []string // the first
}

func newImportResult(file *list.CustomerFile, dryRun bool) *importResult {
	r := &importResult{DryRun: dryRun, Results: map[string]int{}, Screening: map[string]int{}, totals: file.Totals}
	for _, c := range file.Columns {
		r.Columns = append(r.Columns, api.ListColumn{Header: c.Header, Field: cli.NonZero(c.Field)})
	}
	return r
}

func (r *importResult) describe() string {
	var w cli.Text
	switch {
	case r.DryRun:
		w.WriteString("Dry run: nothing was stored or screened.\n")
	case r.Import == nil:
		w.WriteString("Nothing was imported: the file must have customers, and no bad rows.\n")
	default:
		w.WriteString(describeCustomerImport(r.Import))
	}
	writeListReading(&w, &api.ListReading{Columns: r.Columns})
	if r.Import != nil && r.Import.State == state.ImportProposed {
		return w.String()
	}
	w.Field("rows", describeCounts(r.Results))
	w.FieldIf(r.Faces > 0, "with a face", "%d", r.Faces)
	w.NonEmpty("screening", describeCounts(r.Screening))
	w.FieldIf(r.Cases > 0, "open cases", "%d", r.Cases)
	w.FieldIf(r.UnknownNationalities > 0, "nationality", "unknown, and ignored, in %s", cli.Plural(r.UnknownNationalities, "row"))
	w.FieldIf(r.Import != nil && r.Faces > 0, "duplicates", "%s; %s", cli.Plural(r.Duplicates, "pair"), r.describeChance())
	w.Each("problem", r.problems)
	w.FieldIf(r.Problems > len(r.problems), "problem", "and %d more", r.Problems-len(r.problems))
	w.Each("written", r.Files)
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
		if !strings.Contains(first, strings.Join(header, ",")) {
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
	customer map[string]*list.Customer // by subject
	pairs    map[[2]string]float64     // the similarity of two subjects
}

// newImportReport begins the file of rows with those that are not sent.
func newImportReport(dir string, plan *imports.Plan, result *importResult) (*importReport, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, &cli.InputError{File: dir, Err: cli.UnwrapPathError(err)}
	}
	rows, err := newSheet(dir, "rows.csv", "line", "reference", "result", "problem", "face", "screening", "case", "subject", "note")
	if err != nil {
		return nil, err
	}
	r := &importReport{result, dir, plan, rows, map[string]*list.Customer{}, map[[2]string]float64{}}
	slices.SortFunc(plan.Bad, func(a, b list.BadRow) int { return a.Line - b.Line })
	for _, bad := range plan.Bad {
		err = cmp.Or(err, r.write(&list.Customer{Line: bad.Line}, &api.ImportedCustomer{Result: badRow, Problem: &bad.Problem}))
	}
	for _, c := range plan.Refused {
		err = cmp.Or(err, r.write(c, &api.ImportedCustomer{Result: skippedRow, Notes: []string{"the bank has rejected this person"}}))
	}
	for _, line := range r.totals {
		err = cmp.Or(err, r.write(&list.Customer{Line: line}, &api.ImportedCustomer{Result: skippedRow, Notes: []string{"the row is a total"}}))
	}
	return r, err
}

func (r *importReport) discard() { r.rows.file.Discard() }

// add records the result of the plan's i-th customer.
func (r *importReport) add(i int, got *api.ImportedCustomer) error {
	c, subject := r.plan.Customers[i], cli.ValueOr(got.Subject, "")
	r.customer[subject] = c
	r.FalsePairs += got.FalsePairs
	for _, other := range got.Similar {
		pair := [2]string{min(subject, other.Subject), max(subject, other.Subject)}
		r.pairs[pair] = max(r.pairs[pair], other.Similarity)
	}
	if got.Face != nil {
		r.Faces++
	}
	if got.Case != nil {
		r.Cases++
	}
	if got.Screening != nil {
		r.Screening[*got.Screening]++
	}
	if c.UnknownNationality {
		r.UnknownNationalities++
		got.Notes = append(got.Notes, "a nationality is not a known country and was ignored")
	}
	if c.PlaceholderBirth {
		got.Notes = append(got.Notes, "the date of birth is a placeholder, and was treated as unknown")
	}
	if got.Problem != nil && got.Face == nil && got.Result != imports.Refused {
		*got.Problem += ", so the row's pictures are left out"
	}
	return r.write(c, got)
}

func (r *importReport) write(c *list.Customer, got *api.ImportedCustomer) error {
	r.Results[got.Result]++
	if got.Problem != nil {
		if r.Problems++; r.Problems <= maxShownProblems {
			r.problems = append(r.problems, fmt.Sprintf("line %d: %s", c.Line, *got.Problem))
		}
	}
	cells := []string{strconv.Itoa(c.Line), c.Reference, got.Result}
	for _, optional := range []*string{got.Problem, got.Face, got.Screening, got.Case, got.Subject} {
		cells = append(cells, cli.ValueOr(optional, ""))
	}
	return r.rows.Write(append(cells, strings.Join(got.Notes, " | ")))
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
			c := cmp.Or(r.customer[subject], &list.Customer{Names: []string{"(on file before)"}})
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
