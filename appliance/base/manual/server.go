package manual

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// readTimeout is the gate's limit for an anonymous request. writeTimeout lets the largest file cross a slow link.
	readTimeout  = 10 * time.Second
	writeTimeout = 2 * time.Minute
)

// Server serves the site's files. It is safe for concurrent use.
//
// It stands in front of the gate and uses no state, key or other node, because the runbook is needed most when those are
// unavailable. It must never serve anything but the built files.
type Server struct {
	// files compress themselves on first use, so that anonymous requests cost that work and its memory only once.
	files map[string]func() (*file, error)
}

// file is a file of the site, ready to be sent. It holds both encodings, so that no request decompresses megabytes.
type file struct {
	plain, gzipped []byte
	hash           string
}

// NewServer returns a server for the site in the built manual. If built is nil or has no site, every page is missing.
func NewServer(built fs.FS) (*Server, error) {
	s := &Server{files: map[string]func() (*file, error){}}
	if built == nil {
		return s, nil
	}
	err := fs.WalkDir(built, SiteDir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			s.files[strings.TrimPrefix(name, SiteDir+"/")] = sync.OnceValues(func() (*file, error) { return compress(built, name) })
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the manual: %w", err)
	}
	return s, nil
}

func compress(built fs.FS, name string) (*file, error) {
	plain, err := fs.ReadFile(built, name)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	zw := gzip.NewWriter(&b)
	_, err = zw.Write(plain)
	if err := errors.Join(err, zw.Close()); err != nil {
		return nil, err
	}
	sum := sha256.Sum256(plain)
	return &file{plain: plain, gzipped: bytes.Clone(b.Bytes()), hash: fmt.Sprintf("%x", sum[:16])}, nil
}

// Beside returns a handler that serves the manual's paths, and passes all others to next.
func (s *Server) Beside(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path+"/", Path) {
			s.serve(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	if setDeadlines(w, r) != nil {
		return // the connection is closed
	}
	name, inside := strings.CutPrefix(r.URL.Path, Path)
	if name == "" || strings.HasSuffix(name, "/") {
		name += "index.html"
	}
	setSecurityHeaders(w.Header(), name)
	switch load := s.files[name]; {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "The manual can only be read.", http.StatusMethodNotAllowed)
	case !inside: // relative links need the slash
		http.Redirect(w, r, Path, http.StatusMovedPermanently)
	case len(s.files) == 0:
		http.Error(w, "This program was built without its manual. Build it with 'make'.", http.StatusNotFound)
	case load == nil:
		s.serveMissing(w, r)
	default:
		f, err := load()
		if err != nil {
			http.Error(w, "The manual in this program is damaged. Install the release again.", http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", contentType(name))
		f.send(w, r)
	}
}

// setDeadlines bounds the time that a request may take. With HTTP/1.1, a read deadline that passes during a slow download
// cancels all later requests on the connection. So only a request with a body gets one, and its connection is not reused.
func setDeadlines(w http.ResponseWriter, r *http.Request) error {
	control, now := http.NewResponseController(w), time.Now()
	if r.ContentLength != 0 {
		w.Header().Set("Connection", "close")
		if err := control.SetReadDeadline(now.Add(readTimeout)); err != nil {
			return err
		}
	}
	return control.SetWriteDeadline(now.Add(writeTimeout))
}

const missingPage = `<!doctype html>
<html lang="en"><meta name="viewport" content="width=device-width, initial-scale=1"><title>No such page</title>
<link rel="stylesheet" href="` + Path + `manual.css">
<div class="sheet"><main><h1>The manual has no such page</h1>
<p>Go to the <a href="` + Path + `">index</a>, or <a href="` + Path + `search.html">search</a> the manual.</p></main></div>
`

// serveMissing redirects the other names of a page: its path as messages print it, and its name without the extension.
// A folder without an index of its own leads to the manual's.
func (s *Server) serveMissing(w http.ResponseWriter, r *http.Request) {
	asked := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, Path), "/")
	name := strings.TrimPrefix(asked, "docs/")
	candidates := []string{name, SiteFile(asked), name + ".html", name + "/index.html"}
	for file := range s.files {
		if asked == "docs" || strings.HasPrefix(file, name+"/") {
			candidates = append(candidates, "index.html")
			break
		}
	}
	for _, to := range candidates {
		if s.files[to] != nil {
			http.Redirect(w, r, Path+to, http.StatusFound)
			return
		}
	}
	setSecurityHeaders(w.Header(), "")
	w.Header().Set("Content-Type", contentType(".html"))
	w.WriteHeader(http.StatusNotFound)
	_, _ = fmt.Fprint(w, missingPage)
}

// send writes the response. A write fails only if the client has gone, so errors are dropped.
func (f *file) send(w http.ResponseWriter, r *http.Request) {
	h, gzipped := w.Header(), acceptsGzip(r)
	tag, body := `"`+f.hash+`"`, f.plain
	if gzipped { // each encoding has a tag of its own (RFC 9110, 8.8.3.3)
		tag, body = `"`+f.hash+`-gzip"`, f.gzipped
	}
	h.Set("ETag", tag)
	h.Set("Vary", "Accept-Encoding")
	h.Set("Cache-Control", "no-cache") // the next release has other pages under the same names
	if known := strings.Join(r.Header.Values("If-None-Match"), ","); known == "*" || strings.Contains(known, tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	if gzipped {
		h.Set("Content-Encoding", "gzip")
	}
	if r.Method != http.MethodHead {
		_, _ = w.Write(body)
	}
}

// acceptsGzip reports whether the request lists gzip with a weight above zero (RFC 9110, 12.5.3).
func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(strings.ToLower(strings.Join(r.Header.Values("Accept-Encoding"), ",")), ",") {
		if name, weight, _ := strings.Cut(coding, ";"); strings.TrimSpace(name) == "gzip" {
			q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
			return err != nil || q > 0
		}
	}
	return false
}

// contentType does not ask package mime, whose answers depend on the host.
func contentType(name string) string {
	switch path.Ext(name) {
	case ".html":
		return "text/html; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	case ".webp":
		return "image/webp"
	case ".png":
		return "image/png"
	}
	return "text/plain; charset=utf-8"
}

// setSecurityHeaders sets the console's headers, with a policy that lets no page open a connection: the manual shares
// its origin with the console.
func setSecurityHeaders(h http.Header, name string) {
	allowed := "script-src 'self'; style-src 'self'; img-src 'self'; form-action 'self'; require-trusted-types-for 'script'; trusted-types 'none'"
	switch {
	case name == VerifierFile: // one file, so everything is inline; it shows bundles from other people
		allowed = "script-src 'unsafe-inline' 'wasm-unsafe-eval' blob:; worker-src blob:; style-src 'unsafe-inline'; img-src data: blob:; " +
			"media-src blob:; form-action 'none'"
	case path.Ext(name) == ".svg":
		allowed = "style-src 'unsafe-inline'; form-action 'none'"
	}
	h.Set("Content-Security-Policy", "default-src 'none'; "+allowed+"; base-uri 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Strict-Transport-Security", "max-age=31536000")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}
