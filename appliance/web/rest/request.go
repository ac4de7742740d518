package rest

import (
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
)

// request is a call of an operation that the gate has admitted.
type request struct {
	*http.Request
	w      http.ResponseWriter
	ctx    context.Context
	who    access.Caller
	status int // of a success; the description's first, unless the handler changes it
	// version is that of the object which a read returns, or empty.
	version string

	server *Server
	key    *api.IdempotencyKey   // nil if the client sent none
	hash   [32]byte              // of the method, the path and the JSON body
	idem   *proposal.Idempotency // detects a repeated request; set by checkKey, and nil without a key
}

// serve runs an operation and turns its error into a problem.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, status int, key *api.IdempotencyKey, do func(*request) error) {
	s.RunHandler(r, func(c access.Caller) error {
		call := &request{Request: r, w: w, ctx: r.Context(), who: c, status: status, server: s, key: key, hash: requestHash(r)}
		if err := call.useVersions(); err != nil {
			return err
		}
		return do(call)
	}, func(c access.Caller, err error) { WriteProblem(w, c.Request, err) })
}

// readJSON strictly decodes a JSON body of at most the given number of bytes.
func (r *request) readJSON(into any, most int64) error {
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		return problem.New(problem.BadMediaType, "the body must be application/json").WithField("Content-Type")
	}
	b, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, most))
	if err != nil {
		return err
	}
	r.hash = requestHash(r.Request, b)
	return decodeStrict(b, into)
}

// readPolicyJSON is like readJSON for a body with rules or settings. A refusal names the limit of the document, which
// is the one that its author must meet.
func (r *request) readPolicyJSON(into any) error {
	err := r.readJSON(into, maxPolicy)
	if errors.As(err, new(*http.MaxBytesError)) {
		return problem.New(problem.TooLarge, "the document is too large").WithLimit(strconv.Itoa(ruleset.MaxDocument) + " bytes")
	}
	return err
}

// limitBody limits an upload. If the request declares a greater length, the first read fails, so that nothing is received
// or stored in vain.
func limitBody(w http.ResponseWriter, r *http.Request, most int64) {
	if r.ContentLength > most {
		r.Body = oversizedBody{r.Body, most}
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, most)
}

// oversizedBody is a body that is refused unread.
type oversizedBody struct {
	io.Closer
	limit int64
}

func (b oversizedBody) Read([]byte) (int, error) { return 0, &http.MaxBytesError{Limit: b.limit} }

// readOptionalJSON is like readJSON for an operation whose body may be left out.
func (r *request) readOptionalJSON(into any) error {
	if r.ContentLength == 0 {
		return nil
	}
	return r.readJSON(into, maxJSON)
}

