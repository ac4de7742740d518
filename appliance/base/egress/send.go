package egress

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"

	"gatehouse/store/textfile"
)

// maxHeaders limits a response's headers.
const maxHeaders = 16 << 10

// ErrAuthority means that a file contains no CA certificate.
var ErrAuthority = errors.New("no certificate")

// Failure describes a failed attempt: a code for logs, and the underlying error.
type Failure struct {
	Code   string
	Status int // HTTP status; 0 if there was no response
	Err    error
	// RetryAfter is how long the response asks the sender to wait, or 0.
	RetryAfter time.Duration

	timeout time.Duration
	peer    string
}

func (f *Failure) Error() string { return f.Text() }
func (f *Failure) Unwrap() error { return f.Err }

// Failure codes.
const (
	NotAllowed    = "not_allowed"
	NameUnknown   = "name_unknown"
	Certificate   = "certificate"
	TimedOut      = "timeout"
	NotConnected  = "connection"
	Redirected    = "redirect"
	RefusedStatus = "status"
)

// Text explains the failure and its remedy in plain words.
func (f *Failure) Text() string {
	peer := cmp.Or(f.peer, "receiver")
	switch f.Code {
	case NotAllowed:
		return fmt.Sprintf("%v: the operator of the node can allow its network with 'gatehouse run --webhook-allow'", f.Err)
	case NameUnknown:
		return fmt.Sprintf("the node cannot look up the host's name: %v", f.Err)
	case Certificate:
		return fmt.Sprintf("the node does not trust the %s's certificate: %v; if the bank's own authority issued it, the operator can add "+
			"that with 'gatehouse run --webhook-ca'", peer, f.Err)
	case TimedOut:
		return fmt.Sprintf("the %s did not answer within %v", peer, f.timeout)
	case Redirected:
		return fmt.Sprintf("the %s answered %d, a redirect, which is not followed: set the URL to the final address", peer, f.Status)
	case RefusedStatus:
		return fmt.Sprintf("the %s answered %d; only 200 to 299 count as received", peer, f.Status)
	}
	return fmt.Sprintf("the connection failed: %v", f.Err)
}

// Sender sends signed messages, to allowed addresses only.
type Sender struct {
	Allow     Networks // if it is empty, Dialer has the default
	Authority string   // CA file; if empty, only the host's CAs are trusted
	Dialer    Dialer
}

// Message is a JSON request that is signed as in Standard Webhooks.
type Message struct {
	URL, ID string
	Peer    string // what errors call the other side; empty means "receiver"
	At      time.Time
	Secrets []string
	Body    []byte
	// Timeout bounds the whole attempt, from the DNS lookup to the end of the response.
	Timeout time.Duration
}

// newClient returns an HTTP client for one request. Connections are not reused, so a receiver that has moved is
// found immediately, and every connection is checked against the allowed networks.
func (s Sender) newClient() (*http.Client, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		return nil, err
	}
	if s.Authority != "" {
		if err := addCAFile(roots, s.Authority); err != nil {
			return nil, err
		}
	}
	return &http.Client{
		Transport: &http.Transport{ // no Proxy: it would hide the destination from the check
			DialContext:            s.Allow.Restrict(s.Dialer),
			TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
			DisableKeepAlives:      true,
			DisableCompression:     true,
			MaxResponseHeaderBytes: maxHeaders,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// CheckAuthority checks that a file contains CA certificates. It returns ErrAuthority or the read error.
func CheckAuthority(file string) error { return addCAFile(x509.NewCertPool(), file) }

func addCAFile(to *x509.CertPool, file string) error {
	b, err := textfile.ReadFile(file)
	if err == nil && !to.AppendCertsFromPEM(b) {
		err = fmt.Errorf("%w in PEM form: %s", ErrAuthority, file)
	}
	return err
}

// Post sends a message and passes the body of a 2xx response to read, which must limit what it reads. The error
// is a *Failure, unless this node's CA files cannot be read or a secret is damaged.
func (s Sender) Post(ctx context.Context, m Message, read func(io.Reader) error) (status int, err error) {
	defer func() {
		if f := (*Failure)(nil); errors.As(err, &f) {
			f.peer = m.Peer
		}
	}()
	c, err := s.newClient()
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, m.URL, bytes.NewReader(m.Body))
	if err != nil {
		return 0, &Failure{Code: NotConnected, Err: err}
	}
	if err := sign(r.Header, m.Secrets, m.ID, m.At, m.Body); err != nil {
		return 0, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "gatehouse")
	answer, err := c.Do(r)
	if err != nil {
		return 0, classifyFailure(err, m.Timeout)
	}
	defer answer.Body.Close()
	switch status = answer.StatusCode; {
	case status >= 300 && status < 400:
		return status, &Failure{Code: Redirected, Status: status}
	case status < 200 || status >= 300:
		return status, &Failure{Code: RefusedStatus, Status: status, RetryAfter: retryAfter(answer.Header, m.At)}
	}
	if err := read(answer.Body); err != nil {
		return status, classifyFailure(err, m.Timeout)
	}
	return status, nil
}

// retryAfter reads Retry-After, in seconds or as a date (RFC 9110, 10.2.3). A date counts from the response's own Date, if it has
// one, because the other side's clock may be wrong.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(seconds) * time.Second
	}

	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if theirs, err := http.ParseTime(h.Get("Date")); err == nil {
		now = theirs
	}
	return max(at.Sub(now), 0)
}

// classifyFailure returns the Failure for a request that got no complete response.
func classifyFailure(err error, timeout time.Duration) *Failure {
	var request *url.Error // unwrap it: its text repeats the URL, which may contain a token
	if errors.As(err, &request) {
		err = request.Err
	}
	f := &Failure{Code: NotConnected, Err: err, timeout: timeout}
	var untrusted *tls.CertificateVerificationError
	var name *net.DNSError
	var op *net.OpError
	switch {
	case errors.Is(err, ErrForbidden):
		f.Code = NotAllowed
		if errors.As(err, &op) {
			f.Err = op.Err
		}
	case errors.As(err, &untrusted):
		f.Code, f.Err = Certificate, untrusted.Err
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		f.Code = TimedOut
	case errors.As(err, &name):
		f.Code, f.Err = NameUnknown, name
	case errors.As(err, &op):
		f.Err = op
	}
	return f
}
