package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os/exec"
	"strings"
	"time"

	"gatehouse/appliance/client"
)

// waitLimit is how long a step waits for background work.
const waitLimit = 5 * time.Minute

// on runs shell commands as root on a server, and returns the output of the last.
func (t *trial) on(s *server, commands ...string) (out string) {
	for _, command := range commands {
		var err error
		if out, err = s.Run(t.ctx, "sh", "-ec", command); err != nil {
			must(fmt.Errorf("%w\n%.2000s", err, out))
		}
	}
	return out
}

// run runs shell commands in the office.
func (t *trial) run(commands ...string) string { return t.on(t.office, commands...) }

// try runs a shell command in the office that may fail.
func (t *trial) try(command string) (string, error) { return t.office.Run(t.ctx, "sh", "-ec", command) }

// exitRefused is the CLI's exit code for a refused input.
const exitRefused = 3

// exitedWith reports whether err says that a program exited with the code.
func exitedWith(err error, code int) bool {
	var exit *exec.ExitError
	return errors.As(err, &exit) && exit.ExitCode() == code
}

// refused requires a command to end with the exit code, and to say text. It returns the command's output.
func (t *trial) refused(code int, text, command string) string {
	out, err := t.try(command)
	require(exitedWith(err, code) && strings.Contains(out+err.Error(), text),
		"%s: want exit code %d and %q, got %v\n%.2000s", command, code, text, err, out)
	return out
}

// query runs a command in the office, and decodes its JSON output.
func query[T any](t *trial, command string) T { return decode[T](t.run(command + " --json")) }

func decode[T any](text string) (v T) {
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		must(fmt.Errorf("%w: %.500s", err, text))
	}
	return v
}

func encode(v any) string {
	b, err := json.Marshal(v)
	must(err)
	return string(b)
}

// await repeats a command on a server until it succeeds and its output is accepted. A nil accept takes any output.
func (t *trial) await(s *server, command string, accept func(out string) bool) string {
	for end := time.Now().Add(waitLimit); ; time.Sleep(time.Second) {
		out, err := s.Run(t.ctx, "sh", "-ec", command)
		if err == nil && (accept == nil || accept(out)) {
			return out
		}
		require(t.ctx.Err() == nil && time.Now().Before(end), "waited in vain for %s on %s: %v\n%.3000s", command, s.name, err, out)
	}
}

// until waits until a condition holds.
func (t *trial) until(what string, holds func() bool) {
	for end := time.Now().Add(waitLimit); !holds(); time.Sleep(time.Second) {
		require(t.ctx.Err() == nil && time.Now().Before(end), "waited in vain until %s", what)
	}
}

// awaitJSON repeats a command in the office until its JSON output is accepted.
func awaitJSON[T any](t *trial, command string, accept func(T) bool) T {
	return decode[T](t.await(t.office, command+" --json", func(out string) bool { return accept(decode[T](out)) }))
}

// write writes a file in the office.
func (t *trial) write(name, text string) { t.office.put(name, []byte(text)) }

// read reads a file in the office.
func (t *trial) read(name string) []byte { return t.office.read("root/" + name) }

// key returns the API key in a profile in the office.
func (t *trial) key(profile string) string {
	return decode[struct{ Key string }](string(t.read(profile))).Key
}

// client returns an API client of the servers' nodes, for what the command line cannot do.
func (t *trial) client(key string, servers ...*server) *client.Client {
	var ca []byte
	var urls []string
	for _, s := range servers {
		ca, urls = append(ca, s.certificate()...), append(urls, s.url())
	}
	c, err := client.New(client.Config{Server: strings.Join(urls, ","), CA: ca, Key: key, Dial: t.bed.Dial})
	must(err)
	return c
}

// request sends a request to a node from outside, as a browser or an app does, and requires it to succeed.
func (t *trial) request(s *server, method, path string, header http.Header, body io.Reader) string {
	return t.browser(s.certificate()).send(method, s.url()+path, header, body).succeeded()
}

// browser keeps cookies and follows redirects. Each request has a new connection, which a load balancer may give to
// another node.
type browser struct {
	ctx    context.Context
	client http.Client
}

// browser returns a browser outside the servers, which trusts only the certificates in ca. It lasts for one step.
func (t *trial) browser(ca []byte) *browser {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	jar, err := cookiejar.New(nil)
	must(err)
	transport := &http.Transport{DialContext: t.dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots}}
	return &browser{t.ctx, http.Client{Transport: transport, Jar: jar, Timeout: waitLimit}}
}

// response is what a browser has received, after any redirects.
type response struct {
	url    *url.URL
	status int
	body   string
}

func (b *browser) send(method, address string, header http.Header, body io.Reader) response {
	r, err := http.NewRequestWithContext(b.ctx, method, address, body)
	must(err)
	maps.Copy(r.Header, header)
	got, err := b.client.Do(r)
	must(err)
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	must(err)
	return response{got.Request.URL, got.StatusCode, string(text)}
}

func (b *browser) get(address string) response { return b.send("GET", address, nil, nil) }

func (b *browser) post(address string, form url.Values) response {
	return b.send("POST", address, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, strings.NewReader(form.Encode()))
}

// succeeded requires that the request has succeeded, and returns the body.
func (r response) succeeded() string {
	require(r.status/100 == 2, "%s: status %d: %.2000s", r.url, r.status, r.body)
	return r.body
}

// want requires the status, and a text in the body.
func (r response) want(status int, text string) {
	require(r.status == status && strings.Contains(r.body, text), "%s: want status %d and %q, got %d: %.3000s", r.url, status, text, r.status, r.body)
}
