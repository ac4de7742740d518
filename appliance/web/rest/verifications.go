package rest

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

// FormOverhead is the number of bytes allowed for a form's part headers, in addition to the pictures.
const FormOverhead = 256 << 10

// maxVerificationBytes returns the size of the largest verification form, which has every slot but the frames.
func maxVerificationBytes() int64 {
	size := int64(FormOverhead)
	for _, s := range state.Slots() {
		if s.Kind != state.FrameSlot {
			size += s.MaxBytes
		}
	}
	return size
}

// Verify runs a whole verification in one call. A repeated call resumes where the first one stopped, because
// each step is one idempotent command.
func (s *Server) Verify(w http.ResponseWriter, r *http.Request, params api.VerifyParams) {
	s.handle(w, r, func(c access.Caller) error {
		d, err := parseWait(params.Wait, defaultWait)
		if err != nil {
			return err
		}
		until, err := parseUntil(params.Until)
		if err != nil {
			return err
		}
		r.Body = http.MaxBytesReader(w, r.Body, maxVerificationBytes())
		parts, err := newFormReader(r)
		if err != nil {
			return err
		}
		early := &bufferedPictures{budget: &s.forms}
		defer early.release()
		chips := &chipForm{budget: &s.forms}
		defer chips.release()
		b, err := parts.readSessionPart(early, chips)
		if err != nil {
			return err
		}
		id, repeated, err := s.createFormSession(r, c, params.IdempotencyKey, b)
		if err != nil {
			return err
		}
		if err := s.storeEvidence(r, c, id, repeated, early.pictures, chips, parts); err != nil {
			return err
		}
		if repeated {
			err = s.resumeSubmission(r, c, id)
		} else {
			err = s.Sessions.SubmitAdmitted(r.Context(), c, id)
		}
		// All pictures have arrived, so EvidenceMissing means that one was refused on upload. The response
		// reports that.
		if err != nil && !errors.Is(err, problem.New(problem.EvidenceMissing, "")) {
			return err
		}
		return s.waitAndWriteSession(w, r, c, id, d, until)
	})
}

// resumeSubmission submits the session that an earlier call created, unless that call already submitted it. A
// submitted session may since have been returned for a retake, and must not be submitted again.
func (s *Server) resumeSubmission(r *http.Request, c access.Caller, id string) error {
	found, err := s.Sessions.Get(r.Context(), c, id)
	if err != nil || found.Attempt > 0 {
		return err
	}
	return s.submitOnce(r, c, id, nil)
}

// submitOnce submits the session. It does nothing if the session is already submitted.
func (s *Server) submitOnce(r *http.Request, c access.Caller, id string, idem *proposal.Idempotency) error {
	found, err := s.Sessions.Get(r.Context(), c, id)
	if err != nil || isSubmitted(found.State) {
		return err
	}
	err = s.Sessions.Submit(r.Context(), c, id, idem)
	if errors.Is(err, problem.New(problem.SessionClosed, "")) {
		if found, unread := s.Sessions.Get(r.Context(), c, id); unread == nil && isSubmitted(found.State) {
			return nil // a concurrent call has submitted it
		}
	}
	return err
}

func isSubmitted(at string) bool {
	return slices.Contains([]string{state.Submitted, state.Approved, state.Rejected, state.InReview}, at)
}

// createFormSession creates the session for a form's "session" part, or finds the session that an earlier
// call created.
func (s *Server) createFormSession(r *http.Request, c access.Caller, key *api.IdempotencyKey, b []byte) (id string, repeated bool, err error) {
	var in api.SessionRequest
	if err := decodeStrict(b, &in); err != nil {
		return "", false, err
	}
	if in.Capture != nil {
		return "", false, problem.New(problem.BadValue, "a verification that brings its pictures gets no capture link").WithField("capture").
			WithAdvice("leave capture out, or use POST /v1/sessions")
	}
	req, err := ParseSessionRequest(in, s.Now())
	if err != nil {
		return "", false, err
	}
	idem, err := s.idempotencyKey(c, key, requestHash(r, b))
	if err != nil {
		return "", false, err
	}
	again, err := proposal.LookupReplay(s.Sources.State, c.Client, idem)
	if err != nil {
		return "", false, err
	}
	if again != nil {
		return again.Id, true, nil
	}
	req.Retakes = VersionOf(r) > 1
	if err := s.Sessions.Admit(c, req.Batch); err != nil {
		return "", false, err
	}
	// If the same request arrives twice concurrently, the second finds the first one's session.
	made, err := s.Sessions.Create(r.Context(), c, req, idem)
	if err != nil {
		return "", false, err
	}
	return made.Id, idem != nil, nil
}

