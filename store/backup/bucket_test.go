package backup_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"gatehouse/store/backup"
	"gatehouse/store/backup/s3test"
	"gatehouse/store/testtier"
)

// freeAddress returns an unused local address.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return l.Addr().String()
}

func TestStore(t *testing.T) {
	testtier.Full(t)
	server := s3test.Start(t)
	server.CreateBucket(t, "bank", s3test.BucketOptions{})
	at := server.Location("bank/gatehouse/data", s3test.AppendOnly)
	b, err := at.Open("nod_a")
	must(t, err)
	w := newWorldIn(t, b)
	w.copies()
	w.record(20)
	w.logs(2)
	if s, err := rebuilt(t, w.archive); err != nil {
		t.Error(err)
	} else if i, _ := s.Applied(); i != 21 {
		t.Errorf("up to entry %d", i)
	}
	v, err := w.archive.VerifyPieces(t.Context())
	must(t, err)
	assert.Equal(t, 1, v.Copies, "Copies")
	large := make([]byte, 40<<20) // in three parts
	rand.Read(large)
	must(t, b.Put(t.Context(), "large", bytes.NewReader(large)))
	r, err := b.Get(t.Context(), "large")
	must(t, err)
	if back, err := io.ReadAll(r); err != nil || !bytes.Equal(back, large) {
		t.Errorf("%d bytes came back, %v", len(back), err)
	}
	must(t, r.Close())
	for name, size := range map[string]int{"large": 1, "test": 20 << 20} {
		if err := b.Put(t.Context(), name, io.LimitReader(bytes.NewReader(large), int64(size))); !errors.Is(err, fs.ErrExist) {
			t.Errorf("%s was written again: %v", name, err)
		}
	}
	if err := b.Remove(t.Context(), "large"); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("who must not delete did: %v", err)
	}
	_, err = b.Get(t.Context(), "none")
	assert.ErrorIs(t, err, fs.ErrNotExist)
	failing := io.MultiReader(bytes.NewReader(large), after(func() {}), failed{})
	if err := b.Put(t.Context(), "half", failing); !errors.Is(err, errFailed) {
		t.Errorf("half a piece: %v", err)
	}
	if _, err := b.Get(t.Context(), "half"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("half a piece is there: %v", err)
	}
	gone := freeAddress(t)
	for what, c := range map[string]struct {
		change func(*backup.Location)
		says   string
	}{
		"another bucket": {func(l *backup.Location) { l.Address = strings.Replace(l.Address, "/bank/", "/none/", 1) }, "bucket none"},
		"no bucket": {func(l *backup.Location) {
			*l = server.Location("none", s3test.Root)
		}, "no bucket none"},
		"a wrong secret":        {func(l *backup.Location) { l.Access.Secret = "guessed-secret" }, "credentials"},
		"an unknown key":        {func(l *backup.Location) { l.Access.Key = "nobody" }, "credentials"},
		"an unknown authority":  {func(l *backup.Location) { l.Authority = "" }, "--store-ca"},
		"a server that is away": {func(l *backup.Location) { l.Address = "https://" + gone + "/bank" }, "refused"},
	} {
		l := at
		c.change(&l)
		b, err := l.Open("nod_a")
		must(t, err)
		_, err = b.List(t.Context(), "")
		put := b.Put(t.Context(), "x", strings.NewReader("x"))
		assert.ErrorIs(t, err, backup.ErrStore, what)
		assert.ErrorIs(t, put, backup.ErrStore, what)
		assert.ErrorContains(t, err, c.says, what)
		assert.ErrorContains(t, put, c.says, what)
	}
}

