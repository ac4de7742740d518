package rest

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"os"
	"strconv"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/cluster"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// WriteProblem writes a problem document.
func WriteProblem(w http.ResponseWriter, request string, err error) {
	p := ToProblem(err)
	doc := api.Problem{Type: "urn:gatehouse:problem:" + string(p.Kind), Title: p.Kind.Title(), Status: p.Kind.Status(), Detail: p.Detail,
		Field: opt.Of(p.Field), Limit: opt.Of(p.Limit), Next: opt.Of(p.Advice()), RequestId: opt.Of(request)}
	doc.Proposal = opt.Of(p.Proposal)
	doc.Secret = opt.Of(p.Secret)
	if len(p.Mistakes) > 0 {
		doc.Mistakes = &[]api.Mistake{}
		for _, m := range p.Mistakes {
			*doc.Mistakes = append(*doc.Mistakes, api.Mistake{Line: opt.Of(m.Line), Column: opt.Of(m.Column), Text: m.Text})
		}
	}
	b, err := json.Marshal(doc)
	if err != nil { // cannot happen with these types
		http.Error(w, "internal error", http.StatusInternalServerError)
		return
	}
	if p.After > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(math.Ceil(p.After.Seconds()))))
	}
	if doc.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="gatehouse"`)
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Content-Length", strconv.Itoa(len(b)+1)) // so that it is complete while the node still drains the request
	w.WriteHeader(doc.Status)
	_, _ = w.Write(append(b, '\n'))
}

// ToProblem returns the problem that err wraps. Any other error is an internal one, unless the caller has
// disconnected.
func ToProblem(err error) *problem.Problem {
	var p *problem.Problem
	var tooLarge *http.MaxBytesError
	switch {
	case errors.Is(err, keys.ErrLocked): // also as the cause of another problem
		return problem.New(problem.TenantLocked, "the organisation's key in the HSM was withdrawn or is out of reach")
	case errors.As(err, &p):
		return p
	case errors.As(err, &tooLarge):
		return problem.New(problem.TooLarge, "the body is too large").WithLimit(strconv.FormatInt(tooLarge.Limit, 10) + " bytes")
	case errors.Is(err, faces.ErrLoading):
		p := problem.New(problem.GalleryLoading, "searches are not possible until the whole gallery is loaded")
		p.After = galleryRetryAfter
		return p
	case errors.Is(err, packs.ErrNotLoaded), errors.Is(err, onnx.ErrClosed), errors.Is(err, face.ErrModelMismatch):
		p := problem.New(problem.Unavailable, "the model packs have changed, and this node is not ready with the active one").WithCause(err)
		p.After = time.Second
		return p
	case errors.Is(err, faces.ErrBusy):
		return problem.New(problem.Busy, "the gallery or its graph is being built; 'gatehouse gallery stats' shows the progress")
	case errors.Is(err, gallery.ErrNoGraph):
		return problem.New(problem.NoGraph, "there is no graph of the subjects in memory").WithField("engine")
	case errors.Is(err, keys.ErrSealed), errors.Is(err, screening.ErrLoading), errors.Is(err, gallery.ErrClosed):
		return problem.New(problem.Sealed, "the node is sealed")
	case errors.Is(err, keys.ErrErased):
		return problem.New(problem.SubjectErased, "the person was erased")
	case errors.Is(err, keys.ErrUnknownKey): // a node adopts a key-ring only after it has applied the change, which can be during a request
		p := problem.New(problem.Unavailable, "the keys have changed, and this node does not have them yet; the request may or may not have taken effect")
		p.After = time.Second
		return p
	case errors.Is(err, blob.ErrFull):
		return problem.New(problem.DiskFull, "there is not enough disk space for new evidence")
	case errors.Is(err, cluster.ErrVersion):
		return problem.New(problem.ClusterState,
			"this needs a newer version than the active one: run 'gatehouse cluster finalise' once all nodes run this release")
	case errors.Is(err, cluster.ErrUnavailable):
		p := problem.New(problem.Unavailable, "the cluster did not agree in time; the request may or may not have taken effect")
		p.After = time.Second
		return p
	case errors.Is(err, os.ErrDeadlineExceeded): // an internal timeout; a slow request body is already a problem
		p := problem.New(problem.Unavailable, "another node did not answer in time; the request may or may not have taken effect")
		p.After = time.Second
		return p
	case errors.Is(err, state.ErrUnusable), errors.Is(err, state.ErrClosed):
		return problem.New(problem.Unavailable, "the node is stopping")
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return problem.New(problem.Unavailable, "the request was cancelled or timed out")
	case errors.Is(err, command.ErrTooLarge):
		return problem.New(problem.TooLarge, "the data to be stored is too large")
	}
	return problem.New(problem.Internal, "the request could not be answered")
}

func timeFromNs(ns int64) time.Time { return time.Unix(0, ns).UTC() }

// convertAll converts each element of a list. The result is never nil, so that JSON shows an empty list.
func convertAll[From, To any](all []From, convert func(From) To) []To {
	out := make([]To, len(all))
	for i, one := range all {
		out[i] = convert(one)
	}
	return out
}

// locationResponse converts a location to its API form, which is nil if nothing is known.
func locationResponse(l audit.Location) *api.Location {
	if l == (audit.Location{}) {
		return nil
	}
	return &api.Location{Node: opt.Of(l.Node), Zone: opt.Of(l.Zone), Site: opt.Of(l.Site), Country: opt.Of(l.Country)}
}
