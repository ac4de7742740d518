package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

// ErrSignedOut means that there is no credential to call a node with.
var ErrSignedOut = errors.New("not signed in")

// NodeProblem is a node's error as JSON: a problem plus the remaining RFC 9457 fields.
type NodeProblem struct {
	Type string `json:"type,omitempty"`
	Problem
	Status    int    `json:"status,omitempty"`
	Field     string `json:"field,omitempty"`
	Limit     string `json:"limit,omitempty"`
	Next      string `json:"next,omitempty"`
	RequestID string `json:"request_id,omitempty"`
}

// IsNodeError reports whether err came from calling a node.
func IsNodeError(err error) bool {
	var p *client.Problem
	return errors.As(err, &p) || errors.Is(err, ErrSignedOut) || errors.Is(err, client.ErrUnreachable) || errors.Is(err, client.ErrName)
}

// FailOnline is like Fail, for errors from calling a node.
func (c *Call) FailOnline(err error) int {
	p := DescribeOnline(err)
	c.printError(OneLine(ErrorText(err)), p)
	if p.Secret != "" && !c.JSON && !c.JSONL {
		fmt.Fprintf(c.Out, "This is shown only once, and works after the approval:\n\n  %s\n", OneLine(p.Secret))
	}
	return p.Exit
}

// problemUnauthorized is the problem type for a missing or invalid credential.
const problemUnauthorized = "urn:gatehouse:problem:unauthorized"

// credentialAdvice replaces the node's advice for problemUnauthorized, which is worded for API clients.
const credentialAdvice = "choose a credential with --profile or --key-file"

// DescribeOnline converts an error from calling a node to a NodeProblem.
func DescribeOnline(err error) NodeProblem {
	p := NodeProblem{Problem: ErrorProblem(err)}
	var from *client.Problem
	switch {
	case errors.As(err, &from):
		p.Type, p.Title, p.Detail = from.Type, OneLine(from.Title), OneLine(from.Detail)
		p.Status, p.Field, p.Limit, p.Next, p.RequestID = from.Status, from.Field, from.Limit, from.Next, from.RequestID
		p.Exit = ExitCodeForStatus(from.Status)
		if advice := ownAdvice(from); advice != "" {
			p.Next = advice
		}
	case errors.Is(err, ErrSignedOut):
		p.Title, p.Exit = "not signed in", ExitDenied
	case errors.Is(err, client.ErrName):
		p.Title, p.Exit = "input refused", ExitRefused
	default:
		p.Title, p.Exit = "cannot reach the node", ExitUnavailable
	}
	return p
}

// ExitCodeForStatus maps an HTTP error status to an exit code.
func ExitCodeForStatus(status int) int {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return ExitDenied
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return ExitUnavailable
	case http.StatusRequestTimeout:
		return ExitFailure
	}
	if 400 <= status && status < 500 {
		return ExitRefused
	}
	return ExitFailure
}

// CallAndPrint creates an API client, calls do with it, and prints the result.
func CallAndPrint[T any](c *Call, do func(*client.Client) (*T, error), human func(*T) string) error {
	node, err := c.Node.Client()
	if err != nil {
		return err
	}
	v, err := do(node)
	return Finish(c, v, err, human)
}

// SaveAndPrint is CallAndPrint for a download, which do writes to w. Only the user can read the file, and it
// appears completely or not at all.
func SaveAndPrint[T any](c *Call, path string, force bool, do func(n *client.Client, w io.Writer) (*T, error), human func(*T) string) error {
	file, err := NewPrivateFile(path, force)
	if err != nil {
		return err
	}
	defer file.Discard()
	return CallAndPrint(c, func(n *client.Client) (*T, error) {
		v, err := do(n, file.Temp)
		if err != nil {
			return nil, err
		}
		return v, file.Commit(nil)
	}, human)
}

// Online makes a command of a function that calls the node, and of one that describes its answer. A command that
// first checks flags or reads files ends in CallAndPrint instead, so that those errors need no profile.
func Online[T any](run func(context.Context, *Call, *client.Client, []string) (*T, error), human func(*T) string) RunFunc {
	return func(ctx context.Context, c *Call, args []string) error {
		return CallAndPrint(c, func(n *client.Client) (*T, error) { return run(ctx, c, n, args) }, human)
	}
}

// Method is Online for a method of the client that takes no arguments.
func Method[T any](method func(*client.Client, context.Context) (*T, error), human func(*T) string) RunFunc {
	return Online(func(ctx context.Context, _ *Call, n *client.Client, _ []string) (*T, error) { return method(n, ctx) }, human)
}

// MethodOnArg is Online for a method that takes the command's only argument.
func MethodOnArg[T any](method func(*client.Client, context.Context, string) (*T, error), human func(*T) string) RunFunc {
	return Online(func(ctx context.Context, _ *Call, n *client.Client, args []string) (*T, error) {
		return method(n, ctx, args[0])
	}, human)
}

// MethodForPurpose is MethodOnArg for a command with Purpose.
func MethodForPurpose[T any](method func(*client.Client, context.Context, string, api.Purpose) (*T, error), human func(*T) string) RunFunc {
	return Online(func(ctx context.Context, c *Call, n *client.Client, args []string) (*T, error) {
		return method(n, ctx, args[0], c.Purpose)
	}, human)
}

// ErrStoppedWaiting means that Wait was interrupted between two requests. The node's work goes on.
var ErrStoppedWaiting = errors.New("stopped waiting")

// Wait shows the answer of start to pending, which reports the progress. For as long as pending asks for it,
// Wait pauses and does the same with an answer of poll. It returns the last answer.
func Wait[T any](ctx context.Context, start, poll func(context.Context) (*T, error), pending func(*T) (pause time.Duration, again bool)) (*T, error) {
	for fetch := start; ; fetch = poll {
		v, err := fetch(ctx)
		if err != nil {
			return nil, err
		}
		pause, again := pending(v)
		if !again {
			return v, nil
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ErrStoppedWaiting, ctx.Err())
		case <-time.After(pause):
		}
	}
}

// MaxWait is the API's limit on --wait.
const MaxWait = 30 * time.Second

// ProgressInterval is how often progress is polled. The nodes check each other once a second.
const ProgressInterval = time.Second
