package client

import (
	"context"

	"gatehouse/appliance/api"
)

// Probe is the face to search for: the largest in a picture, or the face of a decided session. Set exactly
// one field.
type Probe struct {
	Picture *Picture
	Session string
}

func (p Probe) parts() []formPart {
	return []formPart{{name: "session", text: p.Session}, {name: "face", picture: p.Picture}}
}

// FaceQuery describes a face search. Zero fields take the node's defaults.
type FaceQuery struct {
	Probe
	K      int
	FPIR   float64
	List   api.SearchList
	Engine api.SearchEngine
}

// SearchFaces searches the enrolled faces for matches (1:N).
func (c *Client) SearchFaces(ctx context.Context, key string, why api.Purpose, q FaceQuery) (*api.FaceSearch, error) {
	parts := []formPart{{name: "k", text: queryValue(q.K)}, {name: "fpir", text: queryValue(q.FPIR)},
		{name: "list", text: string(q.List)}, {name: "engine", text: string(q.Engine)}}
	return doJSON[api.FaceSearch](ctx, c, newPost("v1", "faces", "search").withKey(key).withPurpose(why).withForm(append(parts, q.parts()...)...))
}

// AddBlocked puts a face on the blocklist.
func (c *Client) AddBlocked(ctx context.Context, key, reason string, p Probe) (*api.BlocklistEntry, error) {
	parts := append([]formPart{{name: "reason", kind: "text/plain; charset=utf-8", text: reason}}, p.parts()...)
	return doJSON[api.BlocklistEntry](ctx, c, newPost("v1", "blocklist").withKey(key).withForm(parts...))
}

// RebuildGallery starts a rebuild or, if graph is set, enables and builds the HNSW index.
func (c *Client) RebuildGallery(ctx context.Context, key string, graph bool) (*api.Gallery, error) {
	return doJSON[api.Gallery](ctx, c, newPost("v1", "gallery", "rebuild").withKey(key).withJSON(api.RebuildRequest{Graph: &graph}))
}

// RebuildGalleryWithoutGraph starts a rebuild, and disables the HNSW index on all nodes.
func (c *Client) RebuildGalleryWithoutGraph(ctx context.Context, key string) (*api.Gallery, error) {
	return doJSON[api.Gallery](ctx, c, newPost("v1", "gallery", "rebuild").withKey(key).withJSON(api.RebuildRequest{NoGraph: new(true)}))
}
