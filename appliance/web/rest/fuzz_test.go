package rest

import (
	"bytes"
	"encoding/json"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
)

// wantClientError fails unless an error is a client-error problem.
func wantClientError(t *testing.T, err error) {
	t.Helper()
	var p *problem.Problem
	require.ErrorAs(t, err, &p)
	assert.GreaterOrEqual(t, p.Kind.Status(), 400, "Status")
	assert.Less(t, p.Kind.Status(), 500, "Status")
	assert.NotEmpty(t, p.Detail, "Detail")
	assert.LessOrEqual(t, len(p.Detail), 1000, "length of Detail")
}

func FuzzDecode(f *testing.F) {
	for _, s := range []string{`{"kind":"identity","consent":{"text_version":"1","given_at":"2025-01-24T09:00:00Z","channel":"branch"}}`,
		`{}`, `null`, `[]`, `{"kind":1}`,
		`{"a":{"a":{"a":1}}}`, `{"kind":"a","kind":"b"}`, "{\"\xff\":1}", `{"consent":{"given_at":{"":1}}}`,
		`{"name":"x","roles":["operator"]}`, `{"file":true}`, `{"threshold":1e400}`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, into := range []any{&api.SessionRequest{}, &api.ClientRequest{}, &api.SetupRequest{}, &api.TenantRequest{},
			&api.SlotRequest{}, &api.UnsealRequest{}} {
			if err := decodeStrict(b, into); err != nil {
				wantClientError(t, err)
				continue
			}
			// Accepted input loses nothing: it round-trips, and the strict standard decoder accepts it too.
			d := json.NewDecoder(bytes.NewReader(b))
			d.DisallowUnknownFields()
			again := reflect.New(reflect.TypeOf(into).Elem()).Interface()
			require.NoError(t, d.Decode(again), "%q", b)
			assert.Equal(t, again, into, "%q: into", b)
			text, err := json.Marshal(into)
			require.NoError(t, err)
			if err := decodeStrict(text, again); err != nil {
				t.Errorf("%q was taken, %q not: %v", b, text, err)
			}
		}
	})
}

func FuzzPictures(f *testing.F) {
	part := "--b\r\nContent-Disposition: form-data; name=\"%\"\r\n\r\nx\r\n"
	for _, s := range []string{strings.Replace(part, "%", "a", 1) + strings.Replace(part, "%", "b", 1) + "--b--\r\n",
		"--b--", "", "--b\r\n\r\n\r\n--b--", strings.Replace(part, "%", "c", 1),
		"--b\r\nContent-Disposition: form-data; name*=UTF-8''%61\r\n\r\nx\r\n--b--\r\n", "--b\r\nX: " + strings.Repeat("y", 5000)} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r := httptest.NewRequest("POST", "/v1/faces/compare", bytes.NewReader(b))
		r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
		all, err := readPictures(r, "a", "b")
		if err != nil {
			wantClientError(t, err)
			return
		}
		require.Len(t, all, 2, "%q: readPictures", b)
		require.NotEmpty(t, all["a"], "%q: readPictures[a]", b)
		require.NotEmpty(t, all["b"], "%q: readPictures[b]", b)
		assert.LessOrEqual(t, len(all["a"])+len(all["b"]), len(b), "%q: length of readPictures[a] + length of readPictures[b]", b)
	})
}

func FuzzCursor(f *testing.F) {
	for _, s := range []string{"", "!", encodeCursor("ses_1"), encodeCursor(strings.Repeat("x", 65)), encodeCursor("a\x00b"), "AA=="} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		id, err := decodeCursor(&text)
		if err != nil {
			wantClientError(t, err)
			return
		}
		assert.NotEmpty(t, id, "decodeCursor: %q", text)
		assert.LessOrEqual(t, len(id), 64, "length of decodeCursor")
		assert.NotContains(t, id, "\x00")
		again := encodeCursor(id)
		back, err := decodeCursor(&again)
		require.NoError(t, err, "%q", id)
		assert.Equal(t, id, back, "back")
	})
}

func FuzzDigest(f *testing.F) {
	for _, s := range []string{"", "sha-256=", "SHA-256=47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=", "md5=AAAA",
		"sha-256=47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=,md5=x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		b, err := parseDigest(&text)
		if err != nil {
			wantClientError(t, err)
		} else if len(b) != 32 {
			t.Errorf("%q: %x, want 32 bytes", text, b)
		}
	})
}

func FuzzWait(f *testing.F) {
	for _, s := range []string{"", "10s", "-1s", "30s", "30.1s", "1e9h", "9223372036854775807ns", "0", "1ms500us"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, _, err := parseWait(&text, time.Second, nil)
		if err != nil {
			wantClientError(t, err)
		} else if d < 0 || d > MaxWait {
			t.Errorf("%q: %v, want at most MaxWait", text, d)
		}
	})
}
