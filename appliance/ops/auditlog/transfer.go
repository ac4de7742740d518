package auditlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/cluster/peer"
	"gatehouse/store/state"
)

const (
	// SegmentsPath is where a node serves its sealed segments to the others.
	SegmentsPath = "/segments/"
	// segmentTimeout limits the transfer of one segment, which is about 10 MB.
	segmentTimeout = 2 * time.Minute
	// fetchRetryDelay is the wait after no other node could supply a missing segment.
	fetchRetryDelay = 5 * time.Second
)

// Transfer copies sealed segments between the nodes of a cluster.
type Transfer struct {
	State *state.State
	Peers peer.Members
	Log   *slog.Logger
}

// Fetch downloads the sealed audit log segments that this node lacks from the other nodes. A node that joins
// needs them to complete its logs. Fetch returns when none is missing.
func (t *Transfer) Fetch(ctx context.Context) error {
	if len(t.Peers.Others()) == 0 {
		return nil // no node to ask; opening the audit log reports what is missing
	}
	for {
		missing, err := t.fetchOnce(ctx)
		if err == nil && missing == 0 {
			return nil
		}
		t.Log.Warn("audit log segments are missing here and could not be fetched from another node yet", "missing", missing, "error", err)
		if err := task.Sleep(ctx, fetchRetryDelay); err != nil {
			return err
		}
	}
}

func (t *Transfer) fetchOnce(ctx context.Context) (missing int, err error) {
	logs, err := state.Read(t.State, (*state.View).AllLogs)
	if err != nil {
		return 0, err
	}
	var errs []error
	for _, name := range logs {
		log := t.State.Log(name)
		all, err := log.MissingSegments()
		if errors.Is(err, state.ErrNotFound) {
			continue // the log has no events yet
		}
		if err != nil {
			return missing, err
		}
		if len(all) > 0 {
			t.Log.Info("fetching segments of an audit log from other nodes", "log", name, "missing", len(all))
		}
		for _, segment := range all {
			if err := t.fetchSegment(ctx, name, segment); err != nil {
				missing++
				errs = append(errs, err)
			}
			if err := ctx.Err(); err != nil {
				return missing, err
			}
		}
	}
	return missing, errors.Join(errs...)
}

func (t *Transfer) fetchSegment(ctx context.Context, log string, segment int64) error {
	var tried []error
	for _, node := range t.Peers.Others() {
		err := t.fetchFrom(ctx, node, log, segment)
		if err == nil {
			return nil
		}
		tried = append(tried, fmt.Errorf("node %s: %w", node, err))
	}
	return fmt.Errorf("segment %d of %s: %w", segment, log, errors.Join(tried...))
}

func (t *Transfer) fetchFrom(ctx context.Context, node, log string, segment int64) error {
	ctx, cancel := context.WithTimeout(ctx, segmentTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, SegmentsPath+url.PathEscape(log)+"/"+strconv.FormatInt(segment, 10), nil)
	if err != nil {
		return err
	}
	answer, err := t.Peers.Do(node, r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", answer.StatusCode)
	}
	return t.State.Log(log).ImportSegment(segment, answer.Body)
}

// ServeSegment serves a segment's file to another node.
func (t *Transfer) ServeSegment(w http.ResponseWriter, r *http.Request) {
	segment, err := strconv.ParseInt(r.PathValue("segment"), 10, 64)
	if err != nil || segment < 0 {
		http.Error(w, "invalid segment number", http.StatusBadRequest)
		return
	}
	f, err := t.State.Log(r.PathValue("log")).OpenSegment(segment)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, state.ErrNotFound):
		http.Error(w, "segment not found", http.StatusNotFound)
		return
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer f.Close()
	if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(segmentTimeout)); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = io.Copy(w, f) // the receiver verifies the segment
}