// storeEvidence stores the buffered pictures, then streams the remaining ones from the form. It stores the chip data
// last, because only the end of the form shows that they are complete.
func (s *Server) storeEvidence(r *http.Request, c access.Caller, id string, repeated bool, early []formPicture, chips *chipForm, parts *formReader) error {
	put := func(p formPicture) error {
		body := &partReader{Reader: p.body}
		_, err := s.Sessions.Put(r.Context(), c, session.Upload{Session: id, Slot: p.slot, Type: p.kind, Body: body, Repeated: repeated})
		if body.err != nil {
			return wrapFormError(body.err)
		}
		return err
	}
	for _, p := range early {
		if err := put(p); err != nil {
			return err
		}
	}
	for {
		next, err := parts.nextBesidesChip(chips)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		p, err := parts.checkPicture(next)
		if err != nil {
			return err
		}
		if err := put(p); err != nil {
			return err
		}
	}
	if err := parts.drain(); err != nil {
		return wrapFormError(err)
	}
	created, err := s.Sessions.Get(r.Context(), c, id)
	if err != nil {
		return err
	}
	for _, slot := range state.RequiredSlots(created.Kind) {
		if !parts.seen[slot] {
			return problem.New(problem.EvidenceMissing, "the part %s is missing", slot).WithField(slot)
		}
	}
	if chips.files != nil {
		parts.seen[state.SlotChip] = true
		if _, err := s.Sessions.Put(r.Context(), c, session.Upload{Session: id, Slot: state.SlotChip, Chip: chips.files, Repeated: repeated}); err != nil {
			return err
		}
	}
	if !repeated {
		return nil
	}
	found, err := s.Sessions.Get(r.Context(), c, id)
	if err != nil {
		return err
	}
	for _, e := range found.Evidence {
		if !parts.seen[e.Slot] { // the earlier request had this evidence
			return proposal.Refusal(state.KeyReused)
		}
	}
	return nil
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

// RunLimited runs a picture operation outside a session, within the limits on concurrent operations and on
// memory for their pictures.
func (s *Server) RunLimited(c access.Caller, r *http.Request, do func() error) error {
	overloaded := func(what string) error {
		p := problem.New(problem.Overloaded, "too many %s are already running", what)
		p.After = max(time.Second, s.Sources.Jobs.RetryAfter(false))
		return p
	}
	if !s.standaloneOps.tryAcquire(c.Client) {
		return overloaded("single operations")
	}
	defer s.standaloneOps.release(c.Client)
	body := &budgetedReader{ReadCloser: r.Body, budget: &s.forms, full: func() error { return overloaded("uploads of large pictures") }}
	defer func() { s.forms.release(body.n) }()
	r.Body = body
	return do()
}

func (s *Server) CompareFaces(w http.ResponseWriter, r *http.Request, params api.CompareFacesParams) {
	s.handle(w, r, func(c access.Caller) error {
		return s.RunLimited(c, r, func() error {
			r.Body = http.MaxBytesReader(w, r.Body, 2*int64(picture.DefaultLimits().Bytes)+FormOverhead)
			in, err := readPictures(r, "a", "b")
			if err != nil {
				return err
			}
			idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r, in["a"], in["b"]))
			if err != nil {
				return err
			}
			if _, err := proposal.LookupReplay(s.Sources.State, c.Client, idem); err != nil {
				return err
			}
			found, err := s.Analysis.Compare(r.Context(), c, in["a"], in["b"], idem)
			if err != nil {
				return err
			}
			return writeJSON(w, http.StatusOK, api.Comparison{Similarity: found.Similarity, Fmr: found.FMR, Threshold: found.Threshold,
				ThresholdFmr: &found.ThresholdFMR, Match: found.Similarity >= found.Threshold, Model: found.Model, Test: ptrOrNil(c.Test != "")})
		})
	})
}

func (s *Server) ReadDocument(w http.ResponseWriter, r *http.Request, params api.ReadDocumentParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		return s.RunLimited(c, r, func() error {
			r.Body = http.MaxBytesReader(w, r.Body, int64(picture.DefaultLimits().Bytes)+FormOverhead)
			in, err := readPictures(r, "document_front")
			if err != nil {
				return err
			}
			idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r, in["document_front"]))
			if err != nil {
				return err
			}
			if _, err := proposal.LookupReplay(s.Sources.State, c.Client, idem); err != nil {
				return err
			}
			found, err := s.Analysis.ReadDocument(r.Context(), c, in["document_front"], idem)
			if err != nil {
				return err
			}
			b, err := json.Marshal(found)
			if err != nil {
				return err
			}
			out := api.Document{Test: ptrOrNil(c.Test != "")}
			if err := json.Unmarshal(b, &out.Document); err != nil {
				return err
			}
			return writeJSON(w, http.StatusOK, out)
		})
	})
}
