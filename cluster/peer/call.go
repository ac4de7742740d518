package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// Sender sends requests to other nodes on one channel. The URL has only a path and a query.
type Sender interface {
	Do(node string, r *http.Request) (*http.Response, error)
}

// Members is a Sender that knows the other members of the cluster.
type Members interface {
	Sender
	Others() []string
}

// On returns the port's Sender for a channel.
func (p *Port) On(channel Channel) Sender { return portSender{p, channel} }

type portSender struct {
	port    *Port
	channel Channel
}

func (s portSender) Do(node string, r *http.Request) (*http.Response, error) {
	return s.port.Do(s.channel, node, r)
}

// Request is a message to a node, small enough to be held in memory with its response.
type Request struct {
	Method, Path string
	Body         []byte
	Limit        int64 // the most bytes that the response may have
}

// StatusError reports that a node has responded with another status than 200.
type StatusError struct {
	Code int
	Body []byte
}

func (e *StatusError) Error() string { return fmt.Sprintf("status %d: %.200s", e.Code, e.Body) }

// Call sends a request to a node and returns the body and the header of its response. Errors: *DialError, *StatusError.
func Call(ctx context.Context, s Sender, node string, q Request) ([]byte, http.Header, error) {
	r, err := http.NewRequestWithContext(ctx, q.Method, q.Path, bytes.NewReader(q.Body))
	if err != nil {
		return nil, nil, err
	}
	response, err := s.Do(node, r)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	b, err := io.ReadAll(io.LimitReader(response.Body, q.Limit+1))
	switch {
	case err != nil:
		return nil, nil, err
	case response.StatusCode != http.StatusOK:
		return nil, nil, &StatusError{response.StatusCode, b}
	case int64(len(b)) > q.Limit:
		return nil, nil, fmt.Errorf("the response is larger than %d bytes", q.Limit)
	}
	return b, response.Header, nil
}

// CallJSON is like Call, for a response in JSON.
func CallJSON[T any](ctx context.Context, s Sender, node string, q Request) (answer T, err error) {
	b, _, err := Call(ctx, s, node, q)
	if err == nil {
		err = json.Unmarshal(b, &answer)
	}
	return answer, err
}
