package client

import (
	"context"
	"net/http"

	"gatehouse/appliance/api"
)

// Ready reports whether the node is ready. It needs no credential; with a monitor's or platform
// administrator's, it also reports what is missing.
func (c *Client) Ready(ctx context.Context) (*api.Readiness, error) {
	r := newGet("readyz")
	r.acceptStatus = http.StatusServiceUnavailable
	return doJSON[api.Readiness](ctx, c, r)
}

// Clients returns a page of the tenant's API clients.
func (c *Client) Clients(ctx context.Context, cursor string) (*api.Clients, error) {
	return doJSON[api.Clients](ctx, c, newGet("v1", "clients").withQuery("cursor", cursor))
}

// SetBranch sets the branch under which a client's future sessions are counted. The empty label removes it.
func (c *Client) SetBranch(ctx context.Context, client, branch string) (*api.Client, error) {
	r, err := request{method: http.MethodPut, path: []string{"v1", "clients", client, "branch"}}.withJSON(api.BranchRequest{Branch: branch})
	if err != nil {
		return nil, err
	}
	return doJSON[api.Client](ctx, c, r)
}

// RevokeClient revokes a client's credential immediately.
func (c *Client) RevokeClient(ctx context.Context, client string) (*api.Client, error) {
	return doJSON[api.Client](ctx, c, request{method: http.MethodDelete, path: []string{"v1", "clients", client}})
}

// Unseal submits the secret of a key slot. It is never retried automatically, because every wrong attempt is
// counted.
func (c *Client) Unseal(ctx context.Context, u api.UnsealRequest) (*api.Seal, error) {
	r, err := newPost("v1", "seal", "open").withJSON(u)
	if err != nil {
		return nil, err
	}
	return doJSON[api.Seal](ctx, c, r)
}

// RemoveSlot removes a slot.
func (c *Client) RemoveSlot(ctx context.Context, slot string) (*api.Seal, error) {
	return doJSON[api.Seal](ctx, c, request{method: http.MethodDelete, path: []string{"v1", "seal", "slots", slot}})
}
