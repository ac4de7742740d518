package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
)

// Errors of this package, besides *Problem. Each is wrapped with the cause and
// the next step.
var (
	ErrConfig      = errors.New("invalid client configuration")
	ErrUnreachable = errors.New("the node cannot be reached")
	ErrUntrusted   = errors.New("the node's certificate is not trusted")
	ErrAnswer      = errors.New("the node's answer cannot be read")
	ErrPicture     = errors.New("not a supported picture")
	ErrName        = errors.New("not an identifier")
)

// Problem is an error response from the node (RFC 9457).
type Problem struct {
	Status      int
	Type, Title string // Type is stable, for programs
	Detail      string
	Field       string // request field at fault, if any
	Limit       string // limit that was exceeded, if any
	Next        string // what to do
	RequestID   string // appears in the audit log
	RetryAfter  time.Duration
	// Proposal is the id of what awaits a second person, and Secret is the key or link that works once that is approved.
	Proposal, Secret string
	Mistakes         []api.Mistake // errors in the submitted document
}

func (p *Problem) Error() string {
	s := p.Detail
	if p.Limit != "" {
		s += " (limit: " + p.Limit + ")"
	}
	if p.Next != "" {
		s += "; " + p.Next
	}
	if p.RequestID != "" {
		s += " (" + p.RequestID + ")"
	}
	return s
}

// explainTransportError converts a transport error to ErrUntrusted or ErrUnreachable, with advice.
func (c *Client) explainTransportError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if where := (*url.Error)(nil); errors.As(err, &where) {
		err = where.Err // drop the URL
	}
	var (
		untrusted *tls.CertificateVerificationError
		unknown   x509.UnknownAuthorityError
		alert     tls.AlertError
		plain     tls.RecordHeaderError
	)
	switch {
	case errors.As(err, &untrusted), errors.As(err, &unknown):
		return fmt.Errorf("%w: %s: %w; check the address, and that the CA file comes from this node; 'gatehouse profile update --ca FILE' stores another",
			ErrUntrusted, c.Host(), err)
	case errors.As(err, &plain), errors.As(err, &alert):
		return fmt.Errorf("%w: %s: %w; check that the address belongs to a gatehouse node, which requires TLS 1.3", ErrUnreachable, c.Host(), err)
	}
	return fmt.Errorf("%w: %s: %w; check the address, and that the node is running", ErrUnreachable, c.Host(), err)
}

// rewordedError is an error with a better text. It keeps its type, on which callers base their retries.
type rewordedError struct {
	cause error
	text  string
}

func (e *rewordedError) Error() string { return e.text }
func (e *rewordedError) Unwrap() error { return e.cause }

// explainCutOff explains an error in the middle of an answer. A node that fails then can only break the connection, so the address
// is not to blame.
func (c *Client) explainCutOff(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	const advice = "try again; if it repeats, the log of that node says what it could not send"
	return &rewordedError{c.explainTransportError(ctx, err), fmt.Sprintf("the answer of %s was cut off: %v; %s", c.Host(), err, advice)}
}

// explainFailover rewords the error of a server that gave no answer, if others were tried too. A node's answer says
// more than a refused connection, so it comes first.
func explainFailover(last error, failed map[string]error) error {
	if len(failed) < 2 || !errors.Is(last, ErrUnreachable) {
		return last
	}
	var answer string
	var silent []string
	for _, host := range slices.Sorted(maps.Keys(failed)) {
		if p := (*Problem)(nil); errors.As(failed[host], &p) {
			answer = host + " answered: " + p.Error()
		} else {
			silent = append(silent, host)
		}
	}
	hosts := strings.Join(silent, ", ")
	if answer == "" {
		return &rewordedError{last, fmt.Sprintf("no answer from %s: %v", hosts, last)}
	}
	return &rewordedError{last, fmt.Sprintf("%s; %s cannot be reached", answer, hosts)}
}

// Awaiting returns the problem in err if the act was only proposed, and takes effect with a second person's approval. Otherwise
// it returns nil.
func Awaiting(err error) *Problem {
	var p *Problem
	if errors.As(err, &p) && p.Proposal != "" {
		return p
	}
	return nil
}
