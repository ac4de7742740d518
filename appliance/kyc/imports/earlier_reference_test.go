package imports_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

// approveFormatted approves the import of one row whose cell shows K-00418, and was read as 00418 by release 0.6.0.
func (b bank) approveFormatted(p banktest.Person) imports.Submission {
	b.Cluster.Advance(time.Second)
	row := fmt.Appendf(nil, `{"reference":"K-00418","names":[%q],"births":[%q],"earlier_reference":"00418"}`, p.Name(), p.Birth)
	leaf := tlog.RecordHash(row)
	files := api.CustomerImportFiles{Rows: 1, Digest: fmt.Sprintf("%x", leaf[:]), FileSha256: fmt.Sprintf("%064x", b.Cluster.Now().Unix())}
	return imports.Submission{Import: b.ApproveImport(&imports.Plan{Files: files}), Row: row, Proof: "0"}
}

func (b bank) sendFormatted(s imports.Submission) *api.ImportedCustomer {
	b.t.Helper()
	got, err := b.CustomerImports.Import(b.t.Context(), b.Officer, s)
	require.NoError(b.t, err, "importing the row")
	findings, err := b.Cluster.Store.State.Check(b.t.Context(), nil, nil)
	require.NoError(b.t, err)
	require.Empty(b.t, findings, "what the check of the state finds")
	return got
}

func (b bank) shownReference(subject string) string {
	b.t.Helper()
	reference, err := b.Cluster.Store.Reference(kyctest.Bank, subject)
	require.NoError(b.t, err, "reading the reference")
	return reference
}

func TestBothReferencesFindTheCustomer(t *testing.T) {
	for shown, hasSession := range map[string]bool{"K-00418": false, "00418": true} {
		t.Run(shown, func(t *testing.T) {
			b := newBank(t)
			first := b.importOne(emeka.Row("00418", emeka.Selfie()))
			if hasSession {
				b.Onboard("00418", emeka)
			}
			got := b.sendFormatted(b.approveFormatted(emeka))
			assert.Equal(t, imports.Updated, got.Result, "result")
			assert.Equal(t, shown, b.shownReference(*first.Subject), "the reference in answers")
			for _, reference := range []string{"K-00418", "00418"} {
				s := b.Onboard(reference, emeka)
				assert.Equal(t, *first.Subject, s.Subject, "the subject of %s", reference)
				assert.Equal(t, state.Approved, s.State, "the customer who returns as %s", reference)
			}

			open := b.approveFormatted(emeka)
			require.NoError(t, b.Erase(b.sessionOf(first)))
			assert.Equal(t, imports.Erased, b.sendFormatted(open).Result, "result after the erasure")
			for _, reference := range []string{"K-00418", "00418"} {
				assert.Equal(t, imports.Erased, b.importOne(emeka.Row(reference)).Result, "result of %s after the erasure", reference)
				assert.NotEqual(t, *first.Subject, b.Create(state.KindIdentity, reference).Subject, "the subject of %s after the erasure", reference)
			}
		})
	}
}

func TestEarlierReferenceOfSomebodyElse(t *testing.T) {
	b := newBank(t)
	other := b.importOne(ingrid.Row("00418"))
	got := b.sendFormatted(b.approveFormatted(emeka))
	assert.Equal(t, imports.Created, got.Result, "result")
	assert.NotContains(t, strings.Join(got.Notes, "\n"), "00418", "notes")
	assert.Equal(t, "00418", b.shownReference(*other.Subject), "the other customer's reference")
}

func TestErasedEarlierReferenceStaysErased(t *testing.T) {
	b := newBank(t)
	first := b.importOne(emeka.Row("00418"))
	open := b.approveFormatted(emeka)
	require.NoError(t, b.Erase(b.sessionOf(first)))
	assert.Equal(t, imports.Erased, b.sendFormatted(open).Result, "result")
}

func TestBothReferencesOnFileStayApart(t *testing.T) {
	b := newBank(t)
	earlier, shown := b.importOne(emeka.Row("00418")), b.importOne(emeka.Row("K-00418"))
	got := b.sendFormatted(b.approveFormatted(emeka))
	assert.Equal(t, shown.Subject, got.Subject, "subject")
	assert.Contains(t, strings.Join(got.Notes, "\n"), *earlier.Subject, "notes")
}

func TestLinkedReferencesShareOneRecord(t *testing.T) {
	b := newBank(t)
	first := b.importOne(emeka.Row("00418", emeka.Passport()))
	returned := b.Onboard("K-00418", emeka)
	b.Approve(b.Officer, returned, state.ReasonSameOnFile)
	linked, err := state.Read(b.Cluster.Store.State, func(v *state.View) ([]string, error) { return v.LinkedSubjects(kyctest.Bank, returned.Subject), nil })
	require.NoError(t, err)
	require.Equal(t, []string{*first.Subject}, linked, "the subjects that are linked to the returning customer")
	assert.Equal(t, first.Subject, b.sendFormatted(b.approveFormatted(emeka)).Subject, "subject")
}

func TestErasedCustomerStaysErasedWithoutLeadingZeros(t *testing.T) {
	b := newBank(t)
	first := b.importOne(emeka.Row("00418"))
	plan := b.Plan(emeka.Row("418"))
	open := b.ApproveImport(plan)
	require.NoError(t, b.Erase(b.sessionOf(first)))
	got, err := b.SendRow(plan, open, 0)
	require.NoError(t, err, "importing the row")
	assert.Equal(t, imports.Erased, got.Result, "result")
}

func TestMonitoringARejectedApplicantIsNoted(t *testing.T) {
	b := newBank(t)
	b.importOne(emeka.Row("a-1").As(customerfile.StatusRejected))
	run, err := b.Batch.Read(t.Context(), b.Officer, "customers.csv", strings.NewReader("reference,name\na-1,"+emeka.Name()+"\n"))
	require.NoError(t, err)
	defer run.Close()
	require.NoError(t, run.Parse(t.Context(), batch.Options{}))
	require.NoError(t, run.Start(t.Context()))
	var out strings.Builder
	require.NoError(t, run.Write(t.Context(), &out))
	assert.Contains(t, out.String(), "has this person as rejected", "the result")
}
