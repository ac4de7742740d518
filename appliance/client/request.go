package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/api"
)

const (
	// maxResponse limits a JSON response, in bytes. It is four times the largest page, 200 leaves of 16 KiB.
	maxResponse = 16 << 20
	// maxProblem limits an error response to the size allowed for a request's JSON.
	maxProblem = 64 << 10
)

// request describes one API call.
type request struct {
	method       string
	path         []string // path segments, unescaped
	query        url.Values
	header       http.Header
	key          string // Idempotency-Key
	body         *body  // optional
	acceptStatus int    // an error status whose JSON is a normal response
	err          error  // why the body could not be written
}

// body is a request body that can be reopened for each attempt.
type body struct {
	contentType string
	size        int64
	open        func() io.Reader
}

// newGet returns a GET request for the given path segments.
func newGet(path ...string) request { return request{method: http.MethodGet, path: path} }

func newPost(path ...string) request { return request{method: http.MethodPost, path: path} }

// withKey adds the idempotency key, or a random one if key is empty.
func (r request) withKey(key string) request {
	if r.key = key; key == "" {
		r.key = rand.Text()
	}
	return r
}

func (r request) withQuery(name, value string) request {
	if value == "" {
		return r
	}
	if r.query == nil {
		r.query = url.Values{}
	}
	r.query.Set(name, value)
	return r
}

func (r request) withWait(d time.Duration) request {
	if d <= 0 {
		return r
	}
	return r.withQuery("wait", d.String())
}

// withUntil sets the until parameter. It omits the default.
func (r request) withUntil(u api.WaitUntil) request {
	if u == api.WaitUntilDecided {
		return r
	}
	return r.withQuery("until", string(u))
}

func (r request) withPurpose(p api.Purpose) request {
	r.header = http.Header{"Purpose": {string(p)}}
	return r
}

// isIdempotent reports whether the request is safe to send again.
func (r request) isIdempotent() bool {
	return r.method == http.MethodGet || r.method == http.MethodPut || r.key != ""
}

// sendOnce sends the request without retrying.
func (c *Client) sendOnce(ctx context.Context, r request) (*http.Response, error) {
	server, _ := c.server()
	address := server.String()
	for _, e := range r.path {
		if e == "" || e == "." || e == ".." {
			return nil, fmt.Errorf("%w: %q; use the id exactly as it was printed", ErrName, e)
		}
		address += "/" + url.PathEscape(e)
	}
	if len(r.query) > 0 {
		address += "?" + r.query.Encode()
	}
	credential := c.key
	if c.token != nil {
		var err error
		if credential, err = c.token(ctx); err != nil {
			return nil, fmt.Errorf("getting an access token: %w", err)
		}
	}
	var sent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }})
	req, err := http.NewRequestWithContext(ctx, r.method, address, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrName, err)
	}
	for name, values := range r.header {
		req.Header[name] = values
	}
	req.Header.Set("Gatehouse-Version", string(c.version))
	if credential != "" {
		req.Header.Set("Authorization", "Bearer "+credential)
	}
	if r.key != "" {
		req.Header.Set("Idempotency-Key", r.key)
	}
	if r.body != nil {
		req.Header.Set("Content-Type", r.body.contentType)
		req.Body, req.ContentLength = io.NopCloser(chunkedReader{r.body.open()}), r.body.size
	}
	caller := c.http
	if req.Header.Get("Upgrade") != "" {
		caller = c.http1
	}
	resp, err := caller.Do(req)
	if err != nil {
		if err = c.explainTransportError(ctx, err); !sent.Load() {
			err = notSentError{err}
		}
		return nil, err
	}
	if resp.Header.Get("Gatehouse-Trial") == "true" {
		c.isTrial.Store(true)
	}
	answered := resp.StatusCode == r.acceptStatus && resp.Header.Get("Content-Type") == "application/json"
	if resp.StatusCode >= http.StatusMultipleChoices && !answered {
		defer resp.Body.Close()
		return nil, parseProblem(resp)
	}
	return resp, nil
}

// Upgrade sends the handshake of a WebSocket to a path, and returns the node's response. Package relay calls it.
func (c *Client) Upgrade(ctx context.Context, handshake http.Header, path ...string) (*http.Response, error) {
	r := newGet(path...)
	r.header = handshake
	return c.send(ctx, r)
}

// maxFrameData is the size of a TLS record (RFC 8446, 5.1) less an HTTP/2 frame header (RFC 9113, 4.1). One byte
// more would cost a second record and system call for each frame.
const maxFrameData = 16<<10 - 9

// chunkedReader limits each read to what fits into a TLS record. Otherwise a picture would be a single HTTP/2
// frame. A node sends nothing until it has a whole frame, so on a slow link it would seem to hang.
type chunkedReader struct{ io.Reader }

