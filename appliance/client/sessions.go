package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"gatehouse/appliance/api"
)

// maxPicture is the API's limit of 100 MiB.
const maxPicture = 100 << 20

// SessionQuery filters sessions. Empty fields match everything.
type SessionQuery struct {
	SubjectRef, State, Outcome  string
	Kind                        string
	CreatedAfter, CreatedBefore time.Time
	Metadata                    string // KEY:VALUE
	Newest                      bool   // sort newest first
	Monitored                   bool   // only the monitoring records of customers from a file
}

// FindSessions returns a page of matching sessions. A page may be short or empty; there are more as long as
// it has a next cursor.
func (c *Client) FindSessions(ctx context.Context, q SessionQuery, cursor string, limit int) (*api.Sessions, error) {
	r := newGet("v1", "sessions").withQuery("cursor", cursor).withQuery("limit", queryValue(limit)).
		withQuery("subject_ref", q.SubjectRef).withQuery("state", q.State).withQuery("outcome", q.Outcome).withQuery("metadata", q.Metadata).
		withQuery("kind", q.Kind).withQuery("monitored", queryValue(q.Monitored))
	for name, at := range map[string]time.Time{"created_after": q.CreatedAfter, "created_before": q.CreatedBefore} {
		if !at.IsZero() {
			r = r.withQuery(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	if q.Newest {
		r = r.withQuery("order", "newest")
	}
	return doJSON[api.Sessions](ctx, c, r)
}

// Session returns a session. If wait is positive, it first waits up to that long for the decision.
func (c *Client) Session(ctx context.Context, session string, wait time.Duration) (*api.Session, error) {
	return c.SessionUntil(ctx, session, wait, api.WaitUntilDecided)
}

// SessionUntil is like Session. With api.WaitUntilFinal it also waits for a reviewer's decision.
func (c *Client) SessionUntil(ctx context.Context, session string, wait time.Duration, until api.WaitUntil) (*api.Session, error) {
	return doJSON[api.Session](ctx, c, newGet("v1", "sessions", session).withWait(wait).withUntil(until))
}

// PutEvidence uploads a picture as a stream.
func (c *Client) PutEvidence(ctx context.Context, session string, slot api.Slot, picture *Picture) (*api.Evidence, error) {
	return doJSON[api.Evidence](ctx, c,
		request{method: http.MethodPut, path: []string{"v1", "sessions", session, "evidence", string(slot)}, body: picture.requestBody()})
}

// Evidence writes an uploaded picture to w and returns its media type. After an error, the output is
// incomplete.
func (c *Client) Evidence(ctx context.Context, session string, slot api.Slot, why api.Purpose, w io.Writer) (string, error) {
	return c.copyEvidence(ctx, newGet("v1", "sessions", session, "evidence", string(slot)).withPurpose(why), w)
}

func (c *Client) copyEvidence(ctx context.Context, r request, w io.Writer) (string, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	n, err := c.copyBody(ctx, w, io.LimitReader(resp.Body, maxPicture+1))
	switch {
	case err != nil:
		return "", err
	case n > maxPicture:
		return "", fmt.Errorf("%w: the picture has more than %d bytes", ErrAnswer, maxPicture)
	}
	return resp.Header.Get("Content-Type"), nil
}

// Submit starts the verification of a session's evidence.
func (c *Client) Submit(ctx context.Context, key, session string, wait time.Duration) (*api.Session, error) {
	return c.SubmitUntil(ctx, key, session, wait, api.WaitUntilDecided)
}

// SubmitUntil is like Submit. With api.WaitUntilFinal it also waits for a reviewer's decision.
func (c *Client) SubmitUntil(ctx context.Context, key, session string, wait time.Duration, until api.WaitUntil) (*api.Session, error) {
	return doJSON[api.Session](ctx, c, newPost("v1", "sessions", session, "submit").withWait(wait).withUntil(until).withKey(key))
}

// Verify does a whole verification in one call.
func (c *Client) Verify(ctx context.Context, key string, wait time.Duration, v Verification) (*api.Session, error) {
	return c.VerifyUntil(ctx, key, wait, api.WaitUntilDecided, v)
}

// VerifyUntil is like Verify. With api.WaitUntilFinal it also waits for a reviewer's decision.
func (c *Client) VerifyUntil(ctx context.Context, key string, wait time.Duration, until api.WaitUntil, v Verification) (*api.Session, error) {
	r := newPost("v1", "verifications").withWait(wait).withUntil(until).withKey(key)
	r.body, r.err = v.requestBody(r.key)
	return doJSON[api.Session](ctx, c, r)
}

// AllCases returns a page of the open cases of every queue that the caller may work on.
func (c *Client) AllCases(ctx context.Context, cursor string, limit int) (*api.Cases, error) {
	return doJSON[api.Cases](ctx, c, newGet("v1", "cases").withQuery("all", "true").withQuery("cursor", cursor).withQuery("limit", queryValue(limit)))
}
