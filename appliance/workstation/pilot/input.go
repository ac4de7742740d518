package pilot

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/folder"
)

// These are the causes for which a row is not judged.
const (
	badRow       = "the row has a mistake"
	noDocument   = "it has no picture of a document"
	unopened     = "a picture is missing or cannot be opened"
	undecodable  = "a picture cannot be decoded"
	unclearFiles = "it is unclear which picture is which"
)

// Input holds the onboardings of one run.
type Input struct {
	rows    []row
	groupBy []table.Column
}

// row is an onboarding, with what the pilot has found out about it.
type row struct {
	line      int
	reference string
	expected  measurement.ExpectedIdentity
	past      *customerfile.History
	// skipped is the cause for which the row is not judged. detail may quote it, and so must stay off the page.
	skipped, detail string

	verdict
	at       int64 // of its record in the working file
	sameFace sameFace
}

// FromFile returns the rows of a file that was read with a History. Like the caller of a node, the
// pilot expects the file's name and date of birth on the document.
func FromFile(f *customerfile.File, now time.Time) (*Input, error) {
	if !slices.ContainsFunc(f.Columns, func(c table.Column) bool { return c.Field == "document_front" }) {
		return nil, &table.ColumnsError{Err: errors.New("no header is known to mean document_front"), Columns: f.Columns}
	}
	in := &Input{rows: make([]row, 0, len(f.Customers)+len(f.Bad)), groupBy: f.Groups}
	seen := map[[6]string]bool{}
	for _, c := range f.Customers {
		h := c.History
		r := row{line: c.Line, reference: c.Reference, past: h}
		onboarding := [6]string{c.Reference, h.Front, h.Back, h.Selfie, h.Outcome, strconv.FormatBool(r.isFraud())}
		if seen[onboarding] { // a further account
			continue
		}
		seen[onboarding] = c.Reference != "" && h.Front != ""
		if c.Kind != party.Organisation && measurement.CheckExpectedName(c.Names[0]) == nil {
			r.expected.Name = c.Names[0]
		}
		if len(c.Births) == 1 && measurement.CheckExpectedBirth(c.Births[0].String(), now) == nil {
			r.expected.Birth = c.Births[0].String()
		}
		in.rows = append(in.rows, r)
	}
	for _, b := range f.Bad {
		r := row{line: b.Line, past: &customerfile.History{Outcome: b.Outcome, Groups: make([]string, len(f.Groups))}, skipped: badRow, detail: b.Problem}
		if b.Fraud {
			r.past.Status = customerfile.StatusFraud
		}
		if len(b.References) == 1 {
			r.reference = b.References[0]
		}
		in.rows = append(in.rows, r)
	}
	slices.SortFunc(in.rows, func(a, b row) int { return a.line - b.line })
	return in, nil
}

// FromFolder returns a row for each subfolder that has pictures, in the order of their names.
func FromFolder(dir string) (*Input, error) {
	people, err := folder.People(dir)
	if err != nil {
		return nil, err
	}
	in := &Input{}
	for i, p := range people {
		r := row{line: i + 1, reference: p.Reference, past: &customerfile.History{Front: p.Front, Back: p.Back, Selfie: p.Selfie}}
		if errors.Is(p.Err, folder.ErrUnclear) {
			r.skipped, r.detail = unclearFiles, p.Err.Error()
		} else if p.Err != nil {
			r.skipped, r.detail = unopened, p.Err.Error()
		}
		in.rows = append(in.rows, r)
	}
	return in, nil
}

// person returns what tells a row's customer from others.
func (r *row) person() string { return cmp.Or(r.reference, r.expected.Name+r.expected.Birth) }
