package gate

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/web/rest"
)

// recorder is a ResponseRecorder that accepts deadlines.
type recorder struct{ *httptest.ResponseRecorder }

func (recorder) SetReadDeadline(time.Time) error  { return nil }
func (recorder) SetWriteDeadline(time.Time) error { return nil }

// The caller gets the request's ID and nothing about the cause. The log has the ID, but not a panic's value.
func TestInternalErrorsShowOnlyAnID(t *testing.T) {
	const personal = "ERIKSSON"
	for name, fail := range map[string]func() error{
		"panic": func() error { panic(personal) },
		"storage": func() error {
			return &fs.PathError{Op: "read", Path: "/var/lib/gatehouse/state.db", Err: errors.New("bad page")}
		},
	} {
		var log strings.Builder
		g := bare(t, time.Unix(1_800_000_000, 0), 10, 10)
		g.Log, g.Metrics = slog.New(slog.NewTextHandler(&log, nil)), health.NewMetrics("test")
		server := &rest.Server{Config: g.Config.Config}
		g.router.HandleFunc("GET /livez", func(w http.ResponseWriter, r *http.Request) {
			server.RunHandler(r, func(access.Caller) error { return fail() }, func(c access.Caller, err error) { g.writeError(w, r, c, err) })
		})
		w := recorder{httptest.NewRecorder()}
		g.ServeHTTP(w, httptest.NewRequest("GET", "/livez", nil))
		body, request := w.Body.String(), w.Header().Get("X-Request-Id")
		assert.Equal(t, 500, w.Code, "%s: Code", name)
		assert.NotEmpty(t, request, "%s: request", name)
		assert.Contains(t, body, request, name)
		for _, secret := range []string{personal, "goroutine", ".go", "state.db", "bad page"} {
			if strings.Contains(body, secret) {
				t.Errorf("%s: the response shows %q: %s", name, secret, body)
			}
		}
		if !strings.Contains(log.String(), "level=ERROR") || !strings.Contains(log.String(), request) || strings.Contains(log.String(), personal) {
			t.Errorf("%s: the log has %s", name, log.String())
		}
	}
}

func TestAbortedDownloadIsReportedAsCutOff(t *testing.T) {
	g := bare(t, time.Now(), 10, 10)
	g.Log, g.Metrics = slog.New(slog.DiscardHandler), health.NewMetrics("test")
	g.router.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusOK)
		panic(http.ErrAbortHandler)
	})
	node := httptest.NewServer(g)
	defer node.Close()

	response, err := node.Client().Get(node.URL + "/livez")
	require.NoError(t, err, "want the header before the connection breaks")
	defer response.Body.Close()
	_, err = io.ReadAll(response.Body)
	assert.ErrorIs(t, err, io.ErrUnexpectedEOF, "the end of the body")
}
