package main_test

import (
	"os"
	"strings"
	"testing"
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
		if b, err := os.ReadFile(all[len(all)-1]); o.code != 0 || n.lastRequest(t).request != asks || string(b) != "the report" {
			t.Errorf("%s: %+v, asked %s: %v", args, o, n.lastRequest(t).request, err)
		}
		if o := n.run(t, all...); o.code == 0 || !strings.Contains(o.stderr, "--force") {
			t.Errorf("%s overwrites the file: %+v", args, o)
		}
	}
	for args, says := range map[string]string{
		"report iso27001": "--out", "report iso27001 --out " + n.path("a.docx"): "--format", "report session ses_1 --out " + n.path("a.pdf"): "--purpose",
		"report session ses_1 --purpose audit --out " + n.path("a.pdf"): "",
	} {
		if o := n.run(t, words(args)...); o.code == 0 || !strings.Contains(o.stderr, says) {
			t.Errorf("%s: %+v", args, o)
		}
	}
	if _, err := os.Stat(n.path("a.pdf")); err == nil {
		t.Error("a refused report has left a file")
	}
}
