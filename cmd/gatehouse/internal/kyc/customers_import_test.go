package kyc

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/png"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/cmd/gatehouse/internal/archive"
)

func planFile(t *testing.T, name string) (*archive.File, *imports.Plan) {
	t.Helper()
	file, err := new(archive.Flags).Read(t.Context(), archive.Request{Name: name, Check: checkReference})
	require.NoError(t, err, "reading %s", name)
	plan, err := imports.NewPlan(t.Context(), nil, file.File, os.ReadFile, time.Now(), func(int, int) {})
	require.NoError(t, err, "planning %s", name)
	return file, plan
}

// sendTo sends forty rows to a node for which a row takes as long as work says, given the rows in flight. Like a real one, it ends a
// request that has stalled.
func sendTo(t *testing.T, work func(flying int64) time.Duration) (answered int, err error) {
	t.Chdir(t.TempDir())
	text := "reference,name\n"
	for i := range 40 {
		text += fmt.Sprintf("%d,Anna Berg\n", i)
	}
	require.NoError(t, os.WriteFile("c.csv", []byte(text), 0o600))
	_, plan := planFile(t, "c.csv")
	synctest.Test(t, func(t *testing.T) {
		const stall = 2 * time.Minute
		var flying atomic.Int64
		put := func(context.Context, client.CustomerRow) (*api.ImportedCustomer, error) {
			defer flying.Add(-1)
			took := work(flying.Add(1))
			if time.Sleep(min(took, stall)); took > stall || took == 0 {
				return nil, client.ErrUnreachable
			}
			return &api.ImportedCustomer{Result: imports.Created}, nil
		}
		err = (&rowSender{put: put, plan: plan}).sendAll(t.Context(), func(i int, _ *api.ImportedCustomer) error {
			assert.Equal(t, answered, i, "the row that is reported next")
			answered++
			return nil
		}, func(int, int) {})
	})
	return answered, err
}

func TestASlowNodeSlowsTheImport(t *testing.T) {
	var calls, most atomic.Int64
	answered, err := sendTo(t, func(flying int64) time.Duration {
		if calls.Add(1) <= 20 {
			most.Store(max(most.Load(), flying))
			return time.Second
		}
		return time.Duration(flying) * 100 * time.Second
	})
	require.NoError(t, err)
	assert.Equal(t, 40, answered, "rows that were answered")
	assert.Greater(t, most.Load(), int64(1), "rows in flight while the node was quick")
}

func TestAnImportEndsWhenTheNodeIsGone(t *testing.T) {
	_, err := sendTo(t, func(int64) time.Duration { return 0 })
	assert.ErrorIs(t, err, client.ErrUnreachable)
	assert.ErrorContains(t, err, "the node has taken no row for 2m")
}

func TestBadRowsCanBeCorrectedAndSentAgain(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "Ref;Name;Outcome;Risk\n1;Anna Berg;approved;7\n2;Bo Lind;approved;low\n-3;Cy Holm;approved;-\n-3;Cy Holm;fraud;7\n"
	require.NoError(t, os.WriteFile("c.csv", []byte(text), 0o600))
	file, plan := planFile(t, "c.csv")
	path, err := writeBadRows(t.Context(), ".", file, plan.Bad)
	require.NoError(t, err)
	written, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Contains(t, string(written), "import problem,Ref,Name,Outcome,Risk\r\n\"FRAUD, line 4:", "the file of bad rows")

	require.NoError(t, os.WriteFile(path, []byte(strings.ReplaceAll(string(written), ",7\r", ",high\r")), 0o600))
	_, corrected := planFile(t, path)
	require.Len(t, corrected.Customers, 3, "leaves in the corrected file; bad rows: %v", corrected.Bad)
	c := corrected.Customers[1]
	assert.Equal(t, []string{"-3", customerfile.StatusFraud}, []string{c.Reference, c.History.Status}, "the fraud of the first customer")
	assert.Empty(t, c.Unread, "cells of ignored columns")

	path, err = writeBadRows(t.Context(), ".", file, plan.Bad)
	require.NoError(t, err)
	assert.Equal(t, "bad-rows-2.csv", path, "the file beside one that was corrected")
}

func TestACustomerWithAFraudCountsOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "reference,name,selfie,status,fraud\n1,Anna Berg,p.png,customer,yes\n2,Bo Lind,p.png,customer,yes\n3,Cy Holm,p.png,customer,\n"
	var photograph bytes.Buffer
	require.NoError(t, png.Encode(&photograph, image.NewGray(image.Rect(0, 0, 8, 8))))
	require.NoError(t, os.WriteFile("p.png", photograph.Bytes(), 0o600))
	require.NoError(t, os.WriteFile("c.csv", []byte(text), 0o600))
	file, plan := planFile(t, "c.csv")
	require.Len(t, plan.Customers, 5, "leaves; bad rows: %v", plan.Bad)
	plan.Customers[3].History.Perpetrator = true

	r := newImportResult(file, plan, false)
	r.Import = &api.CustomerImport{Files: plan.Files}
	report, err := newImportReport("out", plan, r, nil)
	require.NoError(t, err)
	for i, result := range []string{imports.Created, imports.Updated, imports.Created, imports.Updated, imports.Created} {
		require.NoError(t, report.add(i, &api.ImportedCustomer{Result: result, Face: new("selfie")}))
	}
	require.NoError(t, report.commit())

	assert.Contains(t, r.describe(), "; 3 customers, 3 pictures")
	assert.Equal(t, map[string]int{imports.Created: 3}, r.Results, "the results")
	assert.Equal(t, 3, r.Faces, "people with a face")
	rows, err := os.ReadFile("out/rows.csv")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)status,finding\s+2,1,.*,customer,\s+2,1,.*,fraud,open\s+3,2,.*,fraud,confirmed\s+4,3,`, string(rows))
}