// inFrontOf starts a server that passes each request on to the store, unless refuse has answered it.
func inFrontOf(t *testing.T, store *s3test.Server, refuse func(http.ResponseWriter, *http.Request) bool) backup.Location {
	to, err := url.Parse(store.URL)
	must(t, err)
	pass := httputil.NewSingleHostReverseProxy(to)
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !refuse(w, r) {
			pass.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(s.Close)
	pass.Transport = s.Client().Transport // all test servers have one certificate
	l := store.Location("bank", s3test.AppendOnly)
	l.Address = s.URL + "/bank"
	return l
}

func TestStoreWithoutConditionalWrites(t *testing.T) {
	testtier.Full(t)
	store := s3test.Start(t)
	store.CreateBucket(t, "bank", s3test.BucketOptions{})
	var refusals atomic.Int32
	at := inFrontOf(t, store, func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("If-None-Match") == "" {
			return false
		}
		refusals.Add(1)
		io.Copy(io.Discard, r.Body)
		w.WriteHeader(http.StatusNotImplemented)
		io.WriteString(w, "<Error><Code>NotImplemented</Code></Error>")
		return true
	})
	for name, size := range map[string]int{"empty": 0, "small": 100, "in-parts": 16<<20 + 100} {
		b, err := at.Open("nod_a")
		must(t, err)
		content := make([]byte, size)
		rand.Read(content)
		refusals.Store(0)
		must(t, b.Put(t.Context(), name, bytes.NewReader(content)))
		must(t, b.Put(t.Context(), name+"-next", strings.NewReader("x")))
		if err := b.Put(t.Context(), name, strings.NewReader("other")); !errors.Is(err, fs.ErrExist) || refusals.Load() != 1 {
			t.Errorf("%s was written again, after %d refusals: %v", name, refusals.Load(), err)
		}
		rival := after(func() { must(t, b.Put(t.Context(), name+"-raced", strings.NewReader("first"))) })
		if err := b.Put(t.Context(), name+"-raced", rival); !errors.Is(err, fs.ErrExist) {
			t.Errorf("the slower writer has won: %v", err)
		}
		r, err := b.Get(t.Context(), name)
		must(t, err)
		if back, err := io.ReadAll(r); err != nil || !bytes.Equal(back, content) {
			t.Errorf("%s: %d bytes came back, %v", name, len(back), err)
		}
		must(t, r.Close())
	}
}

func TestStoreBehindAProxy(t *testing.T) {
	testtier.Full(t)
	store := s3test.Start(t)
	store.CreateBucket(t, "bank", s3test.BucketOptions{})
	gone := freeAddress(t) // only the proxy gets from there to the store
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != gone {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		far, err := net.Dial("tcp", strings.TrimPrefix(store.URL, "https://"))
		if err != nil {
			t.Error(err)
			return
		}
		defer far.Close()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer near.Close()
		io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(far, near)
		io.Copy(near, far)
	}))
	defer proxy.Close()
	l := store.Location("bank", s3test.AppendOnly)
	put := func(address string) error {
		l.Address = address + "/bank?proxy=" + proxy.URL
		b, err := l.Open("nod_a")
		must(t, err)
		return b.Put(t.Context(), "piece", strings.NewReader("x"))
	}
	must(t, put("https://"+gone))
	if len(store.Versions(t, "bank", "piece")) != 1 {
		t.Error("the piece has not arrived through the proxy")
	}
	if err := put(store.URL); !errors.Is(err, backup.ErrStore) || !strings.Contains(err.Error(), "the proxy") {
		t.Errorf("a store that the proxy refuses: %v", err)
	}
}

var errFailed = errors.New("failed")

type failed struct{}

func (failed) Read([]byte) (int, error) { return 0, errFailed }

