package recipe

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func newClient(t *testing.T, handler http.HandlerFunc) (*Hub, *httptest.Server) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	c, err := NewHub(func(name string) string {
		return map[string]string{"HF_ENDPOINT": server.URL + "/mirror/", "HF_TOKEN": "secret"}[name]
	})
	if err != nil {
		t.Fatal(err)
	}
	return c, server
}

func TestDownloadKeepsTheTokenFromOtherHosts(t *testing.T) {
	_, network := newClient(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "model", r.Header.Get("Authorization")) })
	c, _ := newClient(t, func(w http.ResponseWriter, r *http.Request) {
		if r.RequestURI != "/mirror/a/b/resolve/refs%2Fpr%2F1/onnx/m%20%231.onnx" || r.Header.Get("Authorization") != "Bearer secret" {
			t.Errorf("request %s with %v", r.RequestURI, r.Header)
		}
		http.Redirect(w, r, network.URL, http.StatusFound)
	})
	b, err := c.Download(t.Context(), HubFile{"a/b", "onnx/m #1.onnx", "refs/pr/1"}, 100)
	assert.Equal(t, "model", string(b), "Download")
	assert.NoError(t, err)
}

func TestFailuresNameTheRemedy(t *testing.T) {
	c, server := newClient(t, func(w http.ResponseWriter, r *http.Request) {
		switch name := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]; name {
		case "endless":
			w.(http.Flusher).Flush()
			w.Write(make([]byte, 200))
		case "large", "short":
			w.Header().Set("Content-Length", map[string]string{"large": "1000", "short": "50"}[name])
		default:
			status, _ := strconv.Atoi(name)
			w.WriteHeader(status)
		}
	})
	check := func(name, want string) {
		if _, err := c.Download(t.Context(), HubFile{Repository: "a/b", Name: name}, 100); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	for name, want := range map[string]string{
		"401": "HF_TOKEN was not accepted", "403": "terms", "404": "check the repository", "503": "try again later",
		"endless": "larger than", "large": "larger than", "short": "broke off",
	} {
		check(name, want)
	}
	server.Close()
	check("offline", "cannot be reached")
}

func TestSilentHub(t *testing.T) {
	c, _ := newClient(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.Download(cancelled, HubFile{Repository: "a/b", Name: "m"}, 100); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	c.stall = time.Millisecond
	if _, err := c.Download(t.Context(), HubFile{Repository: "a/b", Name: "m"}, 100); !errors.Is(err, errStalled) {
		t.Errorf("stalled: %v", err)
	}
}
