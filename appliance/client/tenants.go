package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"gatehouse/appliance/api"
)

// maxErasureList limits a list of erasures, in bytes. It holds thirty million people.
const maxErasureList = 1 << 30

// DownloadTenantExport writes an approved export to w. After an error, w may have a part of it. Once the file is stored,
// call ConfirmTenantExport.
func (c *Client) DownloadTenantExport(ctx context.Context, tenant, export string, skipLost bool, w io.Writer) error {
	r := newGet("v1", "tenants", tenant, "exports", export).withQuery("skip_lost", queryValue(skipLost))
	_, err := c.download(ctx, r, w)
	return err
}

// TenantErasures lists the people who were erased since an export, or since the first one if export is empty. With
// expired, it includes those who were erased for the reason retention.
func (c *Client) TenantErasures(ctx context.Context, tenant, export string, expired bool) (*api.TenantErasures, error) {
	r := newGet("v1", "tenants", tenant, "erasures").withQuery("export", export).withQuery("expired", queryValue(expired))
	b, err := c.fetchBody(ctx, r, maxErasureList)
	if err != nil {
		return nil, err
	}
	list := &api.TenantErasures{}
	if err := json.Unmarshal(b, list); err != nil {
		return nil, fmt.Errorf("%w: %w; check that node and client have the same version", ErrAnswer, err)
	}
	return list, nil
}

// ImportTenant imports a tenant from the decrypted stream of its export. open is called for each attempt, and
// must return the stream from its start. An empty name keeps the tenant's.
func (c *Client) ImportTenant(ctx context.Context, tenant, name string, open func() io.Reader) (*api.TenantImported, error) {
	r := request{method: http.MethodPut, path: []string{"v1", "tenant-imports", tenant}}
	r.body = &body{contentType: "application/x-tar", size: -1, open: open}
	return doJSON[api.TenantImported](ctx, c, r.withQuery("name", name))
}

// AbandonTenantImport ends a tenant's unfinished import. The cluster deletes what the import has added.
func (c *Client) AbandonTenantImport(ctx context.Context, tenant string) error {
	_, err := c.fetchBody(ctx, request{method: http.MethodDelete, path: []string{"v1", "tenant-imports", tenant}}, maxResponse)
	return err
}
