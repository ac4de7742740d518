package client

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"gatehouse/appliance/api"
)

// maxKey is the maximum size of a verifier key in bytes: an origin name, a hash and 33 bytes in base64.
const maxKey = 4 << 10

// maxCheckpoint duplicates audit.MaxCheckpoint, to avoid importing the node's packages.
const maxCheckpoint = 64 << 10

// AuditEvents returns a page of an audit log; a negative from counts from the end. In all audit methods, an
// empty log means the tenant's own.
func (c *Client) AuditEvents(ctx context.Context, log api.Log, from int64, limit int) (*api.AuditEvents, error) {
	return c.ClosedEvents(ctx, log, 0, from, limit)
}

// ClosedEvents is like AuditEvents for an epoch closed by a recovery. Epoch 0 means the current one.
func (c *Client) ClosedEvents(ctx context.Context, log api.Log, epoch int, from int64, limit int) (*api.AuditEvents, error) {
	return c.ImportedEvents(ctx, log, "", epoch, from, limit)
}

// ImportedEvents is like ClosedEvents for the log that an imported tenant had in another cluster. Epoch 0 means its last
// there, and an empty cluster this one.
func (c *Client) ImportedEvents(ctx context.Context, log api.Log, cluster string, epoch int, from int64, limit int) (*api.AuditEvents, error) {
	r := newGet("v1", "audit", "events").withQuery("log", string(log)).withQuery("cluster", cluster).withQuery("epoch", queryValue(epoch)).withQuery("from",
		strconv.FormatInt(from, 10)).withQuery("limit", queryValue(limit))
	return doJSON[api.AuditEvents](ctx, c, r)
}

// AuditProof returns an event with its inclusion proof, unverified.
func (c *Client) AuditProof(ctx context.Context, log api.Log, seq int64) (*api.AuditProof, error) {
	return doJSON[api.AuditProof](ctx, c, newGet("v1", "audit", "proof", strconv.FormatInt(seq, 10)).withQuery("log", string(log)))
}

// AuditKey returns the key that, according to the node, verifies its checkpoints.
func (c *Client) AuditKey(ctx context.Context, log api.Log) (string, error) {
	b, err := c.fetchBody(ctx, newGet("v1", "audit", "key").withQuery("log", string(log)), maxKey)
	return string(b), err
}

// Checkpoint returns the signed head of the log, unverified.
func (c *Client) Checkpoint(ctx context.Context, log api.Log) ([]byte, error) {
	return c.fetchBody(ctx, newGet("v1", "audit", "checkpoint").withQuery("log", string(log)), maxCheckpoint)
}

// Consistency returns the proof, unverified, that the log at size from is a prefix of the log at size to.
func (c *Client) Consistency(ctx context.Context, log api.Log, from, to int64) (*api.Consistency, error) {
	r := newGet("v1", "audit", "consistency").withQuery("log", string(log)).withQuery("from",
		strconv.FormatInt(from, 10)).withQuery("to", strconv.FormatInt(to, 10))
	return doJSON[api.Consistency](ctx, c, r)
}

// ExportAudit writes an audit bundle to w without verifying it. If progress is not nil, it is called with the
// bytes received and the total. why is required if personal data is disclosed. After an error, the output is
// not a valid bundle.
func (c *Client) ExportAudit(ctx context.Context, part api.AuditRange, why api.Purpose, w io.Writer, progress func(done, total int64)) error {
	r := newPost("v1", "audit", "exports").withJSON(part)
	if why != "" {
		r = r.withPurpose(why)
	}
	resp, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	n, err := c.copyBody(ctx, &progressWriter{w: w, total: resp.ContentLength, progress: progress}, resp.Body)
	if err == nil && resp.ContentLength >= 0 && n != resp.ContentLength {
		return fmt.Errorf("%w: truncated bundle: got %d of %d bytes", ErrAnswer, n, resp.ContentLength)
	}
	return err
}

// progressWriter reports how many bytes have been written.
type progressWriter struct {
	w           io.Writer
	done, total int64
	progress    func(done, total int64)
}

func (t *progressWriter) Write(b []byte) (int, error) {
	n, err := t.w.Write(b)
	if t.done += int64(n); t.progress != nil {
		t.progress(t.done, t.total)
	}
	return n, err
}

// AuditTrust returns the policy that pins the node's audit log keys.
func (c *Client) AuditTrust(ctx context.Context) ([]byte, error) {
	return c.fetchBody(ctx, newGet("v1", "audit", "trust"), maxKey)
}

// DeletedTenantTrust is like AuditTrust for the log of a deleted tenant. It requires the role platform_admin.
func (c *Client) DeletedTenantTrust(ctx context.Context, tenant string) ([]byte, error) {
	return c.fetchBody(ctx, newGet("v1", "audit", "trust").withQuery("deleted_tenant", tenant), maxKey)
}
