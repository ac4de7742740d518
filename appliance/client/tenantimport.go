package client

import (
	"context"
	"io"
	"net/http"

	"gatehouse/appliance/api"
)

// ImportTenant imports a tenant from the decrypted stream of its export. open is called for each attempt, and
// must return the stream from its start. An empty name keeps the tenant's.
func (c *Client) ImportTenant(ctx context.Context, tenant, name string, open func() io.Reader) (*api.TenantImported, error) {
	r := request{method: http.MethodPut, path: []string{"v1", "tenant-imports", tenant}, long: true,
		body: &body{contentType: "application/x-tar", size: -1, open: open}}
	return doJSON[api.TenantImported](ctx, c, r.withQuery("name", name))
}

// AbandonTenantImport ends a tenant's unfinished import. The cluster deletes what the import has added.
func (c *Client) AbandonTenantImport(ctx context.Context, tenant string) error {
	_, err := c.fetchBody(ctx, request{method: http.MethodDelete, path: []string{"v1", "tenant-imports", tenant}}, maxResponse)
	return err
}
