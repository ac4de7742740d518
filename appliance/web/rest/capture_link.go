package rest

import (
	"encoding/base64"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/web/envelope"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// createWithLink creates a session and answers with its capture link.
func (s *Server) createWithLink(w http.ResponseWriter, r *http.Request, c access.Caller, req session.Request, in api.CaptureRequest,
	idem *proposal.Idempotency) error {
	if VersionOf(r) == 1 { // the gate would remove the link from the response
		return problem.New(problem.BadValue, "version 1 of the API has no capture links").WithField("capture").
			WithAdvice("send the header " + versionHeader + ": " + string(api.ApiVersionN3))
	}
	life, err := parseLinkLife(in, "capture.expires_in")
	if err != nil {
		return err
	}
	req.Journey = journeyOf(in)
	made, link, err := s.Capture.Create(r.Context(), c, req, life, idem)
	if err != nil {
		return err
	}
	out := sessionResponse(made, s.responseOptionsFor(r))
	if out.CaptureLink, err = s.linkResponse(r, link); err != nil {
		return err
	}
	w.Header().Set("Location", "/v1/sessions/"+made.Id)
	return writeJSON(w, http.StatusCreated, out)
}

func (s *Server) IssueCaptureLink(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.IssueCaptureLinkParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.CaptureRequest
		hash := requestHash(r)
		if r.ContentLength != 0 { // the body is optional
			var err error
			if hash, err = readJSON(r, &in); err != nil {
				return err
			}
		}
		life, err := parseLinkLife(in, "expires_in")
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		link, err := s.Capture.Issue(r.Context(), c, id, life, journeyOf(in), idem)
		if err != nil {
			return err
		}
		out, err := s.linkResponse(r, link)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, out)
	})
}

func (s *Server) RecordConsent(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.RecordConsentParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.Consent
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		consent, err := parseConsent(in, "", s.Now())
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		if err := s.Capture.RecordConsent(r.Context(), c, id, consent, idem); err != nil {
			return err
		}
		found, err := s.Sessions.Get(r.Context(), c, id)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, sessionResponse(found, s.responseOptionsFor(r)))
	})
}

func journeyOf(in api.CaptureRequest) (j session.Journey) {
	if in.ReturnUrl != nil {
		j.ReturnURL = *in.ReturnUrl
	}
	if in.Language != nil {
		j.Language = *in.Language
	}
	return j
}

func parseLinkLife(in api.CaptureRequest, field string) (time.Duration, error) {
	if in.ExpiresIn == nil {
		return capture.DefaultLife, nil
	}
	if least, most := int(capture.MinLife.Seconds()), int(capture.MaxLife.Seconds()); *in.ExpiresIn < least || *in.ExpiresIn > most {
		return 0, problem.New(problem.BadValue, "expires_in must be %d to %d seconds", least, most).WithField(field)
	}
	return time.Duration(*in.ExpiresIn) * time.Second, nil
}

func (s *Server) linkResponse(r *http.Request, link *capture.Link) (*api.CaptureLink, error) {
	url := s.Capture.URL(link, "https://"+r.Host)
	seed, err := s.Capture.UploadSecret(capture.Caller{Caller: callerFrom(r), Session: capture.SessionOf(link.Ticket)})
	if err != nil {
		return nil, err
	}
	key, err := envelope.Seed(seed).PublicKey()
	if err != nil {
		return nil, err
	}
	code, err := capture.QRCode(url)
	return &api.CaptureLink{Url: url, ExpiresAt: link.Expires, QrPng: base64.StdEncoding.EncodeToString(code),
		EncryptionKey: base64.StdEncoding.EncodeToString(key)}, err
}

// captureProgress returns how far the customer has come, or nil if the session never had a link.
func captureProgress(row *command.Session) *api.CaptureProgress {
	t := row.Ticket
	if t == nil {
		return nil
	}
	out := &api.CaptureProgress{Step: api.CaptureStep(capture.StepOf(row)), Consented: row.Consent != nil, LinkExpiresAt: timeFromNs(t.LinkUntilNs)}
	if t.Holder != "" {
		out.StartedAt = optionalTime(t.RedeemedNs)
	}
	if state.AwaitsStaff(row) {
		out.StaffAskedAt = optionalTime(t.StaffAskedNs)
	}
	return out
}
