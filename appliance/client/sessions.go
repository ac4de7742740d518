package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"gatehouse/appliance/api"
)

// maxPicture is the API's limit of 100 MiB.
const maxPicture = 100 << 20

// CreateSession starts a verification. In all methods, key is the idempotency key; if it is empty, a random
// one is used.
func (c *Client) CreateSession(ctx context.Context, key string, s api.SessionRequest) (*api.Session, error) {
	r, err := newPost("v1", "sessions").withKey(key).withJSON(s)
	if err != nil {
		return nil, err
	}
	return doJSON[api.Session](ctx, c, r)
}

// Sessions returns a page of the tenant's sessions. A limit of 0 selects the node's default.
func (c *Client) Sessions(ctx context.Context, cursor string, limit int) (*api.Sessions, error) {
	return doJSON[api.Sessions](ctx, c, newGet("v1", "sessions").withQuery("cursor", cursor).withQuery("limit", optionalInt(limit)))
}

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
	r := newGet("v1", "sessions").withQuery("cursor", cursor).withQuery("limit", optionalInt(limit)).
		withQuery("subject_ref", q.SubjectRef).withQuery("state", q.State).withQuery("outcome", q.Outcome).withQuery("metadata", q.Metadata).
		withQuery("kind", q.Kind)
	for name, at := range map[string]time.Time{"created_after": q.CreatedAfter, "created_before": q.CreatedBefore} {
		if !at.IsZero() {
			r = r.withQuery(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	if q.Monitored {
		r = r.withQuery("monitored", "true")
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
	body := &errTrackingReader{r: resp.Body}
	n, err := io.Copy(w, io.LimitReader(body, maxPicture+1))
	switch {
	case body.err != nil:
		return "", c.explainTransportError(ctx, body.err)
	case err != nil:
		return "", err
	case n > maxPicture:
		return "", fmt.Errorf("%w: the picture has more than %d bytes", ErrAnswer, maxPicture)
	}
	return resp.Header.Get("Content-Type"), nil
}

// errTrackingReader records a read error, to distinguish it from a write error after io.Copy.
type errTrackingReader struct {
	r   io.Reader
	err error
}

func (f *errTrackingReader) Read(b []byte) (int, error) {
	n, err := f.r.Read(b)
	if err != nil && err != io.EOF {
		f.err = err
	}
	return n, err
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
	var err error
	if r.body, err = v.requestBody(r.key); err != nil {
		return nil, err
	}
	return doJSON[api.Session](ctx, c, r)
}

// Result returns the document's data and the findings about the person.
func (c *Client) Result(ctx context.Context, session string, why api.Purpose) (*api.Result, error) {
	return doJSON[api.Result](ctx, c, newGet("v1", "sessions", session, "result").withPurpose(why))
}

// Subject returns the data held about a person.
func (c *Client) Subject(ctx context.Context, subject string, why api.Purpose) (*api.Subject, error) {
	return doJSON[api.Subject](ctx, c, newGet("v1", "subjects", subject).withPurpose(why))
}

// SearchSubjects finds people by name, date of birth, document number or reference.
func (c *Client) SearchSubjects(ctx context.Context, text string, why api.Purpose) (*api.SubjectMatches, error) {
	r, err := newPost("v1", "subject-searches").withPurpose(why).withJSON(api.SubjectQuery{Text: text})
	if err != nil {
		return nil, err
	}
	return doJSON[api.SubjectMatches](ctx, c, r)
}

// ScreeningHistory returns a person's screening alerts and judgements.
func (c *Client) ScreeningHistory(ctx context.Context, subject string, why api.Purpose) (*api.ScreeningHistory, error) {
	return doJSON[api.ScreeningHistory](ctx, c, newGet("v1", "subjects", subject, "screening").withPurpose(why))
}

// EraseSubject erases a person.
func (c *Client) EraseSubject(ctx context.Context, subject string, why api.ErasureReason) (*api.Erasure, error) {
	r := request{method: http.MethodDelete, path: []string{"v1", "subjects", subject}}
	return doJSON[api.Erasure](ctx, c, r.withQuery("reason", string(why)))
}

// optionalInt formats n, or returns "" for 0 so that the parameter is omitted.
func optionalInt(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}
