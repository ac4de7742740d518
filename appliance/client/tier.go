package client

import (
	"context"
	"net/http"

	"gatehouse/appliance/api"
)

// EnableTier turns on the storage tier, or changes its target or age.
func (c *Client) EnableTier(ctx context.Context, t api.TierRequest) (*api.Tier, error) {
	r, err := request{method: http.MethodPut, path: []string{"v1", "tier"}, long: true}.withJSON(t)
	if err != nil {
		return nil, err
	}
	return doJSON[api.Tier](ctx, c, r)
}

// DisableTier turns off the storage tier. The cluster then brings its pictures back to the nodes.
func (c *Client) DisableTier(ctx context.Context) (*api.Tier, error) {
	return doJSON[api.Tier](ctx, c, request{method: http.MethodDelete, path: []string{"v1", "tier"}})
}

// ForgetTierTarget gives up deleting from a former target of the storage tier.
func (c *Client) ForgetTierTarget(ctx context.Context, address string) (*api.Tier, error) {
	return doJSON[api.Tier](ctx, c, request{method: http.MethodDelete, path: []string{"v1", "tier"}}.withQuery("forget", address))
}
