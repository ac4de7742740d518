package replica_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/testwait"
)

func (m *node) ask(t testing.TB, method, path string, body io.Reader, size int64) (status int, answer []byte, h http.Header) {
	t.Helper()
	q, err := http.NewRequestWithContext(context.Background(), method, m.server.URL+path, body)
	if err != nil {
		t.Fatal(err)
	}
	if size != 0 {
		q.ContentLength = size
	}
	a, err := m.client.Do(q)
	require.NoError(t, err, "%s %s", method, path)
	defer a.Body.Close()
	answer, err = io.ReadAll(a.Body)
	require.NoError(t, err, "%s %s", method, path)
	return a.StatusCode, answer, a.Header
}

func named(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

func TestHandlerServes(t *testing.T) {
	t.Parallel()
	a := build(t, 1, nil).nodes[0]
	name := keep(t, random(150<<10), a)
	stored, err := os.ReadFile(a.file(name))
	if err != nil {
		t.Fatal(err)
	}
	status, got, _ := a.ask(t, "GET", "/blobs/"+name, nil, 0)
	if status != 200 || !bytes.Equal(got, stored) {
		t.Errorf("GET: %d, %d bytes", status, len(got))
	}
	status, got, h := a.ask(t, "HEAD", "/blobs/"+name, nil, 0)
	if status != 200 || len(got) != 0 || h.Get("Content-Length") != fmt.Sprint(len(stored)) {
		t.Errorf("HEAD: %d, %v", status, h)
	}
	for _, no := range []string{strings.Repeat("0", 64), "have", "ab", strings.ToUpper(name), "..%2f..%2fnode.json", "%00"} {
		if status, _, _ := a.ask(t, "GET", "/blobs/"+no, nil, 0); status != 404 {
			t.Errorf("GET %q: %d", no, status)
		}
	}
}

func TestHandlerTakes(t *testing.T) {
	t.Parallel()
	a := build(t, 1, nil).nodes[0]
	whole := random(100 << 10)
	name := named(whole)
	there := keep(t, random(1000), a)
	for _, c := range []struct {
		what, name string
		body       io.Reader
		size       int64
		want       int
	}{
		{"other bytes", name, bytes.NewReader(flip(7)(bytes.Clone(whole))), 0, 422},
		{"fewer", name, bytes.NewReader(whole[1:]), 0, 422},
		{"no length", name, io.MultiReader(bytes.NewReader(whole)), 0, 411},
		{"nothing", name, nil, 0, 411},
		{"too large for any", name, io.LimitReader(zero{}, 1<<62), 1 << 62, 413},
		{"too large for this disk", name, io.LimitReader(zero{}, plenty), plenty, 507},
		{"no name", "ab", bytes.NewReader(whole), 0, 404},
		{"a path", "..%2f..%2fx", bytes.NewReader(whole), 0, 404},
		{"another size than is here", there, bytes.NewReader(whole), 0, 409},
	} {
		status, answer, _ := a.ask(t, "PUT", "/blobs/"+c.name, c.body, c.size)
		assert.Equal(t, c.want, status, "%s: status: %s", c.what, answer)
		if left := a.files(t); len(left) != 1 {
			t.Errorf("%s: it leaves %v", c.what, left)
		}
	}
	for range 2 { // the second is here already
		status, answer, _ := a.ask(t, "PUT", "/blobs/"+name, bytes.NewReader(whole), 0)
		assert.Equal(t, 204, status, "status: %s", answer)
		assert.True(t, a.whole(name), "whole: %s", answer)
	}
	if status, _, _ := a.ask(t, "DELETE", "/blobs/"+name, nil, 0); status != 405 || !a.whole(name) {
		t.Errorf("DELETE: %d", status)
	}
}

type zero struct{}

func (zero) Read(p []byte) (int, error) { return len(p), nil }

// A full disk is reported before the body is sent.
func TestFullDiskTakesNoBytes(t *testing.T) {
	t.Parallel()
	c := build(t, 2, nil)
	a, b := c.nodes[0], c.nodes[1]
	b.free.Store(1 << 20)
	_, err := a.put(random(1 << 20))
	assert.ErrorIs(t, err, replica.ErrOneCopy)
	if n := a.sent.Load(); n != 0 {
		t.Errorf("%d bytes were sent", n)
	}
}

func TestHandlerLists(t *testing.T) {
	t.Parallel()
	a := build(t, 1, nil).nodes[0]
	var all, here []string
	for i := range 1000 {
		all = append(all, fmt.Sprintf("%064x", i))
		if i%300 == 0 {
			here = append(here, keep(t, random(10), a))
			all[i] = here[len(here)-1]
		}
	}
	status, got, _ := a.ask(t, "POST", "/blobs/have", strings.NewReader(replica.WriteNames(all)), 0)
	assert.Equal(t, 200, status, "status")
	assert.Equal(t, replica.WriteNames(here), string(got), "ask")
	line := strings.Repeat("0", 64) + "\n"
	for what, body := range map[string]string{
		"too many":    strings.Repeat(line, 1001),
		"a cut name":  line[:30],
		"no line end": line[:64] + "0",
		"upper case":  strings.Repeat("A", 64) + "\n",
		"a path":      strings.Repeat("../", 21) + "x\n",
	} {
		status, got, _ := a.ask(t, "POST", "/blobs/have", strings.NewReader(body), 0)
		assert.Equal(t, 400, status, "%s: status: %q", what, got)
	}
	if status, got, _ := a.ask(t, "POST", "/blobs/have", nil, 0); status != 200 || len(got) != 0 {
		t.Errorf("none: %d, %q", status, got)
	}
}

// stallingPut sends the start of a blob and then nothing more.
func (m *node) stallingPut(t testing.TB, whole []byte) *tls.Conn {
	t.Helper()
	c, err := tls.Dial("tcp", m.server.Listener.Addr().String(), m.client.Transport.(*http.Transport).TLSClientConfig)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	fmt.Fprintf(c, "PUT /blobs/%s HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n%s", named(whole), len(whole), whole[:1000])
	return c
}

// A sender that waits too long for its turn is refused.
func TestHandlerBoundsItsQueue(t *testing.T) {
	t.Parallel()
	a := build(t, 1, func(t replica.Limits) { *t.Writers, *t.Idle, *t.Queue = 1, testwait.Timeout, 100*time.Millisecond }).nodes[0]
	whole := random(100 << 10)
	a.stallingPut(t, whole)
	testwait.For(t, "it begins", func() bool { return len(a.files(t)) == 1 })
	if status, _, _ := a.ask(t, "PUT", "/blobs/"+named(whole), bytes.NewReader(whole), 0); status != 503 {
		t.Errorf("beside it: %d", status)
	}
}

// A stalled sender times out, which frees its turn.
func TestHandlerWaitsForNobody(t *testing.T) {
	t.Parallel()
	a := build(t, 1, func(t replica.Limits) { *t.Writers, *t.Idle = 1, 500*time.Millisecond }).nodes[0]
	begun := time.Now()
	answer, err := io.ReadAll(a.stallingPut(t, random(100<<10))) // until it is cut off
	require.NoError(t, err)
	assert.True(t, bytes.HasPrefix(answer, []byte("HTTP/1.1 408 ")), "start of answer: %.40q", answer)
	if took := time.Since(begun); took < 400*time.Millisecond {
		t.Errorf("after %v", took)
	}
	testwait.For(t, "nothing is left", func() bool { return len(a.files(t)) == 0 })
	small := random(100) // it travels with its header, so it cannot stall
	if status, _, _ := a.ask(t, "PUT", "/blobs/"+named(small), bytes.NewReader(small), 0); status != 204 {
		t.Errorf("after it: %d", status)
	}
}

// A stalled receiver times out, but a slow one does not.
func TestHandlerLetsAReceiverGo(t *testing.T) {
	t.Parallel()
	const size = 16 << 20 // more than the buffers between hold
	a := build(t, 1, func(t replica.Limits) { *t.Idle = time.Second }).nodes[0]
	name := keep(t, random(size), a)
	h, ended := a.Handler(), make(chan struct{}, 2)
	a.instead(func(w http.ResponseWriter, q *http.Request) {
		defer func() { ended <- struct{}{} }()
		h.ServeHTTP(w, q)
	})
	get := func() io.ReadCloser {
		answer, err := a.client.Get(a.server.URL + "/blobs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return answer.Body
	}
	still, slow := get(), get()
	defer still.Close()
	defer slow.Close()
	for range 15 {
		time.Sleep(100 * time.Millisecond)
		if _, err := io.CopyN(io.Discard, slow, 1<<20); err != nil {
			t.Fatalf("slow: %v", err)
		}
	}
	if _, err := io.Copy(io.Discard, slow); err != nil {
		t.Errorf("slow: %v", err)
	}
	testwait.For(t, "both transfers to end", func() bool { return len(ended) == 2 })
	if n, err := io.Copy(io.Discard, still); err == nil {
		t.Errorf("still: all %d bytes came", n)
	}
}

func TestHandlerOnABrokenDisk(t *testing.T) {
	t.Parallel()
	a := build(t, 1, nil).nodes[0]
	if err := os.Remove(filepath.Join(a.dir, "blobs", "tmp")); err != nil {
		t.Fatal(err)
	}
	status, _, _ := a.ask(t, "PUT", "/blobs/"+named([]byte("x")), strings.NewReader("x"), 0)
	assert.Equal(t, 500, status, "status")
	_, _, stopped := a.told()
	require.Len(t, stopped, 1, "stopped")
	assert.ErrorIs(t, stopped[0], blob.ErrSync)
}

func FuzzNames(f *testing.F) {
	f.Add([]byte(strings.Repeat("0", 64) + "\n"))
	f.Add([]byte(strings.Repeat(strings.Repeat("f", 64)+"\n", 1001)))
	f.Add([]byte(strings.Repeat("0", 65)))
	f.Fuzz(func(t *testing.T, b []byte) {
		names, err := replica.ReadNames(bytes.NewReader(b))
		if err == nil && (replica.WriteNames(names) != string(b) || len(names) > 1000) {
			t.Errorf("%d names of %q", len(names), b)
		}
	})
}
