package rest

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/reporting"
)

const (
	// reportTimeout limits the making and the download of a report. The largest have some 30 MB.
	reportTimeout = 10 * time.Minute
	// maxMissingGlyphs keeps the header below 1 KiB, which every proxy passes. The PDF lists all.
	maxMissingGlyphs = 100
)

func (s *Server) getSessionReport(r *request, session string, params api.GetSessionReportParams) error {
	return SendReport(r.w, r.Request, func(ctx context.Context) (*reporting.File, error) {
		return s.Reporting.OfSession(ctx, r.who, session, reportFileFormat(params.Format))
	})
}

func (s *Server) getSubjectReport(r *request, subject string, params api.GetSubjectReportParams) error {
	return SendReport(r.w, r.Request, func(ctx context.Context) (*reporting.File, error) {
		return s.Reporting.OfSubject(ctx, r.who, subject, reportFileFormat(params.Format))
	})
}

func (s *Server) getSecurityReport(r *request, params api.GetSecurityReportParams) error {
	return SendReport(r.w, r.Request, func(ctx context.Context) (*reporting.File, error) {
		return s.Reporting.ISO27001(ctx, r.who, reportFileFormat(params.Format))
	})
}

func reportFileFormat(f *api.ReportFileFormat) reporting.Format {
	if f == nil {
		return reporting.JSON
	}
	return reporting.Format(*f)
}

// SendReport responds with the report that produce returns, as an attachment. The console calls it too.
func SendReport(w http.ResponseWriter, r *http.Request, produce func(context.Context) (*reporting.File, error)) error {
	if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(reportTimeout)); err != nil {
		return err
	}
	f, err := produce(r.Context())
	if err != nil {
		return err
	}
	var missing []string
	for _, c := range f.Missing[:min(len(f.Missing), maxMissingGlyphs)] {
		missing = append(missing, fmt.Sprintf("%U", c))
	}
	h := w.Header()
	if len(missing) > 0 {
		h.Set("Gatehouse-Missing-Glyphs", strings.Join(missing, ", "))
	}
	h.Set("Content-Type", f.Format.MediaType())
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": f.Name}))
	h.Set("Content-Length", strconv.Itoa(len(f.Data)))
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(f.Data) // a write error means that the client is gone
	return nil
}
