package client_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/api"
)

func TestReportNamesMissingGlyphs(t *testing.T) {
	n := start(t, says(http.StatusOK, "application/pdf", "%PDF", "Gatehouse-Missing-Glyphs", "U+0E01, U+13000"))
	var file strings.Builder
	got, err := n.client(t).SessionReport(t.Context(), "ses_1", api.PurposeAudit, api.ReportFileFormatPdf, &file)
	if err != nil || file.String() != "%PDF" || !slices.Equal(got.MissingGlyphs, []string{"U+0E01", "U+13000"}) {
		t.Fatalf("%+v, %q, %v", got, file.String(), err)
	}
	if asked := n.received()[0]; asked.uri != "/v1/sessions/ses_1/report?format=pdf" || asked.header.Get("Purpose") != "audit" {
		t.Errorf("%+v", asked)
	}
}
