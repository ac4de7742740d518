package client_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
)

func TestReportNamesMissingGlyphs(t *testing.T) {
	n := start(t, says(http.StatusOK, "application/pdf", "%PDF", "Gatehouse-Missing-Glyphs", "U+0E01, U+13000"))
	var file strings.Builder
	got, err := n.client(t).SessionReport(t.Context(), "ses_1", api.PurposeAudit, api.ReportFileFormatPdf, &file)
	require.NoError(t, err)
	require.Equal(t, "%PDF", file.String(), "file")
	require.Equal(t, []string{"U+0E01", "U+13000"}, got.MissingGlyphs, "MissingGlyphs")
	asked := n.received()[0]
	assert.Equal(t, "/v1/sessions/ses_1/report?format=pdf", asked.uri, "asked.uri")
	assert.Equal(t, "audit", asked.header.Get("Purpose"), "Purpose")
}
