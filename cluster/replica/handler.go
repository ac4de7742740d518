package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"time"

	"gatehouse/store/blob"
)

// Handler serves the other nodes, which the server must already have authenticated:
//
//	GET, HEAD /blobs/{name}  returns the stored bytes: 200, 404
//	PUT /blobs/{name}        stores a blob; needs Content-Length: 204 once durable
//	POST /blobs/have         takes up to 1,000 names, one per line: 200 and those stored here
//	POST /blobs/discard      takes as many, and removes those that the state does not reference: 204
//
// It is for HTTP/1.1 and sets the connection's deadlines itself. It serves 64 reads and 16 writes at a time;
// a request that waits longer than 2 s gets 503. A full disk is 507.
func (r *Replica) Handler() http.Handler {
	reading, writing := make(chan struct{}, r.limits.readers), make(chan struct{}, r.limits.writers)
	m := http.NewServeMux()
	m.Handle("GET /blobs/{name}", r.limitConcurrency(reading, r.handleGet))
	m.Handle("PUT /blobs/{name}", r.limitConcurrency(writing, r.handlePut))
	m.Handle("POST /blobs/have", r.limitConcurrency(reading, r.handleHave))
	m.Handle("POST /blobs/discard", r.limitConcurrency(writing, r.handleDiscard))
	return m
}

// limitConcurrency returns a handler that runs do under the semaphore turns.
func (r *Replica) limitConcurrency(turns chan struct{}, do func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		wait := time.NewTimer(r.limits.queue)
		defer wait.Stop()
		var err error
		select {
		case turns <- struct{}{}:
			defer func() { <-turns }()
			err = do(w, q)
		case <-wait.C:
			err = errBusy
		case <-q.Context().Done(): // must be an error: an implicit 200 would mean "no blobs here"
			err = q.Context().Err()
		}
		// The server drains the rest of the body before it responds, so limit that. The response has its own
		// deadline.
		http.NewResponseController(w).SetReadDeadline(time.Now().Add(r.limits.idle / 10))
		if err == nil {
			return
		}
		if errors.Is(err, blob.ErrSync) {
			r.stop(err)
		}
		r.setDeadline(w, true)
		http.Error(w, err.Error(), httpStatus(err))
	})
}

func httpStatus(err error) int {
	switch {
	case errors.Is(err, errBusy):
		return http.StatusServiceUnavailable
	case errors.Is(err, blob.ErrNotFound):
		return http.StatusNotFound
	case errors.Is(err, blob.ErrMismatch):
		return http.StatusUnprocessableEntity
	case errors.Is(err, blob.ErrTooLarge):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, blob.ErrEmpty):
		return http.StatusLengthRequired
	case errors.Is(err, blob.ErrCorrupt):
		return http.StatusConflict
	case errors.Is(err, blob.ErrFull):
		return http.StatusInsufficientStorage
	case errors.Is(err, errNames):
		return http.StatusBadRequest
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return http.StatusRequestTimeout
	}
	return http.StatusInternalServerError
}

// setDeadline sets the deadline for the next write or read.
func (r *Replica) setDeadline(w http.ResponseWriter, write bool) error {
	c, at := http.NewResponseController(w), time.Now().Add(r.limits.idle)
	var err error
	if write {
		err = c.SetWriteDeadline(at)
	} else {
		err = c.SetReadDeadline(at)
	}
	if err != nil {
		return fmt.Errorf("cannot set the connection's deadline: %w", err)
	}
	return nil
}

func (r *Replica) handleGet(w http.ResponseWriter, q *http.Request) error {
	f, size, err := r.config.Blobs.OpenRaw(q.PathValue("name"))
	if err != nil {
		return err
	}
	defer f.Close()
	if err := r.setDeadline(w, true); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(size, 10))
	if q.Method == http.MethodHead {
		return nil
	}
	b := make([]byte, chunkSize)
	for { // a short body closes the connection, which the peer detects
		n, err := f.Read(b)
		if n > 0 {
			if err := r.setDeadline(w, true); err != nil {
				return nil
			}
			if _, err := w.Write(b[:n]); err != nil {
				return nil
			}
		}
		if err != nil {
			if err != io.EOF {
				r.config.Log.Warn("a blob could not be read for another node", "blob", q.PathValue("name"), "error", err)
			}
			return nil
		}
	}
}

func (r *Replica) handlePut(w http.ResponseWriter, q *http.Request) error {
	// Allow twice the sender's timeout, for queueing and a slow disk.
	ctx, cancel := context.WithTimeout(q.Context(), 2*(r.limits.send+transferTime(q.ContentLength)))
	defer cancel()
	if err := r.config.Blobs.Import(ctx, q.PathValue("name"), &uploadReader{r, w, q.Body}, q.ContentLength); err != nil {
		return err
	}
	if err := r.setDeadline(w, true); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// uploadReader is a request body with an idle timeout. The server clears the deadline at the end of the body.
type uploadReader struct {
	replica *Replica
	w       http.ResponseWriter
	body    io.Reader
}

func (b *uploadReader) Read(p []byte) (int, error) {
	if err := b.replica.setDeadline(b.w, false); err != nil {
		return 0, err
	}
	return b.body.Read(p)
}

func (r *Replica) handleHave(w http.ResponseWriter, q *http.Request) error {
	if err := r.setDeadline(w, false); err != nil {
		return err
	}
	names, err := readNames(q.Body)
	if err != nil {
		return err
	}
	here := names[:0]
	for _, name := range names {
		_, ok, err := r.config.Blobs.Exists(name)
		if err != nil {
			return err
		}
		if ok {
			here = append(here, name)
		}
	}
	if err := r.setDeadline(w, true); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	io.WriteString(w, formatNames(here)) // fails only if the peer has gone
	return nil
}
