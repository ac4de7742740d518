package client

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
)

// Ready reports whether the node is ready. It needs no credential; with a monitor's or platform
// administrator's, it also reports what is missing.
func (c *Client) Ready(ctx context.Context) (*api.Readiness, error) {
	r := newGet("readyz")
	r.acceptStatus = http.StatusServiceUnavailable
	return doJSON[api.Readiness](ctx, c, r)
}

// Metrics returns the node's metrics in the Prometheus text format.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	return c.fetchBody(ctx, newGet("metrics"), maxResponse)
}

// Samples maps a metric's name and labels, as written, to its value.
type Samples map[string]float64

// ParseSamples parses the output of Metrics, skipping unknown (NaN) values.
func ParseSamples(text []byte) (Samples, error) {
	all := Samples{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		at := strings.LastIndexByte(line, ' ') // a label may have spaces, the number has none
		if at < 0 {
			return nil, fmt.Errorf("%w: invalid metric line %.100q", ErrAnswer, line)
		}
		v, err := strconv.ParseFloat(line[at+1:], 64)
		if err != nil {
			return nil, fmt.Errorf("%w: invalid metric line %.100q", ErrAnswer, line)
		}
		if !math.IsNaN(v) {
			all[line[:at]] = v
		}
	}
	return all, nil
}

// ImportBuiltinModels makes a built-in model pack the next one.
func (c *Client) ImportBuiltinModels(ctx context.Context, key, name string) (*api.Models, error) {
	return c.importModels(ctx, key, formPart{name: "name", text: name})
}

// ImportModels uploads a model pack and makes it the next one. sum is optional: the SHA-256 that the file must have,
// in hexadecimal.
func (c *Client) ImportModels(ctx context.Context, key, sum string, file *File) (*api.Models, error) {
	return c.importModels(ctx, key, formPart{name: "sha256", text: sum}, formPart{name: "file", file: file})
}

func (c *Client) importModels(ctx context.Context, key string, parts ...formPart) (*api.Models, error) {
	r := newPost("v1", "models", "import").withKey(key).withForm(parts...)
	return doJSON[api.Models](ctx, c, r)
}

// ForgetTierTarget gives up deleting from a former target of the storage tier.
func (c *Client) ForgetTierTarget(ctx context.Context, address string) (*api.Tier, error) {
	return doJSON[api.Tier](ctx, c, request{method: http.MethodDelete, path: []string{"v1", "tier"}}.withQuery("forget", address))
}

// ResendWebhook resends the given abandoned events, or all of them if none is given.
func (c *Client) ResendWebhook(ctx context.Context, key, webhook string, events []string) (*api.Webhook, error) {
	in := api.ResendRequest{}
	if len(events) > 0 {
		in.Events = &events
	}
	return doJSON[api.Webhook](ctx, c, newPost("v1", "webhooks", webhook, "resend").withKey(key).withJSON(in))
}

// RemoveMemberAcceptingLoss is like RemoveMember, but also removes a node that has the last copy of some pictures.
func (c *Client) RemoveMemberAcceptingLoss(ctx context.Context, member string) (*api.Cluster, error) {
	r := request{method: http.MethodDelete, path: []string{"v1", "cluster", "members", member}}
	return doJSON[api.Cluster](ctx, c, r.withQuery("accept_loss", queryValue(true)))
}
