package client

import (
	"context"
	"net/http"

	"gatehouse/appliance/api"
)

// Finalise enables the features that all nodes support.
func (c *Client) Finalise(ctx context.Context) (*api.Cluster, error) { return c.FinaliseWith(ctx, nil) }

// FinaliseWith is Finalise with the choices from a preview, which may be nil.
func (c *Client) FinaliseWith(ctx context.Context, choices *api.FinaliseChoices) (*api.Cluster, error) {
	r := request{method: http.MethodPost, path: []string{"v1", "cluster", "finalise"}}
	if choices != nil {
		r = r.withJSON(choices)
	}
	return doJSON[api.Cluster](ctx, c, r)
}
