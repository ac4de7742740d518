package client

import (
	"context"

	"gatehouse/appliance/api/chiprelay"
)

// PairReader exchanges the client's key, which is a pairing code, for a reader's credential. It is for gatehouse-reader, and calls
// the console's address.
func (c *Client) PairReader(ctx context.Context) (*chiprelay.Pairing, error) {
	return doJSON[chiprelay.Pairing](ctx, c, newPost("reader", "pairing"))
}

// AwaitReaderRequest waits until the teller wants a chip read, or for some seconds. It is for gatehouse-reader, and needs its credential.
// isUnplugged makes the console say that the program finds no reader.
func (c *Client) AwaitReaderRequest(ctx context.Context, isUnplugged bool) (*chiprelay.Request, error) {
	r := newGet("reader", "request")
	if isUnplugged {
		r = r.withQuery("unplugged", "true")
	}
	return doJSON[chiprelay.Request](ctx, c, r)
}
