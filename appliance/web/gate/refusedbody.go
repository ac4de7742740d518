package gate

import (
	"io"
	"net/http"
	"time"

	"gatehouse/appliance/web/rest"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

const (
	// maxAnonymousDrain is how much of a refused body is read from an unauthenticated client. It is twice the two
	// pictures of a verification as phones save them (12 megapixels, about 4 MB each).
	maxAnonymousDrain = 16 << 20
	// maxDrain is the same for a known client. It covers a recording that is well above its limit.
	maxDrain = 2 * state.MaxRecordingBytes
	// drainPause is the silence that shows that a client has read its refusal, and has stopped sending.
	drainPause = 2 * time.Second
	// smallBody is the most that net/http itself discards in order to keep an HTTP/1 connection.
	smallBody = 256 << 10
)

// refusedBody is a request's body that can be disposed of without losing the refusal. If a node simply stopped reading, the connection or
// the stream would be reset during the upload, and most clients would report that in place of the response.
type refusedBody struct {
	io.ReadCloser
	w        http.ResponseWriter
	isHTTP1  bool
	declared int64 // -1 if unknown
	isOver   bool  // it has ended or failed
	drained  int64
}

// watchBody returns a copy of a request whose body is the refusedBody.
func watchBody(w http.ResponseWriter, r *http.Request) (*http.Request, *refusedBody) {
	b := &refusedBody{
		ReadCloser: r.Body,
		w:          w,
		isHTTP1:    r.ProtoMajor < 2,
		declared:   r.ContentLength,
		isOver:     r.ContentLength == 0,
	}
	if !b.isOver {
		r = r.WithContext(r.Context()) // net/http looks at the original's body
		r.Body = b
	}
	return r, b
}

func (b *refusedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.isOver = b.isOver || err != nil
	return n, err
}

// needsDrain reports whether a client may still be sending more than net/http copes with.
func (b *refusedBody) needsDrain() bool {
	isSmall := b.declared >= 0 && b.declared < smallBody
	return !b.isOver && (!b.isHTTP1 || !isSmall)
}

// announce must precede the header of a refusal. It keeps the rest of the body from being taken for another request.
func (b *refusedBody) announce() {
	if b.isHTTP1 && b.needsDrain() {
		b.w.Header().Set("Connection", "close")
	}
}

// drainBefore reads a body of ordinary size before the refusal is sent over HTTP/2. Go's client would otherwise stop sending, and
// wait for the end of the stream.
func (b *refusedBody) drainBefore(isKnown bool) {
	if b.isHTTP1 || b.drained > 0 {
		return
	}
	most, pause := int64(maxAnonymousDrain), bodyTimeout
	if isKnown {
		most = 3*int64(picture.DefaultLimits().Bytes) + rest.FormOverhead
	}
	if b.declared > most {
		most = 1 // the first read may send 100 Continue, which must not follow the refusal
		pause = drainPause
	}
	b.discard(most, pause, bodyTimeout)
}

// drain sends the refusal that was written, and reads on while the client sends. So a client that listens can stop at once, and one
// that first sends everything finds the refusal afterwards.
func (b *refusedBody) drain(isKnown bool) {
	if b.drainBefore(isKnown); !b.needsDrain() || http.NewResponseController(b.w).Flush() != nil {
		return
	}
	if isKnown {
		b.discard(maxDrain, drainPause, bodyTimeout)
	} else {
		b.discard(maxAnonymousDrain, drainPause, anonymousTimeout)
	}
}

// discard reads until most bytes are drained, the client has paused, or the time is over.
func (b *refusedBody) discard(most int64, pause, within time.Duration) {
	if b.isOver {
		return
	}
	control, end := http.NewResponseController(b.w), time.Now().Add(within)
	if control.SetWriteDeadline(end.Add(rest.MaxWait)) != nil {
		return
	}
	for buffer := make([]byte, 32<<10); !b.isOver && b.drained < most; {
		left := time.Until(end)
		if left <= 0 || control.SetReadDeadline(time.Now().Add(min(pause, left))) != nil {
			return
		}
		n, _ := b.Read(buffer[:min(int64(len(buffer)), most-b.drained)]) // an error sets isOver
		b.drained += int64(n)
	}
}
