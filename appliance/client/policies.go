package client

import (
	"context"
	"io"
	"strconv"
	"time"

	"gatehouse/appliance/api"
)

// Kinds of policy that a tenant has.
const (
	Rules    = "rules"
	Settings = "settings"
)

// Policy returns a version of the tenant's rules or settings, or the active one if version is nil.
func (c *Client) Policy(ctx context.Context, kind string, version *int64) (*api.Policy, error) {
	r := newGet("v1", kind)
	if version != nil {
		r = r.withQuery("version", strconv.FormatInt(*version, 10))
	}
	return doJSON[api.Policy](ctx, c, r)
}

// ChangePolicy activates a document, or submits it for four-eyes approval.
func (c *Client) ChangePolicy(ctx context.Context, key, kind string, p api.PolicyRequest) (*api.Policy, error) {
	return doJSON[api.Policy](ctx, c, newPost("v1", kind).withKey(key).withJSON(p))
}

// TryPolicy validates a document and evaluates past sessions against it.
func (c *Client) TryPolicy(ctx context.Context, kind string, p api.PolicyTrialRequest) (*api.PolicyTrial, error) {
	return doJSON[api.PolicyTrial](ctx, c, newPost("v1", kind, "trial").withKey("").withJSON(p))
}

// UndoPolicy reactivates an earlier version.
func (c *Client) UndoPolicy(ctx context.Context, key, kind string, p api.PolicyUndo) (*api.Policy, error) {
	return doJSON[api.Policy](ctx, c, newPost("v1", kind, "undo").withKey(key).withJSON(p))
}

// ApprovePolicy approves or discards a change that awaits four-eyes approval.
func (c *Client) ApprovePolicy(ctx context.Context, key, kind string, p api.PolicyApproval) (*api.Policy, error) {
	return doJSON[api.Policy](ctx, c, newPost("v1", kind, "approval").withKey(key).withJSON(p))
}

// PreviewRetention returns a page of what would be deleted by a given time (zero means now). It uses the
// periods p, or the active ones if p is nil.
func (c *Client) PreviewRetention(ctx context.Context, p *api.RetentionPeriods, until time.Time, cursor string) (*api.RetentionPreview, error) {
	r := newGet("v1", "retention", "preview").withQuery("cursor", cursor)
	if p != nil {
		r = r.withQuery("pictures", strconv.Itoa(p.Pictures)).withQuery("templates", strconv.Itoa(p.Templates)).withQuery("results", strconv.Itoa(p.Results))
		if p.Recordings != nil {
			r = r.withQuery("recordings", strconv.Itoa(*p.Recordings))
		}
	}
	if !until.IsZero() {
		r = r.withQuery("until", until.UTC().Format(time.RFC3339))
	}
	return doJSON[api.RetentionPreview](ctx, c, r)
}

// ExportSubject writes a person's data to w as a ZIP archive. An error from w is returned unchanged.
func (c *Client) ExportSubject(ctx context.Context, subject string, p api.Purpose, w io.Writer) error {
	r := newGet("v1", "subjects", subject, "export").withPurpose(p)
	_, err := c.download(ctx, r, w)
	return err
}