// requireNoBody returns an error if the request has a body.
func (r *request) requireNoBody() error {
	if n, err := io.CopyN(io.Discard, r.Body, 1); n > 0 {
		return problem.New(problem.Malformed, "the operation does not accept a body")
	} else if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// checkKey checks the Idempotency-Key, and sets r.idem.
func (r *request) checkKey() (err error) {
	r.idem, err = r.server.idempotencyKey(r.who, r.key, r.hash)
	return err
}

// checkKeyOf is like checkKey for a request that is told from others by the given parts instead of a JSON body.
func (r *request) checkKeyOf(parts ...[]byte) error {
	r.hash = requestHash(r.Request, parts...)
	return r.checkKey()
}

// checkReplay fails if another request has used the key. It follows checkKey where the use case would work for long
// before it notices.
func (r *request) checkReplay() error {
	_, err := proposal.LookupReplay(r.server.Sources.State, r.who.Client, r.idem)
	return err
}

// checkPurpose refuses an unknown purpose. The router has already refused a missing one, if it is required.
func checkPurpose(p *api.Purpose) error {
	if p != nil && !p.Valid() {
		return problem.New(problem.BadValue,
			"Purpose must be one of verification, review, compliance, audit, support, subject_request, legal").WithField("Purpose")
	}
	return nil
}

// respond writes a handler's result as JSON, or passes on its error.
func respond[T any](r *request, out *T, err error) error {
	if err != nil {
		return err
	}
	if r.status == http.StatusNotModified {
		r.w.WriteHeader(r.status)
		return nil
	}
	b, err := r.encode(out)
	if err != nil {
		return err
	}
	if r.version != "" {
		r.w.Header().Set("ETag", formatTag(r.version))
	}
	r.w.Header().Set("Content-Length", strconv.Itoa(len(b)+1))
	return r.sendText("application/json", append(b, '\n'))
}

// sendText writes a whole response of the given media type.
func (r *request) sendText(kind string, b []byte) error {
	r.w.Header().Set("Content-Type", kind)
	r.w.WriteHeader(r.status)
	_, _ = r.w.Write(b) // a write error means that the client is gone
	return nil
}

// RunHandler calls do with the request's caller, unless the path names something outside its branch. If do fails,
// it calls refuse to write the error response.
func (s *Server) RunHandler(r *http.Request, do func(access.Caller) error, refuse func(access.Caller, error)) {
	c := callerFrom(r)
	err := s.Sessions.CheckReach(c, r.PathValue("session"), r.PathValue("subject"))
	if err == nil {
		err = do(c)
	}
	if err != nil {
		s.report(c, err)
		refuse(c, err)
	}
}

// report logs an error that is the node's fault or a denial, and stops a node whose disk has failed.
func (s *Server) report(c access.Caller, err error) {
	p := ToProblem(err)
	if errors.Is(err, disk.ErrSync) || errors.Is(err, blob.ErrSync) {
		s.Fatal(err)
	}
	if p.Kind.Status() >= 500 && !errors.Is(err, context.Canceled) { // a disconnected client is not a server error
		s.Log.Error("a request failed", "request", c.Request, "route", c.Route, "error", err)
	}
	if p.Kind == problem.Forbidden {
		s.denied(c)
	}
}

func (s *Server) writeParameterError(w http.ResponseWriter, r *http.Request, err error) {
	p := problem.New(problem.BadValue, "a parameter is missing or cannot be read")
	var missing *RequiredParamError
	var header *RequiredHeaderError
	var format *InvalidParamFormatError
	var many *TooManyValuesForParamError
	switch {
	case errors.As(err, &missing):
		p = problem.New(problem.BadValue, "the parameter %s is missing", missing.ParamName).WithField(missing.ParamName)
	case errors.As(err, &header):
		p = problem.New(problem.BadValue, "the header %s is missing", header.ParamName).WithField(header.ParamName)
	case errors.As(err, &format):
		p = problem.New(problem.BadValue, "the parameter %s cannot be read", format.ParamName).WithField(format.ParamName)
	case errors.As(err, &many):
		p = problem.New(problem.BadValue, "the parameter %s appears more than once", many.ParamName).WithField(many.ParamName)
	}
	WriteProblem(w, callerFrom(r).Request, p)
}

// idempotencyKey returns the value that detects a repeated request, or nil if the client sent no
// Idempotency-Key.
func (s *Server) idempotencyKey(c access.Caller, key *api.IdempotencyKey, request [32]byte) (*proposal.Idempotency, error) {
	if err := checkIdempotencyKey(key); err != nil {
		return nil, err
	}
	return s.Sessions.NewIdempotency(c, key, request)
}

func checkIdempotencyKey(key *api.IdempotencyKey) error {
	if key != nil && (len(*key) == 0 || len(*key) > 255) {
		return problem.New(problem.BadValue, "Idempotency-Key must have 1 to 255 characters").WithField("Idempotency-Key")
	}
	return nil
}

// callerKey is the context key for the caller.
type callerKey struct{}

func callerFrom(r *http.Request) access.Caller {
	c, _ := r.Context().Value(callerKey{}).(access.Caller)
	return c
}

// WithCaller returns a copy of ctx that carries the request's caller, for the handlers.
func WithCaller(ctx context.Context, c access.Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}
