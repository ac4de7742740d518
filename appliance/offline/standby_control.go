package offline

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/datadir"
)

// A standby takes commands on a Unix socket in its directory, and not from the network: whoever promotes it
// needs a login on its server as well as two credentials.
const (
	controlSocket = "standby.sock"
	// maxControlRequest is many times the size of an approval.
	maxControlRequest = 4 << 10
)

// ErrStandbyStopped is returned if no standby runs in a directory.
var ErrStandbyStopped = errors.New("no standby is running")

// withSocketPath calls use with a path to the socket that fits the limit of 108 bytes, however long dir is.
func withSocketPath[T any](dir string, use func(path string) (T, error)) (zero T, _ error) {
	d, err := os.Open(dir)
	if err != nil {
		return zero, err
	}
	defer d.Close()
	return use(fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), controlSocket))
}

type approveRequest struct {
	Key     string `json:"key"`
	OldSite string `json:"old_site"`
}

type controlServer struct {
	http.Server
	socket string
}

func (s *Standby) serveControl(ctx context.Context) (*controlServer, error) {
	c := &controlServer{socket: filepath.Join(s.Data, controlSocket)}
	if err := removeIfExists(c.socket); err != nil {
		return nil, err
	}
	l, err := withSocketPath(s.Data, func(path string) (*net.UnixListener, error) { return net.ListenUnix("unix", &net.UnixAddr{Name: path}) })
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s: %w", c.socket, err)
	}
	l.SetUnlinkOnClose(false) // its path is no longer valid
	if err := os.Chmod(c.socket, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	mux := http.NewServeMux()
	mux.Handle("POST /status", controlHandler(func(context.Context, struct{}) (*StandbyStatus, error) { return s.Status() }))
	mux.Handle("POST /promote", controlHandler(s.Promote))
	mux.Handle("POST /approve", controlHandler(func(_ context.Context, r approveRequest) (*StandbyStatus, error) {
		if err := s.Approve(r.Key, r.OldSite); err != nil {
			return nil, err
		}
		return s.Status()
	}))
	c.Handler, c.ReadHeaderTimeout, c.BaseContext = mux, 10*time.Second, func(net.Listener) context.Context { return ctx }
	go func() { _ = c.Serve(l) }() // it ends with stop
	return c, nil
}

// stop waits for a promotion in progress and its response. A stale socket does no harm.
func (c *controlServer) stop() {
	_ = c.Shutdown(context.Background())
	_ = os.Remove(c.socket)
}

func controlHandler[In, Out any](do func(context.Context, In) (*Out, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in In
		var out *Out
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxControlRequest))
		if err == nil {
			err = json.Unmarshal(b, &in)
		}
		if err == nil {
			out, err = do(r.Context(), in)
		}
		switch {
		case errors.Is(err, ErrNotApproved):
			http.Error(w, err.Error(), http.StatusForbidden)
		case err != nil:
			http.Error(w, err.Error(), http.StatusConflict)
		default:
			_ = json.NewEncoder(w).Encode(out) // the client reports a broken connection
		}
	}
}

// StandbyControl sends commands to the standby that runs in a directory.
type StandbyControl struct{ Data string }

// Status calls Standby.Status. Error: ErrStandbyStopped.
func (c StandbyControl) Status(ctx context.Context) (*StandbyStatus, error) {
	return callStandby[StandbyStatus](ctx, c.Data, "status", struct{}{})
}

// Approve calls Standby.Approve, and returns the new status. Errors: ErrStandbyStopped, ErrNotApproved.
func (c StandbyControl) Approve(ctx context.Context, key, oldSite string) (*StandbyStatus, error) {
	return callStandby[StandbyStatus](ctx, c.Data, "approve", approveRequest{key, oldSite})
}

// Promote calls Standby.Promote. Errors: ErrStandbyStopped, ErrNotApproved.
func (c StandbyControl) Promote(ctx context.Context, opts PromoteOptions) (*PromotionResult, error) {
	return callStandby[PromotionResult](ctx, c.Data, "promote", opts)
}

// controlError is an error that the standby has sent.
type controlError struct {
	text   string
	denied bool
}

func (e *controlError) Error() string        { return e.text }
func (e *controlError) Is(target error) bool { return e.denied && target == ErrNotApproved }

func callStandby[Out any](ctx context.Context, dir, command string, in any) (*Out, error) {
	conn, err := withSocketPath(dir, func(path string) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "unix", path) })
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("this user may not open %s: run the command as the standby's user, or as root", dir)
	case errors.Is(err, fs.ErrNotExist) && !datadir.IsStandby(dir):
		if f, _ := ReadFence(dir); f != nil {
			return nil, fmt.Errorf("%w in %s: its node was stopped for good when the standby %s was promoted, at %s; "+
				"'gatehouse standby lost' lists its lost work", ErrStandbyStopped, dir, f.Standby, f.At.Format(time.RFC3339))
		}
		return nil, fmt.Errorf("%w in %s, which is not a standby's directory: check --data", ErrStandbyStopped, dir)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, unix.ECONNREFUSED):
		return nil, fmt.Errorf("%w in %s: start it with 'gatehouse standby'", ErrStandbyStopped, dir)
	case err != nil:
		return nil, err
	}
	defer conn.Close()
	body, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://standby/"+command, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	only := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
	answer, err := only.RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("the standby did not answer (%w): see its log and 'gatehouse standby status'", err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(answer.Body)
		return nil, &controlError{string(bytes.TrimSpace(text)), answer.StatusCode == http.StatusForbidden}
	}
	out := new(Out)
	return out, json.NewDecoder(answer.Body).Decode(out)
}
