package customerfile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
)

// fateOf returns whether a file with these references is refused, warned of, or taken.
func fateOf(t *testing.T, o customerfile.Options, header string, references ...string) string {
	text := header + ";name\n"
	for _, reference := range references {
		text += `"` + strings.ReplaceAll(reference, `"`, `""`) + "\";Anna Berg\n"
	}
	f, err := customerfile.Read(t.Context(), "c.csv", []byte(text), o, midnight(2026, 1, 1))
	if err != nil || len(f.Bad) > 0 {
		assert.Contains(t, fmt.Sprint(err, f), "spreadsheet", "the reason for refusing %q", references)
		return "refused"
	}
	assert.Equal(t, references[0], f.Customers[0].Reference, "the reference")
	if len(f.Warnings) > 0 {
		return "warned"
	}
	return "taken"
}

func TestFormattedReferencesAreNeverSilent(t *testing.T) {
	for _, o := range []customerfile.Options{{}, {Unique: true}, {History: true}} {
		for want, references := range map[string][]string{
			"refused": {"7001.0", "7011.00", "7001,00", "7001.", "7,021", "1,234,567.00", "1,23,456", "7.021,00", "7'021", "7\u00a0021", "7 021,00",
				"7.001E3", "7.001E+03", "'7001", `="7001"`, "７００１", "٧٠٠١"},
			"warned": {"7.021", "12.345.678", "100.000", "7 021"},
			"taken":  {"7001", "007001", "4711.01", "7001.10", "1.2.3", "K-7001.0", "123.456.789-00", "756.1234.5678.97", "12,34", "Berg, A.", "7E3"},
		} {
			for _, reference := range references {
				assert.Equal(t, want, fateOf(t, o, "reference", reference), "%q with %+v", reference, o)
			}
		}
		assert.Equal(t, "warned", fateOf(t, o, "reference", "4711.00", "4711.01"), "subaccounts")
		assert.Equal(t, "taken", fateOf(t, o, "Reference (text)", "4711.00", "7.021"), "a column that is declared as text")
	}
}

func TestReferenceWithAnInvisibleMarkIsRefused(t *testing.T) {
	_, problem := readOne(t, "reference,name\nK\u200e7001,Anna Berg\n", customerfile.Options{})
	assert.Contains(t, problem, "invisible", "the problem")
}

func TestOneNameUnderTwoPaddingsIsRefused(t *testing.T) {
	for rows, want := range map[string]bool{"00603,Ole Rusk\n603,Ole Rusk": true, "603,Ole Rusk\n0603,Ole Rusk": true, "603,Ole Rusk\n0603,Bo Lind": false} {
		for _, o := range []customerfile.Options{{Unique: true}, {History: true}} {
			f, err := customerfile.Read(t.Context(), "c.csv", []byte("reference,name\n"+rows+"\n"), o, midnight(2026, 1, 1))
			assert.Equal(t, want, strings.Contains(fmt.Sprint(err, f), "leading zeros"), "the refusal of %q with %+v: %v", rows, o, err)
		}
	}
}

func TestKYCStatusIsRead(t *testing.T) {
	c, problem := readOne(t, "name,KYC Status\nAnna Berg,Rejected\n", customerfile.Options{})
	require.Empty(t, problem, "the problem")
	assert.Equal(t, customerfile.StatusRejected, c.History.Status, "the status")
}

func TestTooManyRowsAreRefusedBeforeTheyAreKept(t *testing.T) {
	text := "name,status\n" + strings.Repeat("Bo,open\n", customerfile.MaxCustomers+1)
	var s customerfile.Survey
	_, err := customerfile.Read(t.Context(), "c.csv", []byte(text), customerfile.Options{History: true, Survey: &s}, midnight(2026, 1, 1))
	require.ErrorIs(t, err, table.ErrTooLarge)
	assert.LessOrEqual(t, s.Values["status"]["open"].Rows, customerfile.MaxCustomers/20, "rows that were kept")
}
