package rest

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
)

// maxPartHeader limits the header of one form part, including read-ahead. A name and a media type need a few
// hundred bytes; net/http would allow ten million.
const maxPartHeader = 16 << 10

// formReadAhead is how much of a form is read at once. Package multipart reads 4 KiB at a time, and in HTTP/2
// each read of the body wakes the connection's goroutine.
const formReadAhead = 64 << 10

// formReader streams the parts of a multipart body.
type formReader struct {
	parts *multipart.Reader
	guard *limitedBody
	seen  map[string]bool // picture slots and filled fields read so far
}

func newFormReader(r *http.Request) (*formReader, error) {
	g := &limitedBody{Closer: r.Body, body: bufio.NewReaderSize(r.Body, formReadAhead), left: -1}
	r.Body = g
	parts, err := r.MultipartReader()
	if err != nil {
		return nil, problem.New(problem.BadMediaType, "the body must be multipart/form-data").WithField("Content-Type")
	}
	return &formReader{parts, g, map[string]bool{}}, nil
}

// next returns the next part, or io.EOF after the last. The previous part must have been read completely.
func (f *formReader) next() (*multipart.Part, error) {
	f.guard.left = maxPartHeader
	p, err := f.parts.NextPart()
	f.guard.left = -1
	if err == nil || errors.Is(err, io.EOF) {
		return p, err
	}
	return nil, wrapFormError(err)
}

// drain reads the body after its last part. Only then is the body known to be complete.
func (f *formReader) drain() error {
	_, err := io.Copy(io.Discard, f.guard)
	return err
}

// readFields reads a form into memory. The argument most maps the allowed part names to their size limits in
// bytes. Absent parts are nil.
func readFields(r *http.Request, most map[string]int) (map[string][]byte, error) {
	parts, err := newFormReader(r)
	if err != nil {
		return nil, err
	}
	return parts.fields(most)
}

// ReceiveForm reads a browser's form into memory, within the budget for buffered forms, until the caller calls
// release. Fields that were left empty are absent. After an error it returns the fields before the faulty one, so
// that the form can be shown again. A field whose name ends in "[]" takes several files; each is returned under that
// name followed by its own.
func (s *Server) ReceiveForm(w http.ResponseWriter, r *http.Request, most map[string]int) (in map[string][]byte, release func(), err error) {
	release = s.bufferForm(w, r)
	parts, err := newFormReader(r)
	if err != nil {
		return nil, release, err
	}
	in, err = parts.fields(most)
	maps.DeleteFunc(in, func(name string, _ []byte) bool { return !parts.seen[name] })
	return in, release, err
}

// bufferForm counts what is read of a request against the budget for buffered forms, until release is called.
func (s *Server) bufferForm(w http.ResponseWriter, r *http.Request) (release func()) {
	body := &budgetedReader{ReadCloser: http.MaxBytesReader(w, r.Body, formMemory()), budget: &s.forms, full: func() error {
		return problem.New(problem.Overloaded, "too many uploads of large pictures are already running")
	}}
	r.Body = body
	return func() { s.forms.release(body.n) }
}

// fields reads the remaining parts as readFields does. After an error it returns the parts before the faulty one.
func (f *formReader) fields(most map[string]int) (map[string][]byte, error) {
	all := map[string][]byte{}
	for {
		p, err := f.next()
		if errors.Is(err, io.EOF) {
			return all, f.drain()
		}
		if err != nil {
			return all, err
		}
		name := p.FormName()
		limit, known := most[name]
		if !known {
			return all, unknownPart(name)
		}
		key := name
		if strings.HasSuffix(name, "[]") {
			key += p.FileName()
		}
		if all[key] != nil {
			return all, repeatedPart(name)
		}
		if len(all) >= len(most)+maxChipFiles { // no field takes more files
			return all, problem.New(problem.Malformed, "the form has too many files").WithField(name)
		}
		b, err := io.ReadAll(io.LimitReader(p, int64(limit)+1))
		if err != nil {
			return all, wrapFormError(err)
		}
		if len(b) > limit {
			return all, problem.New(problem.TooLarge, "the part %s is too large", name).WithField(name).WithLimit(fmt.Sprintf("%d bytes", limit))
		}
		all[key], f.seen[key] = b, len(b) > 0 || p.FileName() != ""
	}
}

// limitedBody fails after left bytes have been read. A negative left means no limit.
type limitedBody struct {
	io.Closer
	body io.Reader
	left int
}

func (g *limitedBody) Read(p []byte) (int, error) {
	if g.left < 0 {
		return g.body.Read(p)
	}
	if g.left == 0 {
		return 0, problem.New(problem.Malformed, "the form has no valid part, or a part's header is too large").WithLimit("16384 bytes")
	}
	n, err := g.body.Read(p[:min(len(p), g.left)])
	g.left -= n
	return n, err
}

// wrapFormError converts an error from a truncated or invalid multipart body to a problem. It returns nil,
// problems and size errors unchanged.
func wrapFormError(err error) error {
	var tooLarge *http.MaxBytesError
	var p *problem.Problem
	if err == nil || errors.As(err, &tooLarge) || errors.As(err, &p) {
		return err
	}
	return problem.New(problem.Malformed, "the multipart body is incomplete").WithCause(err)
}

// readText adds a part to said, if it is one of the named text fields and not a duplicate.
func readText(said map[string]string, p *multipart.Part, names ...string) error {
	name := p.FormName()
	if !slices.Contains(names, name) {
		return unknownPart(name)
	}
	if _, twice := said[name]; twice {
		return repeatedPart(name)
	}
	b, err := io.ReadAll(io.LimitReader(p, maxJSON))
	said[name] = string(b)
	return wrapFormError(err)
}

func unknownPart(name string) *problem.Problem {
	return problem.New(problem.UnknownMember, "unknown part %.80q", name).WithField(strings.ToValidUTF8(name, "?"))
}

func repeatedPart(name string) error {
	return problem.New(problem.Malformed, "the part %s appears twice", name).WithField(name)
}

// partReader remembers a read error of a form part, to distinguish it from a storage error.
type partReader struct {
	io.Reader
	err error
}

func (p *partReader) Read(b []byte) (int, error) {
	n, err := p.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		p.err = err
	}
	return n, err
}

// explain returns the read error if there was one, and otherwise err, which is that of storing the part.
func (p *partReader) explain(err error) error { return cmp.Or(wrapFormError(p.err), err) }
