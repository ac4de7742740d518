package rest

import (
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/cluster/replica"
	"gatehouse/engine/picture/format"
	"gatehouse/store/state"
)

func (s *Server) putEvidence(r *request, id string, slot api.Slot, params api.PutEvidenceParams) (*api.Evidence, error) {
	if slot == state.SlotChip {
		return nil, problem.New(problem.BadValue, "chip data is not a picture").WithField("slot").WithAdvice("send it to PUT /v1/sessions/{session}/chip")
	}
	if !slot.Valid() {
		return nil, problem.New(problem.BadValue, "unknown slot %.40q", slot).WithField("slot")
	}
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if kind == "application/octet-stream" {
		kind = "" // detect the type from the content
	} else if err != nil || !format.IsSupported(kind) {
		return nil, problem.New(problem.BadMediaType, "evidence must be %s", format.JoinAlternatives(format.MediaTypes())).WithField("Content-Type")
	}
	sum, err := parseDigest(params.Digest)
	if err != nil {
		return nil, err
	}
	if most := state.LookupSlot(string(slot)).MaxBytes; r.ContentLength > most {
		return nil, problem.New(problem.TooLarge, "the picture is too large").WithField("Content-Length").WithLimit(strconv.FormatInt(most, 10) + " bytes")
	}
	e, err := s.Sessions.Put(r.ctx, r.who, session.Upload{Session: id, Slot: string(slot), Type: kind, Digest: sum, Body: r.Body})
	if err != nil {
		return nil, err
	}
	out := evidenceResponse(e)
	if again := s.Sessions.WantedRetakeOf(r.who.Tenant, id, e); again != nil {
		out.Retake = opt.Of(retakeResponse(*again, s.responseOptionsFor(r)))
	}
	return &out, nil
}

func (s *Server) getEvidence(r *request, id string, slot api.Slot, params api.GetEvidenceParams) error {
	which, err := selectEvidence(string(slot), params.Evidence)
	if err != nil {
		return err
	}
	e, data, err := s.Sessions.Evidence(r.ctx, r.who, id, which)
	if err != nil {
		return err
	}
	s.sendEvidence(r.w, r.who, e.Class, data)
	return nil
}

// selectEvidence returns the ID that the request names, or else the slot.
func selectEvidence(slot string, id *string) (string, error) {
	if id == nil {
		return slot, nil
	}
	if !strings.HasPrefix(*id, "evd_") {
		return "", problem.New(problem.BadValue, "evidence must be the id of a piece of evidence").WithField("evidence")
	}
	return *id, nil
}

// sendEvidence writes the response and closes data.
func (s *Server) sendEvidence(w http.ResponseWriter, c access.Caller, mediaType string, data *replica.Reader) {
	defer data.Close()
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Content-Length", strconv.FormatInt(data.Size(), 10))
	w.WriteHeader(http.StatusOK)
	if _, err := io.Copy(w, data); err != nil {
		s.Log.Error("the evidence could not be read completely", "request", c.Request, "error", err)
		panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
	}
}
