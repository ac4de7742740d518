package backup

import (
	"crypto/x509"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUploadAfterAConflict(t *testing.T) {
	codes := map[int]string{409: conflictCode, 412: "PreconditionFailed"}
	for name, test := range map[string]struct {
		answers []int
		want    error
	}{
		"the other request failed": {[]int{409, 200}, nil},
		"the other request won":    {[]int{409, 412}, fs.ErrExist},
		"the conflict lasts":       {[]int{409, 409, 409}, ErrStore},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var uploads atomic.Int32
			store := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method != http.MethodPut {
					w.WriteHeader(http.StatusNotFound)
					return
				}
				body, err := io.ReadAll(r.Body)
				assert.NoError(t, err)
				assert.Equal(t, "a picture", string(body), "the content of each upload")
				assert.Equal(t, "*", r.Header.Get("If-None-Match"), "the condition of each upload")

				status := test.answers[uploads.Add(1)-1]
				w.WriteHeader(status)
				_, err = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", codes[status])
				assert.NoError(t, err)
			}))
			defer store.Close()

			roots := x509.NewCertPool()
			roots.AddCert(store.Certificate())
			bucket, err := openBucket(store.Listener.Addr().String(), "", "bank", "", nil, Credentials{Key: "a", Secret: "b"}, tlsConfig(roots, false))
			require.NoError(t, err)

			assert.ErrorIs(t, bucket.Put(t.Context(), "piece", strings.NewReader("a picture")), test.want)
			assert.EqualValues(t, len(test.answers), uploads.Load(), "the number of uploads")
		})
	}
}

func TestOnlyAStalledUploadTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slowWrites = 10
		near, store := net.Pipe()
		conn := idleTimeoutConn{near}
		go func() {
			for range slowWrites {
				<-time.After(storeTimeout / 2) // on the test's simulated clock
				_, err := store.Read(make([]byte, 1))
				assert.NoError(t, err)
			}
		}()
		answer := make(chan error, 1)
		go func() {
			_, err := conn.Read(make([]byte, 1))
			answer <- err
		}()

		for range slowWrites {
			_, err := conn.Write([]byte{0})
			require.NoError(t, err)
		}
		assert.Empty(t, answer, "the wait for the answer has ended while data flowed")

		_, err := conn.Write([]byte{0})
		assert.ErrorIs(t, err, os.ErrDeadlineExceeded, "writing to a stalled store")
		assert.ErrorIs(t, <-answer, os.ErrDeadlineExceeded, "waiting for a stalled store")
	})
}
