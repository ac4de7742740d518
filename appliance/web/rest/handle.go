package rest

import (
	"context"
	"errors"
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
)

// handle runs a handler's body and turns its error into a problem.
func (s *Server) handle(w http.ResponseWriter, r *http.Request, do func(c access.Caller) error) {
	s.RunHandler(r, do, func(c access.Caller, err error) { WriteProblem(w, c.Request, err) })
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
		refuse(c, err)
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

func checkPurpose(p api.Purpose) error {
	if !p.Valid() {
		return problem.New(problem.BadValue,
			"Purpose must be one of verification, review, compliance, audit, support, subject_request, legal").WithField("Purpose")
	}
	return nil
}
