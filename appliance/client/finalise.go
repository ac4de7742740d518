package client

import (
	"context"
	"net/http"

	"gatehouse/appliance/api"
)

// Finalise enables the features that all nodes support. choices may be nil.
func (c *Client) Finalise(ctx context.Context, choices *api.FinaliseChoices) (*api.Cluster, error) {
	r := request{method: http.MethodPost, path: []string{"v1", "cluster", "finalise"}}
	if choices != nil {
		r = r.withJSON(choices)
	}
	return doJSON[api.Cluster](ctx, c, r)
}
