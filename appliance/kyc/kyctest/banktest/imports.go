package banktest

import (
	"cmp"
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/store/state"
)

// Row is a line of the bank's file of customers.
type Row struct {
	Reference        string
	Person           Person
	Risk, LastReview string
	Pictures         []Picture
	Status           string // one of customerfile.Statuses, Perpetrator, or empty for a customer
	Ended            time.Time
	PEP              bool
}

// Perpetrator is the status fraud for somebody who has committed it. A file has that for all such rows, or for none.
const Perpetrator = "perpetrator"

// As returns the line with a status.
func (r Row) As(status string) Row {
	r.Status = status
	return r
}

// Row returns a line with the person's data.
func (p Person) Row(reference string, pictures ...Picture) Row {
	return Row{Reference: reference, Person: p, Pictures: pictures}
}

// Plan writes a file of customers that differs from every earlier one, and reads it for an import.
func (b *Bank) Plan(rows ...Row) *imports.Plan {
	b.t.Helper()
	content := fmt.Appendf(nil, "reference,name,birth_date,documents,risk,last_review,selfie,document_front,status,closed,pep,export %d\n", b.shots.Add(1))
	var pictures []Picture
	options := customerfile.Options{History: true}
	for _, r := range rows {
		paths := map[string]string{}
		for _, p := range r.Pictures {
			paths[p.Slot], pictures = fmt.Sprintf("%d.jpg", len(pictures)), append(pictures, b.Take(p))
		}
		if r.Status == Perpetrator {
			r.Status, options.Meanings.Perpetrators = customerfile.StatusFraud, true
		}
		var closed string
		if !r.Ended.IsZero() {
			closed = r.Ended.Format(time.DateOnly)
		}
		content = fmt.Appendf(content, "%s,%s,%s,%s,%s,%s,%s,%s,%s,%s,%t,\n", r.Reference, r.Person.Name(), r.Person.Birth, r.Person.Number, r.Risk,
			r.LastReview, paths[state.SlotSelfie], paths[state.SlotFront], cmp.Or(r.Status, customerfile.StatusCustomer), closed, r.PEP)
	}
	file, err := customerfile.Read(b.t.Context(), "customers.csv", content, options, b.Cluster.Now())
	require.NoError(b.t, err, "reading the file of customers")
	read := func(path string) ([]byte, error) {
		var i int
		_, err := fmt.Sscanf(path, "%d.jpg", &i)
		return b.File(pictures[i]), err
	}
	plan, err := imports.NewPlan(b.t.Context(), content, file, read, b.Cluster.Now(), func(int, int) {})
	require.NoError(b.t, err, "planning the import")
	require.Empty(b.t, plan.Bad, "bad rows")
	return plan
}

func (b *Bank) changeImport(c access.Caller, change api.CustomerImportChange) *api.CustomerImport {
	b.t.Helper()
	m, err := b.CustomerImports.Change(b.t.Context(), c, change, nil)
	require.NoError(b.t, err, "the import's step %s", change.Step)
	return m
}

// ApproveImport lets both officers agree to a plan, and returns the import's id.
func (b *Bank) ApproveImport(plan *imports.Plan) string {
	b.t.Helper()
	m := b.changeImport(b.Officer, api.CustomerImportChange{Step: state.StepPropose, Files: &plan.Files, LegalBasis: new("legal_obligation")})
	if m.State == state.ImportProposed {
		b.changeImport(b.SecondOfficer, api.CustomerImportChange{Step: state.StepApprove, Import: &m.Id, Files: &plan.Files})
	}
	return m.Id
}

// SendRow sends the i-th row of an import, or tries it if of is empty.
func (b *Bank) SendRow(plan *imports.Plan, of string, i int) (*api.ImportedCustomer, error) {
	s, err := plan.Submission(of, i)
	if err != nil {
		return nil, err
	}
	return b.CustomerImports.Import(b.t.Context(), b.Officer, s)
}

// Import approves and imports a file, and returns the import's id and what became of each row.
func (b *Bank) Import(rows ...Row) (of string, results []*api.ImportedCustomer) {
	b.t.Helper()
	plan := b.Plan(rows...)
	of = b.ApproveImport(plan)
	for i := range plan.Customers {
		b.Cluster.Advance(time.Millisecond) // so that the ids are in the order of the rows
		result, err := b.SendRow(plan, of, i)
		require.NoError(b.t, err, "importing row %d", i)
		results = append(results, result)
	}
	return of, results
}

// UndoImport lets both officers undo an import.
func (b *Bank) UndoImport(of string) *api.CustomerImport {
	b.t.Helper()
	b.changeImport(b.Officer, api.CustomerImportChange{Step: state.StepProposeUndo, Import: &of})
	m := b.changeImport(b.SecondOfficer, api.CustomerImportChange{Step: state.StepApproveUndo, Import: &of})
	for m.State != state.ImportUndone {
		m = b.changeImport(b.Officer, api.CustomerImportChange{Step: state.StepContinueUndo, Import: &of})
	}
	return m
}

// AllowImportedFaces lets both officers replace the settings with ones that allow re-authentication against imported faces.
func (b *Bank) AllowImportedFaces() {
	b.t.Helper()
	b.AgreeSettings("reauthentication: {imported_faces: true}\n")
}
