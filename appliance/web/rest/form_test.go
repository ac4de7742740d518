package rest

import (
	"bytes"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/engine/gallery"
)

// Gallery errors include advice.
func TestProblemsOfAGallery(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		err  error
		kind problem.Kind
		wait time.Duration
	}{
		{faces.ErrLoading, problem.GalleryLoading, 5 * time.Second}, {faces.ErrBusy, problem.Busy, 0},
		{gallery.ErrNoGraph, problem.NoGraph, 0}, {gallery.ErrClosed, problem.Sealed, 0},
	} {
		p := ToProblem(fmt.Errorf("a search: %w", c.err))
		assert.Equal(t, c.kind, p.Kind, "Kind")
		assert.Equal(t, c.wait, p.After, "After")
		assert.NotEmpty(t, p.Detail, "Detail")
		w := httptest.NewRecorder()
		WriteProblem(w, "req_1", c.err)
		assert.Equal(t, c.kind.Status(), w.Code, "Code")
		assert.Equal(t, c.wait > 0, w.Header().Get("Retry-After") == "5", "Retry-After == 5: %v, %d", c.err, w.Code)
	}
}

// Any search form is either parsed into a valid query or refused.
func FuzzFaceQuery(f *testing.F) {
	form := func(pairs ...string) []byte {
		var b strings.Builder
		for i := 0; i < len(pairs); i += 2 {
			fmt.Fprintf(&b, "--b\r\nContent-Disposition: form-data; name=%q\r\n\r\n%s\r\n", pairs[i], pairs[i+1])
		}
		return []byte(b.String() + "--b--\r\n")
	}
	for _, b := range [][]byte{form(), form("face", "x"), form("session", "ses_1", "k", "5", "fpir", "0.5", "list", "both", "engine", "graph"),
		form("face", "x", "session", "y"), form("face", "x", "list", "applicants"),
		form("face", "x", "k", "1e2"), form("face", "x", "fpir", "0x1p-3"), form("face", "x", "fpir", "Inf"),
		form("k", strings.Repeat("1", 70)), []byte("--b\r\n\r\n\r\n--b--")} {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r := httptest.NewRequest("POST", "/v1/faces/search", bytes.NewReader(b))
		r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
		in, err := readFields(r, map[string]int{"face": 1 << 10, "session": maxText, "k": maxText, "fpir": maxText, "list": maxText, "engine": maxText})
		if err != nil {
			wantClientError(t, err)
			return
		}
		q, err := parseFaceQuery(in)
		if err != nil {
			wantClientError(t, err)
			return
		}
		assert.GreaterOrEqual(t, q.K, 1, "%q: parseFaceQuery.K", b)
		assert.LessOrEqual(t, q.K, maxCandidates, "%q: parseFaceQuery.K", b)
		assert.Positive(t, q.FPIR, "%q: FPIR", b)
		assert.LessOrEqual(t, q.FPIR, maxFPIR, "%q: FPIR", b)
		assert.NotEqual(t, q.Session != "", len(q.Picture) > 0, "%q: length of Picture > 0: %+v", b, q)
		assert.LessOrEqual(t, len(q.Session), maxText, "%q: length of Session", b)
		if !q.Subjects && !q.Blocklist {
			assert.True(t, q.Applicants, "%q: Applicants", b)
		}
		if q.Engine != gallery.Exact && q.Engine != gallery.Graph {
			t.Errorf("%q: engine %q", b, q.Engine)
		}
	})
}
