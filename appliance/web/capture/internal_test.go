package capture

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/web/envelope"
	"gatehouse/appliance/web/rest"
)

func TestParseBase(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"https://id.bank.example": "https://id.bank.example", "https://id.bank.example/": "https://id.bank.example",
		"https://[::1]:8446/a/b/": "https://[::1]:8446/a/b",
		"id.bank.example":         "", "http://a": "", "https://": "", "https://a/?": "", "https://a/#b": "", "https://u:p@a": "", "https://a//b": "",
		"https://a/b/..": "", "https://a/b;c": "", "https://a/b%2Fc": "", "https://a:0": "", "https://a:70000": "", "https://0.0.0.0:8446": "",
	} {
		got, err := ParseBase(text)
		assert.Equal(t, want == "", err != nil, "%s: whether ParseBase fails: %v", text, err)
		if err == nil {
			assert.Equal(t, want, got.String(), "%s: ParseBase", text)
		}
	}
}

func TestParseProxy(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"10.1.0.5": "10.1.0.5/32", "10.1.0.5/24": "10.1.0.0/24", "::1": "::1/128", "0.0.0.0/0": "", "proxy": ""} {
		got, err := ParseProxy(text)
		assert.Equal(t, want == "", err != nil, "%s: whether ParseProxy fails: %v", text, err)
		if err == nil {
			assert.Equal(t, want, got.String(), "%s: ParseProxy", text)
		}
	}
}

func proxies() []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix("10.1.0.0/24")} }

func TestClientAddress(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		peer      string
		forwarded []string
		want      string
	}{
		{"192.0.2.1:1", []string{"192.0.2.9"}, "192.0.2.1"},
		{"10.1.0.5:1", nil, "10.1.0.5"},
		{"10.1.0.5:1", []string{"192.0.2.9, 192.0.2.2"}, "192.0.2.2"},
		{"10.1.0.5:1", []string{"192.0.2.9", "192.0.2.2:4711,10.1.0.6"}, "192.0.2.2"},
		{"10.1.0.5:1", []string{"192.0.2.9, unknown"}, "10.1.0.5"},
		{"[::ffff:10.1.0.5]:1", []string{"[2001:db8::7]:1"}, "2001:db8::/64"},
	} {
		r := &http.Request{RemoteAddr: c.peer, Header: http.Header{"X-Forwarded-For": c.forwarded}}
		assert.Equal(t, c.want, addressKey(clientAddress(r, proxies())), "%+v: addressKey", c)
	}
}

func TestLimiter(t *testing.T) {
	t.Parallel()
	l, now := newLimiter(quota{perSecond: 1, burst: 2, concurrent: 1}), time.Now()
	passes := func(key string) bool {
		release, ok := l.acquire(key, now)
		if ok {
			release()
		}
		return ok
	}
	release, _ := l.acquire("a", now)
	if passes("a") || !passes("b") {
		t.Error("a request in progress must block its own key, and no other")
	}
	if release(); !passes("a") || passes("a") {
		t.Error("the burst is not 2")
	}
	for i := range 2 * maxBuckets {
		passes(fmt.Sprint(i))
	}
	if len(l.buckets) > maxBuckets+1 {
		t.Errorf("%d buckets", len(l.buckets))
	}
	if now = now.Add(sweepEvery); !passes("a") || len(l.buckets) != 1 {
		t.Errorf("%d buckets after a pause", len(l.buckets))
	}
}