func (p chunkedReader) Read(b []byte) (int, error) {
	return p.Reader.Read(b[:min(len(b), maxFrameData)])
}

// parseProblem reads the problem document of an error response.
func parseProblem(resp *http.Response) error {
	p := &Problem{Status: resp.StatusCode, Title: http.StatusText(resp.StatusCode), RetryAfter: retryAfter(resp.Header.Get("Retry-After"), time.Now()),
		Detail: fmt.Sprintf("the node answered %d without an explanation", resp.StatusCode), RequestID: resp.Header.Get("X-Request-Id")}
	kind, _, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	if err != nil || kind != "application/problem+json" {
		p.Next = "check that the address belongs to a Gatehouse node"
		return p
	}
	b, err := io.ReadAll(io.LimitReader(resp.Body, maxProblem))
	if err != nil {
		return p
	}
	var doc api.Problem
	if err := json.Unmarshal(b, &doc); err != nil || doc.Detail == "" {
		return p
	}
	text := func(s *string) string {
		if s == nil {
			return ""
		}
		return *s
	}
	p.Type, p.Title, p.Detail = doc.Type, doc.Title, doc.Detail
	if doc.Mistakes != nil {
		p.Mistakes = *doc.Mistakes
	}
	p.Field, p.Limit, p.Next = text(doc.Field), text(doc.Limit), text(doc.Next)
	p.Proposal, p.Secret = text(doc.Proposal), text(doc.Secret)
	if id := text(doc.RequestId); id != "" {
		p.RequestID = id
	}
	return p
}

// retryAfter parses a Retry-After value in seconds or as a date (RFC 9110, 10.2.3). It returns 0 if there is
// none, and a millisecond for "retry now".
func retryAfter(text string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(strings.TrimSpace(text), 10, 31); err == nil {
		return max(time.Duration(seconds)*time.Second, time.Millisecond)
	}
	if at, err := http.ParseTime(text); err == nil {
		return max(at.Sub(now), time.Millisecond)
	}
	return 0
}

// doJSON sends a request and decodes its JSON response. Unknown fields are ignored, because the node may be
// newer.
func doJSON[T any](ctx context.Context, c *Client, r request) (*T, error) {
	b, err := c.fetchBody(ctx, r, maxResponse)
	if err != nil {
		return nil, err
	}
	v := new(T)
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber() // preserves numbers in events and results exactly
	if err := d.Decode(v); err != nil {
		return nil, fmt.Errorf("%w: %w; check that node and client have the same version", ErrAnswer, err)
	}
	return v, nil
}

// fetchBody sends a request and returns the whole response body.
func (c *Client) fetchBody(ctx context.Context, r request, limit int64) ([]byte, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, limit+1))
	if err != nil {
		return nil, c.explainTransportError(ctx, err)
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("%w: the body has more than %d bytes", ErrAnswer, limit)
	}
	return b, nil
}

// withJSON sets the request body to v, encoded as JSON.
func (r request) withJSON(v any) request {
	b, err := json.Marshal(v)
	if err != nil {
		r.err = fmt.Errorf("writing the request: %w", err)
	}
	r.body = &body{contentType: "application/json", size: int64(len(b)), open: func() io.Reader { return bytes.NewReader(b) }}
	return r
}

// withForm sets the request body to a multipart form. Its boundary follows from the idempotency key, if the request
// already has one.
func (r request) withForm(parts ...formPart) request {
	r.body, r.err = multipartBody(cmp.Or(r.key, rand.Text()), parts...)
	return r
}

// queryValue formats a query parameter. It returns "" for the zero value, so that the parameter is omitted.
func queryValue[T comparable](v T) string {
	var zero T
	if v == zero {
		return ""
	}
	return fmt.Sprint(v)
}

// download sends a request and copies the response body to w. It returns an error from w unchanged.
func (c *Client) download(ctx context.Context, r request, w io.Writer) (http.Header, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	_, err = c.copyBody(ctx, w, resp.Body)
	return resp.Header, err
}

// copyBody is like io.Copy, but explains a read error.
func (c *Client) copyBody(ctx context.Context, w io.Writer, from io.Reader) (int64, error) {
	body := &errTrackingReader{r: from}
	n, err := io.Copy(w, body)
	if body.err != nil {
		err = c.explainCutOff(ctx, body.err)
	}
	return n, err
}

// errTrackingReader records a read error, to distinguish it from a write error after io.Copy.
type errTrackingReader struct {
	r   io.Reader
	err error
}

func (t *errTrackingReader) Read(b []byte) (int, error) {
	n, err := t.r.Read(b)
	if err != nil && err != io.EOF {
		t.err = err
	}
	return n, err
}
