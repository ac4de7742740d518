package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"gatehouse/appliance/api"
)

// maxErasureList limits a list of erasures, in bytes. It holds thirty million people.
const maxErasureList = 1 << 30

// DownloadTenantExport writes an approved export to w. After an error, w may have a part of it. Once the file is stored,
// call ConfirmTenantExport.
func (c *Client) DownloadTenantExport(ctx context.Context, tenant, export string, skipLost bool, w io.Writer) error {
	r := newGet("v1", "tenants", tenant, "exports", export)
	if skipLost {
		r = r.withQuery("skip_lost", "true")
	}
	r.long = true // the node copies the tenant's records before it sends the first byte
	resp, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body := &errTrackingReader{r: resp.Body}
	if _, err = io.Copy(w, body); body.err != nil {
		return c.explainTransportError(ctx, body.err)
	}
	return err
}

// TenantErasures lists the people who were erased since an export, or since the first one if export is empty. With
// expired, it includes those who were erased for the reason retention.
func (c *Client) TenantErasures(ctx context.Context, tenant, export string, expired bool) (*api.TenantErasures, error) {
	r := newGet("v1", "tenants", tenant, "erasures").withQuery("export", export)
	if expired {
		r = r.withQuery("expired", "true")
	}
	r.long = true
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
