package client

import (
	"context"

	"gatehouse/appliance/api"
)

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
