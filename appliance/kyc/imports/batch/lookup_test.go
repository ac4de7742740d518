package batch_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/state"
)

func (b *bank) start(text string, monitor bool) *batch.Run {
	b.t.Helper()
	run, err := b.batch.Read(b.t.Context(), b.officer, "customers.csv", strings.NewReader(text))
	b.must(err)
	b.must(run.Parse(b.t.Context(), batch.Options{Monitor: monitor}))
	b.must(run.Start(b.t.Context()))
	return run
}

func TestEarlierReferenceIsMonitoredOnce(t *testing.T) {
	const earlier, shown = "reference,name\n00418,Annelie Barkhuizen\n", "reference,name\nK-00418,Annelie Barkhuizen\n"
	b := newBank(t)
	subject := b.screen(earlier, true)[0]["subject"]
	sendWorkbook := func(monitor bool) string {
		run := b.start(shown, monitor)
		defer run.Close()
		run.SetEarlierReference("00418")
		var out strings.Builder
		b.must(run.Write(t.Context(), &out))
		assert.Contains(t, out.String(), subject, "the result")
		return out.String()
	}
	assert.NotContains(t, sendWorkbook(false), "both now find them", "the result without monitoring")
	b.want(b.screen(shown, false), "subject", "")
	assert.Contains(t, sendWorkbook(true), "both now find them", "the result with monitoring")
	for _, file := range []string{shown, earlier} {
		rows := b.screen(file, true)
		b.want(rows, "subject", subject)
		b.want(rows, "monitoring", "unchanged")
		b.wantStates(rows, state.Monitored)
	}
	assert.Len(t, b.sessions(), 1, "monitoring records")
}

func TestLeadingZerosMakeNoSecondCustomer(t *testing.T) {
	b := newBank(t)
	monitor := func(row string) map[string]string { return b.screen("reference,name,birth_date\n"+row+"\n", true)[0] }
	subject := monitor("00418,Annelie Barkhuizen,1970-02-03")["subject"]
	for _, reference := range []string{"418", "0000418", "418"} {
		assert.Equal(t, subject, monitor(reference + ",Annelie Barkhuizen,1970-02-03")["subject"], "the subject of %s", reference)
	}
	for row, hasNote := range map[string]bool{"0418,Otto Specimen,1980-01-02": false, "000418,Annelie Maria Barkhuizen,": true} {
		got := monitor(row)
		assert.NotEqual(t, subject, got["subject"], "the subject of %s", row)
		assert.Equal(t, hasNote, strings.Contains(got["note"], "leading zeros"), "the note on %s: %s", row, got["note"])
	}
}

func TestUnknownStatusIsNotMonitored(t *testing.T) {
	b := newBank(t)
	parse := func(o batch.Options) error {
		run, err := b.batch.Read(t.Context(), b.officer, "customers.csv", strings.NewReader("name,Wynik\nAnna Berg,przyjęty\nBo Lind,odrzucony\n"))
		b.must(err)
		defer run.Close()
		return run.Parse(t.Context(), o)
	}
	assert.ErrorContains(t, parse(batch.Options{Monitor: true}), "set it aside")
	assert.NoError(t, parse(batch.Options{}), "screening alone")
	assert.NoError(t, parse(batch.Options{Monitor: true, Mapping: table.Mapping{Columns: []table.Column{{Header: "wynik"}}}}), "once it is set aside")
}

func TestStatusColumnPointsToTheImport(t *testing.T) {
	b := newBank(t)
	for header, want := range map[string]bool{"Outcome": true, "Account status": true, "KYC-Ergebnis": true, "Marital status": false, "Branch": false} {
		for _, monitor := range []bool{true, false} {
			run := b.start("reference,name,"+header+"\nc-1,Annelie Barkhuizen,closed\n", monitor)
			warns := strings.Contains(strings.Join(run.Warnings(), "\n"), "customers import")
			assert.Equal(t, want && monitor, warns, "a warning about the column %q, with monitor %v", header, monitor)
			run.Close()
		}
	}
}