// A node that has not found its cluster shows a page, and limits each customer behind a proxy by their own address.
func TestStartingNode(t *testing.T) {
	t.Parallel()
	h, err := New(Config{Base: &url.URL{}, Proxies: proxies(), ToProblem: rest.ToProblem, Metrics: health.NewMetrics(""),
		Log: slog.New(slog.DiscardHandler), Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	h.addresses = newLimiter(quota{burst: 1, concurrent: 1})
	for _, c := range []struct {
		client string
		status int
	}{{"192.0.2.1", 503}, {"192.0.2.1", 429}, {"192.0.2.2", 503}} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/capture/start/abc", nil)
		r.RemoteAddr = "10.1.0.5:1"
		r.Header.Set("X-Forwarded-For", c.client)
		h.ServeHTTP(w, r)
		assert.Equal(t, c.status, w.Code, "%+v: Code", c)
		assert.NotEmpty(t, w.Header().Get("Retry-After"), "%+v: Retry-After", c)
		assert.Contains(t, w.Body.String(), `href="/capture/start/abc"`, "%+v", c)
	}
}

// deadlineRecorder remembers the last read deadline.
type deadlineRecorder struct {
	http.ResponseWriter
	deadline time.Time
}

func (r *deadlineRecorder) SetReadDeadline(t time.Time) error { r.deadline = t; return nil }

func TestSlowBody(t *testing.T) {
	t.Parallel()
	w, begun := &deadlineRecorder{}, time.Now().Add(-time.Hour)
	source := io.MultiReader(bytes.NewReader(make([]byte, 3*bodyRate)), iotest.ErrReader(os.ErrDeadlineExceeded))
	b := &body{ReadCloser: io.NopCloser(source), control: http.NewResponseController(w), begun: begun}
	for range 2 {
		if _, err := io.ReadAll(b); !errors.Is(err, problem.New(problem.TooSlow, "")) || w.deadline.Sub(begun) != bodyPause+3*time.Second {
			t.Errorf("%v, after %v", err, w.deadline.Sub(begun))
		}
	}
}

func TestBufferedBodyHasATotalTime(t *testing.T) {
	t.Parallel()
	w, begun := &deadlineRecorder{}, time.Now().Add(-time.Hour)
	source := io.MultiReader(bytes.NewReader(make([]byte, 300*bodyRate)), iotest.ErrReader(os.ErrDeadlineExceeded))
	v := &visit{r: &http.Request{Header: http.Header{"Content-Type": {envelope.MediaType}}}, claim: claim{budget: &budget{}},
		body: &body{ReadCloser: io.NopCloser(source), control: http.NewResponseController(w), begun: begun}}
	if _, err := v.openBody("selfie", maxEnvelope); !errors.Is(err, problem.New(problem.TooSlow, "")) || w.deadline.Sub(begun) != bufferedTimeout {
		t.Errorf("%v, after %v", err, w.deadline.Sub(begun))
	}
}

func TestFieldsNeedNoBudget(t *testing.T) {
	t.Parallel()
	r := httptest.NewRequest("POST", "/", strings.NewReader(`{"agree":true}`))
	r.Header.Set("Content-Type", "application/json")
	v := &visit{r: r, claim: claim{budget: &budget{}}, body: &body{ReadCloser: r.Body, control: http.NewResponseController(&deadlineRecorder{})}}
	v.claim.budget.used.Store(maxBuffered)
	f, err := v.readFields()
	require.NoError(t, err)
	assert.True(t, f.Agree, "Agree")
}

func TestOneEncryptedPictureAtATime(t *testing.T) {
	t.Parallel()
	r := httptest.NewRequest("PUT", "/?replace", nil)
	r.Header.Set("Content-Type", envelope.MediaType)
	r.SetPathValue("slot", "selfie")
	v := &visit{Handler: &Handler{envelopes: newLimiter(envelopeQuota())}, r: r}
	v.envelopes.acquire(v.caller.Session, time.Now())
	assert.ErrorIs(t, v.putPicture(), errTooMany)
}

// watchedBody is an empty body that calls a function when it is read.
type watchedBody func()

func (f watchedBody) Read([]byte) (int, error) { f(); return 0, io.EOF }

func TestStrangersBodyHoldsNoPlaceOfTheNode(t *testing.T) {
	t.Parallel()
	h, err := New(Config{Base: &url.URL{}, ToProblem: rest.ToProblem, Metrics: health.NewMetrics(""), Log: slog.New(slog.DiscardHandler), Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	h.node = newLimiter(quota{burst: 100, concurrent: 1})
	for _, route := range []string{"POST /capture/start/abc", "POST /capture/session/abc/consent", "POST /other", "GET /capture/assets/abc"} {
		method, path, _ := strings.Cut(route, " ")
		isFree := false
		h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(method, path, watchedBody(func() {
			var release func()
			if release, isFree = h.node.acquire("", time.Now()); isFree {
				release()
			}
		})))
		if !isFree {
			t.Errorf("%s: the body was not read, or with a place of the node", route)
		}
	}
}

func TestMemoryBudget(t *testing.T) {
	t.Parallel()
	var all budget
	others, mine := claim{budget: &all, held: maxBuffered - 10}, claim{budget: &all}
	all.used.Store(others.held)
	if _, err := mine.readAll(bytes.NewReader(make([]byte, 11)), "it", 100); !errors.Is(err, problem.New(problem.Overloaded, "")) {
		t.Errorf("above the budget: %v", err)
	}
	others.release()
	if mine.release(); all.used.Load() != 0 {
		t.Errorf("%d bytes stay claimed", all.used.Load())
	}
}

func part(name, content string) string {
	return "--b\r\nContent-Disposition: form-data; name=" + name + "\r\n\r\n" + content + "\r\n"
}

func TestFormStopsReadingAtItsLimits(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"frames": part("manifest", "{}") + strings.Repeat(part("frame", strings.Repeat("x", 1000)), 1000),
		"header": "--b\r\nName: " + strings.Repeat("x", 1<<20),
		"lines":  strings.Repeat("x\r\n", 1<<18),
	} {
		r := strings.NewReader(text)
		if _, _, err := newForm(r, "b").step(&claim{budget: &budget{}}); err == nil || len(text)-r.Len() > 32<<10 {
			t.Errorf("%s: %v after %d bytes", name, err, len(text)-r.Len())
		}
	}
}

func FuzzForm(f *testing.F) {
	for _, seed := range []string{part("manifest", "{}") + part("frame", "x"), part("lang", "en") + part("file", "x"), part("chip", "\x61\x00")} {
		f.Add(seed + "--b--\r\n")
	}
	f.Fuzz(func(t *testing.T, text string) {
		memory := &claim{budget: &budget{}}
		_, frames, stepErr := newForm(strings.NewReader(text), "b").step(memory)
		_, chipErr := newForm(strings.NewReader(text), "b").chip(memory)
		content, fileErr := newForm(strings.NewReader(text), "b").file()
		if fileErr == nil {
			_, fileErr = io.ReadAll(content)
		}
		for _, err := range []error{stepErr, chipErr, fileErr} {
			if err != nil && refusalOf(err, rest.ToProblem(err)).status >= 500 || len(frames) > liveness.MaxFrames {
				t.Errorf("%d frames, %v", len(frames), err)
			}
		}
	})
}

func FuzzFields(f *testing.F) {
	f.Add(`{"agree":true,"version":"1"}`)
	f.Add("agree=yes&version=1&lang=de")
	f.Fuzz(func(t *testing.T, text string) {
		for _, kind := range []string{"application/json", "application/x-www-form-urlencoded"} {
			got, err := parseFields(kind, []byte(text))
			if err != nil {
				assert.Equal(t, fields{}, got, "parseFields")
				assert.Equal(t, problem.Malformed, rest.ToProblem(err).Kind, "ToProblem.Kind")
			}
		}
	})
}

// Nothing that a client writes into X-Forwarded-For changes the address that the proxy has appended.
func FuzzClientAddress(f *testing.F) {
	f.Add("10.1.0.7, [::1]:80")
	f.Fuzz(func(t *testing.T, text string) {
		r := &http.Request{RemoteAddr: "10.1.0.5:1", Header: http.Header{"X-Forwarded-For": {text}}}
		if !clientAddress(r, proxies()).IsValid() {
			t.Error("no address")
		}
		r.Header.Set("X-Forwarded-For", text+", 192.0.2.1")
		assert.Equal(t, "192.0.2.1", clientAddress(r, proxies()).String(), "clientAddress")
	})
}
