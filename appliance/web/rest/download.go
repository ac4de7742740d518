package rest

import (
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"gatehouse/appliance/base/access"
)

// byteRange is what a Range header asks for. A negative first counts from the end, and a negative last means the end.
type byteRange struct{ first, last int64 }

// parseRange returns the one range of a header. Any other header is ignored, as RFC 9110 allows.
func parseRange(header string) (r byteRange, ok bool) {
	text, isBytes := strings.CutPrefix(header, "bytes=")
	from, to, hasDash := strings.Cut(text, "-")
	first, err1 := strconv.ParseUint(from, 10, 63)
	last, err2 := strconv.ParseUint(to, 10, 63)
	switch {
	case !isBytes || !hasDash:
	case from == "" && err2 == nil && last > 0:
		return byteRange{-int64(last), -1}, true
	case err1 == nil && to == "":
		return byteRange{int64(first), -1}, true
	case err1 == nil && err2 == nil && first <= last:
		return byteRange{int64(first), int64(last)}, true
	}
	return byteRange{0, -1}, false
}

// within returns the range's first and last byte in a file.
func (r byteRange) within(size int64) (first, last int64) {
	first, last = r.first, size-1
	if first < 0 {
		first = max(0, size+first)
	}
	if r.last >= 0 {
		last = min(last, r.last)
	}
	return first, last
}

// SendAttachment responds with an attachment, or a range of it, as a download. Only a recording has a type that a browser shows.
func (s *Server) SendAttachment(w http.ResponseWriter, r *http.Request, c access.Caller, session, attachment string) error {
	wanted, isPartial := parseRange(r.Header.Get("Range"))
	a, file, err := s.Subjects.OpenAttachment(r.Context(), c, session, attachment, max(0, wanted.first))
	if err != nil {
		return err
	}
	defer file.Close()
	first, last := wanted.within(file.Size())
	if first > last {
		w.Header().Set("Content-Range", fmt.Sprintf("bytes */%d", file.Size()))
		w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
		return nil
	}
	if _, err := file.Seek(first, io.SeekStart); err != nil {
		return err
	}

	h, status := w.Header(), http.StatusOK
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": a.FileName()}))
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	h.Set("Content-Type", "application/octet-stream")
	if a.IsRecording() {
		h.Set("Content-Type", a.Class)
	}
	h.Set("Accept-Ranges", "bytes")
	h.Set("Content-Length", strconv.FormatInt(last-first+1, 10))
	if isPartial {
		h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, file.Size()))
		status = http.StatusPartialContent
	}
	w.WriteHeader(status)

	if _, err := io.CopyN(w, file, last-first+1); err != nil {
		if r.Context().Err() == nil && !isPartial { // a player drops its request at each seek
			s.Log.Warn("a download was cut off", "request", c.Request, "error", err)
		}
		panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
	}
	return nil
}