// A store's error is reported, and redirects are not followed.
func TestStoreRefuses(t *testing.T) {
	answer := ""
	asked := 0
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked++
		if answer == "" {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
			return
		}
		w.WriteHeader(http.StatusForbidden)
		io.WriteString(w, "<Error><Code>"+answer+"</Code></Error>")
	}))
	defer s.Close()
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
	l := backup.Location{Address: s.URL + "/bank", Access: backup.Credentials{Key: "a", Secret: "b"}, Authority: authority}
	b, err := l.Open("nod_a")
	must(t, err)
	for code, says := range map[string]string{"": "elsewhere", "RequestTimeTooSkewed": "clock", "AuthorizationHeaderMalformed": "region"} {
		answer, asked = code, 0
		if _, err := b.List(t.Context(), ""); !errors.Is(err, backup.ErrStore) || !strings.Contains(err.Error(), says) || asked != 1 {
			t.Errorf("%q: %v, after %d requests", code, err, asked)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = b.List(ctx, "")
	assert.ErrorIs(t, err, context.Canceled)
}

func TestLocations(t *testing.T) {
	access := backup.Credentials{Key: "a", Secret: "b"}
	for address, good := range map[string]bool{
		"https://s3.bank.example/bucket": true, "https://10.0.0.1:9000/bucket/a/b?region=eu-1": true,
		"http://s3.bank.example/bucket": false, "https://s3.bank.example": false, "https://a:b@s3.bank.example/bucket": false,
		"https://s3.bank.example/bucket?x=1": false, "s3://bucket": false, "https://%zz/x": false,
		"https://s3.bank.example/bucket?region=eu-1&proxy=http://proxy:3128": true, "https://s3.bank.example/bucket?proxy=": false,
		"https://s3.bank.example/bucket?proxy=proxy:3128": false, "https://s3.bank.example/bucket?proxy=http://a:b@proxy:3128": false,
		"https://169.254.0.1/bucket?proxy=http://proxy:3128": false, "https://s3.bank.example/bucket?region=a&region=b": false,
	} {
		_, err := (backup.Location{Address: address, Access: access}).Open("nod_a")
		assert.Equal(t, good, err == nil, "%s: whether Open succeeds: %v", address, err)
		if err != nil {
			assert.ErrorIs(t, err, backup.ErrLocation, address)
		}
	}
	if _, err := (backup.Location{Address: "https://s3.bank.example/bucket"}).Open("nod_a"); !errors.Is(err, backup.ErrLocation) {
		t.Errorf("without credentials: %v", err)
	}
	for address, local := range map[string]bool{"169.254.0.1:443": true, "[fe80::1]:443": true, "[fe80::1%eth0]:443": true,
		"[::ffff:169.254.0.1]:443": true, "10.0.0.1:443": false, "127.0.0.1:9000": false} {
		err := backup.NotLocal("tcp", address, nil)
		assert.Equal(t, local, err != nil, "%s: whether NotLocal fails: %v", address, err)
	}
	const file = "# stores\nhttps://one/ k1 s1\n\nhttps://one/keys k2 s2\n"
	for address, want := range map[string]string{"https://one/data": "k1", "https://one/keys/x": "k2", "https://two/": ""} {
		a, err := backup.ParseCredentials(file, address)
		assert.Equal(t, want, a.Key, "%s: Key", address)
		assert.Equal(t, want != "", err == nil, "%s: whether ParseCredentials succeeds: %v", address, err)
	}
	_, err := backup.ParseCredentials("https://one/ secret", "https://one/")
	assert.ErrorIs(t, err, backup.ErrLocation)
	assert.NotContains(t, err.Error(), "secret")
}

func TestAddressIsCheckedBeforeCredentials(t *testing.T) {
	const address, form = "s3://bucket/x", "https://s3.bank.example:9000/BUCKET/FOLDER"
	_, read := backup.ParseCredentials("https://one/ k s\n", address)
	for _, err := range []error{backup.Location{Address: address}.Check(), read} {
		assert.ErrorIs(t, err, backup.ErrLocation)
		assert.ErrorContains(t, err, form)
	}
	for _, good := range []string{form, "/mnt/backup"} {
		must(t, backup.Location{Address: good}.Check())
	}
}

func TestCredentialsEncodings(t *testing.T) {
	const text = "https://one/ key secret\r\n# end\r\n"
	utf16 := func(order unicode.Endianness, bom unicode.BOMPolicy) string {
		s, err := unicode.UTF16(order, bom).NewEncoder().String(text)
		must(t, err)
		return s
	}
	little, big := utf16(unicode.LittleEndian, unicode.UseBOM), utf16(unicode.BigEndian, unicode.UseBOM)
	for _, file := range []string{text, "\ufeff" + text, "# f\xfcr Latin-1\n" + text, little, big, utf16(unicode.LittleEndian, unicode.IgnoreBOM)} {
		a, err := backup.ParseCredentials(file, "https://one/data")
		require.NoError(t, err, "%q", file)
		assert.Equal(t, backup.Credentials{Key: "key", Secret: "secret"}, a, "%q: ParseCredentials", file)
	}
	_, err := backup.ParseCredentials(little[:len(little)-1], "https://one/data")
	assert.ErrorContains(t, err, "save them as UTF-8", "a file that is cut off")
}

func TestStoreWithTLS12(t *testing.T) {
	for _, c := range []struct {
		suite uint16
		allow bool
		says  string
	}{
		{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, true, ""},
		{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, false, "--store-tls12"},
		{tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, true, "AES-GCM"},
	} {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<ListBucketResult/>") }))
		s.TLS = &tls.Config{MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{c.suite}}
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		s.StartTLS()
		defer s.Close()
		authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
		b, err := backup.Location{Address: s.URL + "/bank", Access: backup.Credentials{Key: "a", Secret: "b"}, Authority: authority,
			AllowTLS12: c.allow}.Open("nod_a")
		must(t, err)
		if _, err := b.List(t.Context(), ""); (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s, allowed %v: %v", tls.CipherSuiteName(c.suite), c.allow, err)
		}
	}
}
