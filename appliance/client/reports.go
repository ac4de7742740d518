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
	header, err := c.download(ctx, r.withQuery("format", string(f)), w)
	if err != nil {
		return nil, err
	}
	return &ReportFile{MissingGlyphs: strings.Fields(strings.ReplaceAll(header.Get("Gatehouse-Missing-Glyphs"), ",", " "))}, nil
}

// StatisticsQuery selects figures. Every field is optional.
type StatisticsQuery struct {
	From, To string // first and last day, as YYYY-MM-DD
	Zone     string // IANA name of the time zone in which days begin
	Branch   string
	Bucket   api.StatisticsBucket
}

func (q StatisticsQuery) request() request {
	return newGet("v1", "reports", "statistics").withQuery("from", q.From).withQuery("to", q.To).withQuery("zone", q.Zone).
		withQuery("branch", q.Branch).withQuery("bucket", string(q.Bucket))
}

// Statistics returns the figures of the tenant's verifications.
func (c *Client) Statistics(ctx context.Context, q StatisticsQuery) (*api.Statistics, error) {
	return doJSON[api.Statistics](ctx, c, q.request())
}

// StatisticsCSV returns the figures of the tenant's verifications as a CSV file.
func (c *Client) StatisticsCSV(ctx context.Context, q StatisticsQuery) ([]byte, error) {
	return c.fetchBody(ctx, q.request().withQuery("format", string(api.StatisticsFormatCsv)), maxResponse)
}
