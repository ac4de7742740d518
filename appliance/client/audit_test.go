package client_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/store/audit"
)

func TestExportAudit(t *testing.T) {
	content := bytes.Repeat([]byte("bundle "), 50_000)
	length := strconv.Itoa(len(content))
	n := start(t, says(http.StatusOK, "application/x-tar", string(content), "Content-Length", length))
	from, nonce := int64(17), "the auditor's"
	var got bytes.Buffer
	var done, total int64
	err := n.client(t).ExportAudit(t.Context(), api.AuditRange{From: &from, Nonce: &nonce}, api.PurposeAudit, &got, func(now, of int64) {
		if now < done {
			t.Errorf("%d after %d", now, done)
		}
		done, total = now, of
	})
	if err != nil || !bytes.Equal(got.Bytes(), content) || done != int64(len(content)) || total != done {
		t.Errorf("%d bytes, told of %d of %d: %v", got.Len(), done, total, err)
	}
	c := n.received()[0]
	assert.Equal(t, "audit", c.header.Get("Purpose"), "Purpose")
	assert.Equal(t, `{"from":17,"nonce":"the auditor's"}`, string(c.body), "body")
	assert.Empty(t, c.header.Get("Idempotency-Key"), "Idempotency-Key")
	full := errors.New("no room")
	if err := n.client(t).ExportAudit(t.Context(), api.AuditRange{}, "", refusing{full}, nil); !errors.Is(err, full) {
		t.Errorf("where it cannot be written: %v", err)
	}
}

type refusing struct{ why error }

func (r refusing) Write([]byte) (int, error) { return 0, r.why }

// A truncated export is an error and is not retried, since the node has audited it.
func TestExportIsCutOff(t *testing.T) {
	for name, answer := range map[string]answer{
		"the node stops": func(w http.ResponseWriter) {
			w.Header().Set("Content-Length", "70000")
			w.WriteHeader(http.StatusOK)
			io.WriteString(w, "bundle")
			panic(http.ErrAbortHandler)
		},
		"without a length": func(w http.ResponseWriter) {
			w.WriteHeader(http.StatusOK)
			io.WriteString(w, "bundle")
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		},
	} {
		n := start(t, answer)
		var got bytes.Buffer
		if err := n.client(t).ExportAudit(t.Context(), api.AuditRange{}, "", &got, nil); !errors.Is(err, client.ErrUnreachable) {
			t.Errorf("%s: %d bytes, %v", name, got.Len(), err)
		}
		if len(n.received()) != 1 {
			t.Errorf("%s: asked %d times", name, len(n.received()))
		}
	}
	n := start(t, problem(http.StatusConflict))
	var p *client.Problem
	err := n.client(t).ExportAudit(t.Context(), api.AuditRange{}, "", io.Discard, nil)
	require.ErrorAs(t, err, &p)
	assert.Equal(t, 409, p.Status, "Status")
	assert.Len(t, n.received(), 1, "received")
}

func TestCutOffAnswerDoesNotBlameTheAddress(t *testing.T) {
	n := start(t, func(w http.ResponseWriter) {
		w.WriteHeader(http.StatusOK)
		w.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	})
	err := n.client(t).ExportAudit(t.Context(), api.AuditRange{}, "", io.Discard, nil)
	assert.ErrorContains(t, err, "was cut off", "the error")
	assert.NotContains(t, err.Error(), "address", "the error")
}

// The longest checkpoint that a node makes is read.
func TestLongestCheckpoint(t *testing.T) {
	for size, fails := range map[int]error{audit.MaxCheckpoint: nil, audit.MaxCheckpoint + 1: client.ErrAnswer} {
		c := start(t, says(http.StatusOK, "text/plain", string(make([]byte, size)))).client(t)
		if b, err := c.Checkpoint(t.Context(), ""); !errors.Is(err, fails) || err == nil && len(b) != size {
			t.Errorf("of %d bytes: %d, %v", size, len(b), err)
		}
	}
}
