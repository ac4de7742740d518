package client

import (
	"context"
	"io"
	"strings"

	"gatehouse/appliance/api"
)

// ReportFile describes a report that was downloaded.
type ReportFile struct {
	// MissingGlyphs holds the characters, such as "U+0E01", that a PDF could not show for lack of a font.
	MissingGlyphs []string
}

// SessionReport writes the KYC report of a session to w.
func (c *Client) SessionReport(ctx context.Context, session string, p api.Purpose, f api.ReportFileFormat, w io.Writer) (*ReportFile, error) {
	return c.downloadReport(ctx, newGet("v1", "sessions", session, "report").withPurpose(p), f, w)
}

// SubjectReport writes the KYC report of a customer to w.
func (c *Client) SubjectReport(ctx context.Context, subject string, p api.Purpose, f api.ReportFileFormat, w io.Writer) (*ReportFile, error) {
	return c.downloadReport(ctx, newGet("v1", "subjects", subject, "report").withPurpose(p), f, w)
}

// SecurityReport writes the evidence for an ISO 27001 audit to w.
func (c *Client) SecurityReport(ctx context.Context, f api.ReportFileFormat, w io.Writer) (*ReportFile, error) {
	return c.downloadReport(ctx, newGet("v1", "reports", "iso27001"), f, w)
}

func (c *Client) downloadReport(ctx context.Context, r request, f api.ReportFileFormat, w io.Writer) (*ReportFile, error) {
	r.long = true // a customer may have many sessions
	resp, err := c.send(ctx, r.withQuery("format", string(f)))
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body := &errTrackingReader{r: resp.Body}
	if _, err = io.Copy(w, body); body.err != nil {
		return nil, c.explainTransportError(ctx, body.err)
	}
	if err != nil {
		return nil, err
	}
	return &ReportFile{MissingGlyphs: strings.Fields(strings.ReplaceAll(resp.Header.Get("Gatehouse-Missing-Glyphs"), ",", " "))}, nil
}
