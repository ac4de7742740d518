package appliancetest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/capture/liveness"
)

// Device is a customer's browser, if its client has a cookie jar, or the bank's app.
type Device struct {
	HTTP   *http.Client
	Origin string // precedes every URL that is only a path
	Token  string // sent as a bearer token unless it is empty
}

// Request builds a request. Headers have the form "Name: value".
func (d *Device) Request(t testing.TB, method, url string, body *Body, headers ...string) *http.Request {
	t.Helper()
	if strings.HasPrefix(url, "/") {
		url = d.Origin + url
	}
	if body == nil {
		body = &Body{}
	}
	r, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body.Bytes))
	require.NoError(t, err)
	if body.Kind != "" {
		r.Header.Set("Content-Type", body.Kind)
	}
	if d.Token != "" {
		r.Header.Set("Authorization", "Bearer "+d.Token)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	return r
}

// Do sends a request, and reads its response.
func (d *Device) Do(t testing.TB, method, url string, body *Body, headers ...string) *Response {
	t.Helper()
	a, err := d.HTTP.Do(d.Request(t, method, url, body, headers...))
	require.NoError(t, err)
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	require.NoError(t, err)
	return &Response{Status: a.StatusCode, Header: a.Header, Body: text}
}

// ChallengeStep returns the body that answers the running step of a challenge with copies of one frame. They claim
// to span a few milliseconds, so that a test need not wait; only a test tenant lets that pass.
func ChallengeStep(t testing.TB, running *Response, frame []byte, copies int) *Body {
	t.Helper()
	var s liveness.Status
	if running.JSON(t, &s); s.Step == nil {
		t.Fatalf("no step is running: %s", running.Body)
	}
	m, parts := liveness.Manifest{Nonce: s.Nonce, Step: s.Step.Number, Previous: s.Previous}, []Part{{}}
	for i := range copies {
		parts = append(parts, Part{"frame", "image/jpeg", frame})
		if i < liveness.MaxFrames {
			m.Frames = append(m.Frames, liveness.ManifestFrame{SHA256: fmt.Sprintf("%x", sha256.Sum256(frame)), AtMS: i})
		}
	}
	parts[0] = Part{"manifest", "application/json", JSON(m).Bytes}
	return Form(t, parts...)
}
