package main_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestReportFiles(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/subjects/" + subjectID + "/report": {200, "the report"}, "GET /v1/reports/iso27001": {200, "the report"}})
	for args, asks := range map[string]string{
		"report subject " + subjectID + " --purpose legal --out " + n.path("kyc.PDF"): "GET /v1/subjects/" + subjectID + "/report?format=pdf",
		"report iso27001 --format html --out " + n.path("evidence"):                   "GET /v1/reports/iso27001?format=html",
	} {
		all := words(args)
		o := n.run(t, all...)
		b, err := os.ReadFile(all[len(all)-1])
		assert.Zero(t, o.code, "exit code: %s, %+v, %v", args, o, err)
		assert.Equal(t, asks, n.lastRequest(t).request, "lastRequest.request: %s, %v", args, err)
		assert.Equal(t, "the report", string(b), "ReadFile: %s, %v", args, err)
		o = n.run(t, all...)
		assert.NotZero(t, o.code, "%s overwrites the file: exit code: %+v", args, o)
		assert.Contains(t, o.stderr, "--force", "%s overwrites the file", args)
	}
	for args, says := range map[string]string{
		"report iso27001": "--out", "report iso27001 --out " + n.path("a.docx"): "--format", "report session ses_1 --out " + n.path("a.pdf"): "--purpose",
		"report session ses_1 --purpose audit --out " + n.path("a.pdf"): "",
	} {
		o := n.run(t, words(args)...)
		assert.NotZero(t, o.code, "%s: exit code: %+v", args, o)
		assert.Contains(t, o.stderr, says, args)
	}
	if _, err := os.Stat(n.path("a.pdf")); err == nil {
		t.Error("a refused report has left a file")
	}
}
